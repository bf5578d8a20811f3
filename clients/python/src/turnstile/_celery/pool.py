"""Admission control for a Celery worker, which cannot lend its slots.

A task that has made a call keeps its slot until it ends. So where tasks wait long between their
calls, fewer tasks begin. The *origin* of a task is the lane of its first call, and the *bottleneck*
of an origin is the lane in which its tasks wait later. Lanes are named by their ids. The processes
of a prefork pool share their records through memory that they inherit.

Promises: the first task of an origin is always admitted, and so are tasks that do not wait long.
"""

from __future__ import annotations

import math
import mmap
import struct
import zlib
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import Any, NamedTuple

import billiard  # type: ignore[import-untyped]
from billiard.process import current_process  # type: ignore[import-untyped]
from celery.signals import worker_init, worker_process_init

from .._base import time
from .._jobs.room import Room, leaves_room

_BEGUN_SHARE = 0.75
"""The part of the slots that :meth:`Occupant.may_stay` allows."""

_LONG_WAIT_SECONDS = 1.0
"""A shorter wait between two calls does not hold up other tasks noticeably."""

_RECENT_TASKS = 16
"""Another lane counts as a bottleneck only if so many recent tasks have called the same lanes."""

_MAX_LANES, _MAX_ROUTES = 8, 1000
"""These bound the memory: the lanes that are remembered of a task, and the origins."""

_LOCK_SECONDS = 2.0
"""A process that holds the pool's lock for this long counts as killed, and loses the lock."""

_MAX_PROCESSES = 1024

_RECORD = struct.Struct("17p17pd17pdq")


class _Record(NamedTuple):
    """What the task in one slot does. Times are by ``time.monotonic``."""

    origin: bytes = b""
    """Empty until the task is admitted."""
    waits_in: bytes = b""
    since: float = math.inf
    """Since when a later call waits."""
    bottleneck: bytes = b""
    slow_until: float = 0
    path: int = 0
    """:meth:`_Route.path` in its process, because each process sees only some of the tasks."""


@dataclass(slots=True)
class _Route:
    """What the tasks of one origin have done in this process."""

    recent: deque[list[str]] = field(default_factory=lambda: deque(maxlen=_RECENT_TASKS))
    """The lanes of each recent task."""
    bottleneck: bytes = b""
    slow_until: float = 0

    def path(self) -> int:
        """A checksum of the lanes of all recent tasks: 0 without any, and -1 if they differ."""
        paths = {zlib.crc32("".join(lanes).encode()) for lanes in self.recent}
        return -1 if len(paths) > 1 else max(paths, default=0)


ROOM = Room()
"""The lanes of the tasks in this process. Its lock also guards the routes."""

_routes: dict[bytes, _Route] = {}
"""The latest comes last."""
_of_threads: dict[Occupant, _Record] = {}
# It must exist before the pool forks. The monotonic clock is the same in all processes.
_of_processes = mmap.mmap(-1, _MAX_PROCESSES * _RECORD.size)
_between_processes: Any = None


