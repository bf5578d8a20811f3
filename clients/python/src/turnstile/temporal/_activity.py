"""Runs each attempt of an activity as a job.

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
from datetime import timedelta
from typing import Any

from temporalio import activity
from temporalio.activity import shield_thread_cancel_exception
from temporalio.common import RetryPolicy
from temporalio.exceptions import ApplicationError, ApplicationErrorCategory, CancelledError
from temporalio.worker import (
    ActivityInboundInterceptor,
    ActivityOutboundInterceptor,
    ExecuteActivityInput,
)

from .._check import MAX_WAIT_SECONDS
from .._job import Job, to_label
from ..errors import Closed, DeadlineExceeded
from ._heartbeats import Heartbeats
from ._niceness import niceness_of
from ._scoping import scoping_of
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

_WAIT_AT_SHUTDOWN_SECONDS = 0.5
"""A request that gets its slot within this time is served while the worker stops, so that running
activities can finish.
"""

_MIN_DELAY = timedelta(milliseconds=1)
"""With a delay of 0, Temporal would use the backoff of the retry policy."""

_CANCELLATIONS = (asyncio.CancelledError, CancelledError)


class ActivityInterceptor(ActivityInboundInterceptor):
    """Surrounds one attempt of an activity."""

    def __init__(
        self,
        inner: ActivityInboundInterceptor,
        room: WaitingRoom,
        heartbeat_interval: float,
        defer_after: float,
    ) -> None:
        super().__init__(inner)
        self._room = room
        self._heartbeat_interval = heartbeat_interval
        self._defer_after = defer_after

    def init(self, outbound: ActivityOutboundInterceptor) -> None:
        """Adds the outbound interceptor."""
        self._heartbeats = Heartbeats(outbound)
        super().init(self._heartbeats)

    async def execute_activity(self, input: ExecuteActivityInput) -> Any:
        """Runs the activity, and turns a deferral into a retry at the right time."""
        attempt = _Attempt(
            self._heartbeats, self._room, self._heartbeat_interval, self._defer_after
        )
        attempt.niceness = niceness_of(input.headers, self._heartbeats.info().priority)
        attempt.scoping = scoping_of(input.headers)
        attempt.is_threaded = input.executor is not None
        try:
            with attempt.running():
                return await super().execute_activity(input)
        except BaseException as error:
            # Such as the other requests of `asyncio.gather`. The next attempt repeats them.
            attempt.end_waits(asyncio.CancelledError("the activity has ended"))
            delay = attempt.retry_delay(error)
            if delay is None:
                raise
            self._heartbeats.store(attempt.tickets)
            if isinstance(error, _CANCELLATIONS):
                raise
            raise ApplicationError(
                f"the activity runs again in {delay:.3f} s: {error}",
                type=DEFERRED_ERROR_TYPE,
                next_retry_delay=max(timedelta(seconds=delay), _MIN_DELAY),
                category=ApplicationErrorCategory.BENIGN,
            ) from None
        finally:
            self._room.leave(attempt)


class _Attempt(Job):
    """One attempt of an activity. It is created in the worker's event loop."""

    def __init__(
        self,
        heartbeats: Heartbeats,
        room: WaitingRoom,
        heartbeat_interval: float,
        defer_after: float,
    ) -> None:
        super().__init__(stored=heartbeats.tickets)
        info = heartbeats.info()
        self.label = _label_of(info)
        self.is_local = info.is_local
        self.is_threaded = False
        self._heartbeats = heartbeats
        self._room = room
        self._loop = asyncio.get_running_loop()
        self._context = contextvars.copy_context()
        self._heartbeat_interval = min(heartbeat_interval, _seconds(info.heartbeat_timeout) / 3)
        self._longest_wait = defer_after
        timeout = _seconds(info.start_to_close_timeout)
        # Both times are the server's, so the clock of this machine does not matter.
        elapsed = (info.started_time - info.scheduled_time).total_seconds()
        time_for_all = _seconds(info.schedule_to_close_timeout) - max(elapsed, 0)
        self._attempts_left = _attempts_left(info)
        self._has_time_for_retry = timeout < time_for_all
        self._ends_at = time.monotonic() + min(timeout, time_for_all)
        self._timeout = timeout
        self._has_called = False
        self._is_cancellation_known = False
        self._shutdown = Closed("the worker is stopping")
        self._was_cancelled_in_wait = False
        self._was_checked = False

    def defer_after(self) -> float | None:
        """The time that this attempt can spend waiting."""
        if not self._attempts_left:
            return None
        seconds, kept = math.inf, min(_MIN_SECONDS_FOR_WORK, self._timeout / 2)
        # The next attempt would repeat the calls of this one, and could be deferred at the same
        # call forever. So after its first call, only the end of its time defers an attempt.
        if not self._has_called:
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
        except _CANCELLATIONS:
            self._was_cancelled_in_wait = True
            raise
        self._check_timeout()
        self._has_called = True
        if self._was_checked and not self.is_local:
            self._was_checked = False
            self._loop.call_soon_threadsafe(self._renew_heartbeat, context=self._context)

    def check(self, waited: float) -> None:
        """Ends the waits that have no use any more, and sends a heartbeat if one is due."""
        self._was_checked = True
        self._context.run(self._check, waited)

    def retry_delay(self, error: BaseException) -> float | None:
        """When the next attempt should begin, in seconds; ``None`` if this attempt has failed."""
        if not self._attempts_left or (isinstance(error, ApplicationError) and error.non_retryable):
            return None
        if (deferral := self.deferral_of(error)) is not None:
            return deferral.delay
        if isinstance(error, _CANCELLATIONS):
            return 0 if activity.is_worker_shutdown() and self._was_cancelled_in_wait else None
        return 0 if self._shutdown in (error, error.__cause__) else None

    def _check(self, waited: float) -> None:
        if time.monotonic() >= self._ends_at:
            self.interrupt(_timed_out())
        elif self.is_threaded and activity.is_cancelled() and not self._is_cancellation_known:
            # The SDK itself cancels the task of an async activity.
            self.end_waits(CancelledError())
        elif (
            activity.is_worker_shutdown()
            and self._attempts_left
            and waited >= _WAIT_AT_SHUTDOWN_SECONDS
        ):
            self.end_waits(self._shutdown)
        if not self.is_local:
            self._heartbeats.repeat_after(self._heartbeat_interval)

    def _renew_heartbeat(self) -> None:
        # No heartbeat may follow the one with the tickets.
        if self.is_running:
            self._heartbeats.renew()

    def _check_timeout(self) -> None:
        if time.monotonic() >= self._ends_at:
            raise _timed_out()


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
