"""Two origins that record what they receive, and one interface to the clients of all libraries."""

from __future__ import annotations

import asyncio
import hashlib
import re
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, urlsplit
from urllib.request import parse_http_list, parse_keqv_list

import requests
from harness.mock_platform import Answer, Seen, mock_platform

from .fetching import PATIENCE
from .http_programs import Http

PASSWORD = "right"
_SIGNATURE_SECONDS = 60
_HOP_HEADERS = ("connection", "content-length", "transfer-encoding", "turnstile-hop")


class Received(NamedTuple):
    origin: str
    method: str
    target: str
    headers: dict[str, str]
    body: bytes


@dataclass
class Origins:
    """Both origins answer alike.

    | path | answer |
    |---|---|
    | ``/redirect?status=N&to=URL`` | that redirect |
    | ``/login`` | sets a cookie, and redirects |
    | ``/digest`` | a challenge, unless the request answers it with ``PASSWORD`` |
    | ``/flaky?status=N`` | that status for two requests; 0 closes the network connection |
    | ``/lines`` | three chunks |
    | ``/silent`` | none before the next run |
    | any with an old ``Signed-At`` | 401 |
    """

    first: str = ""
    other: str = ""
    now: Callable[[], float] = lambda: 0
    received: list[Received] = field(default_factory=list)
    _attempts: Counter[str] = field(default_factory=Counter)
    _run_ended: threading.Event = field(default_factory=threading.Event)

    def end_run(self) -> list[Received]:
        """Returns what the run has sent, and forgets it."""
        self._run_ended.set()
        received, self.received = self.received, []
        self._attempts, self._run_ended = Counter(), threading.Event()
        return received

    def handle(self, request: Received) -> Answer:
        headers, url, run_ended = request.headers, urlsplit(request.target), self._run_ended
        # These two headers differ from run to run, so their verdicts are recorded.
        if "signed-at" in headers:
            is_fresh = self.now() - float(headers["signed-at"]) < _SIGNATURE_SECONDS
            headers["signed-at"] = "fresh" if is_fresh else "expired"
        if headers.get("authorization", "").startswith("Digest "):
            headers["authorization"] = f"Digest {_is_right(request)}"
        self.received.append(request)
        self._attempts[request.target] += 1
        query = dict(parse_qsl(url.query))
        if headers.get("signed-at") == "expired":
            return Answer(401)
        match url.path:
            case "/redirect":
                return Answer(int(query["status"]), {"location": query["to"]})
            case "/login":
                return Answer(303, {"location": "/home", "set-cookie": "session=1; Path=/"})
            # The bound ends a login that would repeat for ever.
            case "/digest" if headers.get("authorization") != "Digest True":
                challenge = {"www-authenticate": 'Digest realm="crm", nonce="1", qop="auth"'}
                return Answer(401, challenge) if len(self.received) < 20 else Answer(400)
            case "/flaky" if self._attempts[request.target] <= 2:
                return Answer(int(query["status"]))
            case "/lines":
                return Answer(body=(b"line %d\n" % number for number in range(3)))
            case "/silent":
                run_ended.wait(PATIENCE)
        return Answer(body={"path": url.path})


def _is_right(request: Received) -> bool:
    def md5(*parts: str) -> str:
        return hashlib.md5(":".join(parts).encode()).hexdigest()

    text = request.headers["authorization"].removeprefix("Digest ")
    it = parse_keqv_list(parse_http_list(text))
    user, target = md5(it["username"], "crm", PASSWORD), md5(request.method, it["uri"])
    return it["response"] == md5(user, "1", it["nc"], it["cnonce"], "auth", target)


def _received(origin: str, seen: Seen) -> Received:
    """A request without what may differ between two runs."""
    headers, body = {name.lower(): value for name, value in seen.headers.items()}, seen.body
    kept = {name: value for name, value in headers.items() if name not in _HOP_HEADERS}
    if boundary := re.search("boundary=(.*)", kept.get("content-type", "")):
        kept["content-type"], body = "multipart", body.replace(boundary[1].encode(), b"")
    return Received(origin, seen.method, seen.target, kept, body)


@contextmanager
def running_origins() -> Iterator[Origins]:
    origins = Origins()
    with (
        mock_platform(lambda seen: origins.handle(_received("first", seen))) as origins.first,
        mock_platform(lambda seen: origins.handle(_received("other", seen))) as origins.other,
    ):
        try:
            yield origins
        finally:
            origins.end_run()


class Caller:
    """A client of any library, which keeps what each of its calls returns or raises."""

    def __init__(self, library: Any, is_async: bool, maker: Http, url: str, origins: Origins):
        self.library, self.is_async, self.maker, self.origins = library, is_async, maker, origins
        self.url = url
        """Where the program finds the first origin."""
        self.results: list[object] = []
        self._loop = asyncio.new_event_loop()
        self.http: Any
        if library is requests:
            self.http = maker.session()
        else:
            create = maker.asynchronous if is_async else maker.blocking
            self.http = create(library, follow_redirects=True)

    def run(self, result: Any) -> Any:
        """The result of a method of the client."""
        return self._loop.run_until_complete(result) if self.is_async else result

    def call(self, path: str, method: str = "GET", **options: Any) -> None:
        url = self.url + path if path.startswith("/") else path
        try:
            response = self.run(self.http.request(method, url, **options))
        except Exception as error:
            self.results.append(type(error))
        else:
            history = [earlier.status_code for earlier in response.history]
            self.results.append((response.status_code, response.content, history))

    def close(self) -> None:
        self.run(self.http.aclose() if self.is_async else self.http.close())
        self._loop.run_until_complete(self._loop.shutdown_asyncgens())
        self._loop.close()
