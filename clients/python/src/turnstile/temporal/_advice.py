"""The warnings of a worker that name an option which the user could change. Each is logged once."""

from __future__ import annotations

import logging
from concurrent.futures import Future

from .._base import time
from .._jobs.wait import Wait
from .._sessions.causes import explain_call
from ..v1 import throttle_pb2 as v1

DEFAULT_NICENESS = 2
"""The niceness of Temporal's default priority key, 3."""

_EXPLAIN_INTERVAL_SECONDS = 1.0

_log = logging.getLogger("turnstile")


class Advice:
    """The warnings of one worker."""

    def __init__(self, *, watches_reserves: bool) -> None:
        self._watches_reserves, self._watches_slots = watches_reserves, True
        self._explain_at = 0.0

    def warn_of_kept_slot(self, activity_type: str, missing_options: list[str]) -> None:
        """Warns that an activity's options prevent lending the worker slot."""
        if self._watches_slots:
            self._watches_slots = False
            _log.warning(
                "the activity %s keeps its slot of the worker while it waits. To let other "
                "activities use the slot, give it %s",
                activity_type,
                " and ".join(missing_options),
            )

    def check_wait(self, wait: Wait) -> None:
        """Queries the node whether a reserve blocks an activity without a priority."""
        if self._watches_reserves and (now := time.monotonic()) >= self._explain_at:
            self._explain_at = now + _EXPLAIN_INTERVAL_SECONDS
            # A fake client has no session.
            if (sessions := getattr(wait.client, "sessions", None)) is not None:
                sessions.first.call(explain_call(wait.pending, now)).add_done_callback(self._read)

    def warn_of_reserve(self, up_to_niceness: int | None) -> None:
        """Warns if an activity without a priority waits for a limit whose reserve excludes the
        activity.
        """
        if self._watches_reserves and up_to_niceness in range(DEFAULT_NICENESS):
            self._watches_reserves = False
            _log.warning(
                "an activity without a priority has niceness %d, so it waits beside the reserve of "
                "its limit. Set the option default_niceness of TurnstilePlugin to %d if such "
                "activities are urgent",
                DEFAULT_NICENESS,
                up_to_niceness,
            )

    def _read(self, answer: Future[bytes]) -> None:
        if answer.exception() is None:
            cause = v1.ExplainResponse.FromString(answer.result()).cause
            is_free = cause.kind in (v1.CAUSE_KIND_RESERVE, v1.CAUSE_KIND_PACE)
            if is_free and cause.limit.headroom.reserve:
                self.warn_of_reserve(cause.limit.headroom.up_to_niceness)
