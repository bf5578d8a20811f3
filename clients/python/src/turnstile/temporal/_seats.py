"""Admission control for a worker that lends worker slots.

Lending lets many activities wait, and all could be granted together. A semaphore therefore bounds
the activities that have begun. An activity takes a permit of the semaphore, a *seat*, for the first
call, and keeps the seat until the attempt ends. A worker has twice as many seats as slots.

Promises: an activity that has made a call never waits for the worker. Seats are assigned by
niceness, and a backlog takes only half of the seats that other lanes leave free.
"""

from __future__ import annotations

import bisect
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple
from weakref import WeakKeyDictionary

from .._base import time
from .._jobs.lanes import Lane
from .._jobs.wait import ROUND_TRIP_SECONDS
from ._slots import ActivitySlots

_EVICTION_SECONDS = 0.2
"""The timeout for a suspected deadlock. Seated activities that neither call nor end may need a lock
or a pooled connection held by an unseated activity. After the timeout, some unseated activities are
*evicted* (deferred), which releases such resources. The timeout doubles while the stall lasts,
because the seated activities may just be busy.
"""

_STALL_SECONDS = 6.0
"""Once the timeout has grown this long, an activity that cannot be evicted gets an extra seat."""

_MAX_KEPT_SECONDS = 2.0
"""How long a seat is reserved at most while a grant is pending, as on a slow disk or in
a failover.
"""


@dataclass(slots=True)
class _LaneCounts:
    """Counters for the activities whose first call is in one lane."""

    seated: int = 0
    waiting: int = 0
    stalled: int = 0
    """The seated activities that wait."""
    requeued: int = 0
    """The activities that gave up a seat because the limit had no capacity, and wait at a node
    again.
    """


class _State(NamedTuple):
    is_waiting: bool = False
    is_lent: bool = False
    is_seated: bool = False
    is_requeued: bool = False


class Seats:
    """The seats of one worker, guarded by ``slots.lock``."""

    def __init__(self, slots: ActivitySlots) -> None:
        self.slots = slots
        self.queue: list[ActivitySeat] = []
        """The activities that wait for a seat, the next one first."""
        self.lane_counts: WeakKeyDictionary[Lane, _LaneCounts] = WeakKeyDictionary()
        self.restart_stall_timer()

    def may_seat(self, seat: ActivitySeat) -> bool:
        """Whether an activity may take a seat."""
        counts, count = seat.counts, 2 * self.slots.count
        free = count - self.slots.seated
        if free <= 0 or (seat.state.is_lent and self.slots.running - self.slots.lent >= count):
            return False
        # A lane's only waiter is not a backlog, and may hold a lock that other activities need.
        return counts.seated == 0 or counts.waiting <= 1 or (counts.seated <= free and free > 1)

    def serve(self) -> None:
        """Assigns free seats to queued activities, and then lets the worker poll Temporal."""
        for seat in tuple(self.queue):
            if seat.may_find_capacity and self.may_seat(seat):
                seat.force()
        self.slots.serve_pollers()

    def restart_stall_timer(self, seconds: float = 0) -> None:
        """Restarts the timeout after which a lack of progress counts as a suspected deadlock."""
        self._seconds = seconds or _EVICTION_SECONDS
        self._stalls_at = time.monotonic() + self._seconds

    def check(self) -> None:
        """Breaks a suspected deadlock. Must be called regularly while activities wait."""
        with self.slots.lock:
            if time.monotonic() < self._stalls_at:
                return
            stuck = [it for it in self.queue if not it.counts.stalled]
            # Never evict a lane's only waiter: other activities may await the same call, and would
            # get the deferral too.
            evictable = [
                it for it in stuck if it.missed_at and not it.is_evicted and it.counts.waiting > 1
            ]
            # If all seated activities wait for a limit, none is blocked by another activity.
            evictable = evictable if self.slots.lent_or_seated > self.slots.lent else []
            for seat in evictable[-2 * self.slots.count :]:
                seat.evict()
            if self._seconds >= _STALL_SECONDS and stuck and not evictable:
                stuck[0].keep()
            self.restart_stall_timer(self._seconds * (2 if stuck else 1))


