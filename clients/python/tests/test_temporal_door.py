"""Which activities make way, and what that leaves unchanged.

The tests mostly wait for Temporal's timers, so they run concurrently, each with its own worker.
"""

from __future__ import annotations

import asyncio
import logging
import threading
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any
from unittest import mock

import pytest
from harness import PATIENCE, NodeProcess, until
from temporalio import activity
from temporalio.client import Client, WorkflowFailureError, WorkflowHandle
from temporalio.worker import WorkerTuner

from turnstile import DeadlineExceeded, RateLimit, Turnstile
from turnstile.temporal import TurnstilePlugin

from .lost_tasks import despite_lost_tasks
from .patience import lengthen_timeouts
from .temporal_rig import Rig, is_deferred, until_pending, with_both_kinds
from .temporal_workflows import Work

Scenario = Callable[..., Awaitable[None]]

HOUR = 3600

AT_ONCE = 10
"""An overloaded server loses tasks, and repeats them only after their timeout."""


def concurrent(scenario: Scenario, kinds: tuple[str, ...] = ("async", "threaded")) -> Any:
    """Makes a test of a scenario. Its arguments are a rig and the parameter ``case``, if any."""

    @pytest.mark.parametrize("kind", kinds)
    def test(
        outcomes: dict[str, asyncio.Task[None]], request: pytest.FixtureRequest, kind: str
    ) -> None:
        outcomes[request.node.name].result()

    test.scenario = scenario
    return test


def cases(**values: object) -> Callable[[Any], Any]:
    """Repeats a concurrent test for each value, which its scenario gets after the rig."""

    def repeat(test: Any) -> Any:
        test = pytest.mark.parametrize("case", values.values(), ids=list(values))(test)
        return pytest.mark.usefixtures("case")(test)

    return repeat


@pytest.fixture(scope="module")
def outcomes(
    request: pytest.FixtureRequest, temporal: str, shared_node: NodeProcess
) -> dict[str, asyncio.Task[None]]:
    """The results of the selected tests."""

    items = [it for it in request.session.items if it.path == request.path]
    items = [it for it in items if hasattr(it.function, "scenario")]

    async def main(client: Turnstile) -> dict[str, asyncio.Task[None]]:
        # Activities and conditions block threads of this pool.
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(100))
        server, turn = await Client.connect(temporal), asyncio.Semaphore(AT_ONCE)

        async def run(scenario: Scenario, kind: str, **case: object) -> None:
            new_rig = partial(Rig, server, client, is_threaded=kind == "threaded")
            async with turn:
                await despite_lost_tasks(new_rig, lambda rig: scenario(rig, *case.values()))

        tasks = {
            it.name: asyncio.create_task(run(it.function.scenario, **it.callspec.params))
            for it in items
        }
        await asyncio.wait(tasks.values())
        return tasks

    with pytest.MonkeyPatch.context() as patch, Turnstile([shared_node.address]) as client:
        lengthen_timeouts(patch)
        return asyncio.run(main(client))


async def finish(handle: WorkflowHandle[Any, Any]) -> None:
    await asyncio.wait_for(handle.result(), PATIENCE)


@partial(concurrent, kinds=("async",))
async def test_the_heartbeats_of_a_wait_reach_the_server_at_the_rate_of_the_sdk(rig: Rig) -> None:
    rig.pause()
    async with rig.worker(TurnstilePlugin()):
        handle = await rig.start(Work("waits", details=["page 7"], heartbeat_timeout=300))
        (first,) = await until_pending(handle, lambda it: it.HasField("last_heartbeat_time"))
        await until(lambda: len(rig.heartbeats) >= 3)
        (last,) = await until_pending(handle, bool)
    seconds = last.last_heartbeat_time.seconds - first.last_heartbeat_time.seconds
    # Only a stall lets a minute pass.
    assert seconds == 0 or seconds >= 59


@cases(
    slots={"max_concurrent_activities": 2},
    tuner={"tuner": WorkerTuner.create_fixed(activity_slots=2)},
    threads={"threads": 2},
)
@concurrent
async def test_a_backlog_makes_way_before_its_code(rig: Rig, options: dict[str, Any]) -> None:
    rig.pause()
    async with rig.worker(TurnstilePlugin(defer_after=2), **options):
        await rig.warm_up()
        await until_pending(await rig.start(*[rig.named("garbage")] * 4), is_deferred)
        await finish(await rig.start(Work("idle", ["idle"])))
    assert [name for name, _ in rig.attempts] == ["idle"]


@cases(
    default=({}, {"max_concurrent_activities": 6}, 3),
    bounded=({"max_waiting_activities": 2}, {}, 2),
    tuner=({}, {"tuner": WorkerTuner.create_fixed(activity_slots=4)}, 2),
    threads=({}, {"threads": 4}, 2),
)
@partial(concurrent, kinds=("threaded",))
async def test_waiting_activities_take_only_their_share(rig: Rig, case: Any) -> None:
    plugin_options, worker_options, share = case
    rig.pause()
    async with rig.worker(TurnstilePlugin(defer_after=HOUR, **plugin_options), **worker_options):
        await rig.warm_up()
        await rig.start(*[rig.named("garbage")] * 6)
        await until(lambda: rig.deferrals >= 6 - share and len(rig.attempts) >= share)
        assert len(rig.attempts) == share


