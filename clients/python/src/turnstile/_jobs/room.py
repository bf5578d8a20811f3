"""What the jobs of one worker share: their lanes, and the count of those that wait."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any, NamedTuple

from .._base.locks import ProcessLock
from .._wire.pending import PendingAcquire
from ..connection import Connection
from .lanes import Cost, Lane, LaneKey, Member

_MAX_PROBES = 10_000
"""The number of lanes in which deferred jobs can look again without their code."""


class Probe(NamedTuple):
    """How a job of a lane asks for its turn. Only a job's code knows this. It is not stored with
    the job, because limits from before a deploy would then stay in force.
    """

    lane: Lane
    connection: Connection
    acquire: Callable[[PendingAcquire], Any]
    """The method of a client, which may be a coroutine function."""
    cost: Cost


def leaves_room(of_lane: int, in_all: int, size: int) -> bool:
    """Whether one more job of a lane may wait where ``size`` may. A lane gets half of the room that
    the others leave, so no backlog takes all of it.
    """
    return of_lane < size - in_all


class Room:
    """The lanes of one worker. Any thread may use it."""

    def __init__(self) -> None:
        self.lock = ProcessLock(lambda: threading.RLock())
        """Also guards the lanes."""
        self._lanes: dict[LaneKey, Lane] = {}
        self._probes: dict[str, Probe] = {}
        """By the ids of their lanes. The latest comes last."""
        self._staying: set[Member] = set()

    def waiting_beside(self, member: Member) -> tuple[int, int]:
        """The numbers of other jobs that wait: in the member's lane, and in all."""
        own = member in self._staying
        return len(member.lane.staying) - own, len(self._staying) - own

    def waiting_in(self, key: LaneKey) -> int:
        """The number of jobs that wait in a lane."""
        return len(lane.staying) if (lane := self._lanes.get(key)) else 0

    def join(self, key: LaneKey) -> Member:
        """Adds a job to a lane."""
        with self.lock():
            lane = self._lanes.get(key) or self._lanes.setdefault(key, Lane(key))
            lane.members.add(member := Member(lane))
            return member

    def leave(self, member: Member) -> None:
        """Reverses :meth:`join`."""
        with self.lock():
            member.lane.leave(member)
            self._forget_if_unused(member.lane)

    def ask(self, member: Member) -> None:
        """Notes that a call begins to wait."""
        with self.lock():
            member.lane.ask(member)

    def stay(self, member: Member) -> None:
        """Counts a member as waiting. One that is granted or deferred at once takes no room."""
        with self.lock():
            member.lane.staying.add(member)
            self._staying.add(member)

    def end_wait(self, member: Member) -> None:
        """Reverses :meth:`ask`."""
        with self.lock():
            member.waits -= 1
            if not member.waits:
                member.lane.staying.discard(member)
                self._staying.discard(member)

    def has_probe(self, lane: Lane) -> bool:
        """Whether this worker has deferred a job in a lane."""
        return bool(self._probes) and lane.id in self._probes

    def probe_of(self, lane_id: str) -> Probe | None:
        """The probe of a lane in which this worker has deferred a job."""
        return self._probes.get(lane_id)

    def remember(self, probe: Probe) -> None:
        """Remembers how the deferred jobs of a lane can look again."""
        with self.lock():
            self._probes.pop(probe.lane.id, None)
            self._probes[probe.lane.id] = probe
            if len(self._probes) > _MAX_PROBES:
                self._forget_if_unused(self._probes.pop(next(iter(self._probes))).lane)

    def _forget_if_unused(self, lane: Lane) -> None:
        is_used = lane.members or self.has_probe(lane)
        if not is_used and self._lanes.get(lane.key) is lane:
            del self._lanes[lane.key]
