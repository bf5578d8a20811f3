"""Renews the holds of a process, and detects their loss.

Promises: all due holds go in one message, unless it would be too large; a hold has no timer of its
own, and the holds are read at most a hundred times per lease. Must not: read a socket, start a
thread, or be used by two threads.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from functools import partial

from .._base import time
from .._base.log import ClientLog
from .._wire.messages import LOST_AFTER, to_seconds
from .._wire.pending import UnaryCall
from ..errors import TurnstileError
from ..v1 import throttle_pb2 as v1
from .calls import RETRY_SECONDS, HoldCalls, attempt_seconds, parse_renewals
from .lease import NOT_HELD, Lease

_DUE_AFTER = 1 / 3
"""The part of its lease after which a hold causes a renewal."""

_JOINS_AFTER = 1 / 6
"""The part of its lease after which a hold is renewed together with one that is due."""

_CHECK_INTERVAL = 1 / 100
"""The least time between two checks of all holds, as a part of the shortest lease."""

_MAX_MESSAGE_BYTES = 60_000
_FIELD_BYTES = 3
"""The tag and the length of a permit in a message."""


class NodeLease(Lease):
    """A hold at the nodes. Times are in seconds of ``time.monotonic``."""

    __slots__ = ("_on_release", "asked_at", "due_at", "joins_at", "lost_at")

    def __init__(
        self,
        permit: bytes,
        seconds: float,
        since: float,
        on_release: Callable[[NodeLease, bool], None],
    ) -> None:
        """``on_release`` gets the lease, and whether to end its hold."""
        super().__init__(permit, seconds)
        self._on_release = on_release
        self.asked_at = since
        """When the last renewal was sent. A node may have got it, even without an answer."""
        self.begin(seconds, since)

    def begin(self, seconds: float, since: float) -> None:
        """Begins the lease anew."""
        self.seconds = seconds
        self.joins_at = since + seconds * _JOINS_AFTER
        self.due_at = since + seconds * _DUE_AFTER
        self.lost_at = since + seconds * LOST_AFTER

    def seconds_left(self) -> float:
        return self.lost_at - time.monotonic()

    def _release(self, *, ends_hold: bool) -> None:
        self._on_release(self, ends_hold)


class HoldKeeper:
    """The holds that one session renews, whichever session has granted them."""

    def __init__(self, call: Callable[[UnaryCall], None], log: ClientLog) -> None:
        self.calls = HoldCalls(call)
        self._call = call
        self._log = log
        self._leases: dict[NodeLease, None] = {}
        self._check_at = math.inf

    def add(self, lease: NodeLease) -> None:
        """Renews a hold from now on."""
        self._leases[lease] = None
        self._check_at = min(self._check_at, lease.due_at)

    def release(self, lease: NodeLease, ends_hold: bool) -> None:
        """Stops renewing a hold, and ends it if ``ends_hold`` is set."""
        self._leases.pop(lease, None)
        if ends_hold:
            self.calls.end(lease.permit, lease.seconds, lease.asked_at + lease.seconds)

    def fail_all(self, error: TurnstileError) -> None:
        """Loses all holds, because the session has ended. Their calls may still run, so their
        places stay taken until their leases end.
        """
        leases, self._leases = self._leases, {}
        for lease in leases:
            lease.lose(str(error))
        self.calls.fail_all(error)

    def poll(self, now: float) -> float:
        """Makes the calls that are due, and reports losses. Returns when to call again."""
        if now >= self._check_at:
            self._check(now)
        return min(self._check_at, self.calls.poll(now))

    def _check(self, now: float) -> None:
        for lease in [it for it in self._leases if it.lost_at <= now or it.loss is not None]:
            self._drop(lease)
        next_at = math.inf
        if any(lease.due_at <= now for lease in self._leases):
            joining = [lease for lease in self._leases if lease.joins_at <= now]
            next_at = now + attempt_seconds(min(lease.seconds for lease in joining))
            for batch in _batches(joining):
                self._renew(batch, now, next_at)
        shortest = math.inf
        for lease in self._leases:
            next_at = min(next_at, lease.due_at, lease.lost_at)
            shortest = min(shortest, lease.seconds)
        self._check_at = max(next_at, now + min(shortest * _CHECK_INTERVAL, RETRY_SECONDS))

    def _renew(self, leases: Sequence[NodeLease], now: float, expires_at: float) -> None:
        for lease in leases:
            lease.asked_at, lease.joins_at, lease.due_at = now, math.inf, math.inf
        request = v1.RenewRequest(permits=[lease.permit for lease in leases])
        call = UnaryCall("Renew", request.SerializeToString(), expires_at)
        call.future.add_done_callback(partial(self._on_answer, leases, now))
        self._call(call)

    def _on_answer(
        self, leases: Sequence[NodeLease], sent_at: float, answer: Future[bytes]
    ) -> None:
        try:
            renewals = parse_renewals(answer.result(), len(leases))
        except TurnstileError:
            renewals = [v1.Renewal()] * len(leases)
        retry_at = time.monotonic() + RETRY_SECONDS
        for lease, renewal in zip(leases, renewals, strict=True):
            if lease not in self._leases:
                continue
            if renewal.outcome == v1.RENEWAL_OUTCOME_NOT_HELD:
                lease.lose(NOT_HELD)
            if lease.is_lost:
                self._drop(lease)
                continue
            if renewal.outcome == v1.RENEWAL_OUTCOME_RENEWED:
                lease.begin(to_seconds(renewal.lease), sent_at)
            else:
                lease.joins_at = lease.due_at = retry_at
            self._check_at = min(self._check_at, lease.due_at)

    def _drop(self, lease: NodeLease) -> None:
        del self._leases[lease]
        if lease.is_lost:
            self._log.warn("hold", f"a call has lost its hold: {lease.loss}")


def _batches(leases: Sequence[NodeLease]) -> Iterator[list[NodeLease]]:
    batch: list[NodeLease] = []
    size = 0
    for lease in leases:
        needed = len(lease.permit) + _FIELD_BYTES
        if batch and size + needed > _MAX_MESSAGE_BYTES:
            yield batch
            batch, size = [], 0
        batch.append(lease)
        size += needed
    yield batch
