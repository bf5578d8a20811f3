"""Decides from the options of an activity how long its calls may wait in the worker."""

from __future__ import annotations

import math
from datetime import timedelta

from temporalio import activity
from temporalio.common import RetryPolicy

from .._base import time

DEFERRED_ERROR_TYPE = "TurnstileDeferred"
"""The ``type`` of the ``ApplicationError`` with which a deferred attempt ends."""

_MIN_WORK_SHARE, _MAX_WORK_SHARE = 0.5, 0.9
"""The time in Temporal's queue is free, so a lent slot leaves most of the timeout for the work."""

_LAST_SECONDS, _LAST_SHARE = 1.0, 0.1
"""An attempt that keeps its slot is deferred this much before its timeout."""


class Patience:
    """The times of one attempt, by ``time.monotonic``."""

    def __init__(self, info: activity.Info) -> None:
        self._timeout = seconds_of(info.start_to_close_timeout)
        # Both times are the server's, so the clock of this machine does not matter.
        elapsed = (info.started_time - info.scheduled_time).total_seconds()
        total = seconds_of(info.schedule_to_close_timeout) - max(elapsed, 0)
        self.ends_at = time.monotonic() + min(self._timeout, total)
        policy = info.retry_policy or RetryPolicy()
        is_final = info.is_local or DEFERRED_ERROR_TYPE in (policy.non_retryable_error_types or ())
        attempts = 0 if is_final else policy.maximum_attempts or math.inf
        self.can_run_again = attempts > info.attempt
        self.saves_attempts = attempts < math.inf
        """If so, an attempt uses all its time, whatever a node estimates."""
        self.lacks = [] if info.heartbeat_timeout else ["a heartbeat_timeout"]
        """What the activity's options lack for a backlog to wait safely in the worker."""
        self.lacks += ["a retry policy without maximum_attempts"] if self.saves_attempts else []
        self._has_retry = self.can_run_again and self._timeout < total
        self.last_at = self._before(min(_LAST_SECONDS, self._timeout * _LAST_SHARE))
        """Until when a call can wait, if another attempt can follow."""

    def begins_by(self, work_seconds: float) -> float:
        """Until when a first call can wait with a lent slot, if the work then takes this long."""
        kept = max(work_seconds, self._timeout * _MIN_WORK_SHARE)
        return self._before(min(kept, self._timeout * _MAX_WORK_SHARE))

    def _before(self, seconds: float) -> float:
        return self.ends_at - seconds if self._has_retry else math.inf


def seconds_of(timeout: timedelta | None) -> float:
    """Converts a timeout of Temporal, for which 0 also means none."""
    return timeout.total_seconds() if timeout else math.inf
