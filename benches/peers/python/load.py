"""Callers in one thread, each with one call after the other on the same key.

    python3 load.py LIBRARY CALLERS SECONDS LIMIT ADDRESS

Prints `ready` after a second, and then how many calls it has made, and their median in ms.
"""

import asyncio
import statistics
import sys
import time
from collections.abc import Awaitable, Callable

import limits
import limits.aio.storage
import limits.aio.strategies
import limits.storage
import limits.strategies
from turnstile import AsyncTurnstile, Connection, RateLimit, Turnstile

WARM_UP_SECONDS = 1

# These make one call, and return whether it was allowed.
Call = Callable[[], bool]
AsyncCall = Callable[[], Awaitable[bool]]


def blocking_limits(address: str, limit: int) -> Call:
    storage = limits.storage.RedisStorage(f"redis://{address}")
    limiter = limits.strategies.MovingWindowRateLimiter(storage)
    item = limits.RateLimitItemPerSecond(limit)
    return lambda: limiter.hit(item, "one")


def async_limits(address: str, limit: int) -> AsyncCall:
    # With hiredis, this implementation is faster than coredis, which is the default.
    storage = limits.aio.storage.RedisStorage(f"async+redis://{address}", implementation="redispy")
    limiter = limits.aio.strategies.MovingWindowRateLimiter(storage)
    item = limits.RateLimitItemPerSecond(limit)
    return lambda: limiter.hit(item, "one")


def connection_with(limit: int) -> Connection:
    return Connection("bench", "one", rate_limit=RateLimit(request_count=limit, window_seconds=1))


def blocking_turnstile(address: str, limit: int) -> Call:
    client, connection = Turnstile([address]), connection_with(limit)
    return lambda: client.throttle(connection, lambda: True)


def async_turnstile(address: str, limit: int) -> AsyncCall:
    async def allowed() -> bool:
        return True

    client, connection = AsyncTurnstile([address]), connection_with(limit)
    return lambda: client.throttle(connection, allowed)


BLOCKING = {"limits": blocking_limits, "turnstile": blocking_turnstile}
ASYNC = {"limits.aio": async_limits, "turnstile.aio": async_turnstile}
DENIED = "a call was denied although its limit has room"


def run_thread(call: Call, seconds: int) -> list[float]:
    """Makes calls for some seconds, and returns how many seconds each took."""
    waits, end = [], time.perf_counter() + seconds
    while (asked := time.perf_counter()) < end:
        if not call():
            raise RuntimeError(DENIED)
        waits.append(time.perf_counter() - asked)
    return waits


async def run_tasks(call: AsyncCall, tasks: int, seconds: int) -> list[float]:
    """Has each task make calls for some seconds, and returns how many seconds each call took."""
    waits, end = [], time.perf_counter() + seconds

    async def caller() -> None:
        while (asked := time.perf_counter()) < end:
            if not await call():
                raise RuntimeError(DENIED)
            waits.append(time.perf_counter() - asked)

    await asyncio.gather(*(caller() for _ in range(tasks)))
    return waits


def report(waits: list[float]) -> None:
    print(len(waits), statistics.median(waits) * 1000, flush=True)


def main() -> None:
    library, address = sys.argv[1], sys.argv[5]
    callers, seconds, limit = map(int, sys.argv[2:5])

    async def measure_tasks() -> None:
        call = ASYNC[library](address, limit)
        await run_tasks(call, callers, WARM_UP_SECONDS)
        print("ready", flush=True)
        report(await run_tasks(call, callers, seconds))

    if library in ASYNC:
        asyncio.run(measure_tasks())
    elif callers == 1:
        call = BLOCKING[library](address, limit)
        run_thread(call, WARM_UP_SECONDS)
        print("ready", flush=True)
        report(run_thread(call, seconds))
    else:
        sys.exit(f"{library} blocks, so one thread has one caller, not {callers}")


if __name__ == "__main__":
    main()
