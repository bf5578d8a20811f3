"""Grants that a job leaves to the older jobs of its lane, and those that begin it."""

from __future__ import annotations

import asyncio

import pytest
from harness import PATIENCE, labels, until

from turnstile import Connection, RateLimit, Turnstile
from turnstile._jobs.alarm import Alarm
from turnstile._jobs.job import Job
from turnstile._jobs.worker_lanes import WorkerLanes

FREED = 3


@pytest.fixture(autouse=True)
def long_offers(monkeypatch: pytest.MonkeyPatch) -> None:
    """On a busy machine, an offer would end before the older job makes its next call."""
    monkeypatch.setattr("turnstile._jobs.wait._MAX_KEPT_SECONDS", 600)
    monkeypatch.setattr("turnstile._jobs.lanes._JITTER_SECONDS", 600)


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_the_grants_of_later_jobs_serve_an_older_one_or_return_to_the_limit(
    client: Turnstile, name: str, is_cancelled: bool
) -> None:
    limit = RateLimit(2 + FREED, 3600, delivery_bound_seconds=60)
    connection, lanes, calls = Connection("job", name, rate_limit=limit), WorkerLanes(), []

    async def call(job: str) -> None:
        await client.aio.throttle(connection, lambda: calls.append(job))

    async def later() -> None:
        with Job(worker_lanes=lanes).running():
            await call("later")

    async def main() -> None:
        blocker = await client.aio.acquire(connection, cost=FREED)
        with Job(worker_lanes=lanes).running():
            await call("older")
            await call("older")
            others = [asyncio.create_task(later()) for _ in range(FREED)]
            await until(lambda: len(labels(client.nodes[0], f"job/{name}")) == FREED)
            # A grant that comes within a round trip is not offered.
            await asyncio.sleep(0.06)
            blocker.give_back()
            (lane,) = lanes._lanes.values()
            await until(lambda: len(lane._offers) == FREED or "later" in calls)
            if is_cancelled:
                for other in others:
                    other.cancel()
                await asyncio.wait(others)
            for _ in range(FREED):
                await call("older")
        for other in others:
            other.cancel()
        await asyncio.wait(others)

    asyncio.run(asyncio.wait_for(main(), PATIENCE))
    assert calls == ["older"] * (2 + FREED)
    assert client.try_acquire(connection) is None
    assert not lanes._lanes.values()


class StayingJob(Job):
    def defer_after(self, member):
        return None if self.calls else 5400


def test_a_deferred_call_stays_if_a_slow_grant_of_another_call_begins_its_job(
    client: Turnstile, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    limit = RateLimit(1, 3600)
    connection, sleep, sleeps = Connection("job", name, rate_limit=limit), Alarm.sleep_async, []
    monkeypatch.setattr(Alarm, "sleep_async", lambda alarm: sleeps.append(alarm) or sleep(alarm))

    async def call() -> None:
        (await client.aio.acquire(connection)).give_back()

    async def main() -> int:
        blocker, job = await client.aio.acquire(connection), StayingJob()
        with job.running():
            both = asyncio.gather(call(), call())
            await until(lambda: len(sleeps) >= 3 or both.done())
            blocker.give_back()
            await both
        return job.calls

    assert asyncio.run(asyncio.wait_for(main(), PATIENCE)) == 2
