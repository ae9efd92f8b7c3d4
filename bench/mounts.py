#!/usr/bin/env python3
"""Compares `moorage mount` with Moorage's S3 API, and with the mounts of s3fs, SeaweedFS and JuiceFS, by turns.

Prints a table in Markdown, and its progress to standard error. Needs root, FUSE, Python 3.10, fio and git.
docs/mounts.md describes the method, and how to install the other programs.
"""

import argparse
import contextlib
import http.client
import json
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from compare import CHECKOUT, ENDINGS, launcher, names, number, size
from comparison import BenchError
from comparison.moorage import Moorage
from comparison.peers import Minio, SeaweedFs
from comparison.request import HOST
from comparison.rows import KIB, MIB, Api
from comparison.store import BUCKET, PORTS_PER_STORE, Store, find_program

SYSTEMS = ("moorage", "s3", "s3fs", "seaweedfs", "juicefs")


@dataclass(frozen=True)
class Work:
    """The amounts of one turn, and the directory that its rows share."""

    directory: Path
    file_bytes: int
    files: int
    seconds: float


def fio(work: Work, pattern: str, block: str, jobs: int, *options: str) -> dict[str, float]:
    """Returns the rates of a run. A read first drops the file's pages, and a write ends with fsync."""
    command = ["fio", f"--name=of{jobs}", f"--directory={work.directory}", f"--rw={pattern}", f"--bs={block}"]
    command += [f"--size={work.file_bytes // jobs}", f"--numjobs={jobs}", "--group_reporting", "--fallocate=none"]
    command += ["--end_fsync=1", "--thread", "--output-format=json", *options]
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    rates: dict[str, float] = json.loads(output)["jobs"][0]["read" if "read" in pattern else "write"]
    return rates


def sequential(pattern: str, jobs: int, *options: str) -> Callable[[Work], float]:
    return lambda work: fio(work, pattern, "1M", jobs, *options)["bw_bytes"] / MIB


def scattered(pattern: str) -> Callable[[Work], float]:
    return lambda work: fio(work, pattern, "4k", 1, "--runtime=1", f"--io_size={work.file_bytes // 16}")["iops"]


def crowd(work: Work) -> float:
    """Keeps 64 calls of each kind in flight, which takes a daemon to its limits of memory."""
    patterns = ("write", "read", "randread", "randwrite")
    return sum(fio(work, each, "1M", 64, "--runtime=10")["bw_bytes"] for each in patterns) / len(patterns) / MIB


def create(work: Work) -> float:
    directory = work.directory / "small"
    directory.mkdir()
    content, count, start = os.urandom(4 * KIB), 0, time.monotonic()
    while count < work.files and time.monotonic() - start < work.seconds:
        (directory / f"file-{count}").write_bytes(content)
        count += 1
    return count / (time.monotonic() - start)


def list_long(work: Work) -> float:
    # Lets the names and attributes expire that the kernel has from creating the files.
    time.sleep(1.1)
    start = time.monotonic()
    sizes = [entry.stat().st_size for entry in os.scandir(work.directory / "small")]
    return len(sizes) / (time.monotonic() - start)


def clone(work: Work) -> float:
    start = time.monotonic()
    command = ["git", "clone", "-q", "--depth=1", f"file://{CHECKOUT}", str(work.directory / "clone")]
    subprocess.run(command, check=True, capture_output=True)
    return time.monotonic() - start


# A row that reads needs the one that writes its files, so rows are chosen in groups.
ROWS: dict[str, dict[str, Callable[[Work], float]]] = {
    "stream": {
        "write, MiB/s": sequential("write", 1),
        "read, MiB/s": sequential("read", 1),
        "read again with `O_DIRECT`, MiB/s": sequential("read", 1, "--direct=1"),
    },
    "streams": {
        "write × 4, MiB/s": sequential("write", 4),
        "read × 4, MiB/s": sequential("read", 4),
    },
    "random": {
        "random reads of 4 KiB, ops/s": scattered("randread"),
        "random writes of 4 KiB, ops/s": scattered("randwrite"),
    },
    "crowd": {"64 files at once, mean MiB/s of four patterns": crowd},
    "small": {"create files of 4 KiB, files/s": create, "list them with sizes, files/s": list_long},
    "git": {"`git clone`, s": clone},
}


def transfer(store: Moorage, row: str, work: Work) -> float | None:
    """Does a sequential row over S3, with one request for each file."""
    if not row.startswith(("read", "write")):
        return None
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


def settle() -> None:
    """Keeps what a row has left to do out of the next one: unsynced writes, and the third copy."""
    os.sync()
    time.sleep(0.5)


