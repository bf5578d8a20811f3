"""Admission control: which requests wait at the node, and which are **parked** in the client.

The connections share the session's **places** equally, and each gives its share to its most urgent
and oldest requests. A **lane** without a place **asks** whether it can be served soon. The part
"backlogs" of docs/reference/session-protocol.md has the details.

Promises: the requests of a lane are sent by age, and the session stays within the node's bound.
Must not: send a message, read a clock, or be used by two threads.
"""

from __future__ import annotations

import math
from collections.abc import Hashable
from itertools import count
from typing import Protocol

from .._wire.pending import HeldSlot, PendingAcquire
from .lane import Entry, Lane, LaneGroup
from .ranking import Ranking

ASK_WAIT_SECONDS = 0.5
"""For how long a lane's first request waits at the node when it asks."""

_SHORTEST_SLEEP_SECONDS = 0.25
_LONGEST_SLEEP_SECONDS = 60.0
"""A lane that is refused sleeps for half of the expected wait, within these bounds. Its slot can
come early, when a call is reported, a limit rises, or a pause ends.
"""

_REPEAT_PERIOD_SECONDS = 0.1
_REPEATS_PER_PERIOD = 200
"""Lanes that were refused ask at most so often, which bounds their CPU time."""

_MIN_REQUESTS = 10
_MAX_REQUESTS = 10_000
"""A bound outside this range counts as the highest one, which is the default of a node."""

_MAX_STEPS = 256
"""The session reads its grants between so many messages."""

_numbers = count(1)


class Sender(Protocol):
    """Sends the messages that an :class:`Admission` decides on."""

    def send_parked(self, pending: PendingAcquire, max_wait: float | None) -> None:
        """With ``max_wait``, a refusal must be passed to :meth:`Admission.refused`."""

    def displace(self, pending: PendingAcquire) -> None:
        """Cancels a request that is parked now."""

    def detach(self, slot: HeldSlot) -> None:
        """Ends a held request at the node, and calls :meth:`Admission.remove_held`."""


