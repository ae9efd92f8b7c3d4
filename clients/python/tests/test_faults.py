"""Runs the client through a gateway that fails. The cluster is named as for test_kvstore."""

import copy
import http.client
import json
import os
import pickle
import random
import socket
import socketserver
import threading
import time
import unittest
import urllib.parse
import uuid
from unittest import mock

from moorage import KVStore, MoorageError, _calls, _connection

SEEDS = [int(seed) for seed in os.environ.get("MOORAGE_SEEDS", "1").split()]
PAGES = [
    (502, b"<html>Bad Gateway</html>"),
    (503, b"upstream connect error or disconnect/reset before headers"),
    (504, b'{"message": "Endpoint request timed out"}'),
    (500, b'{"type": "about:blank", "detail": "no"}'),
    (429, b"[]"),
    (404, b"default backend - 404"),
    (403, b'{"message": "Forbidden"}'),
    (200, b"<html>Sign in</html>"),
    (200, b'{"status": "ok"}'),
    (200, b""),
]
OVERLOADED = json.dumps({"type": "https://moorage.io/problems/slow-down", "detail": "retry"}).encode()


def message(status, body, headers=(), has_length=True):
    lines = [f"HTTP/1.1 {status} X", *(f"{name}: {value}" for name, value in headers)]
    lines.append(f"Content-Length: {len(body)}" if has_length else "Connection: close")
    return ("\r\n".join(lines) + "\r\n\r\n").encode() + body


