"""One attempt of an activity as a job: how long it waits, and what ends its waits.

Promises: an attempt starts no throttled call after its timeout. It is deferred only if Temporal
will run another attempt; otherwise it waits as long as it can.
"""

from __future__ import annotations

import asyncio
import contextvars
import math
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from datetime import timedelta

from temporalio import activity
from temporalio.activity import shield_thread_cancel_exception
from temporalio.common import RetryPolicy
from temporalio.exceptions import CancelledError
from temporalio.worker import ExecuteActivityInput

from .._check import MAX_WAIT_SECONDS
from .._deferrals import related
from .._job import Job, to_label
from ..errors import DeadlineExceeded
from ._codec import HeaderCodec
from ._heartbeats import Heartbeats
from ._waiting_room import WaitingRoom

DEFERRED_ERROR_TYPE = "TurnstileDeferred"
"""The ``type`` of the ``ApplicationError`` with which a deferred attempt ends."""

_SHARE_FOR_WORK = 0.2
"""The part of the timeout that is kept for the call and for the work after it."""

_MIN_SECONDS_FOR_WORK = 1.0

_WAIT_WITHOUT_ROOM_SECONDS = 2.0
"""How long an activity may wait in its own slot if too many others wait. With 0, a deferred
activity would have to return at the exact moment of its turn.
"""

_DELAY_SECONDS = 0.05
"""A shorter wait is only the round trip to a node."""

CANCELLATIONS = (asyncio.CancelledError, CancelledError)


@dataclass(frozen=True, slots=True)
class Settings:
    """What the attempts of one worker share. Times are in seconds."""

    room: WaitingRoom
    codec: HeaderCodec
    heartbeat_interval: float
    defer_after: float
    default_niceness: int


