"""Programs that change the settings of an HTTP client while its requests wait."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import httpx
import httpx2
import pytest
import requests
from harness import labels, until, wait_until
from requests.adapters import HTTPAdapter

from turnstile.testing import FakeTurnstile

from ..http_platform import hourly, running_platform
from .http_exchanges import header
from .http_programs import Http
from .http_rig import Origins, running_origins

CUSTOMERS = "abc"


@pytest.fixture(scope="module")
def origins() -> Iterator[Origins]:
    with running_origins() as origins:
        yield origins


def hooks_of(http, customer):
    def mark(response, **_):
        response.headers["marked-by"] = customer

    if isinstance(http, requests.Session):
        return http.hooks, {"response": [mark]}
    return http.event_hooks, {"request": [header("x-key", lambda: customer)], "response": [mark]}


def assign_hooks(http, customer):
    name = "hooks" if isinstance(http, requests.Session) else "event_hooks"
    setattr(http, name, hooks_of(http, customer)[1])


def edit_hooks(http, customer):
    hooks, own = hooks_of(http, customer)
    for event in own:
        hooks[event][:] = own[event]


def assign_cookies(http, customer):
    http.cookies = requests.cookies.cookiejar_from_dict({"customer": customer})


def limit_redirects(http, customer):
    http.max_redirects = CUSTOMERS[::-1].index(customer)


def mount_adapter(http, customer):
    class Own(HTTPAdapter):
        def add_headers(self, request, **_):
            request.headers["x-key"] = customer

    http.mount("http://", Own())


@pytest.mark.parametrize("auth", [None, lambda it: it], ids=["no auth", "auth"])
@pytest.mark.parametrize(
    ("library", "change"),
    [
        (library, change)
        for library in (httpx, httpx2, requests)
        for change in (assign_hooks, edit_hooks, assign_cookies, limit_redirects, mount_adapter)
        if library is requests or change is not mount_adapter
    ],
)
def test_a_request_keeps_the_settings_of_its_call(library, change, auth, client, origins, name):
    def get(http, customer):
        try:
            response = http.get(f"{origins.first}/redirect?status=302&to=/{customer}", auth=auth)
        except library.TooManyRedirects:
            return None
        return response.headers.get("marked-by")

    def program(maker, begun, release):
        is_session = library is requests
        http = maker.session() if is_session else maker.blocking(library, follow_redirects=True)
        with http, ThreadPoolExecutor(len(CUSTOMERS)) as pool:
            calls = []
            for customer in CUSTOMERS:
                change(http, customer)
                calls.append(pool.submit(get, http, customer))
                wait_until(lambda: begun(calls) == len(calls))
            release()
        return [call.result() for call in calls], sorted(origins.end_run(), key=repr)

    def waiting(_):
        return len(labels(client.nodes[0], f"test/{name}"))

    without = program(Http(), lambda calls: sum(call.done() for call in calls), lambda: None)
    release = client.acquire(hourly(name), cost=10).give_back
    assert program(Http(client, hourly(name)), waiting, release) == without


@pytest.mark.parametrize("library", [httpx, httpx2])
def test_a_task_keeps_the_hooks_of_its_call(library, client, origins, name):
    async def main():
        async with Http(client, hourly(name)).asynchronous(library) as http:
            calls = []
            for customer in CUSTOMERS:

                async def add_key(request, customer=customer):
                    request.headers["x-key"] = customer

                http.event_hooks["request"] = [add_key]
                calls.append(asyncio.create_task(http.get(f"{origins.first}/{customer}")))
                await until(lambda: len(labels(client.nodes[0], f"test/{name}")) == len(calls))
            blocker.give_back()
            await asyncio.gather(*calls)

    blocker = client.acquire(hourly(name), cost=10)
    asyncio.run(main())
    sent = {(it.target, it.headers["x-key"]) for it in origins.end_run()}
    assert sent == {(f"/{customer}", customer) for customer in CUSTOMERS}


@pytest.mark.parametrize("is_in_place", [False, True])
def test_a_kind_of_session_may_choose_its_proxy_and_adapter(is_in_place, platform):
    class Rotating(requests.Session):
        def request(self, *args, **options):
            if is_in_place:
                self.proxies["http"] = proxy.url
            else:
                self.proxies = {"http": proxy.url}
            mount_adapter(self, "a")
            return super().request(*args, **options)

    for maker in (Http(), Http(FakeTurnstile(), hourly("a"))):
        with running_platform() as proxy, maker.session(Rotating) as session:
            session.get(platform.url)
            assert session.proxies == {"http": proxy.url}
        assert [it.headers["x-key"] for it in proxy.seen] == ["a"]
