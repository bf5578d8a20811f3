"""The state of one hold, which its holder shares with the part of the client that renews it.

Promises: a lost hold stays lost; each watcher is called at most once. Must not: take a lock,
because finalizers end holds, and they can run at any moment.
"""

from __future__ import annotations

import asyncio
import base64
import re
import sys
from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable
from contextlib import suppress
from types import TracebackType

from .. import _check
from .._base.answer import Answer
from ..errors import HoldLost, InvalidInput

NOT_RENEWED = "no node has renewed it within its lease"
NOT_HELD = "it has ended, or its lease has run out"

_MAX_PERMIT_CHARS = 4096


class Lease(ABC):
    """One hold of a node or of a fake. Any thread may use it."""

    __slots__ = ("_watchers", "barrier", "cluster", "is_over", "loss", "permit", "seconds")

    def __init__(self, permit: bytes, seconds: float) -> None:
        self.permit = permit
        self.seconds = seconds
        """The length of the lease."""
        self.cluster: Hashable = None
        """Identifies the nodes or the fake that have the hold."""
        self.loss: str | None = None
        """Why the hold is lost."""
        self.is_over = False
        """Whether the holder has ended the hold, or handed it on."""
        self.barrier: Callable[[], Answer[None]] | None = None
        """:meth:`Session.barrier` of the session that sends its end. A fake has none."""
        self._watchers: set[Callable[[], None]] = set()

    @abstractmethod
    def seconds_left(self) -> float | None:
        """The real time until the hold is lost unless it is renewed; ``None`` for a fake."""

    @abstractmethod
    def _release(self, *, ends_hold: bool) -> None:
        """Stops the renewals."""

    @property
    def is_lost(self) -> bool:
        """Whether the hold was lost before it was over, by the clock of the caller."""
        left = self.seconds_left()
        if left is not None and left <= 0:
            self.lose(NOT_RENEWED)
        return self.loss is not None

    def error(self) -> HoldLost:
        """The error for the holder of a lost hold."""
        return hold_lost(self.loss or NOT_HELD)

    def lose(self, reason: str) -> None:
        """Marks the hold as lost, unless it is over."""
        if self.loss is None and not self.is_over:
            self.loss = reason
            self._notify()

    def finish(self, *, ends_hold: bool) -> None:
        """Stops the renewals. With ``ends_hold``, it also frees the places."""
        if not self.is_over:
            self._release(ends_hold=ends_hold)
            # Set last, so that a finalizer repeats a release that an interrupt has cut short.
            self.is_over = True
            self._notify()

    def watch(self, watcher: Callable[[], None]) -> None:
        """Calls a function, in any thread, when the hold is lost or over. It must not block."""
        self._watchers.add(watcher)
        if self.is_lost or self.is_over:
            self._notify()

    def unwatch(self, watcher: Callable[[], None]) -> None:
        """Reverses :meth:`watch`."""
        self._watchers.discard(watcher)

    def _notify(self) -> None:
        while self._watchers:
            # Another thread may take the last watcher, and a watcher's event loop may be closed.
            with suppress(KeyError, RuntimeError):
                self._watchers.pop()()


class CancelOnLoss:
    """Cancels the ``with`` block of the current task when a hold is lost, and raises
    :class:`~turnstile.HoldLost` from it. A cancellation from elsewhere stays a cancellation.
    """

    def __init__(self, lease: Lease | None) -> None:
        self._lease = lease
        self._task: asyncio.Task[object] | None = None
        self._error: HoldLost | None = None
        self._cancellations = 0

    def follow(self, lease: Lease | None) -> None:
        """Watches another hold from now on."""
        if self._lease is not None:
            self._lease.unwatch(self._on_change)
        self._lease = lease
        if lease is not None and self._task is not None:
            lease.watch(self._on_change)

    def __enter__(self) -> CancelOnLoss:
        if self._lease is not None and self._lease.is_lost and not self._lease.is_over:
            raise self._lease.error()
        self._task = asyncio.current_task()
        if sys.version_info >= (3, 11) and self._task is not None:
            self._cancellations = self._task.cancelling()
        self.follow(self._lease)
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        task, self._task = self._task, None
        self.follow(None)
        if self._error is None or task is None:
            return
        if sys.version_info >= (3, 11) and task.uncancel() > self._cancellations:
            return
        if isinstance(error, asyncio.CancelledError):
            raise self._error from error

    def _on_change(self) -> None:
        task, lease = self._task, self._lease
        if task is not None and lease is not None and lease.loss is not None:
            task.get_loop().call_soon_threadsafe(self._cancel, lease)

    def _cancel(self, lease: Lease) -> None:
        is_current = lease is self._lease and not lease.is_over
        if self._task is not None and self._error is None and is_current:
            self._error = lease.error()
            self._task.cancel()


def hold_lost(reason: str) -> HoldLost:
    """The error for a hold that is lost for this reason."""
    return HoldLost(f"the hold is lost: {reason}")


def to_text(permit: bytes) -> str:
    """A permit as the HTTP API and the commands write it."""
    return base64.urlsafe_b64encode(permit).rstrip(b"=").decode()


def from_text(permit: object) -> bytes:
    """Reverses :func:`to_text`. Only a node can check the content."""
    text = _check.text("permit", permit, _MAX_PERMIT_CHARS).strip()
    if not re.fullmatch(r"[\w-]+", text, re.ASCII) or len(text) % 4 == 1:
        raise InvalidInput("permit", "is damaged: must be the text that hand_on() has returned")
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