class ActivitySeat:
    """The slot and the seat of one attempt. It implements :class:`~turnstile._jobs.wait.Seat`."""

    def __init__(self, seats: Seats, niceness: int) -> None:
        self.counts, self.state = _LaneCounts(), _State()
        self.is_evicted = False
        """Whether the attempt should be deferred instead of waiting for a seat."""
        self.missed_at: float | None = None
        """When the attempt first gave back a grant for lack of a seat. Cleared on taking a seat."""
        self._seats, self._lock, self._niceness = seats, seats.slots.lock, niceness
        self._requests: set[Callable[[], object]] = set()
        self._has_lane = self._is_kept = self._has_ended = False
        self._misses, self._changed_at = 0, 0.0
        with self._lock:
            seats.slots.running += 1

    @property
    def may_find_capacity(self) -> bool:
        """False if the attempt needs a new grant, and the lane's limit is known to have no
        capacity.
        """
        return self.missed_at is None or not self.counts.requeued

    @property
    def queue_seconds(self) -> float:
        """How long the lane's first queued activity has waited for a seat since missing a grant."""
        with self._lock:
            times = (it.missed_at for it in self._seats.queue if it.counts is self.counts)
            return next((time.monotonic() - at for at in times if at is not None), 0)

    @property
    def is_scarce(self) -> bool:
        """Whether a queued activity of the same lane has missed a grant."""
        return self.queue_seconds > 0

    def begin_wait(self, lane: Lane) -> None:
        """Counts the activity as waiting."""
        with self._lock:
            if not (self._has_lane or self.state.is_seated):
                self.counts = self._seats.lane_counts.setdefault(lane, self.counts)
            self._has_lane = True
            self._set(is_waiting=True)

    def end_wait(self) -> None:
        """Takes the slot back."""
        with self._lock:
            self._set(is_waiting=False, is_lent=False, is_requeued=False)
            if self.state.is_seated:
                self._seats.restart_stall_timer()
            else:
                self._seats.serve()

    def lend_if_due(self, now: float) -> bool:
        """Lends the worker slot once a wait outlasts a round trip. Returns true on the
        transition.
        """
        if self.state.is_lent:
            return False
        # Back off with each missed grant, or a slow grant would always find the seat given up.
        kept = min(ROUND_TRIP_SECONDS * 2.0 ** min(self._misses, 8), _MAX_KEPT_SECONDS)
        # A slow grant must not pass the seat to a less urgent activity.
        if self._misses and any(it._niceness > self._niceness for it in self._seats.queue[-1:]):
            kept = _MAX_KEPT_SECONDS
        if not self.state.is_waiting or now < self._changed_at + kept:
            return False
        if self.state.is_seated and not self._is_kept:
            self._set(is_seated=False, is_requeued=True)
        self._set(is_lent=True)
        return True

    def try_take(self) -> bool:
        """Takes a seat if one is free. Returns whether the call may start."""
        with self._lock:
            if self._seats.may_seat(self):
                self.force()
            return self.state.is_seated or self._has_ended

    def force(self) -> None:
        """Takes a seat even if none is free."""
        with self._lock:
            if not self.state.is_seated:
                self.missed_at = None
                self._set(is_seated=True, is_lent=False, is_requeued=False)
                self._leave_queue()

    def keep(self) -> None:
        """Takes the seat until the end of the attempt."""
        with self._lock:
            if not self._is_kept:
                self._is_kept, self._misses = True, 0
                self.force()
                self._seats.serve()

    def request(self, on_taken: Callable[[], object]) -> None:
        """Queues for the seat."""
        with self._lock:
            if self.try_take():
                on_taken()
                return
            if not self._seats.queue:
                self._seats.restart_stall_timer()
            if not self._requests:
                self._set(is_requeued=False)
                bisect.insort(self._seats.queue, self, key=lambda seat: seat._niceness)
            self._requests.add(on_taken)

    def cancel(self, on_taken: Callable[[], object]) -> None:
        """Reverses :meth:`request`."""
        with self._lock:
            if self._requests == {on_taken}:
                self._seats.queue.remove(self)
            self._requests.discard(on_taken)

    def miss_grant(self) -> None:
        """Notes that the attempt has given up a grant."""
        with self._lock:
            if not self.state.is_seated:
                self.missed_at, self._misses = self.missed_at or time.monotonic(), self._misses + 1

    def evict(self) -> None:
        """Ends the wait for a seat, so that the attempt is deferred."""
        self.is_evicted = True
        self._leave_queue()

    def end(self) -> None:
        """Frees the seat of an attempt that has ended."""
        with self._lock:
            if self.state.is_seated:
                self._seats.restart_stall_timer()
            self._set(**_State()._asdict())
            self._has_ended = True
            self._seats.slots.running -= 1
            self._leave_queue()
            self._seats.serve()

    def _leave_queue(self) -> None:
        if self._requests:
            self._seats.queue.remove(self)
        while self._requests:
            self._requests.pop()()

    def _set(self, **changes: bool) -> None:
        if not self._has_ended:
            self._count(-1)
            self.state, self._changed_at = self.state._replace(**changes), time.monotonic()
            self._count(1)

    def _count(self, sign: int) -> None:
        counts, slots, state = self.counts, self._seats.slots, self.state
        slots.lent += sign * state.is_lent
        slots.seated += sign * state.is_seated
        slots.lent_or_seated += sign * (state.is_lent or state.is_seated)
        counts.seated += sign * state.is_seated
        counts.waiting += sign * state.is_waiting
        counts.stalled += sign * (state.is_waiting and state.is_seated)
        counts.requeued += sign * state.is_requeued
