"""Nodes that answer with errors, in contrast to nodes that are unreachable."""

from __future__ import annotations

import asyncio
import json
import socket
import struct
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import count

import httpx
import pytest
from harness import PATIENCE, NodeProcess, wait_until

from turnstile import (
    AllocationClient,
    Connection,
    DeadlineExceeded,
    RateLimit,
    Refused,
    Turnstile,
    throttle,
)
from turnstile.adaptors.httpx import ThrottlingTransport
from turnstile.v1 import throttle_pb2 as v1

from .patience import restore_answer_timeout
from .recorder import failed, granted
from .scripted_node import Server, Stream, scripted_node, web_server
from .test_allocation import set_rate
from .test_ends import fake_server, unused_address

CONNECTION = Connection("test", "faults", rate_limit=RateLimit(1000, 3600))

TRUNCATED = b"\x0a\x05a"
"""A text of five bytes in field 1, of which four are missing."""


def ending_with(code: int) -> Callable[[], Server]:
    return lambda: scripted_node(lambda stream, _: stream.end(code))


def with_headers(headers: dict[str, str]) -> Callable[[], Server]:
    return lambda: scripted_node(headers=headers)


def reset_connection(stream: Stream, _: str) -> None:
    stream.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    stream.socket.close()


def grant(stream: Stream, request_id: str) -> None:
    stream.respond(request_id, granted=granted(age=0, delivery=0))


FAULTY: dict[str, Callable[[], Server]] = {
    "OK too early": ending_with(0),
    "UNKNOWN": ending_with(2),
    "INVALID_ARGUMENT": ending_with(3),
    "INTERNAL": ending_with(13),
    "PERMISSION_DENIED": with_headers({"grpc-status": "7"}),
    "UNIMPLEMENTED": with_headers({"grpc-status": "12"}),
    "UNAUTHENTICATED": with_headers({"grpc-status": "16"}),
    "no status": with_headers({}),
    "HTTP 404": with_headers({":status": "404"}),
    "a web page": with_headers({"content-type": "text/html"}),
    "a malformed node id": with_headers({"turnstile-node": "x"}),
    "HTTP/1": lambda: web_server(lambda: (200, "")),
    "a malformed message": lambda: scripted_node(lambda stream, _: stream.send(TRUNCATED)),
    "a compressed message": lambda: scripted_node(lambda stream, _: stream.send(b"", True)),
    "a grant for another id": lambda: scripted_node(lambda stream, _: grant(stream, "other")),
    "an error without an id": lambda: scripted_node(
        lambda stream, _: stream.respond("", failed=failed(3))
    ),
    "an empty grant": lambda: scripted_node(
        lambda stream, request_id: stream.respond(request_id, granted=v1.Granted())
    ),
    "an answer of another kind": lambda: scripted_node(
        lambda stream, request_id: stream.respond(request_id, ended=v1.Ended())
    ),
}

UNREACHABLE: dict[str, Callable[[], Server]] = {
    "CANCELLED": ending_with(1),
    "DEADLINE_EXCEEDED": ending_with(4),
    "UNAVAILABLE": ending_with(14),
    "HTTP 502": with_headers({":status": "502", "content-type": "text/html"}),
    "HTTP 503": with_headers({":status": "503", "content-type": "text/html"}),
    "a reset connection": lambda: scripted_node(reset_connection),
    "a reset stream": lambda: scripted_node(lambda stream, _: stream.http.reset_stream(stream.id)),
    "GOAWAY": lambda: scripted_node(lambda stream, _: stream.http.close_connection()),
}


def must_not_run() -> None:
    pytest.fail("the call ran without a slot")


def try_open(client: Turnstile) -> str | None:
    return client.try_throttle(CONNECTION, lambda: "ran", on_unreachable="open")


@pytest.mark.parametrize("kind", FAULTY)
def test_tries_and_waiting_calls_raise_the_fault_of_a_node(kind: str) -> None:
    with FAULTY[kind]() as address, Turnstile([address]) as client:
        for _ in range(2):
            with pytest.raises(Refused, match=address):
                try_open(client)
        with pytest.raises(Refused, match=address):
            client.throttle(CONNECTION, must_not_run, timeout=PATIENCE)


@pytest.mark.parametrize("kind", [*FAULTY, *UNREACHABLE])
def test_a_sound_node_serves_in_place_of_another(kind: str, shared_node: NodeProcess) -> None:
    with (FAULTY | UNREACHABLE)[kind]() as bad, Turnstile([bad, shared_node.address]) as client:
        assert client.try_acquire(CONNECTION) is not None


@pytest.mark.parametrize("kind", UNREACHABLE)
def test_an_unreachable_node_lets_tries_run_and_other_calls_wait(kind: str) -> None:
    with UNREACHABLE[kind]() as address, Turnstile([address]) as client:
        assert try_open(client) == "ran"
        with pytest.raises(DeadlineExceeded):
            client.acquire(CONNECTION, timeout=0.2)


