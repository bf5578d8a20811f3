"""Requests that callers pass to the session, and the slots that they get."""

from __future__ import annotations

from asyncio import AbstractEventLoop
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from functools import lru_cache
from threading import Thread
from typing import TypeAlias

from .. import _check
from .._base import time
from .._base.answer import Answer, fail
from .._check import to_nanos
from .._ids import new_ids
from ..connection import Connection
from ..errors import DeadlineExceeded, InvalidInput, TurnstileError, Unavailable
from ..v1 import throttle_pb2 as v1
from .link import ANSWER_TIMEOUT_SECONDS
from .messages import Grant, set_duration, to_acquire, to_duration

_TIMEOUT_GRACE_SECONDS = 0.5
"""How much later than the timeout the answer of a connected node may arrive."""

_DEFER_GRACE_SECONDS = 5.0
"""How long after ``defer_after`` a request still waits for a node, because only a node can give it
a ticket. A node waits as long for the owner.
"""

_GIVE_BACK_TIMEOUT_SECONDS = 10.0

NO_ANSWER = "no node answered"

UNFINISHED_NANOS = 60 * _check.NANOS
"""The duration of a call that has failed or still runs, and so may still be on its way. No guard is
longer.
"""


_shared_message = lru_cache(maxsize=256)(v1.Acquire.FromString)


@dataclass(slots=True, eq=False)
class HeldSlot:
    """A granted slot, and the session that granted it."""

    session_number: int
    request_id: str
    grant: Grant
    started_age: int | None = None
    """An upper bound of the grant's age when its call started, in nanoseconds. ``None`` while it is
    unknown.
    """
    has_duration: bool = False
    """Whether the report of the call includes ``duration``."""
    is_reported: bool = False
    """Whether ``started_age`` was sent to the node."""
    is_ending: bool = False
    """Whether the session has been asked to send ``done``, which also reports the start."""
    report_at: float | None = None
    """Until when the report of the start waits for the call to return, by ``time.monotonic``.
    ``None`` if it does not wait.
    """
    duration: int = UNFINISHED_NANOS
    """An upper bound of the time from ``started_age`` until the call returned, in nanoseconds."""
    received_at: int = 0
    """In nanoseconds of the monotonic clock."""
    takers: list[bool] = field(default_factory=list)
    """For each attempt to take the slot, whether its caller made it. Appending is atomic, so both
    threads agree on the first one.
    """

    def claim(self) -> bool:
        """Takes the slot for its caller. Returns ``False`` if the session has taken it back."""
        self.takers.append(True)
        return self.takers[0]

    def take_back(self) -> bool:
        """Takes the slot for the session, and returns whether no one had taken it before."""
        if self.takers:
            return False
        self.takers.append(False)
        return not self.takers[0]

    @property
    def is_taken_back(self) -> bool:
        """Whether the session has returned the slot, because its caller did not claim it."""
        return bool(self.takers) and not self.takers[0]


