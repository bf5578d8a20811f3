"""The periods of the fake's calendar quotas. Times are in nanoseconds of the fake's clock.

Must not: read a clock.
"""

from __future__ import annotations

import functools
import zoneinfo
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta, timezone, tzinfo

from .._check import NANOS
from ..connection import Period, RateLimit
from ..errors import InvalidInput

LONGEST_NANOS = {"hour": 2 * 3600 * NANOS, "day": 26 * 3600 * NANOS, "month": 32 * 86400 * NANOS}
"""No period is longer, even if the clocks change in it."""

_STEP_SECONDS = 900
"""The offsets of time zones are multiples of this."""


@dataclass(frozen=True, slots=True)
class Calendar:
    """Relates the fake's clock to dates."""

    origin: int
    """The Unix time at which the clock starts, in nanoseconds."""

    def end_of_period(self, limit: RateLimit, per: Period, at: int) -> int:
        """The end of the period that contains ``at``."""
        step = (self.origin + at) // NANOS // _STEP_SECONDS
        return _end_of_period(per, limit.time_zone, step * _STEP_SECONDS) * NANOS - self.origin


@functools.cache
def find_zone(name: str | None) -> tzinfo:
    """The time zone with this name, in any case.

    Raises :class:`~turnstile.InvalidInput` if it is unknown.
    """
    if name is None or name.upper() == "UTC":
        return timezone.utc
    for known in _zone_names():
        if known.lower() == name.lower():
            return zoneinfo.ZoneInfo(known)
    remedy = "" if _zone_names() else "; this machine has none: pip install tzdata"
    rule = f"is {name!r}: must be a time zone, such as 'America/Los_Angeles'{remedy}"
    raise InvalidInput("time_zone", rule)


@functools.cache
def _zone_names() -> set[str]:
    return zoneinfo.available_timezones()


@functools.lru_cache(maxsize=4096)
def _end_of_period(per: Period, zone_name: str | None, unix_seconds: int) -> int:
    zone = find_zone(zone_name)
    if per == "hour":
        later = range(unix_seconds + _STEP_SECONDS, unix_seconds + 3 * 3600, _STEP_SECONDS)
        ends = (it for it in later if datetime.fromtimestamp(it, zone).minute == 0)
        return next(ends, (unix_seconds // 3600 + 1) * 3600)
    today = datetime.fromtimestamp(unix_seconds, zone).date()
    first = (
        today + timedelta(days=1)
        if per == "day"
        else date(today.year + today.month // 12, today.month % 12 + 1, 1)
    )
    # Midnight comes twice where the clocks go back across it.
    midnights = (int(datetime.combine(first, time(fold=it), zone).timestamp()) for it in (0, 1))
    return next(it for it in midnights if it > unix_seconds)
