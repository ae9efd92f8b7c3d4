"""Keys and values over HTTP, with the standard library only."""

import base64
import codecs
import configparser
import ipaddress
import os
import ssl
import urllib.parse
from typing import Any, Dict, NamedTuple, Optional, Tuple

from ._calls import Calls
from .errors import MoorageError

# The fields by which an answer of /submit differs from the page of a gateway.
_COMMITTED = {"log_index", "succeeded", "existed"}


class _Pair(NamedTuple):
    value: Optional[str]
    existed: bool


class Previous(_Pair):
    """The state of a key before a write: its value, and whether it existed.

    value is None if the key did not exist, or is a large or encrypted file, or its value is not UTF-8 text.
    succeeded, which is also the truth value, is False only for a cas that found another value than it expected.
    """

    succeeded: bool = True

    def __bool__(self) -> bool:
        return self.succeeded


class KVStore:
    """The keys of a cluster's default volume. Calls are linearizable and may come from many threads and forks.

    url: any API server of the cluster
    token: of a ServiceAccount or of OpenID Connect
    access_key: id and secret key, used without a token; default: the file that `moorage up` writes
    ca_file: PEM file with the CA of an https server
    timeout: seconds for a call with all its retries
    allow_http: allows plain HTTP to other machines, although it transmits the credentials unencrypted
    """

    def __init__(
        self,
        url: Optional[str] = None,
        token: Optional[str] = None,
        access_key: Optional[Tuple[str, str]] = None,
        ca_file: Optional[str] = None,
        timeout: float = 15.0,
        allow_http: bool = False,
    ):
        address = urllib.parse.urlsplit(url or os.environ.get("MOORAGE_API", "http://127.0.0.1:8000"))
        if address.scheme not in ("http", "https") or not address.hostname:
            raise ValueError(f"url {url!r} must look like https://HOST:PORT")
        tls = None
        if address.scheme == "https":
            tls = ssl.create_default_context(cafile=ca_file or os.environ.get("MOORAGE_CA_FILE"))
        elif not allow_http and not _is_loopback(address.hostname):
            raise ValueError(
                f"url 'http://{address.netloc.rpartition('@')[2]}' would transmit the credentials unencrypted;"
                " use https://, or pass allow_http=True if you trust the whole network")
        if token:
            authorization = f"Bearer {token}"
        else:
            pair = ":".join(access_key or _stored_access_key())
            authorization = "Basic " + base64.b64encode(pair.encode()).decode()
        self._calls = Calls(address, tls, authorization, timeout)

    def put(self, key: str, value: str) -> Previous:
        """Writes a value. Returns the previous one, and whether the key existed."""
        return self._write({"kind": "put", "key": key, "value": value})

    def get(self, key: str) -> Optional[str]:
        """Returns the value of a key, or None if it does not exist."""
        answer = self._calls.read("POST", "/submit", {"kind": "get", "key": key}, _COMMITTED | {"value"})
        if answer["existed"] and answer["value"] is None:
            raise MoorageError(
                f"the value of {key!r} is encrypted, too large or not UTF-8: read it as a file", 409, "not-text")
        return answer["value"]

    def cas(self, key: str, compare_value: Optional[str], value: str) -> Previous:
        """Writes a value if the present one is compare_value; None: if the key does not exist.

        Returns the state of the key before; its `succeeded` tells whether the value was written.
        """
        return self._write({"kind": "cas", "key": key, "compare_value": compare_value, "value": value})

    def delete(self, key: str) -> Previous:
        """Deletes a key, if it exists. Returns its last value, and whether it existed."""
        return self._write({"kind": "delete", "key": key})

    def is_leader(self) -> bool:
        """Returns whether the cluster can commit writes now."""
        return self._calls.read("GET", "/is_leader", None, {"is_leader"})["is_leader"]

    def close(self) -> None:
        """Closes idle connections. The store can still be used."""
        self._calls.close()

    def __enter__(self) -> "KVStore":
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()

    def _write(self, command: Dict[str, Any]) -> Previous:
        answer = self._calls.write("/submit", command, _COMMITTED | {"previous_value"})
        previous = Previous(answer["previous_value"], answer["existed"])
        previous.succeeded = answer["succeeded"]
        return previous


def _is_loopback(host: str) -> bool:
    """Whether requests stay on this machine. Host names other than localhost are not looked up."""
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _stored_access_key() -> Tuple[str, str]:
    file = os.environ.get("MOORAGE_CREDENTIALS") or os.path.expanduser("~/.moorage/credentials")
    stored = configparser.ConfigParser(interpolation=None)
    try:
        with open(file, "rb") as source:
            saved = source.read()
    except OSError as error:
        raise ValueError(f"there are no credentials: give a token or an access_key, or write them to {file}") from error
    try:
        stored.read_string(saved.decode("utf-16" if saved.startswith((codecs.BOM_LE, codecs.BOM_BE)) else "utf-8-sig"))
        return stored["default"]["aws_access_key_id"], stored["default"]["aws_secret_access_key"]
    except (UnicodeDecodeError, configparser.Error, KeyError):
        # The cause may quote the secret.
        raise ValueError(f"{file} has no aws_access_key_id and aws_secret_access_key below [default]; correct it, and save it as UTF-8") from None
