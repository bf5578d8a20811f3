from __future__ import annotations

import asyncio
import itertools
import time
from typing import Any

import pytest
from harness import (
    MEASUREMENTS,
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

SPACING = 0.3


def limited(name: str, count: int = 1, window: float = 3600) -> Connection:
    return Connection("test", name, rate_limit=RateLimit(count, window))


async def wait_until_queued(node: NodeProcess, count: int) -> None:
    """Waits until the queues of a node have this number of requests."""
    await until(
        lambda: metric(node, "turnstile_queued_requests") == count, what=f"a queue of {count}"
    )


def test_calls_are_a_window_apart(shared_node: NodeProcess, name: str) -> None:
    async def main() -> list[float]:
        starts: list[float] = []

        async def call() -> None:
            starts.append(time.monotonic())

        async with AsyncTurnstile([shared_node.address]) as client:
            spaced = Connection("test", name, rate_limit=RateLimit(1, SPACING))
            await asyncio.gather(*(client.throttle(spaced, call) for _ in range(3)))
        return starts

    starts = asyncio.run(main())
    assert all(later - earlier >= SPACING for earlier, later in itertools.pairwise(starts))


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


def test_tokens_are_reconciled(shared_node: NodeProcess, name: str) -> None:
    async def main() -> None:
        model = Connection("test", name, rate_limit=RateLimit(1000, 3600, "tokens"))
        async with (
            AsyncTurnstile([shared_node.address]) as client,
            client.acquire(model, tokens=900) as permit,
        ):
            assert (await permit.reconcile(1000)).overage.tokens == 100

    asyncio.run(main())


def test_more_reconciles_than_the_node_allows_at_once_all_succeed(
    shared_node: NodeProcess, name: str
) -> None:
    async def main() -> None:
        model = Connection("test", name, rate_limit=RateLimit(1000, 3600, "tokens"))
        async with AsyncTurnstile([shared_node.address]) as client:
            permits = [await client.acquire(model, tokens=2) for _ in range(500)]
            results = await asyncio.gather(*(permit.reconcile(1) for permit in permits))
            assert [result.refunded.tokens for result in results] == [1] * 500
            (await client.acquire(model, tokens=500, timeout=PATIENCE)).done()

    asyncio.run(main())


def test_cancelled_requests_leave_the_queue_and_the_last_one_is_served(
    node: NodeProcess, name: str
) -> None:
    async def main() -> None:
        async with AsyncTurnstile([node.address]) as client:
            connection = limited(name)
            first = await client.acquire(connection)
            waiters = [asyncio.create_task(client.acquire(connection)) for _ in range(1000)]
            await wait_until_queued(node, 1000)
            assert metric(node, "turnstile_sessions") == 1
            left = waiters.pop(500)
            for waiter in waiters:
                waiter.cancel()
            ended = await asyncio.gather(*waiters, return_exceptions=True)
            assert all(isinstance(one, asyncio.CancelledError) for one in ended)
            first.give_back()
            permit = await asyncio.wait_for(left, 60)
            permit.done()
            assert metric(node, "turnstile_queued_requests") == 0
            assert metric(node, "turnstile_grants_total") == 2

    asyncio.run(main())


def test_a_thousand_requests_of_one_session_are_served_in_order(
    node: NodeProcess, name: str
) -> None:
    async def main() -> None:
        grants: list[tuple[int, int]] = []
        async with AsyncTurnstile([node.address]) as client:
            # Without a delivery bound, because later requests get their grants while a late grant
            # is on its way back.
            connection = Connection(
                "test", name, rate_limit=RateLimit(500, 0.5, delivery_bound_seconds=0)
            )

            async def one(number: int) -> None:
                async with client.acquire(connection) as permit:
                    grants.append((permit.grant_number, number))

            began = time.monotonic()
            await asyncio.gather(*(one(number) for number in range(1000)))
            MEASUREMENTS.append(
                f"1,000 requests of one session took {time.monotonic() - began:.3f} s"
            )
            assert metric(node, "turnstile_sessions") == 1
        # Sorted by the owner's sequence numbers, because the event loop resumes tasks in any order.
        assert [number for _, number in sorted(grants)] == list(range(1000))

    asyncio.run(main())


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


def test_a_request_that_is_cancelled_without_a_node_is_never_sent(name: str) -> None:
    node = NodeProcess(["--memory"], address=f"127.0.0.1:{free_ports(1)[0]}")

    async def main() -> None:
        async with AsyncTurnstile([node.address]) as client:
            waiter = asyncio.create_task(client.acquire(limited(name)))
            # One iteration of the loop starts the request.
            await asyncio.sleep(0)
            waiter.cancel()
            with pytest.raises(asyncio.CancelledError):
                await waiter
            node.spawn()
            await asyncio.to_thread(node.wait_until_serving)
            (await client.acquire(limited(name))).done()
            assert metric(node, "turnstile_grants_total") == 1

    try:
        asyncio.run(main())
    finally:
        node.end()


def test_a_running_call_that_is_cancelled_keeps_its_slot(
    shared_node: NodeProcess, name: str
) -> None:
    async def main() -> None:
        has_begun = asyncio.Event()

        async def call() -> None:
            has_begun.set()
            await asyncio.Event().wait()

        async with AsyncTurnstile([shared_node.address]) as client:
            calling = asyncio.create_task(client.throttle(limited(name), call))
            await asyncio.wait_for(has_begun.wait(), PATIENCE)
            calling.cancel()
            with pytest.raises(asyncio.CancelledError):
                await calling
            assert await client.try_acquire(limited(name)) is None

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


def test_an_unreachable_node_ends_calls_as_configured(name: str) -> None:
    async def main() -> None:
        async with AsyncTurnstile([f"127.0.0.1:{free_ports(1)[0]}"]) as client:
            with pytest.raises(Unavailable):
                await client.try_acquire(limited(name))
            with pytest.raises(DeadlineExceeded):
                await client.acquire(limited(name), timeout=0.2)

            async def call() -> int:
                return 1

            assert await client.try_throttle(limited(name), call) is None
            assert await client.try_throttle(limited(name), call, on_unreachable="open") == 1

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
