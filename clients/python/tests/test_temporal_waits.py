"""The heartbeats, the envelopes and the cancellation of activities whose code has begun."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from functools import partial
from typing import Any
from unittest import mock

import pytest
from harness import until
from temporalio import activity
from temporalio.exceptions import CancelledError
from temporalio.testing import ActivityEnvironment

from turnstile import Connection, Deferred, RateLimit
from turnstile.temporal._heartbeats import _snapshot

from .temporal_rig import Rig, is_deferred, until_pending, with_both_kinds, with_rig
from .temporal_workflows import Work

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
async def test_a_wrapped_deferral_stores_the_details_and_the_ticket(rig: Rig) -> None:
    def body(call: Call) -> None:
        try:
            call("deferred", defer_after=1)
        except Deferred as error:
            activity.heartbeat("saved")
            raise ConnectionError("the SDK has failed") from error

    rig.pause()
    async with rig.worker(work=as_activity(rig, body)):
        (pending,) = await until_pending(await rig.start(Work("deferred")), is_deferred)
    details, envelope = await rig.temporal.data_converter.decode(pending.heartbeat_details.payloads)
    # Temporal stores this form, so it must not change.
    assert (details, envelope["attempt"]) == ("saved", 1)
    assert isinstance(envelope["turnstileTickets"][f'["{rig.queue}", "busy"]'], str)


@with_rig
async def test_an_envelope_of_0_5_0_keeps_the_position_and_the_details(rig: Rig) -> None:
    rig.pause()
    with pytest.raises(Deferred) as deferral:
        await rig.turnstile.aio.acquire(rig.connection(), niceness=2, defer_after=0)
    tickets = {f'["{rig.queue}", "busy"]': deferral.value.ticket}
    envelope = {"turnstileTickets": {**tickets, "turnstile": {"repeats": True}}, "attempt": 1}

    def body(call: Call) -> None:
        if activity.info().attempt == 1:
            activity.heartbeat("page 7", envelope)
            raise ConnectionError("stands for the deferral")
        call("old")

    note = partial(rig.calls.append, "newer")
    newer = asyncio.create_task(rig.turnstile.aio.throttle(rig.connection(), note, niceness=2))
    await rig.until_waiting(1)
    async with rig.worker(work=as_activity(rig, body)):
        handle = await rig.start(rig.named("old"))
        await rig.until_waiting(2)
        await rig.resume()
        await asyncio.gather(handle.result(), newer)
    assert rig.calls == ["old", "newer"]
    assert rig.attempts[1][1].heartbeat_details == ["page 7"]


@with_rig
async def test_an_activity_completes_if_it_catches_its_deferral(rig: Rig) -> None:
    def body(call: Call) -> None:
        with suppress(Deferred):
            call("optional", defer_after=1)

    rig.pause()
    async with rig.worker(work=as_activity(rig, body)):
        await (await rig.start(Work("optional"))).result()
    assert (rig.calls, len(rig.attempts)) == ([], 1)


@with_rig
async def test_the_attempt_after_a_deferral_repeats_a_call_with_a_request_id(rig: Rig) -> None:
    def body(call: Call) -> None:
        call("first", "idle", request_id="first")
        call("second", request_id="second", defer_after=60)

    rig.limit = RateLimit(10, 3600)
    rig.on_deferral = rig.resume
    rig.pause()
    async with rig.worker(work=as_activity(rig, body)):
        await (await rig.start(Work("two calls", attempts=2))).result()
    assert rig.calls == ["first", "first", "second"]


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


@with_rig
async def test_a_thread_that_catches_its_cancellation_ends_as_its_code_does(rig: Rig) -> None:
    def body(call: Call) -> None:
        with suppress(CancelledError):
            call("skipped")
        call("clean-up", "idle")

    rig.pause()
    async with rig.worker(work=as_activity(rig, body)):
        handle = await rig.start(Work("cancelled"))
        await rig.until_waiting(1)
        await handle.cancel()
        await until(lambda: rig.calls)
    assert rig.calls == ["clean-up"]
    events = (await handle.fetch_history()).events
    assert any(event.HasField("activity_task_completed_event_attributes") for event in events)


@with_rig
async def test_a_thread_without_the_exception_of_the_sdk_goes_on_waiting(rig: Rig) -> None:
    def body(call: Call) -> None:
        call("item")
        rig.calls.append(f"cancelled: {activity.is_cancelled()}")

    rig.pause()
    async with rig.worker(work=as_activity(rig, body, no_thread_cancel_exception=True)) as worker:
        await rig.start(Work("waits"))
        await rig.until_waiting(1)
        stopping = asyncio.create_task(worker.shutdown())
        sent = len(rig.heartbeats)
        await until(lambda: len(rig.heartbeats) > sent + 4)
        await rig.resume()
        await stopping
    assert rig.calls == ["item", "cancelled: True"]


@with_rig
async def test_an_activity_without_a_priority_is_warned_of_a_reserve(rig: Rig) -> None:
    limit = {"requestCount": 2, "windowSeconds": 3600, "headroom": {"reserve": 1}}
    stated = {"platform": rig.queue, "connection": "busy", "rateLimit": limit}
    (rig.limit,) = Connection.of(stated).rate_limits
    with mock.patch.object(logging.getLogger("turnstile"), "warning") as warning:
        async with rig.worker():
            await rig.start(Work("two calls", ["busy", "busy"]))
            await until(lambda: "default_niceness" in str(warning.call_args_list))
