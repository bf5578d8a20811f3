"""The Lease names the cluster that grants, whatever happens to it and to the pods."""

from __future__ import annotations

import time

import pytest
from harness import IS_LONG, PATIENCE, wait_until
from harness.name_server import name_server

import state
from figures import Figures, pause
from fleet import Fleet
from meter import PER_MINUTE, PER_SECOND, TIGHT


def test_a_deleted_lease_comes_back_without_a_pause(fleet: Fleet, figures: Figures) -> None:
    cluster = fleet.found()
    began = fleet.take(PER_MINUTE)
    meter = fleet.meter(PER_MINUTE)
    fleet.namespace.delete("leases", fleet.namespace.lease_name)
    assert wait_until(fleet.namespace.holder, what="the Lease") == cluster
    figures.check(pause("the Lease is deleted", meter.longest_pause(PER_MINUTE, began)))
    assert fleet.until_complete() == cluster


@pytest.mark.slow
def test_pods_that_are_deleted_by_force_and_keep_running_exceed_no_limit(fleet: Fleet) -> None:
    if not IS_LONG:
        fleet.settings["TURNSTILE_HEAL_DELAY"] = "4s"
        # Twice as many run at the end.
        fleet.size = 3
    fleet.found()
    # It goes on to call the deleted pods, as their own workers would.
    meter = fleet.meter(PER_SECOND, *TIGHT)
    meter.until_used_up(TIGHT[-1])
    deleted = fleet.working()
    for pod in deleted:
        pod.delete_by_force()
    new = fleet.start()

    def granting() -> set[str | None]:
        granted = [it for it in fleet.pods if it.call("POST", "/v1/try", request)[0] == 200]
        return {pod.status().get("cluster") for pod in granted} if {*new} <= {*granted} else set()

    request = PER_SECOND.request
    clusters = wait_until(granting, 4 * PATIENCE if IS_LONG else PATIENCE, "grants at the new pods")
    assert clusters == {fleet.namespace.holder()}
    meter.first_grant(TIGHT[0], time.monotonic() + (150 if IS_LONG else TIGHT[0].seconds))
    assert wait_until(granting, what="grants at the new pods") == {fleet.namespace.holder()}
    meter.check_limits()


@pytest.mark.slow
def test_a_majority_of_new_pods_waits_for_the_end_of_the_old_ones(fleet: Fleet) -> None:
    fleet.settings["TURNSTILE_HEAL_DELAY"] = "2s"
    previous = fleet.found(1)
    fleet.take(PER_SECOND)
    (old,) = fleet.working()
    old.freeze()
    new = fleet.start(2)
    # The warning comes long after the wait of a successor would have ended.
    warning = f"the new cluster waits for the end of the pods that do not answer ({old.site.ip}:"
    wait_until(lambda: warning in fleet.logs(), 2 * PATIENCE, "the warning")
    assert fleet.namespace.holder() == previous
    assert all(pod.call("POST", "/v1/try", PER_SECOND.request)[0] != 200 for pod in new)

    old.kill()
    fleet.delete([old])
    fleet.take(PER_SECOND)
    assert previous != fleet.until_complete() == fleet.namespace.holder()


@pytest.mark.slow
def test_a_rollout_from_dns_has_no_pause_and_ends_with_the_lease(
    fleet: Fleet, figures: Figures
) -> None:
    def addresses() -> list[str]:
        return [pod.site.ip for pod in fleet.pods if pod.is_listed]

    with name_server(addresses, ttl=30 if IS_LONG else 1) as server:
        settings = fleet.settings
        fleet.settings = settings | {
            "TURNSTILE_PEERS": f"dns:pods.test.:{fleet.namespace.peer_port}",
            "TURNSTILE_NAMESERVER": server,
            "TURNSTILE_EXPECT": "3",
            # With DNS, the first deploy would wait.
            "TURNSTILE_COLD_START_HOLD": "0s",
        }
        cluster = fleet.found()
        state.set_up(fleet)
        assert fleet.namespace.lease() is None
        began = fleet.take(PER_MINUTE)
        meter = fleet.meter(PER_MINUTE, TIGHT[0])
        fleet.settings = settings
        fleet.roll_out()

    assert wait_until(fleet.namespace.holder, what="the Lease") == cluster
    figures.check(pause("a rollout from DNS", meter.longest_pause(PER_MINUTE, began)))
    assert fleet.until_complete() == cluster
    state.check_settings(fleet)
    state.check_quota(fleet)
    meter.check_limits()
