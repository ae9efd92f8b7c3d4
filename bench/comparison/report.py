"""The results of a run as Markdown. All ratios divide the first store's figure by another store's."""

import math
import os
from collections.abc import Callable, Iterator
from operator import attrgetter
from statistics import median
from typing import NamedTuple

from .moorage import ObjectsAndKeys
from .plot import draw
from .rows import MIB, Row, size_text
from .schedule import WARM, Plan, Results
from .store import Store
from .turn import Turn

Figure = Callable[[Turn], float]
RATE: Figure = attrgetter("rate")
P99: Figure = attrgetter("p99_ms")
CPU: Figure = attrgetter("cpu_ms")
CLIENT_CPU: Figure = attrgetter("client_cpu_ms")
FAILED = "failed"


class Pair(NamedTuple):
    """The turns of a Moorage in a row, and those with which a ranking compares them."""

    row: Row
    store: Store
    other_name: str
    ours: list[Turn]
    theirs: list[Turn]

    def ratio(self) -> float:
        return median(_ratios(self.ours, self.theirs, RATE))


class Report:
    def __init__(self, plan: Plan, stores: list[Store], results: Results) -> None:
        self._plan = plan
        self._stores = stores
        self._results = results

    def markdown(self, by_process: bool, seed: int | None) -> str:
        """With the seed of a map, the text ends with the map's rankings."""
        first, *others = (store.name for store in self._stores)
        cores, plan = len(os.sched_getaffinity(0)), self._plan
        memories = ["memory then", "after the rows", *([f"{plan.idle_seconds:g} s later"] if plan.idle_seconds else [])]
        longer = "".join(f", {row.least_seconds:g} s for {row.name}" for row in plan.rows if row.least_seconds > plan.seconds)
        cold = "Cold is the first turn" if all(len(starts) == 1 for starts in self._results.starts.values()) else "Each turn follows a new start"
        warm = f"; warm is the median of {plan.turns}" if WARM in plan.phases else ""
        parts = [
            f"{cores} cores; {'HTTPS' if self._stores[0].https else 'plain HTTP'}; turns of {plan.seconds:g} s{longer}. {cold}{warm}.",
            _table(["store", "version", "ready after", *memories, "what it does"], self._descriptions()),
        ]
        if others:
            parts += [
                f"The rate of {first} as a multiple of each store's, and in brackets its CPU per operation likewise:",
                _table(["row", "", f"{first}, ops/s", *others], self._summary()),
            ]
        figures = ["ops/s", "MiB/s", "p99, ms", "CPU, ms", "CPU of the client, ms", "cache hits"]
        ratios = ["rate ratio (range)", "p99 ratio", "CPU ratio"]
        parts.append(_table(["row", "", "store", *figures, *ratios], self._details()))
        if by_process:
            parts.append(_table(["row", "", "store", "process", "CPU, ms"], self._processes()))
        if seed is not None:
            parts += self._ranking("Each interface beside Moorage's own S3", "S3", self._beside_s3())
            parts += self._ranking(f"Each row beside the better peer, with the seed {seed}", "peer", self._beside_peers())
        if self._results.failures:
            parts += ["**The run has failed:**", "\n".join(f"- {failure}" for failure in self._results.failures)]
        return "\n\n".join(parts)

    def plot(self) -> str:
        """Returns the ratios of rates in the last phase, as SVG."""
        first, *others = (store.name for store in self._stores)
        ratios = {}
        for _, (title, phase), (ours, *theirs) in self._lines():
            if phase == self._plan.phases[-1]:
                rounds = {name: _ratios(ours, turns, RATE) for name, turns in zip(others, theirs, strict=True)}
                ratios[title] = {name: median(rates) for name, rates in rounds.items() if rates}
        return draw(first, ratios)

    def _descriptions(self) -> Iterator[list[str]]:
        for store, starts in self._results.starts.items():
            start = starts[-1]
            sizes = [start.resident_bytes, self._results.bytes_after_rows.get(store)]
            if self._plan.idle_seconds:
                sizes.append(self._results.bytes_after_idle.get(store))
            memories = [size_text(size) if size else "" for size in sizes]
            yield [store.name, start.version, ", ".join(f"{each.seconds:.1f} s" for each in starts), *memories, store.durability]

    def _ranking(self, title: str, other: str, pairs: Iterator[Pair]) -> list[str]:
        lines = []
        for row, store, name, ours, theirs in sorted(pairs, key=Pair.ratio):
            rate, _, cpu = _comparison(ours, theirs)
            rates = [_median(ours, RATE), name, _median(theirs, RATE)]
            lines.append([rate, f"`{row.name}`", row.title(self._plan.amounts), store.name, *rates, cpu, _hits(ours)])
        head = ["rate ratio (range)", "name", "row", "store", "ops/s", other, "its ops/s", "CPU ratio", "cache hits"]
        return [f"{title}, worst first:", _table(head, iter(lines))] if lines else []

    def _successes(self) -> dict[tuple[Row, Store], list[Turn]]:
        """Returns the turns of the last phase, for each row and store without a failure."""
        last = self._plan.phases[-1]
        return {(row, store): turns for (phase, row, store), turns in self._results.turns.items() if phase == last and not _has_failed(turns)}

    def _beside_s3(self) -> Iterator[Pair]:
        successes = self._successes()
        for (row, store), ours in successes.items():
            for base in filter(row.is_divided_by, self._plan.rows):
                if (base, store) in successes:
                    yield Pair(row, store, f"`{base.name}`", ours, successes[base, store])

    def _beside_peers(self) -> Iterator[Pair]:
        successes = self._successes()
        for (row, store), ours in successes.items():
            if isinstance(store, ObjectsAndKeys):
                peers = [peer for peer in self._stores if peer.topology is store.topology and not isinstance(peer, ObjectsAndKeys)]
                pairs = [Pair(row, store, peer.name, ours, successes[row, peer]) for peer in peers if (row, peer) in successes]
                yield from sorted(pairs, key=Pair.ratio)[:1]

    def _lines(self) -> Iterator[tuple[Row, list[str], list[list[Turn]]]]:
        """Yields each row in each phase, with the cells that name them and the turns of each store."""
        for phase in self._plan.phases:
            for row in self._plan.rows:
                turns = [self._results.turns.get((phase, row, store), []) for store in self._stores]
                if any(turns):
                    yield row, [row.title(self._plan.amounts), phase], turns

    def _summary(self) -> Iterator[list[str]]:
        for _, names, (ours, *others) in self._lines():
            cells = [FAILED if _has_failed(ours) else _median(ours, RATE)]
            for theirs in others:
                rate, cpu = _ratios(ours, theirs, RATE), _ratios(ours, theirs, CPU)
                cell = f"**{_middle(rate)}** ({_middle(cpu)})" if rate else ""
                cells.append(FAILED if _has_failed(theirs) else cell)
            yield names + cells

    def _details(self) -> Iterator[list[str]]:
        for row, names, all_turns in self._lines():
            for store, turns in zip(self._stores, all_turns, strict=True):
                if _has_failed(turns):
                    yield [*names, store.name, FAILED]
                elif turns:
                    ours = [] if store is self._stores[0] else all_turns[0]
                    yield [*names, store.name, *_figures(row, turns), *_comparison(ours, turns)]

    def _processes(self) -> Iterator[list[str]]:
        for _, names, all_turns in self._lines():
            for store, turns in zip(self._stores, all_turns, strict=True):
                if turns and not _has_failed(turns):
                    for process in store.pids:
                        each = [1000 * turn.cpu_seconds[process] / turn.sent for turn in turns]
                        yield [*names, store.name, process, _middle(each)]


