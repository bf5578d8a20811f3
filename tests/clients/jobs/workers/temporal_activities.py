"""A worker for the activities of Temporal. The test itself runs the workflows."""

import asyncio
import os
import signal
from contextlib import nullcontext
from datetime import timedelta
from functools import partial

from steps import SETTINGS, record, running
from temporalio import activity, client, worker
from turnstile import AsyncTurnstile
from turnstile.temporal import TurnstilePlugin

turnstile, lock = AsyncTurnstile(), asyncio.Semaphore(SETTINGS["pool"])


async def call(job, index, seconds):
    record("call", job, index)
    await asyncio.sleep(seconds)


async def send_heartbeats():
    """A program with a heartbeat timeout needs them, for its lock and for plain ``throttle``."""
    while SETTINGS["heartbeatTimeout"]:
        await asyncio.sleep(1)
        activity.heartbeat()


@activity.defn
async def job(message):
    heartbeats = asyncio.create_task(send_heartbeats())
    try:
        with running(message["id"]):
            for index, step in enumerate(message["steps"]):
                async with lock if step["locks"] else nullcontext():
                    record("ask", message["id"], index)
                    work = partial(call, message["id"], index, step["seconds"])
                    await turnstile.throttle(step["connection"], work)
    finally:
        heartbeats.cancel()


class Deliveries(client.Interceptor, worker.Interceptor):
    """A client's interceptors go first, so this one sees the attempts that make way."""

    def intercept_activity(self, inner):
        return Delivery(inner)


class Delivery(worker.ActivityInboundInterceptor):
    async def execute_activity(self, attempt):
        record("delivered", attempt.args[0]["id"])
        return await super().execute_activity(attempt)


async def main():
    own = worker.Worker(
        await client.Client.connect(SETTINGS["server"], interceptors=[Deliveries()]),
        task_queue=SETTINGS["name"],
        activities=[job],
        max_concurrent_activities=SETTINGS["slots"],
        graceful_shutdown_timeout=timedelta(minutes=1),
        plugins=[] if SETTINGS["isPlain"] else [TurnstilePlugin()],
    )
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    async with own:
        record("ready", os.getpid())
        await stopped.wait()


asyncio.run(main())
