"""How long a first deploy, a replacement of all pods and the loss of two voters stop grants."""

from __future__ import annotations

import time

import pytest
from harness import IS_LONG, PATIENCE

import state
from figures import RUNS, Figure, Figures
from fleet import Fleet
from meter import PER_MINUTE, PER_SECOND, TIGHT

START_SECONDS = 3
"""The target for the first grant, from when the pods run."""
HEALING_SECONDS = 10
"""The target for the first grant without the hold, from when the voters die."""
COLD_START_SECONDS = {PER_SECOND: 1, PER_MINUTE: 100}
"""A lost call counts for its window and for the longest margins, because its report is lost too."""

pytestmark = pytest.mark.parametrize("run", range(RUNS))


def start_pods(fleet: Fleet, event: str) -> list[Figure]:
    fleet.start()
    began = time.monotonic()
    meter = fleet.meter(PER_SECOND, PER_MINUTE, period=0.1)
    waits = {limit: meter.first_grant(limit, began) - began for limit in (PER_SECOND, PER_MINUTE)}
    meter.stop()
    return [
        Figure(f"{event}: per {limit.name}", seconds, START_SECONDS)
        for limit, seconds in waits.items()
    ]


def test_a_first_deploy_has_no_hold(fleet: Fleet, figures: Figures, run: int) -> None:
    figures.check(*start_pods(fleet, "first deploy"))
    state.set_up(fleet)
    state.check_quota(fleet)
    assert fleet.until_complete() == fleet.namespace.holder()


@pytest.mark.parametrize("order", ["together", "in turn"])
def test_pods_that_are_all_replaced_in_order_forget_nothing_and_have_no_hold(
    fleet: Fleet, figures: Figures, order: str, run: int
) -> None:
    former = fleet.found()
    meter = fleet.meter(*TIGHT)
    state.set_up(fleet)
    meter.until_used_up(TIGHT[-1])
    pods = fleet.by_role()
    # Each run ends with a pod of another role.
    pods = pods[run % len(pods) :] + pods[: run % len(pods)]
    for group in [pods] if order == "together" else [[pod] for pod in pods]:
        fleet.delete(group)
    assert [pod.node.process.returncode for pod in pods] == [0] * len(pods)
    assert fleet.namespace.released_by() == former

    figures.check(*start_pods(fleet, f"all pods replaced {order}"))
    state.check_settings(fleet)
    state.check_quota(fleet)
    assert former != fleet.until_complete() == fleet.namespace.holder()
    meter.check_limits()


@pytest.mark.parametrize("deletion", ["by the kubelet", "by force"])
def test_a_cluster_heals_without_its_delay_when_two_voters_are_deleted(
    fleet: Fleet, figures: Figures, deletion: str, run: int
) -> None:
    former = fleet.found()
    state.set_up(fleet)
    # The short form does not wait for the hold of a minute.
    measured = (PER_SECOND, PER_MINUTE) if IS_LONG else (PER_SECOND,)
    meter = fleet.meter(*measured, *TIGHT)
    meter.until_used_up(TIGHT[-1])
    # The leader survives every second run.
    lost = fleet.by_role()[run % 2 :][:2]
    for pod in lost:
        pod.kill()
    began = time.monotonic()
    for pod in lost:
        pod.delete_by_force() if deletion == "by force" else pod.delete()
    fleet.start(len(lost))

    for limit in measured:
        seconds = meter.first_grant(limit, began, 4 * PATIENCE) - began
        wait = COLD_START_SECONDS[limit]
        event = f"two voters deleted {deletion}: per {limit.name}"
        figures.check(Figure(event, seconds, HEALING_SECONDS + wait, PATIENCE + wait))
    state.check_settings(fleet)
    state.check_quota(fleet)
    if not IS_LONG:
        state.check_hold(fleet)
    meter.first_grant(TIGHT[0], began)
    meter.check_limits()
    assert former != fleet.until_complete() == fleet.namespace.holder()
