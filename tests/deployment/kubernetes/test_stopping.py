"""Pods whose workers outlast their grace period, and are killed with their nodes."""

from __future__ import annotations

import signal
import time

import pytest
from harness import wait_until

import state
from figures import RUNS, Figures, pause
from fleet import Fleet
from meter import PER_SECOND

UNNOTICED = signal.SIGCONT
"""The node of an embedding worker gets no SIGTERM."""


@pytest.mark.parametrize("run", range(RUNS))
def test_votes_leave_pods_that_are_being_deleted(fleet: Fleet, figures: Figures, run: int) -> None:
    cluster = fleet.found(4)
    state.set_up(fleet)
    old = fleet.by_role()
    fleet.start(4)
    fleet.until_complete()
    meter = fleet.meter(PER_SECOND, period=0.05)
    began = time.monotonic()
    for pod in old:
        pod.delete(UNNOTICED)
    wait_until(
        lambda: all(pod.status().get("role") == "observer" for pod in old),
        what="the hand-over of the old pods",
    )
    for pod in old:
        wait_until(
            lambda pod=pod: pod.call("POST", "/v1/try", PER_SECOND.request)[0] == 200,
            what="a grant for a stopping worker",
        )
    for pod in old:
        pod.kill()
    meter.grants_in(5)

    figures.check(
        pause("old pods killed after their grace", meter.longest_pause(PER_SECOND, began))
    )
    assert fleet.until_complete() == cluster
    state.check_quota(fleet)
