"""The context in which integrations run jobs."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from harness import PATIENCE, wait_until

from turnstile import Connection, Deferred, Headroom, NotNow, RateLimit, Turnstile
from turnstile._jobs.deferrals import Deferral
from turnstile._jobs.job import Job, current_job
from turnstile.testing import FakeTurnstile


class RecordingJob(Job):
    def __init__(self) -> None:
        super().__init__()
        self.events: list[str] = []

    @contextmanager
    def waiting(self, wait) -> Iterator[None]:
        self.events.append("begin")
        try:
            yield
        finally:
            self.events.append("end")


def hourly(name: str) -> Connection:
    return Connection("job", name, rate_limit=RateLimit(1, 3600))


def test_the_wait_ends_before_the_function_runs() -> None:
    job, fake = RecordingJob(), FakeTurnstile()

    async def call() -> None:
        job.events.append("async call")

    with job.running():
        fake.throttle(hourly("a"), lambda: job.events.append("call"))
        asyncio.run(fake.aio.throttle(hourly("a"), call))
    assert job.events == ["begin", "end", "call", "begin", "end", "async call"]
    assert current_job() is None


def test_a_deferral_is_found_in_the_causes_of_an_error() -> None:
    job, fake = Job(), FakeTurnstile()
    fake.acquire(hourly("a")).done()
    with job.running(), pytest.raises(NotNow) as raised:
        fake.acquire(hourly("a"), max_wait=1)
    wrapper = RuntimeError()
    assert job.deferral_of(wrapper) is None
    wrapper.__cause__ = raised.value
    deferral = job.deferral_of(wrapper)
    assert deferral is not None
    assert 3600 <= deferral.delay <= 3602


@pytest.mark.parametrize("is_async", [False, True])
def test_an_interruption_ends_the_wait(client: Turnstile, name: str, is_async: bool) -> None:
    job = RecordingJob()
    client.acquire(hourly(name)).done()

    def run() -> None:
        with job.running():
            if is_async:
                asyncio.run(client.aio.acquire(hourly(name)))
            else:
                client.acquire(hourly(name))

    with ThreadPoolExecutor() as pool:
        ended = pool.submit(run)
        wait_until(lambda: job.events)
        job.interrupt(LookupError("stop"))
        with pytest.raises(LookupError, match="stop"):
            ended.result(PATIENCE)
    assert job.events == ["begin", "end"]


class ImpatientJob(Job):
    def defer_after(self, member) -> float:
        return 10


def test_a_deferral_leaves_a_ticket_and_returns_early(client: Turnstile, name: str) -> None:
    job = ImpatientJob()
    client.acquire(hourly(name)).done()
    with job.running(), pytest.raises(Deferred) as raised:
        client.acquire(hourly(name))
    assert list(job.tickets.values()) == [raised.value.ticket]
    assert job.deferral_of(raised.value) == Deferral(raised.value, raised.value.retry_after - 1)


def test_a_ticket_that_the_node_refuses_is_dropped(client: Turnstile, name: str) -> None:
    job = Job(stored={json.dumps(["job", name]): "damaged", "other": 7})
    assert len(job.tickets) == 1
    with job.running():
        assert client.throttle(hourly(name), lambda: "called") == "called"
    assert job.tickets == {}


def test_a_try_has_the_niceness_of_the_job(client: Turnstile, name: str) -> None:
    limit = RateLimit(2, 3600, headroom=Headroom(reserve=1, up_to_niceness=1))
    connection = Connection("job", name, rate_limit=limit)
    with Job(niceness=5).running():
        assert client.try_throttle(connection, lambda: "called") == "called"
        assert client.try_throttle(connection, lambda: "called") is None
        urgent = Connection("job", name, niceness=1, rate_limit=limit)
        assert client.try_throttle(urgent, lambda: "called") == "called"
