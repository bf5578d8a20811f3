"""The ``wrap`` decorator, which makes each call of a function wait its turn."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import AsyncGenerator, Callable, Generator
from contextlib import aclosing, suppress
from functools import partial, wraps
from typing import Any, TypeVar, cast

from . import _check
from ._awaitables import Kind, ResultKinds, call_later, wraps_async
from ._jobs.job import scoped
from ._lazy import first_item, is_lazy
from .connection import Connection, ConnectionLike
from .decorator import PerCall, default_client
from .errors import Unavailable, WrongType
from .permit import Permit, calling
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
    input_tokens: PerCall[int] = None,
    output_tokens: PerCall[int] = None,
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

    The function may be ``async``, and may be a generator, which waits before its first item. It may
    also return an awaitable, as the methods of many SDKs for asyncio do. Put ``@classmethod`` and
    ``@staticmethod`` above this decorator.

    The connection and the options are those of :meth:`Turnstile.throttle()
    <turnstile.BlockingThrottling.throttle>`. Each may be a function that returns the value for the
    arguments of a call. The default of ``client`` is :func:`~turnstile.default_client`.
    """
    if not isinstance(client, (BlockingThrottling, AsyncThrottling, type(None))):
        raise WrongType("client", f"is {_check.describe(client)}: must be a Turnstile")
    if not callable(connection):
        connection = Connection.of(connection)
    options = {
        "timeout": timeout,
        "max_wait": max_wait,
        "niceness": niceness,
        "cost": cost,
        "tokens": tokens,
        "input_tokens": input_tokens,
        "output_tokens": output_tokens,
        "label": label,
    }

    def decorate(function: _F) -> _F:
        if isinstance(function, (classmethod, staticmethod)) or not callable(function):
            raise WrongType(
                "function",
                f"is {_check.describe(function)}: must be a function; write @wrap(connection), "
                "and put @classmethod and @staticmethod above it",
            )
        is_async = _check.is_async(function) or inspect.isasyncgenfunction(function)
        if isinstance(client, AsyncThrottling) and not (is_async or wraps_async(function)):
            raise WrongType(
                "client",
                f"is {client!r}: must be a Turnstile, "
                f"because {_check.describe(function)} is not async",
            )
        wrapped = _Wrapped(function, client, connection, options)
        return cast("_F", wraps(function)(_of_same_kind(wrapped)))

    return decorate


class _Wrapped:
    """A function with the arguments of :func:`wrap`."""

    def __init__(
        self,
        function: Callable[..., Any],
        client: BlockingThrottling | AsyncThrottling | None,
        connection: ConnectionLike | Callable[..., ConnectionLike],
        options: dict[str, Any],
    ) -> None:
        self.function = function
        self._client = client
        self._connection = connection
        self._options = options
        self._kinds = ResultKinds()
        self._wraps_async = wraps_async(function)

    def call(self, args: Any, kwargs: Any) -> Any:
        """Calls a function that is not ``async``. Its result may still be asynchronous."""
        fn = partial(self.function, *args, **kwargs)
        client = self._client or default_client()
        if isinstance(client, AsyncThrottling):
            return self._call_later("awaitable", fn, args, kwargs)
        if asyncio._get_running_loop() is None:
            connection, options = self._request(args, kwargs)
            return client.throttle(connection, fn, **options)
        kind = self._kinds.expected(args)
        if kind is not None and kind != "plain":
            return self._call_later(kind, fn, args, kwargs)
        connection, options = self._request(args, kwargs)
        if kind is None and self._wraps_async:
            # A call shows the kind for certain. Without a free slot, the guess has to do.
            permit = _free_slot(client, connection, options)
        else:
            permit = client.acquire(connection, **options)
        if permit is None:
            return self._call_later("awaitable", fn, args, kwargs)
        with permit, calling(permit, fn):
            result = fn()
            self._kinds.note(args, result)
            if not is_lazy(result):
                return result
            return client._start(result, permit, connection, **options)

    async def throttle(self, args: Any, kwargs: Any, fn: Callable[[], Any]) -> Any:
        """Waits in the event loop for the slot of a call, and awaits ``fn`` in that slot."""
        client = self._client or default_client()
        if isinstance(client, BlockingThrottling):
            client = client.aio
        connection, options = self._request(args, kwargs)
        return await client.throttle(connection, fn, **options)

    def _call_later(self, kind: Kind, fn: Callable[[], Any], args: Any, kwargs: Any) -> Any:
        if kind == "async generator":
            return _async_generator_function(self)(*args, **kwargs)
        return call_later(kind, fn, partial(self.throttle, args, kwargs))

    def _request(self, args: Any, kwargs: Any) -> tuple[Connection, dict[str, Any]]:
        """The connection and the options for the arguments of a call."""

        def value(given: Any) -> Any:
            return given(*args, **kwargs) if callable(given) else given

        values = {name: value(given) for name, given in self._options.items()}
        options = {name: chosen for name, chosen in values.items() if chosen is not None}
        return scoped(value(self._connection), label=options.pop("label", None)), options


def _free_slot(
    client: BlockingThrottling, connection: Connection, options: dict[str, Any]
) -> Permit | None:
    of_try = {name: it for name, it in options.items() if name not in ("timeout", "max_wait")}
    try:
        return client.try_acquire(connection, **of_try)
    except Unavailable:
        return None


def _of_same_kind(wrapped: _Wrapped) -> Callable[..., Any]:
    """Frameworks choose how to call a function by its kind, so the wrapper must keep the kind."""
    function = wrapped.function

    def call(*args: Any, **kwargs: Any) -> Any:
        return wrapped.call(args, kwargs)

    async def coroutine(*args: Any, **kwargs: Any) -> Any:
        return await wrapped.throttle(args, kwargs, partial(function, *args, **kwargs))

    def generator(*args: Any, **kwargs: Any) -> Generator[Any, Any, Any]:
        return (yield from wrapped.call(args, kwargs))

    if inspect.isasyncgenfunction(function):
        return _async_generator_function(wrapped)
    if inspect.isgeneratorfunction(function):
        return generator
    return coroutine if _check.is_async(function) else call


def _async_generator_function(wrapped: _Wrapped) -> Callable[..., AsyncGenerator[Any, Any]]:
    async def async_generator(*args: Any, **kwargs: Any) -> AsyncGenerator[Any, Any]:
        async with aclosing(wrapped.function(*args, **kwargs)) as items:
            with suppress(StopAsyncIteration):
                [item] = await wrapped.throttle(args, kwargs, partial(_boxed_first_item, items))
                while True:
                    try:
                        step = items.asend((yield item))
                    except GeneratorExit:
                        raise
                    except BaseException as error:
                        step = items.athrow(error)
                    item = await step

    return async_generator


async def _boxed_first_item(items: AsyncGenerator[Any, Any]) -> list[Any]:
    """The list keeps ``throttle`` from starting an item that is a generator itself."""
    return [await first_item(items)]
