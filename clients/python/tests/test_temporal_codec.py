"""The names of tenants in the histories of workers with a payload codec."""

from __future__ import annotations

import asyncio
import base64
import dataclasses
import math
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from harness import PATIENCE
from temporalio.api.common.v1 import Payload
from temporalio.client import Client, WorkflowFailureError
from temporalio.common import HeaderCodecBehavior
from temporalio.converter import DataConverter, PayloadCodec
from temporalio.worker import ExecuteActivityInput, Replayer, UnsandboxedWorkflowRunner

from turnstile import Turnstile
from turnstile._jobs.job import scoped
from turnstile.temporal import TurnstilePlugin
from turnstile.temporal._activity import _raises_in_thread
from turnstile.temporal._plugin import _slots_of

from .temporal_rig import Rig, is_deferred, until_pending, with_rig
from .temporal_workflows import RunAll, Work

TENANT = "tenant-initech"


class Codec(PayloadCodec):
    """Stands for encryption. It fails for the tenant's header as often as it is told."""

    failures = 0

    async def encode(self, payloads: Sequence[Payload]) -> list[Payload]:
        if self.failures and any(TENANT.encode() in payload.data for payload in payloads):
            self.failures -= 1
            raise ConnectionError("no key")
        metadata = {"encoding": b"binary/test"}
        return [
            Payload(metadata=metadata, data=base64.b85encode(payload.SerializeToString()))
            for payload in payloads
        ]

    async def decode(self, payloads: Sequence[Payload]) -> list[Payload]:
        return [
            Payload.FromString(base64.b85decode(payload.data))
            if payload.metadata["encoding"] == b"binary/test"
            else payload
            for payload in payloads
        ]


def use_codec(rig: Rig, behavior: HeaderCodecBehavior = HeaderCodecBehavior.NO_CODEC) -> Codec:
    codec, config = Codec(), rig.temporal.config()
    config["data_converter"] = dataclasses.replace(DataConverter.default, payload_codec=codec)
    config["header_codec_behavior"] = behavior
    rig.temporal = Client(**config)
    return codec


def memo_of(rig: Rig) -> dict[str, object]:
    scopes = {rig.queue: [{"name": TENANT}]}
    return {"niceness": 7, "turnstileScoping": {"fairnessKey": TENANT, "scopes": scopes}}


@pytest.mark.parametrize("behavior", HeaderCodecBehavior)
def test_a_history_does_not_name_the_tenant(
    temporal: str, client: Turnstile, behavior: HeaderCodecBehavior
) -> None:
    async def main() -> None:
        rig, seen = Rig(await Client.connect(temporal), client, is_threaded=False), []
        use_codec(rig, behavior)
        rig.on_start = lambda *_: seen.append(scoped(rig.connection()).fairness_key)
        works = Work("a", []), Work("b", []), Work("local", [], is_local=True)
        async with rig.worker():
            handle = await rig.start(*works, memo=memo_of(rig))
            await handle.result()
        assert seen == [TENANT] * 3
        history = await handle.fetch_history()
        assert not any(TENANT.encode() in it.SerializeToString() for it in history.events)
        await Replayer(
            workflows=[RunAll],
            data_converter=rig.temporal.data_converter,
            workflow_runner=UnsandboxedWorkflowRunner(),
        ).replay_workflow(history)

    asyncio.run(asyncio.wait_for(main(), 3 * PATIENCE))


@with_rig
async def test_failures_do_not_name_the_tenant(rig: Rig) -> None:
    use_codec(rig)
    rig.turnstile.penalize(scoped(rig.connection(), [{"name": TENANT}]), 600)
    rig.on_start = lambda _name, _attempt: {"defer_after": 0}
    async with rig.worker():
        deferred = await rig.start(Work("deferred"), memo=memo_of(rig))
        await until_pending(deferred, is_deferred)
        bad = await rig.start(Work("bad"), memo={"turnstileScoping": {"fairnessWeight": TENANT}})
        with pytest.raises(WorkflowFailureError) as raised:
            await bad.result()
    assert TENANT in str(rig.errors[0])
    assert TENANT.encode() not in (await deferred.describe()).raw_description.SerializeToString()
    assert raised.value.cause.cause.type == "TurnstileBadScoping"
    assert TENANT not in raised.value.cause.cause.message


@with_rig
async def test_a_failure_of_the_codec_repeats_the_task_of_the_workflow(rig: Rig) -> None:
    codec = use_codec(rig)
    handle = await rig.start(Work("once"), memo=memo_of(rig))
    codec.failures = 1
    async with rig.worker(TurnstilePlugin()):
        await handle.result()
    assert (codec.failures, rig.calls) == (0, ["once"])
    events = (await handle.fetch_history()).events
    assert not any(TENANT.encode() in event.SerializeToString() for event in events)


@with_rig
async def test_without_the_private_hook_a_worker_with_a_codec_does_not_start(rig: Rig) -> None:
    use_codec(rig)
    worker, run = SimpleNamespace(client=rig.temporal), AsyncMock()
    with pytest.raises(RuntimeError, match="set the client's header_codec_behavior"):
        await TurnstilePlugin().run_worker(worker, run)
    run.assert_not_called()
    use_codec(rig, HeaderCodecBehavior.CODEC)
    await TurnstilePlugin().run_worker(SimpleNamespace(client=rig.temporal), run)
    run.assert_awaited_once()


@with_rig
async def test_the_other_private_attributes_have_defaults(rig: Rig) -> None:
    pool = ThreadPoolExecutor(1)
    assert _raises_in_thread(ExecuteActivityInput(print, [], pool, {}))
    assert _slots_of({"tuner": object()}) == math.inf
    del pool._max_workers
    settings = TurnstilePlugin()._settings_of({"client": rig.temporal, "activity_executor": pool})
    assert settings.thread_door is settings.door
