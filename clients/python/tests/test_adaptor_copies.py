"""An adaptor sends what its library would send, even if the program changes a waiting request."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests
from harness import PATIENCE, labels, wait_until

from turnstile.adaptors.requests import ThrottlingAdapter

from .http_platform import HTTPX, check_used, hourly

CUSTOMERS = "abc"
ASYNC = {name: library for name, library in HTTPX.items() if library.is_async}
each_async = pytest.mark.parametrize("library", ASYNC.values(), ids=ASYNC)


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


@each_async
@pytest.mark.parametrize("reused", ["arguments", "request"])
def test_tasks_may_reuse_their_objects(library, reused, client, platform, name):
    async def program(transport):
        async def send(customer):
            if reused == "request":
                address_to(customer, request, platform.url, library.library)
                assert (await http.send(request)).request is request
            else:
                headers["authorization"] = form["to"] = customer
                await http.post(platform.url, headers=headers, params=form, data=form)

        async with library.library.AsyncClient(transport=transport, timeout=PATIENCE) as http:
            headers, form, request = {}, {}, http.build_request("POST", platform.url, content="-")
            await asyncio.gather(*map(send, CUSTOMERS))
        return take_seen(platform), request.extensions

    without = asyncio.run(program(library.plain()))
    assert [key for _, key, _ in without[0]] == list(CUSTOMERS)
    assert asyncio.run(program(library.transport(client, hourly(name)))) == without
    check_used(client, hourly(name), len(CUSTOMERS))


@pytest.mark.parametrize("kind", ["httpx", "httpx2", "requests"])
def test_threads_may_reuse_a_request(kind, shared_node, client, platform, name):
    connection = hourly(name)
    if kind == "requests":
        library, plain, throttled = requests, requests.Session(), requests.Session()
        throttled.mount("http://", ThrottlingAdapter(client, connection))
        request = requests.Request("POST", platform.url, data="-").prepare()
    else:
        library, transport = HTTPX[kind].library, HTTPX[kind].transport(client, connection)
        plain, throttled = library.Client(), library.Client(transport=transport)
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
