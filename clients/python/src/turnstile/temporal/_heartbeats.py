"""The heartbeats of an activity, which also carry the handover to the next attempt.

Promises: a repeated heartbeat has the details that the activity last reported, and the activity
never sees the handover. A handover is valid only for the attempt that follows a deferral, so a
retry after a failure is a new request.
"""

from __future__ import annotations

import copy
import dataclasses
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from temporalio import activity
from temporalio.common import RawValue
from temporalio.worker import ActivityOutboundInterceptor

from .._base import time

_HANDOVER = "turnstileTickets"


class Heartbeats(ActivityOutboundInterceptor):
    """Remembers the last heartbeat of one attempt. Use only in the worker's event loop."""

    def __init__(self, outbound: ActivityOutboundInterceptor) -> None:
        super().__init__(outbound)
        info = outbound.info()
        details = list(info.heartbeat_details)
        self.stored: object = None
        """The handover of the previous attempt, after a deferral."""
        if details and isinstance(details[-1], Mapping) and _HANDOVER in details[-1]:
            envelope = details.pop()
            if envelope.get("attempt") == info.attempt - 1:
                self.stored = envelope[_HANDOVER]
            info = dataclasses.replace(info, heartbeat_details=details)
        self.is_interrupted: Callable[[], bool] = lambda: False
        """While true, new details are buffered, because the progress may be past a skipped item."""
        self._info = info
        self._details = _snapshot(details)
        self._held_back: tuple[Any, ...] | None = None
        self._sent_at = time.monotonic()
        self._is_finished = False

    def info(self) -> activity.Info:
        """The information about the attempt, without the handover."""
        return self._info

    def heartbeat(self, *details: Any) -> None:
        """Sends a heartbeat, and remembers its details."""
        self._held_back = _snapshot(details)
        self.repeat_after(0)

    def repeat_after(self, seconds: float) -> None:
        """Repeats the last heartbeat if it is at least this old."""
        now = time.monotonic()
        if self._is_finished or now - self._sent_at < seconds:
            return
        if self._held_back is not None and not self.is_interrupted():
            self._details, self._held_back = self._held_back, None
        self._sent_at = now
        self.next.heartbeat(*self._details)

    def renew(self) -> None:
        """Gives the code after a wait the whole heartbeat timeout."""
        if self._info.heartbeat_timeout:
            self.repeat_after(0)

    def finish(self, keeps_progress: bool, handover: Mapping[str, object] | None) -> None:
        """Sends the handover, and with ``keeps_progress`` the buffered details. The SDK delivers
        the last heartbeat with the attempt's failure.
        """
        details = self._held_back if keeps_progress else None
        if handover is not None:
            envelope = {_HANDOVER: handover, "attempt": self._info.attempt}
            details = (*(self._details if details is None else details), envelope)
        if details is not None:
            # A task that outlives the attempt must not replace this heartbeat.
            self._is_finished = True
            self.next.heartbeat(*details)


def _snapshot(details: Sequence[Any]) -> tuple[Any, ...]:
    """Copies details, because an activity may go on changing the objects that it has passed."""
    # A copy has the types that other interceptors expect.
    with suppress(Exception):
        return copy.deepcopy(tuple(details))
    # An object may refuse to be copied and still have a converter.
    with suppress(Exception):
        return tuple(map(RawValue, activity.payload_converter().to_payloads(details)))
    # The SDK reports what it can't convert.
    return tuple(details)