class Admission:
    """The open and the parked requests of one session."""

    def __init__(self, sender: Sender) -> None:
        self._sender = sender
        self._groups: dict[Hashable, LaneGroup] = {}
        self._unsorted: dict[PendingAcquire, None] = {}
        """The requests that have a place but no lane. Most sessions never run short of places, and
        so need no lanes. It is empty while there are any.
        """
        self._placed: dict[PendingAcquire, Lane] = {}
        self._parked: dict[PendingAcquire, Lane] = {}
        self._asking: dict[PendingAcquire, tuple[Lane, Entry]] = {}
        self._held: dict[HeldSlot, None] = {}
        self._changed: set[Lane] = set()
        """The lanes whose keys are outdated. They are updated only while requests are parked."""
        self._growing: Ranking[LaneGroup] = Ranking()
        self._shrinking: Ranking[LaneGroup] = Ranking()
        self._misplaced: set[LaneGroup] = set()
        """The connections with a parked request that ranks before one that has a place."""
        self._askers: Ranking[Lane] = Ranking()
        self._is_settled = True
        self._repeat_period_ends_at = 0.0
        self._repeats_left = 0
        self.set_bound(0)

    def set_bound(self, stated: int) -> None:
        """Divides the bound that the node has stated, which is 0 if it has stated none."""
        bound = stated if _MIN_REQUESTS <= stated < _MAX_REQUESTS else _MAX_REQUESTS
        self._places = bound * 99 // 100
        self._places_per_lane = bound * 9 // 10
        self._max_held = bound * 2 // 5
        self._max_asking = math.ceil(bound / 200)
        self._changed.update(self._parked.values())
        self._is_settled = False

    @property
    def refill_at(self) -> float:
        """When to call :meth:`refill`."""
        if not self._parked and self._open <= self._places:
            return math.inf
        return self._next_ask_at() if self._is_settled else 0

    def is_parked(self, pending: PendingAcquire) -> bool:
        """Whether the request waits in the client."""
        return pending in self._parked

    def add(self, pending: PendingAcquire) -> bool:
        """Places or parks a request. Returns whether to send it now."""
        pending.number = pending.number or next(_numbers)
        if not self._groups and self._open < self._places_per_lane:
            self._unsorted[pending] = None
            return True
        self._sort_into_lanes()
        lane = self._lane_of(pending)
        entry = _entry_of(pending)
        fits = self._open < self._places and lane.may_place(entry, self._places_per_lane)
        if fits:
            self._place(lane, entry)
        else:
            pending.share_message()
            self._park(lane, entry)
        return fits

    def remove(self, pending: PendingAcquire, held: HeldSlot | None = None) -> None:
        """Removes a request that no longer waits. With ``held``, it stays open."""
        if pending in self._unsorted:
            del self._unsorted[pending]
        elif (taken := self._take(pending)) is not None:
            lane, _ = taken
            if not (lane.placed or lane.parked or lane.asking):
                self._remove_lane(lane)
        else:
            return
        if held is not None:
            self._held[held] = None

    def remove_held(self, slot: HeldSlot) -> bool:
        """Removes a held request. Returns whether it was open in this session."""
        was_open = slot in self._held
        if was_open:
            del self._held[slot]
            self._is_settled = False
        return was_open

    def refused(self, pending: PendingAcquire, now: float, retry_after: float) -> bool:
        """Parks a request again if it was sent with ``max_wait``, and returns whether it was."""
        if (asked := self._asking.get(pending)) is None or not asked[0].is_plain:
            return False
        lane, entry = asked
        self._take(pending)
        self._park(lane, entry)
        lane.is_served = False
        lane.due_at = now + min(
            max(retry_after / 2, _SHORTEST_SLEEP_SECONDS), _LONGEST_SLEEP_SECONDS
        )
        return True

    def refill(self, now: float) -> None:
        """Sends the messages that the changes so far require."""
        self._sort_into_lanes()
        self._is_settled = not all(self._step(now) for _ in range(_MAX_STEPS))

    @property
    def _open(self) -> int:
        return len(self._unsorted) + len(self._placed) + len(self._held)

    def _step(self, now: float) -> bool:
        """Sends the next message. Returns whether there was one."""
        self._update_rankings()
        first = self._growing.first()
        if first is not None and self._open < self._places:
            lane = _first_of(first[1].growing)
            entry = self._unpark(lane)
            self._place(lane, entry)
            self._sender.send_parked(entry[-1], None)
        elif self._open >= self._places and len(self._held) > self._max_held:
            # Otherwise, running calls that wait for parked calls would be in a deadlock.
            self._sender.detach(next(iter(self._held)))
        elif (group := self._group_to_shrink(first and first[1])) is not None:
            lane = _first_of(group.shrinking)
            entry = lane.last_placed()
            self._take(entry[-1])
            self._park(lane, entry)
            self._sender.displace(entry[-1])
        elif self._next_ask_at() <= now:
            self._ask(_first_of(self._askers), now)
        else:
            return False
        return True

    def _group_to_shrink(self, emptiest: LaneGroup | None) -> LaneGroup | None:
        if (found := self._shrinking.first()) is None:
            return None
        _, fullest = found
        is_unfair = emptiest is not None and emptiest.placed + 1 < fullest.placed
        if is_unfair or self._open > self._places:
            return fullest
        return next(iter(self._misplaced), None)

    def _next_ask_at(self) -> float:
        first = self._askers.first()
        if first is None or len(self._asking) >= self._max_asking:
            return math.inf
        due_at = first[1].due_at
        is_exhausted = due_at and not self._repeats_left
        return max(due_at, self._repeat_period_ends_at) if is_exhausted else due_at

    def _ask(self, lane: Lane, now: float) -> None:
        if lane.due_at:
            if now >= self._repeat_period_ends_at:
                self._repeat_period_ends_at = now + _REPEAT_PERIOD_SECONDS
                self._repeats_left = _REPEATS_PER_PERIOD
            self._repeats_left -= 1
        entry = self._unpark(lane)
        self._asking[entry[-1]] = lane, entry
        lane.asking += 1
        self._sender.send_parked(entry[-1], ASK_WAIT_SECONDS if lane.is_plain else None)

    def _sort_into_lanes(self) -> None:
        for pending in self._unsorted:
            self._place(self._lane_of(pending), _entry_of(pending))
        self._unsorted.clear()

    def _lane_of(self, pending: PendingAcquire) -> Lane:
        connection, message = pending.connection, pending.message
        group_key = connection.platform, connection.connection
        if (group := self._groups.get(group_key)) is None:
            group = self._groups[group_key] = LaneGroup(group_key)
        scopes = tuple(scope.name for scope in connection.scopes) if connection.scopes else ()
        # A ticket has an earlier queue position, and only a node knows what blocks an inner call.
        kind = pending.is_try, pending.is_bounded, bool(message.ticket), pending.is_inner
        niceness = message.niceness
        key = niceness, connection.fairness_key, scopes, message.job_call, kind
        if (lane := group.lanes.get(key)) is None:
            lane = group.lanes[key] = Lane(key, group, niceness, is_plain=not any(kind))
        return lane

    def _place(self, lane: Lane, entry: Entry) -> None:
        self._placed[entry[-1]] = lane
        lane.place(entry)
        lane.group.placed += 1
        self._changed.add(lane)

    def _park(self, lane: Lane, entry: Entry) -> None:
        self._parked[entry[-1]] = lane
        lane.park(entry)
        self._changed.add(lane)
        self._is_settled = False

    def _unpark(self, lane: Lane) -> Entry:
        entry = lane.first_parked()
        self._take(entry[-1])
        return entry

    def _take(self, pending: PendingAcquire) -> tuple[Lane, Entry] | None:
        """Takes a request out of its stage."""
        if (lane := self._placed.pop(pending, None)) is not None:
            entry = lane.placed.pop(pending)
            lane.group.placed -= 1
        elif (lane := self._parked.pop(pending, None)) is not None:
            entry = lane.parked.pop(pending)
        elif (asked := self._asking.pop(pending, None)) is not None:
            lane, entry = asked
            lane.asking -= 1
            lane.is_served = True
            lane.due_at = 0
        else:
            return None
        self._changed.add(lane)
        self._is_settled = False
        return lane, entry

    def _remove_lane(self, lane: Lane) -> None:
        group = lane.group
        del group.lanes[lane.key]
        if not group.lanes:
            del self._groups[group.key]
        self._changed.remove(lane)
        if group.growing is not None:
            self._rank(lane)

    def _update_rankings(self) -> None:
        while self._changed:
            self._rank(self._changed.pop())

    def _rank(self, lane: Lane) -> None:
        group = lane.group
        if group.growing is None or group.shrinking is None:
            group.growing = Ranking()
            group.shrinking = Ranking()
        group.growing.set(lane, lane.grow_key(self._places_per_lane))
        group.shrinking.set(lane, lane.shrink_key())
        self._askers.set(lane, lane.ask_key())
        first = group.growing.first()
        last = group.shrinking.first()
        self._growing.set(group, first and (group.placed, *first[0]))
        self._shrinking.set(group, last and (-group.placed, *last[0]))
        if last is not None and _is_misplaced(first and first[1], last[1]):
            self._misplaced.add(group)
        else:
            self._misplaced.discard(group)


def _entry_of(pending: PendingAcquire) -> Entry:
    return pending.queued_at, pending.number, pending


def _first_of(ranking: Ranking[Lane] | None) -> Lane:
    first = None if ranking is None else ranking.first()
    if first is None:
        raise LookupError("a ranking of lanes is empty")
    return first[1]


def _is_misplaced(first: Lane | None, last: Lane) -> bool:
    """Whether a parked request of the lane ``first`` ranks before a placed one of ``last``."""
    if last.is_inverted:
        return True
    return first is not None and (
        (first.niceness, len(first.placed) + 1) < (last.niceness, len(last.placed))
    )
