"""The deferrals of one run of a job.

A deferral is imposed if its call has set neither ``max_wait`` nor ``defer_after``. The job's code
does not expect it, and may swallow it. So it stays on record until the code dismisses it.
"""

from __future__ import annotations

import copy
import random
import threading
import weakref
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TypeAlias

from .._base import time
from ..errors import BoundReached, Deferred, NotNow, Unavailable
from .handover import Look

ECHO_SECONDS = 60.0
"""How long later calls repeat a deferral. It is bounded, so that endless retries come to an end."""

_EARLY_SECONDS = 1.0
"""A job returns this much before its turn, and waits the rest in the queue."""

_BLIND_RETRY_SECONDS = 2.0
"""A job without a place in the queue returns after this time, plus up to as much again."""

_MAX_CAUSES = 8
"""Bounds the search in a chain of causes, which may be a cycle."""

DeferralError: TypeAlias = NotNow | BoundReached | Unavailable


@dataclass(frozen=True, slots=True)
class Deferral:
    """The reason to run a job again later."""

    error: DeferralError
    """The error of the request."""
    turn: float
    """The time from the error until slightly before the job's turn, in seconds."""
    look: Look | None = field(default=None, compare=False)
    """What the next run looks for. ``None`` if the node has no looks."""
    at: float = field(default_factory=time.monotonic, compare=False)
    """When the request failed, by ``time.monotonic``."""

    @classmethod
    def of(cls, error: DeferralError, defer_after: float, look: Look | None = None) -> Deferral:
        """The deferral of a request that could wait for ``defer_after`` seconds."""
        if isinstance(error, Deferred):
            turn = max(error.retry_after - min(_EARLY_SECONDS, defer_after / 2), 0)
            return cls(error, turn, None if error.look_after is None else look)
        # Without the random part, all such jobs would return at the same moment.
        turn = max(error.retry_after, _BLIND_RETRY_SECONDS)
        return cls(error, turn + random.random() * _BLIND_RETRY_SECONDS)

    @property
    def delay(self) -> float:
        """The time from the error until its turn, or until the estimate is too old to sleep on."""
        seconds = self.error.look_after if isinstance(self.error, Deferred) else None
        return self.turn if seconds is None else min(self.turn, seconds)

    @property
    def age(self) -> float:
        """The seconds since the request failed, which count towards :attr:`delay`."""
        return time.monotonic() - self.at


@dataclass(frozen=True, slots=True)
class _Origin:
    """What is known about an error. It must not refer to the error, which is a weak key."""

    turn: float
    look: Look | None
    at: float
    imposed_on: str | None
    """The key of the connection; ``None`` if the call has set its own bound."""


class Deferrals:
    """Recognises the errors of deferred requests, and records the imposed ones. Any thread may use
    it. A key names a connection.
    """

    def __init__(self) -> None:
        # Weak, because a loop of retries can raise millions.
        self._origins: weakref.WeakKeyDictionary[BaseException, _Origin] = (
            weakref.WeakKeyDictionary()
        )
        self.imposed: dict[str, Deferral] = {}
        """The first imposed deferral of each connection, oldest first."""
        self._counts: Counter[str] = Counter()
        """How many errors of each connection are not dismissed. Each may be a skipped call."""
        self._dismissed: weakref.WeakSet[BaseException] = weakref.WeakSet()
        self._lock = threading.Lock()

    def note(self, deferral: Deferral, imposed_on: str | None) -> None:
        """Adds the deferral of a request."""
        origin = _Origin(deferral.turn, deferral.look, deferral.at, imposed_on)
        self._origins[deferral.error] = origin
        if imposed_on is not None:
            self._impose(imposed_on, deferral)

    def echo(self, key: str) -> DeferralError | None:
        """A fresh copy of the connection's imposed deferral, unless that is too old."""
        first = self.imposed.get(key)
        if first is None or first.age >= ECHO_SECONDS:
            return None
        error = copy.copy(first.error)
        self._origins[error] = _Origin(first.turn, first.look, first.at, key)
        self._impose(key, first)
        return error

    def _impose(self, key: str, deferral: Deferral) -> None:
        with self._lock:
            self._counts[key] += 1
            self.imposed.setdefault(key, deferral)

    def find(self, error: BaseException | None) -> Deferral | None:
        """The deferral that is ``error`` or one of its causes, or the latest of a group of
        exceptions that are all deferrals.
        """
        for _ in range(_MAX_CAUSES):
            if error is None:
                break
            if isinstance(error, DeferralError) and (origin := self._origins.get(error)):
                return Deferral(error, origin.turn, origin.look, origin.at)
            if members := _members(error):
                found = list(filter(None, map(self.find, members)))
                if len(found) == len(members):
                    return latest(found)
            error = error.__cause__
        return None

    def dismiss(self, error: BaseException) -> bool:
        """Takes the imposed deferrals behind an error off the record, and returns whether there
        are any.
        """
        is_deferral = False
        for cause in related(error):
            origin = self._origins.get(cause) if isinstance(cause, DeferralError) else None
            if origin is None or (key := origin.imposed_on) is None:
                continue
            is_deferral = True
            with self._lock:
                if cause not in self._dismissed:
                    self._dismissed.add(cause)
                    self._counts[key] -= 1
                    if not self._counts[key]:
                        del self.imposed[key]
        return is_deferral


def latest(deferrals: list[Deferral]) -> Deferral | None:
    """The deferral that is due last. A job that returned earlier would be deferred again."""
    return max(deferrals, key=lambda deferral: deferral.at + deferral.turn, default=None)


def related(error: BaseException | None) -> Iterator[BaseException]:
    """An error and all that led to it: its causes, its contexts and the members of groups."""
    seen: set[int] = set()
    pending = [error]
    while pending:
        if (found := pending.pop()) is not None and id(found) not in seen:
            seen.add(id(found))
            yield found
            pending += (found.__cause__, found.__context__, *_members(found))


def _members(error: BaseException) -> tuple[BaseException, ...]:
    # Python 3.10 has no class for groups.
    members = getattr(error, "exceptions", None)
    is_group = isinstance(members, tuple) and all(isinstance(it, BaseException) for it in members)
    return members if is_group and members else ()
