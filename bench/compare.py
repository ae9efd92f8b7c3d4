#!/usr/bin/env python3
"""Compares Moorage with SeaweedFS, MinIO, Garage, etcd and nginx, or with another Moorage, by turns on this machine.

Prints tables in Markdown, and its progress to standard error. Ends with status 1 if a request has failed.
Needs Linux and Python 3.15. docs/development/measure-speed.md describes the method, and how to install wrk, Go and the other stores.
"""

import argparse
import fnmatch
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Collection
from pathlib import Path

from comparison import BenchError
from comparison.map import SHORT_MAP, map_rows
from comparison.moorage import Moorage
from comparison.peers import PEERS
from comparison.report import Report
from comparison.rows import GIB, KIB, MIB, ROWS, Amounts, Row, size_text
from comparison.schedule import COLD, WARM, Plan, Run
from comparison.single import SINGLE_PEERS, Serve
from comparison.store import PORTS_PER_STORE, Store, find_program
from comparison.turn import build_s3load, wrk_can_upload

CHECKOUT = Path(__file__).resolve().parent.parent
CLUSTERS = ("moorage", *PEERS)
STORES = (*CLUSTERS, "serve", *SINGLE_PEERS)
# Free space beside the content: for logs, indexes, and the reserve of Moorage's nodes.
SPARE_BYTES = 4 * GIB
ENDINGS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
MAP_DEFAULTS = {"stores": "moorage,seaweedfs,minio,serve,minio-1", "phases": WARM, "seconds": 0.5, "turn_bytes": "32MiB", "large_set": "512MiB"}
# The defaults that --map and --first-minute change.
PRESETS: dict[str, dict[str, object]] = {
    "full": {**MAP_DEFAULTS, "warmup": 60, "rows": ",".join(row.name for row in map_rows(0))},
    "short": {**MAP_DEFAULTS, "warmup": 18, "rows": SHORT_MAP},
    "first-minute": {"rows": "mixed-64k-first", "phases": COLD, "seconds": 60, "warmup": 0, "turn_bytes": "8GiB"},
}


