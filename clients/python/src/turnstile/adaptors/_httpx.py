"""The transports for ``httpx`` and ``httpx2``, which have one interface but no class in common."""

from __future__ import annotations

from typing import Any, Generic, TypeVar, cast

from ..throttling import AsyncThrottling, BlockingThrottling
from ._call import DEFAULT_MAX_PAUSE, Options
from ._gate import AsyncGate, ConnectionOf, Gate
from ._httpx_proxies import Proxied
from ._httpx_sending import AsyncThrottled, Throttled
from ._tokens import Accounting

Request = TypeVar("Request")
Response = TypeVar("Response")
Inner = TypeVar("Inner")


class Transport(Proxied, Generic[Request, Response, Inner]):
    """A throttling transport for the ``Client`` of the library that a subclass names."""

    _library: Any

    def __init__(
        self,
        client: BlockingThrottling,
        connection_of: ConnectionOf[Request],
        transport: Inner | None = None,
        *,
        max_wait: float | None = None,
        max_pause: float = DEFAULT_MAX_PAUSE,
        tokens: Accounting | None = None,
    ) -> None:
        """``connection_of`` is the connection, or a function that returns that of a request, or
        ``None`` to send it immediately.

        :param transport: sends the requests. Default: a new ``HTTPTransport``, or the proxy that
            the client or the environment names.
        :param max_wait: longest acceptable wait, in seconds. A request fails with
            :class:`~turnstile.NotNow` as soon as its wait is known to be longer.
        :param max_pause: longest pause that a refusal or a reading can impose, in seconds.
        :param tokens: how the platform counts tokens: ``"openai"``, ``"azure"`` or ``"usage"``.
            Default: the first two at the hosts of these platforms, and otherwise ``"usage"``.
        """
        self._gate = Gate(client, connection_of, Options(max_wait, max_pause, tokens))
        super().__init__(transport, self._library.HTTPTransport, self._library.Client)

    def handle_request(self, request: Request) -> Response:
        """Waits for a slot, and sends the request."""
        throttled = Throttled(self._library, self._gate, self._sender(request))
        return cast("Response", throttled.handle_request(request))

    def close(self) -> None:
        """Closes the transport. The client stays open."""
        self._transport.close()
        environment, self._environment = self._environment, None
        if environment:
            environment.close()


class AsyncTransport(Proxied, Generic[Request, Response, Inner]):
    """Same as :class:`Transport`, for an ``AsyncClient``."""

    _library: Any

    def __init__(
        self,
        client: AsyncThrottling,
        connection_of: ConnectionOf[Request],
        transport: Inner | None = None,
        *,
        max_wait: float | None = None,
        max_pause: float = DEFAULT_MAX_PAUSE,
        tokens: Accounting | None = None,
    ) -> None:
        """The arguments are the same as those of ``ThrottlingTransport``."""
        self._gate = AsyncGate(client, connection_of, Options(max_wait, max_pause, tokens))
        super().__init__(transport, self._library.AsyncHTTPTransport, self._library.AsyncClient)

    async def handle_async_request(self, request: Request) -> Response:
        """Waits for a slot, and sends the request."""
        throttled = AsyncThrottled(self._library, self._gate, self._sender(request))
        return cast("Response", await throttled.handle_async_request(request))

    async def aclose(self) -> None:
        """Closes the transport. The client stays open."""
        await self._transport.aclose()
        environment, self._environment = self._environment, None
        if environment:
            await environment.aclose()
