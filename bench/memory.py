#!/usr/bin/env python3
"""Checks that each program lives within its memory under many clients, however many cores the machine seems to have.

In the load `busy`, 400 clients write and read over REST and S3, or through a mount, while the mover makes a backup. Over HTTP, most of them first stall
in a long download. Then all of them send short requests that need much memory: transactions, reads of long values, and S3 copies.
The load `crowd` draws thousands of slow and stalling clients from a seed, below and above the stated limits; see comparison/crowd.py.
The load `events` keeps a smaller crowd busy over TLS while nodes restart, come and go; see comparison/events.py. It runs only on request.
Overload may be answered with 503. The check fails for any other error, wrong bytes, an OutOfMemoryError in a log, a process that
ends, more anonymous memory than the limit of the program's container, or copies that are not whole soon afterwards.
Needs Linux, Python 3.15, and FUSE for the mount.
"""

import argparse
import asyncio
import contextlib
import http.client
import json
import os
import random
import re
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path

from compare import CHECKOUT, launcher, names, number
from comparison import BenchError
from comparison.clients import unmount
from comparison.crowd import VOLUMES, Crowd, Target
from comparison.events import CrowdWithEvents
from comparison.moorage import ObjectsAndKeys
from comparison.operated import Operated
from comparison.request import HOST, Request
from comparison.rows import KIB, MIB, Api
from comparison.single import Serve
from comparison.store import BUCKET

SIZES = (8 * MIB, MIB, 60 * KIB, 4 * KIB)
CONTENT = memoryview(os.urandom(max(SIZES) + MIB))
# Together they exceed the cache of an API server.
LONG_FILES = 25
LOADS = ("busy", "crowd")
STALL_SECONDS = 10
REQUEST_SECONDS = 120
HEALING_SECONDS = 120
FAILED_ALLOCATION = re.compile(r"\bOutOf(Direct)?MemoryError|out of memory: ")


@dataclass(frozen=True)
class Setup:
    """`limits` has the MiB of each container, by a part of the name of its process."""

    limits: dict[str, int]
    # None for `serve`.
    heap_mib: int | None
    java_options: str = ""
    variables: dict[str, str] = field(default_factory=dict)
    through_mount: bool = False
    loads: tuple[str, ...] = LOADS
    https: bool = False


def like_pods(limits: dict[str, int], heap_mib: int, buffers_mib: int) -> Setup:
    """Nodes and API servers get the same heap and buffers. Pods do not shrink when idle."""
    options = (
        f"-XX:MaxDirectMemorySize={buffers_mib}m -XX:NewRatio=2 -Dmoorage.trim-heap=false"
        " -XX:+IgnoreUnrecognizedVMOptions -XX:TrimNativeHeapInterval=0"
    )
    return Setup(limits, heap_mib, options, {"MALLOC_ARENA_MAX": "4"})


