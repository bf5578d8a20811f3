"""Activities that wait, with Temporal's dev server and a node."""

from __future__ import annotations

import asyncio
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from harness import PATIENCE, ROOT, NodeProcess, labels, until, wait_until
from temporalio import activity
from temporalio.client import WorkflowFailureError
from temporalio.common import Priority
from temporalio.exceptions import ActivityError, ApplicationError, CancelledError
from temporalio.worker import Replayer, Worker

from turnstile import Connection, Deferred, InvalidInput, RateLimit
from turnstile._jobs.job import scoped
from turnstile.temporal import TurnstilePlugin

from .temporal_rig import Rig, is_deferred, until_pending, with_both_kinds, with_rig
from .temporal_workflows import REPEAT_AFTER, RunAll, SyncAccounts, Work
from .test_package import programs, run


@with_both_kinds
async def test_activities_wait_with_their_label_in_the_order_of_their_niceness(rig: Rig) -> None:
    rig.pause()
    async with rig.worker():
        garbage = await rig.start(*[Work("garbage")] * 5, memo={"niceness": 10})
        await rig.until_waiting(5)
        urgent = await rig.start(Work("urgent"))
        await rig.until_waiting(6)
        assert labels(rig.turnstile.nodes[0], f"{rig.queue}/busy") == [
            f"work in RunAll/{handle.id}" for handle in [urgent, *[garbage] * 5]
        ]
        await rig.resume()
        await asyncio.gather(garbage.result(), urgent.result())
    assert rig.calls == ["urgent", *["garbage"] * 5]
    assert len(rig.attempts) == 6


@with_both_kinds
async def test_activities_have_the_tenant_and_the_scopes_of_the_memo(rig: Rig) -> None:
    seen = []
    rig.on_start = lambda *_: seen.append(scoped(rig.connection()))
    scoping = {"fairnessKey": "acme", "scopes": {rig.queue: [{"name": "site"}]}}
    works = Work("remote", []), Work("local", [], is_local=True)
    async with rig.worker():
        memo = {"turnstileScoping": scoping}
        await (await rig.start(*works, workflow="RunInChild", memo=memo)).result()
        bad = await rig.start(works[0], memo={"turnstileScoping": {"fairnessWeight": 0}})
        with pytest.raises(WorkflowFailureError) as raised:
            await bad.result()
    assert [(it.fairness_key, it.scopes[0].name) for it in seen] == [("acme", "site")] * 2
    assert raised.value.cause.cause.type == "TurnstileBadScoping"


@with_both_kinds
async def test_activities_end_their_holds_also_if_they_fail(rig: Rig) -> None:
    rig.limit = RateLimit(max_concurrent=1, lease_seconds=600)

    def on_call(name: str) -> None:
        if rig.calls.count("fails") == 1 and name == "fails":
            raise ConnectionError("no answer")

    rig.on_call = on_call
    async with rig.worker():
        await (await rig.start(Work("fails"), Work("returns"))).result()
    assert sorted(rig.calls) == ["fails", "fails", "returns"]
    (await rig.turnstile.aio.acquire(rig.connection(), timeout=PATIENCE)).done()


@with_both_kinds
async def test_a_cancelled_activity_leaves_the_queue_and_may_clean_up(rig: Rig) -> None:
    rig.pause()
    rig.cleans_up = True
    async with rig.worker():
        handle = await rig.start(Work("cancelled"))
        await rig.until_waiting(1)
        await handle.cancel()
        with pytest.raises(WorkflowFailureError) as raised:
            await handle.result()
        assert isinstance(raised.value.cause, CancelledError)
        await rig.until_waiting(0)
    assert rig.calls == ["clean-up"]


@with_both_kinds
async def test_an_attempt_leaves_the_queue_when_a_heartbeat_shows_its_timeout(rig: Rig) -> None:
    rig.pause()
    async with rig.worker():
        await rig.start(Work("last attempt", timeout=2, attempts=1))
        await until(lambda: rig.errors)
        await rig.until_waiting(0)
    assert isinstance(rig.errors[0], (asyncio.CancelledError, CancelledError))
    assert rig.calls == []


