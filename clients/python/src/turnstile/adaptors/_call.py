"""One request of an HTTP library at its connection: its slots, hold, tokens and refusal.

Must not: know a library.
"""

from __future__ import annotations

import logging
import math
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import asdict, dataclass
from functools import partial
from typing import Any

from .. import _check
from .._base.threads import is_session_thread
from .._base.time import monotonic
from .._holds.end import wait_written, written
from .._holds.lease import CancelOnLoss, Lease
from .._wire.pending import PendingAcquire
from ..connection import Connection, all_limits
from ..errors import (
    BoundReached,
    DeadlineExceeded,
    InvalidInput,
    NotNow,
    NotOpen,
    TurnstileError,
    Unavailable,
)
from ..permit import AsyncPermit, BasePermit, Permit, TokenCount, report_start
from ..throttling import AsyncThrottling, BlockingThrottling
from ._refusal import read_refusal
from ._tokens import (
    ACCOUNTINGS,
    Accounting,
    Meter,
    accounting_of,
    estimate,
    token_limits,
    uses_tokens,
)

DEFAULT_MAX_PAUSE = 3600.0

_FIRST_NAP_SECONDS = 0.05
"""After a slot that came too early, the time until the next request. It doubles each time."""

_REFUND_SECONDS = 1.0
"""How long a node may need to free a slot that was given back."""

_log = logging.getLogger("turnstile")


@dataclass(frozen=True, slots=True)
class Options:
    """The options that all adaptors have."""

    max_wait: float | None
    max_pause: float
    tokens: Accounting | None

    def __post_init__(self) -> None:
        _check.optional_seconds("max_wait", self.max_wait, 0, _check.MAX_WAIT_SECONDS)
        _check.seconds("max_pause", self.max_pause, 0, _check.MAX_PAUSE_SECONDS)
        if self.tokens is not None:
            _check.one_of("tokens", self.tokens, ACCOUNTINGS)


@dataclass(frozen=True, slots=True)
class Outgoing:
    """What an adaptor knows about a request."""

    method: str
    host: str
    path: str
    body: bytes | str | None
    """``None`` if reading it would consume it."""


@dataclass(frozen=True, slots=True)
class Pause:
    """A pause that a node has accepted."""

    seconds: float
    asked_at: float
    """By ``time.monotonic``. The pause began no earlier."""


