"""Compares the costs of `fsck --quick` and `rm -r` in stores that run at the same time, because the machine's speed changes between two runs."""

import contextlib
import json
import signal
from collections.abc import Iterator

from .steps import Steps
from .stores import LARGE

# The servers compile their code in these first requests.
WARM_TURNS = 4
# The share of the smallest store that is deleted in each store.
SHARE = 0.9


@contextlib.contextmanager
def running(all_steps: list[Steps]) -> Iterator[None]:
    with contextlib.ExitStack() as stops:
        for steps in all_steps:
            stops.callback(steps.store.stop, signal.SIGTERM)
            steps.store.start()
            steps.await_health()
        yield


def check_by_turns(all_steps: list[Steps]) -> None:
    """Checks each store twice, in opposite orders. No puts run beside it: in a cluster, their cost would hide that of the check."""
    used = dict.fromkeys(all_steps, 0.0)
    with running(all_steps):
        for steps in (*all_steps, *reversed(all_steps)):
            before = steps.store.work().cpu_seconds
            steps.store.run("fsck", "--quick", LARGE)
            used[steps] += steps.store.work().cpu_seconds - before
        for steps, seconds in used.items():
            steps.note("fsck --quick by turns: CPU for each file, µs", 1e6 * seconds / (2 * steps.count_files()))


def delete_by_turns(all_steps: list[Steps]) -> None:
    """Sends the requests of `rm -r` to each store in turn. The cost includes all background work, but the run ends before the grace."""
    with running(all_steps):
        for steps in all_steps:
            # A whole deletion reads each table from the disk once. A sample would pay for all tables with a tenth of the files.
            for table in steps.store.files("*.sst"):
                with contextlib.suppress(FileNotFoundError):
                    table.read_bytes()
        cursors = dict.fromkeys(all_steps, "start")

        def take_turns() -> int:
            for steps, cursor in cursors.items():
                answer, cursors[steps] = steps.store.delete_part(cursor)
            return int(json.loads(answer)["deleted"])

        for _ in range(WARM_TURNS):
            take_turns()
        wanted, deleted = SHARE * min(steps.count_files() for steps in all_steps), 0
        before = [steps.store.work().cpu_seconds for steps in all_steps]
        while deleted < wanted:
            deleted += take_turns()
        for steps, earlier in zip(all_steps, before, strict=True):
            steps.note("rm -r: CPU for each file, µs", 1e6 * (steps.store.work().cpu_seconds - earlier) / deleted)
