"""The reader of refusals passes the shared cases, and the adaptors act on what it reads."""

from __future__ import annotations

import gzip
import io
import itertools
import json
import threading
from importlib.resources import files

import httpx
import pytest
import requests
from harness import ROOT
from harness.mock_platform import Answer

from turnstile.adaptors._refusal import may_refuse, read_refusal
from turnstile.adaptors.httpx import ThrottlingTransport
from turnstile.adaptors.requests import ThrottlingAdapter
from turnstile.testing import FakeTurnstile

from .http_platform import LIBRARIES, Requests, hourly, pause_of

SHARED = json.loads((ROOT / "tests/support/data/refusals/cases.json").read_text())
DRIVE = b'{"error": {"errors": [{"reason": "userRateLimitExceeded"}]}}'
GZIP = {"content-encoding": "gzip"}
SHOPIFY = {"x-shopify-api-version": "2026-10", "content-type": "application/json"}
THROTTLED = b"""{"errors": [{"extensions": {"code": "THROTTLED"}}], "extensions": {"cost": {
    "requestedQueryCost": 900, "throttleStatus": {"currentlyAvailable": 0, "restoreRate": 50}}}}"""

each_library = pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)


def test_the_table_is_a_copy_of_the_gateways():
    copy = files("turnstile.adaptors").joinpath("refusal_table.json").read_text()
    assert copy == (ROOT / "src/core/refusal/table.json").read_text(), "run `make generate`"


@pytest.mark.parametrize("case", SHARED["cases"], ids=lambda case: case["name"])
def test_a_shared_case(case):
    status, headers, body = case["status"], case.get("headers", {}), case.get("body")
    forms = [json.dumps(body, separators=(",", ":")), json.dumps(body, indent=2)]
    for text in [body] if isinstance(body, str) else forms:
        refusal = read_refusal(status, headers, text.encode(), SHARED["now"])
        if case["refusal"] is None:
            assert refusal is None
            continue
        assert may_refuse(status, headers)
        defaults = {"isPenalty": False, "callers": "connection", "mayBeProcessed": False}
        assert {"seconds": None} | defaults | case["refusal"] == {
            "seconds": refusal.seconds and round(refusal.seconds, 3),
            "isPenalty": refusal.is_penalty,
            "callers": refusal.callers,
            "mayBeProcessed": refusal.may_be_processed,
        }


@pytest.mark.parametrize(
    "text",
    ["9" * 400, "1e99", "٣", "9999-99-99T00:00Z", "Sat, 99 Dec 2026 10:01:00 GMT", "\0", ".", '"'],
)
def test_an_odd_time_raises_nothing(text):
    headers = dict.fromkeys(["retry-after", "date", "ratelimit", "x-ratelimit-remaining"], text)
    assert read_refusal(429, headers, f"retry in {text}".encode(), 0) is not None


@each_library
@pytest.mark.parametrize(
    ("status", "headers", "body", "pause"),
    [
        (429, {"retry-after": "20"}, b"", 20),
        (529, {"retry-after": "20"}, b"overloaded", 20),
        (403, {"x-ratelimit-remaining": "0", "x-ratelimit-reset": "90"}, b"", 90),
        (403, {}, DRIVE, 60),
        (403, GZIP, DRIVE, 60),
        (403, GZIP, DRIVE + b" " * 20_000_000, 60),
        (403, {}, DRIVE + b" " * 200_000, 60),
        (403, {}, b" " * 200_000 + DRIVE, 0),
        (403, {}, b"Forbidden", 0),
        (200, SHOPIFY, THROTTLED, 18),
        (200, SHOPIFY | GZIP, THROTTLED, 18),
        (200, SHOPIFY | GZIP, b'{"data": "%s"}' % (b"throttled" * 20_000), 0),
        (429, {"retry-after": "20", **GZIP}, b'{"code": "insufficient_quota"}', 0),
        (429, {"retry-after": "20", "x-ratelimit-scope": "shared"}, b"", 0),
    ],
    ids=lambda value: len(value) if isinstance(value, bytes) else None,
)
def test_a_refusal_pauses_and_the_caller_gets_all_of_it(
    library, platform, status, headers, body, pause
):
    fake = FakeTurnstile()
    sent = gzip.compress(body, 1) if "content-encoding" in headers else body
    platform.answers.append(Answer(status, {**headers, "set-cookie": "a=b"}, sent))
    response = library.call(fake, hourly("a"), platform.url)
    assert (response.status_code, response.cookies["a"]) == (status, "b")
    assert response.content == body
    assert pause_of(fake, hourly("a")) == pause