@with_both_kinds
async def test_an_activity_whose_call_is_deferred_returns_at_its_turn(rig: Rig) -> None:
    rig.pause(600)
    rig.on_start = lambda _name, _attempt: {"defer_after": 0}
    async with rig.worker():
        handle = await rig.start(Work("deferred", attempts=5))
        (pending,) = await until_pending(handle, is_deferred)
    assert isinstance(rig.errors[0], Deferred)
    assert 500 < pending.next_attempt_schedule_time.seconds - time.time() < 600


def overtake_after_deferral(rig: Rig, pool: ThreadPoolExecutor) -> None:
    """Defers the first attempt, and queues another request before the code runs again."""

    def on_start(_name: str, _attempt: int) -> dict[str, Any] | None:
        if len(rig.attempts) == 1:
            rig.pause()
            return {"defer_after": 0}
        if len(rig.attempts) == 2:
            call = partial(rig.calls.append, "other")
            pool.submit(rig.turnstile.throttle, rig.connection(), call, timeout=60, niceness=2)
            wait_until(rig.waiting)
        return None

    rig.on_start = on_start
    rig.on_deferral = partial(asyncio.sleep, 0)


async def serve_three(rig: Rig) -> None:
    """Serves one request at a time. The first two are each chosen from two that wait."""
    await rig.until_waiting(2)
    await rig.resume()
    await until(lambda: len(rig.calls) == 1 and len(rig.waiting()) == 2)
    await rig.reset()
    await until(lambda: len(rig.calls) == 2)
    await rig.reset()


@with_both_kinds
async def test_a_deferred_activity_keeps_its_place_for_all_its_calls(rig: Rig) -> None:
    rig.limit = RateLimit(1, 600)
    with ThreadPoolExecutor() as pool:
        overtake_after_deferral(rig, pool)
        async with rig.worker():
            handle = await rig.start(Work("deferred", ["busy", "busy"], details=["page 7"]))
            await serve_three(rig)
            await handle.result()
    assert rig.calls == ["deferred", "deferred", "other"]
    # The activity sees its own details, and no tickets.
    assert rig.attempts[1][1].heartbeat_details == ["page 7"]


@with_rig
async def test_a_retry_after_a_failed_call_is_a_new_request(rig: Rig) -> None:
    def fail_once(_name: str) -> None:
        if len(rig.calls) == 1:
            raise ConnectionError("the platform is down")

    rig.on_call = fail_once
    rig.limit = RateLimit(1, 600)
    with ThreadPoolExecutor() as pool:
        overtake_after_deferral(rig, pool)
        # Without further heartbeats, the third attempt still gets the one with the tickets.
        async with rig.worker(TurnstilePlugin(heartbeat_interval=60)):
            handle = await rig.start(Work("deferred"))
            await serve_three(rig)
            await handle.result()
    assert rig.calls == ["deferred", "other", "deferred"]
    assert rig.attempts[2][1].heartbeat_details == []


@with_both_kinds
async def test_the_sdk_cancels_a_waiting_activity_when_the_grace_time_ends(rig: Rig) -> None:
    rig.pause()
    async with rig.worker(graceful_shutdown_timeout=timedelta(seconds=0.2)):
        handle = await rig.start(Work("moved", heartbeat_timeout=REPEAT_AFTER))
        await rig.until_waiting(1)
    assert isinstance(rig.errors[0], (asyncio.CancelledError, CancelledError))
    await rig.until_waiting(0)
    await rig.resume()
    async with rig.worker():
        await handle.result()
    assert (rig.calls, rig.deferrals) == (["moved"], 0)


@with_rig
async def test_heartbeats_keep_a_waiting_activity_alive_and_repeat_its_details(rig: Rig) -> None:
    rig.pause()
    async with rig.worker():
        began = time.monotonic()
        handle = await rig.start(Work("waits", heartbeat_timeout=7, details=["page", "7"]))
        await until(lambda: len(rig.heartbeats) > 37)
        assert len(rig.heartbeats) <= (time.monotonic() - began) / 0.2 + 1
        await rig.resume()
        await handle.result()
    assert set(rig.heartbeats) == {("page", "7")}
    assert len(rig.attempts) == 1


