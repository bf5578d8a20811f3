"""Runs each attempt of an activity as a job. :mod:`turnstile._jobs` has the rule and the terms.

An activity makes way by failing its attempt with the delay of the next one.
"""

from __future__ import annotations

import math
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import Any, TypeAlias

from temporalio import activity, worker
from temporalio.exceptions import ApplicationError, ApplicationErrorCategory, CancelledError

from .._base import time
from .._jobs.door import Door, NoWay, Way
from .._jobs.job import Absence, Job
from .._jobs.naming import named_connection, stated_connection
from ..connection import Connection, ConnectionLike
from ._codec import HeaderCodec
from ._heartbeats import Heartbeats
from ._niceness import niceness_of
from ._reserves import ReserveWatcher
from ._scoping import scoping_of
from ._watch import Watch

DEFERRED_ERROR_TYPE = "TurnstileDeferred"
"""The ``type`` of the ``ApplicationError`` with which an activity makes way."""

_STAY_SHARE = 0.1
"""The part of its timeout that an activity may spend at the door."""

_MIN_SECONDS_FOR_RETRY = 10.0
"""With less of its schedule-to-close timeout left, another attempt might come too late."""

_MIN_DELAY = timedelta(milliseconds=1)
"""A delay of 0 would select the delay of the retry policy."""

ConnectionOf: TypeAlias = Callable[
    [Sequence[Any], activity.Info], "ConnectionLike | Awaitable[ConnectionLike | None] | None"
]


@dataclass(frozen=True, slots=True)
class Settings:
    """What the attempts of one worker share. Times are in seconds."""

    door: Door
    thread_door: Door
    """Differs from ``door`` if the worker has fewer threads than slots."""
    local_door: Door
    connection_of: ConnectionOf | None
    patience: float | None
    strict_order: bool
    heartbeat_interval: float
    default_niceness: int
    reserves: ReserveWatcher | None
    """``None`` if the user has chosen another default niceness."""
    codec: HeaderCodec


