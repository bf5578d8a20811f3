"""One attempt of an activity as a job: how long it waits, and what ends its waits.

Promises: an attempt starts no throttled call after its timeout. It is deferred only if Temporal
will run another attempt; otherwise it waits as long as it can.
"""

from __future__ import annotations

import asyncio
import contextvars
import math
import random
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field

from temporalio import activity
from temporalio.activity import shield_thread_cancel_exception
from temporalio.exceptions import CancelledError
from temporalio.worker import ExecuteActivityInput

from .._base import time
from .._check import MAX_WAIT_SECONDS
from .._jobs.deferrals import Deferral, related
from .._jobs.job import Job, to_label
from .._jobs.lanes import Member
from .._jobs.room import Room, leaves_room
from .._jobs.wait import ROUND_TRIP_SECONDS, Wait
from ..errors import DeadlineExceeded, Deferred
from ._advice import Advice
from ._closed_workflows import ClosedWorkflows
from ._codec import HeaderCodec
from ._heartbeats import Heartbeats
from ._patience import Patience, seconds_of
from ._seats import ActivitySeat, Seats
from ._watch import Watch

_NOTABLE_WAIT_SECONDS = 1.0
"""A shorter wait in a slot is not worth a warning."""

_MIN_RETURN_SECONDS, _MAX_RETURN_SECONDS = 2.0, 900.0
"""The bounds of the time after which an activity returns to a worker that had no room for it."""

_DURATION_MARGIN = 1.25
"""An activity begins only if it has this many times as long as recent ones of its type took."""

_DURATION_DECAY = 0.9
"""The weight that the longest duration of a type keeps with each shorter one."""

CANCELLATIONS = (asyncio.CancelledError, CancelledError)


class Grace:
    """The time for which the activities of a worker may go on once it shuts down."""

    def __init__(self, seconds: float) -> None:
        self._seconds, self._ends_at = seconds, math.inf

    def left(self) -> float:
        """The rest of it, for a running activity. It is endless until the shutdown begins."""
        if activity.is_worker_shutdown():
            self._ends_at = min(self._ends_at, time.monotonic() + self._seconds)
        return self._ends_at - time.monotonic()


@dataclass(frozen=True, slots=True)
class Settings:
    """What the attempts of one worker share. Times are in seconds."""

    room: Room
    """It has no local activities."""
    max_waiting: int
    seats: Seats | None
    """``None`` if the worker lends no slots."""
    is_serial: bool
    """Whether the worker has one slot. Its activities may rely on running one after the other."""
    defer_eagerly: bool
    workflows: ClosedWorkflows
    advice: Advice
    watch: Watch
    grace: Grace
    codec: HeaderCodec
    heartbeat_interval: float
    defer_after: float
    default_niceness: int
    durations: dict[str, float] = field(default_factory=dict)
    """About the longest recent time from a first call to the end, by the type of the activity."""


