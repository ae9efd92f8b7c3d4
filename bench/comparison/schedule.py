"""The course of a run: start, cold round, working sets, warm-up, warm rounds, idle time."""

import math
import os
import sys
import time
from collections import Counter, defaultdict
from dataclasses import dataclass, field, replace

from .request import Request
from .rows import DECK_SIZE, MAX_SMALL_SET, Amounts, Operation, Row
from .store import Store
from .turn import Turn, run_s3load_turn, run_turn

COLD = "cold"
WARM = "warm"
WARMUP = "warm-up"
# A turn that stores a working set ends by its number of requests, or fails after this time.
FILL_SECONDS = 1800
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

    def turn_seconds(self, row: Row) -> float:
        return max(self.seconds, row.least_seconds)

    def measures(self, store: Store, row: Row) -> bool:
        return store.supports(row) and (WARM in self.phases or not row.only_warm)

    def warmup_rounds(self, store: Store) -> int:
        if WARM not in self.phases or not store.needs_warmup:
            return 0
        return math.ceil(self.warmup_seconds / math.fsum(map(self.turn_seconds, self.rows)))

    def most_bytes(self, store: Store) -> int:
        """Returns an upper bound of the content that the run leaves on the store's disks."""
        rounds = (COLD in self.phases) + (WARM in self.phases) * self.turns + self.warmup_rounds(store)
        return store.copies * sum(
            row.most_entries(self.amounts, rounds) * row.size for row in self.rows if self.measures(store, row)
        )


@dataclass(frozen=True)
class Start:
    version: str
    seconds: float
    resident_bytes: int


@dataclass
class Results:
    starts: dict[Store, Start] = field(default_factory=dict)
    turns: dict[tuple[str, Row, Store], list[Turn]] = field(default_factory=lambda: defaultdict(list))
    bytes_after_rows: dict[Store, int] = field(default_factory=dict)
    bytes_after_idle: dict[Store, int] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)


