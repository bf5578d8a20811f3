"""The four job systems, as the sender of jobs and the operator see them."""

from __future__ import annotations

import asyncio
import json
import subprocess
import sys
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, AbstractContextManager, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import celery
from harness import ROOT
from scenario import BUSY, Customer, Job
from temporalio.api.enums.v1 import PendingActivityState, TaskQueueType
from temporalio.api.taskqueue.v1 import RateLimit
from temporalio.api.workflowservice.v1 import UpdateTaskQueueConfigRequest
from temporalio.client import Client
from temporalio.common import Priority
from tests.celery_support import running_redis
from tests.temporal_server import running_temporal

PROGRAMS = Path(__file__).resolve().with_name("workers")
MODES = ("integration", "plain", "framework")
WORKERS = 2


@dataclass(frozen=True)
class Options:
    """What a run does."""

    system: str
    mode: str
    jobs: int
    folder: Path
    """Where it leaves its logs."""
    slots: int = 50
    """How many jobs each worker runs at once."""
    pool: str = "threads"
    return_queue: str | None = None
    typescript: Path = ROOT / "clients/typescript"
    is_patient: bool = False
    """Whether the cut-off and the timeouts allow for a busy machine."""


class System(ABC):
    """Only the mode ``framework`` uses :meth:`limit`, :meth:`pause` and :meth:`resume`."""

    def __init__(self, options: Options) -> None:
        self.options = options

    @abstractmethod
    def server(self) -> AbstractContextManager[str]:
        """Runs the framework's server during a ``with`` block, which gets its address."""

    @abstractmethod
    def worker(self) -> list[str]:
        """The command of a worker."""

    @abstractmethod
    def connected(self, address: str) -> AbstractAsyncContextManager[None]:
        """Prepares all that the workers and the methods below need."""

    @abstractmethod
    async def send(self, jobs: Sequence[Job]) -> None:
        """Enqueues jobs of one kind."""

    @abstractmethod
    async def limit(self, customer: Customer) -> None: ...

    @abstractmethod
    async def pause(self, customer: Customer) -> None: ...

    @abstractmethod
    async def resume(self, customer: Customer) -> None: ...

    async def recover(self, pid: int, deliveries: Mapping[int, int]) -> int:
        """Retries the jobs that went to a stopped worker without arriving, and returns how many.

        ``deliveries`` has the number of arrivals of each job that has not ended.
        """
        return 0

    def queue(self, job: Job) -> str:
        """A framework limits whole queues, so it needs one for each busy customer."""
        has_own = self.options.mode == "framework" and job.kind != "idle"
        return job.customer.name if has_own else "jobs"


class Temporal(System):
    """A job is an activity. A workflow for each would measure the dev server instead."""

    JOBS_PER_WORKFLOW = 100

    def server(self) -> AbstractContextManager[str]:
        return running_temporal()

    @asynccontextmanager
    async def connected(self, address: str) -> AsyncIterator[None]:
        self._client = await Client.connect(address)
        self._workflow_of: dict[int, str] = {}
        yield

    async def send(self, jobs: Sequence[Job]) -> None:
        niceness = jobs[0].niceness
        # Only the priority ranks the workflow's own tasks.
        urgency: dict[str, Any] = {"priority": Priority(priority_key=min(niceness + 1, 5))}
        if self.options.mode == "integration":
            urgency["memo"] = {"niceness": niceness}
        # An overloaded server can lose a task, which only its timeout brings back.
        timeout = {"timeoutSeconds": 40 if self.options.is_patient else 600}
        for first in range(0, len(jobs), self.JOBS_PER_WORKFLOW):
            batch = jobs[first : first + self.JOBS_PER_WORKFLOW]
            messages = [job.message() | timeout | {"queue": self.queue(job)} for job in batch]
            workflow = await self._client.start_workflow(
                "runJobs", messages, id=f"from-{batch[0].id}", task_queue="jobs", **urgency
            )
            self._workflow_of |= {job.id: workflow.id for job in batch}

    async def recover(self, pid: int, deliveries: Mapping[int, int]) -> int:
        """Temporal can lose a task in a deploy, also without Turnstile. Its timeout would then
        decide the row. Heartbeats would find it too, but cost the dev server too much.
        """
        recovered = 0
        for workflow in {self._workflow_of[job] for job in deliveries if job in self._workflow_of}:
            description = await self._client.get_workflow_handle(workflow).describe()
            for task in description.raw_description.pending_activities:
                if (
                    task.state == PendingActivityState.PENDING_ACTIVITY_STATE_STARTED
                    and task.last_worker_identity.startswith(f"{pid}@")
                    and deliveries.get(int(task.activity_id), task.attempt) < task.attempt
                ):
                    handle = self._client.get_async_activity_handle(
                        workflow_id=workflow, run_id=None, activity_id=task.activity_id
                    )
                    await handle.fail(RuntimeError("the task has not reached its worker"))
                    recovered += 1
        return recovered

    async def limit(self, customer: Customer) -> None:
        await self._set_rate(customer, customer.jobs_per_second)

    async def pause(self, customer: Customer) -> None:
        await self._set_rate(customer, 0)

    async def resume(self, customer: Customer) -> None:
        await self.limit(customer)

    async def _set_rate(self, customer: Customer, per_second: float) -> None:
        rate = RateLimit(requests_per_second=per_second)
        request = UpdateTaskQueueConfigRequest(
            namespace="default",
            task_queue=customer.name,
            task_queue_type=TaskQueueType.TASK_QUEUE_TYPE_ACTIVITY,
            update_queue_rate_limit=UpdateTaskQueueConfigRequest.RateLimitUpdate(rate_limit=rate),
        )
        await self._client.workflow_service.update_task_queue_config(request, retry=True)


