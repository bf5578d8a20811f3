"""The state that the jobs of one worker share: lanes, poll templates and waiting capacity."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any, NamedTuple

from .._base.locks import ProcessLock
from .._wire.pending import PendingAcquire
from ..connection import Connection
from .lanes import Cost, Lane, LaneKey, LaneMember

_MAX_TEMPLATES = 10_000
"""Bounds the memory for poll templates. Without a template, a job runs user code instead."""


class PollTemplate(NamedTuple):
    """The connection and the client with which to poll for a lane, copied from a recent call. A
    template stays in the worker's memory. If templates were stored with jobs, polls would keep
    limits from before a deploy in force.
    """

    lane: Lane
    connection: Connection
    acquire: Callable[[PendingAcquire], Any]
    """The method of a client, which may be a coroutine function."""
    cost: Cost


class Membership(NamedTuple):
    """A lane member, and the lanes whose lock guards the member."""

    worker_lanes: WorkerLanes
    member: LaneMember


class WaiterCounts(NamedTuple):
    """The numbers of waiting jobs in one lane, and in the whole worker."""

    in_lane: int
    total: int


def has_waiting_capacity(waiters: WaiterCounts, size: int) -> bool:
    """Whether one more job of a lane may wait, if the worker allows ``size`` waiting jobs. One lane
    may use half of the waiting capacity that other lanes leave free: 500 of 1,000 if the lane is
    alone.
    """
    return waiters.in_lane < size - waiters.total


class WorkerLanes:
    """The lanes of one worker. Thread-safe."""

    def __init__(self) -> None:
        self.lock = ProcessLock(lambda: threading.RLock())
        """Guards this object and every ``Lane`` of the worker."""
        self._lanes: dict[LaneKey, Lane] = {}
        self._templates: dict[str, PollTemplate] = {}
        """The poll templates by lane id, least recently saved first."""
        self._long_waiters: set[LaneMember] = set()

    def other_waiters(self, member: LaneMember) -> WaiterCounts:
        """Counts the waiting jobs other than ``member``."""
        own = member in self._long_waiters
        return WaiterCounts(len(member.lane.long_waiters) - own, len(self._long_waiters) - own)

    def waiting_in(self, key: LaneKey) -> int:
        """The number of jobs that wait in a lane."""
        return len(lane.long_waiters) if (lane := self._lanes.get(key)) else 0

    def join(self, key: LaneKey) -> LaneMember:
        """Adds a job to a lane."""
        with self.lock():
            lane = self._lanes.get(key) or self._lanes.setdefault(key, Lane(key))
            lane.members.add(member := LaneMember(lane))
            return member

    def leave(self, member: LaneMember) -> None:
        """Reverses :meth:`join`."""
        with self.lock():
            member.lane.leave(member)
            self._forget_if_unused(member.lane)

    def begin_wait(self, member: LaneMember) -> None:
        """Notes that a call begins to wait."""
        with self.lock():
            member.lane.begin_wait(member)

    def count_as_waiting(self, member: LaneMember) -> None:
        """Counts a member against the waiting capacity. Not called for requests with patience 0."""
        with self.lock():
            member.lane.long_waiters.add(member)
            self._long_waiters.add(member)

    def end_wait(self, member: LaneMember) -> None:
        """Reverses :meth:`begin_wait`."""
        with self.lock():
            member.waits -= 1
            if not member.waits:
                member.lane.long_waiters.discard(member)
                self._long_waiters.discard(member)

    def has_template(self, lane: Lane) -> bool:
        """Whether the worker can poll for a lane."""
        return bool(self._templates) and lane.id in self._templates

    def template_of(self, lane_id: str) -> PollTemplate | None:
        """Returns the poll template of a lane, if the worker has saved a template."""
        return self._templates.get(lane_id)

    def save_template(self, template: PollTemplate) -> None:
        """Saves a lane's poll template, and evicts the oldest template if there are too many."""
        with self.lock():
            self._templates.pop(template.lane.id, None)
            self._templates[template.lane.id] = template
            if len(self._templates) > _MAX_TEMPLATES:
                self._forget_if_unused(self._templates.pop(next(iter(self._templates))).lane)

    def _forget_if_unused(self, lane: Lane) -> None:
        is_used = lane.members or self.has_template(lane)
        if not is_used and self._lanes.get(lane.key) is lane:
            del self._lanes[lane.key]
