"""The course of a run: start, cold round, working sets, warm-up, warm rounds, idle time."""

import contextlib
import itertools
import math
import os
import random
import shutil
import sys
import time
from collections import Counter, defaultdict
from dataclasses import dataclass, field, replace

from .clients import Client
from .moorage import ObjectsAndKeys
from .request import Request
from .rows import (
    FOLDERS,
    KIB,
    LISTINGS,
    MAX_SMALL_SET,
    MIB,
    RANGE_BYTES,
    Amounts,
    Api,
    Operation,
    Row,
)
from .store import Store
from .turn import Turn, run_s3load_turn, run_turn, run_upload_turn, wrk_can_upload

COLD = "cold"
WARM = "warm"
WARMUP = "warm-up"
# A turn that stores a working set ends by its number of requests, or fails after this time.
FILL_SECONDS = 1800
# At least this many clients store a working set whose entries have up to this size.
FILL_CLIENTS, FILL_CLIENTS_BYTES = 16, 4 * KIB
# Longer objects take no other path in the code, so a warm-up with them would only fill the disk.
MAX_WARMUP_BYTES = 40 * MIB
# A row of ranges cycles through this many.
RANGES = 20_000
UNLIMITED = 1 << 50
# A turn on a large set fails if a cache serves more of its bytes.
MAX_HIT_SHARE = 0.01


@dataclass(frozen=True)
class Plan:
    rows: list[Row]
    amounts: Amounts
    phases: list[str]
    seconds: float
    turns: int
    warmup_seconds: float
    idle_seconds: float = 0
    # Whether the turns of the warm-up follow each other without waiting for the store to be idle.
    dense_warmup: bool = False

    def turn_seconds(self, row: Row) -> float:
        return max(self.seconds, row.least_seconds)

    def measures(self, store: Store, row: Row) -> bool:
        return store.supports(row) and (WARM in self.phases or not row.only_warm)

    @property
    def warmup_rows(self) -> list[Row]:
        return [row for row in self.rows if row.size <= MAX_WARMUP_BYTES or row.operation is Operation.MULTIPART] or self.rows

    def warmup_rounds(self, store: Store) -> int:
        if WARM not in self.phases or not store.needs_warmup:
            return 0
        return math.ceil(self.warmup_seconds / math.fsum(map(self.turn_seconds, self.warmup_rows)))

    def most_bytes(self, store: Store) -> int:
        """Returns an upper bound of the content that the run leaves on the store's disks."""
        rounds = (COLD in self.phases) + (WARM in self.phases) * self.turns
        warmups = dict.fromkeys(self.warmup_rows, self.warmup_rounds(store))
        folders: Counter[str] = Counter()
        # The rows of a folder read the entries that earlier rows have written.
        for row in self.rows:
            if self.measures(store, row):
                most = row.most_entries(self.amounts, rounds + warmups.get(row, 0)) * row.size
                is_read = row.most_entries(self.amounts, 0) == row.most_entries(self.amounts, 1)
                folders[row.folder] = max(folders[row.folder], most) if is_read else folders[row.folder] + most
        return store.copies * folders.total()


@dataclass(frozen=True)
class Start:
    version: str
    seconds: float
    resident_bytes: int


@dataclass
class Results:
    starts: dict[Store, list[Start]] = field(default_factory=lambda: defaultdict(list))
    turns: dict[tuple[str, Row, Store], list[Turn]] = field(default_factory=lambda: defaultdict(list))
    bytes_after_rows: dict[Store, int] = field(default_factory=dict)
    bytes_after_idle: dict[Store, int] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)