class TemporalPython(Temporal):
    def worker(self) -> list[str]:
        return [sys.executable, str(PROGRAMS / "temporal_worker.py")]


class TemporalTypeScript(Temporal):
    def worker(self) -> list[str]:
        return ["node", str(PROGRAMS / "temporal_worker.mjs")]

    @asynccontextmanager
    async def connected(self, address: str) -> AsyncIterator[None]:
        command = ["node", PROGRAMS / "temporal_bundle.mjs"]
        await asyncio.to_thread(subprocess.run, command, cwd=self.options.folder, check=True)
        async with super().connected(address):
            yield


class BullMq(System):
    def server(self) -> AbstractContextManager[str]:
        return running_redis(self.options.folder)

    def worker(self) -> list[str]:
        return ["node", str(PROGRAMS / "bullmq_worker.mjs")]

    @asynccontextmanager
    async def connected(self, address: str) -> AsyncIterator[None]:
        self._sender = await asyncio.create_subprocess_exec(
            "node",
            PROGRAMS / "bullmq_sender.mjs",
            cwd=self.options.folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self._turn = asyncio.Lock()
        try:
            await self._ask("jobs", "waitUntilReady")
            yield
        finally:
            self._sender.stdin.close()
            await self._sender.wait()

    async def send(self, jobs: Sequence[Job]) -> None:
        # The niceness is the priority, and BullMQ runs jobs with the priority 0 first.
        retries = {"attempts": 5, "backoff": {"type": "exponential", "delay": 1000}}
        for queue in dict.fromkeys(map(self.queue, jobs)):
            bulk = [
                {"name": "job", "data": job.message(), "opts": retries | {"priority": job.niceness}}
                for job in jobs
                if self.queue(job) == queue
            ]
            await self._ask(queue, "addBulk", bulk)

    async def limit(self, customer: Customer) -> None:
        if customer.kind == "places":
            await self._ask(customer.name, "setGlobalConcurrency", customer.count)
        else:
            milliseconds = round(1000 / customer.jobs_per_second)
            await self._ask(customer.name, "setGlobalRateLimit", 1, milliseconds)

    async def pause(self, customer: Customer) -> None:
        await self._ask(customer.name, "pause")

    async def resume(self, customer: Customer) -> None:
        await self._ask(customer.name, "resume")

    async def _ask(self, queue: str, method: str, *arguments: object) -> None:
        async with self._turn:
            self._sender.stdin.write(json.dumps([queue, method, *arguments]).encode() + b"\n")
            if not await self._sender.stdout.readline():
                raise RuntimeError(f"BullMQ's sender has exited in {method}")


class Celery(System):
    """Urgent tasks have a queue of their own in all modes, since a queue is first in, first out."""

    def server(self) -> AbstractContextManager[str]:
        return running_redis(self.options.folder)

    def worker(self) -> list[str]:
        options = self.options
        queues = [it.name for it in BUSY] if options.mode == "framework" else ["jobs"]
        queues += filter(None, ["urgent", options.return_queue])
        command = [sys.executable, "-m", "celery", "--app", "celery_worker", "worker"]
        command += ["--pool", options.pool, "--concurrency", str(options.slots)]
        return [*command, "--queues", ",".join(queues), "--without-gossip", "--without-mingle"]

    @asynccontextmanager
    async def connected(self, address: str) -> AsyncIterator[None]:
        with celery.Celery(broker=address, set_as_current=False) as self._app:
            yield

    def queue(self, job: Job) -> str:
        return super().queue(job) if job.kind == "backlog" else "urgent"

    async def send(self, jobs: Sequence[Job]) -> None:
        await asyncio.to_thread(self._send, jobs)

    def _send(self, jobs: Sequence[Job]) -> None:
        for job in jobs:
            queue = self.queue(job)
            # Celery limits a type of task, so a customer's queue has a type of the same name.
            task = queue if queue == job.customer.name else "job"
            headers = {"turnstile_niceness": job.niceness}
            self._app.send_task(task, [job.message()], queue=queue, headers=headers)

    async def limit(self, customer: Customer) -> None:
        rate = f"{customer.jobs_per_second / WORKERS}/s"
        await asyncio.to_thread(self._app.control.rate_limit, customer.name, rate)

    async def pause(self, customer: Customer) -> None:
        await asyncio.to_thread(self._app.control.cancel_consumer, customer.name)

    async def resume(self, customer: Customer) -> None:
        await asyncio.to_thread(self._app.control.add_consumer, customer.name)


SYSTEMS: dict[str, type[System]] = {
    "temporal-typescript": TemporalTypeScript,
    "temporal-python": TemporalPython,
    "bullmq": BullMq,
    "celery": Celery,
}
