"""Nodes that are unreachable, fail, stay silent, or break the protocol."""

from __future__ import annotations

import socket
import threading
import time
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import h2.config
import h2.connection
import pytest
from harness import NodeProcess, free_ports, wait_until

from turnstile import (
    Closed,
    Connection,
    DeadlineExceeded,
    NotNow,
    RateLimit,
    Refused,
    Turnstile,
    Unavailable,
)
from turnstile._grpc import GrpcConnection
from turnstile._pending import PendingAcquire

from .recorder import settled

SLOW = RateLimit(1, 60)


def unused_address() -> str:
    """An address without a server."""
    return f"127.0.0.1:{free_ports(1)[0]}"


@contextmanager
def fake_server(reply: bytes, accepted: list[socket.socket] | None = None) -> Iterator[str]:
    """A server that sends the same bytes on each connection. It adds its connections to
    ``accepted``.
    """
    server = socket.create_server(("127.0.0.1", 0))
    connections = [] if accepted is None else accepted

    def accept() -> None:
        while True:
            try:
                connection, _ = server.accept()
            except OSError:
                return
            connections.append(connection)
            connection.sendall(reply)

    thread = threading.Thread(target=accept)
    thread.start()
    try:
        yield f"127.0.0.1:{server.getsockname()[1]}"
    finally:
        server.shutdown(socket.SHUT_RDWR)
        server.close()
        thread.join()
        for connection in connections:
            connection.close()


def accept_and_end_session() -> bytes:
    """The bytes of a node that accepts a session and ends it at once, as a stopping node does."""
    client = GrpcConnection("node:1")
    server = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False))
    server.initiate_connection()
    stream = client.open("/turnstile.v1.ThrottleService/Session")
    server.receive_data(client.data_to_send())
    server.send_headers(stream, [(":status", "200"), ("content-type", "application/grpc")])
    server.send_headers(
        stream, [("grpc-status", "14"), ("grpc-message", "stopping")], end_stream=True
    )
    return server.data_to_send()


def test_unreachable_nodes_fail_a_try_at_once_and_other_calls_in_time(name: str) -> None:
    with Turnstile([unused_address(), unused_address()]) as client:
        connection = Connection("test", name, rate_limit=SLOW)
        began = time.monotonic()
        assert client.try_throttle(connection, lambda: 1) is None
        assert client.try_throttle(connection, lambda: 1, on_unreachable="open") == 1
        with pytest.raises(Unavailable) as refused:
            client.try_acquire(connection)
        assert time.monotonic() - began < 1
        assert refused.value.retry_after == 1
        with pytest.raises(DeadlineExceeded, match="refused"):
            client.acquire(connection, timeout=0.2)
        with pytest.raises(Unavailable, match="refused"):
            client.acquire(connection, max_wait=0)


def test_a_silent_address_of_a_host_name_is_skipped(
    shared_node: NodeProcess, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The backlog of this server is full, so it does not answer further connections.
    with (
        socket.create_server(("127.0.0.1", 0), backlog=0) as silent,
        socket.create_connection(silent.getsockname()),
    ):
        port = int(shared_node.address.rpartition(":")[2])
        found = [
            (socket.AF_INET, socket.SOCK_STREAM, 0, "", address)
            for address in (silent.getsockname(), ("127.0.0.1", port))
        ]
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: found)
        with Turnstile([f"several.test:{port}"]) as client:
            client.acquire(Connection("test", name, rate_limit=SLOW), timeout=5).done()


