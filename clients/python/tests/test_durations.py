"""A node counts the duration of a call that has returned, instead of a generous guard."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

import httpx
import pytest
import requests
from harness.mock_platform import Answer, mock_platform

from turnstile import Connection, NotNow, RateLimit, Turnstile, throttle
from turnstile.adaptors.httpx import AsyncThrottlingTransport, ThrottlingTransport
from turnstile.adaptors.requests import ThrottlingAdapter

LIMIT = RateLimit(1, 0.1, guard_seconds=60, delivery_bound_seconds=5)
PLATFORM = httpx.MockTransport(lambda _: httpx.Response(200))
REQUEST = httpx.Request("GET", "http://127.0.0.1/")


def by_requests(client: Turnstile, connection: Connection) -> None:
    with mock_platform(lambda _: Answer()) as url, requests.Session() as session:
        session.trust_env = False
        session.mount("http://", ThrottlingAdapter(client, connection))
        session.post(url)


CALLS: dict[str, Callable[[Turnstile, Connection], object]] = {
    "throttle": lambda client, to: client.throttle(to, int),
    "try_throttle": lambda client, to: client.try_throttle(to, int),
    "asyncio": lambda client, to: asyncio.run(client.aio.throttle(to, lambda: asyncio.sleep(0))),
    "decorator": lambda client, to: throttle(to.connection, rate=LIMIT, client=client)(lambda: 1)(),
    "httpx": lambda client, to: ThrottlingTransport(client, to, PLATFORM).handle_request(REQUEST),
    "async httpx": lambda client, to: asyncio.run(
        AsyncThrottlingTransport(client.aio, to, PLATFORM).handle_async_request(REQUEST)
    ),
    "requests": by_requests,
    "permit": lambda client, to: client.acquire(to).done(),
}


@pytest.mark.parametrize("kind", CALLS)
def test_a_call_that_has_returned_does_not_use_its_guard(
    client: Turnstile, name: str, kind: str
) -> None:
    connection = Connection("function", name, rate_limit=LIMIT)
    CALLS[kind](client, connection)
    assert client.throttle(connection, lambda: "next", timeout=30) == "next"


def test_a_call_that_has_failed_uses_its_guard(client: Turnstile, name: str) -> None:
    connection = Connection("test", name, rate_limit=LIMIT)
    with pytest.raises(ZeroDivisionError):
        client.throttle(connection, lambda: 1 / 0)
    with pytest.raises(NotNow):
        client.acquire(connection, max_wait=30)


def test_an_adaptor_that_reconciles_tokens_reports_its_duration(
    client: Turnstile, name: str
) -> None:
    connection = Connection("test", name, rate_limit=[LIMIT, RateLimit(100_000, 3600, "tokens")])
    usage = {"usage": {"prompt_tokens": 1, "completion_tokens": 1, "total_tokens": 2}}
    platform = httpx.MockTransport(lambda _: httpx.Response(200, json=usage))
    request = httpx.Request("POST", "http://127.0.0.1/v1/chat/completions", json={"max_tokens": 9})
    ThrottlingTransport(client, connection, platform).handle_request(request)
    assert client.throttle(connection, lambda: "next", tokens=1, timeout=30) == "next"
