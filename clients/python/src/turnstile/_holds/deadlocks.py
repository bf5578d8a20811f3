"""Fails the inner calls that can never get a place, because their outer calls hold all places.

Promises: an inner call fails only if a limit on concurrent calls blocks it, and each of its places
belongs to an outer call that is stuck. An outer call is stuck if it visibly waits for an inner call
that needs such a place, or if it has stayed open for a lease beside one. Must not: ask a node, or
be used by two threads at once.
"""

from __future__ import annotations

import gc
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import NamedTuple, TypeAlias

from .._base import time
from .._wire.messages import describe_blocker
from ..errors import NestedCall
from ..v1 import throttle_pb2 as v1
from .awaiting import Waits
from .nesting import InnerCall, Key, OuterCall, outer_calls_of_threads

_MAX_EXAMINED = 32
"""How many of an outer call's oldest and newest inner calls are examined. A fan-out may be huge."""

_InnerCalls: TypeAlias = dict[InnerCall, None]
"""A set, oldest first."""


class Account(NamedTuple):
    """A connection, or one of its scopes."""

    key: Key
    scope: str | None


class Deadlocks:
    """The waiting inner calls of one session or fake."""

    def __init__(self) -> None:
        self._waits: dict[Account, dict[OuterCall, _InnerCalls]] = {}
        """The outer calls that count against an account, and their inner calls that need it."""
        self._strays: dict[Account, _InnerCalls] = {}
        """The calls that have no known outer call."""

    def __contains__(self, account: Account) -> bool:
        return account in self._waits or account in self._strays

    def __iter__(self) -> Iterator[Account]:
        return iter({**self._strays, **self._waits})

    def add(self, inner: InnerCall) -> list[Account]:
        """Adds a call, and returns the accounts at which it may be stuck."""
        if not inner.outers:
            account = Account(inner.key, None)
            self._strays.setdefault(account, {})[inner] = None
            return [account]
        shared = list(_shared_accounts(inner))
        for account, outer in shared:
            self._waits.setdefault(account, {}).setdefault(outer, {})[inner] = None
        return [account for account, _ in shared]

    def remove(self, inner: InnerCall) -> None:
        """Removes a call whose wait has ended."""
        if not inner.outers:
            account = Account(inner.key, None)
            del self._strays[account][inner]
            if not self._strays[account]:
                del self._strays[account]
        for account, outer in _shared_accounts(inner):
            waits = self._waits[account]
            del waits[outer][inner]
            if not waits[outer]:
                del waits[outer]
            if not waits:
                del self._waits[account]

    def adopt_strays(self, account: Account) -> list[Account]:
        """Finds the outer calls that visibly wait for threads without their context. Returns the
        accounts at which these may be stuck.
        """
        if account not in self._strays:
            return []
        waits, accounts = Waits(), []
        blocked = [
            (outer, awaited)
            for outer in outer_calls_of_threads(account.key)
            if (runner := outer.runner) is not None and (awaited := waits.blocked_on(runner.thread))
        ]
        for inner in list(self._strays[account]) if blocked else ():
            stalled = waits.stalled_by(inner.work)
            if outers := [outer for outer, awaited in blocked if not stalled.isdisjoint(awaited)]:
                self.remove(inner)
                inner.outers = outers
                accounts += self.add(inner)
        return accounts

    def suspects(self, account: Account) -> list[InnerCall]:
        """The newest inner call of each open outer call at an account, newest first."""
        waits = self._waits.get(account, {})
        return [next(reversed(waits[outer])) for outer in reversed(waits) if outer.is_open]

    def resolve(self, account: Account, blocker: v1.Blocker) -> bool:
        """If ``blocker`` keeps the inner calls at an account waiting for ever, fails those of one
        outer call, so that it ends and the others go on. Returns whether to check again soon.
        """
        count, headroom = blocker.limit.max_concurrent, blocker.limit.headroom
        if blocker.is_paused or not count or account.scope != (blocker.scope or None):
            return False
        # An urgent inner call may use the reserve, so it is stuck only if that is taken too.
        cases = {count - headroom.reserve: headroom.up_to_niceness + 1, count: 0}
        waits, of_account = Waits(), self._waits.get(account, {})
        for places, least_niceness in cases.items():
            if len(of_account) < places:
                continue
            stuck = {
                outer: inner
                for outer, inners in of_account.items()
                if (inner := next(_stuck(outer, _sample(inners), least_niceness, waits), None))
            }
            if not stuck or len(stuck) < places:
                continue
            if not _collect_garbage(stuck):
                outer = max(stuck, key=lambda it: (stuck[it].began_at, it.began_at))
                message = _describe(outer, stuck[outer], blocker)
                for inner in _stuck(outer, of_account[outer], least_niceness, waits):
                    inner.pending.fail(NestedCall(message))
            return True
        return False


def _collect_garbage(outers: Iterable[OuterCall]) -> bool:
    """Ends the outer calls that only a cycle keeps open, such as a stream that an SDK's caller has
    left early. Returns ``False`` if each of them has already survived a collection.
    """
    doubtful = [outer for outer in outers if outer.may_be_garbage]
    for outer in doubtful:
        outer.may_be_garbage = False
    if doubtful:
        gc.collect()
    return bool(doubtful)


def _shared_accounts(inner: InnerCall) -> Iterator[tuple[Account, OuterCall]]:
    for scope in {None, *(scope.name for scope in inner.pending.connection.scopes)}:
        for outer in inner.outers:
            if outer.has_place_in(scope):
                yield Account(inner.key, scope), outer


def _sample(inners: _InnerCalls) -> Iterator[InnerCall]:
    yield from islice(reversed(inners), _MAX_EXAMINED)
    yield from islice(inners, max(min(len(inners) - _MAX_EXAMINED, _MAX_EXAMINED), 0))


def _stuck(
    outer: OuterCall, inners: Iterable[InnerCall], least_niceness: int, waits: Waits
) -> Iterator[InnerCall]:
    """The inner calls that keep an outer call from ending."""
    runner, overdue_since = outer.runner, time.monotonic() - outer.lease.seconds
    for inner in inners if outer.is_open else ():
        if inner.pending.answer.done() or inner.pending.message.niceness < least_niceness:
            continue
        is_overdue = max(inner.began_at, outer.active_at) <= overdue_since
        if is_overdue or (runner is not None and waits.waits_for(runner, inner.work)):
            yield inner


def _describe(outer: OuterCall, inner: InnerCall, blocker: v1.Blocker) -> str:
    connection = outer.connection
    if inner.stops_other_tasks:
        return (
            f"this call can never get a place, because it blocks the event loop whose tasks have "
            f"the places of {connection.platform}/{connection.connection}: "
            f"{describe_blocker(blocker)}. Make the function async, or call it in another thread"
        )
    details = [f"request id {outer.request_id!r}"]
    if connection.label:
        details.insert(0, f"label {connection.label!r}")
    if outer.function:
        details.insert(0, outer.function)
    return (
        f"this call can never get a place, because it is made inside another call of "
        f"{connection.platform}/{connection.connection} ({', '.join(details)}) that keeps its own: "
        f"{describe_blocker(blocker)}. Make it after the outer call has ended, or raise the limit"
    )
