"""Functions whose call runs none of their code: generator functions and ``async`` ones."""

from __future__ import annotations

import asyncio
import gc
import inspect

import pytest
from harness import labels, until, wait_until

from turnstile import Connection, RateLimit, current_hold
from turnstile.testing import FakeTurnstile

from .test_holds import check_free, places

each_method = pytest.mark.parametrize("method", ["throttle", "try_throttle"])


@each_method
def test_a_generator_runs_to_its_first_item_in_the_slot(either, name, method):
    held = []

    def pages():
        for page in (1, 2):
            held.append(current_hold() is not None)
            yield page

    generator = getattr(either, method)(places(name), pages)
    assert (held, inspect.isgenerator(generator), generator.__name__) == ([True], True, "pages")
    check_free(either, places(name))
    assert (list(generator), held) == ([1, 2], [True, False])


@each_method
@pytest.mark.parametrize("way", ["directly", "from a coroutine"])
def test_an_async_generator_runs_to_its_first_item_in_the_slot(either, name, method, way):
    held = []

    async def pages():
        for page in (1, 2):
            await asyncio.sleep(0)
            held.append(current_hold() is not None)
            yield page

    async def open_pages():
        return pages()

    async def main():
        function = pages if way == "directly" else open_pages
        generator = await getattr(either.aio, method)(places(name), function)
        assert (held, inspect.isasyncgen(generator)) == ([True], True)
        return [page async for page in generator]

    assert (asyncio.run(main()), held) == ([1, 2], [True, False])


def test_a_generator_that_has_started_is_returned_as_it_is(name):
    async def numbers():
        yield 1

    async def main():
        fake, started, started_async = FakeTurnstile(), (it for it in (1, 2)), numbers()
        next(started)
        await anext(started_async)
        for generator in (started, started_async):
            assert fake.throttle(places(name), lambda it=generator: it) is generator
            assert await fake.aio.throttle(places(name), lambda it=generator: it) is generator

    asyncio.run(main())


def echo(kind, ends):
    try:
        if kind == "fails":
            raise LookupError("first")
        received = "first"
        while kind == "echoes" and received != "stop":
            try:
                received = yield received
            except KeyError:
                received = "caught"
        return "result"
    finally:
        ends.append(kind)


async def echo_async(kind, ends):
    try:
        if kind == "fails":
            raise LookupError("first")
        received = "first"
        while kind == "echoes" and received != "stop":
            try:
                received = yield received
            except KeyError:
                received = "caught"
    finally:
        await asyncio.sleep(0)
        ends.append(kind)


NEXT = ("send", None)
SCRIPTS = [
    [NEXT, ("send", "a"), ("throw", KeyError), ("send", "stop"), NEXT],
    [NEXT, ("throw", OSError), NEXT],
    [NEXT, ("close",), NEXT],
    [("close",), NEXT],
    [("throw", KeyError), NEXT],
]


async def transcript(generator, script):
    """How a generator of either kind answers each step of a script."""
    answers = []
    for method, *arguments in script:
        try:
            if inspect.isgenerator(generator):
                answers.append(getattr(generator, method)(*arguments))
            else:
                answers.append(await getattr(generator, f"a{method}")(*arguments))
        except Exception as error:
            answers.append(repr(error))
    return answers


@pytest.mark.parametrize("kind", ["echoes", "fails", "empty"])
@pytest.mark.parametrize("function", [echo, echo_async])
@pytest.mark.parametrize("is_blocking", [True, False])
def test_a_throttled_generator_answers_like_the_plain_one(name, kind, function, is_blocking):
    async def compare(script):
        fake, ends = FakeTurnstile(), []
        client = fake if is_blocking else fake.aio
        throttled = client.throttle(places(name), lambda: function(kind, ends))
        throttled = throttled if is_blocking else await throttled
        assert await transcript(throttled, script) == await transcript(function(kind, []), script)
        has_started = function is echo or not is_blocking or script[0] == NEXT
        if not has_started:
            # The hold is kept for a moment, in case the generator starts.
            await until(lambda: fake.in_flight == 0)
        assert (ends, fake.in_flight) == ([kind] * has_started, 0)

    for script in SCRIPTS:
        asyncio.run(compare(script))


def test_an_open_async_generator_is_closed_once_when_its_loop_ends(name):
    ends, errors = [], []

    async def main():
        asyncio.get_running_loop().set_exception_handler(lambda _, error: errors.append(error))
        return await FakeTurnstile().aio.throttle(places(name), lambda: echo_async("echoes", ends))

    kept = asyncio.run(main())
    assert (ends, errors, kept.ag_frame) == (["echoes"], [], None)


async def drain(lazy):
    return await lazy if inspect.iscoroutine(lazy) else [item async for item in lazy]


@each_method
@pytest.mark.parametrize("kind", ["coroutine", "generator"])
def test_what_a_blocking_client_cannot_run_starts_within_the_limit(name, method, kind):
    fake, starts = FakeTurnstile(), []
    connection = Connection("test", name, rate_limit=RateLimit(1, 60))

    async def coroutine():
        starts.append(fake.clock.now)

    async def generator():
        yield await coroutine()

    def create():
        return coroutine() if kind == "coroutine" else generator()

    asyncio.run(drain(getattr(fake, method)(connection, create)))
    late = []
    for _ in range(3):
        fake.clock.advance(60)
        late.append(getattr(fake, method)(connection, create))
    fake.clock.advance(1)
    for lazy in late:
        asyncio.run(drain(lazy))
    assert starts == [0, 240, 300, 360]


def test_a_coroutine_uses_the_grant_of_a_node_while_it_is_fresh(client, name):
    limit = RateLimit(1, 3600, delivery_bound_seconds=60)
    connection = Connection("test", name, rate_limit=limit)
    coroutine = client.throttle(connection, lambda: asyncio.sleep(0, "ran"), timeout=60)
    assert asyncio.run(coroutine) == "ran"


def test_a_coroutine_that_starts_late_waits_at_the_node(shared_node, client, name):
    limit = RateLimit(1, 3600, delivery_bound_seconds=1)
    connection = Connection("test", name, rate_limit=limit, label="late")
    coroutine = client.throttle(connection, lambda: asyncio.sleep(0))

    async def main():
        await asyncio.sleep(limit.delivery_bound_seconds)
        task = asyncio.create_task(coroutine)
        await asyncio.to_thread(wait_until, lambda: labels(shared_node.address, f"test/{name}"))
        assert task.cancel()

    asyncio.run(main())


def test_a_coroutine_has_a_place_only_while_it_runs(either, name):
    async def call():
        return current_hold() is not None

    first, second, closed = (either.throttle(places(name), lambda: call()) for _ in range(3))
    assert asyncio.run(first) is True
    with pytest.raises(StopIteration) as without_asyncio:
        second.send(None)
    assert without_asyncio.value.value is True
    # A warning that `call` was never awaited would fail the test.
    closed.close()
    gc.collect()
