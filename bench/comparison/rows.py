"""The workloads. Each is one row of the tables."""

from dataclasses import dataclass, replace
from enum import Enum

KIB = 1 << 10
MIB = 1 << 20
GIB = 1 << 30

# Bounds the URLs that are signed before a turn.
MAX_PUTS_PER_TURN = 20_000
# Bounds the time to store a small working set. It is also the length of a listing's page.
MAX_SMALL_SET = 1000
# Requests would need hours to store this many objects, so the stores get them by `Store.place`.
HUGE_SET = 1_000_000
# A mixed row deals its operations in decks, as s3load/mix.go defines them.
DECK_SIZE, GETS_PER_DECK, PUTS_PER_DECK = 20, 9, 3
# --turn-bytes does not end a mixed turn before this many decks, which give each client about ten operations.
MIN_DECK_LIMIT = 10


class Api(Enum):
    OBJECTS = "objects"
    KEYS = "keys"


class Operation(Enum):
    PUT = "PUT"
    GET = "GET"
    LIST = "list"
    LIST_ALL = "list-all"
    MIXED = "mixed"


@dataclass(frozen=True)
class Amounts:
    """How many bytes the rows read and write."""

    small_set: int
    large_set: int
    per_turn: int


@dataclass(frozen=True)
class Row:
    name: str
    api: Api
    operation: Operation
    size: int
    clients: int
    large_set: bool = False
    by_default: bool = True
    # The number of entries in the working set, if no option changes it.
    fixed_set: int | None = None
    # The least length of a turn, whatever --seconds says.
    least_seconds: float = 0

    @property
    def needs_s3load(self) -> bool:
        return self.operation in (Operation.LIST_ALL, Operation.MIXED)

    @property
    def only_warm(self) -> bool:
        """Whether storing the working set takes longer than a store stays cold. A mixed row is run cold even so, as warp runs it."""
        return self.operation is Operation.LIST_ALL or (self.large_set and self.operation is not Operation.MIXED)

    def entries(self, amounts: Amounts) -> int:
        """Returns how many entries a turn writes at most, or how many it reads in a cycle."""
        if self.operation is Operation.PUT:
            return max(1, min(MAX_PUTS_PER_TURN, amounts.per_turn // self.size))
        if self.operation is Operation.LIST:
            return MAX_SMALL_SET
        if self.fixed_set:
            return self.fixed_set
        if self.large_set:
            return max(1, amounts.large_set // self.size)
        return max(1, min(MAX_SMALL_SET, amounts.small_set // self.size))

    def numbers(self, amounts: Amounts) -> range:
        """Returns the entries of the working set. A large set begins after the small one, which a cache may hold."""
        if self.operation is Operation.MIXED:
            # Each client has a spare object, so that DELETE finds one before the first PUT has ended.
            return range(self.entries(amounts) + self.clients)
        first = replace(self, large_set=False).entries(amounts) if self.large_set else 0
        return range(first, first + self.entries(amounts))

    def deck_limit(self, amounts: Amounts) -> int:
        """Returns how many decks a turn of a mixed row deals at most."""
        return max(MIN_DECK_LIMIT, amounts.per_turn // (PUTS_PER_DECK * self.size))

    def most_entries(self, amounts: Amounts, turns: int) -> int:
        """Returns how many entries the row writes at most. Deleted ones count, because stores free their space later."""
        if self.operation is Operation.PUT:
            return turns * self.entries(amounts)
        puts_per_turn = PUTS_PER_DECK * self.deck_limit(amounts) if self.operation is Operation.MIXED else 0
        return self.numbers(amounts).stop + turns * puts_per_turn

    def bytes_per_operation(self) -> float:
        """Returns the mean length of the content that an operation sends or receives."""
        return self.size * ((GETS_PER_DECK + PUTS_PER_DECK) / DECK_SIZE if self.operation is Operation.MIXED else 1)

    def title(self, amounts: Amounts) -> str:
        if self.operation is Operation.LIST:
            return f"list {MAX_SMALL_SET} objects × {self.clients}"
        if self.operation is Operation.LIST_ALL:
            return f"list {self.entries(amounts):,} objects × {self.clients}, per object"
        noun = "key of " if self.api is Api.KEYS else ""
        title = f"{self.operation.value} {noun}{size_text(self.size)} × {self.clients}"
        if self.operation in (Operation.GET, Operation.MIXED):
            title += f", set of {size_text(self.entries(amounts) * self.size)}"
        return title


def size_text(size: int) -> str:
    for unit, name in ((GIB, "GiB"), (MIB, "MiB"), (KIB, "KiB")):
        if size >= unit:
            return f"{round(size / unit, 1):g} {name}"
    return f"{size} B"


# A row that reads follows the row that writes entries of its size, and reads those first.
ROWS = (
    Row("put-4k", Api.OBJECTS, Operation.PUT, 4 * KIB, 64),
    Row("put-4k-1", Api.OBJECTS, Operation.PUT, 4 * KIB, 1),
    Row("get-4k", Api.OBJECTS, Operation.GET, 4 * KIB, 64),
    Row("get-4k-1", Api.OBJECTS, Operation.GET, 4 * KIB, 1),
    Row("get-4k-large", Api.OBJECTS, Operation.GET, 4 * KIB, 64, large_set=True, by_default=False),
    Row("list", Api.OBJECTS, Operation.LIST, 4 * KIB, 4, by_default=False),
    Row("put-1m", Api.OBJECTS, Operation.PUT, MIB, 16),
    Row("get-1m", Api.OBJECTS, Operation.GET, MIB, 16),
    Row("get-1m-large", Api.OBJECTS, Operation.GET, MIB, 16, large_set=True),
    Row("put-32m", Api.OBJECTS, Operation.PUT, 32 * MIB, 2),
    Row("get-32m", Api.OBJECTS, Operation.GET, 32 * MIB, 4),
    Row("get-32m-large", Api.OBJECTS, Operation.GET, 32 * MIB, 4, large_set=True),
    Row("key-put", Api.KEYS, Operation.PUT, 100, 64),
    Row("key-put-1", Api.KEYS, Operation.PUT, 100, 1),
    Row("key-get", Api.KEYS, Operation.GET, 100, 64),
    Row("key-get-1", Api.KEYS, Operation.GET, 100, 1),
    # Each of these needs a size that no other row has, because entries of one size share their keys.
    Row("mixed-10m", Api.OBJECTS, Operation.MIXED, 10 * MIB, 20, large_set=True, least_seconds=8),
    Row("mixed-64k", Api.OBJECTS, Operation.MIXED, 64 * KIB, 20, fixed_set=2500, least_seconds=3),
    Row("list-100k", Api.OBJECTS, Operation.LIST_ALL, KIB, 4, fixed_set=100_000, least_seconds=3),
    Row("list-1m", Api.OBJECTS, Operation.LIST_ALL, 64, 1, by_default=False, fixed_set=HUGE_SET, least_seconds=3),
)
