"""A TCP connection to one node.

Promises: never blocks; detects a node that does not answer in time.
"""

from __future__ import annotations

import math
import selectors
import socket
import ssl

from .._base import time
from .._check import describe
from .._started.nodes import find_address, is_started_here, known_address
from ..credentials import Credentials, has_tls, headers, tls_context
from .faults import to_failure
from .grpc import Event, GrpcConnection, Message, NodeFailed, Opened

ANSWER_TIMEOUT_SECONDS = 1.0
"""How long a node may take to answer. After the same time without data it gets a ping."""

_MAX_MISSED_HEARTBEATS = 4
"""Counting intervals instead of time keeps a stall of this process from counting against a node."""

_START_TIMEOUT_SECONDS = 30.0
"""How long a node may take to start, if this package starts it."""

_READ_BYTES = 256 * 1024

_BLOCKED = (BlockingIOError, InterruptedError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


def split_address(node: str) -> tuple[str, int]:
    """Splits ``HOST:PORT`` or ``https://HOST:PORT``. IPv6 addresses are in brackets.

    Raises ``ValueError`` with the rule if the address is not valid.
    """
    host, colon, port = _without_scheme(node).rpartition(":")
    if (
        not colon
        or not host
        or "/" in host
        or "@" in host
        or not port.isascii()
        or not port.isdigit()
        or not 0 < int(port) < 65_536
    ):
        raise ValueError(f"is {describe(node)}: must be HOST:PORT")
    if host.startswith("[") and host.endswith("]"):
        host = host[1:-1]
    try:
        # The codec may import a module. The thread that connects must not import, because a fork
        # during an import would leave the import lock held in the child.
        return host.encode("idna").decode("ascii"), int(port)
    except UnicodeError as error:
        raise ValueError(f"is {node!r}: {host!r} is not a valid host name") from error


def _without_scheme(node: str) -> str:
    address = node.removeprefix("https://").removeprefix("http://")
    return address if address == node else address.removesuffix("/")


def connect_timeout(node: str) -> float:
    """How long :func:`connect` may take, in seconds."""
    return _START_TIMEOUT_SECONDS if is_started_here(node) else ANSWER_TIMEOUT_SECONDS


def connect(node: str, attempt: int, credentials: Credentials) -> socket.socket:
    """Connects to the node at this address. Blocks, also while it resolves the name, or while the
    node starts.

    Each ``attempt`` starts with another address of a name that has several, because an address that
    does not answer uses up the whole timeout.
    """
    found = find_address(node)
    host, port = split_address(found)
    addresses = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    first = attempt % len(addresses)
    context = tls_context(credentials) if has_tls(found) else None
    if context is not None:
        context.set_alpn_protocols(["h2"])
    ends_at = time.monotonic() + ANSWER_TIMEOUT_SECONDS
    for family, kind, protocol, _, address in (*addresses[first:], *addresses[:first]):
        candidate = socket.socket(family, kind, protocol)
        try:
            candidate.settimeout(max(ends_at - time.monotonic(), 0.001))
            candidate.connect(address)
            candidate.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if context is not None:
                candidate = context.wrap_socket(candidate, server_hostname=host)
            candidate.setblocking(False)
        except OSError as error:
            candidate.close()
            last_error = error
        else:
            return candidate
    raise last_error


class Link:
    """A gRPC connection over a connected, non-blocking socket."""

    def __init__(self, connected: socket.socket, node: str, credentials: Credentials) -> None:
        self.socket = connected
        self.node = node
        scheme = "https" if isinstance(connected, ssl.SSLSocket) else "http"
        # A name such as `local:/data` is not a valid authority.
        authority = _without_scheme(known_address(node) or "localhost")
        self.grpc = GrpcConnection(authority, scheme, headers(credentials))
        self._unsent = b""
        self._received_at = time.monotonic()
        self._pinged_at: float | None = None
        self._has_new_ping = False
        self._heartbeat_stream: int | None = None
        self._heartbeat_due_at = math.inf
        self._missed_heartbeats = 0

    def interests(self) -> int:
        """The events for which a selector should watch the socket."""
        return selectors.EVENT_READ | (selectors.EVENT_WRITE if self._unsent else 0)

    def read(self) -> list[Event]:
        """Reads from the socket and returns the events.

        Raises :class:`NodeFailed` if the connection is lost.
        """
        try:
            data = self.socket.recv(_READ_BYTES)
            # What was decrypted with it would not wake a selector.
            while isinstance(self.socket, ssl.SSLSocket) and data and self.socket.pending():
                data += self.socket.recv(_READ_BYTES)
        except _BLOCKED:
            return []
        except OSError as error:
            raise to_failure(f"the connection is lost: {error}", error) from error
        if not data:
            raise NodeFailed("the node has closed the connection")
        self._received_at = time.monotonic()
        self._pinged_at = None
        return self._without_heartbeats(self.grpc.receive(data))

    def _without_heartbeats(self, events: list[Event]) -> list[Event]:
        others = []
        for event in events:
            if event.stream == self._heartbeat_stream:
                self._missed_heartbeats = 0
                if isinstance(event, Message) and not event.data:
                    continue
            elif isinstance(event, Opened) and event.sends_heartbeats:
                self._heartbeat_stream = event.stream
                self._heartbeat_due_at = self._received_at + ANSWER_TIMEOUT_SECONDS
            others.append(event)
        return others

    def write(self) -> bool:
        """Writes as much of the queued data as the socket accepts. Returns whether
        :meth:`interests` may have changed.

        Raises :class:`NodeFailed` if the connection is lost.
        """
        had_rest = bool(self._unsent)
        self._unsent += self.grpc.data_to_send()
        while self._unsent:
            try:
                sent = self.socket.send(self._unsent)
            except _BLOCKED:
                break
            except OSError as error:
                raise to_failure(f"the connection is lost: {error}", error) from error
            self._unsent = self._unsent[sent:]
        if self._has_new_ping:
            # A stall of this process before the write must not count against the node.
            self._pinged_at, self._has_new_ping = time.monotonic(), False
        return had_rest or bool(self._unsent)

    @property
    def is_written(self) -> bool:
        """Whether the socket has accepted all data."""
        return not self._unsent

    def check_liveness(self, now: float) -> float:
        """Pings a silent node, and returns the time of the next check. Call it after reading all
        data that has arrived.

        Raises :class:`NodeFailed` if the node has not answered a ping in time, or its heartbeats
        have ended.
        """
        if now >= self._heartbeat_due_at:
            self._heartbeat_due_at = now + ANSWER_TIMEOUT_SECONDS
            self._missed_heartbeats += 1
            if self._missed_heartbeats > _MAX_MISSED_HEARTBEATS:
                raise NodeFailed("the node's heartbeats have ended")
        return min(self._check_ping(now), self._heartbeat_due_at)

    def _check_ping(self, now: float) -> float:
        if self._pinged_at is not None:
            if now >= self._pinged_at + ANSWER_TIMEOUT_SECONDS:
                raise NodeFailed(f"the node has sent nothing for {now - self._received_at:.1f} s")
            return self._pinged_at + ANSWER_TIMEOUT_SECONDS
        if now >= self._received_at + ANSWER_TIMEOUT_SECONDS:
            self.grpc.ping()
            self._pinged_at, self._has_new_ping = now, True
            return now + ANSWER_TIMEOUT_SECONDS
        return self._received_at + ANSWER_TIMEOUT_SECONDS

    def close(self) -> None:
        """Closes this process's socket. In a forked child, the parent's connection stays open."""
        self.socket.close()
