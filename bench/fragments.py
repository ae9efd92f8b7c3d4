#!/usr/bin/env python3
"""Overwrites scattered blocks of a new file on a mount, and prints how long the writer waits.

docs/development/design/mounts.md has results for a file of 1 GiB.
Each write adds two extents, so the file reaches its limit after 32,768 of them unless it is compacted.
"""

import argparse
import os
import random
import time
from pathlib import Path

BLOCK = 4096
WRITES_PER_SYNC = 256


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, help="on a mount")
    parser.add_argument("--mib", type=int, default=1024, help="size of the file")
    parser.add_argument("--writes", type=int, default=80_000)
    options = parser.parse_args()
    seeded = random.Random(1)
    path = options.directory / "fragments"
    with open(path, "xb", buffering=0) as file:
        file.writelines(seeded.randbytes(1 << 20) for _ in range(options.mib))
        os.fsync(file.fileno())
        began = synced = time.monotonic()
        longest = 0.0
        for done in range(1, options.writes + 1):
            os.pwrite(file.fileno(), seeded.randbytes(BLOCK), seeded.randrange((options.mib << 20) // BLOCK) * BLOCK)
            if done % WRITES_PER_SYNC == 0:
                os.fsync(file.fileno())
                now = time.monotonic()
                longest, synced = max(longest, now - synced), now
                if done % (32 * WRITES_PER_SYNC) == 0 or options.writes - done < WRITES_PER_SYNC:
                    print(f"{done} writes in {now - began:.1f} s; at most {longest:.1f} s between two syncs", flush=True)
    path.unlink()


if __name__ == "__main__":
    main()