@with_rig
async def test_the_heartbeat_timeout_sets_the_rate_if_it_is_short(rig: Rig) -> None:
    rig.pause()
    async with rig.worker(TurnstilePlugin(heartbeat_interval=60)):
        began = time.monotonic()
        await rig.start(
            Work("short", heartbeat_timeout=6), Work("no timeout", heartbeat_timeout=None)
        )
        await until(lambda: len(rig.heartbeats) >= 2)
        assert len(rig.heartbeats) <= (time.monotonic() - began) / 2


@with_rig
async def test_niceness_comes_from_the_call_the_memo_or_the_priority(rig: Rig) -> None:
    rig.pause()
    rig.on_start = lambda name, _attempt: {"niceness": 7} if name == "call" else None
    async with rig.worker():
        local = Work("local", is_local=True)
        handles = [
            await rig.start(Work("none")),
            await rig.start(Work("inherited"), priority=Priority(priority_key=2)),
            await rig.start(Work("own key", priority_key=4)),
            await rig.start(Work("memo"), Work("call"), memo={"niceness": 2}),
            await rig.start(Work("both", priority_key=1), memo={"niceness": 20}),
            await rig.start(Work("child"), workflow="RunInChild", memo={"niceness": 30}),
            await rig.start(local, priority=Priority(priority_key=2)),
            await rig.start(local, memo={"niceness": 20}),
        ]
        await until(lambda: rig.waiting() == [1, 1, 2, 2, 3, 7, 20, 20, 30])
        await rig.resume()
        await asyncio.gather(*(handle.result() for handle in handles))
    keys = {name: info.priority.priority_key for name, info in rig.attempts if name != "local"}
    expected = {"inherited": 2, "own key": 4, "memo": 3, "call": 3, "both": 1, "child": 5}
    assert keys == {"none": None, **expected}
    history = await handles[3].fetch_history()
    for plugins in ([], [TurnstilePlugin()]):
        await Replayer(workflows=[RunAll], plugins=plugins).replay_workflow(history)


@with_rig
async def test_priority_key_1_overtakes_activities_without_a_priority(rig: Rig) -> None:
    rig.pause()
    async with rig.worker():
        backlog = await rig.start(Work("backlog"), Work("backlog", is_local=True))
        await rig.until_waiting(2)
        urgent = await rig.start(Work("urgent", priority_key=1))
        await rig.until_waiting(3)
        assert rig.waiting() == [0, 2, 2]
        await rig.resume()
        await asyncio.gather(backlog.result(), urgent.result())
    assert rig.calls == ["urgent", "backlog", "backlog"]


@with_rig
async def test_the_default_niceness_is_an_option(rig: Rig) -> None:
    rig.pause()
    async with rig.worker(TurnstilePlugin(default_niceness=0)):
        await rig.start(Work("none"))
        await rig.until_waiting(1)
        assert rig.waiting() == [0]


@with_rig
async def test_a_bad_niceness_fails_the_activity(rig: Rig) -> None:
    async with rig.worker():
        handle = await rig.start(Work("never"), memo={"niceness": -1})
        with pytest.raises(WorkflowFailureError) as raised:
            await handle.result()
    assert isinstance(raised.value.cause, ActivityError)
    error = raised.value.cause.cause
    assert isinstance(error, ApplicationError)
    assert error.type == "TurnstileBadNiceness"
    assert "memo: is -1: must be a whole number from 0" in error.message


@with_rig
async def test_a_worker_with_the_plugin_twice_is_refused(rig: Rig) -> None:
    plugins = [TurnstilePlugin(), TurnstilePlugin()]
    with pytest.raises(InvalidInput, match="twice"):
        Worker(rig.temporal, task_queue=rig.queue, workflows=[RunAll], plugins=plugins)


