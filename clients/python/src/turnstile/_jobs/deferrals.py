"""The deferrals of one run of a job.

A deferral is *imposed* if the call has set neither ``max_wait`` nor ``defer_after``. User code does
not expect the error and may swallow it, so the deferral stays recorded until the code calls
``dismiss_deferral``.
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
from .handover import PollTarget

ECHO_SECONDS = 60.0
"""How long further calls fail with a copy of a deferral. The bound lets retry loops finish."""

_EARLY_SECONDS = 1.0
"""A job returns this much before its turn, and waits the rest in the queue."""

_NO_TICKET_RETRY_SECONDS = 2.0
"""The minimum delay of a job without a ticket, and also the maximum jitter added to the delay."""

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
    poll_target: PollTarget | None = field(default=None, compare=False)
    """The call for which the next run polls. Not set without a ticket, or by a fake."""
    at: float = field(default_factory=time.monotonic, compare=False)
    """When the request failed, by ``time.monotonic``."""

    @classmethod
    def of(
        cls, error: DeferralError, defer_after: float, poll_target: PollTarget | None = None
    ) -> Deferral:
        """The deferral of a request that could wait for ``defer_after`` seconds."""
        if isinstance(error, Deferred):
            turn = max(error.retry_after - min(_EARLY_SECONDS, defer_after / 2), 0)
            return cls(error, turn, None if error.look_after is None else poll_target)
        # Adds jitter, because all jobs without a ticket would otherwise return together.
        turn = max(error.retry_after, _NO_TICKET_RETRY_SECONDS)
        return cls(error, turn + random.random() * _NO_TICKET_RETRY_SECONDS)

    @property
    def delay(self) -> float:
        """The time from the error until the job's turn or the next poll, whichever comes first."""
        seconds = self.error.look_after if isinstance(self.error, Deferred) else None
        return self.turn if seconds is None else min(self.turn, seconds)

    @property
    def age(self) -> float:
        """The seconds since the request failed, which count towards :attr:`delay`."""
        return time.monotonic() - self.at


@dataclass(frozen=True, slots=True)
class _ErrorRecord:
    """A deferral without the error. A reference to the error would keep the weak key alive."""

    turn: float
    poll_target: PollTarget | None
    at: float
    imposed_on: str | None
    """The key of the connection, or ``None`` if the deferral was not imposed."""


class Deferrals:
    """Recognises the errors of deferred requests, and records imposed deferrals by connection key.
    Thread-safe.
    """

    def __init__(self) -> None:
        # The keys are weak, because a retry loop can raise millions of errors.
        self._records: weakref.WeakKeyDictionary[BaseException, _ErrorRecord] = (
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
        record = _ErrorRecord(deferral.turn, deferral.poll_target, deferral.at, imposed_on)
        self._records[deferral.error] = record
        if imposed_on is not None:
            self._impose(imposed_on, deferral)

    def echo(self, key: str) -> DeferralError | None:
        """Returns a copy of the error of the connection's imposed deferral, for
        ``ECHO_SECONDS``.
        """
        first = self.imposed.get(key)
        if first is None or first.age >= ECHO_SECONDS:
            return None
        error = copy.copy(first.error)
        self._records[error] = _ErrorRecord(first.turn, first.poll_target, first.at, key)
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
            if isinstance(error, DeferralError) and (record := self._records.get(error)):
                return Deferral(error, record.turn, record.poll_target, record.at)
            if members := _members(error):
                found = list(filter(None, map(self.find, members)))
                if len(found) == len(members):
                    return latest(found)
            error = error.__cause__
        return None

    def dismiss(self, error: BaseException) -> bool:
        """Dismisses the imposed deferrals that led to an error. Returns whether any was found."""
        is_deferral = False
        for cause in related(error):
            record = self._records.get(cause) if isinstance(cause, DeferralError) else None
            if record is None or (key := record.imposed_on) is None:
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
    """Yields an error and, recursively, all causes, contexts and members of exception groups."""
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
