"""Activities that change their progress, or swallow what interrupts them."""

from __future__ import annotations

import asyncio
import contextvars
import logging
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import timedelta
from functools import partial
from typing import Any
from unittest import mock

import pytest
from harness import until
from temporalio import activity
from temporalio.client import WorkflowFailureError, WorkflowHandle
from temporalio.exceptions import ApplicationError
from temporalio.testing import ActivityEnvironment

import turnstile
from turnstile import Deferred, RateLimit
from turnstile.temporal import DEFERRED_ERROR_TYPE, TurnstilePlugin, _plugin, _slots
from turnstile.temporal._heartbeats import _snapshot

from .temporal_rig import Rig, with_both_kinds, with_rig
from .temporal_workflows import REPEAT_AFTER, Work

Call = Callable[..., None]


def as_activity(rig: Rig, body: Callable[[Call], object], **options: Any) -> Callable[..., Any]:
    """A threaded activity. ``body`` gets a function that makes a throttled call with a name."""

    def call(name: str, connection: str = "busy", **options: Any) -> None:
        record = partial(rig.calls.append, name)
        rig.turnstile.throttle(rig.connection(connection), record, **options)

    @activity.defn(name="work", **options)
    def work(work: Work) -> None:
        rig.attempts.append((work.name, activity.info()))
        body(call)

    return work


async def after_deferral(rig: Rig, body: Callable[[Call], object]) -> list[Any]:
    """Runs an attempt that must be deferred, and returns the details for the next one."""
    rig.pause()
    async with rig.worker(work=as_activity(rig, body)):
        handle = await rig.start(Work("deferred", timeout=300))
        while not (pending := await _failed_activity(handle)):
            assert (await handle.describe()).close_time is None
            await asyncio.sleep(0.05)
    assert pending.last_failure.application_failure_info.type == DEFERRED_ERROR_TYPE
    *details, envelope = await rig.temporal.data_converter.decode(
        pending.heartbeat_details.payloads
    )
    # Temporal stores this form, so it must not change.
    assert envelope["attempt"] == 1
    assert isinstance(envelope["turnstileTickets"][f'["{rig.queue}", "busy"]'], str)
    return details


async def _failed_activity(handle: WorkflowHandle[Any, Any]) -> Any:
    pending = (await handle.describe()).raw_description.pending_activities
    return next((it for it in pending if it.HasField("last_failure")), None)


@with_rig
async def test_a_wait_repeats_the_details_as_they_were_sent_or_inherited(rig: Rig) -> None:
    def body(call: Call) -> None:
        info = activity.info()
        if info.attempt == 1:
            activity.heartbeat({"page": 1})
            raise ConnectionError("the platform is down")
        (progress,) = info.heartbeat_details
        for _ in range(2):
            progress["page"] += 1
            rig.pause()
            rig.heartbeats.clear()
            call("page")
            activity.heartbeat(progress)

    rig.pause()
    async with rig.worker(work=as_activity(rig, body)):
        handle = await rig.start(Work("pages"))
        for page in (1, 2):
            await until(lambda page=page: len(rig.attempts) == 2 and len(rig.calls) == page - 1)
            await rig.until_waiting(1)
            await until(lambda: rig.heartbeats)
            assert rig.heartbeats[-1] == ({"page": page},)
            await rig.resume()
        await handle.result()


def test_details_that_can_not_be_copied_are_converted() -> None:
    class Cursor(dict):
        def __deepcopy__(self, memo: object) -> None:
            raise TypeError("has an open file")

    cursor = Cursor(page=1)
    (kept,) = ActivityEnvironment().run(_snapshot, [cursor])
    cursor["page"] = 2
    assert kept.payload.data == b'{"page":1}'


@with_rig
async def test_progress_after_a_swallowed_deferral_does_not_count(rig: Rig) -> None:
    def body(call: Call) -> None:
        activity.heartbeat("before")
        with suppress(Exception):
            call("skipped")
        activity.heartbeat("after")

    assert await after_deferral(rig, body) == ["before"]


@with_rig
async def test_progress_that_is_saved_before_a_deferral_passes_counts(rig: Rig) -> None:
    def body(call: Call) -> None:
        try:
            call("deferred")
        except Exception as error:
            activity.heartbeat("saved")
            raise ApplicationError("the SDK has failed", non_retryable=True) from error

    assert await after_deferral(rig, body) == ["saved"]


@with_rig
async def test_an_activity_completes_if_it_has_dismissed_or_requested_its_deferral(
    rig: Rig,
) -> None:
    def body(call: Call) -> None:
        with suppress(Deferred):
            call("optional", defer_after=1)
        try:
            call("optional")
        except Deferred as error:
            if turnstile.dismiss_deferral(error):
                call("dismissed", "idle")

    rig.pause()
    async with rig.worker(work=as_activity(rig, body)):
        await (await rig.start(Work("optional", timeout=300))).result()
    assert (rig.calls, len(rig.attempts)) == (["dismissed"], 1)


