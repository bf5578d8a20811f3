"""The heartbeats of one attempt of an activity.

Heartbeat details are the only data that Temporal passes from one attempt to the next, so a last
detail, the *envelope*, carries the handover. The activity's code sees only its own details, and no
attempt that was deferred.

Promises: a repeated heartbeat has the details as they were when the activity reported them.
"""

from __future__ import annotations

import copy
import dataclasses
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from temporalio import activity
from temporalio.common import RawValue
from temporalio.worker import ActivityOutboundInterceptor

from .._base import time

# Temporal stores these names of the envelope's fields.
_HANDOVER = "turnstileTickets"
_ATTEMPT = "attempt"
_DEFERRED_ATTEMPTS = "deferredAttempts"


class Heartbeats(ActivityOutboundInterceptor):
    """Remembers the last heartbeat of one attempt. Send only in the worker's event loop."""

    def __init__(self, outbound: ActivityOutboundInterceptor, longest_interval: float) -> None:
        super().__init__(outbound)
        info = outbound.info()
        details = list(info.heartbeat_details)
        has_envelope = details and isinstance(details[-1], Mapping) and _HANDOVER in details[-1]
        self._envelope: Mapping[str, Any] = details.pop() if has_envelope else {}
        self._attempt = info.attempt
        self._deferred_attempts: int = self._envelope.get(_DEFERRED_ATTEMPTS, 0)
        self.stored: object = self._envelope.get(_HANDOVER)
        """The handover of the last attempt that was deferred."""
        self.follows_deferral = self._envelope.get(_ATTEMPT) == info.attempt - 1
        self.interval = longest_interval
        """The seconds between two heartbeats of a wait."""
        if info.heartbeat_timeout:
            self.interval = min(longest_interval, info.heartbeat_timeout.total_seconds() / 3)
        attempt = max(info.attempt - self._deferred_attempts, 1)
        self._info = dataclasses.replace(info, heartbeat_details=details, attempt=attempt)
        self._details = _snapshot(details)
        self._sent_at = time.monotonic()
        self._is_finished = False

    @property
    def is_due(self) -> bool:
        """Whether a waiting activity must send a heartbeat now."""
        return not self._info.is_local and time.monotonic() - self._sent_at >= self.interval

    def info(self) -> activity.Info:
        """The information about the attempt, without the envelope and the deferred attempts."""
        return self._info

    def heartbeat(self, *details: Any) -> None:
        """Sends a heartbeat, and remembers its details."""
        self._details = _snapshot(details)
        self.repeat()

    def repeat(self) -> None:
        """Repeats the last heartbeat."""
        self._send(*self._details)

    def hand_over(self, handover: Mapping[str, object]) -> None:
        """Stores a handover beside the details. The SDK delivers both with the failure."""
        count = self._deferred_attempts + 1
        self._finish({_HANDOVER: handover, _ATTEMPT: self._attempt, _DEFERRED_ATTEMPTS: count})

    def restore_envelope(self) -> None:
        """Keeps the number of deferred attempts for the retry of an attempt that has failed."""
        if self._deferred_attempts > 0:
            self._finish(self._envelope)

    def _finish(self, envelope: Mapping[str, object]) -> None:
        self._send(*self._details, envelope)
        # A task that outlives the attempt must not replace this heartbeat.
        self._is_finished = True

    def _send(self, *details: Any) -> None:
        if not self._is_finished:
            self._sent_at = time.monotonic()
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
