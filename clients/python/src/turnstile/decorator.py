"""The ``throttle`` decorator, which limits how often a function starts, over all processes."""

from __future__ import annotations

import asyncio
import functools
import inspect
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import (
    AbstractAsyncContextManager,
    AbstractContextManager,
    contextmanager,
    nullcontext,
)
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, ParamSpec, Protocol, TypeAlias, TypeVar, overload

from . import _check
from ._awaitables import ResultKinds, call_later, wraps_async
from ._default_handle import DefaultHandle
from ._jobs.job import scoped
from ._lazy import is_lazy
from ._schedule import ScheduledStart, once_every
from .client import Turnstile
from .connection import (
    Connection,
    RateLimit,
    RateLimitLike,
    ScopeLike,
    check_scopes,
    check_tenant,
    rate_limits,
)
from .errors import InvalidInput, Unavailable, WrongType
from .permit import BasePermit, calling, calling_async
from .throttling import AsyncThrottling, BlockingThrottling, OnUnreachable, fails_open

P = ParamSpec("P")
T = TypeVar("T")
U = TypeVar("U")
Throttled_co = TypeVar("Throttled_co", covariant=True)
Awaited_co = TypeVar("Awaited_co", covariant=True)

PerCall: TypeAlias = T | Callable[..., T | None] | None
"""A value, or a function that returns it for the arguments of a call."""

_ConnectionOf: TypeAlias = Callable[[tuple[Any, ...], dict[str, Any]], Connection]

_default: BlockingThrottling | None = None


def default_client() -> BlockingThrottling:
    """The client of decorated functions without ``client``. It is created at the first call, and
    uses the nodes in ``TURNSTILE_NODES``. Without that variable, it uses the node of
    :meth:`Turnstile.embedded() <turnstile.Turnstile.embedded>` while the process has one, and
    otherwise ``127.0.0.1:7878``.
    """
    global _default
    if _default is None:
        client = Turnstile._with_handle(DefaultHandle())
        # Without a lock, because a fork could leave it held in the child. If two threads create a
        # client at once, one client stays unused and never connects.
        if _default is None:
            _default = client
    return _default


def replace_default_client(client: BlockingThrottling | None) -> BlockingThrottling | None:
    """Replaces the client of decorated functions without ``client``, and returns the former one."""
    global _default
    former, _default = _default, client
    return former


class Decorator(Protocol[Throttled_co, Awaited_co]):
    """A decorator of functions and ``async`` functions, as returned by :func:`throttle`. The type
    parameters are the results of calls without a slot.
    """

    @overload
    def __call__(
        self, function: Callable[P, Coroutine[Any, Any, T]], /
    ) -> Callable[P, Coroutine[Any, Any, T | Awaited_co]]: ...
    @overload
    def __call__(self, function: Callable[P, T], /) -> Callable[P, T | Throttled_co]: ...


