"""The measurements on one store of one size. Each step leaves the store running, except `fill`."""

import base64
import hashlib
import json
import os
import shutil
import signal
import sys
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from urllib.parse import quote

from comparison import BenchError
from comparison.rows import MIB

from .probe import Probe
from .stores import (
    GRACE_SECONDS,
    LARGE,
    START_SECONDS,
    Cluster,
    Store,
    Work,
    wait_until,
    work_of,
    work_of_threads,
)

STEPS = ("fill", "idle", "fsck", "read", "backup", "heal", "thin", "delete")
FILES_PER_DIRECTORY = 1000
FILES_BEFORE_KILL = 30_000
SAMPLE_FILES = 100_000
FILE_BYTES = 64
# An extent of the generator has one page for its header, and one for its bytes. A hole leaves the header.
PAGE_BYTES = 4096
HEALING_TURN_SECONDS = 10
# The command's own JVM starts on the same cores as the store.
COMMAND_START_SECONDS = 5
# As in the idle store, puts count only after a round in which a new process compiles their code.
WARM_SECONDS = 10
# Fewer give no p99.
MIN_PUTS = 500
# No step is expected to take longer for each file.
MAX_SECONDS_PER_FILE = 0.01


class Steps:
    def __init__(self, store: Store, files: int, seconds: float, figures: dict[str, float]) -> None:
        self.store = store
        self.files = files
        self.seconds = seconds
        self.figures = figures
        self.is_started = False
        self.cpu_per_put = 0.0

    def note(self, name: str, value: float) -> None:
        self.figures[name] = value
        print(f"{self.store.directory.name}: {name}: {value:.2f}", file=sys.stderr, flush=True)

    def fill(self) -> None:
        """Each start follows directly on writes, so that it has to deal with all extents that are new."""
        self.store.directory.mkdir(parents=True)
        # The very first start also makes the command's class archives.
        self.store.start()
        self.store.stop(signal.SIGTERM)
        most = max(0, self.files - FILES_BEFORE_KILL)
        for first, end, how, name in ((0, most, signal.SIGTERM, "a clean stop"), (most, self.files, signal.SIGKILL, "a kill")):
            self.store.fill(first, end, how)
            self.measure_start(f"start after {name}")

    def measure_start(self, name: str) -> None:
        """Compactions that the earlier writes have made due may run during a start, which does not wait for them. They are noted apart."""
        self.note(f"{name}: Raft log, MiB", sum(path.stat().st_size for path in self.store.files("log_*")) / MIB)
        self.store.evict()
        self.store.start()
        self.await_health()
        pids = self.store.node_pids()
        compactions = sum((work_of_threads(pid, "rocksdb:low") for pid in pids), Work())
        work = sum(map(work_of, pids), Work()) - compactions
        self.note(f"{name}: CPU, s", work.cpu_seconds)
        self.note(f"{name}: calls to read", work.read_calls)
        self.note(f"{name}: bytes read, MiB", work.read_bytes / MIB)
        self.note(f"{name}: bytes read by compactions, MiB", compactions.read_bytes / MIB)
        self.store.stop(signal.SIGTERM)

    def is_healthy(self) -> bool:
        """A store that fills its disk is degraded for that reason alone."""
        status = json.loads(self.store.run("status", "--json"))
        return (
            (status["status"] == "Ready" or (status["status"] == "Degraded" and bool(status["spaceWarning"])))
            and all(volume["status"]["phase"] == "Ready" for volume in status["volumes"])
            and all(node["missingExtents"] == 0 for node in status["nodes"])
        )

    def await_health(self) -> None:
        wait_until("the store is ready", self.is_healthy, pause=2)

    def idle(self) -> None:
        """An audit begins with the start and goes on for minutes, so these figures are those of the busiest part of its cycle."""
        time.sleep(self.seconds)
        pids = self.store.node_pids()
        before = [work_of(pid).cpu_seconds for pid in pids]
        time.sleep(self.seconds)
        used = max(work_of(pid).cpu_seconds - earlier for pid, earlier in zip(pids, before, strict=True))
        self.note("idle node: CPU, % of a core", 100 * used / self.seconds)
        pages = max(int(Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids)
        self.note("idle node: memory, MiB", pages * os.sysconf("SC_PAGE_SIZE") / MIB)

    def probe_alone(self) -> None:
        """Measures the puts and their cost in an idle store, after a round in which the servers compile their code."""
        for _ in range(2):
            before = self.store.work().cpu_seconds
            with Probe(self.store, self.seconds / 2) as probe:
                probe.join()
        self.cpu_per_put = (self.store.work().cpu_seconds - before) / len(probe.latencies)
        self.note("p99 of puts in an idle store, ms", probe.p99_ms())

    def measure(self, name: str, files: Callable[[], float], action: Callable[[], object]) -> None:
        """Notes the cost of an action without that of the puts, which run beside it once its command has started."""
        began, before = time.monotonic(), self.store.work().cpu_seconds
        with Probe(self.store, self.seconds, COMMAND_START_SECONDS) as probe:
            action()
        used = self.store.work().cpu_seconds - before - self.cpu_per_put * len(probe.latencies)
        self.note(f"{name}: CPU for each file, µs", 1e6 * used / files())
        self.note(f"{name}: duration, s", time.monotonic() - began)
        self.note_puts(name, probe)

    def note_puts(self, name: str, *probes: Probe) -> None:
        probes[0].latencies = [latency for probe in probes for latency in probe.latencies]
        if len(probes[0].latencies) >= MIN_PUTS:
            self.note(f"{name}: p99 of puts, ms", probes[0].p99_ms())
            self.note(f"{name}: slowest put, ms", 1000 * max(probes[0].latencies))
            self.note(f"{name}: puts that failed", sum(probe.failures for probe in probes))

    def fsck(self) -> None:
        self.measure("fsck --quick", lambda: self.files, lambda: self.store.run("fsck", "--quick", LARGE))

    def read(self) -> None:
        """This is what `fsck` does before the work of `fsck --quick`. It goes by the random ids of extents, so its beginning is a fair sample."""
        read_bytes = 0

        def read_sample() -> None:
            nonlocal read_bytes
            after = ""
            while read_bytes < SAMPLE_FILES * FILE_BYTES * copies:
                part = json.loads(self.store.rest("POST", f"/storage/volumes/{LARGE}/check-contents?startAfter={quote(after)}"))
                read_bytes += part["bytes"]
                if not (after := part["next"]):
                    return

        copies = len(self.store.node_pids())
        self.measure("fsck, reading the contents", lambda: read_bytes / FILE_BYTES / copies, read_sample)

    def backup(self) -> None:
        repository = self.store.directory / "repository"
        shutil.rmtree(repository, ignore_errors=True)
        repository.mkdir()
        command = ("backup", "create", LARGE, "--to", repository.as_uri(), "--new-repository")
        self.measure("backup", lambda: self.files, lambda: self.store.run(*command))

    def heal(self) -> None:
        """Runs the puts by turns, so that both rates come from the same healing."""
        store = self.store
        if not isinstance(store, Cluster):
            return
        disk = store.replace_disk()
        began, before = time.monotonic(), store.work().cpu_seconds
        wait_until("the first extent is back", lambda: store.extent_bytes(disk) > 0)
        with Probe(store, WARM_SECONDS) as first:
            first.join()
        whole = 2 * PAGE_BYTES * self.files
        healed = {False: 0, True: 0}
        probes: list[Probe] = []
        while len(probes) < self.seconds / HEALING_TURN_SECONDS and store.extent_bytes(disk) < whole * 0.7:
            for is_busy in healed:
                earlier = store.extent_bytes(disk)
                with Probe(store, HEALING_TURN_SECONDS if is_busy else 0) as probe:
                    time.sleep(HEALING_TURN_SECONDS)
                healed[is_busy] += store.extent_bytes(disk) - earlier
            probes.append(probe)
        if probes:
            self.note("healing: rate beside the puts, % of that without", 100 * healed[True] / healed[False])
        puts = sum(len(probe.latencies) for probe in (first, *probes))
        wait_until("all extents are back", lambda: store.extent_bytes(disk) >= whole, self.files * MAX_SECONDS_PER_FILE, 2)
        self.await_health()
        used = store.work().cpu_seconds - before - self.cpu_per_put * puts
        self.note("healing: CPU for each file, µs", 1e6 * used / self.files)
        self.note("healing: duration, s", time.monotonic() - began)
        if probes:
            self.note_puts("healing", *probes)

    def thin(self) -> None:
        """Deletes every second file over S3, and kills the store before it has freed all."""
        half = self.files // 2
        used = self.store.extent_bytes()
        deleted_bytes = half * len(self.store.node_pids()) * PAGE_BYTES
        self.measure("deleting every second file", lambda: half, self.delete_every_second)
        self.await_freeing("every second file", used, used - 0.95 * deleted_bytes)
        wait_until("the rest is free", lambda: self.store.extent_bytes() <= used - 0.995 * deleted_bytes, pause=2)

    def delete(self) -> None:
        used = self.store.extent_bytes()
        with (
            Probe(self.store, GRACE_SECONDS, COMMAND_START_SECONDS) as early,
            Probe(self.store, self.files * MAX_SECONDS_PER_FILE, COMMAND_START_SECONDS + GRACE_SECONDS) as late,
        ):
            self.store.run("rm", "-r", "-f", f"{LARGE}:")
        self.note_puts("rm -r", early)
        self.note_puts("rm -r while its first files are freed", late)
        self.await_freeing("all files", used, 0.05 * used)

    def count_files(self) -> int:
        volume = json.loads(self.store.rest("GET", f"/storage/volumes/{LARGE}"))
        return int(volume["usage"]["entries"])

    def delete_every_second(self) -> None:
        for first in range(0, self.files, 2 * FILES_PER_DIRECTORY):
            numbers = range(first, min(self.files, first + 2 * FILES_PER_DIRECTORY), 2)
            keys = (f"d{number // FILES_PER_DIRECTORY:05}/{number % FILES_PER_DIRECTORY:03}" for number in numbers)
            body = "<Delete><Quiet>true</Quiet>" + "".join(f"<Object><Key>{key}</Key></Object>" for key in keys) + "</Delete>"
            digest = base64.b64encode(hashlib.md5(body.encode(), usedforsecurity=False).digest()).decode()
            request = self.store.s3.request("POST", f"/{LARGE}", "delete=")
            answer = replace(request, body=body, headers={"Content-MD5": digest}).send()
            if b"<Error>" in answer:
                raise BenchError(f"a file was not deleted: {answer[:500]!r}")

    def await_freeing(self, name: str, used: int, at_most: float) -> None:
        deleted = time.monotonic()
        self.store.stop(signal.SIGKILL)
        self.store.start()
        # The new processes get as long to compile their code as those of the idle store had.
        with Probe(self.store, self.seconds) as first:
            first.join()
        # A start gives back the space that was reserved for the open file, which is less than 1%.
        wait_until("freeing begins", lambda: self.store.extent_bytes() < 0.99 * used, GRACE_SECONDS + START_SECONDS, 2)
        limit = GRACE_SECONDS + self.files * MAX_SECONDS_PER_FILE
        with Probe(self.store, limit) as probe:
            wait_until("95% are free", lambda: self.store.extent_bytes() <= at_most, limit, 1)
        self.note(f"freeing {name}: time after the grace, s", time.monotonic() - deleted - GRACE_SECONDS)
        self.note_puts(f"freeing {name}", probe)
