"""Permits: what callers hold while they use a slot."""

from __future__ import annotations

import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from types import TracebackType
from typing import Protocol

from . import _check
from ._check import NANOS
from ._holds.end import wait_written, written
from ._holds.lease import CancelOnLoss, Lease
from ._holds.nesting import OuterCall, name_of
from ._ids import as_uuid
from ._wire.messages import Grant
from ._wire.report import Headers, Report, check_headers, check_readings, check_status, kept_headers
from .connection import Connection
from .errors import InvalidInput, NotOpen, TurnstileError
from .hold import CurrentHold, Hold
from .reading import Reading

_NO_HOLD = nullcontext()


@dataclass(frozen=True, slots=True)
class TokenCount:
    """Numbers of tokens, by the dimension that counts them."""

    tokens: int = 0
    input_tokens: int = 0
    output_tokens: int = 0


@dataclass(frozen=True, slots=True)
class Reconciled:
    """The result of a reconcile."""

    refunded: TokenCount
    """Tokens that no longer count: at most the estimate minus the usage."""
    overage: TokenCount
    """Tokens that count in addition to the estimate: the usage minus the estimate."""


_UNCHANGED = Reconciled(TokenCount(), TokenCount())


@dataclass(frozen=True, slots=True)
class Usage:
    """The tokens that a call used. At least one field must be set."""

    tokens: int | None
    input_tokens: int | None
    output_tokens: int | None

    def __post_init__(self) -> None:
        for field in ("tokens", "input_tokens", "output_tokens"):
            object.__setattr__(self, field, _check.optional_integer(field, getattr(self, field), 0))
        if self.tokens is None and self.input_tokens is None and self.output_tokens is None:
            raise InvalidInput("tokens", "is not set: set tokens, input_tokens or output_tokens")


class Slot(Protocol):
    """A granted slot, of a node or of a fake."""

    request_id: str
    has_uuid_id: bool
    """Whether the permit returns its request id as a ``uuid.UUID``."""
    grant: Grant
    waited: float
    """The time that the request waited, in seconds."""

    def keep_hold(self) -> Lease | None:
        """Begins to renew the hold, if the grant has one. The caller must finish the lease."""

    def start(self) -> None:
        """Records the start of the call."""

    def mark_arrived(self) -> None:
        """Records that the platform has answered a call that goes on, after :meth:`start`."""

    def end_call(self, *, has_returned: bool) -> None:
        """Same as :meth:`done`, at the end of the call. A call that has not returned has raised an
        error, or was cancelled.
        """

    def done(self) -> None:
        """Ends the request, whose call may still be on its way. The slot stays used."""

    def hand_on(self) -> None:
        """Ends the request, whose call may start later. The slot stays used."""

    def postpone(self) -> Callable[[], bool]:
        """Same as :meth:`hand_on`, after :meth:`start`. Returns a function that tells whether
        the call may still start in this slot.
        """

    def give_back(self) -> None:
        """Returns the slot, which was not used."""

    def observe(self, report: Report) -> None:
        """Reports the response to the call, without waiting. The request may have ended."""

    def reconcile(self, usage: Usage) -> Reconciled:
        """Reports the tokens that the call used, and waits for the result."""

    async def reconcile_async(self, usage: Usage) -> Reconciled:
        """Same as :meth:`reconcile`, for asyncio."""