class BaseCall(ABC):
    """What :class:`Call` and :class:`AsyncCall` decide without waiting."""

    def __init__(self, options: Options, connection: Connection, request: Outgoing) -> None:
        self._options = options
        self.connection = connection
        self._request = request
        self._permit: BasePermit | None = None
        self._estimate: TokenCount | None = None
        self.meter: Meter | None = None
        """Reads the usage from the response, if the request has an estimate to correct."""
        self._token_limits = token_limits(connection)
        if self._token_limits:
            self._make_estimate()

    def _make_estimate(self) -> None:
        request = self._request
        self._estimate = TokenCount()
        if uses_tokens(request.method, request.path):
            accounting = self._options.tokens or accounting_of(request.host)
            self._estimate = estimate(request.path, request.body, accounting, self._token_limits)
            self.meter = Meter(self._estimate, accounting)

    @contextmanager
    def _learning_limits(self) -> Iterator[None]:
        """Suppresses the refusal by a limit on tokens that the connection does not state, such as
        an operator's. The next acquire has an estimate that fits this limit.
        """
        try:
            yield
        except InvalidInput as error:
            limit = error._token_limit
            if limit is None or limit in self._token_limits:
                raise
            self._token_limits.append(limit)
            self._make_estimate()

    def stands_for(self, connection: Connection, request: Outgoing) -> bool:
        """Whether the slot of this call is what such a request would wait for."""
        return connection == self.connection and (
            self._estimate is None or request == self._request
        )

    def competes_with(self, connection: Connection) -> bool:
        """Whether a request of a connection might wait for the slot of this call."""
        own = self.connection
        return (own.platform, own.connection) == (connection.platform, connection.connection)

    def longest_preparation(self) -> float:
        """In how many seconds a call that has just got its slot must be sent at the latest.

        It may spend half of its longest guard. The other half is for the way to the platform.
        """
        assert self._permit is not None
        guards = [
            (limit.window_seconds or math.inf) / 2
            if limit.guard_seconds is None
            else limit.guard_seconds
            for limit in all_limits(self.connection)
        ]
        # Only the node knows the limits of an operator.
        at_node = self._permit._slot.grant.report_within_nanos / _check.NANOS or math.inf
        return (self._permit.start_within or 0) + min([at_node, *guards]) / 2

    def give_back(self) -> None:
        """Returns the slot of an attempt that has sent nothing. Any thread may call this."""
        permit, self._permit = self._permit, None
        if permit is not None:
            permit.give_back()

    @property
    def has_hold(self) -> bool:
        """Whether the open attempt has a hold, which lasts until the end of its response's body."""
        return self._lease is not None

    def check_hold(self) -> None:
        """Raises :class:`~turnstile.HoldLost` if the open attempt has lost its hold."""
        lease = self._lease
        if lease is not None and lease.is_lost:
            raise lease.error()

    def on_read(self) -> None:
        """Notes that the caller reads the body, so that its calls until the end are inner calls."""
        if self._permit is not None and self._permit._outer is not None:
            self._permit._outer.enter()

    def on_return(self) -> None:
        """Notes that the caller gets the response. Another thread or task may read the body."""
        if self._permit is not None and self._permit._outer is not None:
            self._permit._outer.runner = None

    def _begin(self, permit: BasePermit) -> None:
        """Begins an attempt, which :meth:`start` must report before it is sent."""
        self._permit = permit
        if permit._outer is not None:
            # The path is left out, because it may have a secret.
            permit._outer.function = f"a {self._request.method} request whose response is open"
            permit._outer.enter()

    def start(self) -> None:
        """Reports that the request is sent now. From then on, its slot can't be given back."""
        report_start(self._permit)

    def end_hold(self) -> None:
        """Frees the places, because the body has ended, has failed or is closed."""
        lease = self._lease
        if lease is not None and self.meter is None:
            self._end(None)
        elif lease is not None:
            lease.finish(ends_hold=True)
            self._on_hold_ended(lease)

    @abstractmethod
    def _on_hold_ended(self, lease: Lease) -> None:
        """Makes the caller wait until the end of a hold is written."""

    @property
    def _lease(self) -> Lease | None:
        lease = None if self._permit is None else self._permit._lease
        return None if lease is None or lease.is_over else lease

    def on_error(self, error: BaseException) -> None:
        """Ends an attempt that got no response. It may have reached the platform."""
        self._end(error)

    def on_response(self, status: int, headers: Mapping[str, str]) -> None:
        """Ends an attempt that got a response. With a meter or a hold, its body ends it."""
        if self._permit is not None:
            self._permit._slot.mark_arrived()
        if self._permit is not None and self._permit.wants_readings:
            self._permit.observe(status, headers, max_pause=self._options.max_pause)
        if self.meter is not None:
            self.meter.begin(status, headers.get("content-type", ""))
        elif not self.has_hold:
            self._end(None)

    def _end(self, error: BaseException | None) -> None:
        permit, self._permit = self._permit, None
        if permit is not None:
            permit._leave_block(error)
            if permit._lease is not None:
                self._on_hold_ended(permit._lease)

    def _end_unanswered(self) -> None:
        """Ends the attempt before a retry, if the adaptor has not seen how it ended."""
        permit, self._permit = self._permit, None
        if permit is not None:
            permit._end_early()

    def _asking(self, grace: float = 0, **options: Any) -> partial[PendingAcquire]:
        """The first ``grace`` seconds do not count towards ``max_wait``."""
        if self._estimate is not None:
            options |= asdict(self._estimate)
        if self._options.max_wait is not None:
            longest = min(self._options.max_wait + grace, _check.MAX_WAIT_SECONDS)
            options.setdefault("max_wait", longest)
        return partial(PendingAcquire.of, self.connection, niceness=None, **options)

    @contextmanager
    def _replacing(self, former: BaseCall) -> Iterator[dict[str, Any]]:
        """Surrounds the wait for a slot in place of an unused one, and yields its options. If the
        wait ends without a slot, the caller must ask again.
        """
        with suppress(DeadlineExceeded, BoundReached), ExitStack() as unused:
            if former._permit is not None:
                unused.callback(former._permit._end_unused())
            options: dict[str, Any] = {"on_asked": unused.close}
            if self._options.max_wait is not None:
                # The former slot still counts, so the node would refuse the request at once.
                options |= {"max_wait": None, "timeout": _REFUND_SECONDS}
            yield options

    def _pause_for(self, status: int, headers: Mapping[str, str], body: bytes) -> dict[str, Any]:
        """The arguments of ``penalize`` for a response; empty if it pauses nothing."""
        refusal = read_refusal(status, headers, body, time.time())
        if refusal is None or refusal.seconds is None or refusal.callers == "request":
            return {}
        max_pause = self._options.max_pause
        if refusal.seconds > max_pause:
            message = "the platform of %s asks for a pause of %.0f s; max_pause shortens it to %g s"
            _log.warning(message, self._name, refusal.seconds, max_pause)
        pause: dict[str, Any] = {"seconds": min(refusal.seconds, max_pause)}
        scopes = self.connection.scopes
        if scopes and refusal.callers == "app":
            pause["whole_connection"] = True
        elif scopes and refusal.callers == "account":
            pause["scope"] = scopes[-1].name
        return pause if pause["seconds"] else {}

    def _usage(self) -> TokenCount | None:
        """The tokens that replace the estimate of the open attempt, if any do."""
        return None if self.meter is None or is_session_thread() else self.meter.usage()

    @contextmanager
    def _logging_failure(self, action: str) -> Iterator[None]:
        """The caller gets its response even if no node answers."""
        try:
            yield
        except NotOpen:
            # The call took longer than the window in which its tokens counted.
            pass
        except TurnstileError as error:
            _log.warning("cannot %s: %s", action, error)

    @property
    def _name(self) -> str:
        return f"{self.connection.platform}/{self.connection.connection}"