SMALL_EXAMPLE = (CHECKOUT / "deploy/examples/small-cluster.yaml").read_text()
SMALL_NODE, SMALL_API, SMALL_MOVER = map(int, re.findall(r"limits: \{memory: (\d+)Mi", SMALL_EXAMPLE))
SETUPS = {
    # The buffers are those of API servers and movers, which are smaller than those of a storage node.
    "pods": like_pods({"node": 1024, "api": 768, "supervisor": 768}, 384, 153),
    # The example's nodes and API servers differ too much for one heap. The supervisor runs the mover.
    "small-nodes": like_pods({"node": SMALL_NODE, "supervisor": SMALL_MOVER}, SMALL_NODE * 2 // 5, SMALL_NODE // 5),
    "small-api": like_pods({"api": SMALL_API}, SMALL_API // 2, SMALL_API // 5),
    # Nodes restart under the events, so only the API server is watched.
    "pods-tls": replace(like_pods({"api": 768}, 384, 153), loads=("events",), https=True),
    "up": Setup({}, 512),
    "up-smallest": Setup({}, 128),
    "serve": Setup({"serve": 768}, None, "-XX:MaxRAM=768m"),
    "serve-smallest": Setup({"serve": 512}, None, "-XX:MaxRAM=512m"),
    "serve-tls": Setup({"serve": 1024}, None, "-XX:MaxRAM=1g", loads=("crowd",), https=True),
    "mount": Setup({"daemon": 400}, None, through_mount=True, loads=("busy",)),
}


@dataclass
class Outcome:
    answers: Counter[str] = field(default_factory=Counter)
    peak_mib: dict[str, int] = field(default_factory=dict)
    peak_threads: dict[str, int] = field(default_factory=dict)
    faults: set[str] = field(default_factory=set)
    lock: threading.Lock = field(default_factory=threading.Lock)

    def count(self, answer: str) -> None:
        with self.lock:
            self.answers[answer] += 1


class Connection(contextlib.AbstractContextManager["Connection"]):
    def __init__(self, port: int, outcome: Outcome) -> None:
        self._http = http.client.HTTPConnection(HOST, port, timeout=REQUEST_SECONDS)
        self._outcome = outcome

    def __exit__(self, *_: object) -> None:
        self._http.close()

    def send(self, request: Request, body: memoryview | bytes | None = None, stall_seconds: float = 0) -> bytes | None:
        """Returns None if the server is overloaded."""
        # It may answer, and close the connection, before it has read the body.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self._http.request(request.method, request.target, body, request.headers)
        response = self._http.getresponse()
        time.sleep(stall_seconds)
        answer = response.read()
        self._outcome.count(f"{request.method} {response.status}")
        if response.status == 503 and response.getheader("Retry-After"):
            self._http.close()
            time.sleep(1)
            return None
        if response.status // 100 != 2:
            raise OSError(f"{request.method} was answered with {response.status}")
        return answer


def content(client: int, version: int) -> memoryview:
    start = (client * 1009 + version) % MIB
    return CONTENT[start : start + SIZES[client % len(SIZES)]]


def use_http(store: ObjectsAndKeys, client: int, is_over: Callable[[], bool], outcome: Outcome) -> None:
    def request(method: str, key: str) -> Request:
        if client // len(SIZES) % 2:
            headers = store.get(Api.KEYS, key).headers
            return Request(store.port, method, f"/storage/volumes/{BUCKET}/files/{key}", headers)
        return store.put(Api.OBJECTS, key, 0) if method == "PUT" else store.get(Api.OBJECTS, key)

    put, get = request("PUT", f"load/{client}"), request("GET", f"load/{client}")
    version = 0
    with Connection(put.port, outcome) as connection:
        if client % len(SIZES):
            connection.send(request("GET", f"long/{client % LONG_FILES}"), None, STALL_SECONDS)
        while not is_over():
            version += 1
            if connection.send(put, content(client, version)) is not None:
                for answer in (connection.send(get), connection.send(get)):
                    if answer is not None and answer != content(client, version).tobytes():
                        raise OSError("GET has returned other bytes")


def costly_requests(store: ObjectsAndKeys) -> list[Callable[[int], Request]]:
    """Stores what the requests read. Each function returns the request of a client."""
    keys = [f"values/{number}" for number in range(3)]
    for key in keys:
        store.put(Api.KEYS, key, MIB).send()
    headers = {**store.get(Api.KEYS, "").headers, "Content-Type": "application/json"}
    reads = json.dumps({"then": [{"kind": "get", "key": key} for key in keys]})
    return [
        lambda _: Request(store.port, "POST", f"/kv/{BUCKET}?op=txn", headers, reads),
        lambda _: Request(store.port, "GET", f"/kv/{BUCKET}?prefix=values/", headers),
        lambda client: store.encrypted_copy(f"long/{client % LONG_FILES}", f"copies/{client}"),
    ]


def repeat(request: Request, end: float, outcome: Outcome) -> None:
    with Connection(request.port, outcome) as connection:
        while time.monotonic() < end:
            connection.send(request, request.body.encode() or None, 1)


def use_mount(mount: Path, client: int, is_over: Callable[[], bool], outcome: Outcome) -> None:
    version = 0
    while not is_over():
        version += 1
        with (mount / str(client)).open("w+b") as file:
            file.write(content(client, version))
            file.flush()
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            file.seek(0)
            if file.read() != content(client, version).tobytes():
                raise OSError("a file has other bytes")
        outcome.count("PUT 200")


def watch(pids: dict[str, int], outcome: Outcome) -> None:
    for name, pid in pids.items():
        try:
            status = dict(re.findall(r"(\w+):\s+(\d+)", Path(f"/proc/{pid}/status").read_text()))
            outcome.peak_mib[name] = max(outcome.peak_mib.get(name, 0), int(status["RssAnon"]) // KIB)
            outcome.peak_threads[name] = max(outcome.peak_threads.get(name, 0), int(status["Threads"]))
        except (OSError, KeyError):
            outcome.faults.add(f"{name} has ended")


def finish(tasks: list[Future[None]], store: ObjectsAndKeys, outcome: Outcome) -> None:
    while not all(task.done() for task in tasks):
        watch(store.pids, outcome)
        time.sleep(0.2)
    outcome.faults.update(repr(task.exception())[:300] for task in tasks if task.exception())


@contextlib.contextmanager
def mounted(store: ObjectsAndKeys, program: str) -> Iterator[Path]:
    path = store.directory / "mount"
    path.mkdir()
    store.run(program, "volume", "create", "work", "--mountable")
    state = f"--state-directory={store.directory}/state"
    store.spawn("holder", program, "mount", state, "work", str(path))

    def find_daemon() -> int:
        if not path.is_mount():
            raise OSError(f"{path} is not mounted")
        return int(store.run("pgrep", "--parent", str(store.pids["holder"]), "--full", "MountDaemon"))

    try:
        store.pids["daemon"] = store.retry(find_daemon)
        yield path
        store.run(program, "unmount", state, str(path))
    finally:
        # A mount without its server would block whatever reads the directory.
        unmount(path)


def load(store: ObjectsAndKeys, setup: Setup, options: argparse.Namespace, outcome: Outcome) -> None:
    program = str(options.moorage)
    with contextlib.ExitStack() as running:
        mount = running.enter_context(mounted(store, program)) if setup.through_mount else None
        for file in range(0 if mount else LONG_FILES):
            replace(store.put(Api.OBJECTS, f"long/{file}", 0), body=CONTENT.tobytes().decode("latin-1")).send()
        threads = running.enter_context(ThreadPoolExecutor(options.clients + 1))
        end = time.monotonic() + options.seconds

        def use(client: int) -> None:
            if mount:
                use_mount(mount, client, lambda: time.monotonic() > end, outcome)
            else:
                use_http(store, client, lambda: time.monotonic() > end, outcome)

        def back_up() -> None:
            time.sleep(options.seconds / 2)
            store.run(program, "backup", "create", "work" if mount else BUCKET, f"--to=file://{store.directory}/backup")

        finish([threads.submit(back_up), *(threads.submit(use, client) for client in range(options.clients))], store, outcome)
        for request in [] if mount else costly_requests(store):
            until = time.monotonic() + options.seconds / 6
            tasks = [threads.submit(repeat, request(client), until, outcome) for client in range(options.clients)]
            finish(tasks, store, outcome)


def gather_crowd(store: ObjectsAndKeys, options: argparse.Namespace, outcome: Outcome) -> None:
    for volume, settings in VOLUMES.items():
        store.run(str(options.moorage), "volume", "create", volume, *settings)
    target = Target(store.port, *store.s3_access(), has_tls=store.https)
    if isinstance(store, Operated) and store.https:
        store.pids = {name: pid for name, pid in store.pids.items() if "node" not in name}
        running = CrowdWithEvents(target, outcome.answers, outcome.faults).run_with(store, options.seed, options.seconds)
    else:
        running = Crowd(target, outcome.answers, outcome.faults).run(options.seed, options.seconds / 4)
    with ThreadPoolExecutor(1) as thread:
        finish([thread.submit(asyncio.run, running)], store, outcome)


def await_whole_copies(store: ObjectsAndKeys, program: str, volume: str) -> None:
    deadline = time.monotonic() + HEALING_SECONDS
    while True:
        try:
            store.run(program, "fsck", volume)
            return
        except OSError:
            if time.monotonic() > deadline:
                raise


def check(setup: Setup, cores: int, directory: Path, options: argparse.Namespace) -> Outcome:
    variables = {
        "MOORAGE_DATA": str(directory / "data"),
        "MOORAGE_JVM_OPTIONS": setup.java_options,
        "JDK_JAVA_OPTIONS": f"-XX:ActiveProcessorCount={cores}",
        # Without another limit, glibc makes eight arenas for each core.
        "MALLOC_ARENA_TEST": str(8 * cores),
        **setup.variables,
    }
    store: ObjectsAndKeys
    if setup.heap_mib:
        store = Operated(directory, options.port_base, options.moorage, 3, variables)
        store.up_options += (f"--heap={setup.heap_mib}",)
    else:
        store = Serve(directory, options.port_base, options.moorage, variables)
    store.https = setup.https
    outcome = Outcome()
    loads = set(setup.loads) & set(options.loads)
    directory.mkdir()
    try:
        store.version()
        store.require_free_ports()
        store.start()
        if "busy" in loads:
            load(store, setup, options, outcome)
            await_whole_copies(store, str(options.moorage), "work" if setup.through_mount else BUCKET)
        if loads & {"crowd", "events"}:
            gather_crowd(store, options, outcome)
            await_whole_copies(store, str(options.moorage), "usual")
    except (BenchError, OSError) as error:
        outcome.faults.add(str(error))
    finally:
        store.stop()
    if not any(answer.startswith(("PUT 2", "upload served")) for answer in outcome.answers):
        outcome.faults.add("nothing was stored")
    for log in (*directory.glob("**/*.log"), *directory.glob("**/*.out")):
        if FAILED_ALLOCATION.search(log.read_text(errors="replace")):
            outcome.faults.add(f"{log.name} has an OutOfMemoryError")
    for part, limit in setup.limits.items():
        peak = max((mib for name, mib in outcome.peak_mib.items() if part in name), default=None)
        if peak is None or peak > limit:
            outcome.faults.add(f"{part} has taken {peak} MiB, and may take {limit}")
    return outcome


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--setups", type=names(SETUPS), default=list(SETUPS), help=f"of {', '.join(SETUPS)} (default: all)")
    add("--loads", type=names((*LOADS, "events")), default=list(LOADS), help=f"of {', '.join(LOADS)} and events (default: the first two)")
    add("--seed", type=int, default=random.getrandbits(32), help="of the crowds (default: a new one)")
    add("--cores", type=number(int, 1, 1024), nargs="+", default=[2, 64, 192], help="pretended (default: %(default)s)")
    add("--clients", type=number(int, 1, 2000), default=400, help="(default: %(default)s)")
    add("--seconds", type=number(float, 1, 3600), default=60, help="length of each load (default: %(default)s)")
    add("--moorage", type=launcher, default=str(CHECKOUT), metavar="PATH", help="installation (default: this checkout)")
    add("--keep", action="store_true", help="keep the data and the logs of a check that has failed")
    add("--port-base", type=number(int, 1024, 32000), default=26000, help="first of 100 ports (default: %(default)s)")
    options = parser.parse_args()
    has_failed = False
    for name in (name for name in options.setups if set(SETUPS[name].loads) & set(options.loads)):
        for cores in options.cores:
            with tempfile.TemporaryDirectory(prefix="moorage-memory-") as work:
                outcome = check(SETUPS[name], cores, Path(work) / "store", options)
                print(f"{name} with {cores} cores and seed {options.seed}: {'FAILED' if outcome.faults else 'passed'}")
                print("  answers:", ", ".join(f"{count} × {it}" for it, count in sorted(outcome.answers.items())))
                peaks = (f"{it} {mib} MiB, {outcome.peak_threads[it]} threads" for it, mib in outcome.peak_mib.items())
                print("  peaks:", "; ".join(peaks), *(f"\n  {fault}" for fault in sorted(outcome.faults)), flush=True)
                if outcome.faults and options.keep:
                    print("  kept in", (Path(work) / "store").rename(f"{work}-kept"), flush=True)
            has_failed |= bool(outcome.faults)
    return 1 if has_failed else 0


if __name__ == "__main__":
    sys.exit(main())
