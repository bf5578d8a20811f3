"""A fake client for tests: it needs no nodes, and advances its clock instead of waiting.

>>> from turnstile import Connection, RateLimit
>>> fake = FakeTurnstile()
>>> slack = Connection("slack", "acme", rate_limit=RateLimit(1, 60))
>>> fake.try_throttle(slack, lambda: "called"), fake.try_throttle(slack, lambda: "called")
('called', None)
>>> fake.clock.advance(60)
>>> fake.try_throttle(slack, lambda: "called")
'called'
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone
from itertools import count
from threading import RLock

from . import _check
from ._base import time
from ._check import NANOS, to_nanos
from ._fakes.budget import Budget, reading_for
from ._fakes.calendar import Calendar, find_zone
from ._fakes.connection import Charge, FakeConnection, Request, span_of
from ._fakes.holds import NEVER, PATIENCE_SECONDS, FakeHolds, FakeLease
from ._fakes.line import Waiter
from ._fakes.nesting import FakeNesting
from ._fakes.tasks import WaitingTasks, timed_out
from ._fakes.tickets import FakeTickets
from ._holds.lease import Lease
from ._jobs.job import scoped
from ._penalty import Penalty
from ._sessions.nested_lookups import FIRST_PAUSE_SECONDS
from ._wire.messages import Grant, blocked, describe_blocker, describe_limit, to_limit
from ._wire.pending import PendingAcquire
from ._wire.report import Report
from .connection import Connection, ConnectionLike, RateLimit, all_limits
from .decorator import replace_default_client
from .errors import (
    DeadlineExceeded,
    Deferred,
    InvalidInput,
    NotNow,
    NotOpen,
    Unavailable,
    WrongType,
)
from .permit import Reconciled, Slot, TokenCount, Usage
from .throttling import AsyncThrottling, BlockingThrottling

__all__ = ["FakeTurnstile", "ManualClock", "Observation", "installed"]

_MAX_ADVANCE_SECONDS = 100 * 365 * 24 * 3600

_TOKENS = ("tokens", "input_tokens", "output_tokens")

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)

_PLACE_RETRY_NANOS = NANOS
"""When to retry a request that has found no place. The end of a call is not known."""


class ManualClock:
    """A clock that advances only by :meth:`advance`."""

    def __init__(self, starts_at: datetime = _EPOCH) -> None:
        """``starts_at`` is its first date, for calendar quotas. Default: 1 January 1970 in UTC."""
        if not isinstance(starts_at, datetime) or starts_at.utcoffset() is None:
            raise WrongType("starts_at", f"is {starts_at!r}: must be a datetime with a time zone")
        self._nanos = 0
        self._calendar = Calendar((starts_at - _EPOCH) // timedelta(microseconds=1) * 1000)
        self._listeners: list[Callable[[], None]] = []

    @property
    def date(self) -> datetime:
        """The date and time in UTC, by which the periods of calendar quotas end."""
        return _EPOCH + timedelta(microseconds=(self._calendar.origin + self._nanos) // 1000)

    @property
    def now(self) -> float:
        """Seconds since the clock was created."""
        return self._nanos / 1e9

    @property
    def nanos(self) -> int:
        """Nanoseconds since the clock was created."""
        return self._nanos

    def advance(self, seconds: float) -> None:
        """Advances the clock by 0 or more seconds."""
        nanos = to_nanos(_check.seconds("seconds", seconds, 0, _MAX_ADVANCE_SECONDS))
        self._advance_to(self._nanos + nanos)

    def _advance_to(self, nanos: int) -> None:
        if nanos > self._nanos:
            self._nanos = nanos
            for listener in self._listeners:
                listener()


@dataclass(frozen=True, slots=True)
class Observation(Report):
    """A response that was reported to the fake: its ``status``, the ``headers`` that a node would
    get, its ``readings`` and its ``max_pause``.
    """

    connection: Connection
    """The connection of the call, with its scopes."""
    request_id: str
    """The id of the call's request."""


@dataclass(frozen=True, slots=True)
class _Charged:
    """The charge of a slot at one connection or scope."""

    limits: tuple[RateLimit, ...]
    state: FakeConnection
    charge: Charge

    def counted(self, now: int, calendar: Calendar) -> set[str]:
        """The dimensions of tokens in which the charge still counts."""
        live = (it for it in self.limits if self.charge.leaves_at(it, calendar) > now)
        return {limit.dimension for limit in live if limit.dimension in _TOKENS}

    def correct(self, now: int, unused: Charge, excess: dict[str, int]) -> None:
        """Charges excess tokens, and notes what was not used, for the paces."""
        tokens, input_tokens, output_tokens = (excess.get(name, 0) for name in _TOKENS)
        until, niceness = now + self.charge.until - self.charge.at, self.charge.niceness
        charge = Charge(now, until, 0, tokens, input_tokens, output_tokens, niceness)
        charge.corrects, charge.grant_number = unused, self.charge.grant_number
        self.state.charges.append(charge)


