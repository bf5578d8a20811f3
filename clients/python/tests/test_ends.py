"""Nodes that are unreachable, fail, stay silent, or break the protocol."""

from __future__ import annotations

import socket
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import h2.config
import h2.connection
import pytest
from harness import IS_LONG, PATIENCE, NodeProcess, free_addresses, wait_until

from turnstile import (
    Closed,
    Connection,
    DeadlineExceeded,
    RateLimit,
    Turnstile,
    Unavailable,
)
from turnstile._wire.grpc import GrpcConnection

from .patience import restore_answer_timeout
from .test_logger import Recorded

SLOW = RateLimit(1, 3600)


def unused_address() -> str:
    """An address without a server."""
    return free_addresses(1)[0]


def reports_of(log: Recorded) -> list[str]:
    """The levels of the messages about the loss of all nodes and their return."""
    return [line.partition(":")[0] for line in log if " is available" in line]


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


def test_unreachable_nodes_fail_a_try_at_once_and_other_calls_in_time(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    with Turnstile([unused_address(), unused_address()]) as client:
        connection = Connection("test", name, rate_limit=SLOW)
        began = time.monotonic()
        assert client.try_throttle(connection, lambda: 1) is None
        assert client.try_throttle(connection, lambda: 1, on_unreachable="open") == 1
        with pytest.raises(Unavailable) as refused:
            client.try_acquire(connection)
        assert time.monotonic() - began < PATIENCE, "a try has waited for its timeout"
        assert refused.value.retry_after == 1
        restore_answer_timeout(monkeypatch)
        with pytest.raises(DeadlineExceeded, match="refused"):
            client.acquire(connection, timeout=0.2)
        with pytest.raises(Unavailable, match="refused"):
            client.acquire(connection, max_wait=0)


def test_a_silent_address_of_a_host_name_is_skipped(
    shared_node: NodeProcess, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    restore_answer_timeout(monkeypatch)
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
            client.acquire(Connection("test", name, rate_limit=SLOW), timeout=PATIENCE).done()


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
        client.acquire(Connection("test", name, rate_limit=SLOW), timeout=PATIENCE).done()
    assert len(refused) == 3


def test_the_loss_of_all_nodes_and_their_return_are_logged_once(name: str) -> None:
    node, log = NodeProcess(["--memory"], address=unused_address()), Recorded()
    with Turnstile([unused_address(), node.address], logger=log) as client:
        connection = Connection("test", name, rate_limit=SLOW)
        for _ in range(3):
            assert client.try_throttle(connection, lambda: 1) is None
        (warning,) = log
        assert warning.startswith(f"warning: no node is available; last error: {node.address}: ")
        with node:
            client.acquire(connection, timeout=PATIENCE).done()
            # The call can return before the message is logged.
            wait_until(lambda: len(reports_of(log)) >= 2, what="a second log message")
            assert reports_of(log) == ["warning", "info"]


@pytest.mark.parametrize("nodes", [1, 2])
def test_nodes_that_end_every_session_are_retried_with_growing_pauses(
    name: str, nodes: int
) -> None:
    sessions: list[socket.socket] = []
    connection, log = Connection("test", name, rate_limit=SLOW), Recorded()

    def time_out() -> str:
        with pytest.raises(DeadlineExceeded) as raised:
            client.acquire(connection, timeout=0.5)
        return str(raised.value)

    with ExitStack() as stack:
        addresses = [
            stack.enter_context(fake_server(accept_and_end_session(), sessions))
            for _ in range(nodes)
        ]
        client = stack.enter_context(Turnstile(addresses, logger=log))
        began = time.monotonic()
        # The error has no reason if the timeout passes during a session.
        wait_until(lambda: "stopping" in time_out() and len(sessions) >= 6 * nodes)
        took = time.monotonic() - began
    # The pauses are 0.04, 0.08, 0.16, 0.32 and then 0.5 s.
    assert took >= 1.1
    assert not IS_LONG or took < 3
    assert reports_of(log) == ["warning"]


def test_an_idle_session_counts_as_available_while_its_node_answers_pings(
    node: NodeProcess, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    log = Recorded()
    with Turnstile([unused_address(), node.address], logger=log) as client:
        client.acquire(Connection("test", name, rate_limit=SLOW)).done()
        restore_answer_timeout(monkeypatch)
        node.kill()
        wait_until(lambda: reports_of(log), what="the loss of all nodes")
        node.spawn()
        node.wait_until_serving()
        wait_until(lambda: reports_of(log)[:2] == ["warning", "info"], what="answers to pings")


def test_closing_a_client_during_other_calls_loses_no_message(node: NodeProcess, name: str) -> None:
    busy = Connection("test", f"{name}-busy", rate_limit=RateLimit(1_000_000, 1))
    # Another spelling of the address, so that this client has its own session.
    with Turnstile([node.address.replace("127.0.0.1", "localhost")]) as other:
        for number in range(40 if IS_LONG else 10):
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
                thread.join(PATIENCE)
            other.acquire(connection, timeout=PATIENCE).done()


def call_until_closed(client: Turnstile, connection: Connection) -> None:
    try:
        while True:
            client.acquire(connection).done()
    except Closed:
        return


def test_closing_a_client_does_not_wait_for_a_suspended_node(
    node: NodeProcess, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    client = Turnstile([node.address])
    client.acquire(Connection("test", name, rate_limit=SLOW)).give_back()
    session = client._handle.sessions.first
    node.pause()
    restore_answer_timeout(monkeypatch)
    began = time.monotonic()
    client.close()
    assert not session._thread.is_alive()
    assert not IS_LONG or time.monotonic() - began < 1.5