class Attempt(Job):
    """One attempt of an activity. It is created in the worker's event loop."""

    def __init__(
        self,
        input: ExecuteActivityInput,
        heartbeats: Heartbeats,
        settings: Settings,
        niceness: int | None,
    ) -> None:
        info = heartbeats.info()
        self._patience = patience = Patience(info)
        # Another order of the calls could make an attempt time out that cannot be spared.
        is_plain = patience.saves_attempts and not settings.defer_eagerly
        self._has_priority = niceness is not None
        niceness = settings.default_niceness if niceness is None else niceness
        room = None if info.is_local or is_plain else settings.room
        super().__init__(niceness, heartbeats.stored, room)
        self.is_plain, self.defers_eagerly = is_plain, settings.defer_eagerly
        self.can_run_again = patience.can_run_again
        self.handover.run = info.attempt
        self.label = _label_of(info)
        self.is_local = info.is_local
        self._is_threaded = input.executor is not None
        self._is_cancelled_by_error = not self._is_threaded or _has_cancel_exception(input.fn)
        """Whether the activity would get the error of a cancellation without Turnstile too."""
        self._heartbeats = heartbeats
        heartbeats.is_interrupted = lambda: self.is_interrupted
        self._settings, self._type = settings, info.activity_type
        seats = None if info.is_local else settings.seats
        is_safe = not (patience.lacks or settings.is_serial)
        self._yields = not info.is_local and (is_safe or settings.defer_eagerly)
        """Whether it makes room for other activities, by lending its slot or by a deferral."""
        self._slot = None if seats is None else ActivitySeat(seats, niceness)
        self.seat = self.own_seat = self._slot if self._yields else None
        if self.own_seat is not None:
            settings.workflows.add(info, self)
        self._loop = asyncio.get_running_loop()
        self._context = contextvars.copy_context()
        self._heartbeat_interval = min(
            settings.heartbeat_interval, seconds_of(info.heartbeat_timeout) / 3
        )
        self._reconsiders_at = patience.last_at if patience.saves_attempts else math.inf
        self._is_turned_away = False
        """Whether it has found neither a seat nor room to wait for one."""
        self._first_call_at: float | None = None
        self._first_wait_at: float | None = None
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

    def defer_after(self, member: Member) -> float | None:
        """The time that this attempt can spend waiting."""
        if not self.can_run_again:
            return None
        patience, now = self._patience, time.monotonic()
        seconds = patience.last_at - now
        if patience.saves_attempts and seconds > 0:
            seconds = math.inf
        if not self.handover.stays:
            may_repeat = self.defers_eagerly and not (
                member.has_begun or self.handover.repeats_calls
            )
            if self._yields and not patience.saves_attempts:
                if (self.calls == 0 or may_repeat) and not self._has_room_for(member):
                    return 0
                seconds = self._begins_by - now if self.calls == 0 else seconds
            seconds = min(seconds, self._settings.defer_after) if self.calls == 0 else seconds
        return None if seconds == math.inf else min(max(seconds, 0), MAX_WAIT_SECONDS)

    def holds_back(self, member: Member) -> bool:
        """Whether another attempt must make the first call, even if the limit has capacity."""
        # A call that cleans up is served.
        if not self._yields or self.calls or self._is_cancellation_known:
            return False
        now = time.monotonic()
        waited = now - (self._first_wait_at or now)
        if self._patience.saves_attempts or self.handover.stays or waited < ROUND_TRIP_SECONDS:
            return False
        has_no_seat = self.own_seat is not None and self.own_seat.missed_at is not None
        has_room = self._has_room_for(member) and waited < self._settings.defer_after
        self._is_turned_away = has_no_seat and not has_room
        # Until one activity of its type has ended, it may need nearly all of its time.
        begins_by = self._begins_by if self._usual_duration else self._patience.begins_by(math.inf)
        is_late = now >= begins_by and (has_no_seat or waited > _NOTABLE_WAIT_SECONDS)
        is_evicted = has_no_seat and self.own_seat is not None and self.own_seat.is_evicted
        return self._is_turned_away or is_evicted or is_late or self._may_outlast_worker()

    def _may_outlast_worker(self) -> bool:
        """Without lending, a worker that stops would not have more activities than slots."""
        seats = self._settings.seats
        is_extra = seats is not None and seats.slots.present > seats.slots.count
        needed = math.inf if is_extra else self._usual_duration * _DURATION_MARGIN
        return self._settings.grace.left() < needed

    def passes_backlog(self, member: Member) -> bool:
        """The lent slots of that backlog have started the timeout of this attempt early."""
        if self._yields or self.is_local or (seats := self._settings.seats) is None:
            return False
        return self._settings.room.waiting_in(member.lane.key) > seats.slots.count

    def delay_of(self, deferral: Deferral) -> float:
        """The time from now until the next attempt."""
        if self._patience.saves_attempts:
            return max(deferral.turn - deferral.age, 0)
        if not self._is_turned_away or self.own_seat is None:
            return super().delay_of(deferral)
        # A node knows nothing of seats. The activity returns before their queue has run empty.
        seconds = min(self.own_seat.queue_seconds, _MAX_RETURN_SECONDS) * random.random()
        return max(super().delay_of(deferral), _MIN_RETURN_SECONDS + seconds)

    def _has_room_for(self, member: Member) -> bool:
        return leaves_room(*self.room.waiting_beside(member), self._settings.max_waiting)

    @property
    def _begins_by(self) -> float:
        return self._patience.begins_by(self._usual_duration * _DURATION_MARGIN)

    def end(self) -> None:
        """Leaves the worker, and records how long this attempt has taken."""
        self._settings.watch.leave(self)
        self._settings.workflows.remove(self._heartbeats.info(), self)
        if self._slot is not None:
            self._slot.end()
        if self._first_call_at is not None:
            own = time.monotonic() - self._first_call_at
            self._settings.durations[self._type] = max(own, self._usual_duration * _DURATION_DECAY)

    @property
    def _usual_duration(self) -> float:
        return self._settings.durations.get(self._type, 0)

    @contextmanager
    def waiting(self, wait: Wait) -> Iterator[None]:
        """Lends the slot during a wait."""
        # A request that begins after the cancellation cleans up, and is served.
        self._is_cancellation_known = activity.is_cancelled()
        self._check_timeout()
        self._first_wait_at = self._first_wait_at or time.monotonic()
        if self._is_cancellation_known and self.own_seat is not None:
            self.own_seat.keep()
        # The SDK cancels a thread by an exception at any point, which could lose a slot. After a
        # cancellation, each further shield would raise it again.
        shield = nullcontext if self._is_cancellation_known else shield_thread_cancel_exception
        try:
            with shield(), self._settings.watch.waiting(self, wait.member.lane, self._loop):
                yield
                if self.own_seat is not None:
                    self.own_seat.keep()
        except Deferred as error:
            if not (self._has_priority or wait.has_own_niceness):
                self._settings.advice.of_reserve(error._reserved_up_to)
            raise
        except CANCELLATIONS:
            self._was_delayed = True
            raise
        self._check_timeout()
        self._first_call_at = self._first_call_at or time.monotonic()
        if self._was_checked and not self.is_local:
            self._was_checked = False
            self._loop.call_soon_threadsafe(self._renew_heartbeat, context=self._context)

    def check(self, waited: float) -> float:
        """Ends the waits that have no use any more, and sends a heartbeat if one is due."""
        self._was_delayed = self._was_delayed or waited >= ROUND_TRIP_SECONDS
        self._was_checked = True
        self._context.run(self._check)
        if waited >= ROUND_TRIP_SECONDS:
            self._advise(waited)
        # Only these checks notice the cancellation of a thread.
        if self._is_threaded:
            return 0
        left = min(self._reconsiders_at, self._patience.ends_at) - time.monotonic()
        return min(waited, left, self._heartbeat_interval / 4)

    def _advise(self, waited: float) -> None:
        if waited >= _NOTABLE_WAIT_SECONDS and self._slot is not None and not self._yields:
            self._settings.advice.of_kept_slot(self._type, self._patience.lacks)
        for wait in () if self._has_priority else self._waiting.copy():
            if not wait.has_own_niceness:
                self._settings.advice.of_wait(wait)

    def _check(self) -> None:
        if time.monotonic() >= self._reconsiders_at:
            self._reconsiders_at = math.inf
            self.reconsider()
        if time.monotonic() >= self._patience.ends_at:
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
        if time.monotonic() >= self._patience.ends_at:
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
