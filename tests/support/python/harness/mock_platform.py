"""An HTTP server on loopback that answers as a test scripts it.

For platforms that enforce the limits of real vendors, see :mod:`vendors`.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from time import monotonic

from .serving import serving


@dataclass
class Seen:
    """A request."""

    method: str
    target: str
    headers: Message
    body: bytes
    at: float


@dataclass
class Answer:
    """A response. Status 0 closes the network connection instead."""

    status: int = 200
    headers: dict[str, str] = field(default_factory=dict)
    body: object = b"{}"
    """Bytes or JSON. A generator of bytes is sent in chunks."""


@contextmanager
def mock_platform(answer: Callable[[Seen], Answer]) -> Iterator[str]:
    """Serves during a ``with`` block, which gets the URL. ``answer`` may block."""
    server = _Server(("127.0.0.1", 0), _Handler)
    server.answer = answer
    with serving(server) as address:
        yield f"http://{address}"


class _Server(ThreadingHTTPServer):
    answer: Callable[[Seen], Answer]
    # A fan-out connects in a burst.
    request_queue_size = 2048

    def handle_error(self, request, client_address):
        """Clients that are cancelled or killed leave before the end of a response."""


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        seen = Seen(self.command, self.path, self.headers, self._read_body(), monotonic())
        self._send(self.server.answer(seen))

    do_POST = do_PUT = do_DELETE = do_GET  # noqa: N815

    def _read_body(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        if "transfer-encoding" in self.headers:
            while size := int(self.rfile.readline(), 16):
                body += self.rfile.read(size + 2)[:-2]
            self.rfile.readline()
        return body

    def _send(self, answer):
        self.close_connection = answer.status == 0 or answer.headers.get("connection") == "close"
        if answer.status == 0:
            return
        is_chunked = hasattr(answer.body, "__next__")
        body = answer.body
        if not (is_chunked or isinstance(body, bytes)):
            body = json.dumps(body).encode()
        framing = {"transfer-encoding": "chunked"} if is_chunked else {"content-length": len(body)}
        self.send_response(answer.status)
        for name, value in {
            "content-type": "application/json",
            **framing,
            **answer.headers,
        }.items():
            self.send_header(name, value)
        self.end_headers()
        if not is_chunked:
            self.wfile.write(body)
            return
        for chunk in body:
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))
        self.wfile.write(b"0\r\n\r\n")

    def log_message(self, *_):
        pass


def events(*data):
    """An answer with server-sent events."""
    names = (f"event: {one['type']}\n" if "type" in one else "" for one in data)
    texts = (one if isinstance(one, str) else json.dumps(one) for one in data)
    chunks = (f"{name}data: {text}\n\n".encode() for name, text in zip(names, texts, strict=True))
    return Answer(headers={"content-type": "text/event-stream"}, body=chunks)