def test_connecting_is_retried_while_no_thread_can_start(
    shared_node: NodeProcess, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    start = threading.Thread.start
    refused: list[threading.Thread] = []

    def start_some(thread: threading.Thread) -> None:
        if thread.name == "turnstile-connect" and len(refused) < 3:
            refused.append(thread)
            raise RuntimeError("can't start new thread")
        start(thread)

    monkeypatch.setattr(threading.Thread, "start", start_some)
    # Another spelling of the address, so that this client has its own session.
    with Turnstile([shared_node.address.replace("127.0.0.1", "localhost")]) as client:
        client.acquire(Connection("test", name, rate_limit=SLOW), timeout=5).done()
    assert len(refused) == 3


def test_the_loss_of_all_nodes_and_their_return_are_logged_once(
    name: str, caplog: pytest.LogCaptureFixture
) -> None:
    node = NodeProcess(["--memory"], address=unused_address())
    with (
        Turnstile([unused_address(), node.address]) as client,
        caplog.at_level("INFO", "turnstile"),
    ):
        connection = Connection("test", name, rate_limit=SLOW)
        for _ in range(3):
            assert client.try_throttle(connection, lambda: 1) is None
        (record,) = caplog.records
        assert record.levelname == "WARNING"
        assert f"{node.address}: " in record.getMessage()
        node.spawn()
        try:
            node.wait_until_serving()
            client.acquire(connection, timeout=10).done()
        finally:
            node.end()
        # The call can return before the message is logged.
        wait_until(lambda: len(caplog.records) >= 2, what="a second log message")
        assert [record.levelname for record in caplog.records[:2]] == ["WARNING", "INFO"]


def test_nodes_that_end_every_session_are_retried_with_growing_pauses(
    name: str, caplog: pytest.LogCaptureFixture
) -> None:
    for nodes in (1, 2):
        caplog.clear()
        sessions: list[socket.socket] = []
        with ExitStack() as stack, caplog.at_level("INFO", "turnstile"):
            addresses = [
                stack.enter_context(fake_server(accept_and_end_session(), sessions))
                for _ in range(nodes)
            ]
            client = stack.enter_context(Turnstile(addresses))
            with pytest.raises(DeadlineExceeded, match="stopping"):
                client.acquire(Connection("test", name, rate_limit=SLOW), timeout=2)
        # The pauses are 0.04, 0.08, 0.16, 0.32 and then 0.5 s.
        assert 3 * nodes < len(sessions) < 10 * nodes
        assert [record.levelname for record in caplog.records] == ["WARNING"]


def test_an_idle_session_counts_as_available_while_its_node_answers_pings(
    node: NodeProcess, name: str, caplog: pytest.LogCaptureFixture
) -> None:
    connection = Connection("test", name, rate_limit=SLOW)
    with (
        Turnstile([unused_address(), node.address]) as client,
        caplog.at_level("INFO", "turnstile"),
    ):
        client.acquire(connection).done()
        session = client._handle.sessions.first
        node.kill()
        wait_until(lambda: session._failed_attempts >= 2, what="the loss of all nodes")
        node.spawn()
        node.wait_until_serving()
        wait_until(lambda: session._failed_attempts == 0, within=20, what="answers to pings")
        wait_until(lambda: len(caplog.records) == 2, what="a second log message")
        assert [record.levelname for record in caplog.records] == ["WARNING", "INFO"]


def test_a_waiting_request_is_served_when_the_node_starts(name: str) -> None:
    node = NodeProcess(["--memory"], address=unused_address())
    with Turnstile([node.address]) as client:
        waiter = threading.Thread(
            target=lambda: client.acquire(Connection("test", name, rate_limit=SLOW)).done()
        )
        waiter.start()
        wait_until(
            lambda: client._handle.sessions.first._failed_attempts > 2, what="three attempts"
        )
        node.spawn()
        try:
            node.wait_until_serving()
            waiter.join(10)
            assert not waiter.is_alive()
        finally:
            node.end()


@pytest.mark.parametrize("reply", [b"", b"HTTP/1.1 400 Bad Request\r\n\r\n", b"\0" * 64])
def test_a_server_that_is_silent_or_speaks_another_protocol_is_skipped(
    shared_node: NodeProcess, name: str, reply: bytes
) -> None:
    with fake_server(reply) as address, Turnstile([address, shared_node.address]) as client:
        began = time.monotonic()
        assert client.throttle(Connection("test", name, rate_limit=SLOW), lambda: 1) == 1
        assert time.monotonic() - began < 3
    with fake_server(reply) as address, Turnstile([address]) as client:
        began = time.monotonic()
        with pytest.raises(Refused if reply else Unavailable):
            client.try_acquire(Connection("test", name, rate_limit=SLOW))
        assert time.monotonic() - began < 1.5


def test_a_waiting_request_survives_a_restart_of_its_node(node: NodeProcess, name: str) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(1, 2))
    with Turnstile([node.address]) as client:
        client.acquire(connection).done()
        served = threading.Event()
        waiter = threading.Thread(target=lambda: client.throttle(connection, served.set))
        waiter.start()
        session = client._handle.sessions.first
        wait_until(lambda: session._protocol._pending, what="a waiting request")
        node.kill()
        wait_until(lambda: session._link is None, what="the loss of the node")
        assert not served.is_set()
        node.spawn()
        node.wait_until_serving()
        assert served.wait(10)
        waiter.join(10)


def test_the_client_leaves_a_suspended_node(
    node: NodeProcess, shared_node: NodeProcess, name: str
) -> None:
    connection = Connection("test", name, rate_limit=SLOW)
    with Turnstile([node.address, shared_node.address]) as client:
        client.acquire(connection).done()
        node.pause()
        began = time.monotonic()
        # The other node has granted nothing yet, because the two are not a cluster.
        client.acquire(connection, timeout=10).done()
        assert 0.5 < time.monotonic() - began < 4


