"""A token bucket with the share of one resource that one process has."""

from __future__ import annotations

import threading
import time
from collections import deque
from typing import Any

from .._base.answer import own_copy
from .._base.locks import ProcessLock
from .._base.log import ClientLog
from .._base.time import perf_counter
from ..errors import CostOverLimit, Refused, TurnstileError

# The usual monotonic clock runs up to 8 % fast while the wall clock is corrected. Windows has no
# raw clock, but does not correct its performance counter.
_CLOCK = getattr(time, "CLOCK_MONOTONIC_RAW", None)


def now() -> float:
    """The time by which shares are spent, in seconds."""
    return perf_counter() if _CLOCK is None else time.clock_gettime(_CLOCK)


class Share:
    """Implements :class:`~turnstile.Allocation`. Any thread may use it."""

    def __init__(self) -> None:
        self._changed = ProcessLock(lambda: threading.Condition())
        self._waiting: deque[tuple[float, object]] = deque()
        """When each waiting call began, and what tells it from the others."""
        self._rate = self._burst = self._saved = 0.0
        self._refilled_at = now()
        self._ends_at = 0.0
        self._error: TurnstileError | None = None
        self._fault: Refused | None = None

    def rate(self) -> float:
        with self._changed():
            return self._rate if now() < self._ends_at else 0.0

    def try_acquire(self, calls: int) -> bool:
        with self._changed():
            return not self._waiting and self._take(calls)

    def acquire(self, calls: int) -> None:
        turn, changed = (now(), object()), self._changed()
        with changed:
            self._waiting.append(turn)
            try:
                while self._waiting[0] is not turn or not self._take(calls):
                    if self._error is not None:
                        raise own_copy(self._error)
                    if self._fault is not None and now() >= self._ends_at:
                        raise own_copy(self._fault)
                    changed.wait(self._seconds_until(calls))
            finally:
                self._waiting.remove(turn)
                changed.notify_all()

    def _take(self, calls: int) -> bool:
        self._refill()
        if now() >= self._ends_at or self._saved < calls:
            return False
        self._saved -= calls
        return True

    def _refill(self) -> None:
        until = min(now(), self._ends_at)
        refilled = max(until - self._refilled_at, 0.0) * self._rate
        self._saved = min(self._saved + refilled, self._burst)
        self._refilled_at = max(until, self._refilled_at)

    def _seconds_until(self, calls: int) -> float | None:
        """How long to wait. ``None`` until the share changes."""
        if self._rate <= 0 or now() >= self._ends_at:
            return None
        if calls > self._burst:
            rule = f"is {calls}: this process can save up {self._burst:.0f} calls at most"
            raise CostOverLimit("calls", rule)
        return max((calls - self._saved) / self._rate, 0.0)

    def renew(self, rate: float, burst: float, ends_at: float) -> None:
        """Sets the share, unless the client has ended."""
        with (changed := self._changed()):
            if self._error is None:
                self._refill()
                # Others may have used what was saved before the former share ended.
                self._saved = min(self._saved, burst) if now() < self._ends_at else 0.0
                self._rate, self._burst, self._ends_at = rate, burst, ends_at
                self._refilled_at = max(self._refilled_at, now())
                changed.notify_all()

    def set_fault(self, fault: Refused | None) -> None:
        """Sets the error of calls that find no share."""
        with (changed := self._changed()):
            self._fault = fault
            changed.notify_all()

    def end(self, error: TurnstileError) -> None:
        """Ends the share for good."""
        with (changed := self._changed()):
            self._rate, self._ends_at, self._error = 0.0, 0.0, error
            changed.notify_all()

    def interest(self, resource_id: str) -> dict[str, Any]:
        """Its part of a heartbeat."""
        with self._changed():
            has_share = now() < self._ends_at
            rate, burst = (self._rate, self._burst) if has_share else (0.0, 0.0)
        return {"resourceId": resource_id, "rate": rate, "burst": burst}

    def report_wait(self, resource_id: str, log: ClientLog) -> None:
        """Reports the longest wait, if it is long."""
        with self._changed():
            began_at, waiting = self._waiting[0][0] if self._waiting else now(), len(self._waiting)
        log.long_wait(resource_id, now() - began_at, waiting)
