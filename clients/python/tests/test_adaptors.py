"""The adaptors wait for their slots, until their longest wait or a cancellation."""

from __future__ import annotations

import asyncio
import socket
import threading
from concurrent.futures import ThreadPoolExecutor, wait

import httpx
import httpx2
import pytest
import requests
from harness import PATIENCE, labels, until, wait_until
from harness.mock_platform import Answer
from urllib3 import Retry

from turnstile import Connection, InvalidInput, NotNow, RateLimit
from turnstile.adaptors.httpx import AsyncThrottlingTransport, ThrottlingTransport
from turnstile.adaptors.requests import ThrottlingAdapter
from turnstile.testing import FakeTurnstile

from .http_platform import HTTPX, LIBRARIES, Requests, check_used, hourly, pause_of

each_library = pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
each_httpx = pytest.mark.parametrize("library", HTTPX.values(), ids=HTTPX)
ASYNC = {name: library for name, library in HTTPX.items() if library.is_async}


@each_library
def test_requests_wait_for_the_limit(library, client, platform, name):
    limited = Connection("test", name, rate_limit=RateLimit(2, 0.5))
    for _ in range(4):
        assert library.call(client, lambda _: limited, platform.url).status_code == 200
    first, second, third, fourth = (seen.at for seen in platform.seen)
    assert min(third - first, fourth - second) >= 0.5


@each_library
def test_a_request_without_a_connection_needs_no_node(library, platform):
    assert (
        library.call(FakeTurnstile(is_reachable=False), lambda _: None, platform.url).json() == {}
    )


@pytest.mark.parametrize("library", ASYNC.values(), ids=ASYNC)
def test_cancelling_a_task_ends_the_wait_and_nothing_is_sent(library, client, platform, name):
    async def cancel():
        transport = library.transport(client, hourly(name, 1))
        async with library.library.AsyncClient(transport=transport) as http:
            task = asyncio.create_task(http.post(platform.url))
            await until(lambda: labels(client.nodes[0], f"test/{name}"))
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task

    held = client.acquire(hourly(name, 1))
    asyncio.run(cancel())
    held.give_back()
    client.acquire(hourly(name, 1), timeout=PATIENCE).done()
    assert platform.seen == []


@each_library
def test_a_timeout_begins_after_the_wait(library, client, name):
    blocker = client.acquire(hourly(name, 1))
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor() as pool:
        url = f"http://127.0.0.1:{silent.getsockname()[1]}"
        call = pool.submit(library.call, client, hourly(name, 1), url, timeout=0.01)
        wait_until(lambda: call.done() or labels(client.nodes[0], f"test/{name}"))
        assert not wait([call], 0.1).done
        blocker.give_back()
        error = call.exception()
    assert type(error).__name__.endswith("Timeout")
    assert client.try_acquire(hourly(name, 1)) is None


@each_library
def test_a_wait_above_the_longest_one_fails_immediately(library, client, platform, name):
    client.acquire(hourly(name, 1)).done()
    with pytest.raises(NotNow) as caught:
        library.call(client, hourly(name, 1), platform.url, {"max_wait": 600}, timeout=900)
    assert caught.value.retry_after > 600
    assert platform.seen == []


@each_library
@pytest.mark.parametrize("options", [{"max_wait": -1}, {"max_pause": None}, {"tokens": True}])
def test_a_wrong_option_is_named(library, platform, options):
    with pytest.raises(InvalidInput, match=f"^{next(iter(options))}: is "):
        library.call(FakeTurnstile(), hourly("a"), platform.url, options)


def test_each_retry_of_urllib3_takes_a_slot(client, platform, name):
    class Own(Retry):
        def is_retry(self, method, status_code, has_retry_after=False):
            return status_code == 418

    platform.answers += [Answer(418), Answer(0), Answer(418)]
    response = Requests().call(client, hourly(name), platform.url, {"max_retries": Own(5)})
    assert [retry.status for retry in response.raw.retries.history] == [418, None, 418]
    check_used(client, hourly(name), 4)


