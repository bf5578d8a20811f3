"""The caller's context reaches the functions that the client calls, and nothing keeps it alive."""

from __future__ import annotations

import asyncio
import gc
import threading
import weakref
from contextlib import suppress
from contextvars import Context, ContextVar, copy_context

import pytest
from harness import wait_until
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider

from turnstile import (
    AllocationClient,
    Closed,
    Connection,
    Deferred,
    RateLimit,
    Turnstile,
    throttle,
)
from turnstile.testing import FakeTurnstile

from .http_platform import HTTPX, LIBRARIES, hourly
from .test_holds import places

customer = ContextVar("customer", default=None)
tracer = TracerProvider(shutdown_on_exit=False).get_tracer("test")

each_limit = pytest.mark.parametrize("limited", [hourly, places])


class Customer:
    """A value of a context whose end a test can see."""


def observe():
    return customer.get(), getattr(trace.get_current_span(), "name", None)


def as_customer(name, function):
    def run():
        customer.set(name)
        with tracer.start_as_current_span(name):
            return function()

    return Context().run(run)


def check_collected(reference):
    wait_until(lambda: (gc.collect(), reference() is None)[1], what="the end of the context")


@each_limit
@pytest.mark.parametrize("way", ["throttle", "try_throttle", "decorator"])
@pytest.mark.parametrize("is_async", [False, True])
def test_a_function_shares_the_context_of_its_caller(either, name, limited, way, is_async):
    connection = limited(name) if limited is hourly else places(name, 2)

    def function():
        seen = observe()
        customer.set("changed")
        return seen

    async def function_async():
        await asyncio.sleep(0)
        return function()

    def call(client, function):
        if way == "decorator":
            return throttle(name, rate=connection.rate_limits, client=client)(function)()
        return getattr(client, way)(connection, function)

    async def main():
        return await call(either.aio, function_async), customer.get()

    def run():
        return asyncio.run(main()) if is_async else (call(either, function), customer.get())

    assert [as_customer(it, run) for it in "ab"] == [((it, it), "changed") for it in "ab"]


def test_the_callbacks_of_the_decorator_have_the_context(either, name):
    seen = []

    def seeing(result):
        return lambda: seen.append(observe()) or result

    callbacks = {"key": name, "scopes": [], "fairness_key": "t", "on_throttled": "throttled"}
    options = {option: seeing(result) for option, result in callbacks.items()}
    function = throttle(rate=RateLimit(1, 3600), client=either, **options)(lambda: "ran")
    assert [as_customer(it, function) for it in "ab"] == ["ran", "throttled"]
    assert seen == [("a", "a")] * 3 + [("b", "b")] * 4


@each_limit
@pytest.mark.parametrize("library", LIBRARIES)
def test_the_callbacks_of_an_adaptor_have_the_context(either, name, platform, limited, library):
    seen = set()

    def connection_of(_request):
        seen.add(("connection", *observe()))
        return limited(name)

    def on_trace(*_):
        seen.add(("inner", *observe()))
        return asyncio.sleep(0) if HTTPX[library].is_async else None

    request = {"extensions": {"trace": on_trace}} if library in HTTPX else {}
    request["timeout"] = 60
    for it in "ab":
        as_customer(
            it, lambda: LIBRARIES[library].call(either, connection_of, platform.url, **request)
        )
    callbacks = ("connection", "inner") if library in HTTPX else ("connection",)
    assert seen == {(callback, it, it) for callback in callbacks for it in "ab"}


@pytest.fixture
def inheriting_threads(monkeypatch):
    """Threads get a copy of their starter's context, as Python 3.14 and tracers can arrange."""
    start = threading.Thread.start

    def start_with_context(thread):
        context, run = copy_context(), thread.run
        thread.run = lambda: context.run(run)
        start(thread)

    monkeypatch.setattr(threading.Thread, "start", start_with_context)


def reference_after(function):
    """Calls a function in a context and a frame that have a new value, and refers to that."""

    def run():
        value = Customer()
        customer.set(value)
        with suppress(Deferred, Closed):
            function()
        return weakref.ref(value)

    return Context().run(run)


@pytest.mark.usefixtures("inheriting_threads")
def test_a_session_and_its_holds_do_not_keep_their_first_caller(shared_node, name):
    permits = []
    with Turnstile([shared_node.address] * 3) as client:
        check_collected(reference_after(lambda: permits.append(client.acquire(places(name)))))
        assert not permits[0].hold.is_lost


@pytest.mark.usefixtures("inheriting_threads")
def test_an_allocation_keeps_neither_its_creator_nor_a_failed_caller(shared_node, name):
    clients = []
    reference = reference_after(
        lambda: clients.append(AllocationClient(name, [shared_node.address]))
    )
    with clients[0] as client:
        check_collected(reference)
    check_collected(reference_after(client.resource(name).acquire))


def test_a_session_does_not_keep_a_caller_that_has_failed_early(client, name):
    connection = Connection("test", name, rate_limit=RateLimit(1, 86400))
    client.acquire(connection).done()
    check_collected(reference_after(lambda: client.acquire(connection, defer_after=3600)))


@pytest.mark.parametrize("is_nested", [False, True])
def test_the_waits_of_other_tasks_do_not_keep_a_task_that_has_left(either, name, is_nested):
    async def wait(references):
        customer.set(Customer())
        references.append(weakref.ref(customer.get()))
        await either.aio.acquire(places(name), timeout=None if is_fake else 3600)

    async def main():
        references, permit = [], await either.aio.acquire(places(name))
        if is_nested:
            await permit.__aenter__()
        first, second = (asyncio.create_task(wait(references)) for _ in range(2))
        await asyncio.sleep(0.05)
        first.cancel()
        await asyncio.wait([first])
        del first
        await asyncio.to_thread(check_collected, references[0])
        assert not second.done()
        second.cancel()

    is_fake = isinstance(either, FakeTurnstile)
    asyncio.run(main())
