"""A collector of OTLP over HTTP on loopback."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Span

from .scripted_node import serving


@dataclass
class Receiver:
    url: str = ""
    spans: list[Span] = field(default_factory=list)


def attributes_of(span: Span) -> dict[str, object]:
    """The attributes, without the prefix of their names."""
    return {
        it.key.removeprefix("turnstile."): getattr(it.value, it.value.WhichOneof("value"))
        for it in span.attributes
    }


@contextmanager
def running_receiver() -> Iterator[Receiver]:
    receiver = Receiver()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["content-length"]))
            for resource in ExportTraceServiceRequest.FromString(body).resource_spans:
                for scope in resource.scope_spans:
                    receiver.spans.extend(scope.spans)
            self.send_response(200)
            self.send_header("content-length", "0")
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    with serving(Handler) as address:
        receiver.url = f"http://{address}"
        yield receiver
