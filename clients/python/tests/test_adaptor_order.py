"""A request that needs another slot keeps its rank, because it may be signed by then."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from contextlib import ExitStack
from functools import partial

import httpx
import pytest
from harness import PATIENCE, labels, wait_until
from harness.mock_platform import Answer

from turnstile import Connection, RateLimit
from turnstile.adaptors import _call, _gate
from turnstile.adaptors.httpx import AsyncThrottlingClient, ThrottlingClient
from turnstile.adaptors.requests import ThrottlingSession
from turnstile.testing import FakeTurnstile

from .http_platform import check_used, hourly

each_blocking = pytest.mark.parametrize("kind", [ThrottlingClient, ThrottlingSession])


def labelled(name, label):
    return Connection("test", name, rate_limit=RateLimit(3, 3600), label=label)


def queue_of(client, name):
    return labels(client.nodes[0], f"test/{name}")


def outlast_slot(monkeypatch):
    monkeypatch.setattr(_gate, "monotonic", lambda now=_gate.monotonic: now() + 3600)


def order_at_second_wait(client, platform, name, call, status=200):
    """Lets the first request of a call pass while a younger call waits. Returns the queue once the
    call waits again.
    """

    def body():
        # The node lists a request for a moment after its grant.
        wait_until(lambda: queue_of(client, name) == ["younger"])
        is_answered.set()
        yield b"{}"

    first, rest = (client.acquire(labelled(name, "blocker"), cost=cost) for cost in (1, 2))
    is_answered = threading.Event()
    platform.answers.append(Answer(status, {"location": "/next"}, body()))
    with ThreadPoolExecutor() as pool, ExitStack() as at_end:
        at_end.callback(rest.give_back)
        pool.submit(call)
        wait_until(lambda: queue_of(client, name))
        pool.submit(client.acquire, labelled(name, "younger"))
        wait_until(lambda: len(queue_of(client, name)) == 2)
        first.give_back()
        assert is_answered.wait(PATIENCE)
        wait_until(lambda: len(queue_of(client, name)) == 2)
        return queue_of(client, name)


@each_blocking
def test_a_request_keeps_its_rank_after_its_login(kind, client, platform, name):
    def log_in(request):
        http.post(f"{platform.url}/login")
        return request

    with kind(client, labelled(name, "older")) as http:
        call = partial(http.get, platform.url, auth=log_in)
        assert order_at_second_wait(client, platform, name, call) == ["older", "younger"]


def test_a_request_keeps_its_rank_after_the_login_of_an_auth_flow(client, platform, name):
    class LoggingIn(httpx.Auth):
        def auth_flow(self, request):
            yield httpx.Request("POST", f"{platform.url}/login")
            yield request

    async def get():
        async with AsyncThrottlingClient(client.aio, labelled(name, "older")) as http:
            await http.get(platform.url, auth=LoggingIn())

    order = order_at_second_wait(client, platform, name, lambda: asyncio.run(get()))
    assert order == ["older", "younger"]


@each_blocking
def test_a_redirect_has_the_rank_of_its_request(kind, client, platform, name):
    options = {"follow_redirects": True} if kind is ThrottlingClient else {}
    with kind(client, labelled(name, "older"), **options) as http:
        call = partial(http.get, platform.url)
        assert order_at_second_wait(client, platform, name, call, 302) == ["older", "younger"]


def test_a_call_of_a_response_hook_has_a_rank_of_its_own(client, platform, name):
    def follow(response):
        response.read()
        if response.request.method == "GET":
            http.post(platform.url)

    hooks = {"response": [follow]}
    with ThrottlingClient(client, labelled(name, "hook"), event_hooks=hooks) as http:
        call = partial(http.get, platform.url)
        assert order_at_second_wait(client, platform, name, call) == ["younger", "hook"]


@each_blocking
@pytest.mark.parametrize("has_hold", [False, True])
def test_a_slot_that_an_auth_has_outlasted_goes_to_no_younger_call(
    kind, has_hold, client, platform, name, monkeypatch
):
    def slow(request):
        has_slot.set()
        wait_until(lambda: "younger" in queue_of(client, name))
        outlast_slot(monkeypatch)
        return request

    # A start is reported at the end of the guard, after which the node would keep the slot.
    limits = [RateLimit(2, 3600, guard_seconds=0.001)]
    limits += [RateLimit(max_concurrent=2)] if has_hold else []
    limited, has_slot = Connection("test", name, rate_limit=limits), threading.Event()
    with kind(client, limited) as http, ThreadPoolExecutor() as pool, ExitStack() as at_end:
        at_end.callback(client.acquire(limited).give_back)
        call = pool.submit(http.get, platform.url, auth=slow)
        assert has_slot.wait(PATIENCE)
        younger = pool.submit(client.acquire, limited, label="younger")
        assert call in wait([call, younger], PATIENCE, FIRST_COMPLETED).done
        assert call.result().status_code == 200


@each_blocking
def test_the_slot_that_is_replaced_does_not_count_against_the_longest_wait(
    kind, client, platform, name, monkeypatch
):
    monkeypatch.setattr(_call, "_REFUND_SECONDS", PATIENCE)
    with kind(client, hourly(name, 1), max_wait=PATIENCE) as http:
        http.get(platform.url, auth=lambda it: outlast_slot(monkeypatch) or it)
    assert client.try_acquire(hourly(name, 1)) is None


@each_blocking
def test_a_slot_lasts_no_longer_than_a_stated_guard(kind, platform, monkeypatch):
    def slow(request):
        fake.penalize(limited, 100)
        monkeypatch.setattr(_gate, "monotonic", lambda now=_gate.monotonic: now() + 0.1)
        return request

    fake = FakeTurnstile()
    limited = Connection("test", "a", rate_limit=RateLimit(1, 60, guard_seconds=0.1))
    with kind(fake, limited) as http:
        http.get(platform.url, auth=slow)
    assert fake.clock.now == 100


@each_blocking
def test_a_login_at_another_connection_leaves_the_slot_to_its_request(kind, platform):
    def log_in(request):
        http.post(f"{platform.url}/login")
        assert fake.try_acquire(hourly("api", 1)) is None
        return request

    fake = FakeTurnstile()
    with kind(
        fake, lambda it: hourly("login") if it.method == "POST" else hourly("api", 1)
    ) as http:
        http.get(platform.url, auth=log_in)
    check_used(fake, hourly("login"), 1)
