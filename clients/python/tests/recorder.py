"""A fake node for tests of the session protocol: it records the messages, and answers by hand."""

from __future__ import annotations

import time
from types import ModuleType
from typing import TypeVar, cast

import pytest
from google.protobuf.any_pb2 import Any as AnyMessage
from google.rpc import error_details_pb2, status_pb2
from harness import wait_until

from turnstile import Connection, RateLimit
from turnstile._base.answer import Answer
from turnstile._sessions.protocol import SessionProtocol
from turnstile._wire.grpc import Message
from turnstile._wire.link import Link
from turnstile._wire.pending import PendingAcquire
from turnstile.v1 import throttle_pb2 as v1

T = TypeVar("T")

CONNECTION = Connection("test", "unit", rate_limit=RateLimit(1, 2))
STREAM = 1


class Recorder:
    """Replaces a link and its gRPC connection, and records what is sent."""

    def __init__(self) -> None:
        self.grpc = self
        self.sent: list[v1.SessionRequest] = []
        """The messages of the session."""
        self.calls: list[int] = []
        """The streams of the unary calls."""
        self.max_calls = 0

    @property
    def has_room(self) -> bool:
        return len(self.calls) < self.max_calls

    def open(self, path: str, *headers: tuple[str, str]) -> int:
        if path == "/turnstile.v1.ThrottleService/Session":
            return STREAM
        self.calls.append(STREAM + 2 * len(self.calls) + 2)
        return self.calls[-1]

    def send(self, stream: int, message: bytes) -> None:
        if stream == STREAM:
            self.sent.append(v1.SessionRequest.FromString(message))

    def close(self, stream: int) -> None:
        assert stream in self.calls

    def take_kinds(self) -> list[str | None]:
        """Removes the recorded messages and returns their kinds. A timestamp has no kind."""
        sent, self.sent = self.sent, []
        return [request.WhichOneof("message") for request in sent]


class ManualTime:
    """Replaces the module ``time``. Each reading takes a microsecond, and ``sleep`` skips ahead."""

    def __init__(self) -> None:
        # Later than any machine's uptime, so a module with the real clock fails on every machine.
        self._nanos = 10**8 * 10**9

    def monotonic_ns(self) -> int:
        self._nanos += 1000
        return self._nanos

    def monotonic(self) -> float:
        return self.monotonic_ns() / 1e9

    def sleep(self, seconds: float) -> None:
        self._nanos += round(seconds * 1e9)


def install_manual_time(monkeypatch: pytest.MonkeyPatch, tests: ModuleType) -> None:
    """Makes the ages of requests and grants independent of the speed of the machine."""
    clock = ManualTime()
    for module in (
        "_wire.faults",
        "_wire.link",
        "_wire.messages",
        "_wire.pending",
        "_sessions.late_loops",
        "_sessions.listeners",
        "_sessions.protocol",
        "_sessions.slot",
    ):
        monkeypatch.setattr(f"turnstile.{module}.time", clock)
    monkeypatch.setattr(f"{__name__}.time", clock)
    monkeypatch.setattr(tests, "time", clock, raising=False)


def connected_protocol() -> tuple[SessionProtocol, Recorder]:
    protocol, link = SessionProtocol(nodes=1), Recorder()
    protocol.connected(cast("Link", link))
    return protocol, link


def answer(protocol: SessionProtocol, pending: PendingAcquire, **message: object) -> None:
    response = v1.SessionResponse(request_id=pending.request_id, **message)  # type: ignore[arg-type]
    protocol.handle(Message(STREAM, response.SerializeToString()))


def settled(expected: Answer[T], within: float = 0) -> T:
    """The result of an answer that must arrive within this time, in seconds."""
    wait_until(expected.done, within, "an answer")
    return expected.result()


def granted(
    age: float, delivery: float = 0.1, report_start: bool = False, report_within: float = 0
) -> v1.Granted:
    """A grant of this age with this delivery bound, both in seconds."""
    grant = v1.Granted(
        stamp_nanos=time.monotonic_ns() - round(age * 1e9), report_start=report_start
    )
    grant.age.FromNanoseconds(0)
    grant.grant.margin.delivery.FromNanoseconds(round(delivery * 1e9))
    if report_within:
        grant.report_within.FromNanoseconds(round(report_within * 1e9))
    return grant


def failed(code: int, reason: str = "") -> v1.Failed:
    return v1.Failed(code=code, message="no", status_details=details(reason))


def details(reason: str) -> bytes:
    detail = AnyMessage()
    detail.Pack(error_details_pb2.ErrorInfo(reason=reason, domain="turnstile"))
    return bytes(status_pb2.Status(details=[detail]).SerializeToString())
