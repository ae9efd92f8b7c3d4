"""One turn: wrk or s3load sends requests to one store, while the others are idle."""

import contextlib
import json
import math
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from . import BenchError
from .request import HOST, REGION, TIMEOUT_SECONDS, Request, url
from .rows import KIB
from .store import BUCKET, Store

SCRIPT = Path(__file__).with_name("turn.lua")
S3LOAD_SOURCE = Path(__file__).with_name("s3load")
# After a turn, a store counts as idle when it uses less than this share of a core. The wait for that is bounded.
IDLE_CORES = 0.35
IDLE_STEP_SECONDS = 0.1
IDLE_STEPS = 15
# Before a turn of wrk over HTTPS, the store gets this long for the handshake of each connection.
HANDSHAKE_SECONDS = 0.005
# Over TLS, wrk replaces a request that the socket does not take at once with the next one. So s3load sends longer uploads.
MAX_WRK_TLS_PAYLOAD = 256 * KIB


@dataclass(frozen=True)
class Turn:
    sent: int
    seconds: float
    p99_ms: float
    cpu_seconds: dict[str, float]
    client_cpu_seconds: float
    # Empty if every request had a successful answer.
    failure: str
    # The share of the bytes that came from the store's own cache; None if that is unknown, or the cache saw no read.
    hit_share: float | None

    @property
    def rate(self) -> float:
        return self.sent / self.seconds

    @property
    def cpu_ms(self) -> float:
        return 1000 * sum(self.cpu_seconds.values()) / self.sent

    @property
    def client_cpu_ms(self) -> float:
        return 1000 * self.client_cpu_seconds / self.sent


def run_turn(
    wrk: str, store: Store, requests: list[Request], clients: int, seconds: float, limit: int, answer_bytes: int, *, settle: bool = True
) -> Turn:
    """Sends the requests in a cycle until the time is over or `limit` are sent, and waits for all answers.

    An answer with fewer than `answer_bytes` is a failure. With `settle`, the turn also waits for the store and the disk to be idle,
    and reads the metrics of the cache.
    """
    file = _write_requests(store, requests)
    options = ["-t1", f"-c{clients}", f"-d{math.ceil(seconds) + TIMEOUT_SECONDS}", f"--timeout={TIMEOUT_SECONDS}"]
    handshakes = clients * HANDSHAKE_SECONDS if requests[0].https else 0
    arguments = [str(value) for value in (file, clients, seconds, limit, requests[0].payload, answer_bytes, handshakes)]
    command = [wrk, *options, "-s", str(SCRIPT), url(requests[0].port, https=requests[0].https), "--", *arguments]
    summary, cpu, hit_share = measure(store, lambda: _run_wrk(command), settle=settle, writes=requests[0].method != "GET")

    *numbers, first_wrong = summary.split("\t")
    sent, answered, received, wrong, socket_errors, elapsed, client_cpu, p99_us = map(float, numbers)
    failure = ""
    if wrong:
        failure = f"{wrong:.0f} of {sent:.0f} answers were no success. {first_wrong}".strip()
    elif socket_errors or answered != sent or not sent or not elapsed:
        failure = f"{answered:.0f} of {sent:.0f} requests were answered; {socket_errors:.0f} socket errors or time-outs"
    elif received < sent * answer_bytes:
        failure = f"{sent:.0f} answers had {received:.0f} bytes instead of {sent * answer_bytes:.0f}"
    return Turn(int(sent), elapsed, p99_us / 1000, cpu, client_cpu, failure, hit_share)


def wrk_can_upload(store: Store, size: int) -> bool:
    return not store.https or size <= MAX_WRK_TLS_PAYLOAD


def run_upload_turn(s3load: str, store: Store, requests: list[Request], clients: int, seconds: float, *, settle: bool) -> Turn:
    """As `run_turn`, for uploads over HTTPS that wrk cannot send. Each request is sent at most once."""
    flags: dict[str, str | int] = {
        "load": "upload",
        "endpoint": f"{HOST}:{requests[0].port}",
        "requests": str(_write_requests(store, requests)),
        "objects": len(requests),
        "size": requests[0].payload,
        "clients": clients,
        "length": f"{seconds:g}s",
    }
    return run_s3load_turn(s3load, store, flags, writes=True, settle=settle)


