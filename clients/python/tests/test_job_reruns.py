"""The record of a job's interruptions, and what one run passes to the next."""

from __future__ import annotations

import asyncio
import contextvars
import json

import pytest

from turnstile import (
    AlreadyGranted,
    Closed,
    Connection,
    Deferred,
    RateLimit,
    Turnstile,
    dismiss_deferral,
)
from turnstile._jobs.handover import Handover
from turnstile._jobs.job import Job


class ImpatientJob(Job):
    def defer_after(self, member) -> float:
        return 600


def ample(name: str) -> Connection:
    return Connection("job", f"{name}-ample", rate_limit=RateLimit(100, 3600))


@pytest.fixture
def full(client: Turnstile, name: str) -> Connection:
    connection = Connection("job", name, rate_limit=RateLimit(1, 3600))
    client.acquire(connection).done()
    return connection


def deferred(client: Turnstile, connection: Connection, **options: float) -> Deferred:
    with pytest.raises(Deferred) as raised:
        client.acquire(connection, **options)
    return raised.value


def test_a_swallowed_deferral_stays_on_record(client: Turnstile, full: Connection) -> None:
    job = ImpatientJob()
    with job.running():
        error = deferred(client, full)
    for end in (None, KeyError("no cause")):
        assert job.reason_to_rerun(end).error is error
        assert not job.keeps_progress(end)
    assert job.keeps_progress(error)


def test_a_deferral_that_the_call_asked_for_counts_only_uncaught(client, full) -> None:
    job = ImpatientJob()
    with job.running():
        error = deferred(client, full, defer_after=1)
        assert not dismiss_deferral(error)
    assert job.reason_to_rerun(None) is None
    assert job.reason_to_rerun(error).error is error


def test_a_job_that_is_deferred_at_its_first_call_makes_no_other_call(client, full, name) -> None:
    with ImpatientJob().running():
        first = deferred(client, full)
        assert deferred(client, ample(name)).ticket == first.ticket


def test_later_calls_on_the_connection_repeat_the_deferral(client, full, name) -> None:
    job = ImpatientJob()

    async def retry() -> bool:
        has_yielded = asyncio.Event()
        asyncio.get_running_loop().call_soon(has_yielded.set)
        with pytest.raises(Deferred):
            await client.aio.acquire(full)
        return has_yielded.is_set()

    with job.running():
        client.acquire(ample(name)).done()
        first = deferred(client, full)
        assert client.throttle(ample(name), lambda: "cleaned up") == "cleaned up"
        # No node can answer now.
        client.close()
        second = deferred(client, full)
        assert asyncio.run(retry())
    assert second is not first
    assert second.ticket == first.ticket
    assert not job.keeps_progress(second)


def test_endless_retries_end_with_a_wait_and_another_run(client, full, monkeypatch) -> None:
    monkeypatch.setattr("turnstile._jobs.deferrals.ECHO_SECONDS", 0)
    job = ImpatientJob()
    with job.running():
        deferred(client, full)
        with pytest.raises(TimeoutError):
            client.acquire(full, timeout=0.05)
    assert job.reason_to_rerun(None) is not None
    assert Job(stored=job.hand_back()).handover.must_wait


def test_a_dismissed_deferral_lets_the_job_complete(client: Turnstile, full: Connection) -> None:
    job, wrapper = ImpatientJob(), RuntimeError()
    with job.running():
        wrapper.__context__ = deferred(client, full)
        assert not dismiss_deferral(RuntimeError())
        assert job.is_interrupted
        assert dismiss_deferral(wrapper)
    assert job.reason_to_rerun(None) is None
    assert not dismiss_deferral(wrapper)


def test_a_job_runs_again_unless_it_dismisses_the_deferral_of_each_call(client, full) -> None:
    job = ImpatientJob()
    with job.running():
        skipped, optional = deferred(client, full), deferred(client, full)
        for _ in range(2):
            assert dismiss_deferral(optional)
            assert job.is_interrupted
        assert dismiss_deferral(skipped)
    assert job.reason_to_rerun(None) is None


def test_a_call_that_a_closed_client_has_ended_stays_on_record(client, name) -> None:
    job = Job()
    client.close()
    with job.running(), pytest.raises(Closed) as raised:
        client.acquire(ample(name))
    assert job.interruption is raised.value


def test_code_that_outlives_a_run_that_was_handed_back_makes_no_calls(client, name) -> None:
    job = Job()
    with job.running():
        context = contextvars.copy_context()
    assert context.run(client.throttle, ample(name), lambda: "called") == "called"
    job.hand_back()
    for call in (client.throttle, client.try_throttle):
        with pytest.raises(Closed, match="the next run repeats the call"):
            context.run(call, ample(name), pytest.fail)


@pytest.mark.parametrize("request_id", ["first", "x" * 256])
@pytest.mark.parametrize("method", ["acquire", "try_acquire"])
def test_a_run_may_repeat_the_request_ids_of_former_runs(client, name, request_id, method) -> None:
    stored, acquire = None, getattr(client, method)
    client.acquire(ample(name), request_id="foreign").done()
    for _ in range(3):
        job = Job(stored=stored)
        with job.running():
            with acquire(ample(name), request_id=request_id) as permit:
                assert permit.request_id == request_id
            for used in (request_id, "foreign"):
                with pytest.raises(AlreadyGranted):
                    acquire(ample(name), request_id=used)
        stored = json.loads(json.dumps(job.hand_back()))


@pytest.mark.parametrize("count", [500, 10_000])
def test_the_handover_is_small_and_forgets_no_request_id(count: int) -> None:
    handover, ids = Handover(), [f"call-{number}" for number in range(count)]
    for request_id in ids:
        handover.note_grant("key", request_id)
    assert len(json.dumps(handover.to_json())) < 5000
    following = Handover(handover.to_json())
    assert all(following.id_to_send("key", request_id) != request_id for request_id in ids)


@pytest.mark.parametrize("state", [None, 7, {"run": "x", "granted": [1], "stays": "yes"}])
def test_a_damaged_handover_keeps_its_tickets(state: object) -> None:
    handover = Handover({"key": "ticket", "turnstile": state})
    assert (handover.tickets, handover.run, handover.must_wait) == ({"key": "ticket"}, 0, False)
