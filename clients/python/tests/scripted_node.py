"""A node on a real socket that answers as a test scripts it."""

from __future__ import annotations

import socket
import socketserver
import struct
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass

import h2.config
import h2.connection
import h2.events
import h2.exceptions
from harness import free_ports
from harness.serving import serving

from turnstile.v1 import throttle_pb2 as v1


@dataclass
class Stream:
    """The server's side of a session."""

    http: h2.connection.H2Connection
    id: int

    def respond(self, request_id: str, **message: object) -> None:
        response = v1.SessionResponse(request_id=request_id, **message)  # type: ignore[arg-type]
        data = response.SerializeToString()
        self.http.send_data(self.id, struct.pack(">BI", 0, len(data)) + data)

    def end(self, code: int) -> None:
        status = [("grpc-status", str(code)), ("grpc-message", "scripted")]
        self.http.send_headers(self.id, status, end_stream=True)


Script = Callable[[Stream, str], object]
"""Answers the acquire or try with this request id."""

Server = AbstractContextManager[str]
"""A server that runs during a ``with`` block, which gets its address."""


def scripted_node(script: Script | None = None, headers: dict[str, str] | None = None) -> Server:
    """An HTTP/2 server. ``headers`` change those of a node. Without a script, it sends no more."""
    sent = {":status": "200", "content-type": "application/grpc"} | (headers or {})

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            http = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False))
            http.initiate_connection()
            incoming = bytearray()
            with suppress(OSError, h2.exceptions.H2Error):
                while data := self.request.recv(65536):
                    for event in http.receive_data(data):
                        self.on_event(http, event, incoming)
                    self.request.sendall(http.data_to_send())

        def on_event(
            self, http: h2.connection.H2Connection, event: h2.events.Event, incoming: bytearray
        ) -> None:
            if isinstance(event, h2.events.RequestReceived):
                http.send_headers(event.stream_id, list(sent.items()), end_stream=script is None)
            elif isinstance(event, h2.events.DataReceived) and script is not None:
                incoming += event.data
                for request_id in _take_acquires(incoming):
                    script(Stream(http, event.stream_id), request_id)
            elif isinstance(event, h2.events.StreamEnded):
                self.request.shutdown(socket.SHUT_RDWR)

    # Clients may outlive the server, so no other one must get its port.
    server = socketserver.ThreadingTCPServer(("127.0.0.1", *free_ports(1)), Handler)
    server.daemon_threads = True
    return serving(server)


def _take_acquires(incoming: bytearray) -> Iterator[str]:
    while len(incoming) >= (end := 5 + int.from_bytes(incoming[1:5], "big")):
        request = v1.SessionRequest.FromString(bytes(incoming[5:end]))
        del incoming[:end]
        if request_id := request.acquire.request_id or request.try_acquire.request_id:
            yield request_id