@dataclass(slots=True)
class _FakeSlot:
    """Implements :class:`~turnstile.permit.Slot` for the fake."""

    fake: FakeTurnstile
    connection: Connection
    parts: list[_Charged]
    """Those of its scopes and of its connection."""
    request_id: str
    grant: Grant
    waited: float
    lease: FakeLease | None
    has_uuid_id: bool

    def keep_hold(self) -> Lease | None:
        """The hold, which the fake renews whenever its clock advances."""
        return self.lease

    def hand_on(self) -> None:
        """Does nothing: the charge stays."""

    def postpone(self) -> Callable[[], bool]:
        """The call may start in this slot until the clock advances."""
        clock, now = self.fake.clock, self.fake.clock.nanos
        return lambda: clock.nanos == now

    def start(self) -> None:
        """Moves the charge to the start of the call."""
        with self.fake._lock:
            now = self.fake.clock.nanos
            for charge in (part.charge for part in self.parts):
                charge.at, charge.until = now, now + charge.until - charge.at

    def mark_arrived(self) -> None:
        """Does nothing, like :meth:`end_call`."""

    def end_call(self, *, has_returned: bool) -> None:
        """Does nothing: the fake has no guard that a duration could shorten."""

    def done(self) -> None:
        """Does nothing: the charge stays."""

    def give_back(self) -> None:
        """Removes the charge, and ends the hold."""
        with self.fake._lock:
            self._end_hold()
            for part in self.parts:
                if part.charge in part.state.charges:
                    part.state.charges.remove(part.charge)
                    part.correct(self.fake.clock.nanos, part.charge, {})

    def observe(self, report: Report) -> None:
        """Records a report, and gives its readings to the limits that follow."""
        fields = report.status, report.headers, report.readings, report.max_pause
        with self.fake._lock:
            self.fake.observations.append(Observation(*fields, self.connection, self.request_id))
            if self.fake.is_reachable:
                self._read(report)
                self.fake._wake_tasks()

    def _read(self, report: Report) -> None:
        clock, number = self.fake.clock, self.grant.grant_number
        following = [(part, it) for part in self.parts for it in part.limits if it.follow]
        targets = [(part.state.scope, limit) for part, limit in following]
        for part, limit in following:
            reading = reading_for((part.state.scope, limit), targets, report)
            former = part.state.budgets.get(limit)
            if reading is not None and (former is None or former.grant_number < number):
                times = range(clock.nanos, clock.nanos + span_of(limit))
                if limit.per is not None and reading.reset_seconds is None:
                    ends_at = clock._calendar.end_of_period(limit, limit.per, clock.nanos)
                    times = range(clock.nanos, ends_at)
                part.state.budgets[limit] = Budget.of(reading, limit, number, times, report)

    def reconcile(self, usage: Usage) -> Reconciled:
        """Refunds unused tokens, and adds a charge for excess tokens. Ends the hold."""
        with self.fake._lock:
            self._end_hold()
            self.fake._check_reachable()
            now = self.fake.clock.nanos
            counted = set().union(
                *(part.counted(now, self.fake.clock._calendar) for part in self.parts)
            )
            if not counted:
                raise NotOpen("no limit counts tokens, or the window of the grant has passed")
            if (
                usage.tokens is None
                and usage.input_tokens is not None
                and usage.output_tokens is not None
            ):
                usage = Usage(
                    usage.input_tokens + usage.output_tokens,
                    usage.input_tokens,
                    usage.output_tokens,
                )
            refunded, overage = dict.fromkeys(_TOKENS, 0), dict.fromkeys(_TOKENS, 0)
            for dimension in _TOKENS:
                estimated, used = (
                    getattr(self.parts[-1].charge, dimension),
                    getattr(usage, dimension),
                )
                if used is None:
                    continue
                overage[dimension] = max(used - estimated, 0)
                if dimension in counted:
                    refunded[dimension] = max(estimated - used, 0)
                    for part in self.parts:
                        setattr(part.charge, dimension, min(estimated, used))
            for part in self.parts:
                unused = Charge(part.charge.at, now, 0, 0, 0, 0)
                for dimension in _TOKENS:
                    setattr(unused, dimension, refunded[dimension])
                part.correct(now, unused, overage)
            return Reconciled(refunded=TokenCount(**refunded), overage=TokenCount(**overage))

    async def reconcile_async(self, usage: Usage) -> Reconciled:
        """Same as :meth:`reconcile`."""
        return self.reconcile(usage)

    def _end_hold(self) -> None:
        if self.lease is not None:
            self.fake._holds.release(self.lease, ends_hold=True)


