"""The budgets that the fake's following limits have learnt from readings.

All times are in nanoseconds. Must not: read a clock, or parse a header.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from fractions import Fraction

from .._check import MAX_U32, NANOS, to_nanos
from .._wire.report import Report
from ..connection import MAX_WINDOW_SECONDS, RateLimit, budget_of
from ..reading import Reading

_LEFT_OF_A_BUCKET = 10
_LEFT_OF_A_WINDOW = 2
"""What stays free for other programs by default, in percent."""

_DEFAULT_MAX_PAUSE_SECONDS = 3600

_UNAUTHORIZED = 401
"""Platforms answer a caller that they do not know with the budget of strangers."""

_SECOND_BUDGETS = ("github-search", "github-code-search", "github-graphql", "hubspot-daily")
"""The sources that a limit must name to get their readings."""

Target = tuple[str | None, RateLimit]
"""A following limit of a request, after the name of its scope."""


@dataclass(frozen=True, slots=True)
class Budget:
    """The last reading of one limit."""

    grant_number: int
    """That of the call whose response had the reading. Later calls lower the room."""
    size: int
    remaining: int
    left_to_others: int
    refill: Fraction
    """What it gains in a nanosecond; 0 unless it is a bucket."""
    read_at: int
    ends_at: int
    """When the room lapses. The size stays."""
    max_pause: int
    """The longest time for which it stops a call, after the reading or the last call."""

    @classmethod
    def of(
        cls, reading: Reading, limit: RateLimit, grant_number: int, times: range, report: Report
    ) -> Budget:
        """Converts a valid reading. Its room lasts at most for ``times``, which begins now."""
        size, remaining = int(reading.limit or 0), int(reading.remaining or 0)
        refill = Fraction(reading.refill_per_second or 0) / NANOS
        percent = None if limit.follow is None else limit.follow.leave_percent
        if percent is None:
            percent = _LEFT_OF_A_BUCKET if refill else _LEFT_OF_A_WINDOW
        seconds = _DEFAULT_MAX_PAUSE_SECONDS if report.max_pause is None else report.max_pause
        now, ends_at, leave = times.start, times.stop, size * percent // 100
        if reading.reset_seconds is not None and not refill:
            ends_at = min(ends_at, now + to_nanos(reading.reset_seconds))
        return cls(grant_number, size, remaining, leave, refill, now, ends_at, to_nanos(seconds))

    def room_at(self, later: Iterable[tuple[int, int]], amount: int, now: int) -> int:
        """The first time from ``now`` with room for an amount. ``later`` has the time and the
        amount of each charge after the call that was read.
        """
        room, since = Fraction(self.remaining), self.read_at
        for at, charged in sorted(it for it in later if it[1]):
            at = max(at, since)
            room, since = min(room + self.refill * (at - since), Fraction(self.size)) - charged, at
        # A full budget admits any cost.
        missing = min(amount + self.left_to_others, self.size) - room
        if missing <= 0:
            return now
        refilled_at = since + math.ceil(missing / self.refill) if self.refill else self.ends_at
        return max(now, min(refilled_at, self.ends_at, since + self.max_pause))


def reading_for(target: Target, targets: Sequence[Target], report: Report) -> Reading | None:
    """The reading that a node takes for one of the following limits of a request."""
    scope, limit = target
    valid = filter(_is_valid, () if report.status == _UNAUTHORIZED else report.readings)
    reading = next((it for it in valid if _fits(it, limit)), None)
    if reading is None or (reading.source and limit.follow and limit.follow.source):
        return reading
    rivals = (it for at, it in targets if (at, budget_of(it)) != (scope, budget_of(limit)))
    return None if any(_fits(reading, it) for it in rivals) else reading


def _fits(reading: Reading, limit: RateLimit) -> bool:
    if limit.follow is None or limit.dimension != reading.dimension:
        return False
    if limit.follow.source is None:
        return reading.source not in _SECOND_BUDGETS
    return reading.source in (None, limit.follow.source)


def _is_valid(reading: Reading) -> bool:
    size, remaining, refill = reading.limit, reading.remaining, reading.refill_per_second
    # These forms also reject NaN.
    if size is None or remaining is None or not (1 <= size <= MAX_U32 and remaining >= 0):
        return False
    if refill is None:
        renews = 0 <= (reading.reset_seconds or 0) <= MAX_WINDOW_SECONDS
    else:
        renews = size / MAX_WINDOW_SECONDS <= refill < math.inf
    return renews and remaining < int(size) + 1