def test_asyncio_decorators_and_adaptors_raise_a_fault() -> None:
    async def call() -> None:
        must_not_run()

    with FAULTY["INVALID_ARGUMENT"]() as address, Turnstile([address]) as client:
        limited = throttle("faults", rate=RateLimit(1, 1), client=client, on_unreachable="open")
        platform = httpx.MockTransport(lambda _: httpx.Response(200))
        http = httpx.Client(transport=ThrottlingTransport(client, CONNECTION, platform))
        calls: list[Callable[[], object]] = [
            limited(must_not_run),
            lambda: asyncio.run(limited(call)()),
            lambda: asyncio.run(client.aio.try_throttle(CONNECTION, call, on_unreachable="open")),
            lambda: asyncio.run(client.aio.throttle(CONNECTION, call)),
            lambda: http.get(f"http://{address}/"),
        ]
        for one in calls:
            with pytest.raises(Refused, match=r"scripted \(gRPC code 3\)"):
                one()


@pytest.mark.parametrize("is_first", [True, False])
def test_one_faulty_node_among_dead_ones_is_not_an_unreachable_cluster(is_first: bool) -> None:
    with FAULTY["INTERNAL"]() as bad:
        nodes = [unused_address(), unused_address()]
        with Turnstile([bad, *nodes] if is_first else [*nodes, bad]) as client:
            with pytest.raises(Refused, match=bad):
                try_open(client)
            with pytest.raises(Refused, match=bad):
                client.acquire(CONNECTION, timeout=PATIENCE)


def refusal_of_try(client: Turnstile) -> str:
    """The message with which a try is refused, or an empty string if it runs."""
    try:
        try_open(client)
    except Refused as refusal:
        return str(refusal)
    return ""


def test_a_try_that_expires_at_a_silent_node_raises_the_fault_of_another(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def refusal_of_first_try() -> str:
        with Turnstile([bad, silent]) as client:
            return refusal_of_try(client)

    restore_answer_timeout(monkeypatch)
    with FAULTY["UNIMPLEMENTED"]() as bad, fake_server(b"") as silent:
        # On a busy machine, the try can expire before the first node has answered.
        assert bad in wait_until(refusal_of_first_try)


@pytest.mark.parametrize(("code_after", "is_served"), [(None, True), (14, False)])
def test_a_proxy_may_report_a_killed_node_as_internal(
    code_after: int | None, is_served: bool
) -> None:
    acquires = count()

    def proxy(stream: Stream, request_id: str) -> None:
        code = 13 if next(acquires) % 2 == 0 else code_after
        grant(stream, request_id) if code is None else stream.end(code)

    with scripted_node(proxy) as address, Turnstile([address]) as client:
        assert [try_open(client) for _ in range(3)] == ["ran"] * 3
        if is_served:
            client.acquire(CONNECTION, timeout=PATIENCE).done()


def test_a_proxy_may_end_each_long_session_as_internal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("turnstile._wire.faults.SETTLED_SECONDS", 0)
    acquires = count()

    def proxy(stream: Stream, request_id: str) -> None:
        stream.end(13) if next(acquires) < 3 else grant(stream, request_id)

    with scripted_node(proxy) as address, Turnstile([address]) as client:
        assert client.throttle(CONNECTION, lambda: "ran", timeout=PATIENCE) == "ran"


def test_a_fault_is_forgotten_when_its_node_is_gone() -> None:
    with FAULTY["UNIMPLEMENTED"]() as address:
        client = Turnstile([address])
        with pytest.raises(Refused):
            try_open(client)
    with client:
        # A session that the server accepted last may still report the fault.
        wait_until(lambda: not refusal_of_try(client))


BAD_ANSWERS = [
    (200, "<html>"),
    (200, "{}"),
    (404, "<html>"),
    (404, "{}"),
    (400, "{}"),
    (403, '{"reason": "FORBIDDEN", "detail": "no"}'),
]


@pytest.mark.parametrize("answer", BAD_ANSWERS, ids=str)
def test_an_allocation_raises_a_fault_unless_another_node_serves(
    answer: tuple[int, str], shared_node: NodeProcess, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("random.randrange", lambda *_: 0)
    set_rate(shared_node, name, 100)
    with web_server(lambda: answer) as bad, ThreadPoolExecutor() as pool:
        with AllocationClient(name, [bad]) as client, pytest.raises(Refused, match=bad):
            pool.submit(client.resource(name).acquire).result(PATIENCE)
        with AllocationClient(name, [bad, shared_node.address]) as client:
            pool.submit(client.resource(name).acquire).result(PATIENCE)


def test_an_allocation_waits_during_an_outage_and_recovers_from_a_fault() -> None:
    share = {"rate": 100, "burst": 100, "expiresInSeconds": 60}
    sound = {"token": "t", "allocations": [share], "heartbeatIntervalSeconds": 10}
    answers, heartbeats = [(502, "<html>")], []

    def answer() -> tuple[int, str]:
        heartbeats.append(1)
        return answers[-1]

    with (
        web_server(answer) as address,
        ThreadPoolExecutor() as pool,
        AllocationClient("worker", [address]) as client,
    ):
        resource = client.resource("api")
        waiting = pool.submit(resource.acquire)
        wait_until(lambda: len(heartbeats) >= 3, what="three heartbeats")
        assert not waiting.done()
        answers.append((401, "{}"))
        assert isinstance(waiting.exception(PATIENCE), Refused)
        answers.append((200, json.dumps(sound)))
        wait_until(lambda: resource.rate == 100, what="a share")
        resource.acquire()
