"""Today's workers and node finish the jobs that a release has deferred: see ``jobs/record.py``."""

from __future__ import annotations

import asyncio
import gzip
import json
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from harness import PATIENCE, wait_until
from temporalio.client import Client

from jobs import CONNECTION, CONNECTION_PATH, JOBS, NICENESS, SYSTEMS, TEMPORAL, TENANT, Services
from nodes import Node, Processes
from releases import RELEASES, TODAY, Release

WITH_JOBS = RELEASES[RELEASES.index(Release("af25bc0")) :]

# It is longer than the stored pause, so the jobs wait at the node and are not deferred again.
DEFER_AFTER_SECONDS = 7200


def unpack(release: Release, folder: Path) -> None:
    stored = release.stored / "jobs"
    for name in ("redis.rdb", "temporal.sqlite"):
        (folder / name).write_bytes(gzip.decompress((stored / f"{name}.gz").read_bytes()))
    with tarfile.open(stored / "node.tar.gz") as archive:
        archive.extractall(folder, filter="data")


def await_waiters(node: Node, count: int) -> list[dict[str, Any]]:
    def waiters() -> list[dict[str, Any]] | None:
        found = node.request("GET", f"{CONNECTION_PATH}/waiters")[1].get("waiters", [])
        return found if len(found) >= count else None

    return wait_until(waiters, what=f"{count} waiting requests")


async def result_of_workflow(address: str, name: str) -> Any:
    client = await Client.connect(address)
    return await asyncio.wait_for(client.get_workflow_handle(name).result(), PATIENCE)


def check_result(services: Services, name: str) -> None:
    """Checks that a job has succeeded with its stored data, and has used no retry."""
    system = name.partition("/")[0]
    if system in TEMPORAL:
        result = asyncio.run(result_of_workflow(services.temporal_address, name))
        assert result == f"saved by {name}"
        return
    store = services.redis(system)
    if system == "bullmq":
        wait_until(lambda: store.zscore("bull:jobs:completed", name), what=f"the end of {name}")
        result, attempts = store.hmget(f"bull:jobs:{name}", "returnvalue", "atm")
        assert (json.loads(result), attempts) == ({"name": name, "tenant": TENANT}, "1")
        return

    def ended() -> dict[str, Any] | None:
        state = json.loads(store.get(f"celery-task-meta-{name}") or "{}")
        return state if state.get("status") in ("SUCCESS", "FAILURE") else None

    state = wait_until(ended, what=f"the end of {name}")
    assert (state["status"], state["result"]) == ("SUCCESS", 0), state
    # A second copy of a message would be in one of these.
    keys = ("celery", "unacked", "turnstile.deferred")
    wait_until(lambda: not store.exists(*keys), what=f"the last message of {system}")


@pytest.mark.parametrize("release", WITH_JOBS, ids=str)
def test_each_stored_job_runs_once_in_the_order_of_its_ticket(
    release: Release, tmp_path: Path
) -> None:
    unpack(release, tmp_path)
    with (
        ThreadPoolExecutor() as threads,
        Processes() as processes,
        Services(tmp_path) as services,
    ):
        node = processes.node(TODAY, "--data", tmp_path / "node")
        services.start_redis()
        services.start_temporal()
        node.ready()

        # This request arrives first, so only a ticket can put a job ahead of it.
        request = CONNECTION | {"niceness": NICENESS, "fairnessKey": TENANT}
        newcomer = threads.submit(node.request, "POST", "/v1/acquire", request)
        await_waiters(node, 1)
        for system in SYSTEMS:
            services.start_worker(system, node.address, DEFER_AFTER_SECONDS)
        waiters = await_waiters(node, 1 + len(JOBS))
        ranks = [(waiter["niceness"], waiter.get("tenant")) for waiter in waiters]
        assert ranks == [(NICENESS, TENANT)] * (1 + len(JOBS))
        assert not services.calls(), "the stored pause has ended"

        assert node.request("POST", f"{CONNECTION_PATH}/resume", {})[0] == 204
        status, grant = newcomer.result()
        assert status == 200, grant
        assert services.calls() == JOBS
        assert node.request("POST", "/v1/done", {"permit": grant["permit"]})[0] == 204
        for name in JOBS:
            check_result(services, name)
        assert services.calls() == JOBS
