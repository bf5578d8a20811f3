"""Decides which of the fake's waiting requests gets the next slot, by the rules of a node.

1. Requests with the same niceness, tenant and scopes are a lane. Only its oldest request competes,
   beside the holders of tickets that are due. A request with a paused scope does not compete.
2. Each limit and each pace of a scope is a gate. A request keeps room only at the gates that it has
   joined, from the longest window to the shortest. A gate lets the first requests pass that fit
   together.
3. Of the waiting requests that pass, take the first at the connection. If a gate of its scopes has
   no room for it, or others compete there, it joins the last such gate.
4. Otherwise it is granted, if the connection has room for it and for the holders before it.

All times are in nanoseconds. Must not: read a clock, or charge a request.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from .._check import to_nanos
from .._wire.pending import PendingAcquire
from ..connection import RateLimit
from .connection import Charge, FakeConnection, Request, limit_room_at, pace_room_at, span_of
from .holds import NEVER


class Gate(NamedTuple):
    """A limit of a scope, or the pace of that limit."""

    state: FakeConnection
    limit: RateLimit
    is_pace: bool

    def order(self) -> tuple[int, bool, int, str]:
        """Sorts gates by the time in which their room returns, the longest first."""
        count = self.limit.max_concurrent or self.limit.request_count
        span = span_of(self.limit) // (count if self.is_pace else 1)
        return -span, self.is_pace, count, self.state.scope or ""

    def room_at(self, charges: Sequence[Charge], request: Request, now: int) -> int:
        """The first time from ``now`` at which a request fits beside charges."""
        return (pace_room_at if self.is_pace else limit_room_at)(charges, request, self.limit, now)


@dataclass(slots=True, eq=False)
class Waiter:
    """A request that has no answer yet."""

    pending: PendingAcquire
    parts: dict[FakeConnection, Request]
    """Its scopes, and then its connection."""
    began_at: int
    joined: set[Gate] = field(default_factory=set)
    expected: range | None = None
    """While it is away with a ticket: when it is expected."""

    @property
    def arrival(self) -> int:
        """Its number in the order of arrival."""
        return self.parts[self.connection].arrival

    @property
    def lane(self) -> Hashable:
        """What the requests of its lane have in common."""
        return self.parts[self.connection].shares_turns_by, frozenset(self.parts)

    @property
    def gates(self) -> list[Gate]:
        """The gates of its scopes."""
        return [
            Gate(state, limit, is_pace)
            for state, part in self.parts.items()
            if state.scope is not None
            for limit in part.limits
            for is_pace in ((False, True) if limit.headroom and limit.headroom.pace else (False,))
        ]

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

    def arrive(self) -> None:
        """Gives its tenant turns at its scopes and its connection."""
        for state, part in self.parts.items():
            state.turns_of(part).add(part.tenant, part.step, self)

    def leave(self) -> None:
        """Undoes :meth:`arrive`, unless it is away with a ticket. It may be called again."""
        if self.expected is None:
            for state, part in self.parts.items():
                state.turns_of(part).remove(part.tenant, self)

    def count_turns(self, rivals: Iterable[tuple[FakeConnection, list[Waiter]]] = ()) -> None:
        """Counts its grant in the turns of its tenant. ``rivals`` are the competing requests."""
        with_older = {
            state
            for state, line in rivals
            if state in self.parts
            for other in line
            if other.arrival < self.arrival
            and other.parts[state].shares_turns_by == self.parts[state].shares_turns_by
        }
        for state, part in self.parts.items():
            state.turns_of(part).count(part.tenant, part.step, has_older=state in with_older)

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

    def estimates(self, now: int) -> Iterator[tuple[Waiter, int, FakeConnection]]:
        """When each request has room, and what is the last to have it.

        A request takes no room here if the caller answers it meanwhile, or if its lane is still
        blocked elsewhere at its turn.
        """
        here = _Forecast(self.state, self.charges, now)
        elsewhere: dict[Hashable, list[_Forecast]] = {}
        for waiter in self.waiters:
            lane = waiter.lane
            if lane not in elsewhere:
                others = (state for state in waiter.parts if state is not self.state)
                elsewhere[lane] = [_Forecast(state, state.charges, now) for state in others]
            starts = ((it.room_at(waiter), it) for it in [here, *elsewhere[lane]])
            start, last = max(starts, key=lambda it: it[0])
            yield waiter, start, last.state
            if not waiter.pending.answer.done():
                for forecast in [here, *elsewhere[lane]] if last is here else elsewhere[lane]:
                    forecast.add(waiter, start)


@dataclass(slots=True)
class _Forecast:
    """The charges that a scope or connection is expected to have at a later time."""

    state: FakeConnection
    charges: list[Charge]
    at: int

    def room_at(self, waiter: Waiter) -> int:
        return self.state.room_at(self.charges, waiter.parts[self.state], self.at)

    def add(self, waiter: Waiter, at: int) -> None:
        self.charges, self.at = [past for past in self.charges if past.counts_after(at)], at
        self.charges.append(waiter.parts[self.state].charge.moved_to(at))


class Line:
    """The waiting requests of one connection at one time."""

    def __init__(self, waiters: Sequence[Waiter], holders: Iterable[Waiter], now: int) -> None:
        """``holders`` are the deferred requests that are due, also those of other connections."""
        self._connection, self._now = waiters[0].connection, now
        self._holders = [it for it in holders if it.connection is self._connection]
        for holder in self._holders:
            holder.joined.update(holder.gates)
        lanes: dict[Hashable, deque[Waiter]] = defaultdict(deque)
        for waiter in sorted(waiters, key=lambda it: it.arrival):
            lane = lanes[waiter.lane]
            if lane:
                waiter.joined.clear()
            lane.append(waiter)
        self._lanes = {lane[0]: lane for lane in lanes.values()}
        """By their heads."""
        self._stopped_at: dict[Waiter, FakeConnection] = {}
        self._kept: dict[FakeConnection, dict[Waiter, None]] = {}
        """At each scope or connection, the requests that keep room against blocked ones."""
        self.changes_at = NEVER
        """After :meth:`grants`: the first time at which another request may get a slot."""

    def grants(self) -> Iterator[Waiter]:
        """The requests that get a slot now. The caller charges each before it takes the next."""
        while self._lanes:
            passing, lines = self._pass_gates()
            line = _ranked(self._connection, passing)
            first = next((it for it in line if it.expected is None), None)
            if first is None:
                return
            if _catch_up(first) or self._join_gate(first, lines):
                continue
            holders = line[: line.index(first)]
            if not self._has_room(self._connection, _kept_by(holders, self._connection), first):
                self._kept[self._connection] = dict.fromkeys(holders)
                return
            rivals = [(gate.state, others) for gate, others in lines.items()]
            first.count_turns([*rivals, (self._connection, line)])
            lane = self._lanes.pop(first)
            lane.popleft()
            if lane:
                self._lanes[lane[0]] = lane
            yield first

    def blocked(self) -> list[Blocked]:
        """After :meth:`grants`: all other requests, each where the head of its lane waits."""
        waiting: dict[FakeConnection, list[Waiter]] = defaultdict(list)
        for head, lane in self._lanes.items():
            waiting[self._stopped_at.get(head, self._connection)] += lane
        blocked = []
        for state, waiters in waiting.items():
            others = (it for it in self._kept.get(state, ()) if self._stopped_at.get(it) != state)
            kept = [charge.moved_to(self._now) for charge in _kept_by(others, state).values()]
            blocked.append(Blocked(state, state.charges + kept, _ranked(state, waiters)))
        return blocked

    def _pass_gates(self) -> tuple[list[Waiter], dict[Gate, list[Waiter]]]:
        """The competing requests that pass their gates, and the line at each gate."""
        self._stopped_at, self._kept = {}, {}
        self.changes_at = min(
            (it.expected.stop for it in self._holders if it.expected), default=NEVER
        )
        competing = [*self._lanes, *self._holders]
        lines: dict[Gate, list[Waiter]] = defaultdict(list)
        for waiter in competing:
            for state in waiter.parts:
                if state.scope is not None and state.paused_until > self._now:
                    self._stopped_at[waiter] = state
                    self.changes_at = min(self.changes_at, state.paused_until)
            for gate in waiter.joined:
                lines[gate].append(waiter)
        for gate in sorted(lines, key=Gate.order):
            state, kept = gate.state, dict[int, Charge]()
            line = _ranked(state, (it for it in lines[gate] if it not in self._stopped_at))
            lines[gate] = line
            for index, waiter in enumerate(line):
                if not self._has_room(gate, kept, waiter):
                    self._stopped_at.update(dict.fromkeys(line[index:], state))
                    self._kept.setdefault(state, {}).update(dict.fromkeys(line[:index]))
                    break
                _keep(kept, waiter.parts[state].charge)
        return [it for it in competing if it not in self._stopped_at], lines

    def _join_gate(self, waiter: Waiter, lines: dict[Gate, list[Waiter]]) -> bool:
        """Lets a request join the last gate that is in its way. Returns whether there is one."""
        for gate in sorted(waiter.gates, key=Gate.order, reverse=True):
            if gate in waiter.joined:
                continue
            if lines.get(gate) or not self._has_room(gate, {}, waiter):
                waiter.joined.add(gate)
                return True
        return False

    def _has_room(self, at: Gate | FakeConnection, kept: dict[int, Charge], waiter: Waiter) -> bool:
        """Whether a request fits beside the kept room. If not, notes when it will."""
        state = at.state if isinstance(at, Gate) else at

        def room_from(time: int) -> int:
            charges = [*state.charges, *(it.moved_to(time) for it in kept.values())]
            return at.room_at(charges, waiter.parts[state], time)

        room_at = room_from(self._now)
        if room_at == self._now:
            return True
        # Room that is kept does not return with time.
        if not kept or room_from(room_at) == room_at:
            self.changes_at = min(self.changes_at, room_at)
        return False


def line_up(waiters: Iterable[Waiter], holders: Sequence[Waiter], now: int) -> list[Line]:
    """The line of each connection that has waiting requests."""
    by_connection: dict[FakeConnection, list[Waiter]] = defaultdict(list)
    for waiter in waiters:
        by_connection[waiter.connection].append(waiter)
    return [Line(each, holders, now) for each in by_connection.values()]


def _ranked(state: FakeConnection, waiters: Iterable[Waiter]) -> list[Waiter]:
    return [waiter for _, waiter in state.in_order((it.parts[state], it) for it in waiters)]


def _catch_up(waiter: Waiter) -> bool:
    """A tenant whose turn has passed at the connection while it waited at gates gets the lead that
    it has in their scopes. Returns whether its turn has changed.
    """
    whole = waiter.parts[waiter.connection]
    leads = (gate.state.turns_of(whole).lead_of(whole.tenant) for gate in waiter.joined)
    return waiter.connection.turns_of(whole).catch_up(whole.tenant, max(leads, default=0))


def _kept_by(waiters: Iterable[Waiter], state: FakeConnection) -> dict[int, Charge]:
    kept: dict[int, Charge] = {}
    for waiter in waiters:
        _keep(kept, waiter.parts[state].charge)
    return kept


def _keep(kept: dict[int, Charge], charge: Charge) -> None:
    """Sums charges by niceness, so that the work for a line does not grow with its square."""
    if other := kept.get(charge.niceness):
        charge = replace(
            charge,
            units=charge.units + other.units,
            places=charge.places + other.places,
            tokens=charge.tokens + other.tokens,
            input_tokens=charge.input_tokens + other.input_tokens,
            output_tokens=charge.output_tokens + other.output_tokens,
        )
    kept[charge.niceness] = charge
