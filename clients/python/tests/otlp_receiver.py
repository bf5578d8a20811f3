"""A collector of OTLP over HTTP on loopback."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from harness.mock_platform import Answer, Seen, mock_platform
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Span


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

    def receive(seen: Seen) -> Answer:
        for resource in ExportTraceServiceRequest.FromString(seen.body).resource_spans:
            for scope in resource.scope_spans:
                receiver.spans.extend(scope.spans)
        return Answer(body=b"")

    with mock_platform(receive) as receiver.url:
        yield receiver
