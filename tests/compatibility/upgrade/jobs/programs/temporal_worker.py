"""A worker of Temporal. An activity's result is the heartbeat details that it has begun with."""

import asyncio
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

from call import SETTINGS, call
from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.worker import Worker
from turnstile.temporal import TurnstilePlugin

# Temporal would store the paths of this machine with each deferral.
sys.tracebacklimit = 0


@activity.defn
def work(name: str) -> str | None:
    info = activity.info()
    if info.attempt == 1:
        activity.heartbeat(f"saved by {name}")
    call(name)
    return next(iter(info.heartbeat_details), None)


@workflow.defn(name="job", sandboxed=False)
class Job:
    @workflow.run
    async def run(self, name: str) -> str | None:
        day = timedelta(days=1)
        return await workflow.execute_activity(
            work, name, start_to_close_timeout=day, heartbeat_timeout=day
        )


async def main() -> None:
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    async with Worker(
        await Client.connect(SETTINGS["server"]),
        task_queue=SETTINGS["system"],
        workflows=[Job],
        activities=[work],
        activity_executor=ThreadPoolExecutor(1100),
        plugins=[TurnstilePlugin(defer_after=SETTINGS["deferAfter"])],
        # The next worker would otherwise wait for the timeout of this worker's sticky queue.
        max_cached_workflows=0,
    ):
        await stopped.wait()


asyncio.run(main())
