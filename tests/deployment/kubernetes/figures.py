"""Times without a grant, their targets, and the table of all runs."""

from __future__ import annotations

import os
import statistics
from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

import pytest

RUNS = int(os.environ.get("TURNSTILE_TEST_RUNS") or 1)
_IS_TIMED = os.environ.get("TURNSTILE_TEST_TIMED") == "1"

_PAUSE_SECONDS = 2
"""A longer time without a grant is a pause. An election or a failover takes less."""
HALF_A_HOLD_SECONDS = 30
"""A busy machine delays a grant by less."""


class Figure(NamedTuple):
    name: str
    seconds: float
    target: float
    """The bound of `make bench`, which has an idle machine."""
    bound: float = HALF_A_HOLD_SECONDS
    """The bound of the suites. Only a wait or a hold that should not happen exceeds it."""


def pause(name: str, seconds: float) -> Figure:
    """The longest time without a grant in an event that must cause no pause."""
    return Figure(name, seconds, _PAUSE_SECONDS)


class Figures:
    def __init__(self, test: pytest.Item) -> None:
        self._test = test

    def check(self, *figures: Figure) -> None:
        """Records all figures for the table, and fails if one is too high."""
        self._test.user_properties += [(it.name, (it.seconds, it.target)) for it in figures]
        missed = [it for it in figures if it.seconds > (it.target if _IS_TIMED else it.bound)]
        assert not missed, missed


def table(reports: Iterable[pytest.TestReport]) -> list[str]:
    runs: dict[tuple[str, float], list[float]] = defaultdict(list)
    for report in reports:
        for name, (seconds, target) in report.user_properties:
            runs[name, target].append(seconds)
    lines = [
        f"{name:<60}{len(times):>5}{statistics.median(times):>8.1f}{max(times):>7.1f}{target:>8g}"
        + ("  missed" if _IS_TIMED and max(times) > target else "")
        for (name, target), times in sorted(runs.items())
    ]
    return lines and [f"{'event':<60}{'runs':>5}{'median':>8}{'worst':>7}{'target':>8}", *lines]
