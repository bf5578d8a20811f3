"""Short programs, each of which uses one feature of an HTTP library."""

from __future__ import annotations

import asyncio
import io
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any
from unittest.mock import patch

import requests
from harness import until, wait_until
from requests.adapters import HTTPAdapter
from urllib3 import Retry

from .fetching import PATIENCE
from .http_rig import PASSWORD, Caller

WAYS = ("client", "transport", "gateway")


@dataclass
class Exchange:
    program: Callable[[Caller], None]
    ways: tuple[str, ...]
    libraries: str
    """Matches the names of the libraries that have the feature."""


EXCHANGES: list[Exchange] = []


def exchange(ways: tuple[str, ...] = WAYS, libraries: str = "") -> Callable[[Any], None]:
    return lambda program: EXCHANGES.append(Exchange(program, ways, libraries))


def header(name: str, value: Callable[[], object]) -> Callable[[Any], Any]:
    def add(request: Any) -> Any:
        request.headers[name] = str(value())
        return request

    return add


@exchange()
def credentials_of_a_client_and_of_a_call(it: Caller) -> None:
    it.call("/", headers={"authorization": "Bearer header"})
    it.call(it.url.replace("//", "//in:url@") + "/")
    it.http.auth = ("of", "client")
    it.call("/")
    it.call("/", auth=("of", "call"))
    it.http.auth = header("x-key", lambda: "client")
    it.call("/")
    it.call("/", auth=header("x-own-key", lambda: "call"))
    it.call("/", auth=None)


@exchange(("client",))
def signatures_that_expire(it: Caller) -> None:
    sign = header("signed-at", it.origins.now)
    it.call("/", auth=sign)
    it.http.auth = sign
    it.call("/", "POST", json={"a": 1})


@exchange(("client",), "httpx")
def a_hook_that_signs_each_redirect(it: Caller) -> None:
    sign = header("signed-at", it.origins.now)

    async def sign_async(request: Any) -> None:
        sign(request)

    it.http.event_hooks = {"request": [sign_async if it.is_async else sign]}
    it.call("/redirect?status=302&to=/next")
    it.call("/")
    it.results.append(len(it.http.event_hooks["request"]))


@exchange(("client",), "requests")
def the_adapter_of_a_session(it: Caller) -> None:
    adapter, mounted = it.http.get_adapter(it.url), it.http.adapters["http://"]
    it.results.append((isinstance(adapter, HTTPAdapter), adapter == mounted, mounted == adapter))
    adapter.max_retries = Retry(2, status_forcelist=[500])
    it.http.mount(it.url, adapter)
    it.call("/flaky?status=500")
    with patch.object(adapter, "add_headers", header("x-key", lambda: "patched")):
        it.results.append("add_headers" in vars(mounted))
    it.call("/")


@exchange(("client",), "requests")
def a_kind_of_session_that_adds_its_token(it: Caller) -> None:
    class TokenSession(requests.Session):
        def request(self, method: str, url: str, **options: Any) -> requests.Response:
            return super().request(method, url, headers={"signed-at": str(now())}, **options)

    now = it.origins.now
    it.http = it.maker.session(TokenSession)
    it.call("/", "POST", files={"file": io.BytesIO(b"content")})
    it.call("/", "POST", data=iter([b"a", b"b"]), auth=header("x-key", lambda: "call"))


@exchange(libraries="httpx2?$|requests")
def an_auth_that_fetches_its_token_with_the_same_client(it: Caller) -> None:
    def fetch_token() -> str:
        return it.http.post(f"{it.url}/token", auth=("id", "secret")).text

    it.call("/", auth=header("authorization", fetch_token))


@exchange(libraries="httpx")
def an_auth_flow_that_refreshes_its_token(it: Caller) -> None:
    class Refreshing(it.library.Auth):
        requires_request_body = requires_response_body = True

        def auth_flow(self, request: Any) -> Any:
            token = yield it.library.Request("POST", f"{it.url}/token")
            request.headers["authorization"] = token.text
            yield request

    it.call("/", "POST", json=1, auth=Refreshing())


@exchange()
def an_auth_that_fails(it: Caller) -> None:
    it.call("/", auth=header("x-key", lambda: 1 / 0))
    it.call("/")


@exchange()
def challenges(it: Caller) -> None:
    digest = requests.auth.HTTPDigestAuth if it.library is requests else it.library.DigestAuth
    for password in ("wrong", PASSWORD):
        it.call("/digest", auth=digest("call", password))
        it.http.auth = digest("client", password)
        it.call("/digest", "POST", json=1)
        it.call("/digest")


@exchange(("client", "transport"))
def cookies(it: Caller) -> None:
    it.call("/login")
    it.call("/", auth=header("x-key", lambda: "call"))
    it.results.append(dict(it.http.cookies))


@exchange()
def redirects_within_an_origin(it: Caller) -> None:
    it.http.auth = header("authorization", lambda: "client")
    for status in (301, 303, 307):
        it.call(f"/redirect?status={status}&to=/next", "POST", json=1)
    it.http.max_redirects = 1
    it.call("/redirect?status=302&to=/login")


@exchange()
def redirects_across_origins(it: Caller) -> None:
    it.http.auth = header("authorization", lambda: "client")
    away = f"/redirect?status=307&to={it.origins.other}/next"
    it.call(away, "POST", json=1)
    it.call(away, auth=("of", "call"))


@exchange(libraries="requests")
def retries(it: Caller) -> None:
    for total in (1, 2):
        it.http = it.maker.session(max_retries=Retry(total, status_forcelist=[500]))
        it.call(f"/flaky?status=500&total={total}", auth=header("x-key", lambda: "call"))


@exchange(("client", "transport"), "requests")
def retries_after_lost_connections(it: Caller) -> None:
    it.http = it.maker.session(max_retries=2)
    it.call("/flaky?status=0")


@exchange()
def streams(it: Caller) -> None:
    async def chunks() -> Any:
        yield b"a"
        yield b"b"

    it.http.auth = header("x-key", lambda: "client")
    body = chunks() if it.is_async else iter([b"a", b"b"])
    it.call("/lines", "POST", **{"data" if it.library is requests else "content": body})
    it.call("/lines", "POST", files={"file": io.BytesIO(b"content")})


@exchange()
def a_timeout_that_the_response_keeps(it: Caller) -> None:
    it.call("/", timeout=PATIENCE)


@exchange(("client", "transport"))
def a_timeout_that_passes(it: Caller) -> None:
    short = (PATIENCE, 0.05) if it.library is requests else it.library.Timeout(PATIENCE, read=0.05)
    it.call("/silent", timeout=short)
    wait_until(lambda: it.origins.received)


@exchange(libraries="asyncio")
def cancellation(it: Caller) -> None:
    async def cancel() -> object:
        task = asyncio.create_task(it.http.get(f"{it.url}/silent", auth=("of", "call")))
        await until(lambda: it.origins.received)
        task.cancel()
        return type(*await asyncio.gather(task, return_exceptions=True))

    it.results.append(it.run(cancel()))
    it.call("/")
