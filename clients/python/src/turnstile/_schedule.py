"""The limit of a function that a scheduler starts once per period."""

from __future__ import annotations

import re
from datetime import timedelta

from . import _check
from .connection import RateLimit
from .errors import InvalidInput, WrongType

_WINDOW_FRACTION = 0.9
"""The fraction of a period after which the next start is allowed. It allows for an early start, and
for a day of 23 hours."""

_DELIVERY_FRACTION = 0.05
"""The delivery bound, as a fraction of the period."""

_MAX_DELIVERY_SECONDS = 5
_SHORTEST_SECONDS, _LONGEST_SECONDS = 1, 366 * 24 * 3600
_UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 24 * 3600}


def once_every(period: object) -> RateLimit:
    """A limit of one start per period, for a scheduler that may be somewhat early or late.

    A window as long as the period would refuse every second start, because nodes add margins to it.

    Raises :class:`~turnstile.InvalidInput` if the period is not valid.
    """
    seconds = _seconds(period)
    if not _SHORTEST_SECONDS <= seconds <= _LONGEST_SECONDS:
        raise InvalidInput("every", f"is {period!r}: must be 1 second to 366 days")
    delivery = min(seconds * _DELIVERY_FRACTION, _MAX_DELIVERY_SECONDS)
    return RateLimit(1, seconds * _WINDOW_FRACTION, delivery_bound_seconds=delivery)


def _seconds(period: object) -> float:
    if isinstance(period, timedelta):
        return period.total_seconds()
    if isinstance(period, str):
        match = re.fullmatch(r"(\d+(?:\.\d+)?) ?(ms|s|m|h|d)", period, re.ASCII)
        seconds = float(match[1]) * _UNITS[match[2]] if match else None
    else:
        seconds = _check.to_number(period)
    if seconds is None:
        rule = "must be a timedelta, a number of seconds, or a string such as '15m', '12h' or '1d'"
        raise WrongType("every", f"is {period!r}: {rule}")
    return seconds
