"""Transports for ``httpx``, and for the clients of platforms that use it, such as OpenAI's.

>>> import httpx
>>> from turnstile import Turnstile
>>> github = {"platform": "github", "connection": "acme",
...           "rateLimit": {"requestCount": 5000, "windowSeconds": 3600}}
>>> http = httpx.Client(transport=ThrottlingTransport(Turnstile(), github))
"""

from __future__ import annotations

import httpx

from ..errors import TurnstileError
from ..permit import report_start
from ..throttling import AsyncThrottling, BlockingThrottling
from ._refusal import ConnectionOf, connection_for, log_failure, pause_after, penalize_after


class ThrottlingTransport(httpx.BaseTransport):
    """Sends each request of an ``httpx.Client`` when its connection has room.

    ``connection_of`` is the connection, or a function that returns that of a request, or ``None``
    to send it at once. ``transport`` sends the requests; by default, a new ``httpx.HTTPTransport``.
    """

    def __init__(
        self,
        client: BlockingThrottling,
        connection_of: ConnectionOf[httpx.Request],
        transport: httpx.BaseTransport | None = None,
    ) -> None:
        self._client = client
        self._connection_of = connection_of
        self._transport = transport or httpx.HTTPTransport()

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        """Waits for a slot, and sends the request."""
        connection = connection_for(self._connection_of, request)
        if connection is None:
            return self._transport.handle_request(request)
        with self._client.acquire(connection) as permit:
            report_start(permit)
            response = self._transport.handle_request(request)
        penalize_after(self._client, connection, response.status_code, response.headers)
        return response

    def close(self) -> None:
        """Closes the transport. The client stays open."""
        self._transport.close()


class AsyncThrottlingTransport(httpx.AsyncBaseTransport):
    """Same as :class:`ThrottlingTransport`, for an ``httpx.AsyncClient``."""

    def __init__(
        self,
        client: AsyncThrottling,
        connection_of: ConnectionOf[httpx.Request],
        transport: httpx.AsyncBaseTransport | None = None,
    ) -> None:
        self._client = client
        self._connection_of = connection_of
        self._transport = transport or httpx.AsyncHTTPTransport()

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Waits for a slot, and sends the request."""
        connection = connection_for(self._connection_of, request)
        if connection is None:
            return await self._transport.handle_async_request(request)
        async with self._client.acquire(connection) as permit:
            report_start(permit)
            response = await self._transport.handle_async_request(request)
        pause = pause_after(response.status_code, response.headers)
        if pause > 0:
            try:
                await self._client.penalize(connection, pause)
            except TurnstileError as error:
                log_failure(error)
        return response

    async def aclose(self) -> None:
        """Closes the transport. The client stays open."""
        await self._transport.aclose()
