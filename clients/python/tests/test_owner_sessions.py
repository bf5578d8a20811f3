"""A busy client sends each acquire to the node that owns its connection."""

from __future__ import annotations

import threading

import pytest
from harness import PATIENCE, Cluster, metric, wait_until

from turnstile import AlreadyGranted, Connection, RateLimit, Turnstile
from turnstile._sessions.session import Session

CONNECTIONS = [
    Connection("owners", str(number), rate_limit=RateLimit(1_000_000, 1)) for number in range(30)
]


def use_all(client: Turnstile) -> None:
    for connection in CONNECTIONS:
        client.throttle(connection, lambda: None, timeout=PATIENCE)


@pytest.fixture(autouse=True)
def any_client_is_busy(monkeypatch: pytest.MonkeyPatch) -> None:
    """However slow the machine is, a client connects to the owners and stays connected."""
    for setting, value in {
        "DETOURS_OF_BUSY": 1,
        "RECONNECT_SECONDS": 0.1,
        "IDLE_SECONDS": 3600,
    }.items():
        monkeypatch.setattr(f"turnstile._sessions.owners._{setting}", value)


def others(client: Turnstile) -> list[Session]:
    """The sessions besides the first one."""
    return list(client._handle.sessions._others.values())


def let_idle_sessions_end(client: Turnstile, cluster: Cluster) -> None:
    def set_idle_seconds(seconds: float) -> None:
        for session in others(client):
            session._idle_seconds = seconds
            session._wake()

    set_idle_seconds(0.2)
    wait_until(
        lambda: sum(metric(node, "turnstile_sessions") for node in cluster.nodes) == 1,
        what="the end of idle sessions",
    )
    set_idle_seconds(3600)


def takes_no_detour(client: Turnstile, cluster: Cluster) -> bool:
    """Uses all connections. Returns whether each node has granted what it has received."""

    def count(name: str) -> list[float]:
        return [metric(node, name) for node in cluster.nodes]

    names = "turnstile_grants_total", 'turnstile_requests_total{result="granted"}'
    before = [count(name) for name in names]
    use_all(client)
    granted, received = (
        [now - then for then, now in zip(counts, count(name), strict=True)]
        for name, counts in zip(names, before, strict=True)
    )
    return granted == received and all(granted)


def test_a_busy_client_uses_the_owners_while_they_serve(cluster: Cluster) -> None:
    threads_before = set(threading.enumerate())
    with Turnstile(cluster.addresses) as client:
        wait_until(lambda: takes_no_detour(client, cluster), what="acquires without a detour")
        assert all(session._idle_seconds == 3600 for session in others(client))

        # An id is in use for the whole process, whichever nodes own the connections.
        permit = client.acquire(CONNECTIONS[0], request_id="one")
        for connection in CONNECTIONS:
            with pytest.raises(AlreadyGranted):
                client.acquire(connection, request_id="one")
        permit.done()

        lost = cluster.nodes[1]
        lost.kill()
        use_all(client)
        lost.spawn()
        lost.wait_until_serving()
        wait_until(lambda: takes_no_detour(client, cluster), what="a session with the new run")

        let_idle_sessions_end(client, cluster)
        wait_until(lambda: takes_no_detour(client, cluster), what="sessions that are used again")

        cluster.isolate(cluster.nodes[2])
        use_all(client)
    wait_until(lambda: set(threading.enumerate()) <= threads_before, what="the end of all threads")


def test_slots_that_were_held_for_long_are_returned_before_the_client_closes(
    cluster: Cluster,
) -> None:
    hourly = [
        Connection("held", str(number), rate_limit=RateLimit(2, 3600)) for number in range(20)
    ]
    with Turnstile(cluster.addresses) as client:
        wait_until(lambda: takes_no_detour(client, cluster), what="acquires without a detour")
        # The first grant names the owner.
        for connection in hourly:
            client.throttle(connection, lambda: None)
        permits = [client.acquire(connection) for connection in hourly]
        let_idle_sessions_end(client, cluster)
        for permit in permits:
            permit.give_back()
    with Turnstile(cluster.addresses) as client:
        for connection in hourly:
            client.throttle(connection, lambda: None, timeout=PATIENCE)
