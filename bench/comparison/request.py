"""HTTP requests as plain data, and presigned URLs for S3."""

import hashlib
import hmac
import http.client
import ssl
import time
from dataclasses import dataclass, field
from urllib.parse import quote

HOST = "127.0.0.1"
REGION = "us-east-1"
TIMEOUT_SECONDS = 60
# The run has started each server itself, on loopback. Like wrk, these requests accept any certificate.
_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
_TLS.check_hostname = False
_TLS.verify_mode = ssl.CERT_NONE


def url(port: int, *, https: bool) -> str:
    return f"{'https' if https else 'http'}://{HOST}:{port}"


@dataclass(frozen=True)
class Request:
    port: int
    method: str
    target: str
    headers: dict[str, str] = field(default_factory=dict)
    body: str = ""
    # Length of a body that the sender generates, instead of `body`.
    payload: int = 0
    https: bool = False

    def text(self) -> str:
        """Returns the request as it is sent, without the payload."""
        lines = [f"{self.method} {self.target} HTTP/1.1", f"Host: {HOST}:{self.port}"]
        lines += [f"{name}: {value}" for name, value in self.headers.items()]
        if self.method != "GET":
            lines.append(f"Content-Length: {self.payload or len(self.body)}")
        return "\r\n".join([*lines, "", self.body])

    def send(self) -> bytes:
        """Returns the body of the answer. Raises OSError unless its status is 2xx."""
        return self.exchange()[0]

    def exchange(self) -> tuple[bytes, http.client.HTTPMessage]:
        """As `send`, but also returns the headers of the answer."""
        connection = (
            http.client.HTTPSConnection(HOST, self.port, timeout=TIMEOUT_SECONDS, context=_TLS)
            if self.https
            else http.client.HTTPConnection(HOST, self.port, timeout=TIMEOUT_SECONDS)
        )
        try:
            connection.request(self.method, self.target, self.body or bytes(self.payload) or None, self.headers)
            response = connection.getresponse()
            body = response.read()
        except http.client.HTTPException as error:
            raise OSError(f"the answer is not HTTP: {error}") from error
        finally:
            connection.close()
        if response.status // 100 != 2:
            raise OSError(f"HTTP {response.status} {body[:300]!r}")
        return body, response.headers


class Presigner:
    """Makes requests with Signature Version 4 in the query. They are valid for a day, and do not sign the body."""

    def __init__(self, port: int, access_key: str, secret_key: str, *, https: bool = False) -> None:
        self._port = port
        self._https = https
        self._time = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        self._scope = f"{self._time[:8]}/{REGION}/s3/aws4_request"
        self._key = f"AWS4{secret_key}".encode()
        for part in self._scope.split("/"):
            self._key = hmac.digest(self._key, part.encode(), "sha256")
        credential = quote(f"{access_key}/{self._scope}", safe="")
        self._query = (
            f"X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={credential}&X-Amz-Date={self._time}"
            "&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
        )

    def request(self, method: str, path: str, parameters: str = "", payload: int = 0) -> Request:
        """`path` and `parameters` must be percent-encoded, and the parameters in lower case and sorted."""
        query = f"{self._query}&{parameters}" if parameters else self._query
        canonical = f"{method}\n{path}\n{query}\nhost:{HOST}:{self._port}\n\nhost\nUNSIGNED-PAYLOAD"
        digest = hashlib.sha256(canonical.encode()).hexdigest()
        signed = f"AWS4-HMAC-SHA256\n{self._time}\n{self._scope}\n{digest}"
        signature = hmac.digest(self._key, signed.encode(), "sha256").hex()
        headers = {"Content-Type": "application/octet-stream"} if payload else {}
        return Request(self._port, method, f"{path}?{query}&X-Amz-Signature={signature}", headers, payload=payload, https=self._https)
