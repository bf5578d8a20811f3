"""Nodes that answer with errors, in contrast to nodes that are unreachable."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import count

import httpx
import pytest
from harness import PATIENCE, NodeProcess, wait_until
from harness.mock_platform import Answer, mock_platform

from turnstile import (
    AllocationClient,
    Connection,
    RateLimit,
    Refused,
    Turnstile,
    throttle,
)
from turnstile.adaptors.httpx import ThrottlingTransport

from .recorder import granted
from .scripted_node import Server, Stream, scripted_node
from .test_allocation import set_rate

CONNECTION = Connection("test", "faults", rate_limit=RateLimit(1000, 3600))


def ending_with(code: int) -> Callable[[], Server]:
    return lambda: scripted_node(lambda stream, _: stream.end(code))


def with_headers(headers: dict[str, str]) -> Callable[[], Server]:
    return lambda: scripted_node(headers=headers)


def grant(stream: Stream, request_id: str) -> None:
    stream.respond(request_id, granted=granted(age=0, delivery=0))


FAULTY: dict[str, Callable[[], Server]] = {
    "INVALID_ARGUMENT": ending_with(3),
    "no status": with_headers({}),
    "a malformed node id": with_headers({"turnstile-node": "x"}),
}
"""Faults that the clients treat differently. The conformance cases have the others."""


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


def refusal_of_try(client: Turnstile) -> str:
    """The message with which a try is refused, or an empty string if it runs."""
    try:
        try_open(client)
    except Refused as refusal:
        return str(refusal)
    return ""


def test_a_proxy_may_end_each_long_session_as_internal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("turnstile._wire.faults.SETTLED_SECONDS", 0)
    acquires = count()

    def proxy(stream: Stream, request_id: str) -> None:
        stream.end(13) if next(acquires) < 3 else grant(stream, request_id)

    with scripted_node(proxy) as address, Turnstile([address]) as client:
        assert client.throttle(CONNECTION, lambda: "ran", timeout=PATIENCE) == "ran"


def test_a_fault_is_forgotten_when_its_node_is_gone() -> None:
    with scripted_node(headers={"grpc-status": "12"}) as address:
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
    status, body = answer
    with (
        mock_platform(lambda _: Answer(status, body=body.encode())) as bad,
        ThreadPoolExecutor() as pool,
    ):
        with AllocationClient(name, [bad]) as client, pytest.raises(Refused, match=bad):
            pool.submit(client.resource(name).acquire).result(PATIENCE)
        with AllocationClient(name, [bad, shared_node.address]) as client:
            pool.submit(client.resource(name).acquire).result(PATIENCE)


def test_an_allocation_waits_during_an_outage_and_recovers_from_a_fault() -> None:
    share = {"rate": 100, "burst": 100, "expiresInSeconds": 60}
    sound = {"token": "t", "allocations": [share], "heartbeatIntervalSeconds": 10}
    answers, heartbeats = [Answer(502, body=b"<html>")], []

    def answer(_: object) -> Answer:
        heartbeats.append(1)
        return answers[-1]

    with (
        mock_platform(answer) as address,
        ThreadPoolExecutor() as pool,
        AllocationClient("worker", [address]) as client,
    ):
        resource = client.resource("api")
        waiting = pool.submit(resource.acquire)
        wait_until(lambda: len(heartbeats) >= 3, what="three heartbeats")
        assert not waiting.done()
        answers.append(Answer(401))
        assert isinstance(waiting.exception(PATIENCE), Refused)
        answers.append(Answer(body=sound))
        wait_until(lambda: resource.rate == 100, what="a share")
        resource.acquire()