class Call(BaseCall):
    """A request of a thread."""

    def __init__(
        self,
        client: BlockingThrottling,
        options: Options,
        connection: Connection,
        request: Outgoing,
    ) -> None:
        super().__init__(options, connection, request)
        self._client = client
        self.pause: Pause | None = None
        """The pause that the refusal of the latest attempt has caused."""

    def take_slot(self, queued_at: int | None, former: BaseCall | None) -> None:
        """Waits for the slot of the first attempt.

        :param queued_at: when an earlier wait began, whose rank this one has.
        :param former: a call whose unused slot is given back.
        """
        if former is not None:
            with self._replacing(former) as options:
                self._begin(self._acquire(queued_at=queued_at, **options))
        if self._permit is None:
            self._begin(self._acquire(queued_at=queued_at))

    def wait(self, delay: float = 0, passed: float = 0) -> None:
        """Waits for the slot of a retry, which must start immediately.

        :param delay: the seconds that a retry would sleep first. :attr:`pause` must last as long.
        :param passed: how many of these seconds are over.
        """
        self._end_unanswered()
        self.pause = None
        self._begin(self._acquire_after(delay, passed))
        self.start()

    def sit_out(self, delay: float) -> None:
        """Spends a delay in the queue as :meth:`wait` does, but keeps no slot."""
        self._acquire_after(delay, 0).give_back()

    def _acquire(self, **options: Any) -> Permit:
        while True:
            with self._learning_limits():
                return self._client._acquire_permit(self.connection, self._asking(**options))

    def _acquire_after(self, delay: float, passed: float) -> Permit:
        """Returns a permit that was granted after the delay."""
        spent, nap = 0.0, _FIRST_NAP_SECONDS
        while True:
            began, is_due = monotonic(), passed + spent >= delay
            try:
                permit = self._acquire(grace=max(delay - spent, 0))
            except (NotNow, BoundReached, Unavailable):
                # These may pass with the delay.
                if is_due:
                    raise
                spent += monotonic() - began
                nap = delay
            else:
                # The clock of a fake client runs ahead of the real one.
                spent += max(monotonic() - began, permit.waited)
                if is_due or passed + spent >= delay:
                    return permit
                # The pause has not reached the owner yet, or has ended early.
                permit.give_back()
            seconds = min(nap, max(delay - spent, 0))
            time.sleep(seconds)
            spent, nap = spent + seconds, 2 * nap

    def pause_if_refused(self, status: int, headers: Mapping[str, str], body: bytes) -> None:
        """Pauses a scope or the connection if the response is a refusal that concerns others."""
        if pause := self._pause_for(status, headers, body):
            asked = Pause(pause.pop("seconds"), monotonic())
            with self._logging_failure("pause a connection that was refused"):
                self._client.penalize(self.connection, asked.seconds, **pause)
                self.pause = asked

    def settle(self) -> None:
        """Ends the attempt, and replaces its estimate by the usage that the meter has read."""
        if isinstance(self._permit, Permit) and (usage := self._usage()) is not None:
            with self._logging_failure("reconcile the tokens of a call"):
                self._permit.reconcile(**asdict(usage), strict=True)
        self._end(None)

    def _on_hold_ended(self, lease: Lease) -> None:
        wait_written(lease)


