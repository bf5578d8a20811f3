"""The span of a wait, with OpenTelemetry's SDK, its OTLP exporter and a node."""

from __future__ import annotations

import asyncio
import math
import os
import sys
import time
from dataclasses import replace
from unittest.mock import create_autospec

import pytest
from harness import ROOT, free_ports, wait_until
from opentelemetry import trace
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status
from opentelemetry.sdk.trace import SpanProcessor, TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.sdk.trace.sampling import ALWAYS_OFF

from turnstile import (
    Connection,
    CostOverLimit,
    DeadlineExceeded,
    Deferred,
    RateLimit,
    Scope,
    Turnstile,
    throttle,
)
from turnstile._jobs.job import Job
from turnstile._sessions.causes import CauseLookups
from turnstile._sessions.session import Session
from turnstile._sessions.tracing import WaitSpan
from turnstile._wire.grpc import UNAVAILABLE, Ended, Opened
from turnstile._wire.pending import PendingAcquire, UnaryCall

from .http_platform import LIBRARIES, hourly
from .otlp_receiver import attributes_of, running_receiver
from .recorder import CONNECTION, STREAM, connected_protocol
from .test_package import programs, run


class Traces:
    def __init__(self, receiver):
        self.receiver, self.provider = receiver, TracerProvider(shutdown_on_exit=False)
        exporter = OTLPSpanExporter(endpoint=f"{receiver.url}/v1/traces")
        self.provider.add_span_processor(BatchSpanProcessor(exporter))
        self.span = self.provider.get_tracer("test").start_as_current_span

    def take(self):
        """The spans that have ended since the last call."""
        assert self.provider.force_flush()
        spans, self.receiver.spans = self.receiver.spans, []
        return spans


@pytest.fixture
def receiver(monkeypatch):
    for variable in list(os.environ):
        if variable.lower().endswith("_proxy") or variable.startswith("OTEL_"):
            monkeypatch.delenv(variable)
    with running_receiver() as receiver:
        yield receiver


@pytest.fixture
def traces(receiver, monkeypatch):
    traces = Traces(receiver)
    # The global provider can be set only once, and would trace all later tests.
    monkeypatch.setattr(trace, "get_tracer_provider", lambda: traces.provider)
    yield traces
    traces.provider.shutdown()


def test_a_wait_and_its_call_are_children_of_the_current_span(traces, client, name):
    def call():
        with traces.span("call"):
            pass

    with traces.span("parent"):
        client.throttle(hourly(name, 9), call, niceness=3, cost=2, label="sync", fairness_key="a")
    wait, called, parent = traces.take()
    assert (wait.name, wait.kind) == ("turnstile.wait", Span.SPAN_KIND_INTERNAL)
    assert wait.parent_span_id == called.parent_span_id == parent.span_id
    assert wait.end_time_unix_nano <= called.start_time_unix_nano
    # A busy machine can make any wait long enough for a cause.
    assert {key: it for key, it in attributes_of(wait).items() if "cause" not in key} == {
        "platform": hourly(name, 9).platform,
        "connection": name,
        "niceness": 3,
        "cost": 2,
        "label": "sync",
        "tenant": "a",
        "outcome": "granted",
    }


def test_every_way_to_wait_has_a_span(traces, client, platform, name):
    connection = hourly(name, 99)
    decorate = throttle(name, rate=RateLimit(99, 3600), client=client)

    async def idle():
        pass

    async def in_task():
        await client.aio.throttle(connection, idle)
        await client.aio.try_throttle(connection, idle)
        await decorate(idle)()

    with traces.span("parent"):
        client.acquire(connection).done()
        client.try_throttle(connection, lambda: None)
        decorate(lambda: None)()
        asyncio.run(in_task())
        with Job().running():
            client.throttle(connection, lambda: None)
        for library in LIBRARIES.values():
            library.call(client, connection, platform.url)
    *waits, parent = traces.take()
    seen = [(attributes_of(wait)["outcome"], wait.parent_span_id) for wait in waits]
    assert seen == [("granted", parent.span_id)] * (7 + len(LIBRARIES))


def test_only_a_failure_is_an_error(traces, client, name):
    connection = hourly(name, 1)

    async def cancel():
        task = asyncio.create_task(client.aio.acquire(connection))
        await asyncio.sleep(0)
        task.cancel()
        await asyncio.wait([task])

    client.acquire(connection).done()
    assert client.try_acquire(connection) is None
    for error, options in [
        (Deferred, {"defer_after": 0}),
        (DeadlineExceeded, {"timeout": 0.01}),
        (CostOverLimit, {"cost": 2}),
    ]:
        with pytest.raises(error):
            client.acquire(connection, **options)
    asyncio.run(cancel())
    with Turnstile([f"127.0.0.1:{free_ports(1)[0]}"]) as lost:
        lost.try_throttle(connection, lambda: None)
    assert [
        (attributes_of(wait)["outcome"], wait.status.code == Status.STATUS_CODE_ERROR)
        for wait in traces.take()
    ] == [
        ("granted", False),
        ("not_now", False),
        ("deferred", False),
        ("deadline_exceeded", True),
        ("cost_over_limit", True),
        ("cancelled", False),
        ("unavailable", True),
    ]


