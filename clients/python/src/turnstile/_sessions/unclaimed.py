"""Grants that were handed to their callers, until these have claimed them.

Promises: a grant that its caller has not claimed within the delivery bound is taken back, so that
its slot can go to another request.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Iterator
from itertools import count

from .._check import NANOS
from .._wire.pending import HeldSlot


class Unclaimed:
    """The slots of one session that may still be unclaimed."""

    def __init__(self) -> None:
        self._heap: list[tuple[float, int, HeldSlot]] = []
        self._numbers = count()

    def __bool__(self) -> bool:
        """Whether :meth:`take_back` may have anything to do."""
        return bool(self._heap)

    @property
    def next_at(self) -> float:
        """When to call :meth:`take_back`."""
        return self._heap[0][0] if self._heap else math.inf

    def add(self, slot: HeldSlot, blocked_seconds: float) -> None:
        """Watches a slot whose caller has been blocked for ``blocked_seconds`` already."""
        grant = slot.grant
        if grant.delivery_nanos:
            since = min(grant.granted_at, slot.received_at - int(blocked_seconds * NANOS))
            due_at = (since + grant.delivery_nanos) / NANOS
            heapq.heappush(self._heap, (due_at, next(self._numbers), slot))

    def take_back(self, now: float) -> Iterator[HeldSlot]:
        """Yields the slots whose time has ended. Their callers can no longer claim them."""
        heap = self._heap
        while heap and (heap[0][2].takers or heap[0][0] <= now):
            slot = heapq.heappop(heap)[2]
            if slot.take_back():
                yield slot
