"""Which jobs begin at the door of a worker, which stay there, and which make way."""

from __future__ import annotations

import asyncio
from contextlib import contextmanager

import pytest
from harness import PATIENCE, until

from turnstile import Connection, RateLimit
from turnstile._jobs.door import Door, NoWay, Way
from turnstile._jobs.job import Absence, Job

SLOTS = 4


class Worker:
    """Runs jobs as tasks of asyncio. A job that has begun calls once, and then keeps its slot."""

    def __init__(self, client):
        self.client, self.door = client, Door(lambda: SLOTS)
        self.begun, self.staying, self._ends, self._tasks = [], [], {}, []

    async def show_client(self):
        idle = Connection("job", "idle", rate_limit=RateLimit(1000, 1))
        await self.door.run_async(Job(), NoWay(), lambda: self.client.aio.throttle(idle, int))

    async def offer(self, name, connection, job=None, **options):
        """Returns the job's task once the job has begun, stays at the door, or has made way."""
        self._ends[name] = asyncio.Event()

        @contextmanager
        def staying():
            self.staying.append(name)
            yield

        async def code():
            self.begun.append(name)
            await self.client.aio.throttle(connection, int)
            await self._ends[name].wait()

        way = Way(connection, staying=staying, **options)
        task = asyncio.create_task(self.door.run_async(job or Job(), way, code))
        self._tasks.append(task)
        await until(lambda: task.done() or name in self.begun + self.staying)
        return task

    def end(self, name):
        self._ends[name].set()


@pytest.fixture
def run(client, monkeypatch):
    """Runs a scenario with a worker, whose new lanes stay held up however slow the machine is."""
    monkeypatch.setattr("turnstile._jobs.room.HELD_UP_SECONDS", 600)

    async def main(scenario):
        worker = Worker(client)
        await worker.show_client()
        await asyncio.wait_for(scenario(worker), PATIENCE)

    return lambda scenario: asyncio.run(main(scenario))


@pytest.fixture
def ample(name):
    return Connection("job", name, rate_limit=RateLimit(1000, 3600))


@pytest.fixture
def full(client, name):
    connection = Connection("job", name, rate_limit=RateLimit(1, 3600))
    client.acquire(connection).done()
    return connection


def test_jobs_beyond_the_share_stay_and_begin_in_their_order(run, ample):
    async def scenario(worker):
        for name in "abcd":
            await worker.offer(name, ample)
        assert (worker.begun, worker.staying) == (["a", "b"], ["c", "d"])
        worker.end("a")
        await until(lambda: len(worker.begun) > 2)
        assert worker.begun == ["a", "b", "c"]

    run(scenario)


def test_a_lane_that_is_not_held_up_may_take_every_slot(run, ample, monkeypatch):
    monkeypatch.setattr("turnstile._jobs.room.HELD_UP_SECONDS", 0)
    monkeypatch.setattr("turnstile._jobs.door.HELD_UP_SECONDS", 600)

    async def scenario(worker):
        for name in "abcd":
            await worker.offer(name, ample)
        assert worker.staying == []

    run(scenario)


def test_a_stay_ends_at_its_bound_or_by_a_cancellation(run, ample):
    async def scenario(worker):
        for name in "ab":
            await worker.offer(name, ample)
        assert await (await worker.offer("bounded", ample, max_stay=0.2)) == Absence(0.25)
        job = Job()
        await worker.offer("cancelled", ample, job)
        job.cancel(LookupError())
        await until(lambda: "cancelled" in worker.begun)

    run(scenario)


def test_a_task_that_is_cancelled_at_the_door_leaves_the_line(run, ample):
    async def scenario(worker):
        *_, cancelled, _ = [await worker.offer(name, ample) for name in "abcd"]
        cancelled.cancel()
        worker.end("a")
        await until(lambda: len(worker.begun) > 2)
        assert worker.begun == ["a", "b", "d"]

    run(scenario)


def test_only_the_first_jobs_and_more_urgent_ones_wait_for_a_late_turn(run, full):
    async def scenario(worker):
        for name in "abcd":
            await worker.offer(name, full, Job(niceness=5))
        await worker.offer("urgent", full, Job(niceness=4))
        assert (worker.begun, worker.staying) == (["a", "b", "urgent"], [])

    run(scenario)


def test_a_job_keeps_its_position_while_it_is_away(run, full, monkeypatch):
    for bound in ("_TRUSTED_ESTIMATE_SECONDS", "_LONGEST_ABSENCE_SECONDS"):
        monkeypatch.setattr(f"turnstile._jobs.door.{bound}", float("inf"))

    async def scenario(worker):
        async def make_way(job):
            return (await (await worker.offer("early", full, job, patience=0))).seconds

        first = Job()
        assert await make_way(first) < 4000 < await make_way(Job())
        assert await make_way(Job(stored=first.handover.to_json())) < 4000
        assert worker.begun == []

    run(scenario)


def test_a_job_with_a_late_turn_returns_to_look_again(run, full):
    async def scenario(worker):
        absence = await (await worker.offer("early", full, patience=2))
        assert 675 <= absence.seconds <= 900

    run(scenario)


def test_a_job_begins_if_its_look_gets_no_answer(run, full, client):
    async def scenario(worker):
        client.close()

        async def code():
            return "begun"

        assert await worker.door.run_async(Job(), Way(full, patience=0), code) == "begun"

    run(scenario)