def test_a_timeout_also_ends_a_request_without_a_node(node: NodeProcess, name: str) -> None:
    connection = Connection("test", name, rate_limit=SLOW)
    with Turnstile([node.address]) as client:
        client.acquire(connection).done()
        ended: list[tuple[float, BaseException]] = []
        began = time.monotonic()

        def wait() -> None:
            with pytest.raises(DeadlineExceeded) as refused:
                client.acquire(connection, timeout=1)
            ended.append((time.monotonic() - began, refused.value))

        waiter = threading.Thread(target=wait)
        waiter.start()
        wait_until(
            lambda: client._handle.sessions.first._protocol._pending, what="a waiting request"
        )
        node.kill()
        waiter.join(5)
        assert len(ended) == 1
        assert 1 <= ended[0][0] < 3


def test_reconciles_of_a_lost_session_are_sent_in_the_next_one(
    node: NodeProcess, name: str
) -> None:
    model = Connection("test", name, rate_limit=RateLimit(1000, 60, "tokens"))
    with Turnstile([node.address]) as client:
        permits = [client.acquire(model, tokens=2) for _ in range(300)]
        session = client._handle.sessions.first
        node.pause()
        refunds: list[int] = []
        threads = [
            threading.Thread(
                target=lambda permit=permit: refunds.append(permit.reconcile(1).refunded.tokens)
            )
            for permit in permits
        ]
        for thread in threads:
            thread.start()
        wait_until(lambda: session._link is None, what="the loss of the suspended node")
        node.resume()
        for thread in threads:
            thread.join(10)
        # Each reconcile counts once, even if it was sent twice.
        client.acquire(model, tokens=700, timeout=5).done()
        assert client.try_acquire(model) is None
        assert refunds == [1] * 300


def test_a_slot_can_be_given_back_in_a_later_session(node: NodeProcess, name: str) -> None:
    connection = Connection("test", name, rate_limit=SLOW)
    with Turnstile([node.address]) as client:
        permit = client.acquire(connection)
        session = client._handle.sessions.first
        # Breaks the connection, while the node continues.
        assert session._link is not None
        session._link.socket.shutdown(socket.SHUT_RDWR)
        wait_until(
            lambda: session._protocol._session_number == 2 and session._protocol.is_open,
            what="the next session",
        )
        with pytest.raises(NotNow):
            client.acquire(connection, max_wait=1)
        permit.give_back()
        client.acquire(connection, timeout=5).done()


def test_a_late_grant_of_a_lost_session_is_granted_again(node: NodeProcess, name: str) -> None:
    with Turnstile([node.address]) as client:
        session = client._handle.sessions.first
        pending = PendingAcquire.of(
            Connection("test", name, rate_limit=SLOW), request_id=uuid.uuid4()
        )
        session.acquire(pending)
        held = settled(pending.answer, within=5)
        assert session._link is not None
        session._link.socket.shutdown(socket.SHUT_RDWR)
        wait_until(
            lambda: session._protocol._session_number == 2 and session._protocol.is_open,
            what="the next session",
        )
        session.reacquire(pending, held)
        assert settled(pending.answer, within=5).request_id == held.request_id


def test_closing_a_client_during_other_calls_loses_no_message(node: NodeProcess, name: str) -> None:
    busy = Connection("test", f"{name}-busy", rate_limit=RateLimit(1_000_000, 1))
    # Another spelling of the address, so that this client has its own session.
    with Turnstile([node.address.replace("127.0.0.1", "localhost")]) as other:
        for number in range(40):
            connection = Connection("test", f"{name}-{number}", rate_limit=SLOW)
            with Turnstile([node.address]) as client:
                permit = client.acquire(connection)
                threads = [
                    threading.Thread(target=call_until_closed, args=(client, busy))
                    for _ in range(8)
                ]
                for thread in threads:
                    thread.start()
                permit.give_back()
            for thread in threads:
                thread.join(10)
            other.acquire(connection, timeout=5).done()


def call_until_closed(client: Turnstile, connection: Connection) -> None:
    try:
        while True:
            client.acquire(connection).done()
    except Closed:
        return


def test_closing_a_client_does_not_wait_for_a_suspended_node(node: NodeProcess, name: str) -> None:
    client = Turnstile([node.address])
    client.acquire(Connection("test", name, rate_limit=SLOW)).give_back()
    node.pause()
    began = time.monotonic()
    client.close()
    assert time.monotonic() - began < 1.5
