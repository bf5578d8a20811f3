"""Ends the waits that would keep a program from ending after Ctrl-C.

Python raises ``KeyboardInterrupt`` in the main thread only. That thread then leaves the ``with``
block of a ``ThreadPoolExecutor``, which joins the pool's threads. If they wait for slots, the
program would not end before the pool's last task is served.

Promises: only calls that were waiting are interrupted, and the tasks that were queued behind them.
Those tasks make their calls later, for a connection that is still full, while the interrupt leaves
a pool's block or has ended the main thread.
Must not: install a signal handler. Signal handlers belong to the program.
"""

from __future__ import annotations

import math
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Executor
from dataclasses import dataclass, field
from types import FrameType

from .._base.stacks import current_frames, handled_exception, locals_of, walk_stack
from .._check import NANOS
from .._wire.pending import PendingAcquire

_CHECK_INTERVAL_SECONDS = 0.25

_LOOK_INTERVAL_SECONDS = 0.002
"""How exactly calls are told to begin before or after an interrupt. A look reads all threads."""

_MIN_HANDLING_SECONDS = 0.2
"""How long a call must wait during an interrupt before it ends. A call with free capacity gets its
slot faster, and an interactive shell handles an interrupt faster.
"""


@dataclass(slots=True)
class _Interrupt:
    """One Ctrl-C, and what was there before it."""

    error_id: int
    """A reference to the exception would keep the main thread's frames alive."""
    since: float
    waiting: set[PendingAcquire]
    backlogs: set[tuple[str, str]]
    abandoned: set[tuple[str, str]] = field(default_factory=set)
    """The backlogs of which a call was interrupted."""

    def has_queued(self, call: PendingAcquire) -> bool:
        return _key(call) in self.backlogs and _is_leaving()


class InterruptWatch:
    """Watches the main thread for one session. Only for the session's thread."""

    def __init__(
        self, send: Callable[[PendingAcquire], None], cancel: Callable[[PendingAcquire], None]
    ) -> None:
        self._send, self._cancel = send, cancel
        self._new: list[PendingAcquire] = []
        """The calls since the last poll."""
        self._calls: dict[threading.Thread | None, PendingAcquire] = {}
        """The last call of each thread."""
        self._interrupt: _Interrupt | None = None
        self._look_at, self._check_at = -math.inf, math.inf

    def acquire(self, call: PendingAcquire) -> None:
        """Sends the call of a thread that Python joins, unless its backlog was interrupted."""
        interrupt = self._interrupt
        if (
            interrupt is not None
            and _key(call) in interrupt.abandoned
            and interrupt.has_queued(call)
            and interrupt.error_id == _current_interrupt_id()
        ):
            call.answer.fail(KeyboardInterrupt())
            return
        self._new.append(call)
        self._send(call)

    def watch(self, call: PendingAcquire) -> None:
        """Watches a call until it has an answer."""
        self._new.append(call)

    def poll(self, now: float) -> float:
        """Ends the calls that are interrupted. Returns when to call again."""
        if not self._new and now < self._check_at:
            return self._check_at
        if now >= self._look_at:
            self._look_at = now + _LOOK_INTERVAL_SECONDS
            self._look(now)
        for call in self._new:
            self._calls[call.joined_thread] = call
        self._new.clear()
        if now >= self._check_at:
            self._calls = {key: it for key, it in self._calls.items() if not it.answer.done()}
            self._check_at = math.inf
            if self._interrupt is not None:
                self._end_calls(self._interrupt, now)
        if self._calls or self._interrupt is not None:
            self._check_at = min(self._check_at, now + _CHECK_INTERVAL_SECONDS)
        return self._check_at

    def _look(self, now: float) -> None:
        error_id = _current_interrupt_id()
        if error_id is None:
            self._interrupt = None
        elif self._interrupt is None or self._interrupt.error_id != error_id:
            # A call that has outlasted a check may have got its slot only after the interrupt.
            checked_at = self._check_at - _CHECK_INTERVAL_SECONDS - _MIN_HANDLING_SECONDS
            waiting = {
                it
                for it in self._calls.values()
                if not it.answer.done() or it.began_at / NANOS < checked_at
            }
            backlogs = set(map(_key, waiting))
            self._interrupt = _Interrupt(error_id, now, waiting, backlogs)

    def _end_calls(self, interrupt: _Interrupt, now: float) -> None:
        for call in self._calls.values():
            is_due = now >= max(interrupt.since, call.began_at / NANOS) + _MIN_HANDLING_SECONDS
            if is_due and (call in interrupt.waiting or interrupt.has_queued(call)):
                interrupt.abandoned.add(_key(call))
                self._cancel(call)
                # Not an `Exception`: a thread that retries failed calls would catch it.
                call.fail(KeyboardInterrupt())


def joined_thread() -> threading.Thread | None:
    """The current thread, if Python joins it before the program ends."""
    thread = threading.current_thread()
    return None if thread.daemon or thread is threading.main_thread() else thread


def _key(call: PendingAcquire) -> tuple[str, str]:
    return call.connection.platform, call.connection.connection


def _current_interrupt_id() -> int | None:
    """Identifies the interrupt that the main thread is handling, or that has ended it."""
    if getattr(sys, "last_type", None) is KeyboardInterrupt and _has_ended():
        return id(KeyboardInterrupt)
    return _interrupt_id(handled_exception(threading.main_thread().ident or 0))


def _interrupt_id(error: object) -> int | None:
    # A program may answer Ctrl-C with `sys.exit`.
    cause = error.__context__ if isinstance(error, SystemExit) else error
    return id(cause) if isinstance(cause, KeyboardInterrupt) else None


def _has_ended() -> bool:
    """Whether the main thread has left the program's code and joins the other threads."""
    return all(frame.f_globals.get("__name__") == "threading" for frame in _main_stack()[-1:])


def _is_leaving() -> bool:
    """A program that has caught the interrupt, and joins a pool, wants the pool's results."""
    exits = (frame for frame in _main_stack() if frame.f_code is Executor.__exit__.__code__)
    return any(_interrupt_id(locals_of(frame).get("exc_val")) for frame in exits) or _has_ended()


def _main_stack() -> list[FrameType]:
    """Innermost first."""
    return list(walk_stack(current_frames().get(threading.main_thread().ident or 0)))
