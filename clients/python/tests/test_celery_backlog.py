"""A backlog of deferred Celery tasks, whose owner is killed midway."""

from __future__ import annotations

import time
from pathlib import Path

import pytest
from harness import IS_LONG, MEASUREMENTS, Cluster, wait_until

from turnstile import Turnstile

from .celery_support import running_jobs

JOBS, COUNT, WINDOW = (2000, 100, 10) if IS_LONG else (40, 10, 1)
CHILDREN = 4 if IS_LONG else 2
PAUSE = 70 if IS_LONG else 2
"""The connection is paused at first, so that the tasks are deferred before any has its turn."""


@pytest.mark.parametrize("pace", [False, True] if IS_LONG else [False])
def test_deferred_tasks_survive_the_death_of_their_owner(
    cluster: Cluster, tmp_path: Path, pace: bool
) -> None:
    limit = {"requestCount": COUNT, "windowSeconds": WINDOW, "headroom": {"pace": pace}}
    connection = {"platform": "celery", "connection": "backlog", "rateLimit": limit, "niceness": 1}
    with running_jobs(tmp_path, cluster.addresses, CHILDREN) as jobs:

        def calls_made() -> int:
            return int(jobs.store.get("calls") or 0)

        def wait_for_calls(count: int) -> None:
            wait_until(lambda: calls_made() >= count, 300, f"{count} calls")

        began = time.monotonic()
        with Turnstile(cluster.addresses) as client:
            # The pause is renewed until it has had an effect, however slow the worker is.
            sent: list[str] = []
            while not jobs.store.get("deferreds") and len(sent) < JOBS:
                client.penalize(connection, PAUSE)
                sent.append(jobs.send("backlog", connection))
                wait_until(lambda: jobs.store.get("deferreds") or calls_made() == len(sent))
        sent += [jobs.send("backlog", connection) for _ in range(JOBS - len(sent))]
        # A new owner knows no tickets yet, so tasks that arrive later would pass the deferred ones.
        wait_until(lambda: jobs.store.scard("arrived") == JOBS, 300, "the first run of all tasks")
        wait_for_calls(JOBS // 2)
        cluster.owner_node("celery", "backlog").kill()
        wait_for_calls(JOBS)
        assert [jobs.result(task) for task in sent] == ["response"] * JOBS
        runs, calls = jobs.events("run"), jobs.events("call")
    assert sorted(call["id"] for call in calls) == sorted(sent)
    assert {run["retries"] for run in runs} == {0}

    # The turn of the nth task to arrive is the time of the nth call.
    arrivals = dict.fromkeys(run["id"] for run in runs)
    called_at = {call["id"]: call["at"] for call in calls}
    turns = sorted(called_at.values())
    distance = max(abs(called_at[task] - turn) for task, turn in zip(arrivals, turns, strict=True))
    places = {task: place for place, task in enumerate(arrivals)}
    moved = max(abs(places[call["id"]] - place) for place, call in enumerate(calls))
    MEASUREMENTS.append(
        f"{JOBS} Celery tasks at {COUNT} per {WINDOW} s, {pace=}, owner killed: none lost, "
        f"{len({run['id'] for run in runs if run['has_tickets']})} deferred, "
        f"{len(runs) / JOBS:.2f} runs per task, at most {distance:.2f} s and {moved} places "
        f"from the turn, done in {turns[-1] - began:.1f} s"
    )
    assert {run["queue"] for run in runs if run["has_tickets"]} == {"returns"}
    if IS_LONG:
        # These depend on the speed of the worker.
        assert len(runs) <= 4 * JOBS
    # Without a pace, a whole window's tasks are due at once. The worker starts some of them late,
    # and any task that polls meanwhile gets their capacity.
    if pace:
        assert moved <= COUNT
        assert distance <= WINDOW
