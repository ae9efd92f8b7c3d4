"""A local cluster, as `moorage up` starts it."""

import base64
import json
import os
import re
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from .request import Request
from .rows import HUGE_SET, MIB, Api, Row
from .store import BUCKET, NO_METADATA, S3Store

S3_PORT_OFFSET = 70
BATCH_FILES = 256
# The paths of the entries for the APIs other than S3 that wrk can use.
REST_PATHS = {Api.KEYS: f"/kv/{BUCKET}", Api.REST: f"/storage/volumes/{BUCKET}/files"}
# These would direct the commands to another cluster.
FOREIGN_VARIABLES = ("MOORAGE_API", "MOORAGE_CREDENTIALS", "MOORAGE_CA_FILE")
# By default, the launcher would make its class archives during the measurement.
AWAIT_ARCHIVES = {"MOORAGE_CLASS_ARCHIVES": os.environ.get("MOORAGE_CLASS_ARCHIVES") or "wait"}


class ObjectsAndKeys(S3Store):
    """What a cluster and `serve` share. Keys go to the first port of the store."""

    needs_warmup = True
    _authorization: dict[str, str]
    _launcher: str

    def command_line(self, *arguments: str) -> list[str]:
        """Returns a `moorage` command that acts on this store."""
        return [self._launcher, f"--data={self.directory / 'data'}", *arguments]

    def connect(self, port: int, access_key: str, secret_key: str, *, create_bucket: bool) -> None:
        basic = base64.b64encode(f"{access_key}:{secret_key}".encode()).decode()
        self._authorization = {"Authorization": f"Basic {basic}"}
        super().connect(port, access_key, secret_key, create_bucket=create_bucket)

    def rest(self, method: str, target: str, payload: int = 0) -> Request:
        return Request(self.port, method, target, self._authorization, payload=payload, https=self.https)

    def supports(self, row: Row) -> bool:
        return row.api is not Api.MOUNT or os.access("/dev/fuse", os.W_OK)

    def put(self, api: Api, key: str, size: int) -> Request:
        if api not in REST_PATHS:
            return super().put(api, key, size)
        return self.rest("PUT", f"{REST_PATHS[api]}/{key}", size)

    def place(self, keys: list[str], size: int) -> bool:
        if len(keys) < HUGE_SET:
            return False

        def store(start: int) -> bytes:
            files = [{"key": key, "content": base64.b64encode(os.urandom(size)).decode()} for key in keys[start : start + BATCH_FILES]]
            headers = {**self._authorization, "Content-Type": "application/json"}
            return replace(self.rest("POST", f"/storage/volumes/{BUCKET}/batch"), headers=headers, body=json.dumps({"files": files})).send()

        with ThreadPoolExecutor(4) as threads:
            return all(threads.map(store, range(0, len(keys), BATCH_FILES)))

    def get(self, api: Api, key: str) -> Request:
        if api not in REST_PATHS:
            return super().get(api, key)
        return self.rest("GET", f"{REST_PATHS[api]}/{key}")


class Moorage(ObjectsAndKeys):
    up_options: tuple[str, ...] = ()

    def __init__(
        self, directory: Path, port: int, name: str, launcher: Path, nodes: int, variables: dict[str, str]
    ) -> None:
        super().__init__(directory, port)
        self.name = name
        self._launcher = str(launcher)
        self._nodes = nodes
        self._data = directory / "data"
        self.environment = {**os.environ, **AWAIT_ARCHIVES, **variables, **NO_METADATA, "MOORAGE_DATA": str(self._data)}
        for variable in FOREIGN_VARIABLES:
            self.environment.pop(variable, None)
        self.durability = (
            f"{nodes} storage nodes and an API server, with TLS between them. "
            "Three copies; a majority has synced before the answer"
        )
        for variable in sorted({*variables, "MOORAGE_JVM_OPTIONS", "MOORAGE_JAVA"} & self.environment.keys()):
            self.durability += f". `{variable}={self.environment[variable]}`"

    def version(self) -> str:
        # The first call may build the program and its class archive, which is no part of the start.
        return self.version_from(r"(\d.*)", self._launcher, "--version")

    def start(self) -> None:
        options = ("--nodes", str(self._nodes), "--port-base", str(self.port), "--volume", BUCKET, *self.up_options)
        self.run(self._launcher, "up", *options, *(["--tls"] if self.https else []))
        self.connect(self.port + S3_PORT_OFFSET, *self.create_user(), create_bucket=False)
        self.pids = {file.stem: int(file.read_text().split()[0]) for file in sorted(self._data.glob("run/*.pid"))}

    def create_user(self) -> tuple[str, str]:
        """Returns the access key and the secret with which the requests are sent."""
        return self.create_user_with("--grant", "*:Admin", "--cluster-role", "Metrics")

    def create_user_with(self, *rights: str) -> tuple[str, str]:
        printed = self.run(self._launcher, "user", "create", "bench", *rights)
        keys = dict(line.split("=", 1) for line in printed.splitlines() if "=" in line)
        return keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"]

    def cache_traffic(self) -> tuple[float, float]:
        metrics = self._cache_metrics()
        return metrics["hit_bytes_total"], metrics["miss_bytes_total"]

    def occupy_cache(self) -> None:
        metrics = self._cache_metrics()
        for number in range(int(metrics["capacity_bytes"] - metrics["used_bytes"]) // MIB):
            # The cache holds stored bytes, so these must not be compressible.
            replace(self.put(Api.OBJECTS, f"filler/{number}", MIB), body=os.urandom(MIB).decode("latin-1")).send()
            self.get(Api.OBJECTS, f"filler/{number}").send()

    def _cache_metrics(self) -> dict[str, float]:
        """Returns the API server's metrics moorage_cache_*, without that prefix. Those that it lacks are 0."""
        text = self.rest("GET", "/storage/metrics").send().decode()
        metrics: dict[str, float] = defaultdict(float)
        for name, value in re.findall(r"^moorage_cache_(\w+).* (\S+)$", text, re.MULTILINE):
            metrics[name] += float(value)
        return metrics

    def stop(self) -> None:
        if self._data.exists():
            self.run(self._launcher, "down", "--signal", "KILL")
