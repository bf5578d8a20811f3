"""Harmless extra parameters and fields are ignored. One that would be misread is refused."""

from __future__ import annotations

import http.client
from collections.abc import Iterator
from contextlib import closing

import pytest
from harness import PATIENCE, wait_until

from nodes import Node, Processes
from releases import TODAY

pytestmark = pytest.mark.xdist_group("extras")

LIMIT = {"rateLimit": {"requestCount": 99, "windowSeconds": 1}}
ACQUIRE = {"platform": "p", "connection": "c", **LIMIT}


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Processes() as processes:
        yield processes.node(TODAY, "--memory", "--cold-start-hold", "0s").ready()


def test_harmless_parameters_are_ignored_and_logged_once_without_values(node: Node) -> None:
    for query in ("job=private", "job=a&job=%ff", "platform=p&connection=c", "label=a", "last"):
        status, granted = node.request("POST", f"/v1/acquire?{query}", ACQUIRE)
        assert status == 200, granted
        assert node.request("POST", "/v1/give-back?_=17", {"permit": granted["permit"]})[0] == 204
    wait_until(lambda: "ignoring `last`" in node.output, what="the warning")
    assert node.output.count("ignoring `job`") == 1
    assert "private" not in node.output
    assert node.request("GET", "/unregister/none?job=a")[0] == 404


@pytest.mark.parametrize("body", [{"reason": "incident"}, {"platform": "p", "connection": "a/b"}])
def test_harmless_fields_are_ignored(node: Node, body: dict[str, str]) -> None:
    path = "/v1/connections/p/a%2Fb"
    for change, is_paused in (("pause", True), ("reset", True), ("resume", False)):
        assert node.request("POST", f"{path}/{change}", body)[0] == 204
        assert node.request("GET", path, body)[1]["isPaused"] == is_paused
    assert node.request("PUT", "/v1/limits/p/a%2Fb", LIMIT)[0] == 200
    assert node.request("DELETE", "/v1/limits/p/a%2Fb", {**body, **LIMIT})[0] in {200, 204}


def test_fields_beside_an_extra_are_obeyed(node: Node) -> None:
    path, body = "/v1/connections/p/timed", {"reason": "incident", "seconds": 3000, "scope": "a"}
    assert node.request("POST", f"{path}/pause", body)[0] == 204
    assert 0 < node.request("GET", f"{path}?scope=a")[1]["pausedForSeconds"] <= 3000
    assert not node.request("GET", path)[1]["isPaused"]


@pytest.mark.parametrize(
    ("body", "status"),
    [
        ("reason=incident", 204),
        ('{"reason": "incident"}', 204),
        ("seconds=60", 415),
        ('{"seconds": 60,}', 400),
        ("60", 400),
    ],
)
def test_a_body_without_a_type_may_have_only_extras(node: Node, body: str, status: int) -> None:
    with closing(http.client.HTTPConnection(node.address, timeout=PATIENCE)) as connection:
        connection.request("POST", "/v1/connections/p/untyped/pause", body)
        assert connection.getresponse().status == status


@pytest.mark.parametrize(
    ("call", "body", "field"),
    [
        ("POST /v1/acquire?job=a&cost=5", ACQUIRE, "cost"),
        ("POST /v1/acquire?max_wait=5", ACQUIRE, "max_wait"),
        ("POST /v1/acquire?connection=other", ACQUIRE, "connection"),
        ("POST /v1/try?nicenes=1", ACQUIRE, "nicenes"),
        ("POST /v1/connections/p/c/pause", {"secnods": 60}, "secnods"),
        ("POST /v1/connections/p/c/pause", {"durationMs": 60}, "durationMs"),
        ("POST /v1/connections/p/c/pause", {"connection": "other"}, "connection"),
        ("POST /v1/connections/p/c/resume", {"seconds": 60}, "seconds"),
        ("POST /v1/connections/p/c/reset", {"scopes": ["a"]}, "scopes"),
        ("DELETE /v1/limits/p/c", {"scope": "a"}, "scope"),
        ("GET /v1/connections", {"top": 1}, "top"),
    ],
)
def test_a_request_that_would_be_misread_is_refused(
    node: Node, call: str, body: object, field: str
) -> None:
    status, problem = node.request(*call.split(), body)
    assert (status, problem["field"]) == (400, field)
    assert not node.request("GET", "/v1/connections/p/c")[1]["isPaused"]
