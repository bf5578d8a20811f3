"""A worker process with an embedded node. It runs until its input ends.

Arguments: the addresses of Temporal, of the platform and of its own node, then those of all nodes.
"""

from __future__ import annotations

import asyncio
import os
import signal
import sys
import time

import httpx
from temporalio import activity
from temporalio.client import Client
from temporalio.worker import Worker

from turnstile import Connection, RateLimit, Turnstile
from turnstile.temporal import TurnstilePlugin

from .temporal_workflows import RunAll, Work


async def serve(temporal: str, platform: str, turnstile: Turnstile) -> None:
    """Prints its node's address when it is ready, and the time, name and status of each call."""
    limit = RateLimit(10, float(os.environ["WINDOW"]))
    http = httpx.AsyncClient(
        base_url=f"http://{platform}/crm", trust_env=False, verify=False, timeout=60
    )

    def connection_of(work: Work) -> Connection:
        (name,) = work.connections
        return Connection("crm", name, rate_limit=limit)

    @activity.defn(name="work")
    async def work(work: Work) -> None:
        connection = connection_of(work)
        response = await turnstile.aio.throttle(connection, lambda: http.get(connection.connection))
        print("call", time.monotonic(), work.name, response.status_code, flush=True)

    worker = Worker(
        await Client.connect(temporal),
        task_queue=os.environ["TASK_QUEUE"],
        workflows=[RunAll],
        activities=[work],
        max_concurrent_activities=int(os.environ["SLOTS"]),
        plugins=[TurnstilePlugin(connection_of=lambda args, _info: connection_of(args[0]))],
        # On a busy machine, the SDK would take the start of many activities for a deadlock.
        debug_mode=True,
    )
    node = turnstile._handle._own_node
    assert node is not None
    async with http, worker:
        print("ready", node.address(), flush=True)
        await asyncio.to_thread(sys.stdin.read)
        # A handover would only cost time, because the whole cluster ends.
        os.kill(node.pid, signal.SIGKILL)
        os._exit(0)


if __name__ == "__main__":
    temporal, platform, own, *peers = sys.argv[1:]
    with Turnstile.embedded(
        peers, peer_listen=own, expect=len(peers), cold_start_hold="0s", log="error"
    ) as turnstile:
        asyncio.run(serve(temporal, platform, turnstile))