@dataclass(slots=True, eq=False)
class FakeTurnstile(BlockingThrottling):
    """A client that counts limits itself, in this process and by :attr:`clock`.

    A call that would wait advances the clock instead. Limits have no margins, and windows roll
    whatever their algorithm. Headroom, tickets and request ids work as with nodes.

    A limit that follows its platform takes its count and its room from each
    :class:`~turnstile.Reading`. Headers are only recorded, in :attr:`observations`, because only
    nodes parse them. No call waits for the report of another, and none probes an empty budget.

    Tasks of :attr:`aio` that use scopes, fairness keys or limits on concurrent calls wait together,
    and are served in the order of a node. The clock advances when none of them has room.

    No advance of the clock frees the place of a living holder, so a call waits for it in real time.
    If no hold ends for a second, the clock advances to the call's ``timeout``, ``max_wait`` or
    ``defer_after``. A thread that only waits for itself gets :class:`~turnstile.DeadlineExceeded`,
    or inside an outer call :class:`~turnstile.NestedCall`.
    """

    clock: ManualClock = field(default_factory=ManualClock)
    """The clock of this fake."""
    is_reachable: bool = True
    """Set this to ``False`` to make every call raise :class:`~turnstile.Unavailable`. Holds are
    then lost when the clock has advanced by 90 % of their lease.
    """
    uuid_ids: bool = field(default=False, kw_only=True)
    """Same as for :class:`~turnstile.Turnstile`."""
    observations: list[Observation] = field(default_factory=list, init=False)
    """The responses that permits with ``wants_readings`` have reported, oldest first."""
    _states: dict[tuple[str, str, str | None], FakeConnection] = field(default_factory=dict)
    """By platform, connection and scope."""
    _tickets: FakeTickets = field(default_factory=FakeTickets)
    _tasks: dict[asyncio.AbstractEventLoop, WaitingTasks] = field(default_factory=dict)
    _numbers: count[int] = field(default_factory=lambda: count(1))
    _lock: RLock = field(default_factory=RLock)
    _holds: FakeHolds = field(init=False)
    _nesting: FakeNesting = field(init=False)

    def __post_init__(self) -> None:
        self._holds = FakeHolds(self._lock, self._wake_tasks)
        self._nesting = FakeNesting(self._lock, self._holds)

    @property
    def in_flight(self) -> int:
        """The number of holds that have their places."""
        return len(self._holds)

    def lose_holds(self) -> None:
        """Ends all holds as if their leases had run out, to test how calls handle the loss."""
        self._holds.lose_all()

    @property
    def aio(self) -> FakeAsyncTurnstile:
        """This fake for asyncio, with the same clock."""
        return FakeAsyncTurnstile(self)

    def penalize(
        self,
        connection: ConnectionLike,
        seconds: float,
        *,
        scope: str | None = None,
        whole_connection: bool = False,
    ) -> None:
        """Lets no call of the scope or connection start until the clock has advanced this far."""
        penalty = Penalty.of(scoped(connection), seconds, scope, whole_connection)
        with self._lock:
            self._check_reachable()
            state = self._state_of(penalty.connection, penalty.scope)
            until = self.clock.nanos + to_nanos(penalty.seconds)
            state.paused_until = max(state.paused_until, until)
            # The requests of a paused scope keep no room elsewhere.
            self._wake_tasks()

    def _acquire(self, pending: PendingAcquire) -> Slot:
        with self._lock, self._waiting(waiter := self._admit(pending), blocks=True):
            while True:
                now, deadline = self.clock.nanos, waiter.deadline
                start, blocker = waiter.start_alone(now)
                if start >= NEVER and not pending.answer.done() and self._nesting.resolve(now):
                    continue
                if pending.answer.done():
                    pending.answer.result()
                if error := self._refusal(waiter, start, blocker):
                    raise error
                if start < NEVER or (deadline is not None and deadline <= now):
                    break
                self._wait_for_place(waiter)
            if deadline is not None and start > max(deadline, now):
                self.clock._advance_to(deadline)
                raise timed_out(waiter)
            self.clock._advance_to(start)
            waiter.count_turns()
            return self._grant(waiter)

    @contextmanager
    def _waiting(self, waiter: Waiter, *, blocks: bool) -> Iterator[None]:
        """Surrounds the wait of a request that was admitted."""
        try:
            with self._nesting.watching(waiter, blocks=blocks):
                yield
        finally:
            with self._lock:
                waiter.leave()

    def _wait_for_place(self, waiter: Waiter) -> None:
        until, has_others = waiter.waits_until, self._holds.has_other_threads
        if until is not None:
            seconds = min((until - self.clock.nanos) / NANOS, PATIENCE_SECONDS)
            if not self._wait_for_holds(seconds if has_others else 0):
                self.clock._advance_to(until)
        # This thread may have passed its permits to others.
        elif not self._wait_for_holds(math.inf if has_others else PATIENCE_SECONDS):
            raise DeadlineExceeded("the wait would never end: this thread holds all places")

    def _wait_for_holds(self, seconds: float) -> bool:
        """Blocks in real time, and returns whether a hold has changed or a call has failed."""
        ends_at = time.monotonic() + seconds
        while self._nesting and (left := ends_at - time.monotonic()) > 0:
            has_changed = self._holds.wait(min(left, FIRST_PAUSE_SECONDS))
            if has_changed or self._nesting.resolve(self.clock.nanos):
                return True
        return self._holds.wait(None if seconds == math.inf else ends_at - time.monotonic())

    def _take_over(self, permit: bytes) -> Lease:
        with self._lock:
            self._check_reachable()
            return self._holds.take_over(permit, self.clock.nanos)

    def _on_advance(self) -> None:
        self._holds.pass_time(self.clock.nanos, is_reachable=self.is_reachable)

    def _wake_tasks(self) -> None:
        for tasks in list(self._tasks.values()):
            tasks.wake()

    def _state_of(self, connection: Connection, scope: str | None) -> FakeConnection:
        key = connection.platform, connection.connection, scope
        if key not in self._states:
            self._states[key] = FakeConnection(scope)
        return self._states[key]

    def _tasks_of(self, loop: asyncio.AbstractEventLoop) -> WaitingTasks:
        with self._lock:
            self._tasks = {it: tasks for it, tasks in self._tasks.items() if not it.is_closed()}
            return self._tasks.setdefault(loop, WaitingTasks(self, loop))

    def _admit(self, pending: PendingAcquire) -> Waiter:
        """Gives a request its place, or raises the error with which a node refuses it."""
        self._check_reachable()
        if pending.on_asked is not None:
            pending.on_asked()
        connection, ticket, now = pending.connection, pending.message.ticket, self.clock.nanos
        for limit in all_limits(connection):
            find_zone(limit.time_zone)
            _check_estimate(pending, limit)
        state = self._state_of(connection, None)
        holder = self._tickets.holder_of(ticket, state, now) if ticket else None
        arrival = next(self._numbers) if holder is None else holder.arrival

        def part(at: FakeConnection, limits: tuple[RateLimit, ...], cost: int | None) -> Request:
            charge = _create_charge(pending, limits, cost or pending.message.cost)
            tenant, weight = connection.fairness_key, connection.fairness_weight or 1
            calendar = self.clock._calendar
            return Request(limits, charge, arrival, calendar, tenant, weight, at.budgets)

        whole, parts = part(state, connection.rate_limits, None), {}
        state.check_id(whole.charge, now)
        whole.check_cost(None)
        for scope in connection.scopes:
            at = self._state_of(connection, scope.name)
            request = parts[at] = part(at, scope.rate_limits, scope.cost)
            request.check_cost(scope.name)
        waiter = Waiter(pending, {**parts, state: whole}, now)
        self._tickets.forget_overdue(now)
        waiter.arrive()
        if holder is not None:
            self._tickets.remove(holder)
        return waiter

    def _grant(self, waiter: Waiter) -> Slot:
        now = self.clock.nanos
        waiter.leave()
        parts = [
            _Charged(part.limits, state, state.grant(part, now))
            for state, part in waiter.parts.items()
        ]
        connection, number = waiter.pending.connection, next(self._numbers)
        lease = self._begin_hold(connection)
        for part in parts:
            part.charge.grant_number = number
            part.charge.place = None if lease is None else lease.place
        grant = Grant(
            owner_generation=1,
            arrival=waiter.arrival,
            grant_number=number,
            permit=b"fake" if lease is None else lease.permit,
            delivery_nanos=0,
            granted_at=0,
            wants_readings=any(limit.follow for limit in all_limits(connection)),
        )
        waited = (now - waiter.began_at) / 1e9
        return _FakeSlot(
            self, connection, parts, waiter.pending.request_id, grant, waited, lease, self.uuid_ids
        )

    def _begin_hold(self, connection: Connection) -> FakeLease | None:
        leases = [span_of(limit) for limit in all_limits(connection) if limit.max_concurrent]
        if not leases:
            return None
        if self._on_advance not in self.clock._listeners:
            self.clock._listeners.append(self._on_advance)
        return self._holds.begin(min(leases), self.clock.nanos)

    def _refusal(self, waiter: Waiter, start: int, blocker: FakeConnection) -> NotNow | None:
        """The error of a request whose caller does not wait until ``start``."""
        pending, request, now = waiter.pending, waiter.parts[blocker], self.clock.nanos
        if start <= now:
            return None
        if start >= NEVER:
            if waiter.gives_up_at is None or now < waiter.gives_up_at:
                return None
            start = now + _PLACE_RETRY_NANOS
        cause = blocker.blocker(request, now)
        longest_wait = 0 if pending.is_try else pending.max_wait_seconds
        if longest_wait is not None and start > waiter.began_at + to_nanos(longest_wait):
            return blocked((start - now) / 1e9, cause)
        timeout, defer_after = pending.timeout_seconds, pending.defer_after_seconds
        if defer_after is not None and (timeout is None or defer_after <= timeout):
            turn = blocker.turn_of(request, now)
            due_at = max(start, turn) if turn < NEVER else start
            if due_at > waiter.began_at + to_nanos(defer_after):
                ticket = f"fake-{next(self._numbers)}"
                self._tickets.issue(ticket, waiter, due_at, blocker)
                return Deferred(
                    (due_at - now) / 1e9, describe_blocker(cause), ticket, blocker.scope
                )
        return None

    def _check_reachable(self) -> None:
        if not self.is_reachable:
            raise Unavailable("no node answered: is_reachable is False")


