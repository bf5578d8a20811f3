"""Urgent work behind a backlog: workers with embedded nodes, and one task queue.

The short form checks the order of the calls. In the long form, the platform allows 10 calls per
3 s. It runs until the backlog is done, and prints its figures.
"""

from __future__ import annotations

import asyncio
import json
import subprocess
import sys
import time
import urllib.error
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from harness import (
    BINARY,
    IS_LONG,
    MEASUREMENTS,
    PATIENCE,
    environment,
    free_ports,
    until,
    wait_until,
)
from temporalio.client import Client, WorkflowHandle

from turnstile import Connection, RateLimit, Turnstile

from .temporal_rig import run_cli, waiting
from .temporal_workflows import REPEAT_AFTER, RunAll, Work

WORKERS, SLOTS = (4, 25) if IS_LONG else (2, 5)
COUNT = 10
WINDOW = 3 if IS_LONG else 30

BACKLOG = WORKERS * SLOTS + 10


@dataclass(frozen=True, order=True)
class Call:
    at: float
    name: str
    status: int


@contextmanager
def running(command: list[str], log: Path, **variables: str) -> Iterator[None]:
    """Runs a program that ends with its input, and appends its output to a file."""
    with (
        log.open("ab") as output,
        subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=output,
            cwd=Path(__file__).parents[1],
            env=environment() | variables,
        ) as process,
    ):
        try:
            yield
        finally:
            assert process.stdin is not None
            process.stdin.close()
            try:
                process.wait(PATIENCE)
            finally:
                process.kill()


def lines(log: Path) -> list[str]:
    """The complete lines of a file."""
    return log.read_text().split("\n")[:-1]


def rows(logs: list[Path], kind: str) -> list[list[str]]:
    """The fields of the workers' lines of one kind. The SDK logs to the same files."""
    return [line.split()[1:] for log in logs for line in lines(log) if line.startswith(kind)]


def calls(logs: list[Path]) -> list[Call]:
    return sorted(Call(float(at), name, int(status)) for at, name, status in rows(logs, "call "))


def start_platform(stack: ExitStack, folder: Path) -> str:
    """Starts the emulated platform, and returns its address."""
    limits, log = folder / "limits.toml", folder / "platform.log"
    limits.write_text(
        "".join(
            f'[[connection]]\nplatform = "crm"\nconnection = "{name}"\n'
            f"limits = [{{ requests = {COUNT}, window_seconds = {WINDOW} }}]\n"
            for name in ("busy", "idle")
        )
    )
    stack.enter_context(running([BINARY, "platform", "--limits", str(limits)], log))
    wait_until(lambda: lines(log), what="the platform")
    return str(json.loads(lines(log)[0])["listening"])


def start_workers(stack: ExitStack, folder: Path, temporal: str, platform: str) -> list[Path]:
    """Starts the workers, and returns their logs."""
    peers = [f"127.0.0.1:{port}" for port in free_ports(WORKERS)]
    logs = [folder / f"worker-{index}.log" for index in range(WORKERS)]
    variables = {"WINDOW": str(WINDOW), "SLOTS": str(SLOTS), "TASK_QUEUE": folder.name}
    for own, log in zip(peers, logs, strict=True):
        command = [sys.executable, "-m", "tests.temporal_worker", temporal, platform, own, *peers]
        stack.enter_context(running(command, log, TURNSTILE_BIN=BINARY, **variables))
    wait_until(lambda: len(rows(logs, "ready ")) == WORKERS, within=120, what="the workers")
    return logs


@pytest.fixture
def service(temporal: str, tmp_path: Path) -> Iterator[tuple[str, list[Path]]]:
    """The address of Temporal, and the logs of the workers."""
    with ExitStack() as stack:
        yield temporal, start_workers(stack, tmp_path, temporal, start_platform(stack, tmp_path))


async def start(
    client: Client, logs: list[Path], name: str, count: int
) -> WorkflowHandle[Any, None]:
    """Starts a workflow. The idle one is not urgent, so Temporal's priority does not help it."""
    # By the heartbeat timeout, Temporal repeats a task that never reached its worker.
    work = Work(
        name, ["idle" if name == "idle" else "busy"], timeout=3600, heartbeat_timeout=REPEAT_AFTER
    )
    return await client.start_workflow(
        RunAll.run,
        [work] * count,
        id=uuid.uuid4().hex,
        task_queue=logs[0].parent.name,
        task_timeout=timedelta(minutes=1),
        memo={"niceness": 0 if name == "urgent" else 10},
    )


def test_urgent_work_overtakes_a_backlog_that_exceeds_all_slots(
    service: tuple[str, list[Path]],
) -> None:
    temporal, logs = service
    node = rows(logs, "ready ")[0][0]
    with Turnstile([node]) as turnstile:
        turnstile.penalize(Connection("crm", "busy", rate_limit=RateLimit(COUNT, WINDOW)), 600)

    # A stall can cause an election, during which the node reports errors.
    def queue() -> list[int]:
        try:
            return waiting(node, "crm/busy")
        except urllib.error.HTTPError as error:
            error.close()
            return []

    def resume() -> bool:
        with suppress(subprocess.CalledProcessError):
            return bool(run_cli(node, "resume", "crm/busy", "--json"))
        return False

    async def run() -> None:
        client = await Client.connect(temporal)
        garbage = await start(client, logs, "garbage", BACKLOG)
        await until(queue, within=120)
        await (await start(client, logs, "idle", 1)).result()
        urgent = await start(client, logs, "urgent", 1)
        await until(lambda: 0 in queue(), within=120)
        await until(resume)
        await urgent.result()
        await garbage.terminate()

    asyncio.run(asyncio.wait_for(run(), 300))
    names = [call.name for call in calls(logs)]
    assert names[0] == "idle"
    assert "urgent" in names[: COUNT + 1]


@pytest.mark.long
def test_a_backlog_uses_the_limit_and_delays_nothing_else(service: tuple[str, list[Path]]) -> None:
    temporal, logs = service

    async def run() -> tuple[float, float]:
        client = await Client.connect(temporal)
        garbage = await start(client, logs, "garbage", 300)
        # The worst moment for urgent work: the backlog has just used up a window.
        await until(lambda: len(calls(logs)) >= 2 * COUNT, within=120)
        began = time.monotonic()
        urgent = await start(client, logs, "urgent", 20)
        await urgent.result()
        urgent_seconds = time.monotonic() - began
        idle_began = time.monotonic()
        await (await start(client, logs, "idle", 1)).result()
        await garbage.result()
        return urgent_seconds, idle_began

    urgent_seconds, idle_began = asyncio.run(asyncio.wait_for(run(), 400))
    made = calls(logs)
    (idle,) = (call for call in made if call.name == "idle")
    busy = [call.at for call in made if call is not idle]
    refused = sum(call.status != 200 for call in made)
    # From the first call of the first window to the first call of the last one.
    windows = (len(busy) - 1) // COUNT
    used = windows * WINDOW / (busy[windows * COUNT] - busy[0])
    MEASUREMENTS.append(
        f"Temporal, 300 garbage and 20 urgent activities: urgent workflow {urgent_seconds:.1f} s, "
        f"call on an idle connection {idle.at - idle_began:.2f} s, "
        f"{refused} of {len(made)} calls refused, {used:.1%} of the limit used"
    )
    assert (len(made), refused) == (321, 0)
