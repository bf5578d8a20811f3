"""The permits and tickets of the previous release work at every stage of a rolling upgrade."""

from __future__ import annotations

import pytest
from harness import wait_until

from fleet import Fleet, may_starve
from releases import PREVIOUS, TODAY

pytestmark = [may_starve, pytest.mark.released_binary]

PLACE = {"maxConcurrent": 1, "leaseSeconds": 3600}

# Enough that each node owns some.
CONNECTIONS = 9


def ask(node, number, **more):
    request = {"platform": "jobs", "connection": str(number), "rateLimit": PLACE}
    request |= {"scopes": [{"name": "user", "rateLimit": PLACE}], "deferAfterSeconds": 0}
    return node.request("POST", "/v1/acquire", request | more)[1]


def first_permit(node, number):
    """A busy node of the release may not decide in time, even if the slot is free."""
    return wait_until(lambda: ask(node, number, deferAfterSeconds=10).get("permit"), what="a slot")


def come_back(node, number, ticket):
    return wait_until(lambda: ask(node, number, ticket=ticket).get("permit"), what="the job")


def test_holds_are_renewed_and_ended_and_jobs_return_at_nodes_of_both_releases(processes, tmp_path):
    fleet = Fleet(processes, tmp_path, 3)
    fleet.start(PREVIOUS.program, 0, 1, 2)
    fleet.await_newest_level()
    # A group for each stage, so that all permits and tickets are those of the release.
    groups = [range(it * CONNECTIONS, (it + 1) * CONNECTIONS) for it in range(3)]
    previous = fleet.any_node()
    permits = {number: first_permit(previous, number) for group in groups for number in group}
    tickets = {number: ask(previous, number)["ticket"] for number in permits}

    for place, group in enumerate(groups):
        fleet.stop(place)
        fleet.start(TODAY, place)
        if place == 2:
            fleet.await_newest_level()
        today, other = fleet.nodes[place], fleet.nodes[(place + 1) % 3]

        def are_renewed(node=today):
            answer = node.request("POST", "/v1/renew", {"permits": list(permits.values())})[1]
            return {it["outcome"] for it in answer["renewals"]} == {"renewed"}

        wait_until(are_renewed, what="the renewals")
        for number in group:
            assert "permit" not in ask(today, number, ticket=tickets[number])
            end = "/v1/done" if number % 2 else "/v1/give-back"
            assert today.request("POST", end, {"permit": permits.pop(number)})[0] == 204
            # Only if both of its places are free, and the permit works at either release.
            permit = come_back(today, number, tickets[number])
            assert other.request("POST", "/v1/done", {"permit": permit})[0] == 204


def test_a_quota_of_an_operator_grants_under_a_leader_of_the_release(processes, tmp_path):
    fleet = Fleet(processes, tmp_path, 3)
    fleet.start(PREVIOUS.program, 0, 1)
    fleet.await_newest_level()
    fleet.start(TODAY, 2)
    today = fleet.nodes[2]
    paths = (f"/v1/connections/jobs/{number}" for number in range(999))
    path = next(
        it for it in paths if today.request("GET", it)[1]["owner"] == today.cluster()["node"]
    )
    number = path.rsplit("/", 1)[1]
    quota = {"rateLimits": [{"requestCount": 9, "per": "day", "timeZone": "UTC"}]}
    status, refusal = today.request("PUT", f"/v1/limits/jobs/{number}", quota)
    assert (status, refusal["reason"]) == (409, "UPGRADE_NEEDED")
    assert "--replace-all" in refusal["detail"]
    quota["replaceAll"] = True
    assert today.request("PUT", f"/v1/limits/jobs/{number}", quota)[0] in {200, 201}
    wait_until(lambda: ask(today, number).get("permit"), what="a grant")
