"""Functions that a scheduler starts once per period."""

from __future__ import annotations

import time
from datetime import timedelta
from typing import Any

import pytest

from turnstile import Connection, InvalidInput, NotNow, RateLimit, Turnstile, WrongType, throttle
from turnstile._schedule import once_every
from turnstile.testing import FakeTurnstile

DAY = 24 * 3600
RULE = "must be a timedelta, a number of seconds, or a string such as '15m', '12h' or '1d'"


def test_a_daily_job_runs_once_every_day() -> None:
    fake = FakeTurnstile()
    runs: list[int] = []

    @throttle("nightly", every="1d", client=fake)
    def nightly(day: int) -> None:
        runs.append(day)

    for day in range(7):
        # One of the days has 23 hours.
        scheduled_at = 2 * 3600 + day * DAY - (3600 if day > 3 else 0)
        # Two machines start the job, some seconds early or late.
        for seconds in (-20 if day % 2 else 20, 25):
            fake.clock.advance(scheduled_at + seconds - fake.clock.now)
            nightly(day)
    assert runs == list(range(7))


@pytest.mark.parametrize("period", [600, DAY])
def test_a_node_has_room_before_the_next_period(client: Turnstile, name: str, period: int) -> None:
    job, began = throttle(name, every=period, client=client)(lambda: "ran"), time.monotonic()
    assert [job(), job()] == ["ran", None]
    with pytest.raises(NotNow) as refused:
        client.acquire(Connection("function", name, rate_limit=once_every(period)), max_wait=0)
    assert 0.9 * period - (time.monotonic() - began) <= refused.value.retry_after < 0.95 * period


@pytest.mark.long
def test_a_scheduled_job_runs_once_per_period(client: Turnstile, name: str) -> None:
    runs: list[int] = []

    @throttle(name, every=1, client=client)
    def job(number: int) -> None:
        runs.append(number)

    began = time.monotonic()
    for number in range(3):
        # Another worker starts the job a little later.
        for late in (0, 0.2):
            time.sleep(max(began + number + late - time.monotonic(), 0))
            job(number)
    assert runs == [0, 1, 2]


@pytest.mark.parametrize(
    "every",
    ["1d", "24h", "1440m", "86400s", "86400000ms", "1.0d", DAY, float(DAY), timedelta(days=1)],
)
def test_a_period_is_a_string_a_timedelta_or_a_number_of_seconds(every: Any) -> None:
    fake = FakeTurnstile()
    job = throttle("job", every=every, client=fake)(lambda: "ran")
    assert job() == "ran"
    fake.clock.advance(0.89 * DAY)
    assert job() is None
    fake.clock.advance(0.02 * DAY)
    assert job() == "ran"


@pytest.mark.parametrize(
    ("arguments", "message", "error"),
    [
        (
            {},
            "rate: is not set: set rate, or every for a job that a scheduler starts",
            InvalidInput,
        ),
        (
            {"rate": RateLimit(1, 1), "every": "1d"},
            "every: is set together with rate: set one of them",
            InvalidInput,
        ),
        (
            {"every": "daily"},
            f"every: is 'daily': {RULE}",
            WrongType,
        ),
        (
            {"every": True},
            f"every: is True: {RULE}",
            WrongType,
        ),
        ({"every": "367d"}, "every: is '367d': must be 1 second to 366 days", InvalidInput),
        (
            {"every": timedelta(milliseconds=999)},
            "every: is datetime.timedelta(microseconds=999000): must be 1 second to 366 days",
            InvalidInput,
        ),
    ],
)
def test_a_wrong_period_is_refused_when_the_function_is_decorated(
    arguments: Any, message: str, error: type[InvalidInput]
) -> None:
    with pytest.raises(error) as refused:
        throttle("job", **arguments)
    assert str(refused.value) == message
