"""Keeps calls waiting, and prints a line for each call that has run. An error ends the program.

python worker.py NODES CALLERS CONNECTION…

Each CONNECTION is JSON. `worker.mjs` is the same program in JavaScript.
"""

import asyncio
import json
import sys
import time
from typing import Any

from turnstile import AsyncTurnstile


async def keep_calling(client: AsyncTurnstile, connection: Any) -> None:
    async def call() -> None:
        start = time.time()
        await asyncio.sleep(0.1)
        print(connection["connection"], start, time.time(), flush=True)

    while True:
        await client.throttle(connection, call)


async def main(nodes: str, callers: str, *connections: str) -> None:
    async with AsyncTurnstile(nodes.split(",")) as client:
        each = connections * int(callers)
        await asyncio.gather(*(keep_calling(client, json.loads(it)) for it in each))


asyncio.run(main(*sys.argv[1:]))