@with_rig
async def test_a_sandboxed_workflow_gives_the_priority_of_a_connection(rig: Rig) -> None:
    keys = {}

    @activity.defn(name="sync")
    async def sync(connection: Connection) -> None:
        keys[connection.connection] = activity.info().priority.priority_key

    options = {"task_queue": rig.queue, "workflows": [SyncAccounts], "activities": [sync]}
    async with Worker(rig.temporal, **options, plugins=[TurnstilePlugin()], debug_mode=True):
        handle = await rig.temporal.start_workflow(
            SyncAccounts.run, id=rig.queue, task_queue=rig.queue, memo={"niceness": 3}
        )
        await handle.result()
    assert keys == {"urgent": 1, "garbage": 5, "unset": 4}
    replayer = Replayer(workflows=[SyncAccounts], plugins=[TurnstilePlugin()], debug_mode=True)
    await replayer.replay_workflow(await handle.fetch_history())


@with_both_kinds
async def test_a_connection_with_niceness_0_goes_first(rig: Rig) -> None:
    urgent = Connection(rig.queue, "busy", niceness=0, rate_limit=rig.limit)

    @activity.defn(name="work")
    def work_in_thread(work: Work) -> None:
        connection = urgent if work.name == "urgent" else rig.connection()
        rig.turnstile.throttle(connection, partial(rig.calls.append, work.name))

    @activity.defn(name="work")
    async def work(work: Work) -> None:
        connection = urgent if work.name == "urgent" else rig.connection()
        await rig.turnstile.aio.throttle(connection, partial(rig.calls.append, work.name))

    rig.pause()
    async with rig.worker(work=work_in_thread if rig.is_threaded else work):
        backlog = await rig.start(Work("backlog"))
        await rig.until_waiting(1)
        handle = await rig.start(Work("urgent"))
        await rig.until_waiting(2)
        assert rig.waiting() == [0, 2]
        await rig.resume()
        await asyncio.gather(backlog.result(), handle.result())
    assert rig.calls == ["urgent", "backlog"]


def test_the_program_of_the_page_works(
    temporal: str, shared_node: NodeProcess, tmp_path: Path
) -> None:
    page = (ROOT / "docs/job-systems/temporal-python.md").read_text()
    for name, code in programs(page).items():
        (tmp_path / name).write_text(code)
    variables = {"TEMPORAL_ADDRESS": temporal, "TURNSTILE_NODES": shared_node.address}
    output = run(sys.executable, "main.py", cwd=tmp_path, **variables)
    # The SDK logs to the same output.
    assert re.findall(r"^\w+: \d+ pages$", output, re.MULTILINE) == [
        "urgent: 5 pages",
        "garbage: 20 pages",
    ]


@pytest.mark.parametrize(
    "option",
    [
        {"connection_of": "first"},
        {"max_waiting_activities": -1},
        {"defer_after": "1s"},
        {"heartbeat_interval": 0},
        {"default_niceness": -1},
    ],
)
def test_a_bad_option_is_named(option: dict[str, Any]) -> None:
    ((name, value),) = option.items()
    with pytest.raises(InvalidInput, match=f"{name}: is {value!r}: must be"):
        TurnstilePlugin(**option)


def test_strict_order_excludes_defer_after() -> None:
    with pytest.raises(InvalidInput, match="strict_order: is set together with defer_after"):
        TurnstilePlugin(strict_order=True, defer_after=1)


@pytest.mark.parametrize("version", ["1.18.2", "2.0.0", None])
def test_an_unsupported_or_missing_sdk_has_a_clear_error(version: str | None) -> None:
    sdk = version and f"types.SimpleNamespace(__version__={version!r})"
    program = f"import sys, types; sys.modules['temporalio'] = {sdk}; import turnstile.temporal"
    ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    error = ended.stderr.splitlines()[-1]
    assert "needs temporalio 1.19 or a later 1.x" in error
    assert version is None or f"the version is {version}" in error
    assert "pip install 'temporalio>=1.19,<2'" in error
