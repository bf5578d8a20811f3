"""The gRPC connection against a server made with h2, without I/O."""

from __future__ import annotations

import struct
from importlib.metadata import version

import h2.config
import h2.connection
import h2.events
import h2.settings
import pytest

from turnstile._wire.grpc import (
    Ended,
    Event,
    GrpcConnection,
    Message,
    NodeFailed,
    Opened,
)

HEADERS = [(":status", "200"), ("content-type", "application/grpc")]


class Server:
    """The server side of a connection."""

    def __init__(self, client: GrpcConnection) -> None:
        self.client = client
        self.http = h2.connection.H2Connection(
            h2.config.H2Configuration(client_side=False, header_encoding="utf-8")
        )
        self.http.initiate_connection()
        self.read = bytearray()

    def exchange(self) -> list[Event]:
        """Exchanges data until both sides are idle, and returns the events of the client."""
        events: list[Event] = []
        while True:
            to_server, to_client = self.client.data_to_send(), self.http.data_to_send()
            if not to_server and not to_client:
                return events
            for event in self.http.receive_data(to_server):
                if isinstance(event, h2.events.DataReceived):
                    self.read += event.data or b""
                    self.http.acknowledge_received_data(
                        event.flow_controlled_length or 0, event.stream_id or 0
                    )
            events += self.client.receive(to_client)


def pair() -> tuple[GrpcConnection, Server, int]:
    client = GrpcConnection("node:1")
    server = Server(client)
    stream = client.open("/a.B/C")
    server.exchange()
    return client, server, stream


def framed(data: bytes) -> bytes:
    return struct.pack(">BI", 0, len(data)) + data


def test_a_call_states_the_release_of_the_package() -> None:
    client = GrpcConnection("node:1")
    client.open("/a.B/C")
    events = Server(client).http.receive_data(client.data_to_send())
    (request,) = (event for event in events if isinstance(event, h2.events.RequestReceived))
    assert ("user-agent", f"turnstile-python/{version('turnstile-client')}") in request.headers


def test_a_message_larger_than_the_flow_control_window_arrives() -> None:
    client, server, stream = pair()
    message = bytes(range(256)) * 1000
    client.send(stream, message)
    server.exchange()
    assert server.read == framed(message)


def test_messages_can_arrive_in_pieces_of_any_size() -> None:
    _, server, stream = pair()
    server.http.send_headers(stream, HEADERS)
    events: list[Event] = []
    for index in range(0, 15):
        server.http.send_data(stream, (framed(b"first") + framed(b""))[index : index + 1])
        events += server.exchange()
    server.http.send_headers(stream, [("grpc-status", "0")], end_stream=True)
    events += server.exchange()
    assert events == [
        Opened(stream),
        Message(stream, b"first"),
        Message(stream, b""),
        Ended(stream, 0, "", b""),
    ]


def test_a_reset_stream_does_not_affect_others() -> None:
    client, server, stream = pair()
    other = client.open("/a.B/D")
    server.exchange()
    server.http.reset_stream(stream)
    server.http.send_headers(other, HEADERS)
    events = server.exchange()
    assert [type(event) for event in events] == [Ended, Opened]


def test_messages_that_arrive_together_with_the_end_of_the_connection_count() -> None:
    client, server, stream = pair()
    server.http.send_headers(stream, HEADERS)
    server.http.send_data(stream, b"\x00\x00\x00\x00\x05grant")
    server.http.close_connection()
    assert client.receive(server.http.data_to_send())[-1] == Message(stream, b"grant")
    assert not client.has_room
    with pytest.raises(NodeFailed):
        client.data_to_send()


@pytest.mark.parametrize("padding", [(None,), (None, 200), (None, None, None, 0)], ids=str)
def test_the_peer_never_runs_out_of_room(padding: tuple[int | None, ...]) -> None:
    """h2 reads the padded frames, so both readers hold back a part of the window."""
    client, server, first = pair()
    streams = [first, client.open("/a.B/D")]
    server.exchange()
    for stream in streams:
        server.http.send_headers(stream, HEADERS)
    server.exchange()
    for number in range(600):
        stream, message = streams[number % 5 == 0], bytes([number % 256]) * 1000
        server.http.send_data(stream, framed(message), pad_length=padding[number % len(padding)])
        assert server.exchange() == [Message(stream, message)]
        assert 8_000 < server.http.local_flow_control_window(stream) <= 65_535


def test_frames_can_arrive_in_pieces_of_any_size() -> None:
    client, server, stream = pair()
    server.http.send_headers(stream, HEADERS)
    server.http.send_data(stream, framed(b"first"))
    server.http.increment_flow_control_window(10)
    server.http.send_data(stream, framed(b"last"), end_stream=True)
    events = [it for byte in server.http.data_to_send() for it in client.receive(bytes([byte]))]
    assert events[:3] == [Opened(stream), Message(stream, b"first"), Message(stream, b"last")]
    assert [type(event) for event in events[3:]] == [Ended]


def test_a_response_may_state_its_length() -> None:
    _, server, stream = pair()
    server.http.send_headers(stream, [*HEADERS, ("content-length", "7")])
    server.http.send_data(stream, framed(b"ok"))
    server.http.end_stream(stream)
    assert server.exchange()[1] == Message(stream, b"ok")


def test_a_stream_keeps_to_the_window_that_the_peer_sets() -> None:
    client, server, stream = pair()
    window = h2.settings.SettingCodes.INITIAL_WINDOW_SIZE
    server.http.update_settings({window: 0})
    server.exchange()
    client.send(stream, b"message")
    client.close(stream)
    assert client.data_to_send() == b""
    assert client.has_queued_messages
    server.http.update_settings({window: 3})
    server.exchange()
    server.http.increment_flow_control_window(100, stream)
    server.exchange()
    assert server.read == framed(b"message")
    assert not client.has_queued_messages


@pytest.mark.parametrize("payload", [b"\0\0\0\0", b"\0\0\1"])
def test_a_malformed_window_update_fails_the_connection(payload: bytes) -> None:
    client, _, _ = pair()
    with pytest.raises(NodeFailed, match="WINDOW_UPDATE"):
        client.receive(bytes([0, 0, len(payload), 8, 0, 0, 0, 0, 0]) + payload)
