"""Turns through Moorage's own clients: the Java and Python libraries, the command, and a mount.

Each client has one process for the whole run, so that a JVM keeps its compiled code. client_load.py describes the lines that they exchange.
"""

import contextlib
import os
import signal
import subprocess
import sys
from pathlib import Path

from . import BenchError
from .moorage import ObjectsAndKeys
from .request import url
from .rows import Api, Row
from .turn import Turn, measure

PYTHON_LOAD = Path(__file__).with_name("client_load.py")
JAVA_LOAD = Path(__file__).with_name("ClientLoad.java")


def unmount(path: Path) -> None:
    for how in ("-cf", "-cl"):
        subprocess.run(["umount", how, path], capture_output=True, check=False)


class Client:
    def __init__(self, store: ObjectsAndKeys, api: Api, cleanup: contextlib.ExitStack) -> None:
        self._store = store
        self._cleanup = cleanup
        self._log = store.directory / f"{api.value}-client.log"
        self._processes: list[subprocess.Popen[str]] = []
        _, access_key, secret_key = store.s3_access()
        self._environment = store.environment | {"AWS_ACCESS_KEY_ID": access_key, "AWS_SECRET_ACCESS_KEY": secret_key}
        self._load = self._spawn(*self._prepare(api))
        self._read_line()

    def _prepare(self, api: Api) -> list[str]:
        """Returns the command of the process that sends the load. The libraries are those of the store's installation."""
        store, directory = self._store, self._store.directory / f"{api.value}-files"
        server = [url(store.port, https=store.https), str(store.directory / "data" / "ca.crt") if store.https else ""]
        python = [sys.executable, "-P", str(PYTHON_LOAD), api.value]
        if api is Api.JAVA:
            jars = self._installed("cli/target/moorage/lib", "../lib")
            return [self._environment.get("MOORAGE_JAVA", "java"), "-cp", f"{jars}/*", str(JAVA_LOAD), *server, api.bucket]
        if api is Api.PYTHON:
            self._environment["PYTHONPATH"] = str(self._installed("clients/python/src"))
            self._environment["PYTHONDONTWRITEBYTECODE"] = "1"
            return [*python, *server]
        directory.mkdir()
        if api is Api.MOUNT:
            self._mount(directory)
            return [*python, str(directory)]
        return [*python, str(directory), api.bucket, *store.command_line()]

    def _installed(self, *places: str) -> Path:
        home = Path(self._store.command_line()[0]).resolve().parent
        for place in places:
            if (home / place).is_dir():
                return home / place
        raise BenchError(f"{self._store.name}: {home} has no {places[0]}; name a built checkout, or choose other --rows")

    def _mount(self, path: Path) -> None:
        store = self._store
        store.run(*store.command_line("volume", "create", Api.MOUNT.bucket, "--mountable"))
        daemon = self._spawn(*store.command_line("mount", f"--state-directory={path}-state", Api.MOUNT.bucket, str(path)))
        # Otherwise deleting the directory of the run would wait for the mount, or empty it.
        self._cleanup.callback(unmount, path)

        def require_mounted() -> None:
            if daemon.poll() is not None:
                raise self._ended()
            if not path.is_mount():
                raise OSError(f"{path} is not mounted")

        store.retry(require_mounted)

    def _spawn(self, *command: str) -> subprocess.Popen[str]:
        with self._log.open("ab") as log:
            process = subprocess.Popen(
                command, env=self._environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, start_new_session=True
            )
        self._processes.append(process)
        self._cleanup.callback(_kill, process)
        return process

    def _ended(self) -> BenchError:
        return BenchError(f"{self._store.name}: a client has ended:\n{self._log.read_text(errors='replace')[-1500:]}")

    def run_turn(self, row: Row, numbers: range, seconds: float, *, writes: bool, settle: bool) -> Turn:
        """Writes each of the entries at most once, or reads them in a cycle."""

        def ask() -> str:
            assert self._load.stdin
            words = ("put" if writes else "get", row.folder, numbers.start, len(numbers), row.size, row.clients, seconds)
            print(*words, file=self._load.stdin, flush=True)
            return self._read_line()

        before = self._cpu_seconds()
        summary, cpu, hit_share = measure(self._store, ask, settle=settle, writes=writes)
        count, elapsed, p99_ms, failure = summary.rstrip("\n").split("\t")
        return Turn(int(count), float(elapsed), float(p99_ms), cpu, self._cpu_seconds() - before, failure, hit_share)

    def _read_line(self) -> str:
        assert self._load.stdout
        line: str = self._load.stdout.readline()
        if not line:
            raise self._ended()
        return line

    def _cpu_seconds(self) -> float:
        return sum(_tree_ticks(process.pid) for process in self._processes) / os.sysconf("SC_CLK_TCK")


def _tree_ticks(pid: int) -> int:
    """Returns the user and system time of a process and of all its descendants, running or ended."""
    try:
        own = sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
    except OSError:
        return 0
    children = []
    for file in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            children += file.read_text().split()
    return own + sum(_tree_ticks(int(child)) for child in children)


def _kill(process: subprocess.Popen[str]) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