@overload
def throttle(
    name: str | None = None,
    *,
    rate: RateLimitLike | Sequence[RateLimitLike] | None = None,
    every: str | float | timedelta | None = None,
    key: Callable[..., str] | None = None,
    platform: str = "function",
    on_throttled: None = None,
    give_back_on_error: bool = False,
    on_unreachable: OnUnreachable = "closed",
    client: BlockingThrottling | AsyncThrottling | None = None,
    scopes: PerCall[Sequence[ScopeLike]] = None,
    fairness_key: PerCall[str] = None,
    fairness_weight: PerCall[int] = None,
) -> Decorator[None, None]: ...
@overload
def throttle(
    name: str | None = None,
    *,
    rate: RateLimitLike | Sequence[RateLimitLike] | None = None,
    every: str | float | timedelta | None = None,
    key: Callable[..., str] | None = None,
    platform: str = "function",
    on_throttled: Callable[..., Coroutine[Any, Any, U]],
    give_back_on_error: bool = False,
    on_unreachable: OnUnreachable = "closed",
    client: BlockingThrottling | AsyncThrottling | None = None,
    scopes: PerCall[Sequence[ScopeLike]] = None,
    fairness_key: PerCall[str] = None,
    fairness_weight: PerCall[int] = None,
) -> Decorator[Coroutine[Any, Any, U], U]: ...
@overload
def throttle(
    name: str | None = None,
    *,
    rate: RateLimitLike | Sequence[RateLimitLike] | None = None,
    every: str | float | timedelta | None = None,
    key: Callable[..., str] | None = None,
    platform: str = "function",
    on_throttled: Callable[..., U],
    give_back_on_error: bool = False,
    on_unreachable: OnUnreachable = "closed",
    client: BlockingThrottling | AsyncThrottling | None = None,
    scopes: PerCall[Sequence[ScopeLike]] = None,
    fairness_key: PerCall[str] = None,
    fairness_weight: PerCall[int] = None,
) -> Decorator[U, U]: ...
@overload
def throttle(
    name: str | None = None,
    *,
    rate: RateLimitLike | Sequence[RateLimitLike] | None = None,
    every: str | float | timedelta | None = None,
    key: Callable[..., str] | None = None,
    platform: str = "function",
    on_throttled: U,
    give_back_on_error: bool = False,
    on_unreachable: OnUnreachable = "closed",
    client: BlockingThrottling | AsyncThrottling | None = None,
    scopes: PerCall[Sequence[ScopeLike]] = None,
    fairness_key: PerCall[str] = None,
    fairness_weight: PerCall[int] = None,
) -> Decorator[U, U]: ...
def throttle(
    name: str | None = None,
    *,
    rate: RateLimitLike | Sequence[RateLimitLike] | None = None,
    every: str | float | timedelta | None = None,
    key: Callable[..., str] | None = None,
    platform: str = "function",
    on_throttled: object = None,
    give_back_on_error: bool = False,
    on_unreachable: OnUnreachable = "closed",
    client: BlockingThrottling | AsyncThrottling | None = None,
    scopes: PerCall[Sequence[ScopeLike]] = None,
    fairness_key: PerCall[str] = None,
    fairness_weight: PerCall[int] = None,
) -> Decorator[Any, Any]:
    """Limits how often a function starts, over all processes that use the same name and nodes.

    To make every call, use :func:`~turnstile.wrap` instead.

    With ``rate``, a call never waits: without a free slot it returns ``on_throttled`` at once. A
    slot counts from the start of the function, however long it runs. The function may be ``async``,
    or return an awaitable. Put ``@classmethod`` and ``@staticmethod`` above this decorator.

    With ``every``, a call returns ``on_throttled`` only if the function has run within the period.
    For anything else, such as an outage or a pause, it waits for up to 5 % of the period, at most 5
    minutes. If that is not enough, it raises :class:`~turnstile.NotNow` or
    :class:`~turnstile.Unavailable`.

    With ``max_concurrent``, the function has a hold while it runs. If that is lost, an ``async``
    function is cancelled, and raises :class:`~turnstile.HoldLost`.

    :param name: name of the limit. Default: the function's module and qualified name.
    :param rate: one limit or several.
    :param every: instead of ``rate``, the period of a function that a scheduler starts: a string
        such as ``"15m"`` or ``"1d"``, a ``timedelta``, or a number of seconds, from 1 second to
        366 days. The function runs once per period. The next start is allowed after 90 % of the
        period, so that a start that is a little early still runs. With a ``rate`` of the same
        length, every second start would come too early.
    :param key: instead of ``name``, a function that returns the name for the arguments of a call.
    :param platform: platform of the connection that has the limit. The name is its connection.
    :param on_throttled: result of a call without a slot, or a function that gets the same arguments
        and returns the result. For an ``async`` function it may be ``async``, too.
    :param give_back_on_error: returns the slot if the function raises an ``Exception``. Use it only
        if the function raises before it sends anything. A cancelled or interrupted call keeps its
        slot, because it may have sent something.
    :param on_unreachable: if no node answers, ``"closed"`` does not call the function, and
        ``"open"`` calls it without a slot.
    :param client: client to use. Default: :func:`default_client`. An ``async`` function accepts
        both kinds of clients.
    :param scopes: scopes that a call also counts against, in any order, or a function that returns
        them for the arguments of a call.
    :param fairness_key: name of the tenant, or such a function.
    :param fairness_weight: size of the tenant's turns, or such a function.
    """
    if name is not None and key is not None:
        raise InvalidInput("key", "is set together with name: set one of them")
    if key is not None:
        _check.function("key", key)
    if name is not None:
        # This also rejects a decorator without parentheses, where the name is the function.
        _check.name("name", name)
    if not isinstance(client, (BlockingThrottling, AsyncThrottling, type(None))):
        raise WrongType("client", f"is {_check.describe(client)}: must be a Turnstile")
    _check.name("platform", platform)
    if every is not None and rate is not None:
        raise InvalidInput("every", "is set together with rate: set one of them")
    if every is None and rate is None:
        raise InvalidInput(
            "rate", "is not set: set rate, or every for a job that a scheduler starts"
        )
    limits = rate_limits(rate, "rate") if every is None else (once_every(every),)
    return _ThrottleDecorator(
        name,
        platform,
        limits,
        every is not None,
        key,
        on_throttled,
        give_back_on_error,
        fails_open(on_unreachable),
        client,
        _check_scoping(scopes, fairness_key, fairness_weight),
    )


