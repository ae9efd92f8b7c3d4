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


class Api(Enum):
    OBJECTS = "objects"
    KEYS = "keys"


class Operation(Enum):
    PUT = "PUT"
    GET = "GET"
    LIST = "list"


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

    def entries(self, amounts: Amounts) -> int:
        """Returns how many entries a turn writes at most, or how many it reads in a cycle."""
        if self.operation is Operation.PUT:
            return max(1, min(MAX_PUTS_PER_TURN, amounts.per_turn // self.size))
        if self.operation is Operation.LIST:
            return MAX_SMALL_SET
        if self.large_set:
            return max(1, amounts.large_set // self.size)
        return max(1, min(MAX_SMALL_SET, amounts.small_set // self.size))

    def numbers(self, amounts: Amounts) -> range:
        """Returns the entries of the working set. A large set begins after the small one, which a cache may hold."""
        first = replace(self, large_set=False).entries(amounts) if self.large_set else 0
        return range(first, first + self.entries(amounts))

    def title(self, amounts: Amounts) -> str:
        if self.operation is Operation.LIST:
            return f"list {MAX_SMALL_SET} objects × {self.clients}"
        noun = "key of " if self.api is Api.KEYS else ""
        title = f"{self.operation.value} {noun}{size_text(self.size)} × {self.clients}"
        if self.operation is Operation.GET:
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
)
