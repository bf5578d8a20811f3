"""A slot that was granted in a session."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import Future, wait
from functools import partial

from google.protobuf.message import DecodeError

from .._base import time
from .._check import NANOS
from .._holds.calls import Renewed
from .._holds.keeper import NodeLease
from .._wire.grpc import PROTOCOL_ERROR
from .._wire.pending import HeldSlot, UnaryCall
from .._wire.report import Report
from ..errors import NotOpen, Refused, Unavailable
from ..permit import Reconciled, TokenCount, Usage
from ..v1 import throttle_pb2 as v1
from .session import Session

_RECONCILE_TIMEOUT_SECONDS = 10.0

_FRESH_NANOS = NANOS // 10
"""How long a postponed call may use a grant that has no delivery bound."""


class SessionSlot:
    """Implements :class:`~turnstile.permit.Slot` for a slot of a session."""

    def __init__(
        self,
        session: Session,
        held: HeldSlot,
        waited: float,
        keeper: Session | None = None,
        *,
        has_uuid_id: bool = False,
    ) -> None:
        """``keeper`` is the session that renews all holds of the process. Default: ``session``."""
        self._keeper = keeper or session
        self._lease: NodeLease | None = None
        self._session = session
        self._held = held
        self._is_done = False
        self.request_id = held.request_id
        self.has_uuid_id = has_uuid_id
        self.grant = held.grant
        self.waited = waited

    def keep_hold(self) -> NodeLease | None:
        """Begins to renew the hold, if the grant has one."""
        grant = self.grant
        if grant.lease_nanos:
            lease = Renewed(grant.lease_nanos / NANOS, grant.granted_at / NANOS)
            self._lease = self._keeper.keep_hold(grant.permit, lease)
        return self._lease

    def start(self) -> None:
        """Records the start of the call. Its report waits for :meth:`end_call`, as long as the node
        allows.
        """
        held = self._held
        if not self.grant.delivery_nanos:
            return
        if self.grant.report_within_nanos:
            held.has_duration = True
            held.report_at = time.monotonic() + self.grant.report_within_nanos / NANOS
        # Requests may arrive during a long call, and must not get its slot before its guard ends.
        if self.grant.report_start or held.report_at is not None:
            self._session.report_start(held)
        # Measured last: waking the session's thread can delay this thread, and the reported age
        # must not be below the true one. A node counts no start after the delivery bound, so any
        # further delay must be a part of the duration.
        held.started_age = min(self.grant.age_nanos(), self.grant.delivery_nanos)

    def mark_arrived(self) -> None:
        """Ends the duration of the call, which has certainly reached its platform."""
        held = self._held
        if held.started_age is not None:
            held.duration = min(self.grant.age_nanos() - held.started_age, held.duration)

    def end_call(self, *, has_returned: bool) -> None:
        """Ends the request, and reports the duration of its call."""
        if self._is_done:
            return
        held, grant = self._held, self.grant
        if held.started_age is None and grant.report_within_nanos:
            # The call may have started at any time since the grant has arrived.
            if has_returned:
                held.duration = min(time.monotonic_ns() - held.received_at, held.duration)
            held.has_duration = True
            held.started_age = min(grant.age_nanos(), grant.delivery_nanos)
        elif has_returned:
            self.mark_arrived()
        self.done()

    def done(self) -> None:
        """Ends the request. The slot stays used."""
        if self._is_done:
            return
        self._is_done = True
        held = self._held
        if held.started_age is None:
            # The call has started by now at the latest. Without an age, the node assumes the same.
            age = self.grant.age_nanos()
            held.started_age = age if age < self.grant.delivery_nanos else None
        self._session.done(held)

    def hand_on(self) -> None:
        """Ends the request, whose call may still start within the delivery bound."""
        held, grant = self._held, self.grant
        # Without an age, the node assumes that the call has started by now. The protocol allows no
        # age above the true one for a hold that is handed on.
        if held.started_age is None and grant.delivery_nanos and not grant.lease_nanos:
            held.started_age = grant.delivery_nanos
        self._is_done = True
        self._session.done(self._held)

    def postpone(self) -> Callable[[], bool]:
        """Ends the request, whose call has not started after all."""
        grant, held = self.grant, self._held
        held.has_duration = False
        if grant.report_start and held.report_at is None:
            # The node counts the slot from the start that was reported.
            self.done()
            return lambda: False
        held.started_age = None
        self.hand_on()
        if held.report_at is not None and time.monotonic() >= held.report_at:
            # The session's thread may have reported the start.
            return lambda: False
        return lambda: grant.age_nanos() < (grant.delivery_nanos or _FRESH_NANOS)

    def give_back(self) -> None:
        """Returns the slot, which was not used."""
        self._session.give_back(self._held)
        if self._lease is not None:
            # This message also ends the hold, and may go through another session than the keeper.
            self._lease.barrier = self._session.barrier

    def observe(self, report: Report) -> None:
        """Reports the response to the call."""
        # An idle session with an owner disconnects during a long call. Any node takes the report.
        session = self._session if self._session.node_id else self._keeper
        session.observe(report.to_request(self.grant.permit))

    def reconcile(self, usage: Usage) -> Reconciled:
        """Reports the tokens that the call used, and waits for the result."""
        response = self._reconcile(usage)
        self._session.check_may_wait()
        # A finalizer may hold a lock, such as a log handler's, that stops the session's own timer.
        if not wait([response], _RECONCILE_TIMEOUT_SECONDS + 1).done:
            raise Unavailable(f"no node answered within {_RECONCILE_TIMEOUT_SECONDS:g} s")
        return _to_reconciled(response.result())

    async def reconcile_async(self, usage: Usage) -> Reconciled:
        """Same as :meth:`reconcile`, for asyncio."""
        return _to_reconciled(await asyncio.wrap_future(self._reconcile(usage)))

    def _reconcile(self, usage: Usage) -> Future[bytes]:
        message = v1.ReconcileRequest(permit=self.grant.permit)
        for field in ("tokens", "input_tokens", "output_tokens"):
            count = getattr(usage, field)
            if count is not None:
                setattr(message.usage, field, count)
        # A caller that knows the used tokens has the answer of its platform.
        self.end_call(has_returned=True)
        # A unary call, because it can be sent again to another node if this one fails.
        expires_at = time.monotonic() + _RECONCILE_TIMEOUT_SECONDS
        call = UnaryCall("Reconcile", message.SerializeToString(), expires_at)
        if self._lease is not None:
            call.future.add_done_callback(partial(self._end_hold_unless_answered, self._lease))
        return self._session.call(call)

    def _end_hold_unless_answered(self, lease: NodeLease, answer: Future[bytes]) -> None:
        if answer.cancelled() or not isinstance(answer.exception(), (NotOpen, type(None))):
            self._keeper.release_hold(lease, True)


def _to_reconciled(response: bytes) -> Reconciled:
    try:
        message = v1.ReconcileResponse.FromString(response)
    except DecodeError as error:
        raise Refused(f"the node sent a malformed message: {error}", PROTOCOL_ERROR) from error
    return Reconciled(
        refunded=_to_token_count(message.refunded), overage=_to_token_count(message.overage)
    )


def _to_token_count(message: v1.TokenCount) -> TokenCount:
    return TokenCount(message.tokens, message.input_tokens, message.output_tokens)