class Gateway(socketserver.ThreadingTCPServer):
    """Gives `answer` a function that forwards the request. It yields bytes for the client, and None to hang up."""

    daemon_threads = True

    def __init__(self, answer):
        target = urllib.parse.urlsplit(os.environ["MOORAGE_API"])

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                try:
                    while line := self.rfile.readline():
                        for part in answer(self.read_request(line)):
                            if part is None:
                                return
                            self.wfile.write(part)
                except ConnectionError:
                    pass

            def read_request(self, line):
                method, path, _ = line.decode().split()
                headers = http.client.parse_headers(self.rfile)
                body = self.rfile.read(int(headers.get("Content-Length", 0)))
                del headers["Host"]

                def forward():
                    connection = http.client.HTTPConnection(target.hostname, target.port, timeout=20)
                    connection.request(method, path, body, dict(headers))
                    response = connection.getresponse()
                    kept = [each for each in response.getheaders() if each[0].startswith("X-")]
                    result = response.status, response.read(), kept
                    connection.close()
                    return result

                forward.headers = headers
                return forward

        super().__init__(("127.0.0.1", 0), Handler)
        self.port = self.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Faults:
    """Drops, cuts, repeats, mixes up and replaces requests and answers."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.former = message(*PAGES[0])

    def __call__(self, forward):
        fault = self.random.randrange(18)
        if fault == 0:
            return [None]
        if fault == 1:
            return [message(*self.random.choice(PAGES))]
        status, body, headers = forward()
        former, self.former = self.former, message(status, body, headers)
        if fault == 2:
            return [None]
        if fault in (3, 4):
            return [message(*self.random.choice(PAGES))]
        if fault == 5:
            return [self.former[: self.random.randrange(len(self.former))], None]
        if fault == 6:
            return [message(status, body[: self.random.randrange(len(body))], headers, has_length=False), None]
        if fault == 7:
            return [message(*forward())]
        if fault == 8:
            # An overloaded server has refused the gateway's second copy.
            return [message(503, OVERLOADED)]
        return [former if fault == 9 else self.former]


class FaultsTest(unittest.TestCase):
    def setUp(self):
        self.kv = KVStore()
        self.addCleanup(self.kv.close)
        self.key = "python/" + uuid.uuid4().hex

    def test_each_result_equals_the_model_or_the_error_tells_the_truth(self):
        for seed in SEEDS:
            with self.subTest(seed=seed), Gateway(Faults(seed)) as gateway, KVStore(gateway.url) as kv:
                self.simulate(kv, random.Random(seed), f"{self.key}/{seed}")

    def simulate(self, kv, choices, key):
        present = None
        for step in range(70):
            value = f"{step} ü" + "x" * choices.choice([0, 0, 5000, 70_000])
            kind = choices.choice(["get", "put", "put", "cas", "cas", "delete", "is_leader"])
            expected = choices.choice([present, present, None, "other"])
            succeeds = kind != "cas" or expected == present
            after = {"put": value, "cas": value if succeeds else present, "delete": None}.get(kind, present)
            arguments = {"put": (key, value), "cas": (key, expected, value), "is_leader": ()}.get(kind, (key,))
            try:
                result = getattr(kv, kind)(*arguments)
            except MoorageError as e:
                self.assertEqual((e.status, e.code), (403, "unknown"))
                self.assertEqual(e.may_have_taken_effect, kind not in ("get", "is_leader"))
                now = self.kv.get(key)
                self.assertIn(now, (present, after))
                present = now
                continue
            if kind in ("get", "is_leader"):
                self.assertEqual(result, present if kind == "get" else True)
            else:
                self.assertEqual((result, bool(result)), ((present, present is not None), succeeds))
            present = after
        self.assertEqual(self.kv.get(key), present)

    def test_forks_and_copies_share_no_connection_and_no_session(self):
        self.kv.put(self.key, "parent")

        def is_right(kv, name):
            key = f"{self.key}/{name}"
            return all(kv.put(key, f"{name}{i}").value == (f"{name}{i - 1}" if i else None) for i in range(5))

        children = []
        for name in "abc":
            pid = os.fork()
            if pid == 0:
                status = 1
                try:
                    status = int(not is_right(self.kv, name))
                finally:
                    os._exit(status)
            children.append(pid)
        with copy.deepcopy(self.kv) as deep, pickle.loads(pickle.dumps(self.kv)) as sent:
            self.assertTrue(is_right(deep, "d") and is_right(sent, "e") and is_right(self.kv, "f"))
        self.assertEqual([os.waitpid(pid, 0)[1] for pid in children], [0, 0, 0])

    def test_an_answer_that_trickles_ends_at_the_timeout(self):
        def trickle(_):
            for byte in message(200, b" " * 10_000):
                time.sleep(0.02)
                yield bytes([byte])

        started = time.monotonic()
        with Gateway(trickle) as gateway, KVStore(gateway.url, timeout=0.2) as kv:
            self.assertRaises(MoorageError, kv.get, self.key)
        self.assertLess(time.monotonic() - started, 5)

    def test_a_lookup_that_hangs_ends_at_the_timeout_without_effect(self):
        over = threading.Event()
        self.addCleanup(over.set)

        def hang(*_, flags=0, **__):
            if not flags:
                over.wait()
            raise socket.gaierror

        with mock.patch("socket.getaddrinfo", hang), self.assertRaises(MoorageError) as raised:
            KVStore("http://my_store:8000", timeout=0.1, allow_http=True).put(self.key, "one")
        self.assertIn("lookup of my_store", str(raised.exception))
        self.assertFalse(raised.exception.may_have_taken_effect)

    def test_a_dead_address_does_not_hide_the_next(self):
        with socket.socket() as dead, Gateway(lambda forward: [message(*forward())]) as gateway:
            dead.bind(("127.0.0.1", 0))
            addresses = [
                (socket.AF_INET, socket.SOCK_STREAM, 0, "", each)
                for each in (dead.getsockname(), gateway.server_address)
            ]
            real = socket.getaddrinfo

            def look_up(host, *more, **named):
                return addresses if host == "my_store" else real(host, *more, **named)

            with mock.patch("socket.getaddrinfo", look_up), KVStore("http://my_store:8000", allow_http=True) as kv:
                self.assertTrue(kv.is_leader())

    def test_a_redirect_names_its_target(self):
        moved = message(308, b"", [("Location", "https://store.example/submit")])
        with Gateway(lambda _: [moved]) as gateway, KVStore(gateway.url) as kv:
            self.assertRaisesRegex(MoorageError, "redirects to https://store.example/submit", kv.get, self.key)

    def test_a_refusal_has_no_effect_unless_it_may_be_that_of_a_copy(self):
        with self.assertRaises(MoorageError) as raised:
            self.kv.delete("")
        self.assertFalse(raised.exception.may_have_taken_effect)
        overloaded = message(503, OVERLOADED, [("Retry-After", "60")])
        with (
            Gateway(lambda _: [overloaded]) as gateway,
            KVStore(gateway.url) as kv,
            self.assertRaises(MoorageError) as raised,
        ):
            kv.delete(self.key)
        self.assertEqual((raised.exception.code, raised.exception.may_have_taken_effect), ("slow-down", True))

    def test_a_silent_put_is_repeated_unless_a_byte_limit_explains_the_silence(self):
        for rate in (1000, 0):
            with self.subTest(rate=rate):
                self.assertEqual(self.attempts_of_silent_put(rate) == 1, rate > 0)

    def attempts_of_silent_put(self, rate):
        """The put is answered only after the client has asked for its limits; without one, only its repetition is."""
        asked, attempts = threading.Event(), []
        limits = {"rateLimits": {"bytesPerSecond": rate}}

        def answer(forward):
            attempts.append(forward)
            return [message(*forward())] if asked.wait(60) and (rate or len(attempts) > 1) else []

        def attempt(calls, method, *arguments):
            if method != "GET":
                return real(calls, method, *arguments)
            asked.set()
            _connection.MAX_SILENCE_SECONDS = 60
            return limits

        real = _calls.Calls._attempt
        with (
            mock.patch.object(_connection, "MAX_SILENCE_SECONDS", 0.2),
            mock.patch.object(_calls.Calls, "_attempt", attempt),
            Gateway(answer) as gateway,
            KVStore(gateway.url, timeout=60) as kv,
        ):
            kv.put(self.key, "x" * 5000)
        return len(attempts)

    def test_a_busy_volume_frees_the_number_of_a_write(self):
        refusals = [{"detail": "no leader"}, {"reason": "volume-busy"}]
        numbers = []

        def answer(forward):
            numbers.append(forward.headers["X-Moorage-Session"])
            if not refusals:
                return [message(*forward())]
            problem = {"type": "https://moorage.io/problems/unavailable", **refusals.pop(0)}
            return [message(503, json.dumps(problem).encode())]

        with Gateway(answer) as gateway, KVStore(gateway.url) as kv:
            kv.put(self.key, "one")
        self.assertEqual([numbers.index(each) for each in numbers[:3]], [0, 0, 2])

    def test_a_wrong_path_is_no_missing_key(self):
        with KVStore(os.environ["MOORAGE_API"] + "/moorage") as kv:
            self.assertRaisesRegex(MoorageError, "check the url", kv.get, self.key)