@dataclass(slots=True, eq=False)
class PendingAcquire:
    """An acquire, or a try, that has no answer yet."""

    connection: Connection
    message: v1.Acquire
    """The request without the fields that :meth:`to_request` adds. It must not be changed once a
    session has the request.
    """
    request_id: str
    attempt: int
    """Identifies this call each time it is sent. Another call with the same request id has another
    attempt.
    """
    has_chosen_id: bool
    """Whether the caller has chosen the request id."""
    is_try: bool
    delivery_nanos: int
    """The tightest delivery bound of the limits; 0 means no bound."""
    timeout_seconds: float | None
    max_wait_seconds: float | None
    began_at: int
    """In nanoseconds of the monotonic clock."""
    defer_after_seconds: float | None = None
    supersedes: bool = True
    """Whether it may take the place of a waiting request of its session with the same id."""
    inherited_nanos: int = 0
    """How long the request whose place it took had waited."""
    on_asked: Callable[[], None] | None = None
    """Gives back the slot that it replaces, once no younger request can get that slot."""
    asked_at: int = 0
    """When the node's time to answer began, in nanoseconds of the monotonic clock. It is later than
    ``began_at`` if this process has delayed the request.
    """
    is_inner: bool = False
    """Whether the call is made inside another call that has a hold."""
    number: int = 0
    """Orders requests with the same :attr:`queued_at`. 0 until a session has admitted it."""
    is_returning: bool = False
    """Whether it has waited at a node, or for a lost one. The node is then told for how long."""
    times_sent: int = 0
    """How often it was sent with its current request id."""
    joined_thread: Thread | None = None
    """The thread that waits, if Python joins it before the program ends."""
    loop: AbstractEventLoop | None = None
    """The loop of the task that waits. ``None`` if a thread waits."""
    will_claim: bool = False
    """Whether the caller uses :meth:`HeldSlot.claim`, so that its slot may be taken back."""
    has_missed_grant: bool = False
    """Whether the caller has left a grant unclaimed."""
    lateness_nanos: int = 0
    """How late the caller's loop is known to be for its grants."""
    failures_before: int = 0
    """The protocol's count of failures when this request was added."""
    answer: Answer[HeldSlot] = field(default_factory=Answer)

    @classmethod
    def of(
        cls,
        connection: Connection,
        *,
        is_try: bool = False,
        timeout: float | None = None,
        max_wait: float | None = None,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: object = None,
        defer_after: float | None = None,
        ticket: str | None = None,
        queued_at: int | None = None,
        on_asked: Callable[[], None] | None = None,
    ) -> PendingAcquire:
        """Checks the arguments of a caller. With ``queued_at``, the request has the rank of an
        earlier one.

        Raises :class:`~turnstile.InvalidInput` that names the argument.
        """
        message, delivery_nanos = to_acquire(connection)
        if type(cost) is not int or cost != 1:
            message.cost = _check.integer("cost", cost, 1)
        if niceness is not None:
            message.niceness = _check.integer("niceness", niceness, 0)
        if tokens is not None:
            message.tokens = _check.integer("tokens", tokens, 0)
        if input_tokens is not None:
            message.input_tokens = _check.integer("input_tokens", input_tokens, 0)
        if output_tokens is not None:
            message.output_tokens = _check.integer("output_tokens", output_tokens, 0)
        if ticket is not None:
            message.ticket = _check.ticket("ticket", ticket)
        if defer_after is not None:
            defer_after = _check.seconds("defer_after", defer_after, 0, _check.MAX_WAIT_SECONDS)
            if max_wait is not None:
                raise InvalidInput("defer_after", "is set together with max_wait: set one of them")
        used_id, attempt = new_ids()
        if request_id is not None:
            used_id = _check.request_id("request_id", request_id)
        now = time.monotonic_ns()
        return cls(
            connection=connection,
            message=message,
            request_id=used_id,
            attempt=attempt,
            has_chosen_id=request_id is not None,
            is_try=is_try,
            delivery_nanos=delivery_nanos,
            timeout_seconds=_check.optional_seconds(
                "timeout", timeout, _check.SHORTEST_SECONDS, _check.MAX_WAIT_SECONDS
            ),
            max_wait_seconds=_check.optional_seconds(
                "max_wait", max_wait, 0, _check.MAX_WAIT_SECONDS
            ),
            defer_after_seconds=defer_after,
            began_at=now,
            inherited_nanos=0 if queued_at is None else now - queued_at,
            on_asked=on_asked,
        )

    @property
    def queued_at(self) -> int:
        """The time by which it has its place, in nanoseconds of the monotonic clock."""
        return self.began_at - self.inherited_nanos

    @property
    def arguments(self) -> tuple[object, ...]:
        """What a retry with the same request id must repeat."""
        it = self.message
        tokens = it.tokens, it.input_tokens, it.output_tokens
        scoping = list(it.scopes), it.fairness_key, it.fairness_weight
        return it.key, list(it.limits), it.niceness, it.cost, tokens, scoping

    @property
    def is_scoped(self) -> bool:
        """Whether it has scopes or a fairness key."""
        return bool(self.connection.scopes or self.connection.fairness_key)

    @property
    def is_bounded(self) -> bool:
        """Whether it has ``max_wait`` or ``defer_after``."""
        return self.max_wait_seconds is not None or self.defer_after_seconds is not None

    @property
    def can_expire(self) -> bool:
        """Whether anything bounds its wait."""
        return self.is_try or self.timeout_seconds is not None or self.is_bounded

    def share_message(self) -> None:
        """Uses one message for all equal requests of a backlog, because each takes 1.5 KB."""
        self.message = _shared_message(self.message.SerializeToString())

    def fail(self, error: BaseException) -> None:
        """Gives the caller an error, unless it has an answer or has cancelled."""
        self.answer.fail(error)

    def waited_nanos(self) -> int:
        """The time since the request began, at all nodes together."""
        return time.monotonic_ns() - self.began_at

    def expires_at(self, is_connected: bool, *, is_parked: bool = False) -> float | None:
        """When the client ends the request itself, by ``time.monotonic``; ``None`` means never.

        A connected node ends a request in time, and has a grace period for its answer. A parked
        request waits beyond ``defer_after``, because only a node can give it a ticket.
        """
        is_connected = is_connected and not is_parked
        began = self.began_at / _check.NANOS
        for_answer = max(self.asked_at / _check.NANOS - began, 0) + ANSWER_TIMEOUT_SECONDS
        if self.is_try:
            return began + for_answer
        waits = (
            []
            if self.timeout_seconds is None
            else [self.timeout_seconds + (_TIMEOUT_GRACE_SECONDS if is_connected else 0)]
        )
        grace = ANSWER_TIMEOUT_SECONDS if is_connected else 0
        if self.max_wait_seconds is not None:
            # Only a node knows how long the wait would be, so a node gets the time to answer.
            waits.append(max(self.max_wait_seconds + grace, for_answer))
        if self.defer_after_seconds is not None and not is_parked:
            waits.append(max(self.defer_after_seconds + _DEFER_GRACE_SECONDS + grace, for_answer))
        return began + min(waits) if waits else None

    def expired_error(self, reason: str) -> TurnstileError:
        """The error of a request that expired without an answer.

        ``reason`` tells why no node is connected. It is empty if one is.
        """
        waited = self.waited_nanos() / _check.NANOS
        unavailable = Unavailable(
            f"{NO_ANSWER}: {reason}" if reason else f"{NO_ANSWER} within {waited:.0f} s"
        )
        if self.is_try or self.timeout_seconds is None or waited < self.timeout_seconds:
            return unavailable
        error = DeadlineExceeded(
            f"no slot within the timeout of {self.timeout_seconds:g} s"
            + (f"; {unavailable}" if reason else "")
        )
        error.__cause__ = unavailable if reason else None
        return error

    def to_request(
        self, with_age: bool, now: int, *, was_parked: bool = False
    ) -> v1.SessionRequest:
        """The message to send at ``now``, in nanoseconds of the monotonic clock.

        ``with_age`` adds the time that the request has waited. Requests that are sent together must
        use the same ``now``, so that their ages keep their order.
        """
        request = v1.SessionRequest()
        message = request.try_acquire if self.is_try else request.acquire
        message.CopyFrom(self.message)
        message.request_id = self.request_id
        message.attempt = self.attempt
        message.made_at_nanos = self.queued_at
        waited = now - self.began_at
        if with_age and now > self.queued_at and not self.is_try:
            message.waited.CopyFrom(to_duration(now - self.queued_at))
        if self.timeout_seconds is not None:
            set_duration(message.timeout, max(to_nanos(self.timeout_seconds) - waited, 1))
        if self.lateness_nanos and not self.is_try:
            set_duration(message.lateness, self.lateness_nanos)
        spent = waited if with_age or was_parked else 0
        if self.max_wait_seconds is not None:
            set_duration(message.max_wait, max(to_nanos(self.max_wait_seconds) - spent, 0))
        if self.defer_after_seconds is not None:
            set_duration(message.defer_after, max(to_nanos(self.defer_after_seconds) - spent, 0))
        return request


@dataclass(slots=True, eq=False)
class UnaryCall:
    """A unary call without an answer. Any node can answer it, and it may be sent again."""

    method: str
    request: bytes
    expires_at: float
    """When the client ends the call, by ``time.monotonic``."""
    future: Future[bytes] = field(default_factory=Future)
    is_optional: bool = False
    """Whether it is sent only once, and its failure has no effect on the session."""

    def fail(self, error: BaseException) -> None:
        """Gives the caller an error, unless it has an answer or has cancelled."""
        fail(self.future, error)

    @classmethod
    def give_back(cls, slot: HeldSlot) -> UnaryCall:
        """A call that returns a slot by its permit."""
        request = v1.GiveBackRequest(permit=slot.grant.permit)
        expires_at = time.monotonic() + _GIVE_BACK_TIMEOUT_SECONDS
        return cls("GiveBack", request.SerializeToString(), expires_at)


PendingRequest: TypeAlias = PendingAcquire | UnaryCall
"""A request without an answer."""