class Run:
    """Entries of one size are numbered. Puts add the next numbers, and the working sets are the first ones."""

    def __init__(self, plan: Plan, stores: list[Store], wrk: str, s3load: str | None) -> None:
        self.results = Results()
        self._plan = plan
        self._stores = stores
        self._wrk = wrk
        self._s3load = s3load
        self._began = time.monotonic()
        self._stored: Counter[tuple[Store, int]] = Counter()
        # Requests that are signed, in the order in which they are sent next.
        self._puts: dict[tuple[Store, int], list[Request]] = defaultdict(list)
        self._reads: dict[tuple[Store, Row], list[Request]] = {}
        # Each turn of a mixed row continues the sequence of operations.
        self._mixed_operations: Counter[tuple[Store, Row]] = Counter()

    def execute(self) -> None:
        plan = self._plan
        for store in self._stores:
            self._start(store)
        if COLD in plan.phases:
            self._round(COLD, 0, [row for row in plan.rows if not row.only_warm], self._stores)
        if WARM in plan.phases:
            for number in range(max(map(plan.warmup_rounds, self._stores))):
                self._round(WARMUP, number, plan.rows, [store for store in self._stores if store.needs_warmup])
            # The first turn after another row is the slowest. With a row's rounds in succession, the median drops it.
            for row in plan.rows:
                for number in range(plan.turns):
                    self._round(WARM, number, [row], self._stores)
        self.results.bytes_after_rows = {store: store.resident_bytes() for store in self._stores}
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
        self.results.starts[store] = Start(version, time.monotonic() - began, store.resident_bytes())
        store.require_loopback()

    def _round(self, phase: str, number: int, rows: list[Row], stores: list[Store]) -> None:
        for row in rows:
            able = [store for store in stores if store.supports(row)]
            if row.operation is not Operation.PUT:
                for store in able:
                    self._fill(store, row)
            # Another store begins each row, and each round reverses the order.
            first = self._plan.rows.index(row) % len(able) if able else 0
            order = able[first:] + able[:first]
            for store in reversed(order) if number % 2 else order:
                if row.operation is Operation.PUT:
                    turn = self._write(store, row, row.entries(self._plan.amounts), self._plan.turn_seconds(row))
                elif row.operation is Operation.MIXED:
                    turn = self._mix(store, row)
                elif row.operation is Operation.LIST_ALL:
                    turn = self._run_s3load(store, row)
                else:
                    turn = self._read(store, row)
                self.results.turns[phase, row, store].append(turn)
                self._note(f"{phase} {row.name} {store.name}", turn)

    def _fill(self, store: Store, row: Row) -> None:
        stored, wanted = self._stored[store, row.size], row.numbers(self._plan.amounts).stop
        if stored >= wanted:
            return
        if store.place([_key(row, number) for number in range(stored, wanted)], row.size):
            self._stored[store, row.size] = wanted
            os.sync()
        else:
            turn = self._write(store, row, wanted - stored, FILL_SECONDS)
            self._note(f"filling {row.name} {store.name}", turn)

    def _write(self, store: Store, row: Row, limit: int, seconds: float) -> Turn:
        puts, stored = self._puts[store, row.size], self._stored[store, row.size]
        puts += [store.put(row.api, _key(row, stored + i), row.size) for i in range(len(puts), limit)]
        turn = run_turn(self._wrk, store, puts[:limit], row.clients, seconds, limit, 0)
        del puts[: turn.sent]
        self._stored[store, row.size] += turn.sent
        return turn

    def _read(self, store: Store, row: Row) -> Turn:
        is_listing = row.operation is Operation.LIST
        reads = self._reads.get((store, row))
        if reads is None and is_listing:
            reads = [store.listing(str(row.size))]
        elif reads is None:
            reads = [store.get(row.api, _key(row, number)) for number in row.numbers(self._plan.amounts)]
        answer_bytes = MAX_SMALL_SET * len(f"<Key>{_key(row, 0)}</Key>") if is_listing else store.answer_bytes(row.size)
        if row.large_set:
            store.occupy_cache()
        turn = run_turn(self._wrk, store, reads, row.clients, self._plan.turn_seconds(row), UNLIMITED, answer_bytes)
        if row.large_set and not turn.failure and turn.hit_share and turn.hit_share > MAX_HIT_SHARE:
            turn = replace(turn, failure=f"the cache has served {turn.hit_share:.0%} of the bytes; raise --large-set")
        # The next turn continues the cycle. Otherwise short turns would read only the start of a large set.
        position = turn.sent % len(reads)
        self._reads[store, row] = reads[position:] + reads[:position]
        return turn

    def _mix(self, store: Store, row: Row) -> Turn:
        amounts, earlier = self._plan.amounts, self._mixed_operations[store, row]
        spare = len(row.numbers(amounts)) - row.entries(amounts)
        turn = self._run_s3load(store, row, spare=spare, earlier=earlier, limit=DECK_SIZE * row.deck_limit(amounts))
        self._mixed_operations[store, row] += turn.sent
        return turn

    def _run_s3load(self, store: Store, row: Row, **more_flags: int) -> Turn:
        assert self._s3load
        flags: dict[str, str | int] = {
            "load": row.operation.value,
            "prefix": f"{row.size}/",
            "objects": row.entries(self._plan.amounts),
            "size": row.size,
            "clients": row.clients,
            "length": f"{self._plan.turn_seconds(row):g}s",
            **more_flags,
        }
        return run_s3load_turn(self._s3load, store, flags, writes=row.operation is Operation.MIXED)

    def _note(self, what: str, turn: Turn) -> None:
        if turn.failure:
            self.results.failures.append(f"{what}: {turn.failure}")
            self._say(f"{what}: FAILED: {turn.failure}")
        else:
            self._say(f"{what}: {turn.sent} in {turn.seconds:.1f} s, {turn.cpu_ms:.2f} ms of CPU each")

    def _say(self, text: str) -> None:
        print(f"{time.monotonic() - self._began:4.0f} s  {text}", file=sys.stderr, flush=True)


def _key(row: Row, number: int) -> str:
    return f"{row.size}/{number:08}"