class Attempt(Job):
    """One attempt of an activity. It is created in the worker's event loop."""

    def __init__(
        self, input: ExecuteActivityInput, heartbeats: Heartbeats, settings: Settings
    ) -> None:
        super().__init__(stored=heartbeats.stored)
        info = heartbeats.info()
        self.handover.run = info.attempt
        self.label = _label_of(info)
        self.is_local = info.is_local
        self._is_threaded = input.executor is not None
        self._is_cancelled_by_error = not self._is_threaded or _has_cancel_exception(input.fn)
        """Whether the activity would get the error of a cancellation without Turnstile too."""
        self._heartbeats = heartbeats
        heartbeats.is_interrupted = lambda: self.is_interrupted
        self._room = settings.room
        self._loop = asyncio.get_running_loop()
        self._context = contextvars.copy_context()
        self._heartbeat_interval = min(
            settings.heartbeat_interval, _seconds(info.heartbeat_timeout) / 3
        )
        self._longest_wait = settings.defer_after
        timeout = _seconds(info.start_to_close_timeout)
        # Both times are the server's, so the clock of this machine does not matter.
        elapsed = (info.started_time - info.scheduled_time).total_seconds()
        time_for_all = _seconds(info.schedule_to_close_timeout) - max(elapsed, 0)
        self._attempts_left = _attempts_left(info)
        self.can_run_again = self._attempts_left > 0
        self._has_time_for_retry = timeout < time_for_all
        self._ends_at = time.monotonic() + min(timeout, time_for_all)
        self._timeout = timeout
        self._has_called = False
        self._is_cancellation_known = False
        self._was_delayed = False
        self._was_checked = False

    @property
    def is_interrupted(self) -> bool:
        """Also counts the end of the worker's grace time for an attempt that has had to wait. It
        may have ended by then without its waits, and its code may skip the cancelled call.
        """
        return super().is_interrupted or self._is_cut_short()

    def keeps_progress(self, error: BaseException | None) -> bool:
        """Also requires that the cancellation of an attempt that was cut short has ended it."""
        is_cancellation = any(isinstance(cause, CANCELLATIONS) for cause in related(error))
        return super().keeps_progress(error) and (is_cancellation or not self._is_cut_short())

    def defer_after(self) -> float | None:
        """The time that this attempt can spend waiting."""
        if not self.can_run_again:
            return None
        seconds, kept = math.inf, min(_MIN_SECONDS_FOR_WORK, self._timeout / 2)
        # The next attempt would repeat the calls of this one, and could be deferred at the same
        # call forever. So after its first call, only the end of its time defers an attempt.
        if not (self._has_called or self.handover.stays):
            seconds, kept = self._longest_wait, max(kept, self._timeout * _SHARE_FOR_WORK)
            # Limited attempts are not spent on making room.
            if self._attempts_left == math.inf and not self._room.has_room_for(self):
                seconds = min(seconds, _WAIT_WITHOUT_ROOM_SECONDS)
        if self._has_time_for_retry:
            seconds = min(seconds, self._ends_at - kept - time.monotonic())
        return None if seconds == math.inf else min(max(seconds, 0), MAX_WAIT_SECONDS)

    @contextmanager
    def waiting(self) -> Iterator[None]:
        """Lends the slot during a wait."""
        # A request that begins after the cancellation cleans up, and is served.
        self._is_cancellation_known = activity.is_cancelled()
        self._check_timeout()
        # The SDK cancels a thread by an exception at any point, which could lose a slot. After a
        # cancellation, each further shield would raise it again.
        shield = nullcontext if self._is_cancellation_known else shield_thread_cancel_exception
        try:
            with shield(), self._room.waiting(self, self._loop):
                yield
        except CANCELLATIONS:
            self._was_delayed = True
            raise
        self._check_timeout()
        self._has_called = True
        if self._was_checked and not self.is_local:
            self._was_checked = False
            self._loop.call_soon_threadsafe(self._renew_heartbeat, context=self._context)

    def check(self, waited: float) -> None:
        """Ends the waits that have no use any more, and sends a heartbeat if one is due."""
        self._was_delayed = self._was_delayed or waited >= _DELAY_SECONDS
        self._was_checked = True
        self._context.run(self._check)

    def _check(self) -> None:
        if time.monotonic() >= self._ends_at:
            self.interrupt(_timed_out())
        # The SDK itself cancels the task of an async activity.
        elif self._is_threaded and activity.is_cancelled() and not self._is_cancellation_known:
            if self._is_cancelled_by_error:
                self.end_waits(CancelledError(), is_imposed=False)
            elif self.can_run_again or not is_stopped_by_worker():
                self.end_waits(CancelledError())
        if not self.is_local:
            self._heartbeats.repeat_after(self._heartbeat_interval)

    def _is_cut_short(self) -> bool:
        return (
            self._was_delayed
            and self.can_run_again
            and self._is_cancelled_by_error
            and is_stopped_by_worker()
        )

    def _renew_heartbeat(self) -> None:
        if self.is_running:
            self._heartbeats.renew()

    def _check_timeout(self) -> None:
        if time.monotonic() >= self._ends_at:
            error = _timed_out()
            self.record(error)
            raise error


def is_stopped_by_worker() -> bool:
    """Whether the running activity is cancelled only because its worker's grace time has ended."""
    details = activity.cancellation_details()
    return details is not None and details.worker_shutdown and not details.cancel_requested


def _has_cancel_exception(function: object) -> bool:
    # The SDK has no public way to read the options of `activity.defn`.
    definition = getattr(function, "__temporal_activity_definition", None)
    return not getattr(definition, "no_thread_cancel_exception", False)


def _label_of(info: activity.Info) -> str:
    """The id comes last, because a long label loses its end."""
    if not info.workflow_id:
        return to_label(f"{info.activity_type}/{info.activity_id}")
    return to_label(f"{info.activity_type} in {info.workflow_type}/{info.workflow_id}")


def _timed_out() -> DeadlineExceeded:
    return DeadlineExceeded("no slot within the timeout of the activity")


def _seconds(timeout: timedelta | None) -> float:
    """Converts a timeout of Temporal, for which 0 also means none."""
    return timeout.total_seconds() if timeout else math.inf


def _attempts_left(info: activity.Info) -> float:
    """How many attempts could follow a deferral of this one, and get its tickets."""
    policy = info.retry_policy or RetryPolicy()
    if info.is_local or DEFERRED_ERROR_TYPE in (policy.non_retryable_error_types or ()):
        return 0
    return max((policy.maximum_attempts or math.inf) - info.attempt, 0)