class AsyncCall(BaseCall):
    """Same as :class:`Call`, for asyncio."""

    def __init__(
        self, client: AsyncThrottling, options: Options, connection: Connection, request: Outgoing
    ) -> None:
        super().__init__(options, connection, request)
        self._client = client
        self._guard = CancelOnLoss(None)
        self._unwritten: Lease | None = None

    def cancel_on_loss(self) -> CancelOnLoss:
        """Surrounds a wait for the platform, which the loss of the hold cancels."""
        self._guard = CancelOnLoss(self._lease)
        return self._guard

    async def take_slot(self, queued_at: int | None, former: BaseCall | None) -> None:
        """Same as :meth:`Call.take_slot`."""
        if former is not None:
            with self._replacing(former) as options:
                self._begin(await self._acquire(queued_at=queued_at, **options))
        if self._permit is None:
            self._begin(await self._acquire(queued_at=queued_at))

    async def wait(self) -> None:
        """Same as :meth:`Call.wait`."""
        self._end_unanswered()
        self._begin(await self._acquire())
        self.start()
        self._guard.follow(self._lease)

    async def _acquire(self, **options: Any) -> AsyncPermit:
        while True:
            with self._learning_limits():
                return await self._client._acquire_permit(self.connection, self._asking(**options))

    async def pause_if_refused(self, status: int, headers: Mapping[str, str], body: bytes) -> None:
        """Same as :meth:`Call.pause_if_refused`."""
        if pause := self._pause_for(status, headers, body):
            with self._logging_failure("pause a connection that was refused"):
                await self._client.penalize(self.connection, pause.pop("seconds"), **pause)

    async def settle(self) -> None:
        """Same as :meth:`Call.settle`."""
        if isinstance(self._permit, AsyncPermit) and (usage := self._usage()) is not None:
            with self._logging_failure("reconcile the tokens of a call"):
                await self._permit.reconcile(**asdict(usage), strict=True)
        self._end(None)
        await self.flush()

    async def flush(self, error: BaseException | None = None) -> None:
        """Waits until the end of the last hold is written. ``error`` has ended the attempt."""
        lease, self._unwritten = self._unwritten, None
        await written(lease, error)

    def _on_hold_ended(self, lease: Lease) -> None:
        self._unwritten = lease
