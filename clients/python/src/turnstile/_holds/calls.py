"""The calls that end holds and take them over.

Promises: a call is repeated until it has an answer or no use; a burst of them does not delay
renewals. Must not: read a socket, start a thread, or be used by two threads.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from functools import partial

from google.protobuf.message import DecodeError

from .._base import time
from .._base.answer import fail
from .._check import NANOS
from .._wire.grpc import PROTOCOL_ERROR
from .._wire.messages import LOST_AFTER, Grant, is_not_found, to_seconds
from .._wire.pending import NO_ANSWER, UnaryCall
from ..errors import InvalidInput, Refused, TurnstileError, Unavailable
from ..v1 import throttle_pb2 as v1
from .lease import NOT_HELD, hold_lost

RETRY_SECONDS = 0.1

FLUSH_SECONDS = 2.0
"""How long a caller or a client that closes waits for the ends of its holds."""

_MAX_ATTEMPT_SECONDS = 5.0
_TAKE_OVER_SECONDS = 10.0

_MAX_IN_FLIGHT = 64
"""Leaves streams of the network connection for renewals."""


@dataclass(frozen=True, slots=True)
class Renewed:
    """A lease that has begun anew."""

    seconds: float
    since: float
    """By ``time.monotonic``."""


@dataclass(slots=True, eq=False)
class _Errand:
    """The end of a hold, or its take-over if ``taken`` is set."""

    permit: bytes
    attempt_seconds: float
    gives_up_at: float
    taken: Future[Renewed] | None = None
    error: TurnstileError | None = None
    """The error of the last attempt."""
    number: int = 0
    """The position of an end among all ends, from 1."""


class HoldCalls:
    """The ends and take-overs that have no answer yet."""

    def __init__(self, call: Callable[[UnaryCall], None]) -> None:
        self._call = call
        self._ready: deque[_Errand] = deque()
        self._retries: deque[tuple[float, _Errand]] = deque()
        self._in_flight = 0
        self._ends = 0
        self._flushes: list[Future[None]] = []
        self.added_ends = 0
        """The number of ends so far."""
        self.sent_ends = 0
        """How many of them have had their first attempt, or will have none."""

    @property
    def has_pending_ends(self) -> bool:
        """Whether the end of a hold has no answer yet."""
        return self._ends > 0

    def end(self, permit: bytes, lease_seconds: float, lease_ends_at: float) -> None:
        """Ends a hold. It gets one attempt even after its lease, which a node may have extended."""
        attempt = attempt_seconds(lease_seconds)
        self._ends += 1
        self.added_ends += 1
        gives_up_at = max(lease_ends_at, time.monotonic() + attempt)
        self._ready.append(_Errand(permit, attempt, gives_up_at, number=self.added_ends))

    def end_unused(self, grant: Grant) -> None:
        """Ends the hold of a grant that starts no call, if it has one. After a failover, its
        request reaches an owner that does not know the grant.
        """
        if grant.lease_nanos:
            ends_at = (grant.granted_at + grant.lease_nanos) / NANOS
            self.end(grant.permit, grant.lease_nanos / NANOS, ends_at)

    def take_over(self, permit: bytes, taken: Future[Renewed]) -> None:
        """Renews a hold once. ``taken`` gets the lease or the error."""
        gives_up_at = time.monotonic() + _TAKE_OVER_SECONDS
        self._ready.appendleft(_Errand(permit, _MAX_ATTEMPT_SECONDS, gives_up_at, taken))

    def flush(self, flushed: Future[None]) -> None:
        """Completes a future when no end is pending."""
        if self.has_pending_ends:
            self._flushes.append(flushed)
        else:
            flushed.set_result(None)

    def fail_all(self, error: TurnstileError) -> None:
        """Gives up all calls that are not in flight."""
        self._ready.extend(errand for _, errand in self._retries)
        self._retries.clear()
        while self._ready:
            self._finish(self._ready.popleft(), error)

    def poll(self, now: float) -> float:
        """Makes the calls that are due. Returns when to call again."""
        if not (self._ready or self._retries):
            return math.inf
        while self._retries and self._retries[0][0] <= now:
            self._ready.append(self._retries.popleft()[1])
        next_at = self._retries[0][0] if self._retries else math.inf
        while self._ready and self._in_flight < _MAX_IN_FLIGHT:
            errand = self._ready.popleft()
            self.sent_ends = max(self.sent_ends, errand.number)
            if now >= errand.gives_up_at or (errand.taken is not None and errand.taken.done()):
                self._finish(errand, errand.error or Unavailable(NO_ANSWER))
            else:
                next_at = min(next_at, self._send(errand, now))
        return next_at

    def _send(self, errand: _Errand, now: float) -> float:
        """Makes an attempt, and returns when it expires."""
        method, request = (
            ("EndHold", v1.EndHoldRequest(permit=errand.permit))
            if errand.taken is None
            else ("Renew", v1.RenewRequest(permits=[errand.permit]))
        )
        expires_at = min(now + errand.attempt_seconds, errand.gives_up_at)
        call = UnaryCall(method, request.SerializeToString(), expires_at)
        call.future.add_done_callback(partial(self._on_answer, errand, now))
        self._in_flight += 1
        self._call(call)
        return expires_at

    def _on_answer(self, errand: _Errand, sent_at: float, answer: Future[bytes]) -> None:
        self._in_flight -= 1
        try:
            response = answer.result()
            if errand.taken is None:
                self._count_end()
            else:
                renewed = _to_renewed(response, sent_at)
                if errand.taken.set_running_or_notify_cancel():
                    errand.taken.set_result(renewed)
        except InvalidInput as error:
            self._finish(errand, InvalidInput("permit", error.rule))
        except TurnstileError as error:
            is_end = errand.taken is None
            if isinstance(error, Unavailable) or (is_end and not is_not_found(error)):
                errand.error = error
                self._retries.append((time.monotonic() + RETRY_SECONDS, errand))
            else:
                self._finish(errand, error)

    def _finish(self, errand: _Errand, error: TurnstileError) -> None:
        if errand.taken is None:
            self._count_end()
        else:
            fail(errand.taken, error)

    def _count_end(self) -> None:
        self._ends -= 1
        while self._flushes and not self._ends:
            self._flushes.pop().set_result(None)


def attempt_seconds(lease_seconds: float) -> float:
    """The timeout of one call for a hold with this lease."""
    return min(lease_seconds / 3, _MAX_ATTEMPT_SECONDS)


def parse_renewals(response: bytes, count: int) -> Sequence[v1.Renewal]:
    """Parses the answer to the renewal of ``count`` holds.

    Raises :class:`~turnstile.Refused` if it breaks the protocol.
    """
    try:
        renewals = v1.RenewResponse.FromString(response).renewals
    except DecodeError as error:
        raise Refused(f"the node sent a malformed message: {error}", PROTOCOL_ERROR) from error
    if len(renewals) != count:
        raise Refused(f"the node sent {len(renewals)} renewals for {count} holds", PROTOCOL_ERROR)
    for renewal in renewals:
        if renewal.outcome == v1.RENEWAL_OUTCOME_RENEWED and to_seconds(renewal.lease) <= 0:
            raise Refused("the node sent a renewal without a lease", PROTOCOL_ERROR)
    return renewals


def _to_renewed(response: bytes, sent_at: float) -> Renewed:
    (renewal,) = parse_renewals(response, 1)
    if renewal.outcome == v1.RENEWAL_OUTCOME_NOT_HELD:
        raise hold_lost(NOT_HELD)
    seconds = to_seconds(renewal.lease)
    is_late = time.monotonic() >= sent_at + seconds * LOST_AFTER
    if renewal.outcome != v1.RENEWAL_OUTCOME_RENEWED or is_late:
        raise Unavailable("the owner of the connection has not answered in time")
    return Renewed(seconds, sent_at)
