"""Grants that were handed to their callers, until these have claimed them.

Promises: a grant that its caller has not claimed soon after the delivery bound is taken back, so
that its slot can go to another request.
"""

from __future__ import annotations

import heapq
import math
from asyncio import AbstractEventLoop
from collections.abc import Iterator
from itertools import count

from .._check import NANOS
from .._wire.pending import HeldSlot, PendingAcquire
from .listeners import Listeners

_GRACE_SECONDS = 0.2
"""A caller that is only a little late asks again by itself, and no later request gets its slot."""


class Unclaimed:
    """The slots of one session that may still be unclaimed."""

    def __init__(self, listeners: Listeners) -> None:
        self._listeners = listeners
        self._heap: list[tuple[float, int, HeldSlot, AbstractEventLoop | None]] = []
        """Has no requests: keeping them alive would make the garbage collector run more often."""
        self._numbers = count()

    def __bool__(self) -> bool:
        """Whether :meth:`take_back` may have anything to do."""
        return bool(self._heap)

    @property
    def next_at(self) -> float:
        """When to call :meth:`take_back`."""
        return self._heap[0][0] if self._heap else math.inf

    def add(self, slot: HeldSlot, pending: PendingAcquire) -> None:
        """Watches a slot that was just handed to its caller."""
        if pending.will_claim and slot.grant.delivery_nanos:
            blocked = self._listeners.blocked_seconds(pending.loop) or 0
            self._push(slot.received_at / NANOS - blocked + _patience(slot), slot, pending.loop)

    def take_back(self, now: float) -> Iterator[HeldSlot]:
        """Yields the slots whose time has ended. Their callers can no longer claim them."""
        heap = self._heap
        while heap and (heap[0][2].takers or heap[0][0] <= now):
            _, _, slot, loop = heapq.heappop(heap)
            if slot.takers:
                continue
            blocked = self._listeners.blocked_seconds(loop)
            if blocked is not None and blocked < _patience(slot):
                # The node does not pass over this loop yet, so a later task would get the slot.
                self._push(now + max(_patience(slot) - blocked, 0.001), slot, loop)
            elif slot.take_back():
                self._listeners.await_return(slot, loop)
                yield slot

    def _push(self, due_at: float, slot: HeldSlot, loop: AbstractEventLoop | None) -> None:
        heapq.heappush(self._heap, (due_at, next(self._numbers), slot, loop))


def _patience(slot: HeldSlot) -> float:
    return slot.grant.delivery_nanos / NANOS + _GRACE_SECONDS