def _write_requests(store: Store, requests: list[Request]) -> Path:
    file = store.directory / "requests"
    file.write_bytes("\0".join(request.text() for request in requests).encode())
    return file


def build_s3load(tools: Path | None, directory: Path) -> str:
    """Builds the client that uses minio-go into the directory, and returns its path."""
    go = (tools and shutil.which("go", path=tools.absolute() / "bin")) or shutil.which("go")
    if not go:
        raise BenchError(
            "some of these rows need go, which is neither in --tools nor on the PATH; "
            "install it as docs/development/measure-speed.md says, or choose other --rows"
        )
    program = str(directory / "s3load")
    _run([go, "build", "-C", str(S3LOAD_SOURCE), "-buildvcs=false", "-o", program])
    return program


def run_s3load_turn(s3load: str, store: Store, flags: dict[str, str | int], *, writes: bool, settle: bool) -> Turn:
    """As `run_turn`, but through minio-go. s3load/main.go describes the flags."""
    port, access_key, secret_key = store.s3_access()
    flags = {"endpoint": f"{HOST}:{port}", "https": store.https, "region": REGION, "bucket": BUCKET, "timeout": f"{TIMEOUT_SECONDS}s", **flags}
    command = [s3load, *(f"-{name}={value}" for name, value in flags.items())]
    environment = {"AWS_ACCESS_KEY_ID": access_key, "AWS_SECRET_ACCESS_KEY": secret_key}
    printed, cpu, hit_share = measure(store, lambda: _run(command, environment), settle=settle, writes=writes)
    summary = json.loads(printed)
    return Turn(summary["count"], summary["seconds"], summary["p99_ms"], cpu, summary["cpu_seconds"], summary["failure"], hit_share)


def measure(store: Store, client: Callable[[], str], *, settle: bool, writes: bool) -> tuple[str, dict[str, float], float | None]:
    """Runs a client. Returns its summary, the CPU time of each process of the store, and the hit share of the store's cache."""
    read_traffic = store.cache_traffic if settle else lambda: (0.0, 0.0)
    traffic_before = read_traffic()
    before = store.cpu_seconds()
    summary = client()
    after = _await_idle(store) if settle else store.cpu_seconds()
    hits, misses = (now - then for now, then in zip(read_traffic(), traffic_before, strict=True))
    if settle and writes:
        # Unsynced writes would reach the disk in another store's turn.
        os.sync()
    cpu = {name: after[name] - before[name] for name in after}
    return summary, cpu, hits / (hits + misses) if hits + misses else None


def _run(command: list[str], environment: dict[str, str] | None = None) -> str:
    done = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BenchError(f"{Path(command[0]).name} ended with status {done.returncode}: {done.stderr.strip()[-1000:]}")
    return done.stdout


def _run_wrk(command: list[str]) -> str:
    """Ends wrk when the script reports that the turn is over. Returns the script's summary."""
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as wrk:
        assert wrk.stdout
        lines = []
        try:
            for line in wrk.stdout:
                lines.append(line.rstrip("\n"))
                # wrk misses a signal that arrives before its main thread sleeps.
                while line == "over\n" and wrk.returncode is None:
                    wrk.send_signal(signal.SIGINT)
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        wrk.wait(0.2)
            wrk.wait()
        finally:
            wrk.kill()
    if wrk.returncode != 0 or not lines or "\t" not in lines[-1]:
        raise BenchError(f"wrk ended with status {wrk.returncode}: {' '.join(lines)}")
    return lines[-1]


def _await_idle(store: Store) -> dict[str, float]:
    """Waits for the work that follows the answers, such as the third copy. Returns the CPU times at its end."""
    used = store.cpu_seconds()
    for _ in range(IDLE_STEPS):
        time.sleep(IDLE_STEP_SECONDS)
        earlier, used = used, store.cpu_seconds()
        if sum(used.values()) - sum(earlier.values()) < IDLE_CORES * IDLE_STEP_SECONDS:
            break
    return used
