"""The calls of a job's code, and what one run passes to the next."""

from __future__ import annotations

import asyncio
import contextvars
import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from harness import PATIENCE, wait_until

from turnstile import AlreadyGranted, Connection, Deferred, Headroom, NotNow, RateLimit, Turnstile
from turnstile._jobs.handover import Handover
from turnstile._jobs.job import Call, Job, current_job
from turnstile.testing import FakeTurnstile


def record_waits(job: Job) -> list[str]:
    events: list[str] = []

    @contextmanager
    def waiting(_: Call) -> Iterator[None]:
        events.append("begin")
        try:
            yield
        finally:
            events.append("end")

    job.wait_listeners.append(waiting)
    return events


def hourly(name: str, count: int = 1) -> Connection:
    return Connection("job", name, rate_limit=RateLimit(count, 3600))


def deferred(job: Job, client: Turnstile, name: str, defer_after: float = 10) -> Deferred:
    client.try_throttle(hourly(name), lambda: None)
    with job.running(), pytest.raises(Deferred) as raised:
        client.acquire(hourly(name), defer_after=defer_after)
    return raised.value


def test_the_wait_ends_before_the_function_runs() -> None:
    job, fake = Job(), FakeTurnstile()
    events = record_waits(job)

    async def call() -> None:
        events.append("async call")

    with job.running():
        fake.throttle(hourly("a"), lambda: events.append("call"))
        asyncio.run(fake.aio.throttle(hourly("a"), call))
    assert events == ["begin", "end", "call", "begin", "end", "async call"]


def test_code_that_outlives_a_run_has_no_job() -> None:
    with Job().running():
        context = contextvars.copy_context()
        assert context.run(current_job) is not None
    assert context.run(current_job) is None


@pytest.mark.parametrize("is_async", [False, True])
def test_a_cancellation_ends_the_wait_but_not_the_clean_up(client, name, is_async) -> None:
    job = Job()
    events = record_waits(job)
    client.acquire(hourly(name)).done()

    def run() -> None:
        with job.running():
            if is_async:
                asyncio.run(client.aio.acquire(hourly(name)))
            else:
                client.acquire(hourly(name))

    with ThreadPoolExecutor() as pool:
        ended = pool.submit(run)
        wait_until(lambda: events)
        job.cancel(LookupError("stop"))
        with pytest.raises(LookupError, match="stop"):
            ended.result(PATIENCE)
    assert events == ["begin", "end"]
    with job.running():
        assert client.throttle(hourly(f"{name}-idle"), lambda: "cleaned up") == "cleaned up"


def test_a_deferred_call_leaves_a_ticket_and_the_job_returns_early(client, name) -> None:
    job = Job()
    error = deferred(job, client, name)
    assert list(Handover(job.handover.to_json()).tickets.values()) == [error.ticket]
    absence = job.absence_after(error)
    assert absence.deferral is error
    assert error.retry_after - PATIENCE < absence.seconds <= error.retry_after - 1


def test_a_deferral_is_found_in_causes_and_in_groups_of_deferrals(client, name) -> None:
    job, wrapper = Job(), RuntimeError()
    first, second = deferred(job, client, name), deferred(Job(), client, name)
    assert job.absence_after(wrapper) is None
    wrapper.exceptions = (second, first)
    assert job.absence_after(wrapper).deferral is second
    wrapper.exceptions = (first, KeyError())
    assert job.absence_after(wrapper) is None
    wrapper.__cause__ = first
    assert job.absence_after(wrapper).deferral is first


def test_the_error_of_max_wait_is_no_deferral() -> None:
    job, fake = Job(), FakeTurnstile()
    fake.acquire(hourly("a")).done()
    with job.running(), pytest.raises(NotNow) as raised:
        fake.acquire(hourly("a"), max_wait=1)
    assert job.absence_after(raised.value) is None


def test_a_ticket_that_the_node_refuses_is_dropped(client: Turnstile, name: str) -> None:
    job = Job(stored={json.dumps(["job", name]): "damaged", "other": 7})
    assert len(job.handover.tickets) == 1
    with job.running():
        assert client.throttle(hourly(name), lambda: "called") == "called"
    assert job.handover.tickets == {}


@pytest.mark.parametrize("urgent", [0, 1])
def test_only_a_connection_without_a_niceness_has_that_of_the_job(client, name, urgent) -> None:
    limit = RateLimit(2, 3600, headroom=Headroom(reserve=1, up_to_niceness=1))
    unset = Connection("job", name, rate_limit=limit)
    with Job(niceness=5, label="copies each connection").running():
        assert client.try_throttle(unset, lambda: "called") == "called"
        assert client.try_throttle(unset, lambda: "called") is None
        stated = Connection("job", name, niceness=urgent, rate_limit=limit)
        assert client.try_throttle(stated, lambda: "called") == "called"


@pytest.mark.parametrize("request_id", ["first", "x" * 256])
@pytest.mark.parametrize("method", ["acquire", "try_acquire"])
def test_a_run_may_repeat_the_request_ids_of_former_runs(client, name, request_id, method) -> None:
    stored, acquire, ample = None, getattr(client, method), hourly(name, 100)
    client.acquire(ample, request_id="foreign").done()
    for _ in range(3):
        job = Job(stored=stored)
        with job.running():
            with acquire(ample, request_id=request_id) as permit:
                assert permit.request_id == request_id
            for used in (request_id, "foreign"):
                with pytest.raises(AlreadyGranted):
                    acquire(ample, request_id=used)
        stored = json.loads(json.dumps(job.handover.to_json()))


@pytest.mark.parametrize("count", [500, 10_000])
def test_the_handover_is_small_and_forgets_no_request_id(count: int) -> None:
    handover, ids = Handover(), [f"call-{number}" for number in range(count)]
    for request_id in ids:
        handover.note_grant("key", request_id)
    assert len(json.dumps(handover.to_json())) < 5000
    following = Handover(handover.to_json())
    assert all(following.id_to_send("key", request_id) != request_id for request_id in ids)


@pytest.mark.parametrize("state", [None, 7, {"turn": 5, "granted": [1]}])
def test_a_damaged_handover_keeps_its_tickets(state: object) -> None:
    handover = Handover({"key": "ticket", "turnstile": state})
    assert (handover.tickets, handover.turn_ticket) == ({"key": "ticket"}, None)