class Occupant:
    """One run of a task in a slot of its worker."""

    def __init__(self, slots: int) -> None:
        self.slots = slots
        self._index, self._record = _index(), _Record()

    def has_room_in(self, lane: str) -> bool:
        """Whether the task may wait briefly. The last slot stays free, unless it's the only one."""
        lanes = [it.waits_in for it in self._others() if it.waits_in]
        return leaves_room(lanes.count(lane.encode()), len(lanes), max(self.slots - 1, 1))

    def may_stay(self) -> bool:
        """With ``defer_eagerly``: whether the task may stay between two calls of one lane."""
        return sum(bool(it.waits_in) for it in self._others()) < int(self.slots * _BEGUN_SHARE)

    def enter(self, lane: str) -> str | None:
        """Admits the task, unless the tasks of its origin wait long, and have half of the slots
        that others leave. Returns their bottleneck in that case.
        """
        if self._record.origin:
            return None
        with pool_lock():
            origin, others, now = lane.encode(), self._others(), time.monotonic()
            siblings, route = (
                [it for it in others if it.origin == origin],
                _routes.get(origin, _Route()),
            )
            known = [(it.slow_until, it.bottleneck) for it in siblings]
            known += [(_slow_until(it.since, now), it.waits_in) for it in siblings]
            until, bottleneck = max([*known, (route.slow_until, route.bottleneck)])
            paths = {route.path(), *(it.path for it in siblings)} - {0}
            is_on_path = all(bottleneck.decode() in lanes for lanes in route.recent)
            is_usual = bottleneck == origin or (is_on_path and len(paths) <= 1 and -1 not in paths)
            taken = sum(
                bool(it.waits_in) or it.slow_until > now or it.origin == origin for it in others
            )
            if until > now and is_usual and len(siblings) >= max(self.slots - taken, 1):
                return bottleneck.decode()
            self._publish(origin=origin, bottleneck=bottleneck, slow_until=until, path=route.path())
        return None

    def begin_wait(self, lane: str, *, has_begun: bool) -> None:
        """Counts the task as waiting."""
        since = min(self._record.since, time.monotonic() if has_begun else math.inf)
        origin = self._record.origin or lane.encode()
        self._publish(origin=origin, waits_in=lane.encode(), since=since)

    def end_wait(self) -> None:
        """Reverses :meth:`begin_wait`."""
        record = self._record
        if until := _slow_until(record.since, time.monotonic()):
            with ROOM.lock():
                route = _route_of(record.origin)
                route.bottleneck, route.slow_until = record.waits_in, until
            self._publish(bottleneck=record.waits_in, slow_until=until)
        self._publish(waits_in=b"", since=math.inf)

    def leave(self, lanes: list[str]) -> None:
        """Frees the slot. ``lanes`` are those in which the task has called."""
        with ROOM.lock():
            if len(lanes) >= (1 if self._record.origin in _routes else 2):
                _route_of(self._record.origin).recent.append(lanes[:_MAX_LANES])
            self._publish(**_Record()._asdict())
            _of_threads.pop(self, None)

    def _publish(self, **changes: Any) -> None:
        self._record = self._record._replace(**changes)
        if self._index is None:
            _of_threads[self] = self._record
        else:
            # `pack_into` would first fill the record with zeros, which another process could read.
            start = self._index * _RECORD.size
            _of_processes[start : start + _RECORD.size] = _RECORD.pack(*self._record)

    def _others(self) -> list[_Record]:
        if self._index is None:
            return [record for other, record in _of_threads.copy().items() if other is not self]
        table = _RECORD.iter_unpack(_of_processes[: self.slots * _RECORD.size])
        return [_Record._make(it) for index, it in enumerate(table) if index != self._index]


def _slow_until(since: float, now: float) -> float:
    """Half of the slots for twice the time of a wait lose no more work than the wait itself."""
    return now + 2 * (now - since) if now - since > _LONG_WAIT_SECONDS else 0


def _route_of(origin: bytes) -> _Route:
    route = _routes[origin] = _routes.pop(origin, _Route())
    if len(_routes) > _MAX_ROUTES:
        del _routes[next(iter(_routes))]
    return route


@contextmanager
def pool_lock() -> Iterator[None]:
    """Excludes the other tasks of the worker, also those in other processes."""
    with ROOM.lock():
        if _between_processes is None or _index() is None:
            yield
            return
        _between_processes.acquire(True, _LOCK_SECONDS)
        try:
            yield
        finally:
            # After a timeout, the previous holder may have released the lock, too.
            with suppress(ValueError):
                _between_processes.release()


def _index() -> int | None:
    """The number of this process in a prefork pool."""
    index = getattr(current_process(), "index", None)
    return index if isinstance(index, int) and index < _MAX_PROCESSES else None


def _create_pool_lock(**_: object) -> None:
    global _between_processes
    # A system without semaphores cannot run a prefork pool either.
    with suppress(ImportError, OSError):
        _between_processes = billiard.Lock()


def _clear_record(**_: object) -> None:
    """The process that had this number may have been killed during a wait."""
    Occupant(1).leave([])


worker_init.connect(_create_pool_lock)
worker_process_init.connect(_clear_record)
