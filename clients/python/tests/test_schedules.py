"""Functions that a scheduler starts once per period."""

from __future__ import annotations

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import Any

import pytest
from harness import PATIENCE, NodeProcess, free_addresses, wait_until

from turnstile import (
    Connection,
    InvalidInput,
    NotNow,
    RateLimit,
    Turnstile,
    Unavailable,
    WrongType,
    throttle,
)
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


each_kind = pytest.mark.parametrize("is_async", [False, True], ids=["threads", "asyncio"])


def nightly(is_async: bool, **options: Any) -> Any:
    """Starts a daily job once."""

    async def job() -> str:
        return "ran"

    decorate = throttle("nightly", every="1d", on_throttled="skipped", **options)
    return asyncio.run(decorate(job)()) if is_async else decorate(lambda: "ran")()


@each_kind
def test_a_job_raises_in_the_wait_of_a_new_cluster(is_async: bool) -> None:
    (peer,) = free_addresses(1)
    flags = ["--memory", "--peer-listen", peer, "--peers", peer, "--cold-start-hold", "1d"]
    with (
        NodeProcess(flags) as node,
        Turnstile([node.address]) as client,
        pytest.raises(NotNow, match="the cluster is new"),
    ):
        nightly(is_async, client=client)


def test_of_the_starts_during_an_outage_one_runs_after_it(caplog: Any) -> None:
    (address,) = free_addresses(1)
    with Turnstile([address]) as client, ThreadPoolExecutor() as pool:
        starts = [pool.submit(nightly, number % 2 == 0, client=client) for number in range(4)]
        wait_until(lambda: caplog.records)
        with NodeProcess(["--memory"], address):
            results = sorted(start.result(PATIENCE) for start in starts)
    assert results == ["ran", "skipped", "skipped", "skipped"]


@each_kind
def test_a_job_raises_after_a_long_outage_unless_it_fails_open(is_async: bool) -> None:
    fake = FakeTurnstile(is_reachable=False)
    with pytest.raises(Unavailable):
        nightly(is_async, client=fake)
    assert nightly(is_async, client=fake, on_unreachable="open") == "ran"


@each_kind
def test_a_job_waits_for_a_short_pause_and_raises_in_a_long_one(is_async: bool) -> None:
    fake = FakeTurnstile()
    connection = Connection("function", "nightly", rate_limit=once_every("1d"))
    fake.penalize(connection, 3600)
    with pytest.raises(NotNow, match="is paused"):
        nightly(is_async, client=fake)
    fake.clock.advance(3500)
    assert (nightly(is_async, client=fake), fake.clock.now) == ("ran", 3600)
    assert nightly(is_async, client=fake) == "skipped"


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
