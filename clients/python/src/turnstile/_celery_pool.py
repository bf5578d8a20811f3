"""How many slots of a Celery worker its tasks may occupy while they wait.

Celery cannot lend a slot. So tasks that wait leave some free, and in a lane whose tasks wait long
between their calls, no more begin than can stay. The processes of a prefork pool tell each other
what they do through memory that they inherit.
"""

from __future__ import annotations

import math
import mmap
import struct
import threading
import time
import weakref
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, NamedTuple, Protocol

import billiard  # type: ignore[import-untyped]
from billiard.process import current_process  # type: ignore[import-untyped]
from celery.signals import worker_init, worker_process_init, worker_shutting_down

from ._lanes import Member
from ._locks import new_lock
from ._room import Room, leaves_room
from ._threads import start_detached

_BEGUN_SHARE = 0.75
"""The part of the slots that tasks which have begun may occupy, whatever their lanes."""

_CLOSING_SECONDS = 20.0
"""How long a task that has begun still waits in a worker that stops. Kubernetes allows 30 s."""

_CHECK_SECONDS = 0.5
"""How often a process with such a task looks whether its worker stops."""

_LOCK_SECONDS = 2.0
"""A process that holds the pool's lock for this long counts as killed, and loses the lock."""

_MAX_PROCESSES = 1024

_CLOSING_AT = struct.Struct("d")
_RECORD = struct.Struct("16s??I16sd")


class _Record(NamedTuple):
    """What one process of a pool does."""

    lane: bytes = b""
    is_waiting: bool = False
    has_begun: bool = False
    niceness: int = 0
    slow_lane: bytes = b""
    """The last lane in which it has waited long between two calls."""
    slow_until: float = 0


class Reconsiders(Protocol):
    """A run that can send its waiting requests again."""

    def reconsider(self) -> None:
        """Does so."""


ROOM = Room()
"""The lanes of the tasks in this process."""

# It must exist before the pool forks. The monotonic clock is the same in all processes.
_shared = mmap.mmap(-1, _CLOSING_AT.size + _MAX_PROCESSES * _RECORD.size)
_staying: weakref.WeakSet[Reconsiders] = weakref.WeakSet()
_watcher: threading.Thread | None = None
_lock = new_lock()
_between_processes: Any = None


class Pool:
    """The slots of the worker, as one run of a task sees them."""

    def __init__(self, slots: int) -> None:
        self._slots = slots
        self._max_begun = max(int(slots * _BEGUN_SHARE), 1)
        self._index = _index()

    def has_room_for(self, member: Member) -> bool:
        """Whether a task may wait briefly. The last slot stays free, unless it is the only one."""
        return leaves_room(*self._waiting_beside(member), max(self._slots - 1, 1))

    def keeps(self, member: Member) -> bool:
        """Whether a task that would repeat calls may wait for as long as it takes."""
        return self._waiting_beside(member)[1] < self._max_begun or self.has_room_for(member)

    def holds_back(self, member: Member) -> bool:
        """Whether a task that began now would probably have to be deferred between its calls."""
        lane, now = member.lane, time.monotonic()
        if self._index is None:
            if lane.slow_until <= now:
                return False
            with ROOM.lock():
                slow = [it for it in ROOM.occupied if it.slow_until > now]
            begun = [(it is lane, it.niceness) for it in slow for _ in range(it.begun)]
        else:
            records, own = self._records(), lane.id.encode()
            ids = {it.slow_lane for it in records if it.slow_until > now}
            if own not in ids:
                return False
            begun = [(i.lane == own, i.niceness) for i in records if i.has_begun and i.lane in ids]
        is_urgent = any(niceness > lane.niceness for _, niceness in begun)
        return len(begun) >= self._max_begun and (any(own for own, _ in begun) or not is_urgent)

    def publish(self, member: Member | None) -> None:
        """Tells the other processes what this one does. ``None`` stands for the end of its run."""
        if self._index is None:
            return
        *_, slow_lane, slow_until = _RECORD.unpack_from(_shared, _offset(self._index))
        record = _Record(slow_lane=slow_lane, slow_until=slow_until)
        if member is not None:
            lane = member.lane
            own = (lane.id.encode(), member in lane.staying, member.has_begun, lane.niceness)
            is_slow = lane.slow_until > time.monotonic()
            record = _Record(*own, *((own[0], lane.slow_until) if is_slow else record[4:]))
        _RECORD.pack_into(_shared, _offset(self._index), *record)

    def _waiting_beside(self, member: Member) -> tuple[int, int]:
        if self._index is None:
            return ROOM.waiting_beside(member)
        records = enumerate(self._records())
        lanes = [it.lane for index, it in records if it.is_waiting and index != self._index]
        return lanes.count(member.lane.id.encode()), len(lanes)

    def _records(self) -> list[_Record]:
        table = _shared[_offset(0) : _offset(min(self._slots, _MAX_PROCESSES))]
        return list(map(_Record._make, _RECORD.iter_unpack(table)))


@contextmanager
def pool_lock() -> Iterator[None]:
    """Excludes the other processes of a prefork pool. Does nothing in other pools."""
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


def seconds_to_stay(run: Reconsiders) -> float:
    """How long a run may still wait here. If that changes, it is told to reconsider."""
    global _watcher
    (closing_at,) = _CLOSING_AT.unpack_from(_shared)
    if closing_at:
        return max(float(closing_at) + _CLOSING_SECONDS - time.monotonic(), 0)
    with _lock():
        _staying.add(run)
        if _watcher is None or not _watcher.is_alive():
            _watcher = threading.Thread(target=_watch, name="turnstile-celery", daemon=True)
            start_detached(_watcher)
    return math.inf


def _watch() -> None:
    while True:
        time.sleep(_CHECK_SECONDS)
        if _CLOSING_AT.unpack_from(_shared)[0]:
            with _lock():
                runs = list(_staying)
                _staying.clear()
            for run in runs:
                run.reconsider()


def _index() -> int | None:
    """The number of this process in a prefork pool."""
    index = getattr(current_process(), "index", None)
    return index if isinstance(index, int) and index < _MAX_PROCESSES else None


def _offset(index: int) -> int:
    return _CLOSING_AT.size + index * _RECORD.size


def _create_pool_lock(**_: object) -> None:
    global _between_processes
    # A system without semaphores cannot run a prefork pool either.
    with suppress(ImportError, OSError):
        _between_processes = billiard.Lock()


def _clear_record(**_: object) -> None:
    """The process that had this number may have been killed during a wait."""
    Pool(1).publish(None)


def _note_closing(**_: object) -> None:
    if not _CLOSING_AT.unpack_from(_shared)[0]:
        _CLOSING_AT.pack_into(_shared, 0, time.monotonic())


worker_init.connect(_create_pool_lock)
worker_process_init.connect(_clear_record)
worker_shutting_down.connect(_note_closing)
