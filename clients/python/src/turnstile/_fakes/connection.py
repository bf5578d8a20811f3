"""One connection or scope of the fake: its charges, its turns, and its deferred requests.

All times are in nanoseconds. Must not: read a clock.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TypeVar

from .._check import to_nanos
from .._wire.messages import to_limit
from ..connection import Headroom, RateLimit, highest_count, lease_of
from ..errors import AlreadyGranted, CostOverLimit, RequestIdReused
from ..v1 import throttle_pb2 as v1
from .budget import Budget
from .calendar import LONGEST_NANOS, Calendar
from .holds import NEVER, Place
from .turns import Turns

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
    corrects: Charge | None = None
    """If it corrects an earlier charge: the unused part of that. Its own amounts are the excess."""
    grant_number: int = NEVER
    """That of its grant. A charge that is only expected comes after all grants."""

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
    budgets: Mapping[RateLimit, Budget] = field(default_factory=dict)
    """Those of the connection or scope. They change while the request waits."""

    @property
    def step(self) -> int:
        """The length of its turn."""
        return (self.charge.units << 32) // self.weight

    @property
    def shares_turns_by(self) -> tuple[int, str | None]:
        """Its niceness and its tenant."""
        return self.charge.niceness, self.tenant

    def count_of(self, limit: RateLimit) -> int:
        """The count that is in force."""
        if (budget := self.budgets.get(limit)) is not None:
            return min(budget.size, highest_count(limit))
        return limit.max_concurrent or limit.request_count

    def reserve_of(self, limit: RateLimit) -> int:
        """The room that it must leave. A count that a reading has lowered still admits a unit."""
        return min(_headroom(limit, self.charge).reserve, self.count_of(limit) - 1)

    def check_cost(self, scope: str | None) -> None:
        """Raises :class:`~turnstile.CostOverLimit` if no wait is long enough."""
        for limit in self.limits:
            amount, reserve = self.charge.of(limit), _headroom(limit, self.charge).reserve
            if amount > (room := highest_count(limit) - reserve):
                less = f" less its reserve of {reserve}" if reserve else ""
                less += f" in the scope {scope!r}" if scope else ""
                cost_field = "scopes" if scope else "cost"
                count = "count" if limit.follow is None else "highest count"
                raise CostOverLimit(
                    cost_field if limit.dimension == "units" else limit.dimension,
                    f"is {amount}: must be at most {room}, the {count} of the limit{less}",
                )


@dataclass(frozen=True, slots=True)
class Absent:
    """A request whose caller is away with a ticket."""

    request: Request
    expected: range
    """When its room is kept."""
    waits_here: bool
    """Whether it was deferred because of this scope or connection."""


@dataclass(slots=True, eq=False)
class FakeConnection:
    """The state of one connection, or of one of its scopes."""

    scope: str | None = None
    charges: list[Charge] = field(default_factory=list)
    paused_until: int = 0
    absent: dict[object, Absent] = field(default_factory=dict)
    """By their holders."""
    budgets: dict[RateLimit, Budget] = field(default_factory=dict)
    """Those of the following limits that have had a reading."""
    _turns: dict[int, Turns] = field(default_factory=dict)
    """By niceness."""

    def check_id(self, charge: Charge, now: int) -> None:
        """Raises the error of a node if a request with this id got a slot within its window."""
        for past in self.charges:
            if past.request_id == charge.request_id and past.counts_after(now):
                if past.arguments == charge.arguments:
                    raise AlreadyGranted("a request with this id was already granted")
                raise RequestIdReused("the request id was used before with other arguments")

    def turns_of(self, request: Request) -> Turns:
        """The turns at the niceness of a request."""
        niceness = request.charge.niceness
        return self._turns.get(niceness) or self._turns.setdefault(niceness, Turns())

    def start_of(self, request: Request, now: int) -> int:
        """When a request that waits gets its slot. It passes absent holders unless they are due."""
        ahead = self._ahead_of(request, now)
        start = self.room_at(self.charges, request, now)
        while due := [kept for kept in ahead if start in kept.expected]:
            held = [kept.request.charge.moved_to(start) for kept in due]
            after_them = self.room_at(self.charges + held, request, start)
            if after_them == start:
                break
            start = min(after_them, *(kept.expected.stop for kept in due))
        return start

    def turn_of(self, request: Request, now: int) -> int:
        """When a request gets its slot if all holders ahead of it return in time."""
        charges, at = self.charges, now
        for kept in (it for it in self._ahead_of(request, now) if it.waits_here):
            at = self.room_at(charges, kept.request, at)
            charges = [past for past in charges if past.counts_after(at)]
            charges.append(kept.request.charge.moved_to(at))
        return self.room_at(charges, request, at)

    def blocker(self, request: Request, now: int) -> v1.Blocker:
        """What blocks a request here. Its limit is the last to have room."""
        times = {it: _room_at(self.charges, request, it, now) for it in request.limits}
        limit = max((it for it in times if times[it] > now), key=times.__getitem__, default=None)
        return v1.Blocker(
            limit=None if limit is None else to_limit(limit),
            is_paused=self.paused_until > now,
            scope=self.scope,
        )

    def in_order(self, line: Iterable[tuple[Request, T]]) -> list[tuple[Request, T]]:
        """Sorts requests by niceness, by the turns of their tenants, and by arrival."""
        steps: dict[tuple[int, str | None], int] = {}

        def place(entry: tuple[Request, T]) -> tuple[int, int, int]:
            request = entry[0]
            tenant = self.turns_of(request).tenants[request.tenant]
            ahead = steps.get(request.shares_turns_by, 0)
            steps[request.shares_turns_by] = ahead + request.step
            turn = tenant.next + ahead if ahead else tenant.oldest
            return request.charge.niceness, turn, request.arrival

        return sorted(sorted(line, key=lambda entry: entry[0].arrival), key=place)

    def grant(self, request: Request, now: int) -> Charge:
        """Charges a request."""
        self.charges[:] = [past for past in self.charges if past.counts_after(now)]
        self.charges.append(request.charge.moved_to(now))
        return self.charges[-1]

    def _ahead_of(self, request: Request, now: int) -> list[Absent]:
        others = [(kept.request, kept) for kept in self.absent.values() if kept.expected.stop > now]
        line: list[tuple[Request, Absent | None]] = [(request, None), *others]
        tickets = [kept for _, kept in self.in_order(line)]
        return list(filter(None, tickets[: tickets.index(None)]))

    def room_at(self, charges: Sequence[Charge], request: Request, now: int) -> int:
        """The first time from ``now`` without a pause at which a request fits beside charges."""
        times = (_room_at(charges, request, limit, now) for limit in request.limits)
        return max(now, self.paused_until, *times)


def span_of(limit: RateLimit) -> int:
    """The window of a limit, its longest period, or its lease."""
    if limit.per is not None:
        return LONGEST_NANOS[limit.per]
    return to_nanos(limit.window_seconds or lease_of(limit))


def _headroom(limit: RateLimit, charge: Charge) -> Headroom:
    """The headroom that applies to a charge. An urgent one has none."""
    headroom = limit.headroom or _NO_HEADROOM
    return headroom if charge.niceness > headroom.up_to_niceness else _NO_HEADROOM


def _room_at(charges: Sequence[Charge], request: Request, limit: RateLimit, now: int) -> int:
    return max(room_at(charges, request, limit, now) for room_at in (limit_room_at, pace_room_at))


def _live(
    charges: Sequence[Charge], limit: RateLimit, calendar: Calendar, now: int
) -> list[tuple[int, Charge]]:
    """The charges that a limit counts, each with its end, in the order of their ends."""
    ends = ((past.leaves_at(limit, calendar), past) for past in charges)
    # A charge that is exactly one window old no longer counts.
    return sorted((entry for entry in ends if entry[0] > now), key=lambda entry: entry[0])


def limit_room_at(charges: Sequence[Charge], request: Request, limit: RateLimit, now: int) -> int:
    """The first time from ``now`` at which the limit has room, whatever its pace."""
    live, count = _live(charges, limit, request.calendar, now), request.count_of(limit)
    own = request.charge.of(limit) + request.reserve_of(limit)
    at, needed = now, own + sum(past.of(limit) for _, past in live)
    for leaves_at, past in live:
        if needed <= count:
            break
        needed, at = needed - past.of(limit), leaves_at
    if (budget := request.budgets.get(limit)) is None:
        return at
    later = ((it.at, it.of(limit)) for it in charges if it.grant_number > budget.grant_number)
    return budget.room_at(later, own, at)


def pace_room_at(charges: Sequence[Charge], request: Request, limit: RateLimit, now: int) -> int:
    """When the pauses after paced charges end. A quota spreads what is left over the time left."""
    headroom = _headroom(limit, request.charge)
    if not headroom.pace:
        return now
    at, last_at, left = 0, 0, request.count_of(limit) - request.reserve_of(limit)
    for leaves_at, past in _live(charges, limit, request.calendar, now):
        amount, span, unused = past.of(limit), leaves_at - past.at, past.corrects
        count = request.count_of(limit) if limit.per is None else max(left, amount, 1)
        left -= amount
        if not _headroom(limit, past).pace:
            continue
        if unused is None:
            at, last_at = max(at, past.at + amount * span // count), past.at
            continue
        # The pause after the last charge is shorter already, because that charge is smaller.
        is_refunded = unused.at < last_at and past.at < unused.leaves_at(limit, request.calendar)
        at = max(at, past.at) + (amount - is_refunded * unused.of(limit)) * span // count
    return max(at, now)