class Run:
    """The entries of a folder are numbered. Puts add the next numbers, and the working sets are the first ones."""

    def __init__(self, plan: Plan, stores: list[Store], wrk: str, s3load: str | None) -> None:
        self.results = Results()
        self._plan = plan
        self._stores = stores
        self._wrk = wrk
        self._s3load = s3load
        self._began = time.monotonic()
        self._settles = True
        # Ends the clients.
        self._cleanup = contextlib.ExitStack()
        self._clients: dict[tuple[Store, Api], Client] = {}
        self._prepared: set[tuple[Store, Api]] = set()
        self._stored: Counter[tuple[Store, str]] = Counter()
        # Requests that are signed, in the order in which they are sent next.
        self._puts: dict[tuple[Store, str], list[Request]] = defaultdict(list)
        self._reads: dict[tuple[Store, Row], list[Request]] = {}
        # Each turn of s3load continues the row's sequence of operations.
        self._s3load_counts: Counter[tuple[Store, Row]] = Counter()

    def execute(self) -> None:
        with self._cleanup:
            self._run_phases()

    def execute_alone(self) -> None:
        """Gives each turn a new start of its store, with no data and no other store running."""
        for number in range(self._plan.turns):
            for store in reversed(self._stores) if number % 2 else self._stores:
                run = Run(self._plan, [store], self._wrk, self._s3load)
                run.results, run._began = self.results, self._began
                run.execute()
                store.stop()
                shutil.rmtree(store.directory)
                os.sync()

    def _run_phases(self) -> None:
        plan = self._plan
        for store in self._stores:
            self._start(store)
        if COLD in plan.phases:
            self._round(COLD, 0, [row for row in plan.rows if not row.only_warm], self._stores)
        if WARM in plan.phases:
            for number in range(max(map(plan.warmup_rounds, self._stores))):
                self._round(WARMUP, number, plan.warmup_rows, [store for store in self._stores if store.needs_warmup])
            # The first turn after another row is the slowest. With a row's rounds in succession, the median drops it.
            for row in plan.rows:
                for number in range(plan.turns):
                    self._round(WARM, number, [row], self._stores)
        self.results.bytes_after_rows |= {store: store.resident_bytes() for store in self._stores}
        if plan.idle_seconds:
            self._say(f"the rows have ended; idle for {plan.idle_seconds:g} s")
            time.sleep(plan.idle_seconds)
            self.results.bytes_after_idle = {store: store.resident_bytes() for store in self._stores}

    def _start(self, store: Store) -> None:
        self._say(f"starting {store.name}")
        store.directory.mkdir()
        version = store.version()
        store.require_free_ports()
        began = time.monotonic()
        store.start()
        self.results.starts[store].append(Start(version, time.monotonic() - began, store.resident_bytes()))
        store.require_loopback()

    def _round(self, phase: str, number: int, rows: list[Row], stores: list[Store]) -> None:
        self._settles = phase != WARMUP or not self._plan.dense_warmup
        for row in rows:
            able = [store for store in stores if store.supports(row)]
            for store in able:
                self._prepare(store, row)
            # Another store begins each row, and each round reverses the order.
            first = self._plan.rows.index(row) % len(able) if able else 0
            order = able[first:] + able[:first]
            for store in reversed(order) if number % 2 else order:
                if row.operation is Operation.PUT:
                    turn = self._write(store, row, row.entries(self._plan.amounts), self._plan.turn_seconds(row))
                elif row.needs_s3load:
                    turn = self._run_s3load(store, row)
                elif row.api.has_own_client:
                    turn = self._run_client(store, row, row.numbers(self._plan.amounts), self._plan.turn_seconds(row), writes=False)
                else:
                    turn = self._read(store, row)
                self.results.turns[phase, row, store].append(turn)
                self._note(f"{phase} {row.name} {store.name}", turn)

    def _prepare(self, store: Store, row: Row) -> None:
        if (store, row.api) not in self._prepared:
            self._prepared.add((store, row.api))
            store.prepare(row.api)
            if row.api.has_own_client:
                assert isinstance(store, ObjectsAndKeys)
                self._clients[store, row.api] = Client(store, row.api, self._cleanup)
        if row.operation not in (Operation.PUT, Operation.MULTIPART):
            self._fill(store, row)

    def _fill(self, store: Store, row: Row) -> None:
        stored, wanted = self._stored[store, row.folder], row.numbers(self._plan.amounts).stop
        if row.operation is Operation.DELETE:
            wanted += self._s3load_counts[store, row]
        if stored >= wanted:
            return
        if store.place([row.key(number) for number in range(stored, wanted)], row.size):
            self._stored[store, row.folder] = wanted
            os.sync()
        else:
            filler = replace(row, clients=max(row.clients, FILL_CLIENTS)) if row.size <= FILL_CLIENTS_BYTES else row
            self._note(f"filling {row.name} {store.name}", self._write(store, filler, wanted - stored, FILL_SECONDS))

    def _write(self, store: Store, row: Row, limit: int, seconds: float) -> Turn:
        puts, stored = self._puts[store, row.folder], self._stored[store, row.folder]
        if row.api.has_own_client:
            turn = self._run_client(store, row, range(stored, stored + limit), seconds, writes=True)
        else:
            puts += [store.put(row.api, row.key(stored + i), row.size) for i in range(len(puts), limit)]
            if wrk_can_upload(store, row.size):
                turn = run_turn(self._wrk, store, puts[:limit], row.clients, seconds, limit, 0, settle=self._settles)
            else:
                assert self._s3load
                turn = run_upload_turn(self._s3load, store, puts[:limit], row.clients, seconds, settle=self._settles)
            del puts[: turn.sent]
        self._stored[store, row.folder] += turn.sent
        return turn

    def _read(self, store: Store, row: Row) -> Turn:
        reads = self._reads.get((store, row)) or self._sign_reads(store, row)
        if row.large_set:
            store.occupy_cache()
        seconds = self._plan.turn_seconds(row)
        turn = run_turn(self._wrk, store, reads, row.clients, seconds, UNLIMITED, _answer_bytes(store, row), settle=self._settles)
        if row.large_set and not turn.failure and turn.hit_share and turn.hit_share > MAX_HIT_SHARE:
            turn = replace(turn, failure=f"the cache has served {turn.hit_share:.0%} of the bytes; raise --large-set")
        # The next turn continues the cycle. Otherwise short turns would read only the start of a large set.
        position = turn.sent % len(reads)
        self._reads[store, row] = reads[position:] + reads[:position]
        return turn

    def _sign_reads(self, store: Store, row: Row) -> list[Request]:
        if row.operation in LISTINGS:
            return [store.listing(row.folder, delimited=row.operation is not Operation.LIST)]
        gets = [store.get(row.api, row.key(number)) for number in row.numbers(self._plan.amounts)]
        if row.operation is not Operation.RANGE:
            return gets
        # Every store gets the same ranges.
        offsets = random.Random(row.size).sample(range(row.size - RANGE_BYTES), RANGES)
        ranges = (f"bytes={offset}-{offset + RANGE_BYTES - 1}" for offset in offsets)
        return [replace(get, headers={"Range": text}) for get, text in zip(itertools.cycle(gets), ranges)]

    def _run_client(self, store: Store, row: Row, numbers: range, seconds: float, *, writes: bool) -> Turn:
        return self._clients[store, row.api].run_turn(row, numbers, seconds, writes=writes, settle=self._settles)

    def _run_s3load(self, store: Store, row: Row) -> Turn:
        assert self._s3load
        amounts = self._plan.amounts
        flags: dict[str, str | int] = {
            "load": row.operation.value,
            "prefix": f"{row.folder}/",
            "objects": row.entries(amounts),
            "size": row.size,
            "clients": row.clients,
            "length": f"{self._plan.turn_seconds(row):g}s",
            "spare": len(row.numbers(amounts)) - row.entries(amounts),
            "earlier": self._s3load_counts[store, row],
            "limit": row.write_limit(amounts),
        }
        writes = row.operation not in (Operation.LIST_ALL, Operation.CONNECT)
        turn = run_s3load_turn(self._s3load, store, flags, writes=writes, settle=self._settles)
        self._s3load_counts[store, row] += turn.sent
        return turn

    def _note(self, what: str, turn: Turn) -> None:
        if turn.failure:
            self.results.failures.append(f"{what}: {turn.failure}")
            self._say(f"{what}: FAILED: {turn.failure}")
        else:
            self._say(f"{what}: {turn.sent} in {turn.seconds:.1f} s, {turn.cpu_ms:.2f} ms of CPU each")

    def _say(self, text: str) -> None:
        print(f"{time.monotonic() - self._began:4.0f} s  {text}", file=sys.stderr, flush=True)


def _answer_bytes(store: Store, row: Row) -> int:
    """Returns the least length of a correct answer."""
    if row.operation is Operation.LIST_FOLDERS:
        return FOLDERS * len(f"<CommonPrefixes><Prefix>{row.folder}/0000/</Prefix></CommonPrefixes>")
    if row.operation in LISTINGS:
        return MAX_SMALL_SET * len(f"<Key>{row.key(0)}</Key>")
    return RANGE_BYTES if row.operation is Operation.RANGE else store.answer_bytes(row.size)
