"""The warnings that quote a node while its cluster can't grant."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from harness import BINARY, Cluster, free_ports, wait_until

from turnstile import Connection, Credentials, DeadlineExceeded, RateLimit, Turnstile, Unavailable
from turnstile._json_call import call_http

CALLS = Connection("test", "readiness", rate_limit=RateLimit(1, 3600))


@pytest.fixture(autouse=True)
def check_often(monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> None:
    # The Celery worker of an earlier test raises the level of the root logger.
    caplog.set_level("WARNING", "turnstile")
    for module in ("_readiness", "_embedded_node"):
        monkeypatch.setattr(f"turnstile.{module}.CHECK_SECONDS", 0.1)


def warnings(caplog: pytest.LogCaptureFixture, start: str) -> list[str]:
    return [message for message in caplog.messages if message.startswith(start)]


def reason_of(address: str) -> str:
    """The address and what ``/readyz`` reports there."""
    _, body = call_http(address, Credentials(), "GET", "/readyz", None)
    return f"{address}: {json.loads(body)['detail']}"


def test_a_lost_majority_is_logged_once_and_a_full_limit_never(
    cluster: Cluster, caplog: pytest.LogCaptureFixture
) -> None:
    start = "requests get no slots, because the cluster can't grant: "
    survivor, *others = cluster.nodes
    # Another spelling of the address gives the second client a session of its own.
    with (
        Turnstile([survivor.address]) as waiting,
        Turnstile([f"http://{survivor.address}"]) as trying,
    ):
        waiting.acquire(CALLS).done()
        with pytest.raises(DeadlineExceeded):
            waiting.acquire(CALLS, timeout=0.4)
        assert warnings(caplog, start) == []

        for node in others:
            node.kill()

        def call() -> None:
            with suppress(DeadlineExceeded, Unavailable):
                waiting.acquire(CALLS, timeout=0.2)
            with suppress(Unavailable):
                trying.try_acquire(Connection("test", "try", rate_limit=RateLimit(99, 1)))

        def have_both_warned() -> bool:
            call()
            return len(warnings(caplog, start)) >= 2

        wait_until(have_both_warned, within=30)
        call()
        assert sorted(warnings(caplog, start)) == [
            start + reason_of(address) for address in (*waiting.nodes, *trying.nodes)
        ]


def test_an_embedded_node_that_waits_for_its_peers_is_quoted(
    caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    start = "waiting for the embedded node to start: "
    peers = [f"127.0.0.1:{port}" for port in free_ports(2)]
    with ThreadPoolExecutor() as pool:
        first = pool.submit(Turnstile.embedded, peers, peer_listen=peers[0], log="error")
        try:
            wait_until(lambda: warnings(caplog, start), within=30)
            [warning] = warnings(caplog, start)
            assert warning.removeprefix(start).split(": ")[1].startswith("the node is starting")
        finally:
            with Turnstile.embedded(peers, peer_listen=peers[1], log="error"):
                first.result(30).close()
