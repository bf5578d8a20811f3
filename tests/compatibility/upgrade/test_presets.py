"""A user's route keeps the limit that the preset `stripe` has for each endpoint."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from harness.mock_platform import Answer, mock_platform

from nodes import Processes, run
from releases import TODAY


@pytest.fixture
def url() -> Iterator[str]:
    with mock_platform(lambda _: Answer(204, {"content-type": "text/plain"}, b"")) as url:
        yield url


def test_a_stated_route_counts_for_its_endpoint(url: str, processes: Processes) -> None:
    flags = ["--memory", "--cold-start-hold", "0s", "--gateway-allow-hosts", "127.0.0.1"]
    node = processes.node(TODAY, *flags).ready()
    routes = [
        "/v1/refunds cost=2",
        "/v1/prices queue=prices limit=50/1s",
        "/v1/topups cost=5",
        "/v1/billing/meter_events queue=meter-events limit=500/1s",
        "POST /v1/{resource} cost=2",
        "/v2/:resource cost=4",
        "/v3/{resource} cost=4 scope=endpoint cost=2",
    ]
    # With a window of an hour, the result does not depend on the machine's speed.
    flags = ["--preset", "stripe", "--url", url, "--scope", "endpoint=4/1h"]
    flags += [f"--route={route}" for route in routes]
    ran = run(TODAY, "upstreams", "set", "u", *flags, "--node", node.address)
    assert ran.returncode == 0, ran.stderr

    def passed(path: str) -> int:
        request = ("POST", f"/proxy/u{path}", None, {"Turnstile-Max-Wait": "60s"})
        return [node.request(*request)[0] for _ in range(5)].count(204)

    expected = {
        "/v1/refunds": 2,
        "/v1/prices": 4,
        "/v1/customers": 2,
        "/v1/charges": 2,
        "/v2/accounts": 1,
        "/v2/events": 1,
        "/v3/accounts": 2,
        # The preset's own routes still tell resources apart.
        "/v1/customers/1": 4,
        "/v1/charges/1": 4,
        # Stripe exempts meter events.
        "/v1/billing/meter_events": 5,
        # This cost never fits into the scope, but a stored upstream may have such a route.
        "/v1/topups": 5,
    }
    assert {path: passed(path) for path in expected} == expected
