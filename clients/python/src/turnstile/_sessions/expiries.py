"""Expiry times of pending requests.

Promises: memory stays in proportion to the pending requests, because entries of answered ones are
dropped long before they expire. Must not: read a clock.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Iterable, Iterator
from itertools import count

from .._wire.pending import PendingRequest

_MIN_REBUILD_SIZE = 64


class Expiries:
    """A heap of expiry times. It may contain requests that were answered since."""

    def __init__(self) -> None:
        self._heap: list[tuple[float, int, PendingRequest]] = []
        self._rebuild_size = _MIN_REBUILD_SIZE
        self._numbers = count()

    def __len__(self) -> int:
        return len(self._heap)

    @property
    def needs_rebuild(self) -> bool:
        """Whether the heap has doubled since :meth:`rebuild`, so that most entries may be stale."""
        return len(self._heap) >= self._rebuild_size

    @property
    def next_at(self) -> float:
        """When to call :meth:`pop_expired`."""
        return self._heap[0][0] if self._heap else math.inf

    def add(self, at: float | None, pending: PendingRequest) -> None:
        """Adds a request that expires at this time, or never if it is ``None``."""
        if at is not None:
            heapq.heappush(self._heap, (at, next(self._numbers), pending))

    def rebuild(self, expiries: Iterable[tuple[float | None, PendingRequest]]) -> None:
        """Replaces all entries."""
        self._heap = [
            (at, next(self._numbers), pending) for at, pending in expiries if at is not None
        ]
        heapq.heapify(self._heap)
        self._rebuild_size = 2 * len(self._heap) + _MIN_REBUILD_SIZE

    def pop_expired(self, now: float) -> Iterator[PendingRequest]:
        """Removes and yields the requests that expire at ``now`` or earlier."""
        while self._heap and self._heap[0][0] <= now:
            yield heapq.heappop(self._heap)[2]
