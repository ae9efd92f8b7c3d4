"""Repeats requests until Moorage answers, so that a write takes effect once and an error tells the truth about it.

A gateway may replace an answer by its own, and may send a request twice. So only an answer that is provably Moorage's
counts, and even Moorage's refusal may be the answer to a second copy of a request whose first copy took effect.
"""

import collections
import contextlib
import http.client
import json
import os
import random
import re
import ssl
import time
import urllib.parse
import uuid
from typing import Any

from ._connection import MAX_SILENCE_SECONDS, Connection, Response
from .errors import MoorageError

_MAX_BACKOFF_SECONDS = 1.0
_MAX_IDLE = 64
_PROBLEM_TYPE = "https://moorage.io/problems/"
_RETRIED = {408, 429, 502, 503, 504}
# A gateway would give these answers again.
_FINAL_OF_GATEWAY = {400, 401, 403, 411, 413, 414, 431}
# Each copy of a request gets these refusals: they depend on the request alone, or the group remembers them.
_CERTAIN_STATUSES = {400, 401, 403, 404, 405, 409, 412, 413, 415, 421}
_CERTAIN_CODES = {"locked", "quota-exceeded"}
# The reason of a refusal that passes, but that the group remembers for the number of the write.
_VOLUME_BUSY = "volume-busy"
# A rate limit does not delay a shorter body for long.
_MIN_PACED_BYTES = 1024
# About so many transfers can share a limit before the server refuses more.
_MAX_TRANSFERS = 32
_INQUIRY_SECONDS = 3.0


class _Session:
    """Numbers writes, one at a time (client sessions of the Raft thesis, §6.3)."""

    def __init__(self) -> None:
        self.id = ""
        self.number = 0
        self.may_be_known_to_group = False

    def advance(self) -> None:
        """A group takes a repeated write of an unknown session only if it is the first."""
        if not self.may_be_known_to_group:
            self.id, self.number = uuid.uuid4().hex, 0
        self.number += 1


