"""Locks for objects that outlive a fork, or that exist before gevent patches the process.

A forked child inherits a lock in the state that another thread of the parent left it in. A lock
from before gevent's patch blocks all greenlets, including the one that holds it.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from typing import Generic, TypeVar

_L = TypeVar("_L")

_forks = 0


class ProcessLock(Generic[_L]):
    """A lock or a condition that is made at its first use, and again after a fork or a patch."""

    def __init__(self, make: Callable[[], _L]) -> None:
        """``make`` must look up the class in ``threading`` when it is called."""
        self._make = make
        self._made: dict[tuple[int, object], _L] = {}

    def __call__(self) -> _L:
        """The lock to use now."""
        key = (_forks, threading.Lock)
        return self._made.get(key) or self._made.setdefault(key, self._make())


def new_lock() -> ProcessLock[threading.Lock]:
    """Creates a plain lock."""
    return ProcessLock(lambda: threading.Lock())


def after_fork(in_child: Callable[[], None]) -> None:
    """Calls a function in each forked child. The child has its own locks by then."""
    if hasattr(os, "register_at_fork"):
        os.register_at_fork(after_in_child=in_child)


def park() -> None:
    """Never returns. Under gevent, a thread is a greenlet, which a forked child inherits. It must
    not end there, because ``threading`` has forgotten it and would print an error.
    """
    threading.Event().wait()


def _count_fork() -> None:
    global _forks
    _forks += 1


after_fork(_count_fork)
