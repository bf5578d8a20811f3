"""Runs the workflows of all tests in a thread, so that a kill hits only activities."""

import asyncio
import threading
import uuid
from contextlib import contextmanager
from datetime import timedelta

from harness import PATIENCE
from temporalio import worker, workflow
from temporalio.client import Client
from temporalio.common import Priority, RetryPolicy
from tests.temporal_server import running_temporal


def _priority_of(job):
    niceness = job["steps"][-1]["connection"].get("niceness")
    return Priority(None if niceness is None else min(niceness + 1, 5))


@workflow.defn(sandboxed=False)
class RunJobs:
    @workflow.run
    async def run(self, jobs, settings):
        """Returns the ids of the jobs that have failed."""
        options = {
            "task_queue": settings["name"],
            "start_to_close_timeout": timedelta(seconds=settings["timeout"]),
            "heartbeat_timeout": timedelta(seconds=settings["heartbeatTimeout"]),
            "retry_policy": RetryPolicy(maximum_attempts=settings["attempts"]),
        }
        activities = [
            workflow.execute_activity("job", job, priority=_priority_of(job), **options)
            for job in jobs
        ]
        errors = await asyncio.gather(*activities, return_exceptions=True)
        return [job["id"] for job, error in zip(jobs, errors, strict=True) if error]


class Workflows:
    def __init__(self, address, loop):
        self.address, self._loop = address, loop
        self.client = self.call(Client.connect(address))

    def spawn(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop)

    def call(self, coroutine):
        return self.spawn(coroutine).result(PATIENCE)

    def start(self, jobs, settings):
        options = {"args": [jobs, settings], "id": uuid.uuid4().hex, "task_queue": "workflows"}
        return self.call(self.client.start_workflow("RunJobs", **options))


async def _start_worker(client):
    # On a busy machine, the SDK would otherwise take a stall for a deadlock.
    created = worker.Worker(client, task_queue="workflows", workflows=[RunJobs], debug_mode=True)
    return created, asyncio.create_task(created.run())


@contextmanager
def running_workflows():
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    with running_temporal() as address:
        workflows = Workflows(address, loop)
        running, _ = workflows.call(_start_worker(workflows.client))
        yield workflows
        workflows.call(running.shutdown())
