"""Runs turns through the Python client, the command or a mount. clients.py starts this program, and ClientLoad.java does the same for Java.

Arguments: `python URL CA_FILE`, `mount DIRECTORY`, or `command DIRECTORY VOLUME COMMAND...`.
The program prints an empty line when it is ready. Each line of input is a turn: put or get, the folder, the first number, how many
entries, their size, the number of clients, and the seconds. The answer is one line with tabs: the number of entries that were
transferred, the seconds, the p99 in ms, and the first error, if any.
"""

import base64
import importlib
import itertools
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path

# The number of entries, the seconds, and the p99 in seconds.
Outcome = tuple[int, float, float]


@dataclass(frozen=True)
class Order:
    writes: bool
    folder: str
    numbers: range
    size: int
    clients: int
    seconds: float

    def key(self, number: int) -> str:
        return f"{self.folder}/{number:08}"

    def check(self, length: int) -> None:
        if length != self.size:
            raise OSError(f"{length} bytes instead of {self.size}")


def repeat(order: Order, transfer: Callable[[str], object]) -> Outcome:
    numbers = iter(order.numbers) if order.writes else itertools.cycle(order.numbers)
    latencies: list[float] = []
    began = time.monotonic()

    def work(_: int) -> None:
        while (start := time.monotonic()) - began < order.seconds and (number := next(numbers, None)) is not None:
            transfer(order.key(number))
            latencies.append(time.monotonic() - start)

    with ThreadPoolExecutor(order.clients) as threads:
        list(threads.map(work, range(order.clients)))
    return len(latencies), time.monotonic() - began, sorted(latencies)[len(latencies) * 99 // 100]


def through_python(url: str, ca_file: str) -> Callable[[Order], Outcome]:
    access_key = (os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
    keys = importlib.import_module("moorage").KVStore(url, access_key=access_key, ca_file=ca_file or None)

    def run(order: Order) -> Outcome:
        value = base64.b64encode(os.urandom(order.size)).decode()[: order.size]
        return repeat(order, lambda key: keys.put(key, value) if order.writes else order.check(len(keys.get(key) or "")))

    return run


def through_mount(mount: Path, order: Order) -> Outcome:
    content = os.urandom(order.size)
    (mount / order.folder).mkdir(exist_ok=True)

    def write(key: str) -> None:
        # Closing a file of a mount waits until its bytes are durable.
        order.check((mount / key).write_bytes(content))

    def read(key: str) -> None:
        with (mount / key).open("rb", buffering=0) as file:
            # Otherwise the kernel would answer instead of Moorage.
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            order.check(len(file.readall()))

    return repeat(order, write if order.writes else read)


def through_command(directory: Path, volume: str, command: list[str], order: Order) -> Outcome:
    """Transfers all entries with one command. Its start is part of the time."""
    local, remote = directory / order.folder, f"{volume}:{order.folder}"
    files = [directory / order.key(number) for number in order.numbers]
    if order.writes:
        local.mkdir()
        for file in files:
            file.write_bytes(os.urandom(order.size))
    arguments = ["put", "-r", f"{local}/.", f"{remote}/"] if order.writes else ["get", "-r", remote, str(local)]
    began = time.monotonic()
    done = subprocess.run([*command, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    seconds = time.monotonic() - began
    if done.returncode != 0:
        raise OSError(f"the command ended with status {done.returncode}: {done.stderr}")
    for file in files:
        order.check(file.stat().st_size)
    shutil.rmtree(local)
    return len(files), seconds, seconds


def main(kind: str, *arguments: str) -> None:
    if kind == "python":
        run = through_python(*arguments)
    elif kind == "mount":
        run = partial(through_mount, Path(arguments[0]))
    else:
        run = partial(through_command, Path(arguments[0]), arguments[1], list(arguments[2:]))
    print(flush=True)
    for line in sys.stdin:
        verb, folder, first, count, size, clients, seconds = line.split()
        numbers = range(int(first), int(first) + int(count))
        try:
            sent, elapsed, p99 = run(Order(verb == "put", folder, numbers, int(size), int(clients), float(seconds)))
            print(sent, elapsed, 1000 * p99, "", sep="\t", flush=True)
        except Exception as error:  # noqa: BLE001 - Each error of a client fails its row.
            print(0, 0, 0, " ".join(repr(error).split())[:300], sep="\t", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
