"""The checkpoint after a crash, and one that a cluster cannot read."""

from __future__ import annotations

import gzip
import json
import time

import pytest
from harness import IS_LONG, PATIENCE, wait_until

import state
from fleet import Fleet
from manifests import Resource
from meter import DAILY, PER_MINUTE

pytestmark = [pytest.mark.slow, pytest.mark.one_pod_if_short]


def export(release: str, version: int) -> bytes:
    limits = [{"requestCount": 1, "windowSeconds": 60}]
    lines = [
        {"turnstileExport": {"version": version, "release": release, "id": "test"}},
        {"limits": {"platform": "crm", "connection": "unread", "rateLimits": limits}},
        {"end": {"entries": 1}},
    ]
    return gzip.compress("".join(f"{json.dumps(line)}\n" for line in lines).encode(), mtime=0)


def used_quota(lines: list[Resource]) -> int:
    charges = [line["charges"] for line in lines if "charges" in line]
    limits = [limit for it in charges if it["connection"] == DAILY.name for limit in it["limits"]]
    return sum(amount for limit in limits for amount, _ in limit["counted"])


def test_after_all_pods_are_killed_the_next_cluster_has_the_checkpoint_and_holds(
    fleet: Fleet,
) -> None:
    former = fleet.found()
    state.set_up(fleet)
    pods = fleet.working()
    for pod in pods:
        pod.kill()
    fleet.delete(pods)
    assert fleet.namespace.holder() == former

    fleet.start()
    began = time.monotonic()
    state.check_hold(fleet)
    state.check_settings(fleet)
    exported = [json.loads(line) for line in fleet.run_cli("export").splitlines()]
    assert used_quota(exported) >= state.USED
    state.check_quota(fleet)
    assert former != fleet.until_complete() == fleet.namespace.holder()
    if IS_LONG:
        assert fleet.take(PER_MINUTE, within=2 * PATIENCE) - began >= PER_MINUTE.seconds


@pytest.mark.parametrize(
    ("content", "cause"),
    [(export("0.3.0", 1)[:-20], "damaged"), (export("99.0.0", 2), "newer")],
    ids=["damaged", "of a newer release"],
)
def test_an_unreadable_checkpoint_is_left_untouched_and_the_cluster_waits_for_it(
    fleet: Fleet, content: bytes, cause: str
) -> None:
    fleet.namespace.store_checkpoint(content)
    stored = fleet.namespace.secret()
    fleet.start()
    wait_until(lambda: "waits for its checkpoint" in fleet.logs(), what="the warning")
    warnings = [line for line in fleet.logs().splitlines() if fleet.namespace.secret_name in line]
    assert any(cause in line and "kubectl patch" in line for line in warnings), warnings
    assert fleet.namespace.secret() == stored

    fleet.namespace.store_checkpoint(b"")
    fleet.until_complete()
    assert fleet.succeed("GET", "/v1/limits")["limits"] == []
