"""Notifies the embedded node and the pool's processes of a Celery worker's shutdown."""

from __future__ import annotations

import mmap

import celery
from billiard.process import current_process  # type: ignore[import-untyped]
from celery.signals import worker_shutting_down

from .._base import time
from .._started.process_end import announce_stop

_CONSUMER_STOP_SECONDS = 6.0
"""The event loop sees a shutdown when it next wakes. The pool's timer wakes it every 5 s."""

# Mapped at import, before the pool forks.
_is_consumer_stopping = mmap.mmap(-1, 1)


def wait_for_consumer_stop(deadline: float) -> None:
    """During a shutdown, blocks a prefork child until the main process has left its event loop.

    A child reports an exception in two writes. Before Celery 5.7, a loop that ends between them
    corrupts the pipe: the task fails with ``WorkerLostError``, or the worker hangs.
    """
    if celery.VERSION < (5, 7) and hasattr(current_process(), "index"):
        deadline = min(deadline, time.monotonic() + _CONSUMER_STOP_SECONDS)
        while _is_consumer_stopping[0] and time.monotonic() < deadline:
            time.sleep(0.02)


def note_consumer_stop() -> None:
    """Ends :func:`wait_for_consumer_stop`."""
    _is_consumer_stopping[0] = 0


def _note_shutdown(**_: object) -> None:
    announce_stop()
    _is_consumer_stopping[0] = 1


worker_shutting_down.connect(_note_shutdown)
