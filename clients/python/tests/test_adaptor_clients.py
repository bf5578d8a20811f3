"""Throttling clients and sessions take a slot before their ``auth``, and keep it for a request."""

from __future__ import annotations

import asyncio
import copy
import pickle
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests
from harness import PATIENCE, labels, wait_until
from harness.mock_platform import Answer
from requests.adapters import HTTPAdapter

from turnstile import Connection, RateLimit
from turnstile.adaptors import _gate
from turnstile.adaptors.httpx import AsyncThrottlingClient, ThrottlingClient
from turnstile.adaptors.requests import ThrottlingAdapter, ThrottlingSession
from turnstile.testing import FakeTurnstile

from .http_platform import HTTPX, check_used, hourly, running_platform
from .test_holds import places

each_blocking = pytest.mark.parametrize("kind", [ThrottlingClient, ThrottlingSession])


def bearer(token):
    def add(request):
        request.headers["authorization"] = token
        return request

    return add


@each_blocking
def test_a_waiting_request_keeps_the_credential_that_the_client_had(kind, client, platform, name):
    blocker, calls = client.acquire(hourly(name), cost=10), []
    with kind(client, hourly(name)) as http, ThreadPoolExecutor(3) as pool:
        for customer in "abc":
            http.auth, http.headers["customer"] = bearer(customer), customer
            calls.append(pool.submit(http.get, f"{platform.url}/{customer}"))
            wait_until(lambda: len(labels(client.nodes[0], f"test/{name}")) == len(calls))
        blocker.give_back()
    seen = {
        (it.target, it.headers["authorization"], it.headers["customer"]) for it in platform.seen
    }
    assert seen == {(f"/{customer}", customer, customer) for customer in "abc"}


def test_a_waiting_request_keeps_the_proxy_that_the_session_had(client, platform, name):
    blocker = client.acquire(hourly(name), cost=10)
    with (
        running_platform() as proxy,
        ThrottlingSession(client, hourly(name)) as session,
        ThreadPoolExecutor() as pool,
    ):
        call = pool.submit(session.get, platform.url, auth=bearer("a"))
        wait_until(lambda: labels(client.nodes[0], f"test/{name}"))
        session.proxies["http"] = proxy.url
        blocker.give_back()
        call.result()
    assert (len(platform.seen), len(proxy.seen)) == (1, 0)


@pytest.mark.parametrize("library", HTTPX.values(), ids=HTTPX)
def test_a_client_throttles_its_proxy_and_its_mounts(library, platform):
    async def get_async(url):
        async with http:
            await http.get(url)

    fake = FakeTurnstile()
    with running_platform() as proxy:
        for options in ({"proxy": proxy.url}, {"mounts": {"http://": library.plain()}}):
            http = library.client(fake, hourly("a"), **options)
            if library.is_async:
                asyncio.run(get_async(platform.url))
            else:
                with http:
                    http.get(platform.url)
    assert (len(platform.seen), len(proxy.seen)) == (1, 1)
    check_used(fake, hourly("a"), 2)


@each_blocking
def test_the_connection_of_the_authenticated_request_counts(kind, platform):
    fake = FakeTurnstile()
    with kind(fake, lambda it: hourly(it.headers.get("authorization", "unknown"))) as http:
        http.get(platform.url, auth=bearer("acme"))
    check_used(fake, hourly("acme"), 1)
    check_used(fake, hourly("unknown"), 0)


@each_blocking
def test_a_refresh_without_a_connection_leaves_the_slot_to_its_request(kind, platform):
    def authenticate(request):
        http.post(f"{platform.url}/token")
        in_flight.append(fake.in_flight)
        return request

    fake, in_flight = FakeTurnstile(), []
    with kind(fake, lambda it: None if it.method == "POST" else places("a")) as http:
        http.get(platform.url, auth=authenticate)
    assert (in_flight, fake.in_flight) == ([1], 0)


@each_blocking
def test_tokens_are_estimated_and_reconciled_once(kind, platform):
    fake, limited = FakeTurnstile(), hourly("a", 5000, "tokens")
    platform.answers.append(Answer(body={"usage": {"prompt_tokens": 3, "completion_tokens": 4}}))
    with kind(fake, limited) as http:
        http.post(f"{platform.url}/v1/chat/completions", json={"messages": []}, auth=bearer("a"))
    check_used(fake, limited, 7)


