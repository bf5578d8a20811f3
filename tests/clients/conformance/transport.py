"""The server's side of gRPC over HTTP/2. Unlike a gRPC library, it can also break the rules."""

from __future__ import annotations

import asyncio
import base64
import socket
import struct
from typing import Protocol, cast
from urllib.parse import quote

from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.errors import ErrorCodes
from h2.exceptions import ProtocolError
from h2.settings import SettingCodes

FRAME_HEADER = struct.Struct(">BI")
RESPONSE_HEADERS = [(":status", "200"), ("content-type", "application/grpc")]


def frame(message: bytes) -> bytes:
    """Puts a message into its gRPC frame."""
    return FRAME_HEADER.pack(0, len(message)) + message


class Listener(Protocol):
    """Receives the events of the connections to one port."""

    max_streams: int

    def on_connection(self, peer: Peer) -> None: ...
    def on_stream(self, stream: Stream) -> None: ...
    def on_message(self, stream: Stream, message: bytes) -> None: ...
    def on_half_close(self, stream: Stream) -> None: ...
    def on_lost(self, stream: Stream) -> None: ...


class Stream:
    """One gRPC call."""

    def __init__(self, peer: Peer, number: int, headers: dict[str, str]) -> None:
        self.peer, self.number, self.headers = peer, number, headers
        self.method = headers[":path"].rpartition("/")[2]
        self.is_open = True
        self._is_accepted = False
        self._received = self._unsent = b""
        self._trailers: list[tuple[str, str]] | None = None

    def accept(self, *headers: tuple[str, str]) -> None:
        """Sends the headers of the response."""
        self._is_accepted = True
        self.peer.h2.send_headers(self.number, [*RESPONSE_HEADERS, *headers])
        self.peer.flush()

    def write(self, data: bytes) -> None:
        """Sends bytes of the response's body."""
        if self.is_open:
            if not self._is_accepted:
                self.accept()
            self._unsent += data
            self.peer.flush()

    def finish(self, code: int = 0, message: str = "", details: bytes = b"") -> None:
        """Ends the call with a status."""
        if not self.is_open:
            return
        self.is_open = False
        self._trailers = [] if self._is_accepted else [*RESPONSE_HEADERS]
        self._trailers += [("grpc-status", str(code)), ("grpc-message", quote(message))]
        if details:
            encoded = base64.b64encode(details).decode().rstrip("=")
            self._trailers.append(("grpc-status-details-bin", encoded))
        self.peer.flush()

    def answer_without_status(self, http_status: str, content_type: str) -> None:
        """Ends the call as a server does that knows nothing of gRPC."""
        self.is_open = False
        self._trailers = [(":status", http_status), ("content-type", content_type)]
        self.peer.flush()

    def reset(self) -> None:
        """Breaks the call, as a proxy does that has lost its node."""
        self.peer.h2.reset_stream(self.number, ErrorCodes.CANCEL)
        self.peer.lose(self)

    def take_messages(self, data: bytes) -> list[bytes]:
        """Returns the client's messages that end in these bytes."""
        self._received += data
        messages = []
        while len(self._received) >= FRAME_HEADER.size:
            end = FRAME_HEADER.size + FRAME_HEADER.unpack_from(self._received)[1]
            if len(self._received) < end:
                break
            messages.append(self._received[FRAME_HEADER.size : end])
            self._received = self._received[end:]
        return messages

    def send_unsent(self) -> bool:
        """Sends what flow control allows. Returns whether the response is complete."""
        h2 = self.peer.h2
        while self._unsent:
            room = min(h2.local_flow_control_window(self.number), h2.max_outbound_frame_size)
            if room <= 0:
                return False
            h2.send_data(self.number, self._unsent[:room])
            self._unsent = self._unsent[room:]
        if self._trailers is not None:
            h2.send_headers(self.number, self._trailers, end_stream=True)
        return self._trailers is not None


class Peer(asyncio.Protocol):
    """One connection of a client."""

    def __init__(self, listener: Listener) -> None:
        self.h2 = H2Connection(H2Configuration(client_side=False, header_encoding="utf-8"))
        self._listener = listener
        self._streams: dict[int, Stream] = {}
        self._is_speaking = False
        self._is_reading = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self._listener.on_connection(self)

    def start(self) -> None:
        """Begins to speak HTTP/2."""
        self._is_speaking = True
        self.h2.initiate_connection()
        self.h2.update_settings({SettingCodes.MAX_CONCURRENT_STREAMS: self._listener.max_streams})
        self.flush()

    def freeze(self) -> None:
        """Stops answering, as a suspended process does. The connection stays open."""
        self._is_speaking = False
        for stream in list(self._streams.values()):
            self.lose(stream)

    def reset(self) -> None:
        """Breaks the connection, as a killed process does."""
        self.freeze()
        if not self.transport.is_closing():
            no_linger = struct.pack("ii", 1, 0)
            connected = self.transport.get_extra_info("socket")
            connected.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, no_linger)
            self.transport.abort()

    def go_away(self) -> None:
        """Closes the connection with GOAWAY, although calls are open."""
        self.h2.close_connection()
        self.transport.write(self.h2.data_to_send())
        self.freeze()
        self.transport.close()

    def connection_lost(self, exc: Exception | None) -> None:
        self.freeze()

    def data_received(self, data: bytes) -> None:
        if not self._is_speaking:
            return
        try:
            received = self.h2.receive_data(data)
        except ProtocolError:
            # Clients also ask for `/readyz` over HTTP/1.1, and need no answer.
            self.reset()
            return
        # h2 has applied all of the events, so a reply to an early one may find its stream gone.
        self._is_reading = True
        for event in received:
            try:
                self._handle(event)
            except ProtocolError:
                continue
        self._is_reading = False
        self.flush()

    def flush(self) -> None:
        """Writes all that is ready."""
        if self._is_reading or not self._is_speaking:
            return
        for stream in list(self._streams.values()):
            try:
                if stream.send_unsent():
                    del self._streams[stream.number]
            except ProtocolError:
                self.lose(stream)
        if not self.transport.is_closing():
            self.transport.write(self.h2.data_to_send())

    def _handle(self, event: events.Event) -> None:
        stream = self._streams.get(getattr(event, "stream_id", 0))
        if isinstance(event, events.RequestReceived):
            if len(self._streams) >= self._listener.max_streams:
                self.h2.reset_stream(event.stream_id, ErrorCodes.REFUSED_STREAM)
                return
            stream = Stream(self, event.stream_id, cast(dict[str, str], dict(event.headers)))
            self._streams[stream.number] = stream
            self._listener.on_stream(stream)
        elif isinstance(event, events.DataReceived):
            if stream is not None and stream.is_open:
                for message in stream.take_messages(event.data):
                    self._listener.on_message(stream, message)
            self.h2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif isinstance(event, events.StreamEnded) and stream is not None:
            self._listener.on_half_close(stream)
        elif isinstance(event, events.StreamReset) and stream is not None:
            self.lose(stream)

    def lose(self, stream: Stream) -> None:
        """Forgets a call that has ended without a status."""
        del self._streams[stream.number]
        stream.is_open = False
        self._listener.on_lost(stream)