def _check_scoping(scopes: object, key: object, weight: object) -> tuple[object, ...]:
    """Checks the arguments that are not functions. Each call checks the results of the others."""
    check_tenant("any" if callable(key) else key, None if callable(weight) else weight)
    return scopes if scopes is None or callable(scopes) else check_scopes(scopes), key, weight


@dataclass(frozen=True, slots=True)
class _ThrottleDecorator:
    """The checked arguments of :func:`throttle`."""

    name: str | None
    platform: str
    limits: tuple[RateLimit, ...]
    is_scheduled: bool
    key: Callable[..., str] | None
    on_throttled: object
    give_back_on_error: bool
    fails_open: bool
    client: BlockingThrottling | AsyncThrottling | None
    scoping: tuple[Any, ...]
    """The arguments ``scopes``, ``fairness_key`` and ``fairness_weight``."""

    def __call__(self, function: Callable[..., Any]) -> Callable[..., Any]:
        is_async = _is_async(function)
        if isinstance(self.client, AsyncThrottling) and not is_async:
            raise WrongType(
                "client",
                f"is {self.client!r}: must be a Turnstile, "
                f"because {_check.describe(function)} is not async",
            )
        connection = self._with_scoping(self._connection_for(function))
        kinds, seems_async = ResultKinds(), wraps_async(function)

        @functools.wraps(function)
        def call(*args: Any, **kwargs: Any) -> Any:
            fn = functools.partial(function, *args, **kwargs)
            is_in_loop = asyncio._get_running_loop() is not None
            kind = kinds.expected(args) if is_in_loop else "plain"
            if kind in ("awaitable", "future"):
                try_async = functools.partial(self._try_async, connection, args, kwargs)
                return call_later(kind, fn, try_async)
            client = (
                self.client if isinstance(self.client, BlockingThrottling) else default_client()
            )
            chosen = connection(args, kwargs)
            permit: AbstractContextManager[object] | None
            try:
                start = self._scheduled_start(chosen)
                permit = start.acquire(client) if start else client.try_acquire(chosen)
            except Unavailable as error:
                permit = self._unthrottled(error)
            if permit is None and kind is None and seems_async:
                return self._awaited_throttled_result(args, kwargs)
            if permit is None:
                return self._throttled_result(args, kwargs)
            with permit, self._giving_back_on_error(permit), calling(permit, function):
                result = fn()
                if is_in_loop:
                    kinds.note(args, result)
                if not is_lazy(result) or not isinstance(permit, BasePermit):
                    return result
                return client._start(result, permit, chosen)

        @functools.wraps(function)
        async def call_async(*args: Any, **kwargs: Any) -> Any:
            fn = functools.partial(function, *args, **kwargs)
            return await self._try_async(connection, args, kwargs, fn)

        return call_async if is_async else call

    async def _try_async(
        self,
        connection: _ConnectionOf,
        args: tuple[Any, ...],
        kwargs: dict[str, Any],
        fn: Callable[[], Any],
    ) -> Any:
        any_client = self.client or default_client()
        client = any_client.aio if isinstance(any_client, BlockingThrottling) else any_client
        permit: AbstractAsyncContextManager[object] | None
        chosen = connection(args, kwargs)
        try:
            start = self._scheduled_start(chosen)
            permit = await (start.acquire_async(client) if start else client.try_acquire(chosen))
        except Unavailable as error:
            permit = self._unthrottled(error)
        if permit is None:
            return await self._awaited_throttled_result(args, kwargs)
        async with permit:
            with self._giving_back_on_error(permit), calling_async(permit, fn):
                result = fn()
                return await result if inspect.isawaitable(result) else result

    def _scheduled_start(self, connection: Connection) -> ScheduledStart | None:
        if not self.is_scheduled:
            return None
        return ScheduledStart(connection, self.limits[0], fails_open=self.fails_open)

    def _unthrottled(self, error: Unavailable) -> nullcontext[None] | None:
        """What replaces the permit if no node answers."""
        if self.is_scheduled and not self.fails_open:
            raise error
        return nullcontext() if self.fails_open else None

    def _with_scoping(self, connection: _ConnectionOf) -> _ConnectionOf:
        if all(each is None for each in self.scoping):
            return connection
        return lambda args, kwargs: scoped(
            connection(args, kwargs),
            *(each(*args, **kwargs) if callable(each) else each for each in self.scoping),
        )

    def _connection_for(self, function: Callable[..., Any]) -> _ConnectionOf:
        """Returns a function from the arguments of a call to its connection."""
        key = self.key
        if key is None:
            fixed = Connection(
                self.platform, self.name or _qualified_name(function), rate_limit=self.limits
            )
            return lambda _args, _kwargs: fixed
        return lambda args, kwargs: Connection(
            self.platform, _check.name("key", key(*args, **kwargs)), rate_limit=self.limits
        )

    def _throttled_result(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        return (
            self.on_throttled(*args, **kwargs) if callable(self.on_throttled) else self.on_throttled
        )

    async def _awaited_throttled_result(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        result = self._throttled_result(args, kwargs)
        return await result if inspect.isawaitable(result) else result

    @contextmanager
    def _giving_back_on_error(self, permit: object) -> Iterator[None]:
        try:
            yield
        except Exception:
            if self.give_back_on_error and isinstance(permit, BasePermit):
                hold = permit.hold
                # A call that was stopped for the loss of its hold may have sent something.
                if hold is None or not hold.is_lost:
                    permit.give_back()
            raise


def _is_async(function: object) -> bool:
    """Whether the function is ``async``. Raises :class:`~turnstile.InvalidInput` if it can't be
    decorated.
    """
    if isinstance(function, (classmethod, staticmethod)) or not callable(function):
        raise WrongType(
            "function",
            f"is {_check.describe(function)}: must be a function; "
            "put @classmethod and @staticmethod above @throttle",
        )
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise InvalidInput(
            "function",
            f"is {_check.describe(function)}: must not be a generator function, "
            "which a call does not start",
        )
    return _check.is_async(function)


def _qualified_name(function: Callable[..., Any]) -> str:
    try:
        name = f"{function.__module__}.{function.__qualname__}"
    except AttributeError:
        raise InvalidInput(
            "name", f"is required, because {_check.describe(function)} has no qualified name"
        ) from None
    return _check.name("name", name)
