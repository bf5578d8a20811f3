"""Base classes of all clients. A subclass defines only how to get a slot."""

from __future__ import annotations

import asyncio
import uuid
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Coroutine, Generator, Sequence
from contextlib import AbstractAsyncContextManager, AbstractContextManager, nullcontext
from functools import partial
from types import TracebackType
from typing import Any, Literal, TypeVar, cast

from . import _check, _lazy
from ._holds.lease import Lease, from_text
from ._jobs.job import current_job, scoped
from ._process import SessionHandle
from ._wire.pending import PendingAcquire
from .connection import Connection, ConnectionLike, ScopeLike
from .errors import NotNow, Unavailable
from .hold import Hold
from .permit import AsyncPermit, BasePermit, Permit, Slot, calling, calling_async

T = TypeVar("T")
U = TypeVar("U")

OnUnreachable = Literal["closed", "open"]
"""What a try does if no node answers: ``"closed"`` skips the call, ``"open"`` makes it without a
slot. If a node answers with an error, the try raises it in both cases.
"""

RequestId = str | uuid.UUID
"""The id of a request: 1 to 256 bytes of UTF-8, such as the id of a workflow, or a UUID. A retry
with the same id is not charged again. If the first call still waits, the retry takes its place, and
the first call raises :class:`~turnstile.Superseded`.
"""


