"""Admission control for a Celery worker, which cannot lend worker slots.

A task that has made a call keeps the worker slot until the task ends. So where tasks wait long
between calls, fewer tasks are admitted. The *origin* of a task is the lane of the first call. The
*bottleneck* of an origin is the lane in which the later calls wait. Both are lane ids. The
processes of a prefork pool exchange records through shared memory.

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
from .._jobs.worker_lanes import WaiterCounts, WorkerLanes, has_waiting_capacity

_BEGUN_SHARE = 0.75
"""With ``defer_eagerly``, the fraction of worker slots in which tasks may wait between calls."""

_LONG_WAIT_SECONDS = 1.0
"""A shorter wait between two calls does not hold up other tasks noticeably."""

_RECENT_TASKS = 16
"""A lane other than the origin is a bottleneck only if all recent tasks, up to this number, have
called the same lanes.
"""

_MAX_LANES, _MAX_HISTORIES = 8, 1000
"""Memory bounds: the lanes recorded for each task, and the origins with a history."""

_LOCK_SECONDS = 2.0
"""A process that holds the pool's lock for this long counts as killed, and loses the lock."""

_MAX_PROCESSES = 1024

_RECORD = struct.Struct("17p17pd17pdq")


class _Record(NamedTuple):
    """The shared state of the task in one worker slot. Times are by ``time.monotonic``."""

    origin: bytes = b""
    """Empty until the task is admitted."""
    waits_in: bytes = b""
    since: float = math.inf
    """When the current wait began. Infinite unless a later call is waiting."""
    bottleneck: bytes = b""
    slow_until: float = 0
    path: int = 0
    """The process's :meth:`_OriginHistory.path`. Shared, because each process sees only
    some tasks.
    """


@dataclass(slots=True)
class _OriginHistory:
    """The recent lanes and the last bottleneck of the tasks of one origin, in this process."""

    recent: deque[list[str]] = field(default_factory=lambda: deque(maxlen=_RECENT_TASKS))
    """The lanes of each recent task."""
    bottleneck: bytes = b""
    slow_until: float = 0

    def path(self) -> int:
        """A checksum of the lanes of all recent tasks: 0 without any, and -1 if they differ."""
        paths = {zlib.crc32("".join(lanes).encode()) for lanes in self.recent}
        return -1 if len(paths) > 1 else max(paths, default=0)


WORKER_LANES = WorkerLanes()
"""The lanes of the tasks in this process. ``WORKER_LANES.lock`` also guards ``_histories``."""

_histories: dict[bytes, _OriginHistory] = {}
"""The history of each origin, least recently updated first."""
_thread_records: dict[Occupant, _Record] = {}
# Mapped at import, before the pool forks. The monotonic clock is the same in all processes.
_process_records = mmap.mmap(-1, _MAX_PROCESSES * _RECORD.size)
_process_lock: Any = None


