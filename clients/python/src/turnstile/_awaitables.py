"""Functions that return an awaitable without being ``async``, such as the methods of many SDKs.

Such a function must wait for its slot in the event loop, but only a call shows its kind. So the
decorators learn the kind from the first call in an event loop.
"""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator
from contextlib import suppress
from functools import partial
from typing import Any, Literal, TypeAlias

from . import _check

Throttle: TypeAlias = Callable[[Callable[[], Awaitable[Any]]], Awaitable[Any]]
"""Gets a slot without blocking the event loop, and awaits a function in that slot."""

Kind: TypeAlias = Literal["plain", "awaitable", "future", "async generator"]
"""What a function returns. A future runs without being awaited."""


def kind_of(result: object) -> Kind:
    """The kind of a function's result."""
    if inspect.isasyncgen(result):
        return "async generator"
    if not inspect.isawaitable(result):
        return "plain"
    return "future" if asyncio.isfuture(result) else "awaitable"


def wraps_async(function: Callable[..., Any]) -> bool:
    """Whether a function is an ``async`` one under decorators. A decorator can change the kind."""
    function = inspect.unwrap(function)
    if isinstance(function, partial):
        return wraps_async(function.func)
    return _check.is_async(function)


class ResultKinds:
    """The kinds that one function has returned in event loops.

    They are kept by the type of the first argument, because a blocking client and an asynchronous
    one can inherit the same method.
    """

    def __init__(self) -> None:
        self._kinds: dict[type | None, Kind] = {}

    def expected(self, args: tuple[Any, ...]) -> Kind | None:
        """The kind of the previous result for such arguments; ``None`` before the first call."""
        return self._kinds.get(type(args[0]) if args else None)

    def note(self, args: tuple[Any, ...], result: object) -> None:
        """Remembers the kind of a result."""
        self._kinds[type(args[0]) if args else None] = kind_of(result)


def call_later(kind: Kind, function: Callable[[], Any], throttle: Throttle) -> Awaitable[Any]:
    """Returns immediately what stands for the awaitable of a function that has no slot yet."""
    call = ThrottledAwaitable(function, throttle)
    return asyncio.create_task(call) if kind == "future" else call


class ThrottledAwaitable(Coroutine[Any, Any, Any]):
    """Creates an awaitable in a slot, and uses it there as the caller uses this object.

    The awaitables of aiohttp also support ``async with``, and OpenAI's pages ``async for``. The
    slot then covers the entry, or the first item.
    """

    def __init__(self, create: Callable[[], Any], throttle: Throttle) -> None:
        self._create = create
        self._throttle = throttle
        self._entered: Any = None
        # Created now, so that Python warns of a call that is never awaited.
        self._coroutine = self._run()

    async def _run(self) -> Any:
        return await self._throttle(self._create)

    def __await__(self) -> Generator[Any, Any, Any]:
        return self._coroutine.__await__()

    def send(self, value: Any) -> Any:
        """Resumes the coroutine. Called by event loops."""
        return self._coroutine.send(value)

    def throw(self, *error: Any) -> Any:
        """Resumes the coroutine with an error. Called by event loops, such as to cancel a task."""
        return self._coroutine.throw(*error)

    def close(self) -> None:
        """Closes the coroutine."""
        self._coroutine.close()

    async def __aenter__(self) -> Any:
        async def enter() -> Any:
            manager = self._create()
            value = await manager.__aenter__()
            self._entered = manager
            return value

        self.close()
        return await self._throttle(enter)

    async def __aexit__(self, *error: Any) -> Any:
        # `@throttle` enters nothing without a slot.
        return None if self._entered is None else await self._entered.__aexit__(*error)

    async def __aiter__(self) -> AsyncIterator[Any]:
        begun: list[tuple[Any, AsyncIterator[Any]]] = []

        async def begin() -> None:
            items = aiter(self._create())
            with suppress(StopAsyncIteration):
                begun.append((await anext(items), items))

        self.close()
        await self._throttle(begin)
        for first, rest in begun:
            yield first
            async for item in rest:
                yield item