class _Idle:
    """The connections and sessions that no call uses. They belong to one process.

    Two processes on one connection would read each other's answers, and in one session they would get them replayed.
    There is no lock, because a fork could copy it while it is held; append and pop of a deque are atomic.
    """

    # A process id can recur in a descendant, and a fork in C code runs no hook. So both are compared.
    forks = 0

    def __init__(self) -> None:
        self.process = (os.getpid(), _Idle.forks)
        self.connections: collections.deque[Connection] = collections.deque()
        self.sessions: collections.deque[_Session] = collections.deque(maxlen=_MAX_IDLE)

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy, by pickle or deepcopy, is empty."""
        return _Idle, ()

    def close(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self.connections.pop().close()


def _count_fork() -> None:
    _Idle.forks += 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_count_fork)


class _Failure(Exception):
    """An attempt failed. `may_have_taken_effect` of its error is about this attempt alone."""

    def __init__(self, error: MoorageError, is_final: bool = False):
        self.error = error
        self.is_final = is_final
        self.retry_after = 0.0
        # Whether the answer may be that to a second copy of the request, and the first may have had another.
        self.may_be_of_copy = False
        self.frees_number = False


class Calls:
    """The calls to one URL. Safe for threads and forks."""

    def __init__(
        self, address: urllib.parse.SplitResult, tls: ssl.SSLContext | None, authorization: str, timeout: float
    ):
        self._host = address.hostname or ""
        self._port = address.port or (80 if tls is None else 443)
        self._base = address.path.rstrip("/")
        self._url = address.geturl()
        self._tls = tls
        self._authorization = authorization
        self._timeout = timeout
        self._idle = _Idle()
        self._failed_address: object = None

    def read(self, method: str, path: str, body: dict[str, Any] | None, fields: set[str]) -> dict[str, Any]:
        """Returns the answer, which has the fields."""
        return self._call(method, path, body, fields, None)

    def write(self, path: str, body: dict[str, Any], fields: set[str]) -> dict[str, Any]:
        idle = self._own_idle()
        try:
            session = idle.sessions.pop()
        except IndexError:
            session = _Session()
        session.advance()
        try:
            answer = self._call("POST", path, body, fields, session)
            session.may_be_known_to_group = True
            return answer
        finally:
            idle.sessions.append(session)

    def close(self) -> None:
        self._idle.close()

    def _own_idle(self) -> _Idle:
        idle = self._idle
        if idle.process != (os.getpid(), _Idle.forks):
            idle.close()
            idle = self._idle = _Idle()
        return idle

    def _call(
        self, method: str, path: str, body: dict[str, Any] | None, fields: set[str], session: _Session | None
    ) -> dict[str, Any]:
        try:
            content = None if body is None else json.dumps(body, ensure_ascii=False).encode()
        except UnicodeEncodeError:
            detail = "the key or a value has half a surrogate pair; give valid Unicode"
            raise MoorageError(detail, 0, "invalid-argument") from None
        deadline = time.monotonic() + self._timeout
        backoff = 0.05
        is_in_doubt = may_be_copied = False
        while True:
            headers = {}
            if session is not None:
                headers["Idempotency-Key"] = f"{session.id}-{session.number}"
                headers["X-Moorage-Session"] = f"{session.id} {session.number} {int(is_in_doubt)}"
            try:
                return self._attempt(method, path, content, headers, fields, deadline)
            except _Failure as e:
                failure = e
            error = failure.error
            if session is not None:
                is_in_doubt = is_in_doubt or error.may_have_taken_effect
                may_be_copied = may_be_copied or failure.may_be_of_copy
                # With the same id, the next number fences a late copy of this write.
                session.may_be_known_to_group |= is_in_doubt
                if failure.frees_number and not is_in_doubt:
                    session.advance()
            error.may_have_taken_effect = is_in_doubt or may_be_copied
            pause = max(failure.retry_after, random.uniform(backoff / 2, backoff))
            if failure.is_final or time.monotonic() + pause >= deadline:
                raise error
            time.sleep(pause)
            backoff = min(2 * backoff, _MAX_BACKOFF_SECONDS)

    def _attempt(
        self,
        method: str,
        path: str,
        content: bytes | None,
        headers: dict[str, str],
        fields: set[str],
        deadline: float,
    ) -> dict[str, Any]:
        idle = self._own_idle()
        request_id = "call-" + uuid.uuid4().hex
        connection = None
        has_left = False
        try:
            connection = _take(idle)
            if connection is None:
                connection = Connection(self._host, self._port, self._failed_address, deadline)
                if self._tls is not None:
                    connection.start_tls(self._tls, deadline)
            seconds = min(deadline - time.monotonic(), MAX_SILENCE_SECONDS)
            headers = {
                "Authorization": self._authorization,
                "Content-Type": "application/json",
                # The server gives up first, and explains why.
                "X-Deadline-Ms": str(max(1, int(900 * seconds))),
                "X-Request-Id": request_id,
                **headers,
            }
            has_left = True
            response = connection.exchange(
                method, self._base + path, content, headers, deadline, lambda: self._pacing_seconds(content, deadline)
            )
            answer = self._judge(response, request_id, fields)
            if len(idle.connections) < _MAX_IDLE:
                idle.connections.append(connection)
                connection = None
            return answer
        except ssl.SSLCertVerificationError as e:
            detail = f"the certificate of {self._url} is not trusted: {e.verify_message}; give its CA as ca_file"
            raise _Failure(MoorageError(detail), is_final=True) from e
        except (OSError, http.client.HTTPException) as e:
            if connection is not None:
                self._failed_address = connection.address
            # Other idle connections may lead to the same dead server.
            idle.close()
            detail = f"{self._url} does not answer: {str(e) or type(e).__name__}"
            raise _Failure(MoorageError(detail, may_have_taken_effect=has_left)) from e
        finally:
            if connection is not None:
                connection.close()

    def _pacing_seconds(self, content: bytes | None, deadline: float) -> float:
        """Asks the server how long its byte limits can delay a body; 0 if there are none, or it does not answer.

        The network's buffers take the whole body at once, so a server that reads it slowly seems to hang.
        """
        if content is None or len(content) < _MIN_PACED_BYTES:
            return 0.0
        # Only the server knows which of the user's volumes holds the keys.
        for path in ("/storage/whoami", "/storage/volumes"):
            try:
                answer = self._attempt("GET", path, None, {}, set(), min(deadline, time.monotonic() + _INQUIRY_SECONDS))
            except _Failure as e:
                return deadline - time.monotonic() if e.error.code == "rate-limited" else 0.0
            rates = [(each.get("rateLimits") or {}).get("bytesPerSecond") for each in answer.get("items", [answer])]
            if any(rates):
                return len(content) * _MAX_TRANSFERS / min(float(rate) for rate in rates if rate)
        return 0.0

    def _judge(self, response: Response, request_id: str, fields: set[str]) -> dict[str, Any]:
        """Returns the body of Moorage's answer to this request if that is a success, and else raises _Failure."""
        try:
            answer = json.loads(response.body)
        except (ValueError, RecursionError):
            answer = None
        echoed = response.headers.get("X-Request-Id", "")
        if not isinstance(answer, dict) or (echoed.startswith("call-") and echoed != request_id):
            answer = {}
        if response.status == 200 and fields <= answer.keys():
            return answer
        if response.status >= 300 and str(answer.get("type")).startswith(_PROBLEM_TYPE):
            failure = _refusal(response, answer)
        else:
            failure = self._foreign(response)
        retry_after = response.headers.get("Retry-After", "")
        failure.retry_after = float(retry_after) if re.fullmatch("[0-9]{1,6}", retry_after) else 0.0
        raise failure

    def _foreign(self, response: Response) -> _Failure:
        status = response.status
        is_redirect = status // 100 == 3
        detail = f"the answer of {self._url} with HTTP status {status} is not Moorage's; "
        if is_redirect and "Location" in response.headers:
            detail += f"it redirects to {response.headers['Location']}: give that address as url"
        else:
            detail += "check the url, and the gateway before the cluster"
        return _Failure(MoorageError(detail, status, "unknown", True), is_redirect or status in _FINAL_OF_GATEWAY)


def _take(idle: _Idle) -> Connection | None:
    while True:
        try:
            connection = idle.connections.pop()
        except IndexError:
            return None
        if connection.is_usable():
            return connection
        connection.close()


def _refusal(response: Response, problem: dict[str, Any]) -> _Failure:
    status = response.status
    code = problem["type"][len(_PROBLEM_TYPE) :]
    detail = str(problem.get("detail", f"HTTP status {status}"))
    if problem.get("reason") == "no-route":
        code, detail = "no-route", f"the server does not serve {problem.get('instance')}: {detail}; check the url"
    is_in_doubt = bool(problem.get("mayHaveTakenEffect")) or status == 500
    failure = _Failure(
        MoorageError(detail, status, code, is_in_doubt), status not in _RETRIED or code == "outcome-unknown"
    )
    # The server names the port from which it got the request.
    is_direct = response.headers.get("X-Moorage-Answer") == str(response.local_port)
    failure.frees_number = is_direct or problem.get("reason") == _VOLUME_BUSY
    is_certain = (status in _CERTAIN_STATUSES and code != "length-mismatch") or code in _CERTAIN_CODES
    failure.may_be_of_copy = not failure.frees_number and not is_certain
    return failure