class BlockingThrottling(ABC):
    """The methods of clients for threads. All of them may be called from any thread.

    They raise :class:`~turnstile.TurnstileError`. For a wrong argument this is
    :class:`~turnstile.InvalidInput`, a ``ValueError``.
    """

    @property
    @abstractmethod
    def aio(self) -> AsyncThrottling:
        """This client for asyncio."""

    @abstractmethod
    def _acquire(self, pending: PendingAcquire) -> Slot:
        """Waits for a slot. A try does not wait, and raises :class:`~turnstile.NotNow` if no slot
        is free.
        """

    def _take_over(self, permit: bytes) -> Lease:
        """Renews a hold, and goes on renewing it."""
        raise NotImplementedError(f"{type(self).__name__} has no holds")

    def take_over(self, permit: str) -> Hold:
        """Takes over a hold by the text of :meth:`Permit.hand_on() <turnstile.Permit.hand_on>`, or
        by the permit of the HTTP API or the commands: ``with client.take_over(text) as hold:``.

        Raises :class:`~turnstile.HoldLost` if the hold has ended, and
        :class:`~turnstile.Unavailable` if no node renews it within 10 s.
        """
        return Hold(self._take_over(from_text(permit)))

    @abstractmethod
    def penalize(
        self,
        connection: ConnectionLike,
        seconds: float,
        *,
        scope: str | None = None,
        whole_connection: bool = False,
    ) -> None:
        """Makes all processes wait with further calls, because the platform has refused one with
        429 and ``Retry-After``. A longer pause stays. Waiting requests keep their order.

        If the connection has scopes, only the first one is paused.

        :param seconds: 0 to 604,800 (7 days).
        :param scope: name of the scope to pause instead.
        :param whole_connection: pauses the connection, and with it all of its scopes.

        Raises :class:`~turnstile.Unavailable` if no node answers.
        """

    def acquire(
        self,
        connection: ConnectionLike,
        *,
        timeout: float | None = None,
        max_wait: float | None = None,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        defer_after: float | None = None,
        ticket: str | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> Permit:
        """Waits for a slot: ``with client.acquire(connection) as permit:``.

        The request also waits while no node is available. Inside another call of its connection, it
        raises :class:`~turnstile.NestedCall` if it can never get a place.

        :param timeout: maximum time to wait, in seconds, at most 30 days. When it passes, the
            request fails with :class:`~turnstile.DeadlineExceeded`.
        :param max_wait: longest acceptable wait, in seconds, 0 to 30 days. The request fails with
            :class:`~turnstile.NotNow` as soon as its wait is known to be longer.
        :param niceness: priority of this request. Default: the connection's.
        :param cost: number of units that the request uses, at least 1. A cost above a limit's count
            fails with :class:`~turnstile.CostOverLimit`.
        :param tokens: estimated number of tokens, input and maximum output together. Under a limit
            on tokens, a request without an estimate fails with :class:`~turnstile.InvalidInput`.
            0 stands for a call that uses no tokens.
        :param input_tokens: estimated number of input tokens, for limits that count them.
        :param output_tokens: maximum number of output tokens, for limits that count them.
        :param request_id: id of the request. A retry with the same id is not charged again. If
            the first call still waits, the retry takes its place.
        :param defer_after: longest time to wait here, in seconds, 0 to 30 days; not together with
            ``max_wait``. If the wait is longer, the request fails with
            :class:`~turnstile.Deferred`, which has a ticket for its place in the queue.
        :param ticket: ticket of a deferred request for this connection, whose place this request
            takes. If it is damaged, for another connection or more than an hour overdue, the
            request fails with :class:`~turnstile.InvalidInput` for the field ``ticket``.
        :param scopes: scopes of this request, in any order. Those of the connection follow them,
            and there may be 4 in all.
        :param fairness_key: name of the tenant. Default: the connection's.
        :param fairness_weight: size of the tenant's turns, 1 to 1,000,000.
        :param label: text that operators see beside the waiting request, at most 256 bytes.
            Default: the connection's, or else that of the running job.
        """
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        create = partial(
            PendingAcquire.of,
            connection,
            timeout=timeout,
            max_wait=max_wait,
            niceness=niceness,
            cost=cost,
            tokens=tokens,
            input_tokens=input_tokens,
            output_tokens=output_tokens,
            request_id=request_id,
            defer_after=defer_after,
            ticket=ticket,
        )
        return self._acquire_permit(connection, create)

    def _acquire_permit(self, connection: Connection, create: partial[PendingAcquire]) -> Permit:
        if (job := current_job()) is not None:
            return Permit(job.acquire(create, self._acquire, _handle_of(self)), connection)
        return Permit(self._acquire(create()), connection)

    def try_acquire(
        self,
        connection: ConnectionLike,
        *,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> Permit | None:
        """Takes a slot if one is free now, or returns ``None``. Never waits in the queue.

        Raises :class:`~turnstile.Unavailable` if no node answers within 1 s, or at once if no node
        is reachable.
        """
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        create = partial(
            PendingAcquire.of,
            connection,
            is_try=True,
            niceness=niceness,
            cost=cost,
            tokens=tokens,
            input_tokens=input_tokens,
            output_tokens=output_tokens,
            request_id=request_id,
        )
        try:
            return self._acquire_permit(connection, create)
        except NotNow:
            return None

    def throttle(
        self,
        connection: ConnectionLike,
        fn: Callable[[], T],
        *,
        timeout: float | None = None,
        max_wait: float | None = None,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        defer_after: float | None = None,
        ticket: str | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> T:
        """Waits for a slot, calls ``fn`` once and returns its result. If ``fn`` raises, the slot
        stays used.

        If ``fn`` returns a generator, that runs to its first item in the slot. A coroutine or an
        asynchronous generator uses the slot if it starts in time, and otherwise waits for another.

        A hold ends when ``fn`` does. A thread can't be cancelled, so a long ``fn`` should check
        :func:`~turnstile.current_hold` for its loss.
        """
        _check.blocking_function("fn", fn)
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        options: dict[str, Any] = {
            "timeout": timeout,
            "max_wait": max_wait,
            "niceness": niceness,
            "cost": cost,
            "tokens": tokens,
            "input_tokens": input_tokens,
            "output_tokens": output_tokens,
            "defer_after": defer_after,
        }
        permit = self.acquire(connection, request_id=request_id, ticket=ticket, **options)
        with permit, calling(permit, fn):
            result = fn()
            if not _lazy.is_lazy(result):
                return result
            return self._start(result, permit, connection, **options)

    def throttle_with(
        self,
        connection: ConnectionLike,
        fn: Callable[[Permit], T],
        *,
        timeout: float | None = None,
        max_wait: float | None = None,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        defer_after: float | None = None,
        ticket: str | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> T:
        """Same as :meth:`throttle`, but ``fn`` gets the permit, with which it can
        :meth:`~turnstile.Permit.observe` its response and :meth:`~turnstile.Permit.reconcile` its
        tokens.
        """
        _check.blocking_function("fn", fn)
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        options: dict[str, Any] = {
            "timeout": timeout,
            "max_wait": max_wait,
            "niceness": niceness,
            "cost": cost,
            "tokens": tokens,
            "input_tokens": input_tokens,
            "output_tokens": output_tokens,
            "defer_after": defer_after,
        }
        permit = self.acquire(connection, request_id=request_id, ticket=ticket, **options)
        with permit, calling(permit, fn):
            result = fn(permit)
            if not _lazy.is_lazy(result):
                return result
            return self._start(result, permit, connection, **options)

    def try_throttle(
        self,
        connection: ConnectionLike,
        fn: Callable[[], T],
        *,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        on_unreachable: OnUnreachable = "closed",
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> T | None:
        """Calls ``fn`` and returns its result if a slot is free now, or returns ``None``.

        If ``fn`` itself can return ``None``, use :meth:`try_acquire` to tell the cases apart.
        """
        _check.blocking_function("fn", fn)
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        unthrottled = nullcontext() if fails_open(on_unreachable) else None
        options: dict[str, Any] = {
            "niceness": niceness,
            "cost": cost,
            "tokens": tokens,
            "input_tokens": input_tokens,
            "output_tokens": output_tokens,
        }
        permit: AbstractContextManager[object] | None
        try:
            permit = self.try_acquire(connection, **options)
        except Unavailable:
            permit = unthrottled
        if permit is None:
            return None
        with permit, calling(permit, fn):
            result = fn()
            if not _lazy.is_lazy(result) or not isinstance(permit, BasePermit):
                return result
            return self._start(result, permit, connection, **options)

    def _start(self, result: T, permit: BasePermit, connection: Connection, **options: Any) -> T:
        """Handles a lazy result. If it needs another slot, that has these options."""

        async def throttle(fn: Callable[[], Awaitable[U]]) -> U:
            if asyncio._get_running_loop() is None:
                # Another library runs the coroutine, such as trio.
                with self.acquire(connection, **options) as blocking, calling(blocking, result):
                    return await fn()
            async with self.aio.acquire(connection, **options) as own:
                with calling_async(own, result):
                    return await fn()

        return cast("T", _lazy.start(result, permit, throttle))


class AsyncThrottling(ABC):
    """The methods of clients for asyncio. Cancelling a task that waits for a slot costs no slot.

    The arguments and errors are the same as in :class:`BlockingThrottling`.
    """

    @abstractmethod
    async def _acquire(self, pending: PendingAcquire) -> Slot:
        """Same as in :class:`BlockingThrottling`."""

    async def _take_over(self, permit: bytes) -> Lease:
        """Same as in :class:`BlockingThrottling`."""
        raise NotImplementedError(f"{type(self).__name__} has no holds")

    async def take_over(self, permit: str) -> Hold:
        """Same as :meth:`BlockingThrottling.take_over`: ``async with await client.take_over(text)
        as hold:``.
        """
        return Hold(await self._take_over(from_text(permit)))

    @abstractmethod
    async def penalize(
        self,
        connection: ConnectionLike,
        seconds: float,
        *,
        scope: str | None = None,
        whole_connection: bool = False,
    ) -> None:
        """Same as :meth:`BlockingThrottling.penalize`."""

    def acquire(
        self,
        connection: ConnectionLike,
        *,
        timeout: float | None = None,
        max_wait: float | None = None,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        defer_after: float | None = None,
        ticket: str | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> Acquiring:
        """Waits for a slot: ``async with client.acquire(connection) as permit:``, or ``permit =
        await client.acquire(connection)``.
        """
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        create = partial(
            PendingAcquire.of,
            connection,
            timeout=timeout,
            max_wait=max_wait,
            niceness=niceness,
            cost=cost,
            tokens=tokens,
            input_tokens=input_tokens,
            output_tokens=output_tokens,
            request_id=request_id,
            defer_after=defer_after,
            ticket=ticket,
        )
        return Acquiring(self._acquire_permit(connection, create))

    async def _acquire_permit(
        self, connection: Connection, create: partial[PendingAcquire]
    ) -> AsyncPermit:
        if (job := current_job()) is not None:
            slot = await job.acquire_async(create, self._acquire, _handle_of(self))
            return AsyncPermit(slot, connection)
        pending = create()
        # Its arguments would be a tenth of the memory of a waiting call.
        del create
        return AsyncPermit(await self._acquire(pending), connection)

    async def try_acquire(
        self,
        connection: ConnectionLike,
        *,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> AsyncPermit | None:
        """Same as :meth:`BlockingThrottling.try_acquire`."""
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        create = partial(
            PendingAcquire.of,
            connection,
            is_try=True,
            niceness=niceness,
            cost=cost,
            tokens=tokens,
            input_tokens=input_tokens,
            output_tokens=output_tokens,
            request_id=request_id,
        )
        try:
            return await self._acquire_permit(connection, create)
        except NotNow:
            return None

    async def throttle(
        self,
        connection: ConnectionLike,
        fn: Callable[[], Awaitable[T]],
        *,
        timeout: float | None = None,
        max_wait: float | None = None,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        defer_after: float | None = None,
        ticket: str | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> T:
        """Waits for a slot, awaits ``fn()`` once and returns its result. If it raises, the slot
        stays used.

        If the result is a generator of either kind, that runs to its first item in the slot.

        A hold ends when the call does. If it is lost, the call is cancelled, and
        :class:`~turnstile.HoldLost` is raised.
        """
        _check.function("fn", fn)
        async with self.acquire(
            scoped(connection, scopes, fairness_key, fairness_weight, label),
            timeout=timeout,
            max_wait=max_wait,
            niceness=niceness,
            cost=cost,
            tokens=tokens,
            input_tokens=input_tokens,
            output_tokens=output_tokens,
            request_id=request_id,
            defer_after=defer_after,
            ticket=ticket,
        ) as permit:
            with calling_async(permit, fn):
                return await _await_result(fn(), permit)

    async def throttle_with(
        self,
        connection: ConnectionLike,
        fn: Callable[[AsyncPermit], Awaitable[T]],
        *,
        timeout: float | None = None,
        max_wait: float | None = None,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        request_id: RequestId | None = None,
        defer_after: float | None = None,
        ticket: str | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> T:
        """Same as :meth:`throttle`, but ``fn`` gets the permit, with which it can
        :meth:`~turnstile.AsyncPermit.observe` its response and
        :meth:`~turnstile.AsyncPermit.reconcile` its tokens.
        """
        _check.function("fn", fn)
        async with self.acquire(
            scoped(connection, scopes, fairness_key, fairness_weight, label),
            timeout=timeout,
            max_wait=max_wait,
            niceness=niceness,
            cost=cost,
            tokens=tokens,
            input_tokens=input_tokens,
            output_tokens=output_tokens,
            request_id=request_id,
            defer_after=defer_after,
            ticket=ticket,
        ) as permit:
            with calling_async(permit, fn):
                return await _await_result(fn(permit), permit)

    async def try_throttle(
        self,
        connection: ConnectionLike,
        fn: Callable[[], Awaitable[T]],
        *,
        niceness: int | None = None,
        cost: int = 1,
        tokens: int | None = None,
        input_tokens: int | None = None,
        output_tokens: int | None = None,
        on_unreachable: OnUnreachable = "closed",
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
    ) -> T | None:
        """Awaits ``fn()`` and returns its result if a slot is free now, or returns ``None``."""
        _check.function("fn", fn)
        connection = scoped(connection, scopes, fairness_key, fairness_weight, label)
        unthrottled = nullcontext() if fails_open(on_unreachable) else None
        options: dict[str, Any] = {
            "niceness": niceness,
            "cost": cost,
            "tokens": tokens,
            "input_tokens": input_tokens,
            "output_tokens": output_tokens,
        }
        permit: AbstractAsyncContextManager[object] | None
        try:
            permit = await self.try_acquire(connection, **options)
        except Unavailable:
            permit = unthrottled
        if permit is None:
            return None
        async with permit:
            with calling_async(permit, fn):
                return await _await_result(fn(), permit)


def _handle_of(client: BlockingThrottling | AsyncThrottling) -> SessionHandle | None:
    """The sessions of a client. A fake has none."""
    return getattr(client, "_handle", None)


async def _await_result(returned: Awaitable[T] | T, permit: object) -> T:
    # A function that is not async has already made its call, so its result is returned.
    result: T = await returned if isinstance(returned, Awaitable) else returned
    if type(result) in _lazy.LAZY_TYPES and isinstance(permit, BasePermit):
        result = await _lazy.start_async(result, permit)
    return result


class Acquiring(Coroutine[Any, Any, AsyncPermit]):
    """The result of :meth:`AsyncThrottling.acquire`: await it, enter it with ``async with``, or
    make it a task. It can be used once.

    It is a coroutine, because ``asyncio.create_task`` accepts nothing else.
    """

    def __init__(self, acquiring: Coroutine[Any, Any, AsyncPermit]) -> None:
        self._acquiring = acquiring
        self._permit: AsyncPermit | None = None

    def __await__(self) -> Generator[Any, Any, AsyncPermit]:
        return self._acquiring.__await__()

    def send(self, value: Any) -> Any:
        """Resumes the coroutine. Called by event loops."""
        return self._acquiring.send(value)

    def throw(self, *error: Any) -> Any:
        """Resumes the coroutine with an error. Called by event loops, such as to cancel a task."""
        return self._acquiring.throw(*error)

    def close(self) -> None:
        """Closes the coroutine."""
        self._acquiring.close()

    async def __aenter__(self) -> AsyncPermit:
        self._permit = await self._acquiring
        return await self._permit.__aenter__()

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if self._permit is not None:
            await self._permit.__aexit__(kind, error, trace)


def fails_open(on_unreachable: str) -> bool:
    """Whether a function is called without a slot if no node answers."""
    return _check.one_of("on_unreachable", on_unreachable, ("closed", "open")) == "open"