@concurrent
async def test_an_activity_sees_its_own_details_and_no_deferred_attempt(rig: Rig) -> None:
    async def resume_after_two() -> None:
        if rig.deferrals % 2 == 0:
            await rig.resume()

    def fail_once(name: str) -> None:
        if rig.calls == ["pages"]:
            rig.pause()
            raise ConnectionError("the platform is down")

    rig.on_deferral, rig.on_call = resume_after_two, fail_once
    rig.limit = RateLimit(100, HOUR)
    rig.pause()
    async with rig.worker(TurnstilePlugin(defer_after=2)):
        await rig.warm_up()
        await finish(await rig.start(rig.named("pages", details=["page 7"])))
    assert rig.deferrals == 4
    seen = [(info.attempt, info.heartbeat_details) for info in rig.attempts_of("pages")]
    assert seen == [(1, []), (2, ["page 7"])]


@cases(
    limited_attempts={"work": {"attempts": 9}},
    unreported_policy={"hides_policy": True},
    local={"work": {"is_local": True}},
    strict_order={"plugin": {"strict_order": True}},
    one_slot={"worker": {"max_concurrent_activities": 1}},
)
@partial(concurrent, kinds=("async",))
async def test_some_named_activities_never_make_way(rig: Rig, case: dict[str, Any]) -> None:
    rig.hides_policy = case.get("hides_policy", False)
    rig.pause()
    plugin = TurnstilePlugin(max_waiting_activities=0, **case.get("plugin", {}))
    async with rig.worker(plugin, **case.get("worker", {})):
        await rig.warm_up()
        handle = await rig.start(rig.named("waits", **case.get("work", {})))
        await until(lambda: rig.waiting() or rig.deferrals)
        assert rig.deferrals == 0
        await rig.resume()
        await finish(handle)


@partial(concurrent, kinds=("async",))
async def test_connection_of_names_the_connection_or_fails_the_attempt(rig: Rig) -> None:
    def connection_of(args: Sequence[Work], info: activity.Info) -> Any:
        assert info.activity_type == "work"
        invalid = {"platform": "crm"}
        return {"named": rig.connection(), "invalid": invalid, "warm-up": None}[args[0].name]

    rig.pause()
    async with rig.worker(TurnstilePlugin(connection_of=connection_of, defer_after=2)):
        await rig.warm_up()
        await until_pending(await rig.start(Work("named")), is_deferred)
        for name, error_type in (("invalid", "InvalidInput"), ("unknown", "KeyError")):
            with pytest.raises(WorkflowFailureError) as raised:
                await finish(await rig.start(Work(name, attempts=1)))
            assert raised.value.cause.cause.type == error_type
    assert rig.attempts == []


@cases(named=True, unnamed=False)
@concurrent
async def test_an_activity_pays_once_if_its_second_call_times_out(rig: Rig, is_named: bool) -> None:
    def pay(_work: Work) -> None:
        rig.turnstile.throttle(rig.connection(), partial(rig.calls.append, "payment"))
        activity.heartbeat("paid")
        with pytest.raises(DeadlineExceeded):
            rig.turnstile.throttle(rig.connection(), list, timeout=0.3)

    async def pay_async(_work: Work) -> None:
        await rig.turnstile.aio.throttle(rig.connection(), partial(rig.calls.append, "payment"))
        activity.heartbeat("paid")
        with pytest.raises(DeadlineExceeded):
            await rig.turnstile.aio.throttle(rig.connection(), list, timeout=0.3)

    rig.limit = RateLimit(1, HOUR)
    async with rig.worker(work=activity.defn(name="work")(pay if rig.is_threaded else pay_async)):
        await finish(await rig.start(rig.named("pays") if is_named else Work("pays")))
    assert (rig.calls, rig.deferrals) == (["payment"], 0)


@cases(named=True, unnamed=False)
@concurrent
async def test_an_ample_limit_uses_every_slot_and_defers_nothing(rig: Rig, is_named: bool) -> None:
    slots = 6
    all_begun = threading.Barrier(slots)
    rig.limit = RateLimit(1000, HOUR)
    async with rig.worker(max_concurrent_activities=slots):
        await rig.warm_up()
        rig.on_start = lambda _name, _attempt: all_begun.wait(PATIENCE) and None
        work = rig.named("ample") if is_named else Work("ample")
        await finish(await rig.start(*[work] * 2 * slots))
    assert (len(rig.attempts), rig.deferrals) == (2 * slots, 0)


@with_both_kinds
async def test_an_activity_that_is_cancelled_at_the_door_never_begins(rig: Rig) -> None:
    release = threading.Event()
    rig.on_start = lambda _name, _attempt: release.wait(PATIENCE) and None
    plugin = TurnstilePlugin(max_waiting_activities=1, heartbeat_interval=0.2)
    # The lane then stays held up, so the second activity stays at the door.
    with mock.patch("turnstile._jobs.room.HELD_UP_SECONDS", HOUR):
        async with rig.worker(plugin):
            await rig.start(rig.named("first"))
            await until(lambda: rig.attempts)
            handle = await rig.start(rig.named("second"))
            await until(lambda: rig.heartbeats)
            await handle.cancel()
            with pytest.raises(WorkflowFailureError):
                await finish(handle)
            release.set()
    assert rig.attempts_of("second") == []


@with_both_kinds
async def test_activities_that_name_nothing_and_fill_a_worker_cause_one_warning(rig: Rig) -> None:
    rig.pause()
    with mock.patch.object(logging.getLogger("turnstile"), "warning") as warning:
        async with rig.worker(max_concurrent_activities=2):
            handle = await rig.start(*[Work("garbage")] * 4)
            await until(lambda: warning.called)
            await rig.resume()
            await finish(handle)
    (warned,) = warning.call_args_list
    assert "connection_of" in str(warned)
