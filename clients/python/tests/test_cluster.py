"""Clients of a cluster of three nodes that loses nodes."""

from __future__ import annotations

import asyncio
import itertools
import threading
import time
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import (
    BINARY,
    IS_LONG,
    MEASUREMENTS,
    PATIENCE,
    Cluster,
    NodeProcess,
    metric,
    wait_until,
)

from turnstile import (
    AsyncTurnstile,
    Connection,
    DeadlineExceeded,
    NotNow,
    RateLimit,
    Turnstile,
    TurnstileError,
    Unavailable,
    throttle,
)
from turnstile._wire.link import Link

from .patience import restore_answer_timeout
from .test_tickets import is_granted


def owner_of(cluster: Cluster, platform: str, connection: str) -> NodeProcess:
    """Waits until a connection has an owner, because a stall can cause an election."""
    return cluster.node_at(wait_until(lambda: cluster.owner(platform, connection), what="an owner"))


def test_waiting_requests_keep_order_and_limit_after_the_owner_is_killed(
    cluster: Cluster,
) -> None:
    owner = owner_of(cluster, "test", "ordered").address
    # The client is connected to the owner, so its session ends, too.
    nodes = [owner, *(address for address in cluster.addresses if address != owner)]
    same = next(
        name for name in map(str, itertools.count()) if cluster.owner("test", name) == owner
    )
    # On a busy machine, a late grant is requested again, and other requests can overtake it. So the
    # order is checked without a delivery bound, and the spacing with one.
    ordered = Connection("test", "ordered", rate_limit=RateLimit(1, 0.5, delivery_bound_seconds=0))
    spaced = Connection("test", same, rate_limit=RateLimit(1, 0.5))
    starts: dict[Connection, list[tuple[float, int]]] = {ordered: [], spaced: []}

    async def main() -> None:
        async with AsyncTurnstile(nodes) as client:

            async def call(connection: Connection, number: int) -> None:
                made = starts[connection]
                await client.throttle(connection, lambda: made.append((time.monotonic(), number)))

            calls = []
            for number in range(8):
                calls += [asyncio.create_task(call(connection, number)) for connection in starts]
                # The next owner sorts them by age.
                await asyncio.sleep(0.02)
            await asyncio.to_thread(cluster.node_at(owner).kill)
            await asyncio.wait_for(asyncio.gather(*calls), 2 * PATIENCE)

    asyncio.run(main())
    assert [number for _, number in starts[ordered]] == list(range(8))
    assert len(starts[spaced]) == 8
    gaps = {
        connection: [later[0] - earlier[0] for earlier, later in itertools.pairwise(times)]
        for connection, times in starts.items()
    }
    MEASUREMENTS.append(
        f"grants around a killed owner: {min(gaps[spaced]):.3f} to {max(gaps[ordered]):.3f} s apart"
    )
    assert min(gaps[spaced]) >= 0.5
    assert not IS_LONG or max(gaps[ordered]) < 4


def test_slots_whose_grants_were_lost_with_a_node_are_delivered_again(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    connection = Connection("test", "lost", rate_limit=RateLimit(100, 3600))

    def grants() -> float:
        return sum(metric(node, "turnstile_grants_total") for node in cluster.nodes)

    # The client is connected to a node that does not own the connection. The owner survives, and
    # has granted all slots.
    owner = owner_of(cluster, "test", "lost")
    router = next(node for node in cluster.nodes if node is not owner)
    nodes = [
        router.address,
        *(address for address in cluster.addresses if address != router.address),
    ]
    with Turnstile(nodes) as client, ThreadPoolExecutor(20) as pool:
        first = client.acquire(connection)
        first.done()
        granted = grants()
        read = Link.read
        # The client ignores all answers of this node.
        monkeypatch.setattr(
            Link, "read", lambda link: read(link)[:0] if link.node == router.address else read(link)
        )
        ids = [uuid.uuid4() if number % 2 else None for number in range(20)]
        calls = [
            pool.submit(
                client.throttle, connection, lambda: "called", request_id=chosen, timeout=PATIENCE
            )
            for chosen in ids
        ]
        wait_until(lambda: grants() >= granted + 20, what="20 grants")
        router.kill()
        # The calls do not fail with AlreadyGranted.
        assert [call.result() for call in calls] == ["called"] * 20
        last = client.acquire(connection)
        # A stall can move the connection, and only a living owner recognises a repeated request.
        if last.owner_generation == first.owner_generation:
            assert is_granted(client, connection, cost=78)
            assert not is_granted(client, connection)


@pytest.mark.parametrize(
    "left", [0, 2], ids=["connected-node-survives", "connected-node-is-killed"]
)
def test_calls_without_a_majority_time_out_or_wait_for_a_new_one(
    cluster: Cluster, left: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    connection = Connection("test", "majority", rate_limit=RateLimit(100, 1))
    others = [node for node in cluster.nodes if node is not cluster.nodes[left]]
    with Turnstile(cluster.addresses) as client:
        client.acquire(connection, timeout=PATIENCE).done()

        @throttle("majority", rate=RateLimit(100, 1), client=client, on_throttled="throttled")
        def closed() -> str:
            return "ran"

        @throttle("majority-open", rate=RateLimit(100, 1), client=client, on_unreachable="open")
        def opened() -> str:
            return "ran"

        restore_answer_timeout(monkeypatch)
        for node in others:
            node.kill()
        calls: list[tuple[Callable[[], object], tuple[type[TurnstileError], ...]]] = [
            (lambda: client.acquire(connection, timeout=1.5), (DeadlineExceeded,)),
            # NotNow if the remaining node is the owner, because the wait has become too long.
            (lambda: client.acquire(connection, max_wait=0.5), (Unavailable, NotNow)),
            (lambda: client.try_acquire(connection), (Unavailable,)),
        ]
        for call, errors in calls:
            began = time.monotonic()
            with pytest.raises(errors):
                call()
            assert not IS_LONG or time.monotonic() - began < 3
        began = time.monotonic()
        assert (closed(), opened()) == ("throttled", "ran")
        assert not IS_LONG or time.monotonic() - began < 3

        served = threading.Event()
        waiter = threading.Thread(
            target=lambda: client.throttle(connection, served.set, timeout=2 * PATIENCE)
        )
        waiter.start()
        assert not served.wait(1)
        others[0].spawn()
        try:
            assert served.wait(PATIENCE)
        finally:
            waiter.join()
        wait_until(lambda: closed() == "ran", what="a successful try")


@pytest.mark.long
def test_no_call_is_lost_while_each_node_is_killed_in_turn(cluster: Cluster) -> None:
    connection = Connection("test", "rolling", rate_limit=RateLimit(20, 1))
    starts: list[float] = []
    with Turnstile(cluster.addresses) as client:
        is_over = threading.Event()

        def call() -> None:
            while not is_over.is_set():
                client.throttle(connection, lambda: starts.append(time.monotonic()))

        threads = [threading.Thread(target=call) for _ in range(50)]
        for thread in threads:
            thread.start()
        for node in cluster.nodes:
            time.sleep(3)
            node.kill()
            time.sleep(3)
            node.spawn()
            node.wait_until_serving()
        is_over.set()
        for thread in threads:
            thread.join(PATIENCE)
            assert not thread.is_alive()
    MEASUREMENTS.append(f"{len(starts)} calls while each node was killed in turn")
    assert all(later - earlier >= 1 for earlier, later in zip(starts, starts[20:], strict=False))


def test_the_binary_exists() -> None:
    assert Path(BINARY).is_file(), f"{BINARY} is missing: cargo build --locked --features cli"
