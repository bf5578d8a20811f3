"""The workflows and activities of a connector service, and its worker.

The arguments are the address of Temporal, the task queue, and optionally that of a node. Without a
node the worker has no plugin, and ``throttle`` just calls its function.
"""

from __future__ import annotations

import asyncio
import signal
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import Any

from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.common import RetryPolicy
from temporalio.exceptions import ApplicationError
from temporalio.worker import UnsandboxedWorkflowRunner, Worker

from turnstile import Connection, RateLimit, Turnstile
from turnstile.temporal import TurnstilePlugin

from .fetching import PAGES, fetch

SLOTS = 24
ITEMS = 6

REPEAT_AFTER = 20
"""An overloaded server can lose a task on the way to a worker. It repeats it after this timeout."""


@dataclass
class Account:
    """A customer's account at the platform."""

    url: str
    key: str
    connection_name: str
    calls_per_window: int = 2

    def connection(self, suffix: str = "") -> Connection:
        limit = RateLimit(self.calls_per_window, 0.1)
        return Connection("crm", self.connection_name + suffix, rate_limit=limit)

    def get(self, path: str) -> Any:
        return fetch(self.url + path, self.key)

    async def get_async(self, path: str) -> Any:
        return await asyncio.to_thread(self.get, path)

    def store(self, value: object) -> None:
        fetch(f"{self.url}/store", body=value)


@dataclass
class Plan:
    """The activities of one workflow. Times are in seconds."""

    activity: str
    account: Account
    count: int = 1
    heartbeat_timeout: float = REPEAT_AFTER
    task_queue: str | None = None


@workflow.defn
class Sync:
    @workflow.run
    async def run(self, plan: Plan) -> list[Any]:
        start = partial(
            workflow.execute_activity,
            plan.activity,
            task_queue=plan.task_queue,
            start_to_close_timeout=timedelta(days=1),
            heartbeat_timeout=timedelta(seconds=plan.heartbeat_timeout),
            retry_policy=RetryPolicy(timedelta(milliseconds=100)),
            cancellation_type=workflow.ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
        )
        shards = range(plan.count)
        return await asyncio.gather(*(start(args=[plan.account, shard]) for shard in shards))


def checkpoint(initial: dict[str, Any]) -> dict[str, Any]:
    details = activity.info().heartbeat_details
    return details[0] if details else initial


class Connectors:
    def __init__(self, turnstile: Turnstile | None) -> None:
        self.throttle = turnstile.throttle if turnstile else _just_call
        self.throttle_async = turnstile.aio.throttle if turnstile else _just_call

    async def get(self, account: Account, path: str, **options: Any) -> Any:
        call = partial(account.get_async, path)
        return await self.throttle_async(account.connection(), call, **options)

    @activity.defn
    async def paginate(self, account: Account, _shard: int) -> list[str]:
        progress = checkpoint({"page": 0, "items": []})
        while progress["page"] < PAGES:
            progress["page"] += 1
            page = await self.get(account, f"/pages/{progress['page']}")
            await asyncio.to_thread(account.store, page["items"])
            progress["items"] += page["items"]
            activity.heartbeat(progress)
            # The SDK reads the details when the activity next yields.
            await asyncio.sleep(0)
        return progress["items"]

    @activity.defn
    def paginate_in_thread(self, account: Account, _shard: int) -> list[str]:
        progress = checkpoint({"page": 0, "items": []})
        while progress["page"] < PAGES:
            progress["page"] += 1
            call = partial(account.get, f"/pages/{progress['page']}")
            page = self.throttle(account.connection(), call)
            account.store(page["items"])
            progress["items"] += page["items"]
            activity.heartbeat(progress)
        return progress["items"]

    @activity.defn
    async def skip_failed_items(self, account: Account, _shard: int) -> list[str]:
        progress = checkpoint({"next": 0, "read": []})
        for item in range(progress["next"], ITEMS):
            with suppress(Exception):
                progress["read"].append((await self.get(account, f"/items/{item}"))["path"])
            activity.heartbeat({"next": item + 1, "read": list(progress["read"])})
        return progress["read"]

    @activity.defn
    async def read_in_parallel(self, account: Account, shard: int) -> list[Any]:
        await self.get(account, "/index")
        await self.get(account, "/schema")
        reads = (self.get(account, f"/items/{shard}-{item}") for item in range(ITEMS))
        results = await asyncio.gather(*reads, return_exceptions=True)
        return [None if isinstance(result, Exception) else result for result in results]

    @activity.defn
    def use_retrying_sdk(self, account: Account, _shard: int) -> list[Any]:
        def request(path: str) -> Any:
            for _ in range(3):
                with suppress(Exception):
                    return self.throttle(account.connection(), partial(account.get, path))
                time.sleep(0.01)
            raise ApplicationError("the SDK has given up", non_retryable=True)

        return [request(f"/items/{item}") for item in range(ITEMS)]

    @activity.defn
    async def watch(self, account: Account, _shard: int) -> None:
        async def listen() -> None:
            while True:
                activity.heartbeat()
                await asyncio.sleep(0.05)

        try:
            await self.get(account, "/login")
            await self.get(account, "/subscribe")
            await self.throttle_async(account.connection(), listen)
        finally:
            leave = partial(account.get_async, "/unsubscribe")
            await self.throttle_async(account.connection("-admin"), leave)

    @activity.defn
    async def occupy_slot(self, account: Account, _shard: int) -> None:
        await account.get_async("/slow")

    @activity.defn
    async def read_shard(self, account: Account, shard: int) -> list[str]:
        reads = (self.get(account, f"/items/{shard}-{item}") for item in range(5))
        return [item["path"] for item in await asyncio.gather(*reads)]

    @activity.defn
    async def report_progress(self, account: Account, shard: int) -> str:
        for row in range(50):
            activity.heartbeat(row)
            await asyncio.sleep(0.001)
        return (await self.get(account, f"/items/{shard}"))["path"]


def _just_call(_connection: Connection, function: Callable[[], Any]) -> Any:
    return function()


async def serve(temporal: str, queue: str, node: str | None = None) -> None:
    """Runs a worker until SIGTERM, and prints when it is ready and when it stops."""
    loop, terminated = asyncio.get_running_loop(), asyncio.Event()
    loop.add_signal_handler(signal.SIGTERM, terminated.set)
    loop.set_default_executor(ThreadPoolExecutor(2 * SLOTS))
    connectors = Connectors(Turnstile([node]) if node else None)
    names = [name for name in vars(Connectors) if name != "get" and not name.startswith("_")]
    plugin = TurnstilePlugin(
        connection_of=lambda args, _info: args[0].connection(), heartbeat_interval=0.2
    )
    async with Worker(
        await Client.connect(temporal),
        task_queue=queue,
        workflows=[Sync],
        activities=[getattr(connectors, name) for name in names],
        activity_executor=ThreadPoolExecutor(SLOTS),
        max_concurrent_activities=SLOTS,
        max_heartbeat_throttle_interval=timedelta(seconds=0.2),
        graceful_shutdown_timeout=timedelta(hours=1),
        plugins=[plugin] if node else [],
        workflow_runner=UnsandboxedWorkflowRunner(),
        # On a busy machine, the SDK would take the start of many activities for a deadlock.
        debug_mode=True,
    ):
        print("ready", flush=True)
        await terminated.wait()
        loop.call_soon(partial(print, "stopping", flush=True))


if __name__ == "__main__":
    asyncio.run(serve(*sys.argv[1:]))