def unmount(path: Path) -> None:
    for how in ("-cf", "-cl"):
        subprocess.run(["umount", how, path], capture_output=True, check=False)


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

    def start_moorage(self) -> None:
        store, program = self.moorage, str(self.options.moorage)
        self.start(store)
        if "moorage" in self.options.systems:
            store.run(program, "volume", "create", "mounted", "--mountable")
            self.mount(store, "moorage", program, "mount", f"--state-directory={self.work}/state", "mounted", "{}")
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

    def measure(self) -> dict[str, dict[str, list[float]]]:
        """Returns the figures of each row and system. Turn 0 warms up."""
        options = self.options
        figures: dict[str, dict[str, list[float]]] = {}
        for turn in range(options.turns + 1):
            amounts = (options.size, options.files, options.seconds) if turn else (options.size, 1000, 3)
            for group in (group for group in options.rows if turn or group in ("stream", "streams", "small")):
                for system in options.systems[:: 1 if turn % 2 else -1]:
                    work = Work(self.work / f"{system}-mount" / f"turn-{turn}", *amounts)
                    work.directory.mkdir(parents=True, exist_ok=True)
                    for row, run in ROWS[group].items():
                        settle()
                        figure = transfer(self.moorage, row, work) if system == "s3" else run(work)
                        if figure is not None and turn:
                            print(f"turn {turn}, {system}, {row}: {figure:.1f}", file=sys.stderr)
                            figures.setdefault(row, {}).setdefault(system, []).append(figure)
        return figures

    def daemon_peak_mib(self) -> float:
        tasks = Path(f"/proc/{self.moorage.pids['moorage']}/task")
        daemon = "".join(children.read_text() for children in tasks.glob("*/children")).split()[0]
        return int(Path(f"/proc/{daemon}/status").read_text().split("VmHWM:")[1].split()[0]) / KIB


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--tools", type=Path, metavar="DIR", help="has weed and minio in bin/ (default: the PATH has them)")
    add("--moorage", type=launcher, default=str(CHECKOUT), metavar="PATH", help="installation (default: this checkout)")
    add("--systems", type=names(SYSTEMS), default=SYSTEMS, help=f"of {', '.join(SYSTEMS)} (default: all)")
    add("--rows", type=names(ROWS), default=list(ROWS), help=f"of {', '.join(ROWS)} (default: all)")
    add("--turns", type=number(int, 1, 100), default=3, help="the table has their medians (default: %(default)s)")
    add("--size", type=size, default="256MiB", help="of a row's large files, in all (default: %(default)s)")
    add("--files", type=number(int, 1, 1e7), default=10_000, help="small files of a turn (default: %(default)s)")
    add("--seconds", type=number(float, 1, 3600), default=120, help="limit for creating them (default: %(default)s)")
    add("--directory", type=Path, metavar="DIR", help="holds the data during the run (default: the temporary one)")
    add("--port-base", type=number(int, 1024, 32000), default=26000, help="first of 300 ports (default: %(default)s)")
    options = parser.parse_args()
    if options.size % (64 * MIB):
        parser.error("--size must be a multiple of 64MiB")
    return options


def cell(figures: dict[str, list[float]], system: str) -> str:
    """Returns the median, and in brackets the median of the mount's figure divided by this one in the same turn."""
    if system not in figures:
        return ""
    text = f"{statistics.median(figures[system]):,.1f}"
    if system == "moorage" or "moorage" not in figures:
        return text
    ratio = statistics.median(ours / its for ours, its in zip(figures["moorage"], figures[system], strict=True))
    return f"{text} ({ratio:.2f})"


def compare(options: argparse.Namespace, work: Path) -> None:
    with contextlib.ExitStack() as cleanup:
        bench = Bench(options, work, cleanup)
        starts = [bench.start_moorage] if {"moorage", "s3", "s3fs"} & set(options.systems) else []
        starts += [bench.start_seaweedfs] if "seaweedfs" in options.systems else []
        starts += [bench.start_juicefs] if "juicefs" in options.systems else []
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda start: start(), starts))
        figures = bench.measure()
        print(f"| | {' | '.join(options.systems)} |\n|---|{'---|' * len(options.systems)}")
        for row, of in figures.items():
            cells = (cell(of, system) for system in options.systems)
            print(f"| {row} | {' | '.join(cells)} |")
        if "moorage" in options.systems:
            print(f"\nMoorage's daemon had at most {bench.daemon_peak_mib():.0f} MiB resident.")


def main() -> int:
    options = parse_options()
    for ending in ENDINGS:
        signal.signal(ending, signal.default_int_handler)
    try:
        with tempfile.TemporaryDirectory(prefix="moorage-mounts-", dir=options.directory) as work:
            compare(options, Path(work).resolve())
    except subprocess.CalledProcessError as error:
        print(f"mounts.py: {error.cmd[0]} has failed: {error.stderr}", file=sys.stderr)
    except (BenchError, OSError) as error:
        print(f"mounts.py: {error}", file=sys.stderr)
    except KeyboardInterrupt:
        return 130
    else:
        return 0
    return 1


if __name__ == "__main__":
    sys.exit(main())
