"""Calls inside other calls of their connection, at a node and at the fake."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextvars
import gc
import pickle
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
from harness import BINARY, IS_LONG, PATIENCE, environment, labels, wait_until

from turnstile import (
    Connection,
    DeadlineExceeded,
    Deferred,
    Headroom,
    NestedCall,
    NotNow,
    RateLimit,
    Scope,
    throttle,
)
from turnstile.testing import FakeTurnstile

from .http_platform import LIBRARIES
from .test_adaptor_holds import go_on, streaming  # noqa: F401
from .test_fork import exit_code, fork
from .test_holds import check_free, places

FAN_OUT = 1000 if IS_LONG else 200

CHECKS = 0.3
"""Long enough for several checks of a waiting call that must not fail."""


def call(client, connection, **options):
    return client.throttle(connection, lambda: "inner", **{"timeout": PATIENCE, **options})


def patience(client):
    """The fake lets a timeout pass after a second of real time."""
    return None if isinstance(client, FakeTurnstile) else PATIENCE


def test_the_error_names_the_outer_call_and_the_limit_of_an_operator(shared_node, client, name):
    connection = Connection("test", name, rate_limit=RateLimit(100, 1))

    def sync_contacts():
        return call(client, connection)

    assert client.throttle(connection, sync_contacts) == "inner"
    limits = ["--limit", "100/1s", "--limit", "1:concurrent:lease=10m"]
    command = [BINARY, "limits", "set", f"test/{name}", *limits, "--node", shared_node.address]
    subprocess.run(command, check=True, capture_output=True, env=environment(), timeout=PATIENCE)
    with client.acquire(connection, timeout=PATIENCE) as permit:
        assert permit.hold is not None
    with pytest.raises(NestedCall) as raised:
        client.throttle(connection, sync_contacts, label="nightly", request_id="run-7")
    named = (f"test/{name}", "sync_contacts", "nightly", "run-7", "1 concurrent call", "operator")
    assert [part for part in named if part not in str(raised.value)] == []
    check_free(client, connection)
    assert labels(shared_node.address, f"test/{name}") == []


def test_the_handler_for_the_timeout_of_an_inner_call_applies(either, name):
    with either.acquire(places(name)), pytest.raises(DeadlineExceeded, match="never get a place"):
        call(either, places(name))


@pytest.mark.parametrize("outer", ["throttle", "try_throttle", "block", "decorator", "generator"])
def test_each_kind_of_outer_call_is_known(either, name, outer):
    one = places(name)

    def inner():
        return call(either, one)

    def block():
        with either.acquire(one):
            inner()

    def pages():
        with either.acquire(one):
            yield 1

    with pytest.raises(NestedCall):
        {
            "throttle": lambda: either.throttle(one, inner),
            "try_throttle": lambda: either.try_throttle(one, inner),
            "block": block,
            "decorator": throttle(name, platform="test", rate=one.rate_limits, client=either)(
                inner
            ),
            "generator": lambda: [inner() for _ in pages()],
        }[outer]()


async def in_a_group(work):
    try:
        async with asyncio.TaskGroup() as group:
            group.create_task(work)
    except Exception as errors:
        raise errors.exceptions[0] from None


async def in_a_set(work):
    (task,), _ = await asyncio.wait([asyncio.create_task(work)])
    task.result()


AWAITS = {
    "await": lambda work: work,
    "task": asyncio.create_task,
    "gather": asyncio.gather,
    "wait_for": lambda work: asyncio.wait_for(work, PATIENCE),
    "wait": in_a_set,
    "to_thread": lambda work: asyncio.to_thread(asyncio.run, work),
    "several": lambda work: asyncio.gather(asyncio.wait_for(in_a_set(work), PATIENCE)),
    **({"group": in_a_group} if sys.version_info >= (3, 11) else {}),
}


@pytest.mark.parametrize("way", AWAITS)
def test_an_inner_call_that_a_task_awaits_fails(either, name, way):
    def inner():
        return AWAITS[way](
            either.aio.throttle(places(name), lambda: None, timeout=patience(either))
        )

    with pytest.raises(NestedCall):
        asyncio.run(asyncio.wait_for(either.aio.throttle(places(name), inner), PATIENCE))


@pytest.mark.parametrize("way", ["result", "map", "as_completed", "wait", "join", "loop"])
def test_an_inner_call_that_a_thread_waits_for_fails(either, name, way):
    def inner(_=None):
        return call(either, places(name), timeout=patience(either))

    def outer():
        if way == "loop":
            return asyncio.run(asyncio.to_thread(inner))
        if way == "map":
            return list(pool.map(inner, range(3)))
        future = pool.submit(inner)
        if way == "as_completed":
            list(concurrent.futures.as_completed([future]))
        elif way == "wait":
            concurrent.futures.wait([future])
        elif way == "join":
            pool.shutdown()
        return future.result()

    with ThreadPoolExecutor(2) as pool, pytest.raises(NestedCall):
        either.throttle(places(name), outer)


def test_all_calls_of_a_fan_out_fail(either, name):
    async def outer():
        calls = (either.aio.throttle(places(name), lambda: None) for _ in range(FAN_OUT))
        return await asyncio.gather(*calls, return_exceptions=True)

    results = asyncio.run(asyncio.wait_for(either.aio.throttle(places(name), outer), PATIENCE))
    assert [type(result) for result in results] == [NestedCall] * FAN_OUT


def test_only_one_of_the_outer_calls_that_fill_a_limit_fails(either, name):
    together = threading.Barrier(3)

    def outer():
        together.wait(PATIENCE)
        return call(either, places(name, 3), timeout=patience(either))

    with ThreadPoolExecutor(3) as pool:
        futures = [pool.submit(either.throttle, places(name, 3), outer) for _ in range(3)]
    results = [type(future.exception() or future.result()).__name__ for future in futures]
    assert sorted(results) == ["NestedCall", "str", "str"]


def test_an_inner_call_waits_for_a_place_that_another_call_will_free(either, name):
    other = either.acquire(places(name, 2))
    threading.Timer(CHECKS, other.done).start()

    async def outer():
        return await either.aio.throttle(places(name, 2), lambda: "inner")

    assert asyncio.run(either.aio.throttle(places(name, 2), outer)) == "inner"


def test_only_the_scope_of_the_outer_call_is_full(either, name):
    connection = Connection("test", name, rate_limit=RateLimit(100, 1))
    ann, bob = ([Scope(it, places(name).rate_limits)] for it in ("ann", "bob"))
    with either.acquire(connection, scopes=ann):
        assert call(either, connection, scopes=bob) == "inner"
        with pytest.raises(NestedCall, match="in the scope 'ann'"):
            call(either, connection, scopes=ann)


def test_only_an_urgent_inner_call_gets_the_reserve(either, name):
    limit = RateLimit(max_concurrent=2, lease_seconds=600, headroom=Headroom(reserve=1))
    connection = Connection("test", name, rate_limit=limit)
    with either.acquire(connection, niceness=5):
        with pytest.raises(NestedCall):
            call(either, connection, niceness=5)
        with either.acquire(connection, timeout=PATIENCE), pytest.raises(NestedCall):
            call(either, connection)


def test_the_same_name_at_other_nodes_is_another_connection(client, name):
    fake = FakeTurnstile()
    taken = client.acquire(places(name))
    with fake.acquire(places(name)), pytest.raises(DeadlineExceeded):
        call(client, places(name), timeout=CHECKS)
    taken.done()


@pytest.mark.parametrize("way", ["task", "shield", "first", "thread"])
def test_an_inner_call_that_is_left_behind_runs_after_the_outer_one(either, name, way):
    async def outer():
        work = either.aio.throttle(places(name), lambda: "inner")
        task = asyncio.create_task(
            asyncio.to_thread(asyncio.run, work) if way == "thread" else work
        )
        pause = asyncio.create_task(asyncio.sleep(CHECKS))
        if way == "shield":
            await asyncio.wait([asyncio.shield(task)], timeout=CHECKS)
        elif way == "first":
            await asyncio.wait([task, pause], return_when=asyncio.FIRST_COMPLETED)
        await pause
        return [task]

    async def main():
        (task,) = await either.aio.throttle(places(name), outer)
        return await task

    assert asyncio.run(main()) == "inner"


def test_a_thread_that_is_left_behind_runs_after_the_outer_call(either, name):
    with ThreadPoolExecutor(1) as pool:
        with either.acquire(places(name)):
            run = contextvars.copy_context().run
            future = pool.submit(run, call, either, places(name), timeout=None)
            assert not concurrent.futures.wait([future], CHECKS).done
        assert future.result() == "inner"


def test_a_wait_that_is_not_visible_fails_after_a_lease(either, name, monkeypatch):
    def skip(seconds):
        clock = SimpleNamespace(monotonic=lambda: time.monotonic() + seconds)
        monkeypatch.setattr("turnstile._holds.deadlocks.time", clock)

    async def outer():
        task = asyncio.create_task(either.aio.throttle(places(name, lease=600), lambda: None))
        skip(500)
        assert not (await asyncio.wait([task], timeout=CHECKS))[0]
        skip(600)
        await asyncio.wait([task], timeout=PATIENCE)
        task.result()

    with pytest.raises(NestedCall):
        asyncio.run(either.aio.throttle(places(name, lease=600), outer))


def test_a_call_with_its_own_bound_gets_the_error_of_that_bound(either, name):
    with either.acquire(places(name)):
        assert either.try_acquire(places(name)) is None
        with pytest.raises(NotNow):
            either.acquire(places(name), max_wait=CHECKS)
        with pytest.raises(Deferred):
            either.acquire(places(name), defer_after=CHECKS)


def test_a_forked_child_waits_for_the_place_of_its_parent(shared_node, client, name):
    with client.acquire(places(name)):
        child = fork(lambda: call(client, places(name)))
        wait_until(lambda: labels(shared_node.address, f"test/{name}"), PATIENCE)
        time.sleep(CHECKS)
    assert exit_code(child) == 0


@pytest.mark.usefixtures("go_on")
@pytest.mark.parametrize("library", LIBRARIES)
def test_a_request_fails_while_its_thread_reads_another_response(either, name, platform, library):
    library = LIBRARIES[library]

    async def nest_async():
        transport = library.transport(either, places(name), library.plain())
        async with (
            library.library.AsyncClient(transport=transport, timeout=PATIENCE) as http,
            http.stream("GET", platform.url) as response,
        ):
            async for _ in response.aiter_bytes():
                await http.get(platform.url)

    def nest():
        with streaming(library, either, places(name), platform.url) as (read, _):
            read()
            library.call(either, places(name), platform.url, timeout=PATIENCE)

    with pytest.raises(NestedCall, match="request whose response is open") as raised:
        asyncio.run(nest_async()) if getattr(library, "is_async", False) else nest()
    assert str(pickle.loads(pickle.dumps(raised.value))) == str(raised.value)


@pytest.mark.usefixtures("go_on")
@pytest.mark.parametrize("library", ["httpx", "requests"])
def test_a_request_waits_for_a_response_that_another_thread_ends(client, name, platform, library):
    library = LIBRARIES[library]
    with streaming(library, client, places(name), platform.url) as (_, close):
        threading.Timer(CHECKS, close).start()
        assert library.call(client, places(name), platform.url).status_code == 200


def test_an_outer_call_that_only_a_cycle_keeps_open_is_ended(either, name):
    def pages():
        with either.acquire(places(name)):
            yield 1

    gc.disable()
    try:
        cycle = [pages()]
        cycle.append(cycle)
        next(cycle[0])
        del cycle
        assert call(either, places(name)) == "inner"
    finally:
        gc.enable()