@each_blocking
def test_a_slot_that_a_slow_auth_has_outlasted_is_replaced(kind, platform, monkeypatch):
    def slow(request):
        fake.penalize(limited, 100)
        monkeypatch.setattr(_gate, "monotonic", lambda now=_gate.monotonic: now() + 0.5)
        return request

    fake, limited = FakeTurnstile(), Connection("test", "a", rate_limit=RateLimit(1, 1))
    with kind(fake, limited) as http:
        http.get(platform.url, auth=slow)
    assert fake.clock.now == 100


@each_blocking
def test_an_auth_that_waits_for_another_request_frees_its_place(
    kind, client, platform, name, monkeypatch
):
    def wait_for_other(request):
        has_place.set()
        assert other_ended.wait(PATIENCE)
        return request

    monkeypatch.setattr(_gate, "_LONGEST_KEEP_SECONDS", 0.05)
    has_place, other_ended = threading.Event(), threading.Event()
    with kind(client, places(name)) as http, ThreadPoolExecutor() as pool:
        call = pool.submit(http.get, platform.url, auth=wait_for_other)
        assert has_place.wait(PATIENCE)
        http.get(platform.url)
        other_ended.set()
        assert call.result().status_code == 200


def test_tasks_whose_auth_flows_share_a_lock_all_end(client, platform, name, monkeypatch):
    class Locking(HTTPX["httpx"].library.Auth):
        lock = asyncio.Lock()

        async def async_auth_flow(self, request):
            async with self.lock:
                yield request
                yield request

    async def main():
        async with AsyncThrottlingClient(client.aio, places(name), auth=Locking()) as http:
            calls = asyncio.gather(*(http.get(platform.url) for _ in range(3)))
            await asyncio.wait_for(calls, PATIENCE)

    monkeypatch.setattr(_gate, "_LONGEST_KEEP_SECONDS", 0.05)
    asyncio.run(main())
    assert len(platform.seen) == 6


@pytest.mark.parametrize("library", [*HTTPX.values(), None], ids=[*HTTPX, "requests"])
def test_the_elapsed_time_of_a_response_is_without_the_wait(library, platform):
    class Slow(FakeTurnstile):
        def _acquire(self, pending):
            asked_at.append(time.perf_counter())
            time.sleep(0.05)
            granted_at.append(time.perf_counter())
            return super()._acquire(pending)

    async def get_async():
        async with library.client(Slow(), hourly("a"), follow_redirects=True) as http:
            return await http.get(platform.url)

    asked_at, granted_at = [], []
    platform.answers.append(Answer(302, {"location": "/next"}))
    if library is None:
        with ThrottlingSession(Slow(), hourly("a")) as http:
            response = http.get(platform.url)
    elif library.is_async:
        response = asyncio.run(get_async())
    else:
        with library.client(Slow(), hourly("a"), follow_redirects=True) as http:
            response = http.get(platform.url)
    first, second = (it.elapsed.total_seconds() for it in (*response.history, response))
    assert first < asked_at[1] - granted_at[0]
    assert second < time.perf_counter() - granted_at[1]


def test_preparing_a_request_takes_no_slot(platform):
    fake = FakeTurnstile()
    with ThrottlingSession(fake, hourly("a")) as session:
        session.auth = bearer("a")
        prepared = session.prepare_request(requests.Request("GET", platform.url))
        session.prepare_request(requests.Request("GET", platform.url))
        session.send(prepared)
    check_used(fake, hourly("a"), 1)


def test_the_adapter_of_a_session_can_be_configured(platform):
    fake, adapter = FakeTurnstile(), HTTPAdapter()
    platform.answers.append(Answer(0))
    with ThrottlingSession(fake, hourly("a")) as session:
        session.mount("http://", adapter)
        session.get_adapter(platform.url).max_retries = 1
        assert session.get(platform.url).status_code == 200
    check_used(fake, hourly("a"), 2)


@pytest.mark.parametrize(
    "duplicate", [copy.copy, copy.deepcopy, lambda it: pickle.loads(pickle.dumps(it))]
)
def test_a_copy_of_a_session_keeps_its_limits(duplicate, client, platform, name):
    session = ThrottlingSession(client, hourly(name))
    session.mount("http://", ThrottlingAdapter(client, hourly(f"{name}-inner")))
    with duplicate(session) as copied:
        copied.get(platform.url)
    check_used(client, hourly(name), 1)
    check_used(client, hourly(f"{name}-inner"), 1)
