"""Calls beyond the bound of a session wait in the client."""

from __future__ import annotations

import asyncio
import os
import pickle
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import IS_LONG, PATIENCE, labels, until, wait_until

from turnstile import (
    AsyncTurnstile,
    BoundReached,
    Closed,
    Connection,
    DeadlineExceeded,
    InvalidInput,
    NestedCall,
    RateLimit,
    Scope,
    Turnstile,
)

from .http_platform import check_used, hourly

CALLS = 100_000 if IS_LONG else 12_000


@pytest.fixture
def small_sessions(monkeypatch):
    """Admits nine calls of a backlog, so that a few calls can stand for thousands."""
    monkeypatch.setattr("turnstile._sessions.admission._MAX_REQUESTS", 10)


async def start(client, connection, count, **options):
    """Starts tasks that return the numbers of their grants, and lets them make their requests."""

    async def call():
        async with client.acquire(connection, **options) as permit:
            return permit.grant_number

    tasks = [asyncio.create_task(call()) for _ in range(count)]
    await asyncio.sleep(0)
    return tasks


def run(program):
    return asyncio.run(asyncio.wait_for(program, 5 * PATIENCE))


def test_a_long_list_waits_and_holds_up_no_other_call(shared_node, client, name):
    connection = hourly(name, CALLS + 1)

    def urgent_call():
        with client.acquire(connection, label="urgent") as permit:
            return permit.grant_number

    async def main():
        blocker = await client.aio.acquire(connection, cost=CALLS + 1)
        backlog = await start(client.aio, connection, CALLS, niceness=5)
        # A thread takes its grant in time, while the event loop resumes thousands of tasks.
        urgent = asyncio.create_task(asyncio.to_thread(urgent_call))
        await until(lambda: "urgent" in labels(shared_node.address, f"test/{name}"))
        assert await client.aio.throttle(hourly(f"{name}-other"), lambda: "ran") == "ran"
        assert await client.aio.try_acquire(connection, niceness=5) is None
        with pytest.raises(DeadlineExceeded):
            await asyncio.to_thread(client.acquire, connection, niceness=5, timeout=0.01)
        assert not any(task.done() for task in backlog)
        blocker.give_back()
        return await asyncio.gather(urgent, *backlog)

    grants = run(main())
    assert grants[0] == min(grants)
    assert client.try_acquire(connection) is None


@pytest.mark.long
def test_a_program_may_keep_more_permits_than_a_session(client, name):
    async def main():
        return await asyncio.gather(*(client.aio.acquire(connection) for _ in range(25_000)))

    connection = hourly(name, 25_000)
    assert len(run(main())) == 25_000


@pytest.mark.long
def test_parked_calls_follow_thousands_of_cancelled_ones(client, name):
    async def main():
        blocker = await client.aio.acquire(connection, cost=9000)
        tasks = await start(client.aio, connection, 18_000)
        assert await client.aio.try_acquire(connection) is None
        for task in tasks[:9000]:
            task.cancel()
        await asyncio.wait(tasks[:9000])
        blocker.give_back()
        await asyncio.gather(*tasks[9000:])

    connection = hourly(name, 9000)
    run(main())


@pytest.mark.usefixtures("small_sessions")
def test_kept_permits_block_no_call_and_can_be_given_back(client, name):
    connection = hourly(name, 30)
    permits = [client.acquire(connection, timeout=PATIENCE) for _ in range(20)]
    for permit in permits[::2]:
        permit.give_back()
    check_used(client, connection, 10)


@pytest.mark.usefixtures("small_sessions")
def test_another_scope_passes_a_backlog_and_closing_ends_it(node, name):
    full, free = ([Scope(scope, RateLimit(1, 3600))] for scope in ("full", "free"))

    async def main():
        async with AsyncTurnstile([node.address]) as client:
            await client.throttle(hourly(name), int, scopes=full)
            backlog = await start(client, hourly(name), 20, scopes=full)
            await client.throttle(hourly(name), int, scopes=free)
        return await asyncio.gather(*backlog, return_exceptions=True)

    assert {type(error) for error in run(main())} == {Closed}


@pytest.mark.usefixtures("small_sessions")
def test_a_nested_call_behind_a_backlog_is_detected(client, name):
    connection = Connection("test", name, rate_limit=RateLimit(max_concurrent=1))

    async def main():
        async def outer():
            await client.aio.throttle(connection, int)

        await asyncio.gather(*(client.aio.throttle(connection, outer) for _ in range(20)))

    with pytest.raises(NestedCall):
        run(main())


def test_max_waiting_bounds_the_calls_of_one_client_in_one_process(shared_node, client, name):
    connection = hourly(name, 2)
    other = hourly(f"{name}-other")
    blocker = client.acquire(connection, cost=2)
    pickled = pickle.dumps(Turnstile([shared_node.address], max_waiting=2))
    with ThreadPoolExecutor(2) as pool, pickle.loads(pickled) as bounded:
        calls = [pool.submit(bounded.throttle, connection, int, timeout=PATIENCE) for _ in range(2)]
        wait_until(lambda: len(labels(shared_node.address, f"test/{name}")) == 2)
        with pytest.raises(BoundReached, match="2 calls of this client already wait") as caught:
            bounded.acquire(other)
        assert caught.value.bound == "max_waiting"
        with pytest.raises(BoundReached, match="raise the client's option max_waiting"):
            run(bounded.aio.acquire(other))
        client.acquire(other).give_back()
        if (child := os.fork()) == 0:
            try:
                os._exit(bounded.throttle(other, int, timeout=PATIENCE))
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0
        blocker.give_back()
        assert [call.result() for call in calls] == [0, 0]
        bounded.acquire(other).done()


@pytest.mark.parametrize("create", [Turnstile, AsyncTurnstile, Turnstile.embedded])
@pytest.mark.parametrize("value", [0, 1.5, None])
def test_max_waiting_is_a_positive_integer(create, value):
    with pytest.raises(InvalidInput, match="max_waiting"):
        create(max_waiting=value)
