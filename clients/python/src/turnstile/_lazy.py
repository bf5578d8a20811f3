"""The results of throttled functions that have not made their call yet.

Calling a generator function or an ``async`` function runs none of its code. Its request would be
made later, outside the slot. So a generator is run to its first item inside the slot. What a
blocking client can't run is wrapped, and gets a slot when it starts.
"""

from __future__ import annotations

import dis
import inspect
import sys
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Generator
from functools import partial
from types import AsyncGeneratorType, CoroutineType, GeneratorType
from typing import Any, NamedTuple, TypeAlias, TypeVar

from .permit import BasePermit

T = TypeVar("T")

LAZY_TYPES: frozenset[type] = frozenset({GeneratorType, AsyncGeneratorType, CoroutineType})


Throttle: TypeAlias = Callable[[Callable[[], Awaitable[Any]]], Awaitable[Any]]
"""Waits for another slot like the first one, and awaits a function in it."""


class _Step(NamedTuple):
    """How a generator has answered: with an item, or by raising, which includes its end."""

    item: Any = None
    error: Exception | None = None

    async def replay(self) -> Any:
        """Answers in the same way."""
        if self.error is not None:
            raise self.error
        return self.item


def start(result: Any, permit: BasePermit, throttle: Throttle) -> Any:
    """What a blocking client returns for the result of a function. Call it inside the slot."""
    if _is_new_generator(result):
        return _start_generator(result, permit)
    if _is_new_async_generator(result):
        first = partial(_in_a_slot(permit, throttle), partial(first_item, result))
        return _named(_forwarded(result, first, has_started=False), result)
    if inspect.iscoroutine(result) and inspect.getcoroutinestate(result) == inspect.CORO_CREATED:
        return _named(_postponed(_Unstarted(result), _in_a_slot(permit, throttle)), result)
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
    """Ends a permit. Returns a function that uses its slot while a call may still start in it."""
    is_fresh = permit._postpone()
    return lambda fn: fn() if is_fresh() else throttle(fn)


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
