"""The responses of mock platforms. It imports no HTTP library, so workers start quickly with it."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler


@dataclass
class Answer:
    """A response. Status 0 closes the network connection instead."""

    status: int = 200
    headers: dict[str, str] = field(default_factory=dict)
    body: object = b"{}"
    """Bytes or JSON. A generator of bytes is sent in chunks."""


class AnswerHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def send_answer(self, answer):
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
