"""A worker process of Temporal in Python, which stops gracefully on SIGTERM."""

import asyncio
import os
import signal
from datetime import timedelta
from typing import Any

from job import MODE, SETTINGS, Message, Refused, connection_of, record, run_job_async
from temporalio import activity, client, worker
from temporalio.exceptions import ApplicationError, ApplicationErrorCategory
from turnstile import AsyncTurnstile
from turnstile.temporal import TurnstilePlugin

from workflows import RunJobs

turnstile = None if MODE == "framework" else AsyncTurnstile()


@activity.defn
async def job(message: Message) -> None:
    try:
        await run_job_async(turnstile, message)
    except Refused as refused:
        raise ApplicationError(
            "the platform has answered 429",
            next_retry_delay=timedelta(seconds=refused.retry_after_seconds),
            category=ApplicationErrorCategory.BENIGN,
        ) from None


class CountDeliveries(client.Interceptor, worker.Interceptor):
    """A client's interceptors go first, so this one also sees the attempts that the integration
    ends before the job's code.
    """

    def intercept_activity(
        self, inner: worker.ActivityInboundInterceptor
    ) -> worker.ActivityInboundInterceptor:
        return _Counting(inner)


class _Counting(worker.ActivityInboundInterceptor):
    async def execute_activity(self, attempt: worker.ExecuteActivityInput) -> Any:
        record("delivered", attempt.args[0]["id"])
        return await super().execute_activity(attempt)


async def main() -> None:
    temporal = await client.Client.connect(SETTINGS["server"], interceptors=[CountDeliveries()])
    queues = {"jobs": SETTINGS["slots"]}
    queues |= {name: queue["slots"] for name, queue in SETTINGS["customerQueues"].items()}
    plugin = TurnstilePlugin(connection_of=lambda args, _: connection_of(*args))
    workers = [
        worker.Worker(
            temporal,
            task_queue=name,
            workflows=[RunJobs] if name == "jobs" else [],
            activities=[job],
            max_concurrent_activities=slots,
            graceful_shutdown_timeout=timedelta(seconds=SETTINGS["graceSeconds"]),
            plugins=[plugin] if MODE == "integration" else [],
        )
        for name, slots in queues.items()
    ]
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)

    async def stop() -> None:
        record("ready", os.getpid())
        await stopped.wait()
        await asyncio.gather(*(each.shutdown() for each in workers))

    await asyncio.gather(*(each.run() for each in workers), stop())


if __name__ == "__main__":
    asyncio.run(main())
