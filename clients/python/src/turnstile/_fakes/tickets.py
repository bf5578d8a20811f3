"""The tickets of the fake, and the deferred requests that are away with them.

All times are in nanoseconds. Must not: read a clock.
"""

from __future__ import annotations

from .._check import NANOS
from ..errors import InvalidInput
from .connection import Absent, FakeConnection, span_of
from .line import Waiter

_MAX_HOLD_NANOS = 5 * NANOS
"""The longest time for which a due ticket keeps its room."""

_TURN_KEPT_NANOS = 60 * NANOS
"""For how long a holder that has not returned keeps the turn of its tenant."""

_MAX_OVERDUE_NANOS = 3600 * NANOS


class FakeTickets:
    """The tickets of all connections."""

    def __init__(self) -> None:
        self._issued: dict[str, tuple[Waiter, int]] = {}
        self._away: dict[Waiter, range] = {}

    def issue(self, ticket: str, waiter: Waiter, due_at: int, blocker: FakeConnection) -> None:
        """Keeps a request in its lane, for the holder of this ticket."""
        holds = (span_of(limit) // 20 for limit in waiter.parts[blocker].limits)
        expected = range(due_at, due_at + min([_MAX_HOLD_NANOS, *holds]))
        self._issued[ticket] = waiter, due_at
        waiter.expected = self._away[waiter] = expected
        waiter.joined.clear()
        for state, part in waiter.parts.items():
            state.absent[waiter] = Absent(part, expected, waits_here=state is blocker)

    def holder_of(self, ticket: str, connection: FakeConnection, now: int) -> Waiter:
        """Returns the request that a ticket stands for.

        Raises :class:`~turnstile.InvalidInput` if the ticket is not valid.
        """
        holder, due_at = self._issued.get(ticket, (None, 0))
        remedy = "send the request without it"
        if holder is None or holder.connection is not connection:
            raise InvalidInput("ticket", f"is damaged, or is for another connection: {remedy}")
        if now > due_at + _MAX_OVERDUE_NANOS:
            raise InvalidInput("ticket", f"is more than an hour overdue: {remedy}")
        return holder

    def remove(self, holder: Waiter) -> None:
        """Stops expecting a holder. Its ticket stays valid."""
        self._away.pop(holder, None)
        holder.expected = None
        holder.leave()
        for state in holder.parts:
            state.absent.pop(holder, None)

    def forget_overdue(self, now: int) -> None:
        """Removes the holders that have stayed away for too long."""
        for holder, expected in list(self._away.items()):
            if expected.stop + _TURN_KEPT_NANOS <= now:
                self.remove(holder)

    def due(self, now: int) -> list[Waiter]:
        """The holders that are expected now."""
        self.forget_overdue(now)
        return [holder for holder, expected in self._away.items() if now in expected]