class BasePermit:
    """The common part of :class:`Permit` and :class:`AsyncPermit`."""

    _lease: Lease | None = None
    _hold: weakref.ref[Hold] | None = None
    """Weak, because the hold keeps its permit alive."""
    _outer: OuterCall | None = None
    _has_no_call = False
    """Whether the slot was given back, or its call was handed on."""
    _is_reconciled = False
    _is_prolonged = False
    """Whether the call outlasts the ``with`` block."""

    def __init__(self, slot: Slot, connection: Connection | None = None) -> None:
        self._slot = slot
        self._has_started = False
        self._has_ended = False
        self._lease = slot.keep_hold()
        if self._lease is not None and connection is not None:
            self._outer = OuterCall(self._lease, connection, slot.request_id)

    @property
    def waited(self) -> float:
        """The time that the request waited, in seconds."""
        return self._slot.waited

    @property
    def request_id(self) -> str:
        """The id of the request: the caller's own, or a random UUID. It is a ``uuid.UUID`` if the
        client has the option ``uuid_ids``.
        """
        slot = self._slot
        return as_uuid(slot.request_id) if slot.has_uuid_id else slot.request_id

    @property
    def start_within(self) -> float | None:
        """The time left to start the call, in seconds from now.

        At 0 it is too late: give the slot back. ``None`` if the limits have no delivery bound.
        """
        remaining = self._slot.grant.remaining_nanos()
        return None if remaining is None else max(remaining, 0) / NANOS

    @property
    def arrival(self) -> int:
        """The sequence number of the request's arrival at the owner of the connection. Numbers
        compare if their :attr:`owner_generation` is the same.
        """
        return self._slot.grant.arrival

    @property
    def grant_number(self) -> int:
        """The sequence number of the grant, from the same counter as :attr:`arrival`."""
        return self._slot.grant.grant_number

    @property
    def owner_generation(self) -> int:
        """The random id of the owner generation that issued :attr:`arrival` and
        :attr:`grant_number`.
        """
        return self._slot.grant.owner_generation

    @property
    def permit(self) -> bytes:
        """An opaque token that identifies the slot at any node."""
        return self._slot.grant.permit

    @property
    def wants_readings(self) -> bool:
        """Whether a limit of the request follows its platform, so that :meth:`observe` has an
        effect. An operator may have set such a limit.
        """
        return self._slot.grant.wants_readings

    @property
    def hold(self) -> Hold | None:
        """The places of the call; ``None`` if no limit on concurrent calls applies. An operator may
        have set such a limit. The hold ends with the permit.
        """
        if self._lease is None:
            return None
        hold = None if self._hold is None else self._hold()
        if hold is None:
            hold = Hold(self._lease, self)
            self._hold = weakref.ref(hold)
        return hold

    def hand_on(self) -> str | None:
        """Ends the permit but not its hold, and returns the text for ``take_over``. Another client
        must take the hold over before its lease ends. Without a hold, it returns ``None`` and
        changes nothing.

        Raises :class:`~turnstile.NotOpen` if the hold has ended or was handed on.
        """
        hold = self.hold
        return None if hold is None else hold.hand_on()

    def start(self) -> None:
        """Reports that the request starts now. Call it right before a long request.

        The guard of the call then counts from now, and not from the latest start that
        :attr:`start_within` allows. ``throttle`` and the decorator report the start themselves.
        """
        if not (self._has_started or self._has_ended):
            self._has_started = True
            self._slot.start()

    def observe(
        self,
        status: int | None = None,
        headers: Headers | None = None,
        *,
        readings: Reading | Iterable[Reading] | None = None,
        max_pause: float | None = None,
    ) -> None:
        """Reports the response to the call, for limits that follow their platform:
        ``permit.observe(response.status_code, response.headers)``.

        Report each response as soon as its head has arrived, even one without a reading, because
        other requests may wait for it. Does not block, and also works after the permit has ended.
        Does nothing unless the permit :attr:`wants_readings`. Without a node, the report is lost.

        :param status: HTTP status of the response.
        :param headers: a mapping, pairs, or the headers of an HTTP library. Only ``Date``, ``Age``
            and those with ``limit`` in their name are sent, up to 2 KiB.
        :param readings: what the body says about budgets. The first 16 count.
        :param max_pause: longest time for which this report may stop the connection, 0 to 604,800
            seconds. Default: an hour.

        No value from a platform raises an error. A mistake of the program, such as a response in
        place of its headers, raises :class:`~turnstile.InvalidInput`.
        """
        # Checked in any case, or a mistake would show only once an operator lets a limit follow.
        number, pairs = check_status(status), check_headers(headers)
        stated = check_readings(readings)
        max_pause = _check.optional_seconds("max_pause", max_pause, 0, _check.MAX_PAUSE_SECONDS)
        if self.wants_readings:
            self._slot.observe(Report(number, kept_headers(pairs), stated, max_pause))

    def done(self) -> None:
        """Reports that the call has returned, and ends the request and its hold. The slot stays
        used. Leaving the ``with`` block without an exception does the same.
        """
        self._end_call(has_returned=True)

    def give_back(self) -> None:
        """Returns the slot, so that another request gets it. The call must not have started, and
        must not start later.

        Does not block. Does nothing if the permit has ended.
        """
        self._end_unused()()

    def _end_unused(self) -> Callable[[], None]:
        """Ends the permit of a call that will not start. The result gives its slot back."""
        if not self._end():
            return lambda: None
        self._has_no_call = True
        self._finish_hold(ends_hold=False)
        return self._slot.give_back

    def _postpone(self) -> Callable[[], bool]:
        """See :meth:`Slot.postpone`. A hold can't wait for a call that may never start."""
        return self._slot.postpone() if self._lease is None and self._end() else lambda: False

    def _prolong(self) -> None:
        """Lets the call go on in the event loop of this thread, after the ``with`` block."""
        self._is_prolonged = True
        if self._outer is not None:
            self._outer.leave()

    def _end_prolonged(self, error: BaseException | None = None) -> None:
        self._is_prolonged = False
        self._leave_block(error)

    def _enter_block(self) -> None:
        if self._outer is not None:
            self._outer.enter()

    def _leave_block(self, error: BaseException | None) -> None:
        if not self._is_prolonged:
            self._end_call(has_returned=error is None)

    def _end_call(self, *, has_returned: bool) -> None:
        if self._end():
            self._slot.end_call(has_returned=has_returned)
        self._finish_hold(ends_hold=True)

    def _end_early(self) -> None:
        """Ends the request of a call that may still be on its way."""
        if self._end():
            self._slot.done()
        self._finish_hold(ends_hold=True)

    def _end_handed_on(self) -> None:
        self._has_no_call = True
        if self._has_started:
            self._end_early()
        elif self._end():
            self._slot.hand_on()

    def _finish_hold(self, *, ends_hold: bool) -> None:
        """Without ``ends_hold``, the node ends the hold as a part of another message."""
        if self._lease is not None:
            self._lease.finish(ends_hold=ends_hold)

    def _end_for_reconcile(self, strict: bool) -> bool:
        """Ends the permit. Returns whether its estimate is still to be corrected."""
        if _check.boolean("strict", strict) and self._has_ended:
            raise NotOpen("the permit has ended: reconcile it inside the with block")
        if self._has_no_call:
            raise NotOpen("the permit was given back or handed on: it has no tokens to reconcile")
        if self._end():
            self._finish_hold(ends_hold=False)
        return not self._is_reconciled

    @contextmanager
    def _reconciling(self, strict: bool) -> Iterator[None]:
        """The call is paid for, so its caller must not lose the answer to our bookkeeping."""
        try:
            yield
            self._is_reconciled = True
        except TurnstileError as error:
            if strict or isinstance(error, InvalidInput):
                raise

    def _end(self) -> bool:
        had_ended, self._has_ended = self._has_ended, True
        return not had_ended

    def __del__(self) -> None:
        self._end_early()


