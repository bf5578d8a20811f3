"""Calls that wait for a slot inside other calls of their connection, which have holds.

The caller's context has the chain of outer calls. :mod:`.deadlocks` decides which inner
calls can never get a place.

Must not: keep a permit or a task alive through a context, or take a lock.
"""

from __future__ import annotations

import asyncio
import os
import threading
from collections.abc import Hashable
from contextvars import ContextVar
from functools import partial
from typing import TypeAlias
from weakref import WeakValueDictionary

from .._base import time
from .._base.locks import after_fork
from .._wire.pending import PendingAcquire
from ..connection import Connection
from .awaiting import Runner, Work
from .lease import Lease

Key: TypeAlias = tuple[Hashable, str, str]
"""The cluster, the platform and the name of a connection."""

_chain: ContextVar[tuple[OuterCall, ...]] = ContextVar("turnstile_outer_calls", default=())


class _OuterCalls(set["OuterCall"]):
    """A set that can be referred to weakly."""


_of_threads: WeakValueDictionary[Key, _OuterCalls] = WeakValueDictionary()
"""The open outer calls that run in no task. A thread that they start does not get their context."""

_of_loops: WeakValueDictionary[Key, _OuterCalls] = WeakValueDictionary()
"""The open outer calls that run in tasks. A blocking wait in the thread of a loop stops them."""

after_fork(_of_threads.clear)
after_fork(_of_loops.clear)


class OuterCall:
    """A call that has a hold, and runs code of the user."""

    def __init__(self, lease: Lease, connection: Connection, request_id: str) -> None:
        self.lease = lease
        self.connection = connection
        self.key: Key = (lease.cluster, connection.platform, connection.connection)
        self.request_id = request_id
        self.function = ""
        """What the call runs, for the message of an error."""
        self.runner: Runner | None = None
        """What must go on for the call to end; ``None`` if that is not known."""
        self.may_be_garbage = True
        """Whether it may belong to a dropped generator or response, which a collection ends."""
        self.began_at = self.active_at = time.monotonic()
        self._process = os.getpid()

    @property
    def is_open(self) -> bool:
        """Whether it keeps its places. A forked child does not learn when its parent ends it."""
        lease = self.lease
        return not lease.is_over and lease.loss is None and self._process == os.getpid()

    def enter(self) -> None:
        """Makes this an outer call of the caller's further calls, until its hold is over."""
        self.runner, self.active_at = Runner.current(), time.monotonic()
        chain = _chain.get()
        if self not in chain:
            _chain.set((*(outer for outer in chain if outer.is_open), self))
        registry = _of_threads if self.runner.task is None else _of_loops
        siblings = registry.setdefault(self.key, _OuterCalls())
        if self not in siblings and self.is_open:
            siblings.add(self)
            self.lease.watch(partial(siblings.discard, self))

    def leave(self) -> None:
        """Notes that the call goes on in the caller's event loop, but not around the caller."""
        self.runner = Runner(threading.get_ident(), None)
        _chain.set(tuple(outer for outer in _chain.get() if outer is not self))

    def has_place_in(self, scope: str | None) -> bool:
        """Whether it counts against a scope. All calls count against the connection, ``None``."""
        return scope is None or any(it.name == scope for it in self.connection.scopes)


def outer_calls_of_threads(key: Key) -> list[OuterCall]:
    """The open outer calls of a connection that run in no task."""
    return list(_of_threads.get(key, ()))


def _outer_calls_of_this_loop(key: Key) -> list[OuterCall]:
    if asyncio._get_running_loop() is None:
        return []
    thread = threading.get_ident()
    return [
        outer
        for outer in list(_of_loops.get(key, ()))
        if outer.is_open and (runner := outer.runner) is not None and runner.thread == thread
    ]


class InnerCall:
    """A waiting request that an outer call may be waiting for."""

    __slots__ = ("began_at", "key", "outers", "pending", "stops_other_tasks", "work")

    def __init__(
        self, pending: PendingAcquire, key: Key, outers: list[OuterCall], work: Work
    ) -> None:
        self.pending = pending
        self.key = key
        self.outers = outers
        """Empty for a thread without the context of one, until one is seen to wait for it."""
        self.work = work
        """The task that waits, or the thread if the wait blocks it."""
        self.began_at = time.monotonic()
        self.stops_other_tasks = False
        """Whether it blocks an event loop in which other tasks have holds of its connection."""

    @classmethod
    def of(cls, pending: PendingAcquire, cluster: Hashable, *, blocks: bool) -> InnerCall | None:
        """The inner call for a request of the caller, or ``None`` if it can't be one."""
        chain = _chain.get()
        may_be_inner = chain or (blocks and (_of_threads or _of_loops))
        if not may_be_inner or pending.is_try or pending.is_bounded:
            return None
        key = (cluster, pending.connection.platform, pending.connection.connection)
        outers = [outer for outer in chain if outer.key == key and outer.is_open]
        if not blocks:
            task = asyncio.current_task()
            return cls(pending, key, outers, task) if outers and task is not None else None
        if stopped := [outer for outer in _outer_calls_of_this_loop(key) if outer not in outers]:
            inner = cls(pending, key, outers + stopped, threading.get_ident())
            inner.stops_other_tasks = True
            return inner
        is_worker = threading.current_thread() is not threading.main_thread()
        if outers or (is_worker and _of_threads.get(key)):
            return cls(pending, key, outers, threading.get_ident())
        return None


def name_of(function: object) -> str:
    """The name of a function, without the arguments that a ``partial`` would show."""
    while isinstance(function, partial):
        function = function.func
    return str(getattr(function, "__qualname__", type(function).__qualname__))
