"""The results of throttled functions that have not made their call yet.

Calling a generator function or an ``async`` function runs none of its code. Its request would be
made later, outside the slot. So a generator is run to its first item inside the slot. What a
blocking client can't run is wrapped, and gets a slot when it starts.
"""

from __future__ import annotations

import asyncio
import dis
import inspect
import sys
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Generator
from functools import partial
from types import AsyncGeneratorType, CoroutineType, GeneratorType
from typing import Any, NamedTuple, TypeVar

from ._awaitables import Throttle, ThrottledAwaitable
from .permit import BasePermit, resuming

T = TypeVar("T")

LAZY_TYPES: frozenset[type] = frozenset({GeneratorType, AsyncGeneratorType, CoroutineType})

_KEPT_HOLD_SECONDS = 0.1
"""How long a hold waits in an event loop for its call, which may never start."""


class _Step(NamedTuple):
    """How a generator has answered: with an item, or by raising, which includes its end."""

    item: Any = None
    error: Exception | None = None

    async def replay(self) -> Any:
        """Answers in the same way."""
        if self.error is not None:
            raise self.error
        return self.item


def is_lazy(result: object) -> bool:
    """Whether a function may have returned before its call was over."""
    return type(result) in LAZY_TYPES or hasattr(type(result), "__await__")


def start(result: Any, permit: BasePermit, throttle: Throttle) -> Any:
    """What a blocking client returns for the result of a function. Call it inside the slot."""
    if _is_new_generator(result):
        return _start_generator(result, permit)
    if _is_new_async_generator(result):
        first = partial(_in_a_slot(permit, throttle), partial(first_item, result))
        return _named(_forwarded(result, first, has_started=False), result)
    if inspect.iscoroutine(result):
        if inspect.getcoroutinestate(result) != inspect.CORO_CREATED:
            return result
        return _named(_postponed(_Unstarted(result), _in_a_slot(permit, throttle)), result)
    is_in_loop = asyncio._get_running_loop() is not None
    if asyncio.isfuture(result):
        if is_in_loop:
            permit._prolong()
            # The call counts as failed, because `exception()` would silence the loop's report of
            # an error that no task has seen.
            result.add_done_callback(lambda _: permit._end_early())
        return result
    # Outside an event loop, programs use other awaitables without `await`, such as Dask's futures.
    if isinstance(result, Coroutine) or (is_in_loop and isinstance(result, Awaitable)):
        return ThrottledAwaitable(lambda: result, _in_a_slot(permit, throttle))
    return result


async def start_async(result: Any, permit: BasePermit) -> Any:
    """Same as :func:`start`, for the asyncio client."""
    if _is_new_generator(result):
        return _start_generator(result, permit)
    if not _is_new_async_generator(result):
        return result
    try:
        first = _Step(await first_item(result))
    except Exception as error:
        first = _Step(error=error)
        if not isinstance(error, StopAsyncIteration):
            permit._end_early()
    resumed = _forwarded(result, first.replay, has_started=True)
    await anext(resumed)
    return _named(resumed, result)


def _is_new_generator(result: Any) -> bool:
    # A generator of `types.coroutine` yields to an event loop, and not to its caller.
    is_generator = inspect.isgenerator(result) and not inspect.isawaitable(result)
    return is_generator and inspect.getgeneratorstate(result) == inspect.GEN_CREATED


def _is_new_async_generator(result: Any) -> bool:
    if not inspect.isasyncgen(result):
        return False
    if sys.version_info >= (3, 12):
        return inspect.getasyncgenstate(result) == inspect.AGEN_CREATED
    frame = result.ag_frame
    if frame is None:
        return False
    at = frame.f_lasti
    return at < 0 or dis.opname[frame.f_code.co_code[at]] == "RETURN_GENERATOR"


def _named(wrapper: Any, wrapped: Any) -> Any:
    wrapper.__name__, wrapper.__qualname__ = wrapped.__name__, wrapped.__qualname__
    return wrapper


