"""Ordinary days of a Deployment, on which the same cluster must go on granting.

They are those of `tests/cluster/fleet/days.rs`. The short form has one rollout.
"""

from __future__ import annotations

import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from harness import IS_LONG

import state
from figures import RUNS, Figure, Figures, pause
from fleet import Fleet
from meter import PER_SECOND, TIGHT, Meter
from relay import Relay

DOUBT_SECONDS = 30
"""How long pods stay listed without an answer."""
AFTERMATH_SECONDS = 15 if IS_LONG else 0
"""How long a cluster must grant after a day. A mandate without the delay ends within it."""
HEALING_SECONDS = 32
STALL_SECONDS = 2.5

pytestmark = pytest.mark.parametrize("run", range(min(RUNS, 5)))


@contextmanager
def day(fleet: Fleet, figures: Figures, name: str, pods: int = 4) -> Iterator[Meter]:
    cluster = fleet.found(pods)
    state.set_up(fleet)
    meter = fleet.meter(PER_SECOND, TIGHT[0])
    began = time.monotonic()
    yield meter
    meter.grants_in(AFTERMATH_SECONDS)
    figures.check(pause(name, meter.longest_pause(PER_SECOND, began)))
    assert {pod.status()["cluster"] for pod in fleet.working()} == {cluster}
    assert fleet.namespace.holder() == cluster
    state.check_settings(fleet)
    state.check_quota(fleet)
    meter.check_limits()


@pytest.mark.slow
def test_a_default_rollout_causes_no_pause(fleet: Fleet, figures: Figures, run: int) -> None:
    with day(fleet, figures, "a default rollout"):
        fleet.roll_out(unavailable=1)
        fleet.until_complete()


@pytest.mark.long
def test_a_rollout_without_drains_causes_no_pause(fleet: Fleet, figures: Figures, run: int) -> None:
    with day(fleet, figures, "a rollout without drains"):
        fleet.roll_out(how=signal.SIGKILL)
        fleet.until_complete()


@pytest.mark.long
def test_scaling_to_one_pod_causes_no_pause(fleet: Fleet, figures: Figures, run: int) -> None:
    with day(fleet, figures, "scaling to one pod"):
        pods = fleet.by_role()
        # The leader stays, or the learner, or another voter.
        del pods[(0, 3, 1)[run % 3]]
        fleet.delete(pods)


@pytest.mark.long
def test_scaling_down_without_drains_causes_no_pause(
    fleet: Fleet, figures: Figures, run: int
) -> None:
    with day(fleet, figures, "five of seven pods fall silent", pods=7) as meter:
        silent = fleet.by_role()[2:]
        for pod in silent:
            pod.freeze()
        meter.grants_in(DOUBT_SECONDS)
        fleet.delete(silent, signal.SIGKILL)


@pytest.mark.long
def test_a_dead_pod_during_an_outage_of_the_api_causes_no_pause(
    fleet: Fleet, relay: Relay, figures: Figures, run: int
) -> None:
    with day(fleet, figures, "a dead pod during an outage of the API") as meter:
        relay.drop()
        fleet.by_role()[-1].freeze()
        meter.grants_in(DOUBT_SECONDS)
        relay.open()


@pytest.mark.long
def test_scaling_up_behind_a_mesh_causes_no_pause(fleet: Fleet, figures: Figures, run: int) -> None:
    with day(fleet, figures, "scaling up behind a mesh") as meter:
        proxy = {"name": "proxy", "image": "proxy", "restartPolicy": "Always"}
        fleet.namespace.template["spec"]["initContainers"] = [proxy]
        for _ in range(5):
            fleet.create().start_mesh_only()
        meter.grants_in(DOUBT_SECONDS)


@pytest.mark.long
def test_two_pods_heal_when_the_leader_restarts_without_its_log(
    fleet: Fleet, figures: Figures, run: int
) -> None:
    former = fleet.found()
    state.set_up(fleet)
    meter = fleet.meter(PER_SECOND, *TIGHT)
    fleet.delete(fleet.by_role()[2:])
    fleet.until_complete()
    fleet.by_role()[0].restart()
    began = time.monotonic()
    seconds = meter.first_grant(PER_SECOND, began) - began
    figures.check(Figure("a restart at two pods", seconds, HEALING_SECONDS, HEALING_SECONDS))
    assert former != fleet.until_complete() == fleet.namespace.holder()
    state.check_settings(fleet)
    meter.check_limits()


@pytest.mark.long
def test_a_stalled_pod_delays_a_first_deploy_by_no_more_than_its_stall(
    fleet: Fleet, figures: Figures, run: int
) -> None:
    pods = fleet.start()
    began = time.monotonic()
    meter = fleet.meter(PER_SECOND)
    stalled = pods[run % len(pods)]
    stalled.freeze()
    time.sleep(STALL_SECONDS)
    stalled.thaw()
    seconds, target = meter.first_grant(PER_SECOND, began) - began, STALL_SECONDS + 3
    figures.check(Figure("first deploy with a stalled pod", seconds, target, target))
    assert fleet.until_complete() == fleet.namespace.holder()
