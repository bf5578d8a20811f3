"""The holds of the fake, whose leases run by its clock. All times are in nanoseconds.

Promises: while the fake is reachable, a holder keeps its places however far the clock advances.
"""

from __future__ import annotations

import threading
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field

from .._check import NANOS
from .._holds.lease import NOT_HELD, NOT_RENEWED, Lease, hold_lost
from .._wire.messages import LOST_AFTER

NEVER = 10**30
"""The time at which a living holder frees its place, as far as the fake can know."""

PATIENCE_SECONDS = 1.0
"""How much real time other threads and tasks get to end a hold before the clock advances."""


@dataclass(slots=True, eq=False)
class Place:
    """What a node knows of one hold."""

    permit: bytes
    lease: int
    renewed_at: int
    holders: set[FakeLease] = field(default_factory=set)
    """The leases that renew it."""
    has_ended: bool = False

    @property
    def free_at(self) -> int:
        """When another call can have the place."""
        if self.has_ended:
            return 0
        return NEVER if self.holders else self.renewed_at + self.lease


class FakeLease(Lease):
    """A hold at the fake."""

    __slots__ = ("_holds", "place", "thread")

    def __init__(self, holds: FakeHolds, place: Place) -> None:
        super().__init__(place.permit, place.lease / NANOS)
        self.cluster = holds
        self._holds = holds
        self.place = place
        self.thread = threading.get_ident()
        place.holders.add(self)

    def seconds_left(self) -> None:
        return None

    def _release(self, *, ends_hold: bool) -> None:
        self._holds.release(self, ends_hold=ends_hold)


class FakeHolds:
    """The holds that have their places. Any thread may use it."""

    def __init__(self, lock: threading.RLock, on_change: Callable[[], None]) -> None:
        """``on_change`` is called when a place may be free earlier than was known."""
        self._changed = threading.Condition(lock)
        self._changes = 0
        self._on_change = on_change
        self._places: dict[bytes, Place] = {}

    def __len__(self) -> int:
        return len(self._places)

    @property
    def has_other_threads(self) -> bool:
        """Whether a thread other than the caller's has got a hold."""
        holders = (it for place in list(self._places.values()) for it in list(place.holders))
        return any(holder.thread != threading.get_ident() for holder in holders)

    def begin(self, lease: int, now: int) -> FakeLease:
        """Begins the hold of a grant."""
        place = Place(b"fake-" + uuid.uuid4().bytes, lease, now)
        self._places[place.permit] = place
        return FakeLease(self, place)

    def take_over(self, permit: bytes, now: int) -> FakeLease:
        """Adds a holder, or raises :class:`~turnstile.HoldLost`."""
        place = self._places.get(permit)
        if place is None:
            raise hold_lost(NOT_HELD)
        place.renewed_at = now
        return FakeLease(self, place)

    def release(self, lease: FakeLease, *, ends_hold: bool) -> None:
        """Removes a holder."""
        with self._changed:
            lease.place.holders.discard(lease)
            if ends_hold:
                self._end(lease.place)
            self.notify()

    def lose_all(self) -> None:
        """Ends all holds without their holders."""
        with self._changed:
            for place in list(self._places.values()):
                self._end(place)
            self.notify()

    def pass_time(self, now: int, *, is_reachable: bool) -> None:
        """Renews the holds, or lets their leases run, until ``now``."""
        with self._changed:
            for place in list(self._places.values()):
                if place.holders and is_reachable:
                    place.renewed_at = now
                elif now - place.renewed_at >= place.lease * LOST_AFTER:
                    _lose_holders(place, NOT_RENEWED)
                if place.free_at <= now:
                    self._end(place)
            self.notify()

    def wait(self, seconds: float | None) -> bool:
        """Blocks in real time, and returns whether a hold has changed. The lock must be held."""
        # `Condition.wait` misses a change between its timeout and its return to the lock.
        seen = self._changes
        return self._changed.wait_for(lambda: self._changes != seen, seconds)

    def _end(self, place: Place) -> None:
        place.has_ended = True
        self._places.pop(place.permit, None)
        _lose_holders(place, NOT_HELD)

    def notify(self) -> None:
        """Wakes all that wait for a place. The lock must be held."""
        self._changes += 1
        self._changed.notify_all()
        self._on_change()


def _lose_holders(place: Place, reason: str) -> None:
    while place.holders:
        place.holders.pop().lose(reason)