@pytest.mark.parametrize("is_async", [False, True])
def test_a_long_wait_has_its_cause(traces, client, name, is_async):
    def wait(connection):
        if is_async:
            asyncio.run(client.aio.acquire(connection, timeout=0.3))
        else:
            client.acquire(connection, timeout=0.3)

    def cause_of(connection):
        found = {}

        # On a busy machine, the wait can end before the node has explained it.
        def has_cause():
            with pytest.raises(DeadlineExceeded):
                wait(connection)
            found.update(attributes_of(traces.take()[-1]))
            return "cause" in found

        wait_until(has_cause, what="a cause")
        return found

    site = Scope("site", RateLimit(1, 3600))
    scoped = Connection("test", name, rate_limit=RateLimit(9, 3600), scopes=[site])
    client.acquire(scoped).done()
    found = cause_of(scoped)
    assert (found["cause"], found["cause.scope"]) == ("limit", "site")
    assert "site" in found["cause.text"]
    paused = hourly(f"{name}-paused", 1)
    client.penalize(paused, 600)
    found = cause_of(paused)
    assert (found["cause"], "cause.scope" in found) == ("pause", False)


def test_a_span_that_is_not_sampled_asks_for_no_cause(monkeypatch, client, name):
    provider, asked = TracerProvider(ALWAYS_OFF, shutdown_on_exit=False), []
    monkeypatch.setattr(trace, "get_tracer_provider", lambda: provider)
    monkeypatch.setattr(Session, "explain", lambda *_: asked.append(1))
    assert (client.throttle(hourly(name, 1), lambda: 7), asked) == (7, [])


@pytest.mark.parametrize("hook", ["on_start", "on_end"])
def test_an_error_of_a_processor_does_not_fail_the_call(traces, client, name, hook):
    broken = SpanProcessor()
    setattr(broken, hook, lambda *_, **__: 1 / 0)
    traces.provider.add_span_processor(broken)
    assert client.throttle(hourly(name, 1), lambda: 7) == 7


def test_a_grant_that_a_slow_processor_has_aged_is_not_used(traces, client, monkeypatch, name):
    slow = SpanProcessor()
    slow.on_end = lambda _: time.sleep(0.6)
    traces.provider.add_span_processor(slow)
    limit = RateLimit(9, 3600, delivery_bound_seconds=0.5)
    reacquire = create_autospec(Session.reacquire, side_effect=Session.reacquire)
    monkeypatch.setattr(Session, "reacquire", reacquire)
    assert client.throttle(Connection("test", name, rate_limit=limit), lambda: reacquire.called)


def waits(count):
    pending = replace(PendingAcquire.of(CONNECTION), began_at=0)
    return [WaitSpan(None, None, pending) for _ in range(count)]


def test_each_long_wait_is_explained_once_and_at_most_eight_at_a_time():
    calls = []
    lookups, (ended, *burst, late) = CauseLookups(calls.append), waits(22)
    ended.is_over = True
    lookups.add(ended)
    assert (lookups.poll(0.01, is_open=True), calls) == (math.inf, [])
    for span in burst:
        lookups.add(span)
    assert (lookups.poll(0.09, is_open=True), calls) == (0.1, [])
    assert (lookups.poll(0.1, is_open=True), len(calls)) == (math.inf, 8)
    calls[0].future.set_exception(ConnectionError())
    calls[1].future.set_result(b"\xff")
    lookups.add(late)
    assert (lookups.poll(5, is_open=True), len(calls)) == (math.inf, 9)


def test_a_wait_without_a_session_is_explained_when_it_has_reached_a_node():
    calls = []
    lookups = CauseLookups(calls.append)
    lookups.add(*waits(1))
    assert lookups.poll(2, is_open=False) == math.inf
    assert (lookups.poll(2.01, is_open=True), calls) == (2.1, [])
    assert (lookups.poll(2.1, is_open=True), len(calls)) == (math.inf, 1)


def test_a_failed_lookup_keeps_the_session_and_is_not_repeated():
    protocol, link = connected_protocol()
    link.max_calls = 9
    protocol.handle(Opened(STREAM))
    refused, lost = (UnaryCall("Explain", b"", math.inf, is_optional=True) for _ in range(2))
    protocol.call(refused)
    protocol.call(lost)
    protocol.handle(Ended(link.calls[0], UNAVAILABLE, "no leader", b""))
    assert (refused.future.done(), protocol.has_answered) == (True, False)
    protocol.disconnected("lost")
    assert (lost.future.done(), protocol.is_idle) == (True, True)


def test_the_program_of_the_page_exports_its_waits(receiver, shared_node, tmp_path):
    program = programs((ROOT / "docs/tracing.md").read_text())["traced.py"]
    variables = {
        "TURNSTILE_NODES": shared_node.address,
        "OTEL_EXPORTER_OTLP_ENDPOINT": receiver.url,
    }
    assert run(sys.executable, "-c", program, cwd=tmp_path, **variables) == "sent\nsent\n"
    *waits, parent = receiver.spans
    assert [(attributes_of(wait)["label"], wait.parent_span_id) for wait in waits] == [
        ("post to general", parent.span_id),
        ("post to sales", parent.span_id),
    ]


WITHOUT_TRACING = """
import sys
from turnstile import Connection
from turnstile import RateLimit
from turnstile import Turnstile
from turnstile._wire import pending as pending_module
from turnstile._sessions import tracing as tracing_module

connection = Connection("test", "untraced", rate_limit=RateLimit(9, 1))
Turnstile().throttle(connection, lambda: None)
assert not [name for name in sys.modules if name.startswith("opentelemetry")]

import opentelemetry.trace
assert tracing_module.begin_wait(pending_module.PendingAcquire.of(connection)) is None
"""


def test_the_api_is_not_imported_and_does_nothing_without_a_provider(shared_node, tmp_path):
    run(sys.executable, "-c", WITHOUT_TRACING, cwd=tmp_path, TURNSTILE_NODES=shared_node.address)
