"""Serves the tasks of one event loop that wait together at the fake.

Promises: the clock advances only when no request can be granted, and after the tasks that got a
slot have had time to make their next request. If all requests wait for the places of living
holders, these first get real time to end their calls.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from contextvars import Context
from threading import RLock
from typing import Protocol

from .._check import NANOS
from .._sessions.nested_lookups import FIRST_PAUSE_SECONDS
from ..errors import (
    DeadlineExceeded,
    NestedCall,
    NotNow,
    RequestIdReused,
    Superseded,
    TurnstileError,
)
from ..permit import Slot
from .connection import FakeConnection
from .holds import NEVER, PATIENCE_SECONDS
from .line import Blocked, Waiter, line_up
from .nesting import FakeNesting
from .tickets import FakeTickets
from .timer import LoopTimer

_IDLE_TURNS = 8
"""How many turns of the event loop pass without an event before the clock advances."""


class _Clock(Protocol):
    @property
    def nanos(self) -> int: ...
    def _advance_to(self, nanos: int) -> None: ...


class _Fake(Protocol):
    """What the tasks need of :class:`~turnstile.testing.FakeTurnstile`."""

    _lock: RLock
    _nesting: FakeNesting
    _tickets: FakeTickets

    @property
    def clock(self) -> _Clock: ...
    def _grant(self, waiter: Waiter) -> Slot: ...
    def _refusal(self, waiter: Waiter, start: int, blocker: FakeConnection) -> NotNow | None: ...


class WaitingTasks:
    """The waiting requests of one event loop."""

    def __init__(self, fake: _Fake, loop: asyncio.AbstractEventLoop) -> None:
        self._fake = fake
        self._loop = loop
        self._patience: LoopTimer | None = None
        self._nesting_check: LoopTimer | None = None
        self.answers: dict[Waiter, asyncio.Future[Slot]] = {}
        self._is_serving = False
        self._idle_turns = 0
        self._context = Context()
        """For callbacks, which would otherwise keep the context of one caller alive."""

    async def acquire(self, waiter: Waiter) -> Slot:
        """Waits for the slot of a request."""
        self._supersede(waiter)
        answer: asyncio.Future[Slot] = self._loop.create_future()
        self.answers[waiter] = answer
        self._resume()
        try:
            return await answer
        except asyncio.CancelledError:
            self.answers.pop(waiter, None)
            self.wake()
            if not answer.cancelled() and answer.exception() is None:
                answer.result().give_back()
            raise

    def wake(self) -> None:
        """Serves the requests again, because there may be room. Any thread may call this."""
        if self.answers or self._patience is not None:
            # The event loop may be closed.
            with suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._resume, context=self._context)

    def _resume(self) -> None:
        if self._patience is not None:
            self._patience.cancel()
            self._patience = None
        self._idle_turns = 0
        if not self._is_serving:
            self._is_serving = True
            self._loop.call_soon(self._serve, context=self._context)

    def _supersede(self, retry: Waiter) -> None:
        identity = retry.connection, retry.pending.request_id
        for earlier in list(self.answers) if retry.pending.has_chosen_id else ():
            if (earlier.connection, earlier.pending.request_id) != identity:
                continue
            if earlier.pending.arguments != retry.pending.arguments:
                raise RequestIdReused("the id waits with other arguments")
            retry.parts, retry.joined = earlier.parts, earlier.joined
            self._fail(earlier, Superseded("a retry with the same request id replaced this one"))

    def _serve(self) -> None:
        self.answers = {waiter: it for waiter, it in self.answers.items() if not it.done()}
        self._is_serving = bool(self.answers)
        if not self._is_serving:
            return
        if self._idle_turns in (0, _IDLE_TURNS):
            with self._fake._lock:
                self._step()
        else:
            self._idle_turns += 1
        if self._is_serving:
            self._loop.call_soon(self._serve, context=self._context)

    def _step(self) -> None:
        now, waiting = self._fake.clock.nanos, len(self.answers)
        for waiter in list(self.answers) if self._fake._nesting else ():
            if isinstance(error := waiter.pending.answer.error(), NestedCall):
                self._fail(waiter, error)
        lines, unserved = (
            line_up(self.answers, self._fake._tickets.due(now), now),
            len(self.answers),
        )
        for line in lines:
            for waiter in line.grants():
                self.answers.pop(waiter).set_result(self._fake._grant(waiter))
        if len(self.answers) == unserved:
            self._end_long_waits([it for line in lines for it in line.blocked()], now)
        if len(self.answers) < waiting:
            self._idle_turns = 0
        elif self._idle_turns < _IDLE_TURNS:
            self._idle_turns += 1
        elif not self._resolve_nesting():
            self._let_time_pass(min(line.changes_at for line in lines), now)

    def _resolve_nesting(self) -> bool:
        """Fails inner calls that are stuck. It repeats itself, because an outer call may begin to
        wait for its inner call at any time.
        """
        if self._nesting_check is not None:
            self._nesting_check.cancel()
        fake = self._fake
        if not (fake._nesting and self.answers):
            return False
        self._nesting_check = LoopTimer(self._loop, FIRST_PAUSE_SECONDS, self._resolve_nesting)
        with fake._lock:
            return fake._nesting.resolve(fake.clock.nanos)

    def _let_time_pass(self, room_at: int, now: int) -> None:
        limits = (waiter.waits_until for waiter in self.answers)
        until = min([room_at, *(it for it in limits if it is not None and it > now)])
        if room_at < NEVER:
            self._advance_to(until)
            return
        self._is_serving = False
        if until < NEVER:
            seconds = min((until - now) / NANOS, PATIENCE_SECONDS)
            self._patience = LoopTimer(self._loop, seconds, lambda: self._advance_to(until))

    def _advance_to(self, nanos: int) -> None:
        self._fake.clock._advance_to(nanos)
        self._resume()

    def _end_long_waits(self, blocked: list[Blocked], now: int) -> None:
        for line in (it for it in blocked if any(map(_may_be_refused, it.waiters))):
            for waiter, start, state in line.estimates(now):
                latest = max((start, state), waiter.start_alone(now), key=lambda it: it[0])
                if error := self._fake._refusal(waiter, *latest):
                    self._fail(waiter, error)
        for waiter in list(self.answers):
            if waiter.deadline is not None and waiter.deadline <= now:
                self._fail(waiter, timed_out(waiter))

    def _fail(self, waiter: Waiter, error: TurnstileError) -> None:
        waiter.pending.answer.cancel()
        answer = self.answers.pop(waiter)
        with self._fake._lock:
            waiter.leave()
        if not answer.done():
            answer.set_exception(error)


def timed_out(waiter: Waiter) -> DeadlineExceeded:
    """The error of a request whose timeout has passed."""
    return DeadlineExceeded(f"no slot within the timeout of {waiter.pending.timeout_seconds:g} s")


def _may_be_refused(waiter: Waiter) -> bool:
    it = waiter.pending
    return it.is_try or it.max_wait_seconds is not None or it.defer_after_seconds is not None
