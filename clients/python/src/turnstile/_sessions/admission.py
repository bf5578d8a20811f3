"""Admission control: which requests a session sends now, and which are parked in the client.

A node bounds the open requests of a session, waiting or held. Beyond 10,000, it accepts a request
only if its group has less than a sixteenth of what is left of 20,000. The client counts in the same
way with lower numbers, because a node counts a cancelled request for a moment longer.

Promises: the requests of one lane are admitted by age, and a backlog leaves capacity for other
lanes. Must not: send a message, read a clock, or be used by two threads.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass, field
from itertools import count

from .._wire.pending import HeldSlot, PendingAcquire

_FOR_ANY_LANE = 9_000
"""Below this number of open requests, every request is admitted."""

_FOR_SHORT_LANES, _SHORT_LANE = 9_900, 8
"""Up to here, a few tries or requests of other scopes pass the backlog of their group."""

_FOR_SMALL_GROUPS, _SHARES = 16_000, 16
"""A group may have one share of what is left of this number."""

_FOR_EMPTY_GROUPS = 19_000
"""Up to here, each group has one request at the node, so that thousands of backlogs advance."""

_FOR_RESENDS = 9_950
"""A resend replaces an open request, so it may come closer to the node's bound."""

_PAUSE_PER_LANE_SECONDS = 20e-6
"""A refill sorts the starved lanes. This pause after it bounds its share of the CPU time."""


@dataclass(slots=True, eq=False)
class _Group:
    """The requests with one connection, niceness and fairness key, which a node counts together."""

    key: Hashable
    niceness: int
    open: int = 0
    held: set[HeldSlot] = field(default_factory=set)
    lanes: dict[Hashable, _Lane] = field(default_factory=dict)


@dataclass(slots=True, eq=False)
class _Lane:
    """The requests of a group that a node would answer in their order of arrival."""

    key: Hashable
    group: _Group
    waiting: int = 0
    """The number of admitted requests without an answer."""
    parked: int = 0
    heap: list[tuple[int, int, PendingAcquire]] = field(default_factory=list)
    """The parked requests by age. Entries other than the first may be of ended requests."""


