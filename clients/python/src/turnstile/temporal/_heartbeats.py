"""The heartbeats of an activity, which also carry its tickets to the next attempt.

Promises: the activity's own details are repeated unchanged, and it never sees the tickets. Tickets
are valid only for the attempt that follows a deferral, so a retry after a failure is a new request.
"""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Mapping
from typing import Any

from temporalio import activity
from temporalio.worker import ActivityOutboundInterceptor

_TICKETS = "turnstileTickets"


class Heartbeats(ActivityOutboundInterceptor):
    """Remembers the last heartbeat of one attempt."""

    def __init__(self, outbound: ActivityOutboundInterceptor) -> None:
        super().__init__(outbound)
        info = outbound.info()
        details = list(info.heartbeat_details)
        self.tickets: object = None
        """The tickets of the former attempt, if it was deferred."""
        if details and isinstance(details[-1], Mapping) and _TICKETS in details[-1]:
            stored = details.pop()
            if stored.get("attempt") == info.attempt - 1:
                self.tickets = stored[_TICKETS]
            info = dataclasses.replace(info, heartbeat_details=details)
        self._info = info
        self._details: tuple[Any, ...] = tuple(details)
        self._sent_at = time.monotonic()

    def info(self) -> activity.Info:
        """The information about the attempt, without the tickets."""
        return self._info

    def heartbeat(self, *details: Any) -> None:
        """Sends a heartbeat, and remembers its details."""
        self._details, self._sent_at = details, time.monotonic()
        self.next.heartbeat(*details)

    def repeat_after(self, seconds: float) -> None:
        """Repeats the last heartbeat if it is at least this old."""
        if time.monotonic() - self._sent_at >= seconds:
            self.heartbeat(*self._details)

    def renew(self) -> None:
        """Gives the code after a wait the whole heartbeat timeout."""
        if self._info.heartbeat_timeout:
            self.repeat_after(0)

    def store(self, tickets: Mapping[str, str]) -> None:
        """Sends the tickets. The SDK delivers the last heartbeat with the attempt's failure."""
        if tickets:
            stored = {_TICKETS: dict(tickets), "attempt": self._info.attempt}
            self.next.heartbeat(*self._details, stored)
