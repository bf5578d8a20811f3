"""The limit of a function that a scheduler starts once per period, and how it gets its slot.

Promises: a start is skipped only if a node knows of a run within the period.
"""

from __future__ import annotations

import asyncio
import re
import time
from datetime import timedelta

from . import _check
from ._base.time import monotonic
from .connection import Connection, RateLimit
from .errors import InvalidInput, NotNow, Unavailable, WrongType
from .permit import AsyncPermit, Permit
from .throttling import AsyncThrottling, BlockingThrottling

_WINDOW_FRACTION = 0.9
"""The fraction of a period after which the next start is allowed. It allows for an early start, and
for a day of 23 hours."""

_DELIVERY_FRACTION = 0.05
"""The delivery bound, as a fraction of the period."""

_WAIT_FRACTION = 0.05
"""The longest wait, as a fraction of the period. A much later run would displace the next one."""

_MAX_WAIT_SECONDS = 300
_NAP_SECONDS, _MAX_NAPS = 0.05, 100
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


class ScheduledStart:
    """One start of a function with the limit of :func:`once_every`."""

    def __init__(self, connection: Connection, limit: RateLimit, *, fails_open: bool) -> None:
        self._connection = connection
        self._period = (limit.window_seconds or 0) / _WINDOW_FRACTION
        self._fails_open = fails_open
        self._ends_at = monotonic() + min(self._period * _WAIT_FRACTION, _MAX_WAIT_SECONDS)
        # A start just before the end of the window is a repetition, and must not wait for that end.
        self._max_wait = 0.0
        self._naps = 0

    def acquire(self, client: BlockingThrottling) -> Permit | None:
        """Returns ``None`` if the function has run within the period.

        Raises :class:`~turnstile.NotNow` or :class:`~turnstile.Unavailable` if it can't run soon.
        """
        while True:
            try:
                return client.acquire(self._connection, max_wait=self._max_wait)
            except (NotNow, Unavailable) as error:
                if self._has_run(error):
                    return None
                if (nap := self._plan_retry(error)) is None:
                    raise
            time.sleep(nap)

    async def acquire_async(self, client: AsyncThrottling) -> AsyncPermit | None:
        """Same as :meth:`acquire`, for asyncio."""
        while True:
            try:
                return await client.acquire(self._connection, max_wait=self._max_wait)
            except (NotNow, Unavailable) as error:
                if self._has_run(error):
                    return None
                if (nap := self._plan_retry(error)) is None:
                    raise
            await asyncio.sleep(nap)

    def _has_run(self, error: NotNow | Unavailable) -> bool:
        window = error._full_window if isinstance(error, NotNow) else None
        return window is not None and window <= self._period

    def _plan_retry(self, error: NotNow | Unavailable) -> float | None:
        """Returns the seconds until the next request, or ``None`` to give up."""
        if isinstance(error, NotNow) and error._is_behind_others and self._naps < _MAX_NAPS:
            # Another machine is about to run the function, and its run will soon be known.
            self._naps += 1
            self._max_wait = 0
            return _NAP_SECONDS
        if self._max_wait or (isinstance(error, Unavailable) and self._fails_open):
            return None
        self._max_wait = self._ends_at - monotonic()
        needed = error.retry_after if isinstance(error, NotNow) else 0
        return 0 if needed < self._max_wait else None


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
