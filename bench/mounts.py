#!/usr/bin/env python3
"""Compares Moorage's shared and exclusive mounts with its S3 API, other mounts and the local disk, by turns.

Prints a table in Markdown, and its progress to standard error. Ends with status 1 if a row has failed.
Needs root, FUSE, Python 3.15, fio, git and tar.
docs/reference/mounts.md describes the method, and how to install the other programs.
"""

import argparse
import contextlib
import http.client
import os
import signal
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from compare import CHECKOUT, ENDINGS, launcher, names, number, size
from comparison import BenchError
from comparison.clients import unmount
from comparison.file_rows import ROWS, Tree, Work, settle
from comparison.moorage import Moorage
from comparison.peers import Minio, SeaweedFs
from comparison.request import HOST
from comparison.rows import KIB, MIB, Api
from comparison.store import BUCKET, PORTS_PER_STORE, Store, find_program

SYSTEMS = ("moorage", "exclusive", "other", "s3", "s3fs", "seaweedfs", "juicefs", "disk")
# The mounts of the installation that is measured.
OURS = ("moorage", "exclusive")

# By row and system: the figure of each turn. A row that has failed has none.
Figures = dict[str, dict[str, list[float]]]


def transfer(store: Moorage, row: str, work: Work) -> float:
    """Does a sequential row over S3, with one request for each file."""
    jobs = 4 if "4" in row else 1
    length, block = work.file_bytes // jobs, bytearray(os.urandom(MIB))

    def send(job: int) -> None:
        key = f"{work.directory.name}-{jobs}-{job}"
        request = store.put(Api.OBJECTS, key, length) if row.startswith("write") else store.get(Api.OBJECTS, key)
        with contextlib.closing(http.client.HTTPConnection(HOST, request.port, timeout=120)) as connection:
            headers = {**request.headers, "Content-Length": str(request.payload)}
            connection.request(request.method, request.target, [block] * (request.payload // MIB), headers)
            response = connection.getresponse()
            if response.status != http.client.OK:
                raise BenchError(f"S3 has answered with status {response.status}")
            while response.readinto(block):
                pass

    start = time.monotonic()
    with ThreadPoolExecutor(jobs) as threads:
        list(threads.map(send, range(jobs)))
    return work.file_bytes / MIB / (time.monotonic() - start)


class Bench:
    """Starts stores and mounts, and registers how to stop them."""

    def __init__(self, options: argparse.Namespace, work: Path, cleanup: contextlib.ExitStack) -> None:
        self.options, self.work, self.cleanup = options, work, cleanup
        self.moorage = Moorage(work / "moorage", options.port_base, "Moorage", options.moorage, 3, {})

    def start(self, store: Store) -> None:
        store.directory.mkdir()
        store.require_free_ports()
        self.cleanup.callback(store.stop)
        store.start()

    def mount(self, store: Store, name: str, *command: str) -> None:
        path = self.work / f"{name}-mount"
        path.mkdir()
        # Otherwise deleting the directory of the run would wait for a mount, or empty it.
        self.cleanup.callback(unmount, path)
        store.spawn(name, *(word.replace("{}", str(path)) for word in command))
        self.cleanup.callback(os.kill, store.pids[name], signal.SIGTERM)

        def require_mounted() -> None:
            if not path.is_mount():
                raise OSError(f"{path} is not mounted")

        store.retry(require_mounted)
        store.require_loopback()

    def mount_volume(self, store: Moorage, program: Path, name: str, *options: str) -> None:
        """Each mount has a volume and a daemon of its own."""
        store.run(str(program), "volume", "create", name, "--mountable")
        state = f"--state-directory={self.work}/{name}-state"
        self.mount(store, name, str(program), "mount", state, *options, name, "{}")

    def start_other(self) -> None:
        port = self.options.port_base + 3 * PORTS_PER_STORE
        store = Moorage(self.work / "other", port, "The other Moorage", self.options.other, 3, {})
        self.start(store)
        self.mount_volume(store, self.options.other, "other")

    def start_moorage(self) -> None:
        store, program = self.moorage, str(self.options.moorage)
        self.start(store)
        if "moorage" in self.options.systems:
            self.mount_volume(store, self.options.moorage, "moorage")
        if "exclusive" in self.options.systems:
            self.mount_volume(store, self.options.moorage, "exclusive", "--exclusive")
        if "s3fs" in self.options.systems:
            printed = store.run(program, "user", "create", "s3fs", "--grant", f"{BUCKET}:Admin")
            keys = dict(line.split("=", 1) for line in printed.splitlines() if "=" in line)
            store.environment |= {
                "AWSACCESSKEYID": keys["AWS_ACCESS_KEY_ID"],
                "AWSSECRETACCESSKEY": keys["AWS_SECRET_ACCESS_KEY"],
            }
            url = f"url=http://{HOST}:{store.get(Api.OBJECTS, 'any').port},use_path_request_style"
            self.mount(store, "s3fs", find_program("s3fs", None), BUCKET, "{}", "-f", "-o", url)

    def start_seaweedfs(self) -> None:
        store = SeaweedFs(self.work / "seaweedfs", self.options.port_base + PORTS_PER_STORE, self.options.tools)
        self.start(store)
        options = [f"-filer={store.address(1)}.{store.port + 51}", f"-collection={BUCKET}", "-replication=002"]
        options += ["-cacheCapacityMB=0", f"-cacheDir={store.directory}", "-localSocket=mount.sock"]
        self.mount(store, "seaweedfs", store.program, "-logtostderr", "mount", "-dir={}", *options)

    def start_juicefs(self) -> None:
        store = Minio(self.work / "juicefs", self.options.port_base + 2 * PORTS_PER_STORE, self.options.tools)
        self.start(store)
        program, names_at = find_program("juicefs", None), f"sqlite3://{store.directory}/names.db"
        store.environment |= {
            "ACCESS_KEY": store.environment["MINIO_ROOT_USER"],
            "SECRET_KEY": store.environment["MINIO_ROOT_PASSWORD"],
        }
        bucket = f"--bucket=http://{store.address(0)}/{BUCKET}"
        store.run(program, "--no-agent", "format", "--storage=minio", bucket, names_at, "bench")
        options = ["--no-usage-report", "--cache-size=0", f"--metrics={store.address(1)}"]
        self.mount(store, "juicefs", program, "--no-agent", "mount", *options, names_at, "{}")

    def measure(self) -> Figures:
        """The turns up to 0 warm up. A system that fails a row is left out of that group from then on."""
        options = self.options
        tree = Tree.of(CHECKOUT, options.tree_files, self.work)
        amounts = (options.size, options.files, options.seconds, options.random_seconds, tree)
        figures: Figures = {row: {} for group in options.rows for row in ROWS[group]}
        failed: set[tuple[str, str]] = set()
        for turn in range(1 - options.warm_ups, options.turns + 1):
            for group in options.rows:
                for system in options.systems[:: 1 if turn % 2 else -1]:
                    work = Work(self.work / f"{system}-mount" / f"turn-{turn}", *amounts)
                    if (group, system) not in failed and not self.take_turn(turn, group, system, work, figures):
                        failed.add((group, system))
        return figures

    def take_turn(self, turn: int, group: str, system: str, work: Work, figures: Figures) -> bool:
        """Returns false if a row has failed. The rows of a group share their files, so all of them lose their figures."""
        rows = [row for row in ROWS[group] if system != "s3" or group in ("stream", "streams")]
        for row in rows:
            title = f"{f'turn {turn}' if turn > 0 else 'warm-up'}, {system}, {row}"
            try:
                work.directory.mkdir(parents=True, exist_ok=True)
                settle()
                figure = transfer(self.moorage, row, work) if system == "s3" else ROWS[group][row](work)
            except (BenchError, OSError) as error:
                print(f"{title}: failed: {error}", file=sys.stderr)
                for lost in rows:
                    figures[lost][system] = []
                return False
            print(f"{title}: {rounded(figure)}", file=sys.stderr)
            if turn > 0:
                figures[row].setdefault(system, []).append(figure)
        return True

    def daemon_peak_mib(self, system: str) -> float:
        tasks = Path(f"/proc/{self.moorage.pids[system]}/task")
        daemon = "".join(children.read_text() for children in tasks.glob("*/children")).split()[0]
        return int(Path(f"/proc/{daemon}/status").read_text().split("VmHWM:")[1].split()[0]) / KIB


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--tools", type=Path, metavar="DIR", help="has weed and minio in bin/ (default: the PATH has them)")
    add("--moorage", type=launcher, default=str(CHECKOUT), metavar="PATH", help="installation (default: this checkout)")
    add("--other", type=launcher, metavar="PATH", help="a second installation, whose shared mount is the system other")
    add("--systems", type=names(SYSTEMS), help=f"of {', '.join(SYSTEMS)} (default: all; other only with --other)")
    add("--rows", type=names(ROWS), default=list(ROWS), help=f"of {', '.join(ROWS)} (default: all)")
    add("--turns", type=number(int, 1, 100), default=3, help="the table has their medians (default: %(default)s)")
    add("--warm-ups", type=number(int, 1, 100), default=1, help="turns before these (default: %(default)s)")
    add("--size", type=size, default="256MiB", help="of a row's large files, in all (default: %(default)s)")
    add("--files", type=number(int, 1, 1e7), default=10_000, help="small files of a turn (default: %(default)s)")
    add("--seconds", type=number(float, 1, 3600), default=120, help="limit for creating them (default: %(default)s)")
    add("--random-seconds", type=number(int, 1, 3600), default=5, help="limit of a random row (default: %(default)s)")
    add("--tree-files", type=number(int, 1, 1e7), help="of this checkout, for tar and git (default: all)")
    add("--directory", type=Path, metavar="DIR", help="holds the data, and is the system disk (default: temporary)")
    add("--port-base", type=number(int, 1024, 32000), default=26000, help="first of 400 ports (default: %(default)s)")
    options = parser.parse_args()
    if options.size % (64 * MIB):
        parser.error("--size must be a multiple of 64MiB")
    options.systems = options.systems or [system for system in SYSTEMS if system != "other" or options.other]
    if ("other" in options.systems) != bool(options.other):
        parser.error("--other and the system other need each other; name both, or neither")
    return options


def rounded(figure: float) -> str:
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.3g}"


def cell(figures: dict[str, list[float]], system: str) -> str:
    """Returns the median, and in brackets the median of each of our mounts' figures divided by this one of its turn."""
    if not figures.get(system):
        return "failed" if system in figures else ""
    ratios = [
        f"{statistics.median(ours / its for ours, its in zip(figures[mount], figures[system], strict=True)):.2f}"
        if figures[mount]
        else "-"
        for mount in OURS
        if mount in figures and system not in OURS
    ]
    return rounded(statistics.median(figures[system])) + (f" ({', '.join(ratios)})" if ratios else "")


def compare(options: argparse.Namespace, work: Path) -> bool:
    """Returns whether all rows have succeeded."""
    with contextlib.ExitStack() as cleanup:
        bench = Bench(options, work, cleanup)
        starts = [bench.start_moorage] if {*OURS, "s3", "s3fs"} & set(options.systems) else []
        starts += [bench.start_other] if "other" in options.systems else []
        starts += [bench.start_seaweedfs] if "seaweedfs" in options.systems else []
        starts += [bench.start_juicefs] if "juicefs" in options.systems else []
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda start: start(), starts))
        figures = bench.measure()
        print(f"| | {' | '.join(options.systems)} |\n|---|{'---|' * len(options.systems)}")
        for row, of in figures.items():
            cells = (cell(of, system) for system in options.systems)
            print(f"| {row} | {' | '.join(cells)} |")
        for system in (system for system in OURS if system in options.systems):
            print(f"\nThe daemon of {system} had at most {bench.daemon_peak_mib(system):.0f} MiB resident.")
        return all(all(of.values()) for of in figures.values())


def main() -> int:
    options = parse_options()
    for ending in ENDINGS:
        signal.signal(ending, signal.default_int_handler)
    try:
        with tempfile.TemporaryDirectory(prefix="moorage-mounts-", dir=options.directory) as work:
            return 0 if compare(options, Path(work).resolve()) else 1
    except (BenchError, OSError) as error:
        print(f"mounts.py: {error}", file=sys.stderr)
    except KeyboardInterrupt:
        return 130
    return 1


if __name__ == "__main__":
    sys.exit(main())