class FakeAsyncTurnstile(AsyncThrottling):
    """A :class:`FakeTurnstile` for asyncio."""

    def __init__(self, fake: FakeTurnstile) -> None:
        self._fake = fake

    async def penalize(
        self,
        connection: ConnectionLike,
        seconds: float,
        *,
        scope: str | None = None,
        whole_connection: bool = False,
    ) -> None:
        """Same as :meth:`FakeTurnstile.penalize`."""
        self._fake.penalize(connection, seconds, scope=scope, whole_connection=whole_connection)

    async def _take_over(self, permit: bytes) -> Lease:
        return self._fake._take_over(permit)

    async def _acquire(self, pending: PendingAcquire) -> Slot:
        fake = self._fake
        needs_line = pending.is_scoped or _has_places(pending.connection.rate_limits)
        tasks = fake._tasks_of(asyncio.get_running_loop())
        if not (needs_line or tasks.answers):
            # Lets other tasks run, as a real call does.
            await asyncio.sleep(0)
        with fake._lock:
            if not (needs_line or tasks.answers):
                return fake._acquire(pending)
            waiter = fake._admit(pending)
        with fake._waiting(waiter, blocks=False):
            return await tasks.acquire(waiter)


@contextmanager
def installed(fake: FakeTurnstile | None = None) -> Iterator[FakeTurnstile]:
    """Makes decorated functions without ``client`` use a fake during a ``with`` block."""
    fake = fake or FakeTurnstile()
    former = replace_default_client(fake)
    try:
        yield fake
    finally:
        replace_default_client(former)