def names(known: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        chosen = [name.strip().lower() for name in text.split(",")]
        for name in chosen:
            if not fnmatch.filter(known, name):
                raise argparse.ArgumentTypeError(f"{name!r} is unknown; choose from {', '.join(known)}")
        return [name for name in known if any(fnmatch.fnmatchcase(name, pattern) for pattern in chosen)]

    return parse


def number(kind: Callable[[str], float], least: float, most: float) -> Callable[[str], float]:
    def parse(text: str) -> float:
        try:
            if least <= kind(text) <= most:
                return kind(text)
        except ValueError:
            pass
        noun = "whole number" if kind is int else "number"
        raise argparse.ArgumentTypeError(f"{text!r} is not a {noun} from {least} to {most}")

    return parse


def size(text: str) -> int:
    found = re.fullmatch(r"([1-9]\d*) ?([KMG])iB", text)
    if not found:
        raise argparse.ArgumentTypeError(f"{text!r} is not a size such as 512MiB or 2GiB")
    return int(found[1]) * {"K": KIB, "M": MIB, "G": GIB}[found[2]]


def variable(text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not name or not equals:
        raise argparse.ArgumentTypeError(f"{text!r} is not NAME=VALUE")
    return name, value


def launcher(text: str) -> Path:
    path = Path(text).absolute()
    for candidate in (path, path / "moorage", path / "bin" / "moorage"):
        if candidate.is_file() and os.access(candidate, os.X_OK):
            return candidate
    raise argparse.ArgumentTypeError(f"{text!r} is neither the command moorage nor a directory that has it")


def all_rows(seed: int) -> list[Row]:
    return [*ROWS, *(row for row in map_rows(seed) if row not in ROWS)]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    rows = [row.name for row in all_rows(0)]
    usual = [row.name for row in ROWS if row.by_default]
    rare = ", ".join(row.name for row in ROWS if not row.by_default)
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--map", nargs="?", const="full", choices=("full", "short"), help="run the rows of the map with short turns, and rank them")
    mode("--first-minute", action="store_true", help="run the mix of 64 KiB for 60 s after each of --turns new starts, one store at a time")
    add("--seed", type=number(int, 0, 1 << 32), help="draws the sizes of the map's rows (default: 1)")
    add("--tools", type=Path, metavar="DIR", help="has wrk and the other stores in bin/ (default: the PATH has them)")
    add("--stores", type=names(STORES), help=f"of {', '.join(STORES)} (default: the clusters; moorage with --other*)")
    add("--plain-http", action="store_true", help="clients use HTTP instead of HTTPS; garage is measured only with this")
    add("--cgroup", type=Path, metavar="DIR", help="control group for serve, such as one with a memory limit")
    add("--rows", type=names(rows), default=usual, help=f"names or patterns, of {', '.join(rows)} (default: all but {rare} and the map's own)")
    add("--phases", type=names((COLD, WARM)), default="cold,warm", help="(default: %(default)s)")
    add("--seconds", type=number(float, 0.1, 600), default=2, help="length of a turn, unless its row needs more (default: %(default)s)")
    add("--turns", type=number(int, 1, 100), default=3, help="warm turns of each row (default: %(default)s)")
    add("--warmup", type=number(float, 0, 3600), default=120, help="seconds for each Moorage (default: %(default)s)")
    add("--idle", type=number(float, 0, 3600), default=0, help="seconds until the memory is measured once more")
    add("--small-set", type=size, default="32MiB", help="working set that fits in caches (default: %(default)s)")
    add("--large-set", type=size, default="1GiB", help="working set that does not (default: %(default)s)")
    add("--turn-bytes", type=size, default="128MiB", help="a turn writes at most this, or 30 objects of a mix (default: %(default)s)")
    add("--moorage", type=launcher, default=str(CHECKOUT), metavar="PATH", help="installation (default: this checkout)")
    add("--other", type=launcher, metavar="PATH", help="a second installation to compare with")
    for option, whose in (("--env", "the first Moorage, and of serve"), ("--other-env", "the second, by default the same build")):
        add(option, type=variable, action="append", default=[], metavar="NAME=VALUE", help=f"environment of {whose}")
    add("--nodes", type=number(int, 3, 20), default=3, help="storage nodes of Moorage (default: %(default)s)")
    add("--by-process", action="store_true", help="also print the CPU time of each process")
    add("--plot", type=Path, metavar="FILE", help="also draw the ratios of the last phase into this SVG file")
    add("--directory", type=Path, metavar="DIR", help="holds the data during the run (default: the temporary one)")
    add("--port-base", type=number(int, 1024, 32000), default=26000, help="100 for each store (default: %(default)s)")
    options = parser.parse_args()
    parser.set_defaults(**PRESETS.get("first-minute" if options.first_minute else options.map, {}))
    options = parser.parse_args()
    if options.first_minute and (options.phases != [COLD] or options.warmup or options.idle):
        parser.error("--first-minute has only cold turns; remove --phases, --warmup and --idle")
    if options.seed is not None and not any("-below-" in name or "-above-" in name for name in options.rows):
        parser.error("--seed draws the sizes of the rows *-below-* and *-above-*, and none of them is chosen")
    if options.seed is None:
        options.seed = 1
    if options.other_env and not options.other:
        options.other = options.moorage
    clusters = [name for name in CLUSTERS if name != "garage" or options.plain_http]
    options.stores = options.stores or (["moorage"] if options.other else clusters)
    if "garage" in options.stores and not options.plain_http:
        parser.error("garage cannot serve HTTPS; add --plain-http, or choose other --stores")
    if (options.other or options.env) and not {"moorage", "serve"} & set(options.stores):
        parser.error("--other, --other-env and --env need moorage or serve in --stores")
    if options.directory and not options.directory.is_dir():
        parser.error(f"--directory: '{options.directory}' is not a directory; create it first")
    if options.plot and (options.plot.is_dir() or not os.access(options.plot.parent, os.W_OK)):
        parser.error(f"--plot: '{options.plot}' cannot be written; name a file in a directory that exists")
    if options.plot and len(options.stores) < 2 and not options.other:
        parser.error("--plot draws ratios, and needs a second store in --stores, or --other")
    return options


def choose_stores(options: argparse.Namespace, plan: Plan, work: Path) -> list[Store]:
    stores: list[Store] = []

    def place() -> tuple[Path, int]:
        return work / str(len(stores)), options.port_base + PORTS_PER_STORE * len(stores)

    if "moorage" in options.stores:
        stores.append(Moorage(*place(), "Moorage", options.moorage, options.nodes, dict(options.env)))
    if "moorage" in options.stores and options.other:
        stores.append(Moorage(*place(), "other Moorage", options.other, options.nodes, dict(options.other_env)))
    if "serve" in options.stores:
        stores.append(Serve(*place(), options.moorage, dict(options.env), options.cgroup))
    if "serve" in options.stores and options.other:
        stores.append(Serve(*place(), options.other, dict(options.other_env)))
        stores[-1].name = "other serve"
    for name in options.stores:
        if name in PEERS:
            stores.append(PEERS[name](*place(), options.tools))
        elif name in SINGLE_PEERS:
            stores.append(SINGLE_PEERS[name](*place(), options.tools))
    for store in stores:
        store.https = not options.plain_http
    stores = [store for store in stores if any(plan.measures(store, row) for row in plan.rows)]
    if not stores:
        raise BenchError(
            "nothing to measure: etcd has only key rows, nginx only get rows, and the rows *-large and list-* are only warm"
        )
    return stores


def require_room(plan: Plan, stores: list[Store], work: Path, *, alone: bool) -> None:
    each = [plan.most_bytes(store) for store in stores]
    needed, free = (max(each) if alone else sum(each)) + SPARE_BYTES, shutil.disk_usage(work).free
    if needed > free:
        raise BenchError(
            f"the run may need {size_text(needed)} in {work.parent}, which has {size_text(free)} free; "
            "choose another --directory, or lower --turn-bytes, --large-set, --turns or --warmup"
        )
    print(f"the run needs at most {size_text(needed)} in {work}", file=sys.stderr)


def stop(stores: list[Store]) -> None:
    # A second Ctrl-C would leave servers behind.
    for ending in ENDINGS:
        signal.signal(ending, signal.SIG_IGN)
    for store in stores:
        try:
            store.stop()
        except OSError as error:
            print(f"compare.py: {store.name} may still run: {error}", file=sys.stderr)


def compare(options: argparse.Namespace, work: Path) -> int:
    known = all_rows(options.seed)
    chosen = [row for row in known if row.name in options.rows]
    rows = [row for row in known if row in chosen or any(each.is_divided_by(row) for each in chosen)]
    amounts = Amounts(options.small_set, options.large_set, options.turn_bytes)
    plan = Plan(rows, amounts, options.phases, options.seconds, options.turns, options.warmup, options.idle, bool(options.map))
    stores = choose_stores(options, plan, work)
    wrk = find_program("wrk", options.tools)
    require_room(plan, stores, work, alone=options.first_minute)
    needs_s3load = any(
        plan.measures(store, row) and (row.needs_s3load or not wrk_can_upload(store, row.size)) for row in rows for store in stores
    )
    run = Run(plan, stores, wrk, build_s3load(options.tools, work) if needs_s3load else None)
    try:
        if options.first_minute:
            run.execute_alone()
        else:
            run.execute()
    except (BenchError, OSError) as error:
        run.results.failures.append(str(error))
    finally:
        stop(stores)
    report = Report(plan, stores, run.results)
    print(report.markdown(options.by_process, options.seed if options.map else None))
    if options.plot and not run.results.failures:
        options.plot.write_text(report.plot(), encoding="utf-8")
    return 1 if run.results.failures else 0


def main() -> int:
    options = parse_options()
    for ending in ENDINGS:
        signal.signal(ending, signal.default_int_handler)
    try:
        with tempfile.TemporaryDirectory(prefix="moorage-compare-", dir=options.directory) as work:
            return compare(options, Path(work).absolute())
    except (BenchError, OSError) as error:
        print(f"compare.py: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
