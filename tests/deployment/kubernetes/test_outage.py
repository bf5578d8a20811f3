"""An outage of the API server alone stops nothing."""

from __future__ import annotations

import time

import pytest
from harness import IS_LONG, wait_until

from figures import Figures, pause
from fleet import Fleet
from meter import PER_MINUTE, PER_SECOND, TIGHT
from relay import Relay

OUTAGE_SECONDS = 90 if IS_LONG else 15
"""Each outlasts the records, and a mandate with its form's `heal_delay`."""


@pytest.mark.slow
@pytest.mark.parametrize(
    "kind", [pytest.param("refuses", marks=pytest.mark.one_pod_if_short), "is silent"]
)
def test_an_outage_under_load_causes_no_pause(
    fleet: Fleet, relay: Relay, figures: Figures, kind: str
) -> None:
    if not IS_LONG:
        fleet.settings["TURNSTILE_HEAL_DELAY"] = "2s"
    cluster = fleet.found()
    fleet.take(PER_MINUTE)
    meter = fleet.meter(PER_SECOND, PER_MINUTE, TIGHT[0], period=0.1 if IS_LONG else 0.25)
    began = time.monotonic()
    relay.refuse() if kind == "refuses" else relay.drop()
    meter.grants_in(OUTAGE_SECONDS)
    assert not relay.seen("get leases", since=began + OUTAGE_SECONDS / 2)

    # Only nodes that use the API again can notice this.
    fleet.namespace.delete("leases", fleet.namespace.lease_name)
    relay.open()
    assert wait_until(fleet.namespace.holder, what="the Lease") == cluster
    longest = max(meter.longest_pause(limit, began) for limit in (PER_SECOND, PER_MINUTE))
    figures.check(pause(f"the API server {kind} for {OUTAGE_SECONDS} s", longest))
    assert fleet.until_complete() == cluster
    meter.check_limits()


@pytest.mark.one_pod_if_short
def test_nodes_that_start_during_an_outage_found_their_cluster_after_it(
    fleet: Fleet, relay: Relay
) -> None:
    relay.refuse()
    pods = fleet.start()
    wait_until(lambda: all(pod.call("GET", "/livez")[0] == 200 for pod in pods), what="the start")
    assert all(pod.call("POST", "/v1/try", PER_SECOND.request)[0] == 503 for pod in pods)
    relay.open()
    fleet.take(PER_MINUTE, within=PER_MINUTE.seconds / 2)
    assert fleet.until_complete() == fleet.namespace.holder()
