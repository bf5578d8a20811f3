"""A scripted platform on loopback, and one way to call it through each HTTP library."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import contextmanager
from dataclasses import dataclass, field

import httpx
import httpx2
import requests
from harness import PATIENCE
from harness.mock_platform import Answer, Seen, mock_platform

import turnstile.adaptors.httpx
import turnstile.adaptors.httpx2
from turnstile import Connection, NotNow, RateLimit
from turnstile.adaptors.requests import ThrottlingAdapter


@dataclass
class Platform:
    """Gives its answers in order, and then 200. As a proxy, it answers in the same way."""

    url: str = ""
    answers: deque[Answer] = field(default_factory=deque)
    seen: list[Seen] = field(default_factory=list)

    def answer(self, seen):
        self.seen.append(seen)
        return self.answers.popleft() if self.answers else Answer()


@contextmanager
def running_platform():
    platform = Platform()
    with mock_platform(platform.answer) as platform.url:
        yield platform


@dataclass
class Httpx:
    """Makes one request with a new client of httpx or httpx2."""

    library: object
    adaptor: object
    is_async: bool

    def plain(self, **options):
        kind = self.library.AsyncHTTPTransport if self.is_async else self.library.HTTPTransport
        return kind(**options)

    def transport(self, client, connection, *inner, **options):
        if self.is_async:
            return self.adaptor.AsyncThrottlingTransport(client.aio, connection, *inner, **options)
        return self.adaptor.ThrottlingTransport(client, connection, *inner, **options)

    def client(self, client, connection, **options):
        if self.is_async:
            return self.adaptor.AsyncThrottlingClient(client.aio, connection, **options)
        return self.adaptor.ThrottlingClient(client, connection, **options)

    def send(self, settings, url, method="GET", **request):
        async def send_async():
            async with self.library.AsyncClient(**settings) as http:
                return await http.request(method, url, follow_redirects=True, **request)

        if self.is_async:
            return asyncio.run(send_async())
        with self.library.Client(**settings) as http:
            return http.request(method, url, follow_redirects=True, **request)

    def call(self, client, connection, url, options=None, **request):
        transport = self.transport(client, connection, self.plain(), **options or {})
        return self.send({"transport": transport}, url, **request)


class Requests:
    """Makes one request with a new session."""

    def call(self, client, connection, url, options=None, method="GET", **request):
        with requests.Session() as session:
            session.mount("http://", ThrottlingAdapter(client, connection, **options or {}))
            return session.request(method, url, **request)


HTTPX = {
    "httpx": Httpx(httpx, turnstile.adaptors.httpx, is_async=False),
    "httpx for asyncio": Httpx(httpx, turnstile.adaptors.httpx, is_async=True),
    "httpx2": Httpx(httpx2, turnstile.adaptors.httpx2, is_async=False),
    "httpx2 for asyncio": Httpx(httpx2, turnstile.adaptors.httpx2, is_async=True),
}
LIBRARIES = {**HTTPX, "requests": Requests()}


def hourly(name, count=10, dimension="units"):
    """A connection whose charges stay for the whole test."""
    return Connection("test", name, rate_limit=RateLimit(count, 3600, dimension=dimension))


def check_used(client, connection, used):
    """Checks that exactly so many units or tokens are charged. It takes the rest."""
    (limit,) = connection.rate_limits
    option = "cost" if limit.dimension == "units" else "tokens"
    client.acquire(connection, timeout=PATIENCE, **{option: limit.request_count - used}).done()
    assert client.try_acquire(connection, **{option: 1}) is None


def pause_of(client, connection):
    """For how many more seconds a connection with room is paused."""
    try:
        client.acquire(connection, max_wait=0, tokens=0).give_back()
    except NotNow as error:
        return error.retry_after
    return 0
