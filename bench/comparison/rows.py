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
RANGE_BYTES = 4 * KIB
# A listing of folders has this many, each with this many objects.
FOLDERS, OBJECTS_PER_FOLDER = 100, 10


class Api(Enum):
    """The way by which a row reaches its entries."""

    OBJECTS = "objects"
    KEYS = "keys"
    # S3, in a bucket with versioning or with SSE-S3 as its default.
    VERSIONED = "versioned"
    ENCRYPTED = "encrypted"
    # As OBJECTS, but only for Moorage. The rows of the following ways are divided by those of this one.
    S3 = "s3"
    REST = "rest"
    JAVA = "java"
    PYTHON = "python"
    COMMAND = "command"
    MOUNT = "mount"

    @property
    def bucket(self) -> str:
        return self.value if self in (Api.VERSIONED, Api.ENCRYPTED, Api.MOUNT) else "bench"

    @property
    def has_own_client(self) -> bool:
        return self in (Api.JAVA, Api.PYTHON, Api.COMMAND, Api.MOUNT)


TITLES = {
    Api.VERSIONED: "versioned",
    Api.ENCRYPTED: "encrypted",
    Api.S3: "S3",
    Api.REST: "REST",
    Api.JAVA: "Java client",
    Api.PYTHON: "Python client",
    Api.COMMAND: "command",
    Api.MOUNT: "mount",
}


class Operation(Enum):
    PUT = "PUT"
    GET = "GET"
    LIST = "list"
    LIST_ALL = "list-all"
    MIXED = "mixed"
    RANGE = "range"
    # These two listings have a delimiter.
    LIST_FILES = "list-files"
    LIST_FOLDERS = "list-folders"
    # A GET on a new connection.
    CONNECT = "connect"
    COPY = "copy"
    DELETE = "delete"
    MULTIPART = "multipart"


LISTINGS = (Operation.LIST, Operation.LIST_FILES, Operation.LIST_FOLDERS)
S3LOADS = (Operation.LIST_ALL, Operation.MIXED, Operation.CONNECT, Operation.COPY, Operation.DELETE, Operation.MULTIPART)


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
    # Rows with the same tag and size share their entries.
    tag: str = ""

    @property
    def folder(self) -> str:
        return f"{self.tag}{self.size}"

    def key(self, number: int) -> str:
        middle = f"{number // OBJECTS_PER_FOLDER:04}/" if self.operation is Operation.LIST_FOLDERS else ""
        return f"{self.folder}/{middle}{number:08}"

    def is_divided_by(self, other: Row) -> bool:
        """Whether this is a row of one of Moorage's other interfaces, and `other` is the same load through S3."""
        is_same_load = (self.operation, self.size) == (other.operation, other.size)
        return is_same_load and other.api is Api.S3 and (self.api is Api.REST or self.api.has_own_client)

    @property
    def needs_s3load(self) -> bool:
        return self.operation in S3LOADS

    @property
    def only_warm(self) -> bool:
        """Whether storing the working set takes longer than a store stays cold. A mixed row is run cold even so, as warp runs it."""
        return self.operation is Operation.LIST_ALL or (self.large_set and self.operation is not Operation.MIXED)

    def entries(self, amounts: Amounts) -> int:
        """Returns how many entries a turn writes at most, or how many it reads in a cycle."""
        if self.fixed_set:
            return self.fixed_set
        if self.operation in (Operation.PUT, Operation.MULTIPART):
            return self.write_limit(amounts)
        if self.operation is Operation.LIST_FOLDERS:
            return FOLDERS * OBJECTS_PER_FOLDER
        if self.operation in LISTINGS:
            return MAX_SMALL_SET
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

    def write_limit(self, amounts: Amounts) -> int:
        """Returns how many operations of a turn may write. For a mixed row, it returns how many operations the turn may have."""
        if self.operation is Operation.MIXED:
            return DECK_SIZE * self.deck_limit(amounts)
        return max(1, min(MAX_PUTS_PER_TURN, amounts.per_turn // self.size))

    def deck_limit(self, amounts: Amounts) -> int:
        """Returns how many decks a turn of a mixed row deals at most."""
        return max(MIN_DECK_LIMIT, amounts.per_turn // (PUTS_PER_DECK * self.size))

    def most_entries(self, amounts: Amounts, turns: int) -> int:
        """Returns how many entries the row writes at most. Deleted ones count, because stores free their space later."""
        if self.operation in (Operation.PUT, Operation.MULTIPART, Operation.DELETE):
            return turns * self.entries(amounts)
        if self.operation is Operation.COPY:
            return self.entries(amounts) + turns * self.write_limit(amounts)
        puts_per_turn = PUTS_PER_DECK * self.deck_limit(amounts) if self.operation is Operation.MIXED else 0
        return self.numbers(amounts).stop + turns * puts_per_turn

    def bytes_per_operation(self) -> float:
        """Returns the mean length of the content that an operation sends or receives."""
        if self.operation is Operation.RANGE:
            return RANGE_BYTES
        return self.size * ((GETS_PER_DECK + PUTS_PER_DECK) / DECK_SIZE if self.operation is Operation.MIXED else 1)

    def title(self, amounts: Amounts) -> str:
        size, entries = size_text(self.size), self.entries(amounts)
        what = {
            Operation.LIST: f"list {entries} objects",
            Operation.LIST_ALL: f"list {entries:,} objects",
            Operation.LIST_FILES: f"list {entries} objects with a delimiter",
            Operation.LIST_FOLDERS: f"list {FOLDERS} folders",
            Operation.RANGE: f"GET {size_text(RANGE_BYTES)} of {size}",
            Operation.CONNECT: f"connect and GET {size}",
            Operation.DELETE: f"delete {entries} objects at once",
        }.get(self.operation, f"{self.operation.value} {'key of ' if self.api is Api.KEYS else ''}{size}")
        title = f"{what} × {self.clients}"
        if self.operation in (Operation.LIST_ALL, Operation.DELETE):
            title += ", per object"
        if self.operation in (Operation.GET, Operation.MIXED):
            title += f", set of {size_text(entries * self.size)}"
        return f"{TITLES[self.api]}: {title}" if self.api in TITLES else title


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
    # Each of these needs a size or a tag that no other row has, because it must not share its entries.
    Row("mixed-10m", Api.OBJECTS, Operation.MIXED, 10 * MIB, 20, large_set=True, least_seconds=8),
    Row("mixed-64k", Api.OBJECTS, Operation.MIXED, 64 * KIB, 20, fixed_set=2500, least_seconds=3),
    # The set is small, so that storing it hardly warms a store up.
    Row("mixed-64k-first", Api.OBJECTS, Operation.MIXED, 64 * KIB, 20, by_default=False, fixed_set=200, tag="first-"),
    Row("list-100k", Api.OBJECTS, Operation.LIST_ALL, KIB, 4, fixed_set=100_000, least_seconds=3),
    Row("list-1m", Api.OBJECTS, Operation.LIST_ALL, 64, 1, by_default=False, fixed_set=HUGE_SET, least_seconds=3),
)
