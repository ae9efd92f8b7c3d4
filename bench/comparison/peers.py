"""The other stores. Each keeps three synced copies if it can, and has its defaults otherwise."""

import base64
import grp
import http.client
import json
import os
import pwd
import secrets
import ssl
from pathlib import Path

from .request import HOST, REGION, TIMEOUT_SECONDS, Request, url
from .rows import HUGE_SET, Api, Operation, Row
from .store import BUCKET, S3Store, Store, Topology, find_program

MEMBERS = range(3)


class Peer(Store):
    program_name: str

    def __init__(self, directory: Path, port: int, tools: Path | None) -> None:
        super().__init__(directory, port)
        self.program = find_program(self.program_name, tools)
        self._tools = tools
        # The access key and a secret key of 32 bytes. A restart keeps them.
        self.keys = (secrets.token_hex(8), secrets.token_hex(16))

    def address(self, offset: int) -> str:
        return f"{HOST}:{self.port + offset}"

    def certificate(self) -> tuple[Path, Path]:
        """Returns the files of a certificate and of its key, under the names that MinIO needs. The curve is that of Moorage's operator."""
        certificate, key = self.directory / "tls" / "public.crt", self.directory / "tls" / "private.key"
        if not certificate.exists():
            certificate.parent.mkdir()
            options = ["-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
            names = ["-subj", "/CN=bench", "-addext", f"subjectAltName=IP:{HOST}"]
            self.run(find_program("openssl", self._tools), "req", *options, *names, "-keyout", str(key), "-out", str(certificate))
        return certificate, key


class SeaweedFs(Peer, S3Store):
    name = "SeaweedFS"
    program_name = "weed"
    # Version 4.18 syncs only for the filer's own HTTP API, and only the first copy: weed/topology/store_replicate.go.
    durability = (
        "master, 3 volume servers, filer and S3 gateway, without TLS between them. "
        "Three copies of the bytes, one of the names; none is synced, as its S3 gateway cannot ask for that"
    )

    def version(self) -> str:
        return self.version_from(r"\b(\d+\.\d+)\b", self.program, "version")

    def start(self) -> None:
        access_key, secret_key = self.keys
        credentials = [{"accessKey": access_key, "secretKey": secret_key}]
        identity = {"name": "bench", "credentials": credentials, "actions": ["Admin"]}
        (self.directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
        ip = f"-ip={HOST}"
        master = f"-master={self.address(0)}.{self.port + 50}"
        self._spawn("master", 0, ip, "-mdir=.", "-peers=none", "-defaultReplication=002", "-telemetry=false")
        for i in MEMBERS:
            (self.directory / f"volume{i}").mkdir()
            self._spawn("volume", 10 + i, ip, master, f"-dir=volume{i}", "-max=40")
        self._spawn("filer", 1, ip, master, "-defaultReplicaPlacement=002", "-localSocket=filer.sock")
        self.retry(lambda: self._ask(1, "/"))
        # A new master waits some seconds before it completes volumes, and fails concurrent puts meanwhile.
        self.retry(lambda: self._ask(0, f"/vol/grow?collection={BUCKET}&count=3"))
        filer = f"-filer={self.address(1)}.{self.port + 51}"
        options = ["-config=s3.json", "-port.iceberg=0", "-localSocket=s3.sock"]
        if self.https:
            certificate, key = self.certificate()
            options += [f"-cert.file={certificate}", f"-key.file={key}"]
        self._spawn("s3", 2, filer, *options)
        self.connect(self.port + 2, access_key, secret_key, create_bucket=True)

    def place(self, keys: list[str], size: int) -> bool:
        """Loads copies of one object's record into the filer. All keys must have one directory, and names of one length."""
        if len(keys) < HUGE_SET:
            return False
        self.put(Api.OBJECTS, keys[0], size).send()
        folder, first = keys[0].rsplit("/", 1)
        file = self.directory / "records"
        self._shell(f"fs.meta.save -o {file} /buckets/{BUCKET}/{folder}")
        record = file.read_bytes()
        file.write_bytes(b"".join(record.replace(first.encode(), key[-len(first) :].encode(), 1) for key in keys[1:]))
        self._shell(f"fs.meta.load -v=false -concurrency=16 {file}")
        # The shell may end before its last requests have.
        for key in keys[-100:]:
            self.put(Api.OBJECTS, key, size).send()
        return True

    def _shell(self, command: str) -> None:
        servers = (f"-master={self.address(0)}.{self.port + 50}", f"-filer={self.address(1)}.{self.port + 51}")
        self.run("sh", "-c", 'echo "$0" | "$@"', command, self.program, "shell", *servers)

    def _spawn(self, role: str, offset: int, *options: str) -> None:
        ports = (f"-ip.bind={HOST}", f"-port={self.port + offset}", f"-port.grpc={self.port + 50 + offset}")
        self.spawn(f"{role}-{offset}", self.program, "-logtostderr", role, *ports, *options)

    def _ask(self, offset: int, target: str) -> None:
        """Sends a GET to the master or the filer. Raises OSError unless it succeeds."""
        Request(self.port + offset, "GET", target).send()


class SeaweedFsWithTls(SeaweedFs):
    name = "SeaweedFS with TLS"
    durability = SeaweedFs.durability.replace("without TLS", "with TLS")

    def start(self) -> None:
        certificate, key = self.certificate()
        authority = f'ca = "{certificate}"\n'
        identity = f'cert = "{certificate}"\nkey = "{key}"\n'
        servers = ("master", "volume", "filer")
        sections = [f"[grpc]\n{authority}", f"[https.client]\nenabled = true\n{identity}{authority}"]
        sections += [f"[grpc.{role}]\n{identity}" for role in (*servers, "s3", "client")]
        sections += [f"[https.{role}]\n{identity}{authority}" for role in servers]
        # Each process reads this file from its working directory.
        (self.directory / "security.toml").write_text("".join(sections))
        super().start()
        # The volume servers have the bytes. This fails if they have ignored the file.
        self._ask(10, "/status")

    def _ask(self, offset: int, target: str) -> None:
        certificate, key = self.certificate()
        trust = ssl.create_default_context(cafile=certificate)
        trust.load_cert_chain(certificate, key)
        connection = http.client.HTTPSConnection(HOST, self.port + offset, timeout=TIMEOUT_SECONDS, context=trust)
        try:
            connection.request("GET", target)
            status = connection.getresponse().status
        except http.client.HTTPException as error:
            raise OSError(f"the answer is not HTTP: {error}") from error
        finally:
            connection.close()
        if status != 200:
            raise OSError(f"HTTP {status} for {target}")


class Minio(Peer, S3Store):
    name = "MinIO"
    program_name = "minio"
    durability = (
        "one process with 4 directories, so no byte crosses a network. "
        "Erasure code of 2 data and 2 parity shards, synced; it cannot keep whole copies"
    )
    copies = 2
    drives = "drive{0...3}"
    storage_class = "EC:2"

    def version(self) -> str:
        return self.version_from(r"RELEASE\.([\d-]+)", self.program, "--version")

    def start(self) -> None:
        access_key, secret_key = self.keys
        self.environment |= {
            "MINIO_ROOT_USER": access_key,
            "MINIO_ROOT_PASSWORD": secret_key,
            "MINIO_STORAGE_CLASS_STANDARD": self.storage_class,
            # SSE-S3 needs this key. It does not encrypt other objects.
            "MINIO_KMS_SECRET_KEY": f"bench:{base64.b64encode(secret_key.encode()).decode()}",
            # Lets drives be directories of the root file system.
            "MINIO_CI_CD": "1",
            "MINIO_BROWSER": "off",
            "MINIO_UPDATE": "off",
            "MINIO_CALLHOME_ENABLE": "off",
        }
        drives = f"{self.directory}/{self.drives}"
        tls = ["--certs-dir", str(self.certificate()[0].parent)] if self.https else []
        self.spawn("minio", self.program, "server", "--quiet", *tls, "--address", self.address(0), drives)
        self.connect(self.port, access_key, secret_key, create_bucket=True)

    def place(self, keys: list[str], size: int) -> bool:
        """Copies the file of one short object on each drive. That file has the object's bytes, and not its name."""
        if len(keys) < HUGE_SET:
            return False
        self.put(Api.OBJECTS, keys[0], size).send()
        for bucket in self.directory.glob(f"drive*/{BUCKET}"):
            record = (bucket / keys[0] / "xl.meta").read_bytes()
            for key in keys[1:]:
                (bucket / key).mkdir()
                (bucket / key / "xl.meta").write_bytes(record)
        return True


class Garage(Peer, S3Store):
    name = "Garage"
    program_name = "garage"
    durability = (
        "3 nodes with encrypted connections. "
        "Three copies, with `data_fsync` and `metadata_fsync`; a majority has synced before the answer"
    )

    def version(self) -> str:
        return self.version_from(r"garage (\S+)", self.program, "--version")

    def start(self) -> None:
        # The default level logs every request.
        self.environment |= {"RUST_LOG": "warn", "GARAGE_RPC_SECRET": secrets.token_hex(32)}
        for i in MEMBERS:
            self._config(i).write_text(f"""
                metadata_dir = "{self.directory}/meta{i}"
                data_dir = "{self.directory}/data{i}"
                replication_factor = 3
                metadata_fsync = true
                data_fsync = true
                rpc_bind_addr = "{self.address(10 + i)}"
                rpc_public_addr = "{self.address(10 + i)}"
                [s3_api]
                s3_region = "{REGION}"
                api_bind_addr = "{self.address(i)}"
            """)
            self.spawn(f"garage-{i}", self.program, "-c", str(self._config(i)), "server")
        nodes = [self._command("node", "id", "--quiet", member=i).strip() for i in MEMBERS]
        for node in nodes[1:]:
            self._command("node", "connect", node)
        for i, node in enumerate(nodes):
            self._command("layout", "assign", "--zone", f"zone{i}", "--capacity", "100G", node.partition("@")[0])
        self._command("layout", "apply", "--version", "1")
        access_key, secret_key = f"GK{secrets.token_hex(12)}", secrets.token_hex(32)
        self._command("key", "import", "--yes", access_key, secret_key)
        self._command("bucket", "create", BUCKET)
        self._command("bucket", "allow", "--read", "--write", "--key", access_key, BUCKET)
        self.connect(self.port, access_key, secret_key, create_bucket=False)

    def supports(self, row: Row) -> bool:
        return row.api is Api.OBJECTS

    def _config(self, member: int) -> Path:
        return self.directory / f"garage{member}.toml"

    def _command(self, *arguments: str, member: int = 0) -> str:
        return self.retry(lambda: self.run(self.program, "-c", str(self._config(member)), *arguments))


class Etcd(Peer):
    name = "etcd"
    program_name = "etcd"
    durability = (
        "3 members without TLS between them or credentials, asked through the leader's JSON gateway. "
        "Three copies; a majority has synced before the answer"
    )
    _leader: int

    def version(self) -> str:
        return self.version_from(r"Version: (\S+)", self.program, "--version")

    def start(self) -> None:
        cluster = ",".join(f"etcd-{i}=http://{self.address(10 + i)}" for i in MEMBERS)
        tls = []
        if self.https:
            certificate, key = self.certificate()
            tls = [f"--cert-file={certificate}", f"--key-file={key}"]
        for i in MEMBERS:
            client, peer = url(self.port + i, https=self.https), f"http://{self.address(10 + i)}"
            self.spawn(
                f"etcd-{i}",
                self.program,
                f"--name=etcd-{i}",
                f"--initial-cluster={cluster}",
                f"--listen-client-urls={client}",
                f"--advertise-client-urls={client}",
                f"--listen-peer-urls={peer}",
                f"--initial-advertise-peer-urls={peer}",
                *tls,
            )
        self._leader = self.retry(self._find_leader)
        self.retry(self.put(Api.KEYS, "ready", 1).send)

    def _find_leader(self) -> int:
        for i in MEMBERS:
            status = json.loads(Request(self.port + i, "POST", "/v3/maintenance/status", body="{}", https=self.https).send())
            if status.get("leader") == status["header"]["member_id"]:
                return self.port + i
        raise OSError("no member is the leader")

    def supports(self, row: Row) -> bool:
        return row.api is Api.KEYS

    def put(self, api: Api, key: str, size: int) -> Request:
        return self._call("put", key=key.encode(), value=os.urandom(size))

    def get(self, api: Api, key: str) -> Request:
        return self._call("range", key=key.encode())

    def answer_bytes(self, size: int) -> int:
        # A missing key also has status 200, with a header of 100 to 130 bytes. Values are in Base64.
        return 130 + size * 4 // 3

    def _call(self, method: str, **fields: bytes) -> Request:
        body = json.dumps({name: base64.b64encode(value).decode() for name, value in fields.items()})
        return Request(self._leader, "POST", f"/v3/kv/{method}", body=body, https=self.https)


class Nginx(Peer):
    name = "nginx"
    program_name = "nginx"
    durability = "one process that only reads: static files, without credentials or checksums"
    copies = 1
    topology = Topology.READ_ONLY

    def version(self) -> str:
        return self.version_from(r"nginx/(\S+)", self.program, "-v")

    def start(self) -> None:
        self.place(["ready"], 1)
        kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        temporary = " ".join(f"{kind}_temp_path {self.directory}/{kind};" for kind in kinds)
        config = self.directory / "nginx.conf"
        account = f"{pwd.getpwuid(os.getuid()).pw_name} {grp.getgrgid(os.getgid()).gr_name}"
        listen = f"listen {self.address(0)};"
        if self.https:
            certificate, key = self.certificate()
            listen = f"listen {self.address(0)} ssl; ssl_protocols TLSv1.3; ssl_certificate {certificate}; ssl_certificate_key {key};"
        # wrk has one thread, which a second process of nginx would not make faster.
        config.write_text(f"""
            user {account}; daemon off; master_process off; pid {self.directory}/nginx.pid; error_log stderr;
            events {{ worker_connections 1024; }}
            http {{
                access_log off; sendfile on; tcp_nopush on; keepalive_requests 100000000; {temporary}
                server {{ {listen} root {self.directory}/files; }}
            }}
        """)
        self.spawn("nginx", self.program, "-e", "stderr", "-c", str(config))
        self.retry(self.get(Api.OBJECTS, "ready").send)

    def supports(self, row: Row) -> bool:
        return row.api is Api.OBJECTS and row.operation is Operation.GET

    def place(self, keys: list[str], size: int) -> bool:
        content = os.urandom(size)
        for key in keys:
            file = self.directory / "files" / key
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
        return True

    def get(self, api: Api, key: str) -> Request:
        return Request(self.port, "GET", f"/{key}", https=self.https)


PEERS: dict[str, type[Peer]] = {
    "seaweedfs": SeaweedFs,
    "seaweedfs-tls": SeaweedFsWithTls,
    "minio": Minio,
    "garage": Garage,
    "etcd": Etcd,
    "nginx": Nginx,
}
