"""What all stores share: their processes, their ports, and the requests of S3."""

import contextlib
import ipaddress
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import replace
from enum import Enum, auto
from pathlib import Path
from typing import TypeVar
from urllib.parse import quote

from . import BenchError
from .request import HOST, Presigner, Request
from .rows import MAX_SMALL_SET, Api, Row

PORTS_PER_STORE = 100
BUCKET = Api.OBJECTS.bucket
START_SECONDS = 300
# Cloud SDKs otherwise ask the machine's metadata service for credentials.
NO_METADATA = {"AWS_EC2_METADATA_DISABLED": "true", "NO_GCE_CHECK": "true"}
# For a bucket of each kind: the subresource that configures it, that resource's document, and the header that its objects then have.
BUCKET_SETTINGS = {
    Api.VERSIONED: ("versioning", "<VersioningConfiguration {}><Status>Enabled</Status></VersioningConfiguration>", "x-amz-version-id"),
    Api.ENCRYPTED: (
        "encryption",
        (
            "<ServerSideEncryptionConfiguration {}><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
            "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"
        ),
        "x-amz-server-side-encryption",
    ),
}
S3_NAMESPACE = 'xmlns="http://s3.amazonaws.com/doc/2006-03-01/"'

T = TypeVar("T")


def find_program(name: str, tools: Path | None) -> str:
    found = shutil.which(name, path=tools / "bin" if tools else None)
    if not found:
        place = f"in {tools / 'bin'}" if tools else "on the PATH"
        raise BenchError(f"{name} is not {place}; install it as docs/development/measure-speed.md says, and name it with --tools")
    return os.path.abspath(found)


class Topology(Enum):
    """The map compares Moorage only with the peers that have the same topology."""

    REDUNDANT = auto()
    ONE_COPY = auto()
    READ_ONLY = auto()