@pytest.mark.parametrize("first", [Answer(500), Answer(0)])
def test_the_longest_wait_ends_the_wait_of_a_retry(platform, first):
    platform.answers.append(first)
    retry = {"max_retries": Retry(5, status_forcelist=[500]), "max_wait": 30}
    with pytest.raises(NotNow):
        Requests().call(FakeTurnstile(), hourly("a", 1), platform.url, retry)
    assert len(platform.seen) == 1


def test_a_refusal_that_urllib3_retries_pauses_the_connection(platform):
    fake = FakeTurnstile()
    platform.answers += [Answer(429, body=b"Try again in 40s."), Answer(429, body=b"Retry in 7s")]
    retry = {"max_retries": Retry(1, status_forcelist=[429])}
    with pytest.raises(requests.exceptions.RetryError):
        Requests().call(fake, hourly("a"), platform.url, retry)
    assert (fake.clock.now, pause_of(fake, hourly("a"))) == (40, 7)


def test_the_response_after_the_last_retry_keeps_its_body(platform):
    platform.answers += [Answer(429, body=b"first"), Answer(429, body=b"last")]
    retry = {"max_retries": Retry(1, status_forcelist=[429], raise_on_status=False)}
    assert Requests().call(FakeTurnstile(), hourly("a"), platform.url, retry).text == "last"


def test_threads_that_share_an_adapter_have_their_own_retries(client, platform, name):
    platform.answers += [Answer(500)] * 8
    retry = Retry(8, status_forcelist=[500])
    with requests.Session() as session:
        session.mount("http://", ThrottlingAdapter(client, hourly(name, 20), max_retries=retry))
        threads = [threading.Thread(target=session.get, args=(platform.url,)) for _ in range(4)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        assert session.get_adapter(platform.url).max_retries is retry
    check_used(client, hourly(name, 20), 12)


@each_httpx
def test_each_retry_of_an_inner_transport_takes_a_slot(library, client, platform, name):
    class Retrying(type(library.plain())):
        def handle_request(self, request):
            super().handle_request(request).close()
            return super().handle_request(request)

        async def handle_async_request(self, request):
            await (await super().handle_async_request(request)).aclose()
            return await super().handle_async_request(request)

    steps = []

    async def trace(step, _):
        steps.append(step)

    extensions = {"trace": trace if library.is_async else lambda step, _: steps.append(step)}
    transport = library.transport(client, hourly(name), Retrying(verify=False))
    library.send({"transport": transport}, platform.url, extensions=extensions)
    assert len(platform.seen) == steps.count("http11.send_request_headers.started") == 2
    check_used(client, hourly(name), 2)


def test_retries_that_reach_no_server_take_no_slots(client, name):
    inner = httpx.HTTPTransport(retries=1, verify=False)
    with (
        socket.socket() as deaf,
        httpx.Client(transport=ThrottlingTransport(client, hourly(name), inner)) as http,
    ):
        deaf.bind(("127.0.0.1", 0))
        with pytest.raises(httpx.ConnectError):
            http.get(f"http://127.0.0.1:{deaf.getsockname()[1]}")
    check_used(client, hourly(name), 1)


def test_the_wrong_kind_of_transport_names_the_right_one(platform, name):
    fake = FakeTurnstile()
    http = httpx2.Client(transport=ThrottlingTransport(fake, hourly(name, 1)))
    with pytest.raises(TypeError, match=r"import it from turnstile\.adaptors\.httpx2"):
        http.get(platform.url)
    with pytest.raises(TypeError, match=r"client\.aio"):
        AsyncThrottlingTransport(fake, hourly(name, 1))


def test_the_fake_pauses_too() -> None:
    fake = FakeTurnstile()
    limited = Connection("test", "a", rate_limit=RateLimit(10, 1))
    fake.penalize(limited, 30)
    assert fake.try_acquire(limited) is None
    fake.throttle(limited, lambda: None)
    assert fake.clock.now == 30
