"""Temporal's activities do the same with Turnstile as without it.

Each scenario runs once against each side. The sides have workers in processes of their own.
"""

from __future__ import annotations

import asyncio
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from harness import IS_LONG, NodeProcess, environment, labels, until
from temporalio.client import Client, WorkflowFailureError, WorkflowHandle

from turnstile import Turnstile

from ..temporal_rig import run_cli
from .fetching import PAGES, PATIENCE
from .support import Call, Outcome, RecordingPlatform, assert_same, recording_platform
from .temporal_programs import ITEMS, REPEAT_AFTER, SLOTS, Account, Plan

LONG_PATIENCE = 5 * PATIENCE
"""For a whole scenario."""


@dataclass
class Side:
    """A task queue whose workers all run with Turnstile, or all without it."""

    temporal: str
    turnstile: Turnstile | None
    queue: str = field(default_factory=lambda: uuid.uuid4().hex)

    @contextmanager
    def worker(self, queue: str) -> Iterator[subprocess.Popen[str]]:
        nodes = self.turnstile.nodes if self.turnstile else ()
        program = f"{__package__}.temporal_programs"
        with subprocess.Popen(
            [sys.executable, "-m", program, self.temporal, queue, *nodes],
            cwd=Path(__file__).parents[2],
            env=environment(),
            stdout=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                yield process
            finally:
                process.kill()


@dataclass
class Run:
    """One scenario on one side."""

    side: Side
    client: Client
    platform: RecordingPlatform
    account: Account

    async def start(self, activity: str, **options: Any) -> WorkflowHandle[Any, Any]:
        return await self.client.start_workflow(
            "Sync",
            Plan(activity, self.account, **options),
            id=uuid.uuid4().hex,
            task_queue=self.side.queue,
            task_timeout=timedelta(seconds=REPEAT_AFTER * (5 if IS_LONG else 1)),
        )

    def at_call(self, number: int, action: Callable[[], object]) -> None:
        """Acts once, before the platform answers the call with this number."""
        once = threading.Lock()

        def answer(_call: Call) -> None:
            if len(self.platform.calls) >= number and once.acquire(blocking=False):
                action()

        self.platform.answer = answer

    def pause(self, seconds: float) -> None:
        if self.side.turnstile:
            self.side.turnstile.penalize(self.account.connection(), seconds)

    async def resume(self) -> None:
        if self.side.turnstile:
            await asyncio.to_thread(run_cli, self.side.turnstile.nodes[0], "resume", self._name)

    async def until_waiting(self) -> None:
        if self.side.turnstile:
            node = self.side.turnstile.nodes[0]
            await until(lambda: labels(node, self._name), LONG_PATIENCE)

    async def until_calls(self, count: int) -> None:
        await until(lambda: len(self.platform.calls) >= count, LONG_PATIENCE)

    @property
    def _name(self) -> str:
        return f"crm/{self.account.connection_name}"


Scenario = Callable[[Run], Awaitable[object]]


@pytest.fixture(scope="module")
def sides(temporal: str, shared_node: NodeProcess) -> Iterator[list[Side]]:
    with ExitStack() as stack:
        turnstile = stack.enter_context(Turnstile([shared_node.address]))
        sides = [Side(temporal, None), Side(temporal, turnstile)]
        workers = [stack.enter_context(side.worker(side.queue)) for side in sides]
        assert all("ready\n" in worker.stdout for worker in workers)
        yield sides
        for worker in workers:
            worker.terminate()
        assert [worker.wait(PATIENCE) for worker in workers] == [0, 0]


def run_on(sides: list[Side], scenario: Scenario) -> list[Outcome]:
    async def run(side: Side, platform: RecordingPlatform) -> Outcome:
        account = Account(platform.url, "acme", uuid.uuid4().hex)
        running = scenario(Run(side, await Client.connect(side.temporal), platform, account))
        return platform.outcome(await asyncio.wait_for(running, LONG_PATIENCE))

    def run_side(side: Side) -> Outcome:
        with recording_platform() as platform:
            return asyncio.run(run(side, platform))

    with ThreadPoolExecutor() as pool:
        return list(pool.map(run_side, sides))


def held_up_midway(activity: str) -> Scenario:
    """After the second call, the connection is paused until the activity waits."""

    async def scenario(run: Run) -> object:
        run.at_call(2, lambda: run.pause(3600))
        handle = await run.start(activity)
        await run.until_calls(2)
        await run.until_waiting()
        await run.resume()
        (result,) = await handle.result()
        return result

    return scenario


HELD_UP = {
    "paginate": 2 * PAGES,
    "paginate_in_thread": 2 * PAGES,
    "skip_failed_items": ITEMS,
    "read_in_parallel": ITEMS,
    "use_retrying_sdk": ITEMS,
}
"""Activities, and the lengths of their results."""


async def cancelled(run: Run) -> object:
    run.at_call(2, lambda: run.pause(3600))
    handle = await run.start("watch")
    await run.until_calls(2)
    await run.until_waiting()
    await handle.cancel()
    with pytest.raises(WorkflowFailureError) as raised:
        await handle.result()
    return type(raised.value.cause).__name__


async def deployed(run: Run) -> object:
    queue = uuid.uuid4().hex
    with run.side.worker(queue) as worker:

        def deploy() -> None:
            worker.terminate()
            assert "stopping\n" in worker.stdout
            run.pause(2)

        run.at_call(2, deploy)
        handle = await run.start("skip_failed_items", task_queue=queue)
        (result,) = await handle.result()
        assert await asyncio.to_thread(worker.wait, PATIENCE) == 0
    return result


async def killed(run: Run) -> object:
    queue = uuid.uuid4().hex
    with run.side.worker(queue) as worker:
        run.at_call(3, (lambda: run.pause(3600)) if run.side.turnstile else worker.kill)
        handle = await run.start("paginate", task_queue=queue, heartbeat_timeout=4)
        await run.until_calls(3)
        await run.until_waiting()
        # The server must have a heartbeat that was sent during the wait.
        times = set()
        while run.side.turnstile and len(times) < 4:
            (pending,) = (await handle.describe()).raw_description.pending_activities
            times.add(pending.last_heartbeat_time.ToNanoseconds())
            await asyncio.sleep(0.1)
    await run.resume()
    with run.side.worker(queue):
        (result,) = await handle.result()
    return result


@pytest.fixture(scope="module")
def outcomes(sides: list[Side]) -> Iterator[dict[str, Future[list[Outcome]]]]:
    """The scenarios that mostly wait. They run concurrently."""
    scenarios = {activity: held_up_midway(activity) for activity in HELD_UP}
    scenarios |= {it.__name__: it for it in (cancelled, deployed, killed)}
    with ThreadPoolExecutor(len(scenarios)) as pool:
        yield {name: pool.submit(run_on, sides, it) for name, it in scenarios.items()}


@pytest.mark.parametrize("activity", HELD_UP)
def test_a_wait_midway_loses_nothing(outcomes, activity: str) -> None:
    without, throttled = outcomes[activity].result()
    assert len(without.result) == HELD_UP[activity]
    assert_same(without, throttled)


def test_a_cancelled_activity_cleans_up(outcomes) -> None:
    without, throttled = outcomes["cancelled"].result()
    assert (without.result, without.calls[-1].path) == ("CancelledError", "/unsubscribe")
    assert_same(without, throttled, in_order=True)


def test_an_activity_finishes_during_the_grace_time_of_a_deploy(outcomes) -> None:
    without, throttled = outcomes["deployed"].result()
    assert without.result == [f"/items/{item}" for item in range(ITEMS)]
    assert_same(without, throttled, in_order=True)


def test_a_killed_worker_loses_no_page(outcomes) -> None:
    without, throttled = outcomes["killed"].result()
    assert len(without.result) == 2 * PAGES
    assert_same(without, throttled, reruns=True)


def test_a_fan_out_runs_although_no_slot_is_free_at_its_start(sides: list[Side]) -> None:
    shards = 1000 if IS_LONG else 60

    async def scenario(run: Run) -> object:
        release = threading.Event()
        run.account.calls_per_window = 50

        def answer(_call: Call) -> None:
            release.wait(LONG_PATIENCE)

        run.platform.answer = answer
        try:
            slow = await run.start("occupy_slot", count=SLOTS)
            await run.until_calls(SLOTS)
            fan_out = await run.start("read_shard", count=shards)
            async for event in fan_out.fetch_history_events(wait_new_event=True):
                if event.HasField("activity_task_scheduled_event_attributes"):
                    break
        finally:
            began = time.monotonic()
            release.set()
        await slow.result()
        result = await fan_out.result()
        # No window may have had more than its calls.
        windows = 5 * shards // run.account.calls_per_window
        assert run.side.turnstile is None or time.monotonic() - began >= (windows - 1) * 0.1
        return result

    without, throttled = run_on(sides, scenario)
    assert len(set(without.calls)) == 1 + 5 * shards
    assert_same(without, throttled)


def test_frequent_heartbeats_do_not_freeze_a_worker(sides: list[Side]) -> None:
    count = 100 if IS_LONG else 40

    async def scenario(run: Run) -> object:
        run.account.calls_per_window = 10
        return await (await run.start("report_progress", count=count)).result()

    without, throttled = run_on(sides, scenario)
    assert len(without.result) == count
    assert_same(without, throttled)
