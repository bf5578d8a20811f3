"""The adaptors keep a request's place until the end of its response's body."""

from __future__ import annotations

import asyncio
import threading
from contextlib import contextmanager

import httpx
import pytest
import requests
from harness import PATIENCE
from harness.mock_platform import Answer
from urllib3 import Retry

from turnstile import Connection, HoldLost, RateLimit
from turnstile.adaptors.requests import ThrottlingAdapter
from turnstile.testing import FakeTurnstile

from .http_platform import HTTPX, LIBRARIES, Requests
from .test_holds import check_free, check_taken, places

each_library = pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
ONE = places("acme")
WITH_TOKENS = Connection(
    "test", "acme", rate_limit=[*ONE.rate_limits, RateLimit(10**6, 60, dimension="tokens")]
)


@contextmanager
def streaming(library, client, connection, url, **options):
    """Yields a function for the next chunk of a response (``None`` at its end), and its close."""
    if isinstance(library, Requests):
        with requests.Session() as session:
            session.mount("http://", ThrottlingAdapter(client, connection, **options))
            with session.post(url, json={}, stream=True) as response:
                chunks = response.iter_content(None)
                yield lambda: next(chunks, None), response.close
        return
    transport = library.transport(client, connection, library.plain(), **options)
    request = library.library.Request("POST", url, json={})
    if not library.is_async:
        with library.library.Client(transport=transport) as http:
            response = http.send(request, stream=True)
            chunks = response.iter_bytes()
            yield lambda: next(chunks, None), response.close
            response.close()
        return
    loop, http = asyncio.new_event_loop(), library.library.AsyncClient(transport=transport)
    run = loop.run_until_complete
    response = run(http.send(request, stream=True))
    chunks = response.aiter_bytes()

    async def read():
        return await anext(chunks, None)

    try:
        yield lambda: run(read()), lambda: run(response.aclose())
    finally:
        for step in (response.aclose, http.aclose, loop.shutdown_asyncgens):
            run(step())
        loop.close()


@pytest.fixture
def go_on(platform):
    """The platform sends one chunk, and the rest after this event."""
    event = threading.Event()

    def body():
        yield b"first"
        event.wait(PATIENCE)
        yield b"last"

    platform.answers.append(Answer(headers={"content-type": "audio/mpeg"}, body=body()))
    yield event
    event.set()


@each_library
@pytest.mark.parametrize("limits", [ONE, WITH_TOKENS], ids=["places", "tokens"])
@pytest.mark.parametrize("end", ["read", "close"])
def test_a_place_is_held_until_the_body_ends_or_is_closed(library, platform, go_on, limits, end):
    fake, url = FakeTurnstile(), platform.url + "/v1/chat/completions"
    with streaming(library, fake, limits, url) as (read, close):
        assert (read(), fake.in_flight) == (b"first", 1)
        if end == "read":
            go_on.set()
            assert (read(), read()) == (b"last", None)
        else:
            close()
        assert fake.in_flight == 0


@each_library
def test_a_node_gets_the_place_back_after_the_body(library, client, platform, go_on, name):
    with streaming(library, client, places(name), platform.url) as (read, _):
        read()
        check_taken(client, places(name))
        go_on.set()
        assert (read(), read()) == (b"last", None)
        check_free(client, places(name))


@each_library
def test_reading_fails_after_the_loss_of_the_hold(library, platform, go_on):
    fake = FakeTurnstile()
    with streaming(library, fake, ONE, platform.url) as (read, _):
        read()
        fake.lose_holds()
        with pytest.raises(HoldLost):
            read()


@pytest.mark.parametrize("library", ["httpx for asyncio", "httpx2 for asyncio"])
def test_a_loss_cancels_the_wait_for_a_chunk(library, platform, go_on):
    fake, library = FakeTurnstile(), HTTPX[library]

    async def lose(_response):
        asyncio.get_running_loop().call_later(0.05, fake.lose_holds)

    transport = library.transport(fake, ONE, library.plain())
    with pytest.raises(HoldLost):
        library.send({"transport": transport, "event_hooks": {"response": [lose]}}, platform.url)


def test_a_loss_cancels_the_wait_for_the_response():
    fake, library = FakeTurnstile(), HTTPX["httpx for asyncio"]

    async def never(_request):
        fake.lose_holds()
        await asyncio.Event().wait()

    transport = library.transport(fake, ONE, httpx.MockTransport(never))
    with pytest.raises(HoldLost):
        library.send({"transport": transport}, "http://127.0.0.1/")


@each_library
@pytest.mark.parametrize(
    "answer",
    [Answer(), Answer(204, body=b""), Answer(429), Answer(302, {"location": "/next"})],
    ids=lambda answer: answer.status,
)
def test_each_kind_of_response_frees_the_place(library, platform, answer):
    fake = FakeTurnstile()
    platform.answers.append(answer)
    response = library.call(fake, ONE, platform.url)
    assert (fake.in_flight, response.status_code in (200, answer.status)) == (0, True)


@each_library
@pytest.mark.parametrize("status", [0, 200])
def test_a_broken_network_connection_frees_the_place(library, platform, status):
    fake = FakeTurnstile()
    platform.answers.append(Answer(status, {"content-length": "99", "connection": "close"}))
    with pytest.raises(Exception, match=r"(?i)disconnected|incomplete|without sending") as kept:
        library.call(fake, ONE, platform.url)
    assert (fake.in_flight, bool(kept.traceback)) == (0, True)


def test_a_retry_frees_the_place_of_the_attempt_before(platform):
    fake, retry = FakeTurnstile(), Retry(2, status_forcelist=[500])
    platform.answers.extend([Answer(500), Answer(0)])
    assert Requests().call(fake, ONE, platform.url, {"max_retries": retry}).status_code == 200
    assert fake.in_flight == 0


def test_a_dropped_response_frees_the_place(platform, go_on):
    fake = FakeTurnstile()
    response = Requests().call(fake, ONE, platform.url, stream=True)
    assert fake.in_flight == 1
    del response
    assert fake.in_flight == 0
