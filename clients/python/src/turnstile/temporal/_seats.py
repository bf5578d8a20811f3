"""Admission control for a worker that lends its slots. An activity takes a *seat* with its first
call, and keeps the seat until it ends. A worker has twice as many seats as slots.

Promises: an activity that has made a call never waits for its worker. Seats go by niceness, and a
backlog takes only half of the seats that other lanes leave.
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
"""Seated activities that neither call nor end may need a lock or a pooled connection that an
activity without a seat holds. After this time, some of those are deferred, which frees what they
hold. The time doubles while the stall lasts, because the seated activities may just be at work.
"""

_STALL_SECONDS = 6.0
"""From this time on, an activity that cannot be deferred gets a further seat."""

_MAX_KEPT_SECONDS = 2.0
"""The longest time for which a seat is kept for a grant, even on a slow disk or in a failover."""


@dataclass(slots=True)
class _Group:
    """The numbers of the activities whose first call is in one lane."""

    seated: int = 0
    waiting: int = 0
    stalled: int = 0
    """The seated activities that wait."""
    requeued: int = 0
    """The activities that got a seat when the limit had no capacity left, and wait for it again."""


class _State(NamedTuple):
    is_waiting: bool = False
    is_lent: bool = False
    is_seated: bool = False
    is_requeued: bool = False


class Seats:
    """The seats of one worker. The lock of its slots guards them."""

    def __init__(self, slots: ActivitySlots) -> None:
        self.slots = slots
        self.queue: list[ActivitySeat] = []
        """The activities that wait for a seat, the next one first."""
        self.groups: WeakKeyDictionary[Lane, _Group] = WeakKeyDictionary()
        self.watch()

    def fits(self, seat: ActivitySeat) -> bool:
        """Whether an activity may take a seat."""
        group, count = seat.group, 2 * self.slots.count
        free = count - self.slots.seated
        if free <= 0 or (seat.state.is_lent and self.slots.present - self.slots.lent >= count):
            return False
        # The only waiter of a lane is no backlog. The other activities may need its lock.
        return group.seated == 0 or group.waiting <= 1 or (group.seated <= free and free > 1)

    def serve(self) -> None:
        """Seats the activities that fit, and then lets the worker poll."""
        for seat in tuple(self.queue):
            if seat.may_find_capacity and self.fits(seat):
                seat.force()
        self.slots.serve_pollers()

    def watch(self, seconds: float = 0) -> None:
        """Begins the time of a stall anew."""
        self._seconds = seconds or _EVICTION_SECONDS
        self._stalls_at = time.monotonic() + self._seconds

    def check(self) -> None:
        """Ends a stall. Call this regularly while activities wait."""
        with self.slots.lock:
            if time.monotonic() < self._stalls_at:
                return
            stuck = [it for it in self.queue if not it.group.stalled]
            # Others may await the very call of a lane's only waiter, and would get its error.
            evictable = [
                it for it in stuck if it.missed_at and not it.is_evicted and it.group.waiting > 1
            ]
            # If all seated activities wait for a limit, none is blocked by another activity.
            evictable = evictable if self.slots.either > self.slots.lent else []
            for seat in evictable[-2 * self.slots.count :]:
                seat.evict()
            if self._seconds >= _STALL_SECONDS and stuck and not evictable:
                stuck[0].keep()
            self.watch(self._seconds * (2 if stuck else 1))


class ActivitySeat:
    """The slot and the seat of one attempt. It implements :class:`~turnstile._jobs.wait.Seat`."""

    def __init__(self, seats: Seats, niceness: int) -> None:
        self.group, self.state = _Group(), _State()
        self.is_evicted = False
        """Whether its attempt should be deferred instead of waiting for a seat."""
        self.missed_at: float | None = None
        """When it gave a grant back for want of a seat, unless it was seated since."""
        self._seats, self._lock, self._niceness = seats, seats.slots.lock, niceness
        self._requests: set[Callable[[], object]] = set()
        self._has_lane = self._is_kept = self._has_ended = False
        self._misses, self._changed_at = 0, 0.0
        with self._lock:
            seats.slots.present += 1

    @property
    def may_find_capacity(self) -> bool:
        """Whether a seat would be of use now."""
        return self.missed_at is None or not self.group.requeued

    @property
    def queue_seconds(self) -> float:
        """How long the first activity of its lane has waited for a seat without a grant."""
        with self._lock:
            times = (it.missed_at for it in self._seats.queue if it.group is self.group)
            return next((time.monotonic() - at for at in times if at is not None), 0)

    @property
    def is_scarce(self) -> bool:
        """Whether an activity of its lane has missed a grant."""
        return self.queue_seconds > 0

    def begin_wait(self, lane: Lane) -> None:
        """Counts the activity as waiting."""
        with self._lock:
            if not (self._has_lane or self.state.is_seated):
                self.group = self._seats.groups.setdefault(lane, self.group)
            self._has_lane = True
            self._set(is_waiting=True)

    def end_wait(self) -> None:
        """Takes the slot back."""
        with self._lock:
            self._set(is_waiting=False, is_lent=False, is_requeued=False)
            if self.state.is_seated:
                self._seats.watch()
            else:
                self._seats.serve()

    def lend_if_due(self, now: float) -> bool:
        """Lends the slot after a round trip, and returns whether it has just done so."""
        if self.state.is_lent:
            return False
        # The time doubles with each missed grant, because slow grants would always come too late.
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
        """Takes the seat if it is free."""
        with self._lock:
            if self._seats.fits(self):
                self.force()
            return self.state.is_seated or self._has_ended

    def force(self) -> None:
        """Takes the seat even if it is not free."""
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
                self._seats.watch()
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
        """Ends its wait for a seat."""
        self.is_evicted = True
        self._leave_queue()

    def end(self) -> None:
        """Frees the seat of an attempt that has ended."""
        with self._lock:
            if self.state.is_seated:
                self._seats.watch()
            self._set(**_State()._asdict())
            self._has_ended = True
            self._seats.slots.present -= 1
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
        group, slots, state = self.group, self._seats.slots, self.state
        slots.lent += sign * state.is_lent
        slots.seated += sign * state.is_seated
        slots.either += sign * (state.is_lent or state.is_seated)
        group.seated += sign * state.is_seated
        group.waiting += sign * state.is_waiting
        group.stalled += sign * (state.is_waiting and state.is_seated)
        group.requeued += sign * state.is_requeued