@each_library
def test_a_pause_reaches_the_node(library, client, platform, name):
    platform.answers.append(Answer(403, body=iter([DRIVE[:40], DRIVE[40:]])))
    assert library.call(client, hourly(name), platform.url).content == DRIVE
    assert 30 < pause_of(client, hourly(name)) <= 61


@each_library
@pytest.mark.parametrize(
    ("options", "pause"), [({}, 3600), ({"max_pause": 5}, 5), ({"max_pause": 604800}, 604800)]
)
def test_a_pause_is_capped_with_a_warning(library, platform, options, pause, caplog):
    fake = FakeTurnstile()
    platform.answers.append(Answer(429, {"retry-after": "2592000"}))
    library.call(fake, hourly("a"), platform.url, options)
    assert pause_of(fake, hourly("a")) == pause
    assert (
        f"test/a asks for a pause of 2592000 s; max_pause shortens it to {pause} s" in caplog.text
    )


@each_library
def test_a_refusal_that_is_cut_off_pauses_and_still_fails(library, platform):
    fake = FakeTurnstile()
    platform.answers.append(Answer(403, {"content-length": "999", "connection": "close"}, DRIVE))
    with pytest.raises(Exception, match=r"complete message body|IncompleteRead") as caught:
        library.call(fake, hourly("a"), platform.url)
    assert caught.typename in ("RemoteProtocolError", "ChunkedEncodingError")
    assert pause_of(fake, hourly("a")) == 60


def test_the_raw_body_of_requests_stays_compressed_and_may_be_endless(platform):
    sent = gzip.compress(DRIVE)
    platform.answers += [Answer(403, GZIP, sent), Answer(403, body=itertools.repeat(b"x" * 999))]
    with Requests().call(FakeTurnstile(), hourly("a"), platform.url, stream=True) as response:
        assert response.raw.read() == sent
    with Requests().call(FakeTurnstile(), hourly("a"), platform.url, stream=True) as response:
        assert b"".join(itertools.islice(response.iter_content(1), 70_000)) == b"x" * 70_000


def test_refusals_return_their_network_connections(platform):
    platform.answers += [Answer(403, body=b"x" * size) for size in (0, 9, 200_000, 200_000)]
    with requests.Session() as session:
        adapter = ThrottlingAdapter(FakeTurnstile(), hourly("a"), pool_maxsize=1, pool_block=True)
        session.mount("http://", adapter)
        for is_streamed in (False, False, False, True):
            session.get(platform.url, stream=is_streamed).close()
        assert session.get(platform.url).status_code == 200


def test_the_events_of_the_last_allowed_call_are_not_held_back(platform):
    has_arrived = threading.Event()

    def body():
        yield b"data: 1\n\n"
        has_arrived.wait()

    headers = {"content-type": "text/event-stream", "x-ratelimit-remaining": "0"}
    platform.answers.append(Answer(200, headers, body()))
    transport = ThrottlingTransport(FakeTurnstile(), hourly("a"))
    with httpx.Client(transport=transport) as http, http.stream("GET", platform.url) as response:
        has_arrived.set()
        assert response.read() == b"data: 1\n\n"


@pytest.mark.parametrize(
    ("kind", "first"), [("application/json", b" " * 2048), ("multipart/mixed", b"--")], ids=len
)
def test_a_long_or_streamed_success_of_shopify_is_not_held_back(platform, kind, first):
    has_arrived = threading.Semaphore(0)

    def body():
        yield first
        has_arrived.acquire()
        yield b"{}"

    platform.answers += [Answer(200, SHOPIFY | {"content-type": kind}, body()) for _ in range(2)]
    transport = ThrottlingTransport(FakeTurnstile(), hourly("a"))
    with httpx.Client(transport=transport) as http, http.stream("GET", platform.url) as response:
        has_arrived.release()
        assert response.read() == first + b"{}"
    with Requests().call(FakeTurnstile(), hourly("a"), platform.url, stream=True) as response:
        has_arrived.release()
        assert response.content == first + b"{}"


def test_a_response_that_is_already_read_pauses_too():
    fake = FakeTurnstile()
    inner = httpx.MockTransport(lambda _: httpx.Response(403, content=DRIVE))
    with httpx.Client(transport=ThrottlingTransport(fake, hourly("a"), inner)) as http:
        assert http.get("http://127.0.0.1/").content == DRIVE
    assert pause_of(fake, hourly("a")) == 60


def test_a_mocked_response_of_requests_pauses_too(monkeypatch):
    fake, response = FakeTurnstile(), requests.Response()
    response.status_code, response.raw = 403, io.BytesIO(DRIVE)
    monkeypatch.setattr("requests.adapters.HTTPAdapter.send", lambda *_, **__: response)
    assert Requests().call(fake, hourly("a"), "http://127.0.0.1/").content == DRIVE
    assert pause_of(fake, hourly("a")) == 60