@with_rig
async def test_the_attempt_after_a_deferral_repeats_a_call_with_a_request_id(rig: Rig) -> None:
    def body(call: Call) -> None:
        call("first", "idle", request_id="first")
        if activity.info().attempt == 1:
            rig.pause(1.5)
        # If the pause is over before the request arrives, there is just no deferral.
        call("second", request_id="second", defer_after=0 if len(rig.calls) == 1 else None)

    rig.limit = RateLimit(10, 3600)
    async with rig.worker(work=as_activity(rig, body)):
        await (await rig.start(Work("two calls", attempts=2))).result()
    assert rig.calls == [*["first"] * len(rig.attempts), "second"]


@with_both_kinds
async def test_calls_go_on_during_the_grace_time(rig: Rig) -> None:
    rig.pause()
    async with rig.worker(graceful_shutdown_timeout=timedelta(hours=1)) as worker:
        await rig.start(Work("finishes", ["busy", "busy"]))
        await rig.until_waiting(1)
        stopping = asyncio.create_task(worker.shutdown())
        sent = len(rig.heartbeats)
        await until(lambda: len(rig.heartbeats) > sent + 4 or rig.errors)
        await rig.resume()
        await stopping
    assert (rig.calls, rig.errors) == (["finishes"] * 2, [])


async def swallow_the_end_of_the_grace_time(rig: Rig, work: Callable[..., Any]) -> None:
    rig.pause()
    async with rig.worker(work=work):
        handle = await rig.start(Work("skips", heartbeat_timeout=REPEAT_AFTER))
        await rig.until_waiting(1)
    assert rig.calls == ["clean-up"]
    await rig.resume()
    async with rig.worker(work=work):
        await handle.result()
    assert rig.calls == ["clean-up", "item", "clean-up"]
    assert rig.attempts[1][1].heartbeat_details == []


def skip_failed_item(call: Call) -> None:
    with suppress(Exception):
        call("item")
    activity.heartbeat("past the item")
    call("clean-up", "idle")


@with_rig
async def test_a_thread_that_swallows_the_end_of_the_grace_time_runs_again(rig: Rig) -> None:
    await swallow_the_end_of_the_grace_time(rig, as_activity(rig, skip_failed_item))


@with_rig
async def test_so_does_a_thread_without_the_exception_of_the_sdk(rig: Rig) -> None:
    work = as_activity(rig, skip_failed_item, no_thread_cancel_exception=True)
    await swallow_the_end_of_the_grace_time(rig, work)


@with_rig
async def test_a_task_that_swallows_the_end_of_the_grace_time_runs_again(rig: Rig) -> None:
    @activity.defn(name="work")
    async def work(work: Work) -> None:
        rig.attempts.append((work.name, activity.info()))
        throttle = rig.turnstile.aio.throttle
        with suppress(asyncio.CancelledError):
            await throttle(rig.connection(), partial(rig.calls.append, "item"))
        activity.heartbeat("past the item")
        await throttle(rig.connection("idle"), partial(rig.calls.append, "clean-up"))

    await swallow_the_end_of_the_grace_time(rig, work)


@with_rig
async def test_a_last_attempt_without_the_exception_waits_beyond_the_grace_time(rig: Rig) -> None:
    rig.pause()
    cancelled = threading.Event()

    def body(call: Call) -> None:
        watch = contextvars.copy_context().run
        with ThreadPoolExecutor() as pool:
            pool.submit(watch, lambda: activity.wait_for_cancelled_sync(60) or cancelled.set())
            skip_failed_item(call)

    work = as_activity(rig, body, no_thread_cancel_exception=True)
    async with rig.worker(work=work) as worker:
        await rig.start(Work("last", attempts=1))
        await rig.until_waiting(1)
        stopping = asyncio.create_task(worker.shutdown())
        await until(cancelled.is_set)
        sent = len(rig.heartbeats)
        await until(lambda: len(rig.heartbeats) > sent + 1 or rig.calls)
        await rig.resume()
        await stopping
    assert rig.calls == ["item", "clean-up"]


@with_rig
async def test_a_cancellation_that_only_a_wait_has_raised_is_no_success(rig: Rig) -> None:
    rig.pause()
    work = as_activity(rig, skip_failed_item, no_thread_cancel_exception=True)
    async with rig.worker(work=work):
        handle = await rig.start(Work("cancelled"))
        await rig.until_waiting(1)
        await handle.cancel()
        with pytest.raises(WorkflowFailureError):
            await handle.result()
    events = (await handle.fetch_history()).events
    assert any(event.HasField("activity_task_canceled_event_attributes") for event in events)


@with_rig
async def test_with_an_unsafe_sdk_activities_keep_their_slots(rig: Rig) -> None:
    rig.pause()
    _slots.warn_of_kept_slots.cache_clear()
    with (
        mock.patch.object(_plugin, "CAN_LEND", False),
        mock.patch.object(logging.getLogger("turnstile"), "warning") as warning,
    ):
        async with rig.worker():
            pass
        plugin = TurnstilePlugin(heartbeat_interval=0.2)
        async with rig.worker(plugin, max_concurrent_activities=2) as worker:
            await rig.start(Work("waits"))
            await rig.until_waiting(1)
            await rig.start(Work("makes room"))
            await until(lambda: rig.errors)
            await (await rig.start(Work("idle", ["idle"]))).result()
            assert [type(error) for error in rig.errors] == [Deferred]
            assert worker._config["tuner"] is None
    assert warning.call_count == 1
