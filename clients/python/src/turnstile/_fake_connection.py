"""One connection or scope of the fake: its charges, its turns, and its deferred requests.

All times are in nanoseconds. Must not: read a clock.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import TypeVar

from ._check import NANOS, to_nanos
from ._fake_calendar import LONGEST_NANOS, Calendar
from ._fake_holds import NEVER, Place
from ._messages import to_limit
from .connection import Headroom, RateLimit, lease_of
from .errors import AlreadyGranted, CostOverLimit, InvalidInput, RequestIdReused
from .v1 import throttle_pb2 as v1

_MAX_HOLD_NANOS = 5 * NANOS
"""The longest time for which a due ticket keeps its room."""

_MAX_OVERDUE_NANOS = 3600 * NANOS
_NO_HEADROOM = Headroom()

T = TypeVar("T")


@dataclass(slots=True, eq=False)
class Charge:
    """What a request counts against the limits."""

    at: int
    until: int
    """When the charge has left the windows of all limits of its request."""
    units: int
    tokens: int
    input_tokens: int
    output_tokens: int
    niceness: int = 0
    request_id: str = ""
    arguments: object = None
    """What a retry with the same request id must repeat."""
    places: int = 0
    """The number of calls in flight that it stands for."""
    place: Place | None = None
    """Its hold, once it is granted."""

    @property
    def free_at(self) -> int:
        """When its places are free."""
        if not self.places:
            return 0
        return NEVER if self.place is None else self.place.free_at

    def counts_after(self, at: int) -> bool:
        """Whether any limit may still count it."""
        return self.until > at or self.free_at > at

    def leaves_at(self, limit: RateLimit, calendar: Calendar) -> int:
        """When this limit no longer counts it."""
        if limit.max_concurrent is not None:
            return self.free_at
        if limit.per is None:
            return self.at + to_nanos(limit.window_seconds)
        return NEVER if self.at >= NEVER else calendar.end_of_period(limit, limit.per, self.at)

    def of(self, limit: RateLimit) -> int:
        """The amount that this limit counts."""
        if limit.max_concurrent is not None:
            return self.places
        amount: int = getattr(self, limit.dimension)
        return amount

    def moved_to(self, at: int) -> Charge:
        """The same charge at another time."""
        return replace(self, at=at, until=at + self.until - self.at)


@dataclass(frozen=True, slots=True)
class Request:
    """A request as one connection or scope counts it, and its place in the queue."""

    limits: tuple[RateLimit, ...]
    charge: Charge
    arrival: int
    calendar: Calendar
    tenant: str | None = None
    weight: int = 1

    def check_cost(self, scope: str | None) -> None:
        """Raises :class:`~turnstile.CostOverLimit` if no wait is long enough."""
        for limit in self.limits:
            amount, reserve = self.charge.of(limit), _headroom(limit, self.charge).reserve
            if amount > (room := _count_of(limit) - reserve):
                less = f" less its reserve of {reserve}" if reserve else ""
                less += f" in the scope {scope!r}" if scope else ""
                cost_field = "scopes" if scope else "cost"
                raise CostOverLimit(
                    cost_field if limit.dimension == "units" else limit.dimension,
                    f"is {amount}: must be at most {room}, the count of the limit{less}",
                )


@dataclass(slots=True)
class _Turns:
    """The turns of the tenants of one niceness. Time counts in units over weight."""

    now: float = 0
    ends: dict[str | None, float] = field(default_factory=dict)
    """When the last turn of each tenant ends."""

    def add(self, request: Request, ends: dict[str | None, float]) -> float:
        """Adds the turn of a request to ``ends``, and returns its start."""
        # An idle tenant saves no credit.
        start = max(self.now, ends.get(request.tenant, self.ends.get(request.tenant, 0)))
        ends[request.tenant] = start + request.charge.units / request.weight
        return start


@dataclass(frozen=True, slots=True)
class _Ticket:
    request: Request
    due_at: int
    held_until: int
    """Until when its room is kept."""
    absent_from: FakeConnection


@dataclass(slots=True, eq=False)
class FakeConnection:
    """The state of one connection, or of one of its scopes."""

    scope: str | None = None
    keeps_due_room: bool = True
    """A connection with scoped requests keeps no room for the holders of tickets."""
    charges: list[Charge] = field(default_factory=list)
    paused_until: int = 0
    _issued: dict[str, _Ticket] = field(default_factory=dict)
    _absent: dict[int, _Ticket] = field(default_factory=dict)
    """The tickets whose holders have not returned, by arrival."""
    _turns: dict[int, _Turns] = field(default_factory=dict)
    """By niceness."""

    def check_id(self, charge: Charge, now: int) -> None:
        """Raises the error of a node if a request with this id got a slot within its window."""
        for past in self.charges:
            if past.request_id == charge.request_id and past.counts_after(now):
                if past.arguments == charge.arguments:
                    raise AlreadyGranted("a request with this id was already granted")
                raise RequestIdReused("the request id was used before with other arguments")

    def defer(self, request: Request, due_at: int, ticket: str, blocker: FakeConnection) -> None:
        """Keeps the place of a request at what blocks it, for the holder of this ticket."""
        holds = (span_of(limit) // 20 for limit in request.limits)
        kept = _Ticket(request, due_at, due_at + min([_MAX_HOLD_NANOS, *holds]), blocker)
        self._issued[ticket] = blocker._absent[request.arrival] = kept

    def redeem(self, ticket: str, now: int) -> int:
        """Returns the arrival that a ticket stands for.

        Raises :class:`~turnstile.InvalidInput` if the ticket is not valid.
        """
        kept = self._issued.get(ticket)
        remedy = "send the request without it"
        if kept is None:
            raise InvalidInput("ticket", f"is damaged, or is for another connection: {remedy}")
        if now > kept.due_at + _MAX_OVERDUE_NANOS:
            raise InvalidInput("ticket", f"is more than an hour overdue: {remedy}")
        kept.absent_from._absent.pop(kept.request.arrival, None)
        return kept.request.arrival

    def start_of(self, request: Request, now: int) -> int:
        """When a request that waits gets its slot. It passes absent holders unless they are due."""
        ahead = self._ahead_of(request, now) if self.keeps_due_room else []
        start = self.room_at(self.charges, request, now)
        while due := [kept for kept in ahead if kept.due_at <= start < kept.held_until]:
            held = [kept.request.charge.moved_to(start) for kept in due]
            after_them = self.room_at(self.charges + held, request, start)
            if after_them == start:
                break
            start = min(after_them, *(kept.held_until for kept in due))
        return start

    def turn_of(self, request: Request, now: int) -> int:
        """When a request gets its slot if all holders ahead of it return in time."""
        charges, at = self.charges, now
        for kept in self._ahead_of(request, now):
            at = self.room_at(charges, kept.request, at)
            charges = [past for past in charges if past.counts_after(at)]
            charges.append(kept.request.charge.moved_to(at))
        return self.room_at(charges, request, at)

    def blocker(self, request: Request, now: int) -> v1.Blocker:
        """What blocks a request here. Its limit is the last to have room."""
        times = {it: _limit_room_at(self.charges, request, it, now) for it in request.limits}
        limit = max((it for it in times if times[it] > now), key=times.__getitem__, default=None)
        return v1.Blocker(
            limit=None if limit is None else to_limit(limit),
            is_paused=self.paused_until > now,
            scope=self.scope,
        )

    def in_order(self, line: Iterable[tuple[Request, T]]) -> list[tuple[Request, T]]:
        """Sorts requests by niceness, by the turns of their tenants, and by arrival."""
        ends: dict[int, dict[str | None, float]] = {}

        def place(entry: tuple[Request, T]) -> tuple[int, float, int]:
            request, niceness = entry[0], entry[0].charge.niceness
            turns = self._turns.get(niceness) or _Turns()
            return niceness, turns.add(request, ends.setdefault(niceness, {})), request.arrival

        return sorted(sorted(line, key=lambda entry: entry[0].arrival), key=place)

    def grant(self, request: Request, now: int) -> Charge:
        """Charges a request, and counts the turn of its tenant."""
        turns = self._turns.setdefault(request.charge.niceness, _Turns())
        turns.now = turns.add(request, turns.ends)
        self.charges[:] = [past for past in self.charges if past.counts_after(now)]
        self.charges.append(request.charge.moved_to(now))
        return self.charges[-1]

    def _ahead_of(self, request: Request, now: int) -> list[_Ticket]:
        self._absent = {key: kept for key, kept in self._absent.items() if kept.held_until > now}
        others = [(kept.request, kept) for kept in self._absent.values()]
        line: list[tuple[Request, _Ticket | None]] = [(request, None), *others]
        tickets = [kept for _, kept in self.in_order(line)]
        return list(filter(None, tickets[: tickets.index(None)]))

    def room_at(self, charges: Sequence[Charge], request: Request, now: int) -> int:
        """The first time from ``now`` without a pause at which a request fits beside charges."""
        times = (_limit_room_at(charges, request, limit, now) for limit in request.limits)
        return max(now, self.paused_until, *times)


def span_of(limit: RateLimit) -> int:
    """The window of a limit, its longest period, or its lease."""
    if limit.per is not None:
        return LONGEST_NANOS[limit.per]
    return to_nanos(limit.window_seconds or lease_of(limit))


def _count_of(limit: RateLimit) -> int:
    return limit.max_concurrent or limit.request_count


def _headroom(limit: RateLimit, charge: Charge) -> Headroom:
    """The headroom that applies to a charge. An urgent one has none."""
    headroom = limit.headroom or _NO_HEADROOM
    return headroom if charge.niceness > headroom.up_to_niceness else _NO_HEADROOM


def _limit_room_at(charges: Sequence[Charge], request: Request, limit: RateLimit, now: int) -> int:
    """The first time from ``now`` at which the limit has room."""
    headroom = _headroom(limit, request.charge)
    ends = ((past.leaves_at(limit, request.calendar), past) for past in charges)
    # A charge that is exactly one window old no longer counts.
    live = sorted((entry for entry in ends if entry[0] > now), key=lambda entry: entry[0])
    needed = sum(past.of(limit) for _, past in live) + request.charge.of(limit) + headroom.reserve
    at = now
    for leaves_at, past in live:
        if needed <= _count_of(limit):
            break
        needed, at = needed - past.of(limit), leaves_at
    return max(at, _paced_at(live, limit, headroom)) if headroom.pace else at


def _paced_at(live: Sequence[tuple[int, Charge]], limit: RateLimit, headroom: Headroom) -> int:
    """When the pauses after paced charges end. A quota spreads what is left over the time left."""
    at, left = 0, limit.request_count - headroom.reserve
    for leaves_at, past in live:
        if _headroom(limit, past).pace:
            amount = past.of(limit)
            count = limit.request_count if limit.per is None else max(left, amount, 1)
            at = max(at, past.at + amount * (leaves_at - past.at) // count)
        left -= past.of(limit)
    return at