def _start_generator(generator: Generator[Any, Any, Any], permit: BasePermit) -> Any:
    try:
        first = _Step(next(generator))
    except Exception as error:
        first = _Step(error=error)
        if not isinstance(error, StopIteration):
            permit._end_early()
    resumed = _resumed(generator, first)
    next(resumed)
    return _named(resumed, generator)


def _resumed(generator: Generator[Any, Any, Any], first: _Step) -> Generator[Any, Any, Any]:
    """Stands for a generator whose first step was taken. Its own first ``yield`` is not for the
    caller: a generator that has not started would not notice that it is closed.
    """
    try:
        if (yield) is not None:
            raise TypeError("can't send non-None value to a just-started generator")
        error: BaseException | None
        item, error = first
        del first
        if error is not None:
            raise error
        while True:
            try:
                sent = yield item
            except GeneratorExit:
                raise
            except BaseException as thrown:
                error = thrown
            # Outside the handler, or `thrown` would become the context of later errors.
            item = generator.send(sent) if error is None else generator.throw(error)
            error = None
    except StopIteration as end:
        return end.value
    finally:
        generator.close()


async def _forwarded(
    generator: AsyncGenerator[Any, Any], first: Callable[[], Awaitable[Any]], *, has_started: bool
) -> AsyncGenerator[Any, Any]:
    """Same as :func:`_resumed`, but it awaits the first item. Only if the generator ``has_started``
    is there anything to close, and so a ``yield`` that is not for the caller.
    """
    try:
        if has_started and (yield) is not None:
            raise TypeError("can't send non-None value to a just-started async generator")
        item = await first()
        del first
        while True:
            error = None
            try:
                sent = yield item
            except GeneratorExit:
                raise
            except BaseException as thrown:
                error = thrown
            item = await (generator.asend(sent) if error is None else generator.athrow(error))
    except StopAsyncIteration:
        return
    finally:
        await generator.aclose()


def first_item(generator: AsyncGenerator[T, Any]) -> Awaitable[T]:
    """Starts a generator that its wrapper will close. If the event loop knew it, the loop would
    close both concurrently when it ends, and report that one is already running.
    """
    hooks = sys.get_asyncgen_hooks()
    sys.set_asyncgen_hooks(None, lambda _: None)
    try:
        return anext(generator)
    finally:
        sys.set_asyncgen_hooks(*hooks)


def _in_a_slot(permit: BasePermit, throttle: Throttle) -> Throttle:
    """Returns a function that uses the slot of a permit while a call may still start in it."""
    loop = asyncio._get_running_loop()
    if loop is not None and permit.hold is not None:
        return _in_kept_hold(permit, throttle, loop)
    is_fresh = permit._postpone()
    return lambda fn: fn() if is_fresh() else throttle(fn)


def _in_kept_hold(
    permit: BasePermit, throttle: Throttle, loop: asyncio.AbstractEventLoop
) -> Throttle:
    """Keeps a hold for a moment, so that a call that is awaited immediately needs only one slot."""
    left = permit.start_within
    seconds = _KEPT_HOLD_SECONDS if left is None else min(left, _KEPT_HOLD_SECONDS)
    permit._prolong()
    expiry = loop.call_later(seconds, permit._end_prolonged)

    async def in_hold(fn: Callable[[], Awaitable[Any]]) -> Any:
        expiry.cancel()
        if permit._has_ended or loop.time() >= expiry.when():
            permit._end_prolonged()
            return await throttle(fn)
        with resuming(permit):
            return await fn()

    return in_hold


class _Unstarted:
    """Closes a coroutine whose wrapper never starts. Python warns of the wrapper if it should."""

    def __init__(self, coroutine: Coroutine[Any, Any, Any]) -> None:
        self.coroutine = coroutine

    def __del__(self) -> None:
        if inspect.getcoroutinestate(self.coroutine) == inspect.CORO_CREATED:
            self.coroutine.close()


async def _postponed(unstarted: _Unstarted, in_a_slot: Throttle) -> Any:
    try:
        return await in_a_slot(lambda: unstarted.coroutine)
    finally:
        # The wait for a slot may have failed.
        unstarted.coroutine.close()
