"""gRPC over one HTTP/2 connection, without I/O: bytes in, events and bytes out.

Promises: messages leave in order and within the peer's flow-control windows; every stream ends
once. Must not: use a socket, a thread or a clock, so that a forked process shares none of them.
"""

from __future__ import annotations

import base64
import binascii
import os
import re
import struct
from dataclasses import dataclass, field
from typing import TypeAlias
from urllib.parse import unquote

import h2.config
import h2.connection
import h2.errors
import h2.events
import h2.exceptions
import h2.settings

from .frames import (
    DATA,
    HEADER_BYTES,
    INITIAL_WINDOW,
    WINDOW_UPDATE,
    Flow,
    data_frame,
    increment_of,
    take_frames,
)

UNAVAILABLE = 14
"""The gRPC status code UNAVAILABLE: a retry, or another node, can succeed."""

UNAVAILABLE_HTTP_STATUSES = frozenset({408, 429, 502, 503, 504})
"""The statuses with which a node, or a proxy in front of it, reports that it can't serve now."""

UNKNOWN = 2

USER_AGENT = "turnstile-python/0.6.0"
"""States the release to nodes. A vendored or frozen package has no metadata to read it from."""

HEARTBEATS_HEADER = "turnstile-heartbeats"
"""Asks for, and promises, an empty message each second. A proxy only answers pings."""

PROTOCOL_ERROR = "PROTOCOL_ERROR"
"""The reason of an answer that this client can't use."""

CHECK_ADDRESS = "check that this is the address of a Turnstile node, with https:// if it has TLS"

_FIRST_FRAME_TYPES = (4, 7)
"""An HTTP/2 server begins with SETTINGS, or with GOAWAY if it accepts no connection."""

_FRAME_TYPE_OFFSET = 3
_PREFIX = struct.Struct(">BI")
_MAX_MESSAGE_BYTES = 4 * 1024 * 1024


class NodeFailed(Exception):
    """The node can't be used any longer: the connection is lost, or the node breaks the protocol or
    can't serve.
    """


class ClusterDown(NodeFailed):
    """The node runs, but has no contact with a majority."""


class NodeFault(NodeFailed):
    """The node has answered with an error of protocol, input or credentials."""

    def __init__(
        self, message: str, reason: str = PROTOCOL_ERROR, *, is_certain: bool = True
    ) -> None:
        super().__init__(message)
        self.reason = reason
        self.is_certain = is_certain
        """``False`` if a proxy can report a lost node in the same way."""


@dataclass(frozen=True, slots=True)
class Opened:
    """The peer has accepted a stream."""

    stream: int
    node_id: int = 0
    """The id that the node has stated; 0 if it has stated none."""
    sends_heartbeats: bool = False
    max_requests: int = 0
    """The node's bound on open requests; 0 if it has stated none."""


# Not frozen, because that would double the time to create one.
@dataclass(slots=True)
class Message:
    """The peer has sent a message."""

    stream: int
    data: bytes


@dataclass(frozen=True, slots=True)
class Ended:
    """The peer has ended a stream."""

    stream: int
    code: int
    message: str
    details: bytes


Event: TypeAlias = Opened | Message | Ended


@dataclass(slots=True)
class _Stream:
    flow: Flow
    outgoing: bytearray = field(default_factory=bytearray)
    incoming: bytearray = field(default_factory=bytearray)
    is_closing: bool = False
    is_past_h2: bool = False
    """Whether its plain DATA frames are read without h2."""


