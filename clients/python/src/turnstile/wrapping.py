"""The ``wrap`` decorator, which makes each call of a function wait its turn."""

from __future__ import annotations

import inspect
from collections.abc import AsyncGenerator, Callable, Generator
from contextlib import aclosing, suppress
from functools import partial, wraps
from typing import Any, TypeVar, cast

from . import _check
from ._lazy import first_item
from .connection import Connection, ConnectionLike
from .decorator import PerCall, default_client
from .errors import WrongType
from .throttling import AsyncThrottling, BlockingThrottling

_F = TypeVar("_F", bound=Callable[..., Any])


def wrap(
    connection: ConnectionLike | Callable[..., ConnectionLike],
    *,
    client: BlockingThrottling | AsyncThrottling | None = None,
    timeout: PerCall[float] = None,
    max_wait: PerCall[float] = None,
    niceness: PerCall[int] = None,
    cost: PerCall[int] = None,
    tokens: PerCall[int] = None,
    label: PerCall[str] = None,
) -> Callable[[_F], _F]:
    """Makes each call of a function wait for a slot. No call is dropped.

    >>> from turnstile import Connection, RateLimit, wrap
    >>> from turnstile.testing import FakeTurnstile
    >>> @wrap(Connection("crm", "acme", rate_limit=RateLimit(1, 60)), client=FakeTurnstile())
    ... def double(number):
    ...     return 2 * number
    >>> [double(number) for number in range(3)]
    [0, 2, 4]

    The function may be ``async``, and may be a generator, which waits before its first item. Put
    ``@classmethod`` and ``@staticmethod`` above this decorator.

    The connection and the options are those of :meth:`Turnstile.throttle()
    <turnstile.BlockingThrottling.throttle>`. Each may be a function that returns the value for the
    arguments of a call. The default of ``client`` is :func:`~turnstile.default_client`.
    """
    if not isinstance(client, (BlockingThrottling, AsyncThrottling, type(None))):
        raise WrongType("client", f"is {client!r}: must be a Turnstile")
    if not callable(connection):
        connection = Connection.of(connection)
    options = {
        "timeout": timeout,
        "max_wait": max_wait,
        "niceness": niceness,
        "cost": cost,
        "tokens": tokens,
        "label": label,
    }

    def decorate(function: _F) -> _F:
        if isinstance(function, (classmethod, staticmethod)) or not callable(function):
            raise WrongType(
                "function",
                f"is {function!r}: must be a function; write @wrap(connection), "
                "and put @classmethod and @staticmethod above it",
            )
        is_async = _check.is_async(function) or inspect.isasyncgenfunction(function)
        if isinstance(client, AsyncThrottling) and not is_async:
            raise WrongType(
                "client", f"is {client!r}: must be a Turnstile, because {function!r} is not async"
            )

        def throttle(fn: Callable[[], Any], args: Any, kwargs: Any) -> Any:
            def value(given: Any) -> Any:
                return given(*args, **kwargs) if callable(given) else given

            target = client or default_client()
            if is_async and isinstance(target, BlockingThrottling):
                target = target.aio
            chosen = {name: it for name in options if (it := value(options[name])) is not None}
            return target.throttle(value(connection), fn, **chosen)

        return cast("_F", wraps(function)(_of_same_kind(function, throttle)))

    return decorate


def _of_same_kind(function: Callable[..., Any], throttle: Callable[..., Any]) -> Callable[..., Any]:
    """Frameworks choose how to call a function by its kind, so the wrapper must keep the kind."""

    def call(*args: Any, **kwargs: Any) -> Any:
        return throttle(partial(function, *args, **kwargs), args, kwargs)

    async def coroutine(*args: Any, **kwargs: Any) -> Any:
        return await call(*args, **kwargs)

    def generator(*args: Any, **kwargs: Any) -> Generator[Any, Any, Any]:
        return (yield from call(*args, **kwargs))

    async def async_generator(*args: Any, **kwargs: Any) -> AsyncGenerator[Any, Any]:
        async with aclosing(function(*args, **kwargs)) as items:
            with suppress(StopAsyncIteration):
                [item] = await throttle(partial(_boxed_first_item, items), args, kwargs)
                while True:
                    try:
                        step = items.asend((yield item))
                    except GeneratorExit:
                        raise
                    except BaseException as error:
                        step = items.athrow(error)
                    item = await step

    if inspect.isasyncgenfunction(function):
        return async_generator
    if inspect.isgeneratorfunction(function):
        return generator
    return coroutine if _check.is_async(function) else call


async def _boxed_first_item(items: AsyncGenerator[Any, Any]) -> list[Any]:
    """The list keeps ``throttle`` from starting an item that is a generator itself."""
    return [await first_item(items)]
