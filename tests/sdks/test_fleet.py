"""Many clients of one platform through three nodes, while the owner of its limit is killed."""

from __future__ import annotations

import asyncio
import ssl
import statistics
import time
from collections.abc import Sequence

from harness import IS_LONG, Cluster, NodeProcess
from openai import AsyncOpenAI, DefaultAsyncHttpxClient

from emulator import EmulatorProcess
from gateway import Gateway

SECONDS = 60 if IS_LONG else 20
COUNT, WINDOW = 50, 5.0
TOKENS_OF_ONE = 100
TOKENS = 60 * TOKENS_OF_ONE
LIMITS = {
    "tokens": "openai",
    "rateLimits": [
        {"requestCount": COUNT, "windowSeconds": WINDOW},
        {"requestCount": TOKENS, "windowSeconds": WINDOW, "dimension": "tokens"},
    ],
}


def most_in_a_window(times: Sequence[float]) -> int:
    """The highest number of calls in any window."""
    return max(sum(begin <= at < begin + WINDOW for at in times) for begin in times)


async def restart(node: NodeProcess) -> None:
    await asyncio.to_thread(node.kill)
    await asyncio.sleep(2)
    node.spawn()
    await asyncio.to_thread(node.wait_until_serving)


def test_a_fleet_uses_the_limit_and_is_never_refused(cluster: Cluster) -> None:
    # The threads of Python see a call up to 0.1 s late on a busy machine.
    emulator = EmulatorProcess(COUNT, WINDOW - 0.1)
    Gateway(cluster.addresses[0]).register("fleet", emulator, **LIMITS)
    owner = cluster.node_at(cluster.owner("fleet", "fleet"))
    others = [address for address in cluster.addresses if address != owner.address]
    waits: dict[int, list[float]] = {0: [], 9: []}
    last_call = time.monotonic()
    # By default each client loads all root certificates, which blocks the event loop for 70 ms.
    tls = ssl.create_default_context()

    def connect(number: int) -> tuple[AsyncOpenAI, int]:
        # One client in ten is urgent, and has little to do.
        niceness = 0 if number % 10 == 0 else 9
        base = f"{Gateway(others[number % 2]).url('fleet')}~{niceness}/v1"
        http = DefaultAsyncHttpxClient(verify=tls)
        return AsyncOpenAI(base_url=base, api_key="a", max_retries=0, http_client=http), niceness

    async def call_until(ends_at: float, client: AsyncOpenAI, niceness: int) -> None:
        nonlocal last_call
        async with client:
            while time.monotonic() < ends_at:
                began = time.monotonic()
                await client.chat.completions.create(
                    model="gpt-x",
                    max_tokens=TOKENS_OF_ONE,
                    messages=[{"role": "user", "content": "hi"}],
                )
                last_call = time.monotonic()
                waits[niceness].append(last_call - began)
                await asyncio.sleep(5 if niceness == 0 else 0)

    async def window_is_used() -> None:
        # The slots that an owner hands out at the moment of its death are lost for a window.
        while True:
            left = last_call + WINDOW / 2 - time.monotonic()
            if left <= 0:
                return
            await asyncio.sleep(left)

    async def run() -> None:
        fleet = [connect(number) for number in range(200)]
        ends_at = time.monotonic() + SECONDS
        clients = [asyncio.create_task(call_until(ends_at, *member)) for member in fleet]
        for _ in range(2):
            await asyncio.sleep(SECONDS / 4)
            await window_is_used()
            await restart(owner)
        await asyncio.gather(*clients)

    asyncio.run(run())
    refused, times = emulator.stop()
    assert refused == 0
    assert most_in_a_window(times) * TOKENS_OF_ONE <= TOKENS
    used = sum(at < times[0] + SECONDS for at in times) / (COUNT * SECONDS / WINDOW)
    assert used >= 0.95
    # The slots of a window come back together, so urgent calls wait for up to a window, too.
    assert statistics.median(waits[0]) < statistics.median(waits[9]) / 3
