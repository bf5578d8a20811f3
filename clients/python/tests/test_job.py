"""The context in which integrations run jobs."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from turnstile import Connection, NotNow, RateLimit, Turnstile
from turnstile._job import Job, current_job
from turnstile.testing import FakeTurnstile

from .support import wait_until


class RecordingJob(Job):
    def __init__(self) -> None:
        super().__init__()
        self.events: list[str] = []

    @contextmanager
    def waiting(self) -> Iterator[None]:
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
            ended.result(10)
    assert job.events == ["begin", "end"]
