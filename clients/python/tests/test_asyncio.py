from __future__ import annotations

import asyncio
from typing import Any

import pytest
from harness import (
    PATIENCE,
    NodeProcess,
    free_ports,
    labels,
    metric,
    until,
    wait_until,
)

from turnstile import (
    AsyncTurnstile,
    Closed,
    Connection,
    DeadlineExceeded,
    RateLimit,
    Turnstile,
    Unavailable,
    WrongType,
    throttle,
)


def limited(name: str, count: int = 1, window: float = 3600) -> Connection:
    return Connection("test", name, rate_limit=RateLimit(count, window))


def test_acquire_can_be_awaited_or_entered(shared_node: NodeProcess, name: str) -> None:
    async def main() -> None:
        async with AsyncTurnstile([shared_node.address]) as client:
            async with client.acquire(limited(name, 2, 3600), tokens=3) as permit:
                assert permit.start_within is not None
                permit.give_back()
            first = await client.acquire(limited(name, 2, 3600))
            first.done()
            assert await client.try_acquire(limited(name, 2, 3600)) is not None
            assert await client.try_acquire(limited(name, 2, 3600)) is None
            with pytest.raises(DeadlineExceeded):
                await client.acquire(limited(name, 2, 3600), timeout=0.1)

    asyncio.run(main())


def test_acquire_can_be_made_a_task(shared_node: NodeProcess, name: str) -> None:
    async def main() -> None:
        async with AsyncTurnstile([shared_node.address]) as client:
            connection = limited(name, 3, 3600)
            waits = [
                asyncio.create_task(client.acquire(connection)),
                asyncio.ensure_future(client.acquire(connection)),
                asyncio.wait_for(client.acquire(connection), PATIENCE),
            ]
            for permit in await asyncio.gather(*waits):
                permit.done()
            waiter = asyncio.create_task(client.acquire(connection))
            await until(lambda: labels(shared_node.address, f"test/{name}"))
            waiter.cancel()
            with pytest.raises(asyncio.CancelledError):
                await waiter

    asyncio.run(main())


def test_a_forgotten_await_causes_a_warning(name: str) -> None:
    with pytest.warns(RuntimeWarning, match="acquire.* was never awaited"):
        AsyncTurnstile().acquire(limited(name))


def test_a_task_that_is_cancelled_after_its_grant_returns_the_slot(
    shared_node: NodeProcess, name: str
) -> None:
    async def main() -> None:
        async with AsyncTurnstile([shared_node.address]) as client:
            connection = limited(name)
            session, before = (
                client._handle.sessions.first,
                metric(shared_node, "turnstile_grants_total"),
            )
            waiter = asyncio.create_task(client.acquire(connection))
            # One iteration of the loop sends the request. `wait_until` then blocks the loop, so the
            # task is cancelled before it sees the grant.
            await asyncio.sleep(0)
            wait_until(
                lambda: (
                    metric(shared_node, "turnstile_grants_total") > before
                    and session._protocol.is_idle
                ),
                what="the slot",
            )
            waiter.cancel()
            with pytest.raises(asyncio.CancelledError):
                await waiter
            async with client.acquire(connection, timeout=PATIENCE):
                pass

    asyncio.run(main())


def test_functions_that_raise_or_return_none_run_once(shared_node: NodeProcess, name: str) -> None:
    async def main() -> None:
        ran: list[str] = []

        async def raises() -> None:
            ran.append("raises")
            raise KeyError("mine")

        async def returns_none() -> None:
            ran.append("returns")

        async with AsyncTurnstile([shared_node.address]) as client:
            connection = limited(name, count=2)
            with pytest.raises(KeyError, match="mine"):
                await client.throttle(connection, raises)
            await client.throttle(connection, returns_none)
            await client.try_throttle(connection, returns_none)
            assert ran == ["raises", "returns"]

    asyncio.run(main())


def test_a_value_that_is_not_callable_is_refused_before_a_slot_is_used(
    shared_node: NodeProcess, name: str
) -> None:
    async def main() -> None:
        nothing: Any = None
        async with AsyncTurnstile([shared_node.address]) as client:
            for throttled in (client.throttle, client.try_throttle):
                with pytest.raises(WrongType, match="fn"):
                    await throttled(limited(name), nothing)
            assert await client.try_acquire(limited(name)) is not None

    asyncio.run(main())


def test_an_async_function_can_be_decorated(client: Turnstile, name: str) -> None:
    @throttle(name, rate=RateLimit(1, 3600), client=client, on_throttled="later")
    async def call(word: str) -> str:
        await asyncio.sleep(0)
        return word

    async def main() -> list[str]:
        return [await call("now"), await call("again")]

    assert asyncio.run(main()) == ["now", "later"]


def test_closing_the_async_client_closes_the_blocking_one(name: str) -> None:
    async def main() -> None:
        blocking = Turnstile([f"127.0.0.1:{free_ports(1)[0]}"])
        async with blocking.aio as client:
            with pytest.raises(Unavailable):
                await client.try_acquire(limited(name))
        for acquire in (
            lambda: asyncio.to_thread(blocking.acquire, limited(name)),
            lambda: client.acquire(limited(name)),
        ):
            with pytest.raises(Closed):
                await acquire()

    asyncio.run(main())


def test_the_session_survives_its_event_loop(client: Turnstile, name: str) -> None:
    connection = limited(name, count=3)
    for _ in range(3):

        async def main() -> None:
            (await client.aio.acquire(connection)).done()

        asyncio.run(main())
    assert client.try_acquire(connection) is None
