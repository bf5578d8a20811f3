"""Asks a node what blocks the inner calls that wait, because an operator may have set the limit.

Promises: at most one ``Explain`` at a time for each connection or scope, however many calls wait,
and at most 8 in flight. Must not: delay a request, or be used by two threads.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from google.protobuf.message import DecodeError

from .._base import time
from .._holds.deadlocks import Account, Deadlocks
from .._holds.nesting import InnerCall
from .._wire.pending import UnaryCall
from ..v1 import throttle_pb2 as v1
from .causes import MAX_IN_FLIGHT, explain_call

FIRST_PAUSE_SECONDS = 0.02
"""How long an inner call waits before its first check."""

_MAX_PAUSE_SECONDS = 1.0


@dataclass(slots=True)
class _Schedule:
    """The checks of one account."""

    due_at: float = math.inf
    checks: int = 0
    """The number of checks since the last call was added."""
    is_in_flight: bool = False


class NestedLookups:
    """The inner calls that wait through one client."""

    def __init__(self, call: Callable[[UnaryCall], None]) -> None:
        self._call = call
        self._deadlocks = Deadlocks()
        self._inner_calls: set[InnerCall] = set()
        self._schedules: dict[Account, _Schedule] = {}
        self._check_at = math.inf
        self._in_flight = 0

    def add(self, inner: InnerCall) -> None:
        """Watches a call until :meth:`remove`."""
        self._inner_calls.add(inner)
        self._check_soon(self._deadlocks.add(inner))

    def remove(self, inner: InnerCall) -> None:
        """Reverses :meth:`add`, if an interrupt has not kept the caller from that."""
        if inner in self._inner_calls:
            self._inner_calls.remove(inner)
            self._deadlocks.remove(inner)

    def poll(self, now: float, is_open: bool) -> float:
        """Makes the calls that are due. Returns when to call again."""
        if now < self._check_at or not is_open:
            return self._check_at if is_open else math.inf
        self._schedules = {it: of for it, of in self._schedules.items() if it in self._deadlocks}
        idle = (entry for entry in self._schedules.items() if not entry[1].is_in_flight)
        first = heapq.nsmallest(MAX_IN_FLIGHT - self._in_flight, idle, key=lambda it: it[1].due_at)
        for account, schedule in first:
            if schedule.due_at <= now:
                self._check(account, schedule, now)
        due_at = min((schedule.due_at for schedule in self._schedules.values()), default=math.inf)
        self._check_at = max(due_at, now + FIRST_PAUSE_SECONDS)
        return self._check_at

    def _check_soon(self, accounts: Iterable[Account]) -> None:
        due_at = time.monotonic() + FIRST_PAUSE_SECONDS
        self._check_at = min(self._check_at, due_at)
        for account in accounts:
            schedule = self._schedules.setdefault(account, _Schedule())
            schedule.due_at, schedule.checks = min(schedule.due_at, due_at), 0

    def _check(self, account: Account, schedule: _Schedule, now: float) -> None:
        self._check_soon(self._deadlocks.adopt_strays(account))
        # The suspects take turns, because another limit may block some of them first.
        if suspects := self._deadlocks.suspects(account):
            call = explain_call(suspects[schedule.checks % len(suspects)].pending, now)
            call.future.add_done_callback(partial(self._on_answer, account, schedule))
            schedule.is_in_flight = True
            self._in_flight += 1
            self._call(call)
        schedule.checks += 1
        pause = FIRST_PAUSE_SECONDS * 2 ** min(schedule.checks, 10)
        schedule.due_at = now + min(pause, _MAX_PAUSE_SECONDS)

    def _on_answer(self, account: Account, schedule: _Schedule, answer: Future[bytes]) -> None:
        schedule.is_in_flight = False
        self._in_flight -= 1
        if answer.exception() is None:
            with suppress(DecodeError, UnicodeDecodeError):
                blocker = v1.ExplainResponse.FromString(answer.result()).blocked_by
                if self._deadlocks.resolve(account, blocker):
                    self._check_soon([account])