class Store(ABC):
    """A store with a directory and a range of ports of its own."""

    name: str
    # What the store has done when it acknowledges a write.
    durability: str
    # Bytes on disk for each byte that is written.
    copies = 3
    topology = Topology.REDUNDANT
    # Whether the store compiles its code while it runs.
    needs_warmup = False
    # Whether clients use HTTPS. It must be set before the start.
    https = False

    def __init__(self, directory: Path, port: int) -> None:
        self.directory = directory
        self.port = port
        self.environment = {"PATH": os.environ.get("PATH", os.defpath), "HOME": str(directory), **NO_METADATA}
        self.pids: dict[str, int] = {}
        self._children: dict[str, subprocess.Popen[bytes]] = {}

    @abstractmethod
    def version(self) -> str: ...

    @abstractmethod
    def start(self) -> None:
        """Returns when the store has served a request."""

    @abstractmethod
    def supports(self, row: Row) -> bool: ...

    @abstractmethod
    def get(self, api: Api, key: str) -> Request: ...

    def put(self, api: Api, key: str, size: int) -> Request:
        raise NotImplementedError

    def listing(self, prefix: str, *, delimited: bool) -> Request:
        raise NotImplementedError

    def prepare(self, api: Api) -> None:
        """Creates what the rows of this API need. It is called once, before the first of them."""
        return

    def s3_access(self) -> tuple[int, str, str]:
        """Returns the port, the access key and the secret key for an S3 library."""
        raise NotImplementedError

    def answer_bytes(self, size: int) -> int:
        """Returns the least length of an answer that holds an entry of this size."""
        return size

    def place(self, keys: list[str], size: int) -> bool:
        """Stores entries without a request for each. Returns False if the store needs such requests."""
        return False

    def cache_traffic(self) -> tuple[float, float]:
        """Returns how many bytes the store's own cache has served and how many it has lacked; zeros if that is unknown."""
        return 0, 0

    def occupy_cache(self) -> None:
        """Leaves the store's own cache no free room, in which it would keep the start of a large set."""
        return

    def stop(self) -> None:
        for child in self._children.values():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGKILL)
            child.wait()
        self._children.clear()

    def spawn(self, name: str, *command: str) -> None:
        with (self.directory / f"{name}.log").open("wb") as log:
            self._children[name] = subprocess.Popen(
                command,
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.pids[name] = self._children[name].pid

    def run(self, *command: str) -> str:
        """Returns the output of a command. Raises OSError if it fails."""
        done = subprocess.run(
            command, env=self.environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        if done.returncode != 0:
            raise OSError(f"{Path(command[0]).name} ended with status {done.returncode}: {done.stderr.strip()[-1000:]}")
        return done.stdout or done.stderr

    def version_from(self, pattern: str, *command: str) -> str:
        found = re.search(pattern, self.run(*command))
        return found[1] if found else "unknown"

    def retry(self, attempt: Callable[[], T]) -> T:
        """Repeats a step of the start until it raises no OSError."""
        deadline = time.monotonic() + START_SECONDS
        while True:
            for name, child in self._children.items():
                if child.poll() is not None:
                    log = (self.directory / f"{name}.log").read_text(errors="replace")
                    raise BenchError(f"{self.name}: the process {name} has ended:\n{log[-1500:]}")
            try:
                return attempt()
            except OSError as error:
                if time.monotonic() > deadline:
                    raise BenchError(f"{self.name} is not ready after {START_SECONDS} s: {error}") from error
                time.sleep(0.02)

    def cpu_seconds(self) -> dict[str, float]:
        """Returns the user and system time of each process."""
        ticks = os.sysconf("SC_CLK_TCK")
        return {name: (int(stat[11]) + int(stat[12])) / ticks for name, stat in self._stats().items()}

    def resident_bytes(self) -> int:
        return sum(int(stat[21]) for stat in self._stats().values()) * os.sysconf("SC_PAGE_SIZE")

    def _stats(self) -> dict[str, list[str]]:
        """Returns the fields of proc_pid_stat(5) from the third, the state."""
        stats = {}
        for name, pid in self.pids.items():
            try:
                stats[name] = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            except OSError:
                stats[name] = ["Z"]
            if stats[name][0] == "Z":
                raise BenchError(f"{self.name}: the process {name} has ended")
        return stats

    def require_free_ports(self) -> None:
        """Ensures that no request of the run reaches another program."""
        for port in range(self.port, self.port + PORTS_PER_STORE):
            with socket.socket() as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                try:
                    probe.bind((HOST, port))
                except OSError as error:
                    raise BenchError(f"port {port} is in use; choose another --port-base") from error

    def require_loopback(self) -> None:
        """Catches a version of a store that opens a port which its options here do not cover."""
        if has_only_loopback():
            return
        sockets = set()
        for pid in self.pids.values():
            for descriptor in Path(f"/proc/{pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    sockets.add(os.readlink(descriptor))
        for table in Path("/proc/net").glob("tcp*"):
            for fields in map(str.split, table.read_text().splitlines()[1:]):
                address, port = fields[1].split(":")
                is_listening = fields[3] == "0A"
                if is_listening and f"socket:[{fields[9]}]" in sockets and not _is_loopback(address):
                    raise BenchError(f"{self.name} listens on port {int(port, 16)} of an address that is not loopback")


def has_only_loopback() -> bool:
    """Whether this network namespace has no other interface, so that no port can be reached from outside."""
    return [name for _, name in socket.if_nameindex()] == ["lo"]


def _is_loopback(words: str) -> bool:
    """Reads an address of /proc/net/tcp, which consists of 32-bit words in the machine's byte order."""
    packed = b"".join(int(words[i : i + 8], 16).to_bytes(4, sys.byteorder) for i in range(0, len(words), 8))
    address = ipaddress.ip_address(packed)
    return (getattr(address, "ipv4_mapped", None) or address).is_loopback


class S3Store(Store):
    """A store whose `start` ends with `connect`."""

    _signer: Presigner
    _access: tuple[int, str, str]

    def connect(self, port: int, access_key: str, secret_key: str, *, create_bucket: bool) -> None:
        self._signer = Presigner(port, access_key, secret_key, https=self.https)
        self._access = (port, access_key, secret_key)
        if create_bucket:
            self.retry(self._ensure_bucket)
        self.retry(self.put(Api.OBJECTS, "ready", 1).send)

    def _ensure_bucket(self) -> None:
        try:
            self._signer.request("GET", f"/{BUCKET}", "list-type=2&max-keys=1").send()
        except OSError:
            self._signer.request("PUT", f"/{BUCKET}").send()

    def supports(self, row: Row) -> bool:
        return row.api is Api.OBJECTS or row.api in BUCKET_SETTINGS

    def prepare(self, api: Api) -> None:
        if api not in BUCKET_SETTINGS:
            return
        subresource, document, header = BUCKET_SETTINGS[api]
        self._signer.request("PUT", f"/{api.bucket}").send()
        replace(self._signer.request("PUT", f"/{api.bucket}", f"{subresource}="), body=document.format(S3_NAMESPACE)).send()

        def require_effect() -> None:
            self.put(api, "ready", 1).send()
            if self.get(api, "ready").exchange()[1].get(header, "null") == "null":
                raise OSError(f"an object in the bucket {api.bucket} has no {header}")

        self.retry(require_effect)

    def put(self, api: Api, key: str, size: int) -> Request:
        return self._signer.request("PUT", f"/{api.bucket}/{key}", payload=size)

    def get(self, api: Api, key: str) -> Request:
        return self._signer.request("GET", f"/{api.bucket}/{key}")

    def encrypted_copy(self, source: str, key: str) -> Request:
        """A server cannot share the bytes of a plain source with such a copy."""
        options = f"x-amz-copy-source={quote(f'{BUCKET}/{source}', safe='')}&x-amz-server-side-encryption=AES256"
        return self._signer.request("PUT", f"/{BUCKET}/{key}", options)

    def listing(self, prefix: str, *, delimited: bool) -> Request:
        delimiter = "delimiter=%2F&" if delimited else ""
        return self._signer.request("GET", f"/{BUCKET}", f"{delimiter}list-type=2&max-keys={MAX_SMALL_SET}&prefix={prefix}%2F")

    def s3_access(self) -> tuple[int, str, str]:
        return self._access
