"""Runs a program under a tight limit, and checks that its calls kept that limit."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from harness.mock_platform import Answer

from turnstile import Connection, RateLimit

from .support import Call, Outcome, recording_platform

WINDOWS = 4
"""The number of windows that the calls of a program fill."""


@dataclass
class Run:
    """One run of a program."""

    outcome: Outcome
    began_at: float
    called_at: list[float]


def fail_if_broken(call: Call) -> Answer | None:
    return Answer(500) if call.path.endswith("/broken") else None


def run(
    program: Callable[[str], Any],
    answer: Callable[[Call], Answer | None] = fail_if_broken,
    clock: Callable[[], float] = time.monotonic,
) -> Run:
    """Runs a program with the address of a new platform."""
    began_at, called_at = clock(), []
    with recording_platform() as platform:
        platform.answer = lambda call: called_at.append(clock()) or answer(call)
        return Run(platform.outcome(program(platform.url)), began_at, called_at)


def tight(name: str, without: Run, window_seconds: float) -> Connection:
    """A connection with few places, whose rate spreads the calls of a run over several windows."""
    count = math.ceil(len(without.called_at) / WINDOWS)
    rate = RateLimit(count, window_seconds)
    places = RateLimit(max_concurrent=max(count // 15, 2), lease_seconds=600)
    return Connection("test", name, rate_limit=[rate, places])


def assert_kept(connection: Connection, throttled: Run) -> None:
    """Checks that the rate has delayed calls, and that none came earlier than it allows."""
    rate = connection.rate_limits[0]
    assert len(throttled.called_at) > rate.request_count
    early = [
        number
        for number, at in enumerate(sorted(throttled.called_at))
        if at - throttled.began_at < number // rate.request_count * rate.window_seconds
    ]
    assert early == []