def report_start(permit: object) -> None:
    """Reports the start of a call. It has no permit if no node has answered."""
    if isinstance(permit, BasePermit):
        permit.start()


def calling(permit: object, function: object) -> AbstractContextManager[object]:
    """Surrounds a function that is the whole call: reports its start, and makes its hold the
    current one.
    """
    report_start(permit)
    if not isinstance(permit, BasePermit) or (hold := permit.hold) is None:
        return _NO_HOLD
    if permit._outer is not None:
        permit._outer.function = f"function {name_of(function)}"
        permit._outer.may_be_garbage = False
    return CurrentHold(hold)


def calling_async(permit: object, function: object) -> AbstractContextManager[object]:
    """Same as :func:`calling`, but it cancels the call if the hold is lost."""
    current = calling(permit, function)
    lease = permit._lease if isinstance(permit, BasePermit) else None
    return current if lease is None else _cancelled_on_loss(current, lease)


@contextmanager
def resuming(permit: BasePermit) -> Iterator[None]:
    """Surrounds the rest of a prolonged call, which a task awaits. Ends the permit."""
    hold, lease = permit.hold, permit._lease
    assert hold is not None
    assert lease is not None
    permit._enter_block()
    try:
        with _cancelled_on_loss(CurrentHold(hold), lease):
            yield
    except BaseException as error:
        permit._end_prolonged(error)
        raise
    permit._end_prolonged()


@contextmanager
def _cancelled_on_loss(current: AbstractContextManager[object], lease: Lease) -> Iterator[None]:
    with current, CancelOnLoss(lease):
        yield


class Permit(BasePermit):
    """The right to make one request, inside its ``with`` block.

    Start the request within :attr:`start_within`, or call :meth:`give_back`.
    """

    def reconcile(
        self,
        tokens: int | None = None,
        *,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        strict: bool = False,
    ) -> Reconciled:
        """Replaces the estimated tokens by the tokens that the call used, and ends the permit
        and its hold. Only the first reconcile counts. It may follow the end of the permit.

        Unused tokens are free again. Excess tokens count from now on. If a node fails, the report
        is sent to another one, and still counts once.

        It corrects nothing, and returns zeros, if the estimate's window has passed, if no limit
        counts tokens, or if no node answers within 10 s.

        :param strict: whether to raise :class:`~turnstile.NotOpen` or
            :class:`~turnstile.Unavailable` in these cases, and if the permit has ended.

        Raises :class:`~turnstile.NotOpen` if the permit was given back or handed on.
        """
        usage = Usage(tokens, input_tokens, output_tokens)
        if self._end_for_reconcile(strict):
            with self._reconciling(strict):
                return self._slot.reconcile(usage)
        return _UNCHANGED

    def __enter__(self) -> Permit:
        self._enter_block()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._leave_block(error)
        if self._lease is not None and not self._is_prolonged:
            wait_written(self._lease)


class AsyncPermit(BasePermit):
    """The right to make one request, inside its ``async with`` block.

    Start the request within :attr:`start_within`, or call :meth:`give_back`.
    """

    async def reconcile(
        self,
        tokens: int | None = None,
        *,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        strict: bool = False,
    ) -> Reconciled:
        """Same as :meth:`Permit.reconcile`."""
        usage = Usage(tokens, input_tokens, output_tokens)
        if self._end_for_reconcile(strict):
            with self._reconciling(strict):
                return await self._slot.reconcile_async(usage)
        return _UNCHANGED

    async def __aenter__(self) -> AsyncPermit:
        self._enter_block()
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._leave_block(error)
        if self._lease is not None:
            await written(self._lease, error)