def _has_places(limits: tuple[RateLimit, ...]) -> bool:
    return any(limit.max_concurrent for limit in limits)


def _check_estimate(pending: PendingAcquire, limit: RateLimit) -> None:
    """Refuses a request that a limit on tokens can't count, as a node does."""
    message, dimension = pending.message, limit.dimension
    stated = [name for name in _TOKENS if message.HasField(name)]
    # Either part implies a total, and a total of 0 implies both parts.
    is_implied = (
        bool(stated) if dimension == "tokens" else "tokens" in stated and not message.tokens
    )
    if dimension != "units" and dimension not in stated and not is_implied:
        raise InvalidInput(
            dimension,
            f"is not set, but the limit of {describe_limit(to_limit(limit))} applies: "
            "state an estimate, or 0 for a call that uses none",
        )


def _create_charge(pending: PendingAcquire, limits: tuple[RateLimit, ...], units: int) -> Charge:
    message = pending.message
    total = message.input_tokens + message.output_tokens
    tokens = message.tokens if message.HasField("tokens") else total
    input_tokens, output_tokens = message.input_tokens, message.output_tokens
    window = max(map(span_of, limits), default=0)
    charge = Charge(0, window, units, tokens, input_tokens, output_tokens, message.niceness)
    charge.places = int(_has_places(limits))
    return replace(charge, request_id=pending.request_id, arguments=pending.arguments)
