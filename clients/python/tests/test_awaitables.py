"""Functions that return an awaitable without being ``async``."""

import asyncio
import functools
from collections.abc import Coroutine
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import PATIENCE

from turnstile import Connection, NestedCall, RateLimit, current_hold, throttle, wrap
from turnstile.testing import FakeTurnstile

from .test_holds import check_free, places


def logged(function):
    @functools.wraps(function)
    def call(*args):
        return function(*args)

    return call


class Pages:
    """An awaitable that is no coroutine, as OpenAI's lists are."""

    def __init__(self, send):
        self.send_request = send

    def __await__(self):
        return self.send_request().__await__()

    async def __aiter__(self):
        yield await self
        yield "second"


class Request(Pages, Coroutine):
    """A coroutine that is also a context manager, as aiohttp's requests are."""

    send = throw = None

    def close(self):
        pass

    async def __aenter__(self):
        return await self

    async def __aexit__(self, *error):
        return True


async def one_item(send):
    yield await send()


FORMS = {
    "decorated": logged,
    "coroutine": lambda send: lambda: send(),
    "awaitable": lambda send: lambda: Pages(send),
    "context manager": lambda send: lambda: Request(send),
    "task": lambda send: lambda: asyncio.create_task(send()),
    "async generator": lambda send: lambda: one_item(send),
}
each_form = pytest.mark.parametrize("form", FORMS.values(), ids=FORMS)


async def result_of(call):
    result = call()
    if hasattr(result, "__await__"):
        return await result
    (item,) = [item async for item in result]
    return item


def run(coroutine):
    return asyncio.run(asyncio.wait_for(coroutine, PATIENCE))


@each_form
def test_calls_wait_in_the_loop_for_the_places_of_its_tasks(either, name, form):
    async def main():
        in_flight, may_end = asyncio.Queue(), asyncio.Event()

        async def send():
            in_flight.put_nowait(current_hold())
            await may_end.wait()
            return "answer"

        call = wrap(places(name), client=either)(form(send))
        first = asyncio.create_task(result_of(call))
        assert await in_flight.get() is not None
        second = asyncio.create_task(result_of(call))
        assert await either.aio.try_acquire(places(name)) is None
        assert in_flight.empty()
        may_end.set()
        return await asyncio.gather(first, second)

    assert run(main()) == ["answer"] * 2
    check_free(either, places(name))


# The fake's clock does not wait for a task that a call has created.
@pytest.mark.parametrize("form", [form for form in FORMS if form != "task"])
def test_each_call_starts_in_a_slot_of_its_own(form):
    fake, starts = FakeTurnstile(), []

    async def send():
        starts.append(fake.clock.now)

    async def main():
        connection = Connection("a", "b", rate_limit=RateLimit(1, 60))
        call = wrap(connection, client=fake)(FORMS[form](send))
        await result_of(call)
        await asyncio.gather(*(result_of(call) for _ in range(3)))

    run(main())
    assert starts == [0, 60, 120, 180]


@pytest.mark.parametrize("is_blocking", [True, False])
def test_the_first_call_of_a_decorated_function_waits_in_the_loop(client, name, is_blocking):
    async def main():
        call = wrap(places(name), client=client if is_blocking else client.aio)(
            logged(asyncio.sleep)
        )
        async with client.aio.acquire(places(name)):
            waiting = call(0, "answer")
        return await waiting

    assert run(main()) == "answer"


def test_a_result_can_be_entered_and_iterated(either, name):
    async def send():
        return current_hold() is not None

    async def main():
        get, pages = (
            wrap(places(name), client=either)(FORMS[form](send))
            for form in ("context manager", "awaitable")
        )
        for _ in range(2):
            async with get() as has_hold:
                assert has_hold
            async with get():
                raise LookupError("the manager suppresses this error")
            assert [page async for page in pages()] == [True, "second"]

    run(main())


def test_an_awaitable_that_is_not_awaited_keeps_no_place(client, name):
    async def main():
        call = wrap(places(name), client=client)(lambda text: asyncio.sleep(0, text))
        first, second = call("first"), call("second")
        return [await second, await first]

    assert run(main()) == ["second", "first"]


def test_a_decorator_that_runs_the_coroutine_keeps_its_result(either, name):
    @wrap(places(name), client=either)
    @functools.wraps(asyncio.sleep)
    def sleep(*args):
        with ThreadPoolExecutor() as pool:
            return pool.submit(asyncio.run, asyncio.sleep(*args)).result()

    async def main():
        return [sleep(0, number) for number in range(2)]

    assert run(main()) == [0, 1]


def test_a_method_has_a_kind_for_each_class(either, name):
    class Api:
        @wrap(places(name), client=either)
        def get(self):
            return self.send()

        def send(self):
            return "blocking"

    class AsyncApi(Api):
        async def send(self):
            return "asynchronous"

    async def main():
        return [(await AsyncApi().get(), Api().get()) for _ in range(2)]

    assert run(main()) == [("asynchronous", "blocking")] * 2


def test_a_blocking_wait_for_the_places_of_its_own_loop_fails(either, name):
    async def main():
        has_begun, may_end = asyncio.Event(), asyncio.Event()

        async def hold():
            has_begun.set()
            await may_end.wait()

        holder = asyncio.create_task(either.aio.throttle(places(name), hold))
        await has_begun.wait()
        with pytest.raises(NestedCall, match=r"blocks the event loop.*Make the function async"):
            wrap(places(name), client=either, timeout=PATIENCE)(list)()
        may_end.set()
        await holder

    run(main())


@each_form
def test_the_blocking_client_returns_a_wrapper_in_a_loop(name, form):
    fake, sent = FakeTurnstile(), []

    async def send():
        sent.append(True)

    async def main():
        await result_of(lambda: fake.throttle(places(name), form(send)))
        await result_of(lambda: fake.throttle_with(places(name), lambda _: form(send)()))

    run(main())
    assert (sent, fake.in_flight) == ([True, True], 0)


@pytest.mark.parametrize("form", ["decorated", "coroutine", "context manager", "task"])
def test_the_decorator_that_never_waits_holds_its_place_until_the_end(name, form):
    fake = FakeTurnstile()
    limits = [RateLimit(1, 60), RateLimit(max_concurrent=1)]

    async def send():
        await asyncio.sleep(0)
        return fake.in_flight

    async def main():
        call = throttle(name, rate=limits, on_throttled="skipped", client=fake)(FORMS[form](send))
        return [await call(), await call()]

    assert (run(main()), fake.clock.now) == ([1, "skipped"], 0)


def test_a_skipped_first_call_of_a_decorated_function_can_be_awaited(name):
    fake = FakeTurnstile()
    once = throttle(name, rate=RateLimit(1, 60), on_throttled="skipped", client=fake)

    async def main():
        once(list)()
        return await once(logged(asyncio.sleep))(0)

    assert run(main()) == "skipped"
