"""The soak: four workers with embedded nodes live through rollouts and slow pods."""

import json
import os
import time
from pathlib import Path

import pytest
from harness import MEASUREMENTS

from workload import NAME

from . import vendor
from .load import Call
from .pods import ALL_KINDS, peak_usage, slow_down
from .verdict import SlowSpell, judge_calls, judge_growth, judge_platform

WORKERS = 4
ROUNDS = int(os.environ.get("TURNSTILE_TEST_RUNS") or 4)
ROUND_SECONDS = int(os.environ.get("TURNSTILE_TEST_SECONDS") or 150)


def slow_spell(pod):
    began_at = time.monotonic()
    for slowness in ALL_KINDS:
        slow_down(pod, slowness, ROUND_SECONDS / 15)
    return SlowSpell(pod.node.process.pid, began_at, time.monotonic())


def roll_out(workload, *, is_gradual):
    """The workers have no readiness probe, so by default all may end before a new one runs."""
    pods, cluster = workload.working(), workload.until_complete()
    workload.namespace.patch("deployments", NAME, {"spec": {"minReadySeconds": 10 * is_gradual}})
    workload.kubectl("rollout", "restart", f"deployment/{NAME}")
    workload.settle(WORKERS, without=pods)
    assert workload.until_complete() == cluster or not is_gradual


def highest(peaks):
    return {name: max(peak[name] for peak in peaks) for name in peaks[0]}


@pytest.mark.timed
def test_soak(workload, tmp_path_factory):
    records = tmp_path_factory.mktemp("calls")
    workload.worker = Path(__file__).with_name("worker.py")
    spells, young, old = [], [], []
    with vendor.serving() as platform:
        workload.variables["SOAK_PORT"] = str(platform.server_address[1])
        workload.variables["SOAK_RECORDS"] = str(records)
        workload.install("in-process", WORKERS)
        began_at = time.monotonic()
        for number in range(ROUNDS):
            pods, ends_at = workload.by_role(), began_at + (number + 1) * ROUND_SECONDS
            spells.append(slow_spell(pods[number % WORKERS]))
            young.append(peak_usage(pods, until=ends_at - ROUND_SECONDS * 0.4))
            old.append(peak_usage(pods, until=ends_at))
            roll_out(workload, is_gradual=number % 2 == 0)
        seconds = time.monotonic() - began_at
        workload.scale(0)
        workload.settle(0)

    lines = [line for file in records.iterdir() for line in file.read_text().splitlines()]
    calls = [Call(*json.loads(line)) for line in lines]
    others = {"clock": time.time() - time.monotonic(), "slow": spells, "calls": platform.arrivals}
    (records / "platform.json").write_text(json.dumps(others))
    findings = [
        *judge_platform(platform.arrivals, seconds),
        *judge_calls(calls, spells),
        # A rollout hides what a process leaks, but the new pods inherit what the ledger leaks.
        *judge_growth("while pods live", highest(young), highest(old)),
        *judge_growth("over rollouts", highest(old[:2]), highest(old[-2:])),
    ]
    connections = len({it.connection for it in calls})
    MEASUREMENTS.append(f"{len(calls)} calls on {connections} connections in {seconds:.0f} s")
    MEASUREMENTS.extend(map(str, findings))
    assert [it for it in findings if not it.has_passed] == [], f"the calls are in {records}"
    assert [pod.name for pod in workload.pods if pod.restarts] == []
