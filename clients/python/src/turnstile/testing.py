"""A fake client for tests: it needs no nodes, and never blocks.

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
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import count
from threading import RLock

from . import _check
from ._check import to_nanos
from ._messages import Grant, describe_blocker, to_limit
from ._penalty import MAX_PAUSE_SECONDS
from ._pending import PendingAcquire
from .connection import Connection, ConnectionLike, RateLimit
from .decorator import replace_default_client
from .errors import CostOverLimit, DeadlineExceeded, NotNow, NotOpen, Unavailable
from .permit import Reconciled, Slot, TokenCount, Usage
from .throttling import AsyncThrottling, BlockingThrottling
from .v1 import throttle_pb2 as v1

__all__ = ["FakeTurnstile", "ManualClock", "installed"]

_MAX_ADVANCE_SECONDS = 100 * 365 * 24 * 3600

_TOKENS = ("tokens", "input_tokens", "output_tokens")


class ManualClock:
    """A clock that advances only by :meth:`advance`."""

    def __init__(self) -> None:
        self._nanos = 0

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
        self._nanos += to_nanos(_check.seconds("seconds", seconds, 0, _MAX_ADVANCE_SECONDS))


@dataclass(slots=True, eq=False)
class _Charge:
    at: int
    until: int
    """When the charge has left the windows of all limits of its request."""
    units: int
    tokens: int
    input_tokens: int
    output_tokens: int

    def of(self, limit: RateLimit) -> int:
        amount: int = getattr(self, limit.dimension)
        return amount


@dataclass(slots=True)
class _FakeSlot:
    """Implements :class:`~turnstile.permit.Slot` for the fake."""

    fake: FakeTurnstile
    limits: tuple[RateLimit, ...]
    charges: list[_Charge]
    charge: _Charge
    request_id: str
    grant: Grant
    waited: float

    def start(self) -> None:
        """Moves the charge to the start of the call."""
        with self.fake._lock:
            now = self.fake.clock.nanos
            self.charge.at, self.charge.until = now, now + self.charge.until - self.charge.at

    def start_call(self) -> None:
        """Same as :meth:`start`."""
        self.start()

    def end_call(self, *, has_returned: bool) -> None:
        """Does nothing: the fake has no guard that a duration could shorten."""

    def done(self) -> None:
        """Does nothing: the charge stays."""

    def give_back(self) -> None:
        """Removes the charge."""
        with self.fake._lock:
            if self.charge in self.charges:
                self.charges.remove(self.charge)

    def reconcile(self, usage: Usage) -> Reconciled:
        """Refunds unused tokens, and adds a charge for excess tokens."""
        with self.fake._lock:
            self.fake._check_reachable()
            now = self.fake.clock.nanos
            counted = [
                limit.dimension
                for limit in self.limits
                if self.charge.at + to_nanos(limit.window_seconds) > now
            ]
            if not any(dimension in _TOKENS for dimension in counted):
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
                estimated, used = getattr(self.charge, dimension), getattr(usage, dimension)
                if used is None:
                    continue
                overage[dimension] = max(used - estimated, 0)
                if dimension in counted:
                    refunded[dimension] = max(estimated - used, 0)
                    setattr(self.charge, dimension, min(estimated, used))
            if any(overage.values()):
                self.charges.append(
                    _Charge(
                        at=now, until=now + self.charge.until - self.charge.at, units=0, **overage
                    )
                )
            return Reconciled(refunded=TokenCount(**refunded), overage=TokenCount(**overage))

    async def reconcile_async(self, usage: Usage) -> Reconciled:
        """Same as :meth:`reconcile`."""
        return self.reconcile(usage)


@dataclass(slots=True, eq=False)
class FakeTurnstile(BlockingThrottling):
    """A client that counts limits itself, in this process and by :attr:`clock`.

    A call that would wait advances the clock instead. All limits count by a rolling window without
    margins, whatever their algorithm.
    """

    clock: ManualClock = field(default_factory=ManualClock)
    """The clock of this fake."""
    is_reachable: bool = True
    """Set this to ``False`` to make every call raise :class:`~turnstile.Unavailable`."""
    _charges: dict[tuple[str, str], list[_Charge]] = field(
        default_factory=lambda: defaultdict(list)
    )
    _paused_until: dict[tuple[str, str], int] = field(default_factory=dict)
    _numbers: count[int] = field(default_factory=lambda: count(1))
    _lock: RLock = field(default_factory=RLock)

    @property
    def aio(self) -> FakeAsyncTurnstile:
        """This fake for asyncio, with the same clock."""
        return FakeAsyncTurnstile(self)

    def penalize(self, connection: ConnectionLike, seconds: float) -> None:
        """Lets no call start until the clock has advanced by this time."""
        connection = Connection.of(connection)
        key = connection.platform, connection.connection
        with self._lock:
            self._check_reachable()
            until = self.clock.nanos + to_nanos(
                _check.seconds("seconds", seconds, 0, MAX_PAUSE_SECONDS)
            )
            self._paused_until[key] = max(self._paused_until.get(key, 0), until)

    def _acquire(self, pending: PendingAcquire) -> Slot:
        connection = pending.connection
        key = connection.platform, connection.connection
        with self._lock:
            self._check_reachable()
            charge = _create_charge(pending)
            charges, paused = self._charges[key], self._paused_until.get(key, 0)
            waits = [
                max(_wait(charges, charge, limit, self.clock.nanos), paused - self.clock.nanos)
                for limit in connection.rate_limits
            ]
            wait = max(waits) / 1e9
            longest_wait = 0 if pending.is_try else pending.max_wait_seconds
            if longest_wait is not None and wait > longest_wait:
                limit = connection.rate_limits[waits.index(max(waits))]
                raise NotNow(wait, describe_blocker(v1.Blocker(limit=to_limit(limit))))
            if pending.timeout_seconds is not None and wait > pending.timeout_seconds:
                self.clock.advance(pending.timeout_seconds)
                raise DeadlineExceeded(
                    f"no slot within the timeout of {pending.timeout_seconds:g} s"
                )
            self.clock.advance(wait)
            charge.at = self.clock.nanos
            charge.until = charge.at + max(
                to_nanos(limit.window_seconds) for limit in connection.rate_limits
            )
            charges[:] = [past for past in charges if past.until > charge.at]
            charges.append(charge)
            arrival, grant_number = next(self._numbers), next(self._numbers)
            grant = Grant(
                owner_generation=1,
                arrival=arrival,
                grant_number=grant_number,
                permit=b"fake",
                delivery_nanos=0,
                granted_at=0,
            )
            return _FakeSlot(
                self, connection.rate_limits, charges, charge, pending.request_id, grant, wait
            )

    def _check_reachable(self) -> None:
        if not self.is_reachable:
            raise Unavailable("no node answered: is_reachable is False")


class FakeAsyncTurnstile(AsyncThrottling):
    """A :class:`FakeTurnstile` for asyncio."""

    def __init__(self, fake: FakeTurnstile) -> None:
        self._fake = fake

    async def penalize(self, connection: ConnectionLike, seconds: float) -> None:
        """Same as :meth:`FakeTurnstile.penalize`."""
        self._fake.penalize(connection, seconds)

    async def _acquire(self, pending: PendingAcquire) -> Slot:
        # Lets other tasks run, as a real call does.
        await asyncio.sleep(0)
        return self._fake._acquire(pending)


@contextmanager
def installed(fake: FakeTurnstile | None = None) -> Iterator[FakeTurnstile]:
    """Makes decorated functions without ``client`` use a fake during a ``with`` block."""
    fake = fake or FakeTurnstile()
    former = replace_default_client(fake)
    try:
        yield fake
    finally:
        replace_default_client(former)


def _create_charge(pending: PendingAcquire) -> _Charge:
    message = pending.message
    estimates: dict[str, int] = {
        name: getattr(message, name) for name in _TOKENS if message.HasField(name)
    }
    # The defaults of the nodes: `tokens` is the sum of the other two, and 1 without any estimate.
    if estimates:
        estimates.setdefault("tokens", message.input_tokens + message.output_tokens)
    return _Charge(0, 0, message.cost, *(estimates.get(name, 1) for name in _TOKENS))


def _wait(charges: list[_Charge], charge: _Charge, limit: RateLimit, now: int) -> int:
    """The time until the limit has room, in nanoseconds."""
    amount, room = charge.of(limit), limit.request_count
    if amount > room:
        raise CostOverLimit(
            "cost" if limit.dimension == "units" else limit.dimension,
            f"is {amount}: must be at most {room}, the count of the limit",
        )
    window = to_nanos(limit.window_seconds)
    # A charge that is exactly one window old no longer counts.
    live = [(past.at + window, past.of(limit)) for past in charges if past.at + window > now]
    used = sum(units for _, units in live)
    wait = 0
    for leaves_at, units in sorted(live):
        if used + amount <= room:
            break
        used, wait = used - units, leaves_at - now
    return wait