class Admission:
    """The open and the parked requests of one session."""

    def __init__(self, release: Callable[[HeldSlot], None]) -> None:
        """``release`` must end a held request at the node, and call :meth:`remove_held`."""
        self._release = release
        self._groups: dict[Hashable, _Group] = {}
        self._waiting: dict[PendingAcquire, _Lane] = {}
        self._parked: dict[PendingAcquire, _Lane] = {}
        self._held: dict[HeldSlot, _Group] = {}
        self._due: set[_Lane] = set()
        """The lanes that have got an answer since the last refill, and the starved lanes, which
        have only parked requests.
        """
        self._has_changed = False
        self._paused_until = 0.0
        self._numbers = count()

    @property
    def refill_at(self) -> float:
        """When to call :meth:`refill`."""
        return self._paused_until if self._due and self._has_changed else math.inf

    def is_parked(self, pending: PendingAcquire) -> bool:
        """Whether the request waits in the client."""
        return pending in self._parked

    def add(self, pending: PendingAcquire, *, is_resend: bool = False) -> bool:
        """Admits or parks a request. Returns whether to send it now."""
        lane = self._lane_of(pending)
        if self._fits_again(lane) if is_resend else not lane.parked and self._fits(lane):
            self._admit(pending, lane)
            return True
        self._parked[pending] = lane
        lane.parked += 1
        heapq.heappush(lane.heap, (pending.queued_at, next(self._numbers), pending))
        if not lane.waiting:
            self._on_change(lane)
        return False

    def remove(self, pending: PendingAcquire, held: HeldSlot | None = None) -> None:
        """Removes a request that no longer waits. With ``held``, it stays open."""
        if (lane := self._waiting.pop(pending, None)) is not None:
            lane.waiting -= 1
            if held is None:
                lane.group.open -= 1
            else:
                self._held[held] = lane.group
                lane.group.held.add(held)
            self._on_change(lane)
        elif pending in self._parked:
            self._on_change(self._unpark(pending))

    def remove_held(self, slot: HeldSlot) -> bool:
        """Removes a held request. Returns whether it was open in this session."""
        group = self._held.pop(slot, None)
        if group is None:
            return False
        group.held.remove(slot)
        group.open -= 1
        self._has_changed = True
        self._drop_if_empty(group)
        return True

    def refill(self, now: float) -> Iterator[PendingAcquire]:
        """Admits and yields the parked requests that fit, first one of each starved lane."""
        lanes = sorted(self._due, key=lambda lane: (lane.group.niceness, lane.heap[0][0]))
        for lane in lanes:
            if not lane.waiting and self._make_fit(lane):
                yield self._admit_first(lane)
        for lane in lanes:
            while lane.parked and self._fits(lane):
                yield self._admit_first(lane)
        self._due = {lane for lane in lanes if not lane.waiting}
        self._has_changed = False
        self._paused_until = now + len(self._due) * _PAUSE_PER_LANE_SECONDS

    @property
    def _open(self) -> int:
        return len(self._waiting) + len(self._held)

    def _fits(self, lane: _Lane) -> bool:
        total, own = self._open, lane.group.open
        return (
            total < _FOR_ANY_LANE
            or (total < _FOR_SHORT_LANES and lane.waiting < _SHORT_LANE)
            or own * _SHARES < _FOR_SMALL_GROUPS - total
            or (own == 0 and total < _FOR_EMPTY_GROUPS)
        )

    def _fits_again(self, lane: _Lane) -> bool:
        total = self._open
        return total < _FOR_RESENDS or lane.group.open * _SHARES < 2 * _FOR_RESENDS - total

    def _make_fit(self, lane: _Lane) -> bool:
        """Ends the held requests that block a lane, because their callers may wait for it."""
        if not self._fits(lane):
            for slot in list(lane.group.held if self._open < _FOR_EMPTY_GROUPS else self._held):
                self._release(slot)
        return self._fits(lane)

    def _lane_of(self, pending: PendingAcquire) -> _Lane:
        connection, message = pending.connection, pending.message
        niceness = message.niceness
        group_key = connection.platform, connection.connection, niceness, connection.fairness_key
        if (group := self._groups.get(group_key)) is None:
            group = self._groups[group_key] = _Group(group_key, niceness)
        scopes = tuple(scope.name for scope in connection.scopes) if connection.scopes else ()
        is_bounded = pending.max_wait_seconds is not None or pending.defer_after_seconds is not None
        # A ticket has an earlier queue position, and only a node knows what blocks an inner call.
        key = (
            scopes,
            pending.is_try,
            is_bounded,
            bool(message.ticket),
            message.job_call,
            pending.is_inner,
        )
        if (lane := group.lanes.get(key)) is None:
            lane = group.lanes[key] = _Lane(key, group)
        return lane

    def _admit(self, pending: PendingAcquire, lane: _Lane) -> None:
        self._waiting[pending] = lane
        lane.waiting += 1
        lane.group.open += 1

    def _admit_first(self, lane: _Lane) -> PendingAcquire:
        _, _, pending = lane.heap[0]
        self._admit(pending, self._unpark(pending))
        return pending

    def _unpark(self, pending: PendingAcquire) -> _Lane:
        lane = self._parked.pop(pending)
        lane.parked -= 1
        if len(lane.heap) > 2 * lane.parked:
            lane.heap = sorted(entry for entry in lane.heap if entry[-1] in self._parked)
        while lane.heap and lane.heap[0][-1] not in self._parked:
            heapq.heappop(lane.heap)
        return lane

    def _on_change(self, lane: _Lane) -> None:
        self._has_changed = True
        if lane.parked:
            self._due.add(lane)
            return
        self._due.discard(lane)
        if not lane.waiting:
            del lane.group.lanes[lane.key]
            self._drop_if_empty(lane.group)

    def _drop_if_empty(self, group: _Group) -> None:
        if not (group.open or group.lanes):
            del self._groups[group.key]
