"""The answer to one request, which passes from the session's thread to the caller.

Promises: the first outcome counts, so either the caller gets a result, or its sender learns that
the request was cancelled. Must not: take a lock, except to sleep. The locks of
``concurrent.futures.Future`` cost a call about a tenth of its processor time.
"""

from __future__ import annotations

import copy
import threading
from collections.abc import Callable
from concurrent.futures import CancelledError, Future
from typing import Any, Generic, TypeVar

T = TypeVar("T")

_SIGNAL_SECONDS = 1.0
"""How often the main thread wakes. Only that thread runs signal handlers, such as that of Celery's
time limit, and it is not woken if the kernel gives the signal to a thread of the client.
"""


class Answer(Generic[T]):
    """A result, an error or a cancellation. Any thread may set it, and one caller waits for it."""

    __slots__ = ("_notify", "_outcomes")

    def __init__(self) -> None:
        self._outcomes: list[tuple[T] | BaseException] = []
        """Appending is atomic, so all threads agree on the first one."""
        self._notify: Callable[[], object] | None = None

    def done(self) -> bool:
        """Whether it has an outcome."""
        return bool(self._outcomes)

    def succeed(self, result: T) -> bool:
        """Sets a result, and returns whether it counts."""
        return self._settle((result,))

    def fail(self, error: BaseException) -> None:
        """Sets an error, unless there is an outcome."""
        self._settle(error)

    def cancel(self) -> bool:
        """Makes :meth:`result` raise ``CancelledError``. Returns ``False`` if it is too late."""
        self._settle(CancelledError())
        return isinstance(self._outcomes[0], CancelledError)

    def peek(self) -> T | None:
        """The result, or ``None`` if there is none."""
        outcome = self._outcomes[0] if self._outcomes else None
        return outcome[0] if isinstance(outcome, tuple) else None

    def error(self) -> BaseException | None:
        """The error, or ``None`` if there is none."""
        outcome = self._outcomes[0] if self._outcomes else None
        return None if isinstance(outcome, tuple) else outcome

    def when_done(self, notify: Callable[[], object]) -> None:
        """Calls ``notify`` in any thread once there is an outcome. If both happen concurrently, it
        may be called twice.
        """
        self._notify = notify
        if self._outcomes:
            notify()

    def wait(self, seconds: float = -1) -> None:
        """Waits for the outcome, by default without a timeout."""
        if not self._outcomes:
            asleep = threading.Lock()
            asleep.acquire()
            self._notify = asleep.release
            # An outcome from before the last line has notified no caller.
            while not self._outcomes:
                is_main = seconds < 0 and threading.get_ident() == threading.main_thread().ident
                if asleep.acquire(timeout=_SIGNAL_SECONDS if is_main else seconds) or not is_main:
                    break

    def result(self) -> T:
        """Waits for the outcome, and returns the result or raises the error."""
        self.wait()
        outcome = self._outcomes[0]
        if isinstance(outcome, tuple):
            return outcome[0]
        raise own_copy(outcome)

    def _settle(self, outcome: tuple[T] | BaseException) -> bool:
        if self._outcomes:
            return False
        self._outcomes.append(outcome)
        if self._outcomes[0] is not outcome:
            return False
        if self._notify is not None:
            self._notify()
        return True


def own_copy(error: BaseException) -> BaseException:
    """A copy of a stored error, for one caller to raise. Raising the stored one would attach the
    caller's frames to it, which then stay alive, and which the next caller would see.
    """
    copied = copy.copy(error)
    if error.__cause__ is not None:
        copied.__cause__ = error.__cause__
    return copied


def fail(future: Future[Any], error: BaseException) -> None:
    """Completes a future with an error, unless it is done or cancelled."""
    if not future.done() and future.set_running_or_notify_cancel():
        future.set_exception(error)
