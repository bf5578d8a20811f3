"""A task queue whose activities make throttled calls, and a record of what they do."""

from __future__ import annotations

import asyncio
import json
import subprocess
import urllib.request
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass, field, replace
from datetime import timedelta
from functools import partial
from typing import Any

import pytest
from harness import BINARY, PATIENCE, environment, until
from temporalio import activity, client, worker
from temporalio.client import Client
from temporalio.exceptions import ApplicationError

from turnstile import Connection, RateLimit, Turnstile
from turnstile.temporal import DEFERRED_ERROR_TYPE, TurnstilePlugin

from .temporal_workflows import RunAll, RunInChild, Work


@dataclass
class Rig:
    """One test's task queue and connections."""

    temporal: client.Client
    turnstile: Turnstile
    is_threaded: bool
    limit: RateLimit = field(default_factory=lambda: RateLimit(1, 0.1))
    queue: str = field(default_factory=lambda: uuid.uuid4().hex)
    on_start: Callable[[str, int], dict[str, Any] | None] = lambda _name, _attempt: None
    """Called in a thread when an attempt begins. It may return arguments for ``throttle``."""
    on_call: Callable[[str], object] = lambda _name: None
    cleans_up: bool = False
    """Whether an attempt that fails makes a last call on the connection ``idle``."""
    hides_policy: bool = False
    """Whether activities get no retry policy, as from a server before 1.28."""
    on_deferral: Callable[[], Awaitable[object]] | None = None
    """If set, it is awaited after each deferral, and the next attempt then follows immediately."""
    deferrals: int = 0
    attempts: list[tuple[str, activity.Info]] = field(default_factory=list)
    calls: list[str] = field(default_factory=list)
    errors: list[BaseException] = field(default_factory=list)
    heartbeats: list[tuple[Any, ...]] = field(default_factory=list)
    workflows: list[client.WorkflowHandle[Any, Any]] = field(default_factory=list)
    received: set[tuple[str, str, int]] = field(default_factory=set)
    """The workflow, the id and the attempt of each task that has reached a worker."""

    def connection(self, name: str = "busy") -> Connection:
        return Connection(self.queue, name, rate_limit=self.limit)

    def named(self, name: str, **options: Any) -> Work:
        """An activity that names the connection ``busy``."""
        return Work(name, named=self.connection(), **options)

    async def warm_up(self) -> None:
        """Runs an activity with a call. Before that, a worker has no client to ask for turns."""
        await (await self.start(Work("warm-up", ["warm-up"]))).result()
        self.attempts.clear()
        self.calls.clear()

    def pause(self, seconds: float = 600) -> None:
        self.turnstile.penalize(self.connection(), seconds)

    async def resume(self) -> None:
        await asyncio.to_thread(run_cli, self.turnstile.nodes[0], "resume", f"{self.queue}/busy")

    async def reset(self) -> None:
        """Makes the whole limit free again."""
        await asyncio.to_thread(run_cli, self.turnstile.nodes[0], "reset", f"{self.queue}/busy")

    def waiting(self) -> list[int]:
        """The niceness of each request in the queue of the connection ``busy``."""
        return waiting(self.turnstile.nodes[0], f"{self.queue}/busy")

    async def until_waiting(self, count: int) -> None:
        await until(lambda: len(self.waiting()) == count)

    def attempts_of(self, name: str) -> list[activity.Info]:
        return [info for other, info in self.attempts if other == name]

    async def start(
        self, *works: Work, workflow: str = "RunAll", **options: Any
    ) -> client.WorkflowHandle[Any, Any]:
        handle = await self.temporal.start_workflow(
            workflow, list(works), id=uuid.uuid4().hex, task_queue=self.queue, **options
        )
        self.workflows.append(handle)
        return handle

    @asynccontextmanager
    async def worker(
        self,
        plugin: TurnstilePlugin | None = None,
        work: Callable[..., Any] | None = None,
        threads: int = 100,
        **options: Any,
    ) -> AsyncIterator[worker.Worker]:
        """Runs a worker. ``work`` replaces the rig's own activity."""
        config = self.temporal.config()
        config["interceptors"] = [_Recorder(self)]
        with ThreadPoolExecutor(threads) as pool:
            async with worker.Worker(
                client.Client(**config),
                task_queue=self.queue,
                workflows=[RunAll, RunInChild],
                activities=[work or (self._work_in_thread if self.is_threaded else self._work)],
                activity_executor=pool,
                plugins=[plugin or TurnstilePlugin(heartbeat_interval=0.2)],
                # A workflow continues at another worker soon after its own has stopped.
                sticky_queue_schedule_to_start_timeout=timedelta(seconds=1),
                # The sandbox takes long to start. The other tests with Temporal use it.
                workflow_runner=worker.UnsandboxedWorkflowRunner(),
                # On a busy machine, the SDK would take a stall for a deadlock.
                debug_mode=True,
                **options,
            ) as running:
                yield running

    @activity.defn(name="work")
    async def _work(self, work: Work) -> None:
        async def call(name: str) -> None:
            self._call(name)

        throttle = self.turnstile.aio.throttle
        try:
            with self._attempt(work) as attempt:
                options = await asyncio.to_thread(self.on_start, work.name, attempt) or {}
                for name in work.connections:
                    await throttle(self.connection(name), partial(call, work.name), **options)
        except BaseException:
            if self.cleans_up:
                await throttle(self.connection("idle"), partial(call, "clean-up"))
            raise

    @activity.defn(name="work")
    def _work_in_thread(self, work: Work) -> None:
        throttle = self.turnstile.throttle
        try:
            with self._attempt(work) as attempt:
                options = self.on_start(work.name, attempt) or {}
                for name in work.connections:
                    throttle(self.connection(name), partial(self._call, work.name), **options)
        except BaseException:
            if self.cleans_up:
                throttle(self.connection("idle"), partial(self._call, "clean-up"))
            raise

    @contextmanager
    def _attempt(self, work: Work) -> Iterator[int]:
        info = activity.info()
        self.attempts.append((work.name, info))
        if work.details and info.attempt == 1:
            activity.heartbeat(*work.details)
        try:
            yield info.attempt
        except BaseException as error:
            self.errors.append(error)
            raise

    def _call(self, name: str) -> None:
        self.calls.append(name)
        self.on_call(name)