def _figures(row: Row, turns: list[Turn]) -> list[str]:
    throughput = _middle([turn.rate * row.bytes_per_operation() / MIB for turn in turns]) if row.size >= MIB else ""
    return [_median(turns, RATE), throughput, *(_median(turns, figure) for figure in (P99, CPU, CLIENT_CPU)), _hits(turns)]


def _hits(turns: list[Turn]) -> str:
    shares = [turn.hit_share for turn in turns if turn.hit_share is not None]
    return f"{median(shares):.1%}" if shares else ""


def _comparison(ours: list[Turn], theirs: list[Turn]) -> list[str]:
    rates = _ratios(ours, theirs, RATE)
    spread = f" ({_number(min(rates))} to {_number(max(rates))})" if len(rates) > 1 else ""
    return [_middle(rates) + spread, _middle(_ratios(ours, theirs, P99)), _middle(_ratios(ours, theirs, CPU))]


def _has_failed(turns: list[Turn]) -> bool:
    return any(turn.failure for turn in turns)


def _ratios(ours: list[Turn], theirs: list[Turn], figure: Figure) -> list[float]:
    """Returns one ratio for each round, because the turns of a round are only seconds apart."""
    if _has_failed(ours + theirs):
        return []
    return [figure(our) / figure(their) for our, their in zip(ours, theirs, strict=False) if figure(their)]


def _median(turns: list[Turn], figure: Figure) -> str:
    return _middle([figure(turn) for turn in turns])


def _middle(values: list[float]) -> str:
    return _number(median(values)) if values else ""


def _number(value: float) -> str:
    """Keeps three digits from 1 upwards, and two below."""
    if value <= 0:
        return "0"
    decimals = (2 if value >= 1 else 1) - math.floor(math.log10(value))
    return f"{value:,.{max(0, decimals)}f}"


def _table(head: list[str], lines: Iterator[list[str]]) -> str:
    padded = [line + [""] * (len(head) - len(line)) for line in (head, *lines)]
    texts = ["| " + " | ".join(line) + " |" for line in padded]
    return "\n".join([texts[0], "|---" * len(head) + "|", *texts[1:]])
