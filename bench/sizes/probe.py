"""A client that puts small objects into another volume at a steady rate, and times them."""

import http.client
import threading
import time
from types import TracebackType
from typing import Self

from comparison.request import HOST, TIMEOUT_SECONDS

from .stores import OTHER, Store

RATE = 100
CONNECTIONS = 4
OBJECT_BYTES = 4096


class Probe:
    """Runs inside a `with` block, for a limited time. A put counts from when it was due, so a stall delays all puts that it covers."""

    def __init__(self, store: Store, seconds: float, delay: float = 0) -> None:
        self.latencies: list[float] = []
        self.failures = 0
        self._store = store
        self._delay = delay
        self._count = int(seconds * RATE)
        self._has_ended = threading.Event()
        self._threads = [threading.Thread(target=self._put, args=(i,)) for i in range(CONNECTIONS)]

    def __enter__(self) -> Self:
        self._began = time.monotonic() + self._delay
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self._has_ended.set()
        self.join()

    def join(self) -> None:
        for thread in self._threads:
            thread.join()

    def _put(self, first: int) -> None:
        request = self._store.s3.request("PUT", f"/{OTHER}/probe-{first}", payload=OBJECT_BYTES)
        connection = http.client.HTTPConnection(HOST, request.port, timeout=TIMEOUT_SECONDS)
        for number in range(first, self._count, CONNECTIONS):
            due = self._began + number / RATE
            if self._has_ended.wait(max(0, due - time.monotonic())):
                break
            try:
                connection.request("PUT", request.target, bytes(OBJECT_BYTES), request.headers)
                answer = connection.getresponse()
                answer.read()
                self.failures += answer.status != 200
            except (OSError, http.client.HTTPException):
                self.failures += 1
                connection.close()
            self.latencies.append(time.monotonic() - due)
        connection.close()

    def p99_ms(self) -> float:
        return 1000 * sorted(self.latencies)[len(self.latencies) * 99 // 100]
