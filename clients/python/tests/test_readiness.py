"""The warnings that quote a node while its cluster can't grant."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import Any

import pytest
from harness import BINARY, PATIENCE, Cluster, free_ports, wait_until

from turnstile import Connection, DeadlineExceeded, RateLimit, Turnstile, Unavailable
from turnstile._wire.json_call import call_http

from .patience import restore_answer_timeout

CALLS = Connection("test", "readiness", rate_limit=RateLimit(1, 3600))
NO_GRANTS = "requests get no slots, because the cluster can't grant: "


@pytest.fixture(autouse=True)
def check_often(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in ("_sessions.readiness", "_embedded_node"):
        monkeypatch.setattr(f"turnstile.{module}.CHECK_SECONDS", 0.1)


def warnings(caplog: pytest.LogCaptureFixture, start: str) -> list[str]:
    return [message for message in caplog.messages if message.startswith(start)]


@pytest.fixture
def reasons(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The address and the detail of each answer of ``/readyz``; empty for a node that is ready."""
    seen: list[str] = []

    def record(address: str, *arguments: Any) -> tuple[int, bytes]:
        status, body = call_http(address, *arguments)
        seen.append("" if status == 200 else f"{address}: {json.loads(body)['detail']}")
        return status, body

    monkeypatch.setattr("turnstile._sessions.readiness.call_http", record)
    return seen


def test_a_full_limit_is_not_logged(
    client: Turnstile, reasons: list[str], caplog: pytest.LogCaptureFixture
) -> None:
    def was_checked_twice() -> bool:
        with pytest.raises(DeadlineExceeded):
            client.acquire(CALLS, timeout=0.2)
        return reasons.count("") >= 2

    client.acquire(CALLS).done()
    wait_until(was_checked_twice)
    assert warnings(caplog, NO_GRANTS) == []


def test_a_lost_majority_is_logged_once(
    cluster: Cluster,
    reasons: list[str],
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    survivor, *others = cluster.nodes
    # Another spelling of the address gives the second client a session of its own.
    with (
        Turnstile([survivor.address]) as waiting,
        Turnstile([f"http://{survivor.address}"]) as trying,
    ):
        waiting.acquire(CALLS).done()
        restore_answer_timeout(monkeypatch)
        for node in others:
            node.kill()

        def call() -> None:
            with suppress(DeadlineExceeded, Unavailable):
                waiting.acquire(CALLS, timeout=0.2)
            with suppress(Unavailable):
                trying.try_acquire(Connection("test", "try", rate_limit=RateLimit(99, 1)))

        def have_both_warned() -> bool:
            call()
            return len(warnings(caplog, NO_GRANTS)) >= 2

        wait_until(have_both_warned)
        call()
        quoted = sorted(it.removeprefix(NO_GRANTS) for it in warnings(caplog, NO_GRANTS))
        assert [reason.partition(": ")[0] for reason in quoted] == [*waiting.nodes, *trying.nodes]
        assert set(quoted) <= set(reasons)


def test_a_timeout_without_a_majority_says_that_the_cluster_is_down(cluster: Cluster) -> None:
    survivor, *others = cluster.nodes
    for node in others:
        node.kill()

    def names_outage(client: Turnstile) -> bool:
        with pytest.raises(DeadlineExceeded) as raised:
            client.acquire(CALLS, timeout=0.3)
        return "the cluster is down" in str(raised.value)

    for nodes in ([survivor], cluster.nodes):
        with Turnstile([node.address for node in nodes]) as client:
            wait_until(partial(names_outage, client))


def test_an_embedded_node_that_waits_for_its_peers_is_quoted(
    caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    start = "waiting for the embedded node to start: "
    peers = [f"127.0.0.1:{port}" for port in free_ports(2)]
    with ThreadPoolExecutor() as pool:
        first = pool.submit(Turnstile.embedded, peers, peer_listen=peers[0], log="error")
        try:
            wait_until(lambda: warnings(caplog, start))
            [warning] = warnings(caplog, start)
            assert warning.removeprefix(start).split(": ")[1].startswith("the node is starting")
        finally:
            with Turnstile.embedded(peers, peer_listen=peers[1], log="error"):
                first.result(PATIENCE).close()


def test_without_waiting_an_embedded_node_lets_the_calls_wait_for_its_peers(monkeypatch):
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    with pytest.raises(Unavailable, match="exited"):
        Turnstile.embedded(wait=False, shards=0)
    peers = [f"127.0.0.1:{port}" for port in free_ports(2)]
    options = {"wait": False, "log": "error", "cold_start_hold": "0s"}
    first = Turnstile.embedded(peers, peer_listen=peers[0], **options)
    with ThreadPoolExecutor() as pool, first:
        call = pool.submit(first.throttle, CALLS, lambda: "called")
        with Turnstile.embedded(peers, peer_listen=peers[1], **options):
            assert call.result(PATIENCE) == "called"