def with_rig(
    test: Callable[[Rig], Awaitable[None]], kinds: tuple[str, ...] = ("async",)
) -> Callable[..., None]:
    """Runs an async test with a rig, once for each kind of activity."""

    @pytest.mark.parametrize("kind", kinds)
    def run_test(temporal: str, client: Turnstile, kind: str) -> None:
        async def main() -> None:
            rig = Rig(await Client.connect(temporal), client, is_threaded=kind == "threaded")
            await asyncio.wait_for(test(rig), 3 * PATIENCE)

        asyncio.run(main())

    return run_test


with_both_kinds = partial(with_rig, kinds=("async", "threaded"))


async def until_pending(
    handle: client.WorkflowHandle[Any, Any], condition: Callable[[Any], bool]
) -> Any:
    """Waits until the server has activities, all of which meet a condition, and returns them."""
    while True:
        described = await handle.describe()
        assert described.close_time is None, "the workflow has ended"
        pending = described.raw_description.pending_activities
        if pending and all(map(condition, pending)):
            return pending
        await asyncio.sleep(0.1)


def is_deferred(pending: Any) -> bool:
    """Whether the last attempt of a pending activity has ended with a deferral."""
    return pending.last_failure.application_failure_info.type == DEFERRED_ERROR_TYPE


def run_cli(node: str, *arguments: str) -> str:
    """Runs a subcommand of the binary, and returns its output."""
    command = [BINARY, *arguments, "--node", node]
    return subprocess.check_output(command, text=True, env=environment(), timeout=PATIENCE)


def waiting(node: str, connection: str) -> list[int]:
    """The niceness of each request in the queue of ``PLATFORM/CONNECTION``."""
    url = f"http://{node}/v1/connections/{connection}/waiters?count=1000"
    with urllib.request.urlopen(url, timeout=PATIENCE) as response:
        return sorted(waiter["niceness"] for waiter in json.load(response)["waiters"])


class _Recorder(client.Interceptor, worker.Interceptor):
    """An interceptor of the client is the outermost, so it sees the heartbeats of the plugin."""

    def __init__(self, rig: Rig) -> None:
        self._rig = rig

    def intercept_activity(
        self, inner: worker.ActivityInboundInterceptor
    ) -> worker.ActivityInboundInterceptor:
        rig = self._rig
        hidden = {"retry_policy": None} if rig.hides_policy else {}

        class Outbound(worker.ActivityOutboundInterceptor):
            def info(self) -> activity.Info:
                return replace(super().info(), **hidden)

            def heartbeat(self, *details: Any) -> None:
                rig.heartbeats.append(details)
                super().heartbeat(*details)

        class Inbound(worker.ActivityInboundInterceptor):
            def init(self, outbound: worker.ActivityOutboundInterceptor) -> None:
                info = outbound.info()
                rig.received.add((info.workflow_id, info.activity_id, info.attempt))
                super().init(Outbound(outbound))

            async def execute_activity(self, call: worker.ExecuteActivityInput) -> Any:
                try:
                    return await super().execute_activity(call)
                except ApplicationError as error:
                    rig.deferrals += error.type == DEFERRED_ERROR_TYPE
                    if error.type != DEFERRED_ERROR_TYPE or rig.on_deferral is None:
                        raise
                    await rig.on_deferral()
                    soon = timedelta(milliseconds=1)
                    raise ApplicationError("", type=error.type, next_retry_delay=soon) from None

        return Inbound(inner)
