"""The rows of the map, which looks for the operations and sizes at which Moorage is slowest."""

import random
from collections.abc import Iterator
from dataclasses import replace

from .rows import KIB, MIB, ROWS, Api, Operation, Row

# Moorage treats content up to each of these sizes differently from longer content.
THRESHOLDS = (
    64 * KIB,  # StoreLimits.MAX_INLINE_BYTES and BLOCK_BYTES: kept in the Raft log, with one checksum
    256 * KIB,  # ReadBudget.PIECE_BYTES: read as one piece
    2 * MIB,  # BulkFrame.MAX_DATA_BYTES, and a fill of the cache: fetched with one call
    4 * MIB,  # StoreLimits.EXTENT_BYTES: one extent
    32 * MIB,  # CachedRead.MAX_STREAM_BYTES: read as one stream
    64 * MIB,  # ContentUpload.RUN_BYTES: stored in one data group
)
# A drawn size differs from its threshold by at most this share.
SPREAD = 0.2
SMALL, LARGE = 4 * KIB, 8 * MIB
# The Python client has only keys, and this is their longest value.
LARGEST_VALUE = MIB
# The default of `moorage put --jobs`.
CLIENT_THREADS = 4
# Shorter turns would leave the JVM of the client too little time to compile.
JAVA_SECONDS = 1.5
SHORT_MAP = (
    "put-1k,get-1k,put-at-64k,get-at-64k,put-above-64k,get-above-64k,put-above-4m,get-above-4m,"
    "range-above-32m,list-folders,encrypted-put-4k,connect"
)


def map_rows(seed: int) -> list[Row]:
    """Returns the rows in the order in which they run. The seed changes their sizes, and not their names."""
    sizes = _sizes(random.Random(seed))
    rows = [row for name, size in sizes.items() for row in _put_and_get(f"{{}}-{name}", Api.OBJECTS, size, _clients(size))]
    rows += [Row(f"range-{name}", Api.OBJECTS, Operation.RANGE, sizes[name], 16) for name in ("below-32m", "above-32m", "256m")]
    rows += [
        Row("multipart", Api.OBJECTS, Operation.MULTIPART, 80 * MIB, 1),
        Row("copy-4k", Api.OBJECTS, Operation.COPY, SMALL, 16),
        Row("copy-8m", Api.OBJECTS, Operation.COPY, LARGE, 2),
        Row("connect", Api.OBJECTS, Operation.CONNECT, SMALL, 16),
        Row("list-files", Api.OBJECTS, Operation.LIST_FILES, SMALL, 4),
        Row("list-folders", Api.OBJECTS, Operation.LIST_FOLDERS, KIB, 4, tag="folders-"),
        Row("delete", Api.OBJECTS, Operation.DELETE, KIB, 1, fixed_set=1000, tag="deleted-"),
    ]
    for api, size in ((Api.VERSIONED, SMALL), (Api.ENCRYPTED, SMALL), (Api.ENCRYPTED, LARGE)):
        rows += _put_and_get(_name(api, size), api, size, _clients(size))
    rows += _client_rows()
    uncached = next(row for row in ROWS if row.name == "get-1m-large")
    return [*(replace(row, tag=row.tag or f"{row.api.value}-") for row in rows), uncached]


def _sizes(draws: random.Random) -> dict[str, int]:
    sizes = {"1k": KIB, "at-64k": 64 * KIB, "256m": 256 * MIB}
    for threshold in THRESHOLDS:
        for side, sign in (("below", -1), ("above", 1)):
            sizes[f"{side}-{_short(threshold)}"] = threshold + sign * draws.randint(1, int(SPREAD * threshold))
    return dict(sorted(sizes.items(), key=lambda item: item[1]))


def _clients(size: int) -> int:
    """Returns a number of clients that the objects of one turn can keep busy."""
    return 32 if size < MIB else 4 if size <= LARGE else 1


def _client_rows() -> Iterator[Row]:
    """Yields the rows of each size and operation in succession, because each is divided by the one through S3."""
    for size in (SMALL, LARGEST_VALUE, LARGE):
        apis = [Api.S3] if size == LARGEST_VALUE else [Api.S3, Api.REST, Api.JAVA, Api.COMMAND, Api.MOUNT]
        apis += [Api.PYTHON] if size <= LARGEST_VALUE else []
        for rows in zip(*(_put_and_get(_name(api, size), api, size, CLIENT_THREADS) for api in apis), strict=True):
            for row in rows:
                if row.api is Api.COMMAND:
                    # A turn is one command, which transfers a whole directory and cannot stop early.
                    yield replace(row, tag=f"{row.name}-", fixed_set=1000 if size == SMALL else None)
                else:
                    yield replace(row, least_seconds=JAVA_SECONDS) if row.api is Api.JAVA else row


def _put_and_get(name: str, api: Api, size: int, clients: int) -> list[Row]:
    return [Row(name.format(operation.name.lower()), api, operation, size, clients) for operation in (Operation.PUT, Operation.GET)]


def _name(api: Api, size: int) -> str:
    return f"{api.value}-{{}}-{_short(size)}"


def _short(size: int) -> str:
    return f"{size // MIB}m" if size >= MIB else f"{size // KIB}k"
