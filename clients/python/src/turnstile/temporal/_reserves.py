"""Warns once if an activity without a priority waits for a limit whose reserve excludes it."""

from __future__ import annotations

import logging
import math
from concurrent.futures import Future

from .._base import time
from .._jobs.job import Call
from .._sessions.causes import explain_call
from ..v1 import throttle_pb2 as v1

DEFAULT_NICENESS = 2
"""The niceness of Temporal's default priority key, 3."""

_EXPLAIN_INTERVAL_SECONDS = 1.0


class ReserveWatcher:
    """Watches the calls of one worker."""

    def __init__(self) -> None:
        self._due_at = 0.0

    def check(self, call: Call) -> None:
        """Queries the node why a call waits, unless another call was checked recently."""
        now = time.monotonic()
        if now < self._due_at or call.has_own_niceness or call.client is None:
            return
        self._due_at = now + _EXPLAIN_INTERVAL_SECONDS
        call.client.sessions.first.call(explain_call(call.pending, now)).add_done_callback(
            self._read
        )

    def _read(self, answer: Future[bytes]) -> None:
        if answer.exception() is not None or self._due_at == math.inf:
            return
        cause = v1.ExplainResponse.FromString(answer.result()).cause
        headroom = cause.limit.headroom
        is_excluded = headroom.reserve > 0 and headroom.up_to_niceness < DEFAULT_NICENESS
        if is_excluded and cause.kind in (v1.CAUSE_KIND_RESERVE, v1.CAUSE_KIND_PACE):
            self._due_at = math.inf
            logging.getLogger("turnstile").warning(
                "an activity without a priority has niceness %d, so it waits beside the reserve of "
                "its limit. Set the option default_niceness of TurnstilePlugin to %d if such "
                "activities are urgent",
                DEFAULT_NICENESS,
                headroom.up_to_niceness,
            )