class GrpcConnection:
    """The client side of one HTTP/2 connection."""

    def __init__(
        self, authority: str, scheme: str = "http", headers: dict[str, str] | None = None
    ) -> None:
        """``headers`` are sent with each call."""
        self._authority = authority
        self._scheme = scheme
        self._headers = headers or {}
        self._http = h2.connection.H2Connection(
            h2.config.H2Configuration(client_side=True, header_encoding="utf-8")
        )
        self._http.initiate_connection()
        self._streams: dict[int, _Stream] = {}
        self._pings = 0
        self._first_bytes = b""
        self._flow = Flow(0)
        self._stream_window = INITIAL_WINDOW
        """The peer's initial window of each stream."""
        self._unread = bytearray()
        self._updates = b""
        """The WINDOW_UPDATE frames to send."""
        self._has_ended = False
        """Whether the peer has sent GOAWAY, after which h2 neither sends nor receives."""

    @property
    def has_room(self) -> bool:
        """Whether the peer accepts another stream now."""
        most = self._http.remote_settings.max_concurrent_streams
        return self._http.open_outbound_streams < most and not self._has_ended

    @property
    def has_queued_messages(self) -> bool:
        """Whether :meth:`data_to_send` has yet to return a part of a message."""
        return any(stream.outgoing for stream in self._streams.values())

    def open(self, path: str, *headers: tuple[str, str]) -> int:
        """Opens a stream for a call of a method, such as ``/package.Service/Method``."""
        stream = self._http.get_next_available_stream_id()
        self._http.send_headers(
            stream,
            [
                (":method", "POST"),
                (":scheme", self._scheme),
                (":path", path),
                (":authority", self._authority),
                ("te", "trailers"),
                ("content-type", "application/grpc+proto"),
                ("user-agent", USER_AGENT),
                *self._headers.items(),
                *headers,
            ],
        )
        self._streams[stream] = _Stream(Flow(stream))
        return stream

    def send(self, stream: int, message: bytes) -> None:
        """Queues a message. It is dropped if the stream has ended."""
        open_stream = self._streams.get(stream)
        if open_stream is not None:
            open_stream.outgoing += _PREFIX.pack(0, len(message)) + message

    def close(self, stream: int) -> None:
        """Closes the client's side of a stream after its queued messages."""
        open_stream = self._streams.get(stream)
        if open_stream is not None:
            open_stream.is_closing = True

    def ping(self) -> None:
        """Sends a ping. Any data that arrives afterwards shows that the peer is alive."""
        self._check_not_ended()
        self._pings += 1
        self._http.ping(self._pings.to_bytes(8, "big"))

    def data_to_send(self) -> bytes:
        """Returns the bytes to write now. The rest waits for the peer's flow-control windows."""
        self._check_not_ended()
        # The headers of a new stream must leave before its messages.
        data, self._updates = self._http.data_to_send() + self._updates, b""
        for stream, state in self._streams.items():
            if state.outgoing or state.is_closing:
                data += self._take_frames(stream, state)
        return data

    def _take_frames(self, stream: int, state: _Stream) -> bytes:
        frames, http = b"", self._http
        while state.outgoing:
            room = min(
                INITIAL_WINDOW - self._flow.sent,
                self._stream_window - state.flow.sent,
                http.max_outbound_frame_size,
            )
            if room <= 0:
                return frames
            payload = state.outgoing[:room]
            del state.outgoing[:room]
            self._flow.sent += len(payload)
            state.flow.sent += len(payload)
            frames += data_frame(stream, payload)
        if state.is_closing:
            state.is_closing = False
            http.end_stream(stream)
            frames += http.data_to_send()
        return frames

    def receive(self, data: bytes) -> list[Event]:
        """Parses bytes from the peer.

        Raises :class:`NodeFailed` if the connection can't be used any longer.
        """
        self._check_not_ended()
        self._check_first_frame(data)
        self._unread += data
        events: list[Event] = []
        try:
            for kind, flags, stream, frame in take_frames(self._unread):
                state = self._streams.get(stream)
                if kind == DATA and not flags and state is not None and state.is_past_h2:
                    size = len(frame) - HEADER_BYTES
                    self._updates += self._flow.count_received(size)
                    self._updates += state.flow.count_received(size)
                    events += self._messages(stream, frame[HEADER_BYTES:])
                elif kind == WINDOW_UPDATE:
                    increment = increment_of(frame)
                    if state is not None or stream == 0:
                        (self._flow if state is None else state.flow).sent -= increment
                else:
                    for event in self._http.receive_data(bytes(frame)):
                        events += self._handle(event)
                    if self._has_ended:
                        break
        except (h2.exceptions.H2Error, UnicodeDecodeError, ValueError) as error:
            raise NodeFailed(
                f"the node has ended the connection, or breaks the HTTP/2 protocol: {error}"
            ) from error
        # Earlier messages still count: a grant that is dropped would keep its concurrency slot.
        if not events:
            self._check_not_ended()
        return events

    def _check_not_ended(self) -> None:
        if self._has_ended:
            raise NodeFailed("the node has ended the connection")

    def _check_first_frame(self, data: bytes) -> None:
        # h2 takes the text of another protocol for the start of a long frame, and waits for more.
        if len(self._first_bytes) > _FRAME_TYPE_OFFSET:
            return
        first = self._first_bytes = (self._first_bytes + data)[:32]
        if len(first) > _FRAME_TYPE_OFFSET and first[_FRAME_TYPE_OFFSET] not in _FIRST_FRAME_TYPES:
            raise NodeFault(f"the server does not speak HTTP/2: it sent {first!r}; {CHECK_ADDRESS}")

    def _handle(self, event: h2.events.Event) -> list[Event]:
        if isinstance(event, h2.events.ConnectionTerminated):
            self._has_ended = True
        if isinstance(event, h2.events.RemoteSettingsChanged):
            self._stream_window = self._http.remote_settings.initial_window_size
        stream = getattr(event, "stream_id", None)
        if stream not in self._streams:
            return []
        if isinstance(event, h2.events.DataReceived):
            if event.flow_controlled_length:
                self._http.acknowledge_received_data(event.flow_controlled_length, stream)
            return self._messages(stream, event.data or b"")
        if isinstance(event, h2.events.ResponseReceived):
            return self._response(stream, _headers(event.headers))
        if isinstance(event, h2.events.TrailersReceived):
            return self._status(stream, _headers(event.headers))
        if isinstance(event, h2.events.StreamReset):
            return [self._end(stream, UNAVAILABLE, "the node has reset the call", b"")]
        if isinstance(event, h2.events.StreamEnded):
            return [self._end(stream, UNKNOWN, "the node has ended the call without a status", b"")]
        return []

    def _response(self, stream: int, headers: dict[str, str]) -> list[Event]:
        # A response without a body has its gRPC status in the headers.
        if "grpc-status" in headers:
            return self._status(stream, headers)
        status, kind = int(headers.get(":status", "0")), headers.get("content-type", "")
        if status in UNAVAILABLE_HTTP_STATUSES:
            return [self._end(stream, UNAVAILABLE, f"the node returned HTTP status {status}", b"")]
        if status != 200 or not kind.startswith("application/grpc"):
            raise NodeFault(
                f"the server does not speak gRPC: it sent HTTP status {status} with content type "
                f"{kind!r}; {CHECK_ADDRESS}"
            )
        # h2 compares a stated length with the bytes that it has seen.
        self._streams[stream].is_past_h2 = "content-length" not in headers
        stated = headers.get("turnstile-max-requests", "")
        max_requests = int(stated) if stated.isdecimal() and len(stated) < 10 else 0
        try:
            node_id = int(headers.get("turnstile-node", "0"), 16)
            return [Opened(stream, node_id, HEARTBEATS_HEADER in headers, max_requests)]
        except ValueError as error:
            raise NodeFault(f"the node sent an invalid node id: {error}") from error

    def _messages(self, stream: int, data: bytes | bytearray) -> list[Event]:
        buffer = self._streams[stream].incoming
        buffer += data
        messages: list[Event] = []
        while len(buffer) >= _PREFIX.size:
            compressed, size = _PREFIX.unpack_from(buffer)
            if compressed or size > _MAX_MESSAGE_BYTES:
                raise NodeFault(
                    f"the node sent a message of {size} bytes, compressed: {bool(compressed)}; "
                    f"must be uncompressed and at most {_MAX_MESSAGE_BYTES} bytes"
                )
            end = _PREFIX.size + size
            if len(buffer) < end:
                break
            messages.append(Message(stream, bytes(buffer[_PREFIX.size : end])))
            del buffer[:end]
        return messages

    def _status(self, stream: int, headers: dict[str, str]) -> list[Event]:
        details = headers.get("grpc-status-details-bin", "")
        try:
            code = int(headers.get("grpc-status", UNKNOWN))
            decoded = base64.b64decode(details + "=" * (-len(details) % 4))
        except (ValueError, binascii.Error) as error:
            raise NodeFault(f"the node sent an invalid gRPC status: {error}") from error
        return [self._end(stream, code, unquote(headers.get("grpc-message", "")), decoded)]

    def _end(self, stream: int, code: int, message: str, details: bytes) -> Ended:
        del self._streams[stream]
        return Ended(stream, code, message, details)


def _headers(headers: object) -> dict[str, str]:
    pairs = headers if isinstance(headers, list) else []
    return {str(name): str(value) for name, value in pairs}


def worker_header() -> tuple[str, str]:
    """The name by which ``turnstile doctor`` reports this process if it is late."""
    host = re.sub(r"[^!-~]", "?", os.uname().nodename) if hasattr(os, "uname") else ""
    return "turnstile-worker", f"process {os.getpid()}" + (f" on {host}" if host else "")