class ActivityInterceptor(worker.ActivityInboundInterceptor):
    """Surrounds one attempt of an activity."""

    def __init__(self, inner: worker.ActivityInboundInterceptor, settings: Settings) -> None:
        super().__init__(inner)
        self._settings = settings
        self._began_at = time.monotonic()

    def init(self, outbound: worker.ActivityOutboundInterceptor) -> None:
        """Adds the outbound interceptor."""
        self._heartbeats = Heartbeats(outbound, self._settings.heartbeat_interval)
        self._info = self._heartbeats.info()
        super().init(self._heartbeats)

    async def execute_activity(self, input: worker.ExecuteActivityInput) -> Any:
        """Runs the activity, unless it makes way."""
        connection = await self._connection_of(input.args)
        job, reserves = await self._job_of(input, connection)
        door = self._door_of(input)
        with Watch(job, self._heartbeats, reserves, raises=_raises_in_thread(input)) as watch:
            way = self._way_of(input, connection, door, watch)
            try:
                result = await door.run_async(job, way, partial(self._run_code, job, input))
            except Exception:
                self._heartbeats.restore_envelope()
                raise
        if not isinstance(result, Absence):
            return result
        self._heartbeats.hand_over(job.handover.to_json())
        # Temporal would fail the activity now if the next attempt were due after its deadline.
        delay = timedelta(seconds=min(result.seconds, self._seconds_left() / 2))
        # The message names no connection, because Temporal stores it without the codec.
        raise ApplicationError(
            "the activity waits for its turn under a rate limit",
            type=DEFERRED_ERROR_TYPE,
            next_retry_delay=max(delay, _MIN_DELAY),
            category=ApplicationErrorCategory.BENIGN,
        )

    async def _run_code(self, job: Job, input: worker.ExecuteActivityInput) -> Any:
        # The SDK does not interrupt a thread that starts after the cancellation.
        if job.is_cancelled:
            raise CancelledError
        return await self.next.execute_activity(input)

    async def _connection_of(self, args: Sequence[Any]) -> Connection | None:
        if self._settings.connection_of is None:
            return named_connection(args)
        stated = self._settings.connection_of(args, self._info)
        return stated_connection(await stated if isinstance(stated, Awaitable) else stated)

    async def _job_of(
        self, input: worker.ExecuteActivityInput, connection: Connection | None
    ) -> tuple[Job, ReserveWatcher | None]:
        """Also returns the watcher of reserves if the activity has the default niceness."""
        settings, info = self._settings, self._info
        headers = await settings.codec.decode(input.headers, info)
        niceness = niceness_of(headers, connection, info.priority)
        job = Job(
            settings.default_niceness if niceness is None else niceness,
            self._heartbeats.stored,
            scoping=scoping_of(headers, hides_names=settings.codec.is_set),
            label=_label_of(info),
        )
        if not self._heartbeats.follows_deferral:
            # The retry after a failure is a new request.
            job.handover.tickets.clear()
            job.handover.turn_ticket = None
        return job, settings.reserves if niceness is None else None

    def _door_of(self, input: worker.ExecuteActivityInput) -> Door:
        if self._info.is_local:
            return self._settings.local_door
        return self._settings.door if input.executor is None else self._settings.thread_door

    def _way_of(
        self,
        input: worker.ExecuteActivityInput,
        connection: Connection | None,
        door: Door,
        watch: Watch,
    ) -> Way | NoWay:
        # The activities of a worker with one slot may rely on running one after the other.
        keeps_order = self._settings.strict_order or door.slots() == 1
        is_in_process = input.executor is None or isinstance(input.executor, ThreadPoolExecutor)
        is_retried_in_time = self._seconds_left() >= _MIN_SECONDS_FOR_RETRY
        if keeps_order or self._info.is_local or not (is_in_process and is_retried_in_time):
            return NoWay()
        if connection is None:
            return NoWay("pass its connection as the first argument, or set connection_of")
        if not _has_unlimited_attempts(self._info):
            return NoWay("give it unlimited attempts. That needs the server 1.28 or later")
        max_stay = _seconds_of(self._info.start_to_close_timeout) * _STAY_SHARE
        return Way(connection, self._settings.patience, max_stay, watch.waiting)

    def _seconds_left(self) -> float:
        """The rest of the schedule-to-close timeout."""
        # Both times are the server's, so the clock of this machine does not matter.
        before = (self._info.started_time - self._info.scheduled_time).total_seconds()
        elapsed = before + time.monotonic() - self._began_at
        return _seconds_of(self._info.schedule_to_close_timeout) - elapsed


def _has_unlimited_attempts(info: activity.Info) -> bool:
    """Old servers do not report the retry policy, nor does eager dispatch."""
    policy = info.retry_policy
    if policy is None or policy.maximum_attempts > 0:
        return False
    return DEFERRED_ERROR_TYPE not in (policy.non_retryable_error_types or ())


def _raises_in_thread(input: worker.ExecuteActivityInput) -> bool:
    """Whether the SDK cancels the activity by raising an exception in its thread."""
    # The SDK has no public way to read the options of `activity.defn`.
    definition = getattr(input.fn, "__temporal_activity_definition", None)
    has_opted_out = getattr(definition, "no_thread_cancel_exception", False)
    return isinstance(input.executor, ThreadPoolExecutor) and not has_opted_out


def _seconds_of(timeout: timedelta | None) -> float:
    """Converts a timeout of Temporal, for which 0 also means none."""
    return timeout.total_seconds() if timeout else math.inf


def _label_of(info: activity.Info) -> str:
    """Returns the attempt's label. The id comes last, because a long label is truncated."""
    if not info.workflow_id:
        return f"{info.activity_type}/{info.activity_id}"
    return f"{info.activity_type} in {info.workflow_type}/{info.workflow_id}"
