"""Stores of one process with one copy."""

import json
import os
import secrets
from pathlib import Path

from .moorage import AWAIT_ARCHIVES, FOREIGN_VARIABLES, ObjectsAndKeys
from .peers import Minio, Peer
from .request import HOST
from .store import BUCKET, NO_METADATA, S3Store, Topology, has_only_loopback


class Serve(ObjectsAndKeys):
    name = "serve"
    durability = "`moorage serve`: one process. One copy, synced before the answer"
    copies = 1
    topology = Topology.ONE_COPY

    def __init__(
        self, directory: Path, port: int, launcher: Path, variables: dict[str, str], cgroup: Path | None = None
    ) -> None:
        super().__init__(directory, port)
        self._launcher = str(launcher)
        self._cgroup = cgroup
        self._keys = ("bench", secrets.token_hex(16))
        self.environment = {name: value for name, value in os.environ.items() if name not in FOREIGN_VARIABLES} | {
            **NO_METADATA,
            **AWAIT_ARCHIVES,
            "MOORAGE_ACCESS_KEY": self._keys[0],
            "MOORAGE_SECRET_KEY": self._keys[1],
            "MOORAGE_BUCKETS": BUCKET,
            "MOORAGE_PORT": str(port),
            "MOORAGE_S3_PORT": str(port + 1),
            **variables,
        }
        if cgroup:
            self.durability += f". In the control group `{cgroup.name}`"

    def version(self) -> str:
        version = self.version_from(r"(\d.*)", self._launcher, "--version")
        try:
            # Makes the class archive, which is no part of the start, and then refuses the port.
            self.run(self._launcher, "serve", "--port=none")
        except OSError:
            return version
        raise OSError("serve has accepted an invalid port")

    def start(self) -> None:
        join = ("sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', str(self._cgroup)) if self._cgroup else ()
        self.spawn("serve", *join, self._launcher, "serve", *(["--tls"] if self.https else []), "data")
        self.connect(self.port + 1, *self._keys, create_bucket=False)


class SingleMinio(Minio):
    name = "MinIO, one drive"
    durability = "one process with one directory. One copy, synced"
    copies = 1
    topology = Topology.ONE_COPY
    drives = "drive"
    storage_class = "EC:0"


class WeedMini(Peer, S3Store):
    name = "weed mini"
    program_name = "weed"
    durability = "one process. One copy, not synced"
    copies = 1
    topology = Topology.ONE_COPY

    def version(self) -> str:
        return self.version_from(r"\b(\d+\.\d+)\b", self.program, "version")

    def start(self) -> None:
        if not has_only_loopback():
            raise OSError("weed mini opens a port on all addresses; run it in `unshare -n`, as measure-speed.md shows")
        access_key, secret_key = self.keys
        credentials = [{"accessKey": access_key, "secretKey": secret_key}]
        identity = {"name": "bench", "credentials": credentials, "actions": ["Admin"]}
        (self.directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
        options = [f"-ip={HOST}", f"-ip.bind={HOST}", "-dir=.", "-s3.config=s3.json", "-master.telemetry=false"]
        options += ["-webdav=false", "-admin.ui=false", "-s3.port.iceberg=0"]
        if self.https:
            certificate, key = self.certificate()
            options += [f"-s3.cert.file={certificate}", f"-s3.key.file={key}"]
        for offset, role in enumerate(("s3", "master", "filer", "volume", "admin")):
            options += [f"-{role}.port={self.port + offset}", f"-{role}.port.grpc={self.port + 50 + offset}"]
        self.spawn("weed", self.program, "-logtostderr", "mini", *options)
        self.connect(self.port, access_key, secret_key, create_bucket=True)


SINGLE_PEERS: dict[str, type[SingleMinio | WeedMini]] = {"minio-1": SingleMinio, "weed-mini": WeedMini}
