"""No message, log record, label, span or ``repr`` shows a secret of the program."""

from __future__ import annotations

import logging
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import httpx
import pytest
from harness import labels, wait_until
from harness.mock_platform import Answer
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from turnstile import Credentials, InvalidInput, NestedCall, NotNow, Turnstile, throttle, wrap
from turnstile.adaptors.httpx import ThrottlingClient
from turnstile.adaptors.requests import ThrottlingSession
from turnstile.testing import FakeTurnstile

from .http_platform import hourly
from .test_holds import places

SECRET = "s3cr3t"
URL = f"https://user:{SECRET}@crm.invalid/{SECRET}?key={SECRET}"


@pytest.mark.parametrize("kind", [ThrottlingClient, ThrottlingSession])
def test_the_secrets_of_a_request_stay_in_it(
    kind, shared_node, platform, name, caplog, monkeypatch
):
    def get(connection, **options):
        with kind(client, connection, **options) as http:
            url = f"{platform.url}/{SECRET}?key={SECRET}"
            return http.get(url, headers={"x-key": SECRET}, auth=lambda request: request)

    spans, provider, shown = InMemorySpanExporter(), TracerProvider(), []
    provider.add_span_processor(SimpleSpanProcessor(spans))
    monkeypatch.setattr(trace, "_TRACER_PROVIDER", provider)
    # The platform is also the proxy.
    monkeypatch.setenv("HTTP_PROXY", platform.url.replace("//", f"//user:{SECRET}@"))
    caplog.set_level(logging.DEBUG, "turnstile")
    platform.answers.append(Answer(429, {"retry-after": "9000", "set-cookie": SECRET}))
    with (
        Turnstile([shared_node.address], credentials=Credentials(SECRET)) as client,
        ThreadPoolExecutor() as pool,
        provider.get_tracer("program").start_as_current_span("job"),
    ):
        with client.acquire(places(f"{name}-held")), pytest.raises(NestedCall) as nested:
            get(places(f"{name}-held"))
        blocker = client.acquire(hourly(name), cost=10)
        call = pool.submit(get, hourly(name))
        shown += wait_until(lambda: labels(shared_node.address, f"test/{name}"))
        blocker.give_back()
        assert call.result().status_code == 429
        assert "proxy-authorization" in platform.seen[0].headers
        with pytest.raises(NotNow) as refused:
            get(hourly(name), max_wait=0)
        shown += [repr(client), repr(Credentials(SECRET)), repr(nested.value), repr(refused.value)]
    logged = [it.getMessage() for it in caplog.records if it.name.startswith("turnstile")]
    traced = [span.to_json() for span in spans.get_finished_spans()]
    assert logged
    assert len(traced) > 1
    assert SECRET not in str([shown, logged, traced])


async def call_async(token):
    pass


def generate(token):
    yield


REQUEST = httpx.Request("GET", URL)
MISTAKES = {
    "a URL as a node": lambda _: Turnstile([URL]),
    "a password in a node": lambda _: Turnstile([f"user:{SECRET}@127.0.0.1"]),
    "a password in a node with a port": lambda _: Turnstile([f"user:{SECRET}@127.0.0.1:1"]),
    "a URL as the nodes": lambda _: Turnstile(URL),
    "a URL as a connection": lambda fake: fake.acquire(URL),
    "a request as a connection": lambda fake: fake.acquire(REQUEST),
    "a result as a function": lambda fake: fake.throttle(hourly("a"), {"token": SECRET}),
    "an async partial": lambda fake: fake.throttle(hourly("a"), partial(call_async, SECRET)),
    "a partial of a generator": lambda _: throttle("a", every=1)(partial(generate, SECRET)),
    "a partial without a name": lambda _: throttle(every=1)(partial(print, SECRET)),
    "a request as a client": lambda _: wrap(hourly("a"), client=REQUEST),
    "headers as a status": lambda fake: fake.acquire(hourly("a")).observe({"cookie": SECRET}),
    "a body as readings": lambda fake: fake.acquire(hourly("a")).observe(readings={"a": SECRET}),
}


@pytest.mark.parametrize("mistake", MISTAKES.values(), ids=MISTAKES)
def test_the_error_for_a_wrong_argument_shows_no_secret(mistake):
    with pytest.raises(InvalidInput) as raised:
        mistake(FakeTurnstile())
    assert SECRET not in repr(raised.value)
