"""Programs whose HTTP library or SDK has an adaptor, or calls the gateway."""

from __future__ import annotations

import asyncio
import re
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import httpx
import httpx2
import pytest
import requests
from harness import BINARY, NodeProcess, environment, labels, wait_until

from turnstile import Connection, RateLimit
from turnstile.testing import FakeTurnstile

from ..http_platform import HTTPX, check_used, hourly
from .fetching import PATIENCE
from .http_exchanges import EXCHANGES
from .http_programs import HTTP_PROGRAMS, Http, Moody
from .http_rig import Caller, Origins, running_origins
from .support import assert_same
from .tight_limit import assert_kept, run, tight

HOUR = 3600
ONE_BY_ONE = Connection(
    "test", "crm", rate_limit=[RateLimit(1, HOUR), RateLimit(max_concurrent=1, lease_seconds=600)]
)
LIBRARIES = {
    "httpx": (httpx, False),
    "httpx for asyncio": (httpx, True),
    "httpx2": (httpx2, False),
    "httpx2 for asyncio": (httpx2, True),
    "requests": (requests, False),
}
CUSTOMERS = "abc"

each_way = pytest.mark.parametrize("way", ["client", "transport"])


@each_way
@pytest.mark.parametrize("program", HTTP_PROGRAMS)
def test_a_program_does_the_same_with_an_adaptor(client, name, program, way):
    without = run(lambda url: program(url, Http()), Moody())
    crm = tight(name, without, 0.25)
    throttled = run(lambda url: program(url, Http(client, crm, way)), Moody())
    assert_same(without.outcome, throttled.outcome)
    assert_kept(crm, throttled)


@pytest.fixture(scope="module")
def origins() -> Iterator[Origins]:
    with running_origins() as origins:
        yield origins


@pytest.fixture(scope="module")
def gateway(origins: Origins) -> Iterator[str]:
    """The URL of the first origin at a gateway."""
    with NodeProcess(["--memory", "--gateway-allow-hosts", "127.0.0.1"]) as node:
        command = [BINARY, "upstreams", "set", "crm", "--url", origins.first, "--limit", "500/1s"]
        variables = environment() | {"TURNSTILE_NODES": node.address}
        subprocess.run(command, env=variables, check=True, timeout=PATIENCE)
        yield f"http://{node.address}/proxy/crm"


@pytest.mark.parametrize(
    ("program", "library", "way"),
    [
        (exchange.program, library, way)
        for exchange in EXCHANGES
        for library in LIBRARIES
        for way in exchange.ways
        if re.search(exchange.libraries, library)
    ],
)
def test_an_exchange_is_the_same_after_a_long_wait(program, library, way, origins, gateway):
    def outcome(maker: Http, url: str) -> tuple[list[object], list[object]]:
        origins.end_run()
        with closing(Caller(*LIBRARIES[library], maker, url, origins)) as caller:
            program(caller)
        return caller.results, origins.end_run()

    # By the clock of the fake, each request waits for an hour.
    fake = FakeTurnstile()
    fake.acquire(ONE_BY_ONE).done()
    origins.now = lambda: fake.clock.now
    results, received = outcome(Http(), origins.first)
    assert received
    if way == "gateway":
        assert outcome(Http(), gateway) == (results, received)
    else:
        assert outcome(Http(fake, ONE_BY_ONE, way), origins.first) == (results, received)
        assert (fake.clock.now / HOUR, fake.in_flight) == (len(received), 0)


def take_seen(platform):
    seen, platform.seen = platform.seen, []
    return sorted((it.target, it.headers["authorization"], it.body) for it in seen)


def address_to(customer, request, url, library):
    request.headers["authorization"] = customer
    if library is requests:
        request.url, request.body = f"{url}/{customer}", customer.encode()
    else:
        request.url = library.URL(f"{url}/{customer}")
        request.stream = library.ByteStream(customer.encode())


@each_way
@pytest.mark.parametrize("library", [httpx, httpx2])
@pytest.mark.parametrize("reused", ["arguments", "request"])
def test_tasks_may_reuse_their_objects(library, reused, way, client, platform, name):
    async def program(maker):
        async def send(customer):
            if reused == "request":
                address_to(customer, request, platform.url, library)
                assert (await http.send(request)).request is request
            else:
                headers["authorization"] = form["to"] = customer
                await http.post(platform.url, headers=headers, params=form, data=form)

        async with maker.asynchronous(library, auth=lambda it: it) as http:
            headers, form, request = {}, {}, http.build_request("POST", platform.url, content="-")
            await asyncio.gather(*map(send, CUSTOMERS))
        return take_seen(platform), request.extensions

    without = asyncio.run(program(Http()))
    assert [key for _, key, _ in without[0]] == list(CUSTOMERS)
    assert asyncio.run(program(Http(client, hourly(name), way))) == without
    check_used(client, hourly(name), len(CUSTOMERS))


@each_way
@pytest.mark.parametrize("library", [httpx, httpx2, requests])
def test_threads_may_reuse_a_request(library, way, shared_node, client, platform, name):
    connection = hourly(name)
    makers = Http(), Http(client, connection, way)
    if library is requests:
        plain, throttled = (maker.session() for maker in makers)
        request = requests.Request("POST", platform.url, data="-").prepare()
    else:
        plain, throttled = (maker.blocking(library, auth=lambda it: it) for maker in makers)
        request = library.Request("POST", platform.url, content="-")

    def program(http, begun, release):
        with http, ThreadPoolExecutor(len(CUSTOMERS)) as pool:
            calls = []
            for customer in CUSTOMERS:
                address_to(customer, request, platform.url, library)
                calls.append(pool.submit(http.send, request))
                wait_until(lambda: len(begun()) == len(calls))
            release()
            assert all(call.result().request is request for call in calls)
        return take_seen(platform)

    without = program(plain, lambda: platform.seen, lambda: None)
    release = client.acquire(connection, cost=10).give_back
    seen = program(throttled, lambda: labels(shared_node.address, f"test/{name}"), release)
    assert seen == without


@pytest.mark.parametrize("library", HTTPX.values(), ids=HTTPX)
def test_the_program_sees_what_an_inner_transport_did_to_its_request(library, client, name):
    def sign(request):
        request.headers["signature"] = "signed"
        return library.library.Response(200)

    inner = library.library.MockTransport(sign)
    for transport in (inner, library.transport(client, hourly(name), inner)):
        settings, files = {"transport": transport}, {"file": b"uploaded"}
        request = library.send(settings, "http://127.0.0.1/", "POST", files=files).request
        assert request.headers["signature"] == "signed"
        assert b"uploaded" in request.content