class Occupant:
    """One run of a task in a worker slot."""

    def __init__(self, slots: int) -> None:
        self.slots = slots
        self._index, self._record = _index(), _Record()

    def has_capacity_in(self, lane: str) -> bool:
        """Whether the task may wait briefly. A worker with several slots keeps one slot free."""
        lanes = [it.waits_in for it in self._others() if it.waits_in]
        waiters = WaiterCounts(in_lane=lanes.count(lane.encode()), total=len(lanes))
        return has_waiting_capacity(waiters, max(self.slots - 1, 1))

    def may_wait_between_calls(self) -> bool:
        """With ``defer_eagerly``: whether a task may keep the worker slot between calls of one
        lane.
        """
        return sum(bool(it.waits_in) for it in self._others()) < int(self.slots * _BEGUN_SHARE)

    def enter(self, lane: str) -> str | None:
        """Admits the task and returns ``None``, or returns the bottleneck. A task is rejected if
        the origin's tasks wait long, and already occupy half of the worker slots that other origins
        leave free.
        """
        if self._record.origin:
            return None
        with pool_lock():
            origin, others, now = lane.encode(), self._others(), time.monotonic()
            siblings = [it for it in others if it.origin == origin]
            history = _histories.get(origin, _OriginHistory())
            known = [(it.slow_until, it.bottleneck) for it in siblings]
            known += [(_slow_until(it.since, now), it.waits_in) for it in siblings]
            until, bottleneck = max([*known, (history.slow_until, history.bottleneck)])
            paths = {history.path(), *(it.path for it in siblings)} - {0}
            is_on_path = all(bottleneck.decode() in lanes for lanes in history.recent)
            is_usual = bottleneck == origin or (is_on_path and len(paths) <= 1 and -1 not in paths)
            taken = sum(
                bool(it.waits_in) or it.slow_until > now or it.origin == origin for it in others
            )
            if until > now and is_usual and len(siblings) >= max(self.slots - taken, 1):
                return bottleneck.decode()
            self._publish(
                origin=origin, bottleneck=bottleneck, slow_until=until, path=history.path()
            )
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
            with WORKER_LANES.lock():
                history = _history_of(record.origin)
                history.bottleneck, history.slow_until = record.waits_in, until
            self._publish(bottleneck=record.waits_in, slow_until=until)
        self._publish(waits_in=b"", since=math.inf)

    def leave(self, lanes: list[str]) -> None:
        """Frees the worker slot. ``lanes`` has the ids of the lanes in which the task has made
        calls.
        """
        with WORKER_LANES.lock():
            if len(lanes) >= (1 if self._record.origin in _histories else 2):
                _history_of(self._record.origin).recent.append(lanes[:_MAX_LANES])
            self._publish(**_Record()._asdict())
            _thread_records.pop(self, None)

    def _publish(self, **changes: Any) -> None:
        self._record = self._record._replace(**changes)
        if self._index is None:
            _thread_records[self] = self._record
        else:
            # `pack_into` would first fill the record with zeros, which another process could read.
            start = self._index * _RECORD.size
            _process_records[start : start + _RECORD.size] = _RECORD.pack(*self._record)

    def _others(self) -> list[_Record]:
        if self._index is None:
            return [record for other, record in _thread_records.copy().items() if other is not self]
        table = _RECORD.iter_unpack(_process_records[: self.slots * _RECORD.size])
        return [_Record._make(it) for index, it in enumerate(table) if index != self._index]


def _slow_until(since: float, now: float) -> float:
    """An origin counts as slow for twice the duration of a long wait. Using half of the worker
    slots for so long loses no more work than the wait did.
    """
    return now + 2 * (now - since) if now - since > _LONG_WAIT_SECONDS else 0


def _history_of(origin: bytes) -> _OriginHistory:
    history = _histories[origin] = _histories.pop(origin, _OriginHistory())
    if len(_histories) > _MAX_HISTORIES:
        del _histories[next(iter(_histories))]
    return history


@contextmanager
def pool_lock() -> Iterator[None]:
    """Locks out the other tasks of the worker, including tasks in other processes."""
    with WORKER_LANES.lock():
        if _process_lock is None or _index() is None:
            yield
            return
        _process_lock.acquire(True, _LOCK_SECONDS)
        try:
            yield
        finally:
            # After a timeout, the previous holder may have released the lock, too.
            with suppress(ValueError):
                _process_lock.release()


def _index() -> int | None:
    """The number of this process in a prefork pool."""
    index = getattr(current_process(), "index", None)
    return index if isinstance(index, int) and index < _MAX_PROCESSES else None


def _create_pool_lock(**_: object) -> None:
    global _process_lock
    # A system without semaphores cannot run a prefork pool either.
    with suppress(ImportError, OSError):
        _process_lock = billiard.Lock()


def _clear_record(**_: object) -> None:
    """The process that had this number may have been killed during a wait."""
    Occupant(1).leave([])


worker_init.connect(_create_pool_lock)
worker_process_init.connect(_clear_record)
