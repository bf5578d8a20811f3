"""How long an urgent call waits behind a backlog, with and without headroom.

`make bench PART=margins` runs this file.
"""

import asyncio
import random
import statistics
import time

import pytest
from harness import MEASUREMENTS, Cluster
from turnstile import AsyncTurnstile, Connection, Headroom, RateLimit

LIMITS = {
    "no headroom": RateLimit(50, 60),
    "a reserve of 5 and a pace": RateLimit(50, 60, headroom=Headroom(reserve=5, pace=True)),
}
CONNECTIONS = 20
SECONDS = 240
URGENT_EVERY_SECONDS = 20


async def urgent_waits(client, connection):
    """Returns the waits of urgent calls at random times, and the calls of the whole windows."""
    began_at, starts, chance = time.monotonic(), [], random.Random(connection.connection)

    async def call():
        starts.append(now := time.monotonic())
        await asyncio.sleep(0.05)
        return now

    async def backlog():
        while True:
            await client.throttle(connection, call, niceness=5)

    async def urgent(after):
        await asyncio.sleep(after + chance.uniform(0, URGENT_EVERY_SECONDS))
        asked_at = time.monotonic()
        return await client.throttle(connection, call) - asked_at

    callers = [asyncio.create_task(backlog()) for _ in range(16)]
    # A pace fills the window only by the end of the first minute.
    times = range(60, SECONDS, URGENT_EVERY_SECONDS)
    _, *waits = await asyncio.gather(asyncio.sleep(SECONDS), *map(urgent, times))
    for caller in callers:
        caller.cancel()
    await asyncio.wait(callers)
    return waits, sum(at < began_at + SECONDS for at in starts)


async def median_wait(client, name, limit):
    connections = [Connection("crm", f"{name} {it}", rate_limit=limit) for it in range(CONNECTIONS)]
    results = await asyncio.gather(*(urgent_waits(client, it) for it in connections))
    waits = [wait for own, _ in results for wait in own]
    per_minute = statistics.mean(calls for _, calls in results) * 60 / SECONDS
    MEASUREMENTS.append(
        f"{name}: {len(waits)} urgent calls waited a median of {statistics.median(waits):.3f} s, "
        f"and at most {max(waits):.3f} s; {per_minute:.1f} of 50 calls a minute were used"
    )
    return statistics.median(waits)


@pytest.mark.timed
def test_headroom_saves_an_urgent_call_half_a_window(tmp_path):
    async def run(nodes):
        async with AsyncTurnstile(nodes) as client:
            return await asyncio.gather(*(median_wait(client, *it) for it in LIMITS.items()))

    with Cluster.start(tmp_path) as cluster:
        without, with_headroom = asyncio.run(run(cluster.addresses))
    assert 20 < without < 40
    assert with_headroom < 1
