"""Reports of calls that have started, which nodes need early if other requests wait.

Promises: several starts go in one message; each is reported once. Only the first report of a grant
counts, so a report waits as long as the node allows for the call to return: ``done`` then reports
both its start and its duration.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Iterator

from .._wire.messages import to_duration
from .._wire.pending import HeldSlot
from ..v1 import throttle_pb2 as v1

_MAX_CALLS = 200
"""The number of starts in one message. Nodes accept messages of up to 64 KB."""

_START_CHECK_SECONDS = 0.001
"""When to check again whether a call that is about to start has started."""


class StartReports:
    """The calls that have started, or are about to, and are not reported yet."""

    def __init__(self) -> None:
        self._slots: dict[str, HeldSlot] = {}
        """The calls whose reports are due, by request id."""
        self._running: dict[str, HeldSlot] = {}
        """The calls whose reports wait for them to return, by request id."""
        self._report_times: list[tuple[float, str]] = []
        """A heap of ``report_at`` and request id. It may have entries of calls that have ended."""

    def __bool__(self) -> bool:
        """Whether :meth:`take_messages` has anything to do."""
        return bool(self._slots or self._report_times)

    def add(self, slot: HeldSlot) -> None:
        """Adds a call. It is reported once ``slot.started_age`` is set, and ``slot.report_at`` has
        passed.
        """
        if slot.report_at is None:
            self._slots[slot.request_id] = slot
        else:
            self._running[slot.request_id] = slot
            heapq.heappush(self._report_times, (slot.report_at, slot.request_id))

    def discard(self, slot: HeldSlot) -> None:
        """Removes a call that has ended."""
        self._slots.pop(slot.request_id, None)
        self._running.pop(slot.request_id, None)

    def clear(self) -> None:
        """Removes all calls, because their session has ended."""
        self._slots.clear()
        self._running.clear()
        self._report_times.clear()

    def next_at(self, now: float) -> float:
        """When to call :meth:`take_messages` again."""
        if self._slots:
            return now + _START_CHECK_SECONDS
        return self._report_times[0][0] if self._report_times else math.inf

    def take_messages(self, now: float) -> Iterator[v1.Started]:
        """Removes all due calls with a known age and yields the messages that report them."""
        while self._report_times:
            report_at, request_id = self._report_times[0]
            running = self._running.get(request_id)
            # A later request may have the same id.
            if running is not None and running.report_at == report_at:
                if report_at > now:
                    break
                self._slots[request_id] = self._running.pop(request_id)
            heapq.heappop(self._report_times)
        started = [
            (slot, slot.started_age)
            for slot in self._slots.values()
            if slot.started_age is not None
        ]
        for first in range(0, len(started), _MAX_CALLS):
            message = v1.Started()
            for slot, age in started[first : first + _MAX_CALLS]:
                call = message.calls.add(request_id=slot.request_id, age=to_duration(age))
                if slot.report_at is not None:
                    call.duration.CopyFrom(to_duration(slot.duration))
                slot.is_reported = True
                self.discard(slot)
            yield message
