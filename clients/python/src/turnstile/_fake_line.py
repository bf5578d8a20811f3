"""The way of the fake's waiting requests through their scopes to their connection.

A request passes its scopes from narrow to wide. It keeps the room of each scope that it has passed,
and holds up only the requests behind it at the first one without room.

All times are in nanoseconds. Must not: read a clock, or charge a request.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from graphlib import CycleError, TopologicalSorter
from itertools import pairwise

from ._check import NANOS, to_nanos
from ._fake_connection import Charge, FakeConnection, Request
from ._pending import PendingAcquire
from .errors import InvalidInput

_ORDER_LASTS_NANOS = 10 * NANOS


@dataclass(slots=True, eq=False)
class Waiter:
    """A request that has no answer yet."""

    pending: PendingAcquire
    parts: dict[FakeConnection, Request]
    """Its scopes from narrow to wide, and then its connection."""
    began_at: int

    @property
    def connection(self) -> FakeConnection:
        """The state of its connection."""
        return next(reversed(self.parts))

    @property
    def gives_up_at(self) -> int | None:
        """When its caller stops waiting for a place, whose time is not known."""
        it = self.pending
        waits = (0 if it.is_try else it.max_wait_seconds, it.defer_after_seconds)
        return min(
            (self.began_at + to_nanos(wait) for wait in waits if wait is not None), default=None
        )

    @property
    def deadline(self) -> int | None:
        """When its timeout has passed."""
        timeout = self.pending.timeout_seconds
        return None if timeout is None else self.began_at + to_nanos(timeout)

    @property
    def waits_until(self) -> int | None:
        """The earlier of :attr:`gives_up_at` and :attr:`deadline`."""
        return min((it for it in (self.gives_up_at, self.deadline) if it is not None), default=None)

    def start_alone(self, now: int) -> tuple[int, FakeConnection]:
        """When it gets its slot if no other request waits, and what is the last to have room."""
        starts = ((state.start_of(part, now), state) for state, part in self.parts.items())
        return max(starts, key=lambda start: start[0])


@dataclass(slots=True)
class Blocked:
    """The requests that wait at one scope or connection, in their order."""

    state: FakeConnection
    charges: list[Charge]
    """Its charges, and the room that other requests keep."""
    waiters: list[Waiter]

    def estimates(self, now: int) -> Iterator[tuple[Waiter, int]]:
        """When each request has room here. One that the caller answers meanwhile takes none."""
        charges, at = self.charges, now
        for waiter in self.waiters:
            request = waiter.parts[self.state]
            start = self.state.room_at(charges, request, at)
            yield waiter, start
            if not waiter.pending.answer.done():
                charges, at = [past for past in charges if past.counts_after(start)], start
                charges.append(request.charge.moved_to(start))


def line_up(waiters: Sequence[Waiter], now: int) -> tuple[list[Waiter], list[Blocked]]:
    """The requests that can be granted now, in their order, and the lines of all others."""
    reached: dict[FakeConnection, list[Waiter]] = defaultdict(list)
    stopped: set[Waiter] = set()
    for waiter in waiters:
        for state in waiter.parts:
            reached[state].append(waiter)
    ready, blocked = [], []
    for state in _narrow_to_wide(waiter.parts for waiter in waiters):
        line = state.in_order((it.parts[state], it) for it in reached[state] if it not in stopped)
        kept: dict[int, Charge] = {}
        for index, (request, waiter) in enumerate(line):
            charges = [*state.charges, *kept.values()]
            if state.room_at(charges, request, now) > now:
                blocked.append(Blocked(state, charges, [it for _, it in line[index:]]))
                stopped.update(blocked[-1].waiters)
                break
            niceness = request.charge.niceness
            kept[niceness] = _sum(request.charge.moved_to(now), kept.get(niceness))
            if state.scope is None:
                ready.append(waiter)
    return ready, blocked


@dataclass(slots=True)
class ScopeOrders:
    """The orders in which recent requests have listed their scopes."""

    _listed_at: dict[tuple[FakeConnection, ...], int] = field(default_factory=dict)

    def add(self, waiter: Waiter, waiting: Iterable[Waiter], now: int) -> None:
        """Raises :class:`~turnstile.InvalidInput` if the order contradicts that of others."""
        order = tuple(waiter.parts)[:-1]
        if len(order) < 2:
            return
        recent = {it: at for it, at in self._listed_at.items() if now < at + _ORDER_LASTS_NANOS}
        try:
            _narrow_to_wide([order, *recent, *(other.parts for other in waiting)])
        except CycleError:
            raise InvalidInput(
                "scopes",
                f"are {[state.scope for state in order]}, but other callers list them in another "
                "order: all must list scopes from narrow to wide",
            ) from None
        self._listed_at = {**recent, order: now}


def _narrow_to_wide(orders: Iterable[Iterable[FakeConnection]]) -> list[FakeConnection]:
    sorter: TopologicalSorter[FakeConnection] = TopologicalSorter()
    for order in dict.fromkeys(map(tuple, orders)):
        sorter.add(order[0])
        for narrower, wider in pairwise(order):
            sorter.add(wider, narrower)
    return list(sorter.static_order())


def _sum(charge: Charge, other: Charge | None) -> Charge:
    """One charge for both, so that the work for a line does not grow with its square."""
    if other is None:
        return charge
    return replace(
        charge,
        units=charge.units + other.units,
        places=charge.places + other.places,
        tokens=charge.tokens + other.tokens,
        input_tokens=charge.input_tokens + other.input_tokens,
        output_tokens=charge.output_tokens + other.output_tokens,
    )
