"""The end of a hold leaves the process before its call returns, so the process may be frozen."""

from __future__ import annotations

import asyncio
import os
import signal
import threading
import time
from contextlib import suppress

import pytest
from harness.mock_platform import Answer

from turnstile import Turnstile, throttle
from turnstile._holds import end, write_barriers
from turnstile._wire.link import Link

from .http_platform import LIBRARIES
from .test_fork import fork
from .test_holds import places


def fail():
    raise OSError("failed")


def blocking_ways(client, one):
    def block():
        with client.acquire(one):
            pass

    def taken_over():
        with client.take_over(client.acquire(one).hand_on()):
            pass

    options = {"platform": "test", "rate": one.rate_limits, "client": client}
    return {
        "throttle": lambda: client.throttle(one, int),
        "error": lambda: client.throttle(one, fail),
        "try_throttle": lambda: client.try_throttle(one, int),
        "block": block,
        "take_over": taken_over,
        "give_back": throttle(one.connection, give_back_on_error=True, **options)(fail),
    }


async def run_async(way, client, one):
    if way == "block":
        async with client.acquire(one):
            pass
    elif way == "take_over":
        async with await client.take_over((await client.acquire(one)).hand_on()):
            pass
    elif way == "cancelled":
        await client.throttle(one, lambda: asyncio.sleep(60, asyncio.current_task().cancel()))
    else:
        await client.throttle(one, fail if way == "error" else int)


def freeze():
    os.kill(os.getpid(), signal.SIGSTOP)


def check_free_while_frozen(client, connection, program, count=1):
    """Runs a program that freezes its process, whose session is slow to write."""

    def child():
        write = Link.write
        Link.write = lambda link: (time.sleep(0.02), write(link))
        client.acquire(places("warm-up", 1000)).done()
        program()

    process = fork(child)
    _, status = os.waitpid(process, os.WUNTRACED)
    assert os.WIFSTOPPED(status)
    try:
        for permit in [client.acquire(connection, timeout=60) for _ in range(count)]:
            permit.done()
    finally:
        os.kill(process, signal.SIGKILL)
        os.waitpid(process, 0)


@pytest.mark.parametrize(
    "way", ["throttle", "error", "try_throttle", "block", "take_over", "give_back"]
)
def test_a_thread_may_be_frozen_after_its_call(client, name, way):
    def program():
        with suppress(OSError):
            blocking_ways(client, places(name))[way]()
        freeze()

    check_free_while_frozen(client, places(name), program)


@pytest.mark.parametrize("way", ["throttle", "error", "cancelled", "block", "take_over"])
def test_a_task_may_be_frozen_after_its_call(client, name, way):
    async def program():
        with suppress(OSError, asyncio.CancelledError):
            await run_async(way, client.aio, places(name))
        freeze()

    check_free_while_frozen(client, places(name), lambda: asyncio.run(program()))


def test_the_ends_of_a_burst_are_all_written(client, name):
    # More than the client sends at once.
    many = places(name, 200)

    async def program():
        permits = await asyncio.gather(*(client.aio.acquire(many) for _ in range(200)))
        for permit in permits[1:]:
            permit.done()
        async with permits[0]:
            pass
        freeze()

    check_free_while_frozen(client, many, lambda: asyncio.run(program()), 200)


@pytest.mark.parametrize("library", ["httpx", "httpx for asyncio", "requests"])
@pytest.mark.parametrize("status", [200, 0], ids=["answered", "broken"])
def test_a_process_may_be_frozen_after_its_request(client, name, platform, library, status):
    platform.answers.append(Answer(status))

    def program():
        with suppress(Exception):
            LIBRARIES[library].call(client, places(name), platform.url)
        freeze()

    check_free_while_frozen(client, places(name), program)
    assert len(platform.seen) == 1


def test_a_call_returns_without_a_node(node, name, monkeypatch):
    # Not even this bound must pass.
    for module in (write_barriers, end):
        monkeypatch.setattr(module, "FLUSH_SECONDS", 3600)
    # No node will confirm the end when the client closes.
    monkeypatch.setattr("turnstile._sessions.session.FLUSH_SECONDS", 0)
    with Turnstile([node.address]) as client:
        assert client.throttle(places(name), lambda: node.kill() or "result") == "result"


def test_the_event_loop_runs_while_an_end_waits_to_be_written(client, name, monkeypatch):
    may_write, write = threading.Event(), Link.write

    async def call():
        monkeypatch.setattr(Link, "write", lambda link: (may_write.wait(60), write(link)))
        asyncio.get_running_loop().call_soon(may_write.set)

    async def main():
        await client.aio.throttle(places(name), call)
        return may_write.is_set()

    try:
        assert asyncio.run(main())
    finally:
        may_write.set()
