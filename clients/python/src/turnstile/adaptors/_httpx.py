"""The transports for ``httpx`` and ``httpx2``, which have one interface but no class in common."""

from __future__ import annotations

import re
from functools import partial
from typing import Any, Generic, TypeVar, cast

from ..throttling import AsyncThrottling, BlockingThrottling
from ._call import (
    DEFAULT_MAX_PAUSE,
    AsyncCall,
    Call,
    ConnectionOf,
    Options,
    Outgoing,
    connection_for,
)
from ._httpx_body import AsyncBody, Body, as_stream
from ._httpx_proxies import Proxied
from ._refusal import may_refuse
from ._request_copy import detached
from ._signing import Signing, httpx_auth, may_sign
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
        timeout_ends_wait: bool = True,
        auth: object = None,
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
        :param timeout_ends_wait: whether a pool timeout that the program has set ends the wait,
            with ``PoolTimeout``.
        :param auth: as that of a client, but it applies after the wait, so that a token or a
            signature cannot expire in the queue.
        """
        self._auth = httpx_auth(self._library, auth)
        self._options = Options(max_wait, max_pause, tokens, timeout_ends_wait, auth is not None)
        self._client = client
        self._connection_of = connection_of
        super().__init__(transport, self._library.HTTPTransport, self._library.Client)

    def handle_request(self, request: Request) -> Response:
        """Waits for a slot, and sends the request."""
        _check_library(self._library, request)
        sender = _signing(self._sender(request), self._auth, request)
        connection = connection_for(self._connection_of, request)
        if connection is None:
            return cast("Response", sender.handle_request(request))
        call = Call(self._client, self._options, connection, _outgoing(self._library, request))
        with detached(request) as sent:
            call.wait()
            sent.extensions["trace"] = _Attempts(sent, call).trace
            try:
                response = sender.handle_request(sent)
            except BaseException as error:
                call.on_error(error)
                raise
        try:
            self._read(response, call)
        except BaseException:
            response.close()
            raise
        call.on_return()
        return cast("Response", response)

    def close(self) -> None:
        """Closes the transport. The client stays open."""
        self._transport.close()
        environment, self._environment = self._environment, None
        if environment:
            environment.close()

    def _read(self, response: Any, call: Call) -> None:
        status, headers = response.status_code, response.headers
        call.on_response(status, headers)
        is_suspect = may_refuse(status, headers)
        if response.is_closed:
            call.pause_if_refused(status, headers, _loaded(response, call))
            call.settle()
        elif is_suspect or call.meter is not None or call.has_hold:
            body_class = as_stream(Body, self._library.SyncByteStream)
            response.stream = body = body_class(self._library, response, call)
            if is_suspect:
                call.pause_if_refused(status, headers, body.read_ahead())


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
        timeout_ends_wait: bool = True,
        auth: object = None,
    ) -> None:
        """The arguments are the same as those of ``ThrottlingTransport``."""
        if isinstance(client, BlockingThrottling):
            raise TypeError("client would block the event loop: pass client.aio")
        self._auth = httpx_auth(self._library, auth)
        self._options = Options(max_wait, max_pause, tokens, timeout_ends_wait, auth is not None)
        self._client = client
        self._connection_of = connection_of
        super().__init__(transport, self._library.AsyncHTTPTransport, self._library.AsyncClient)

    async def handle_async_request(self, request: Request) -> Response:
        """Waits for a slot, and sends the request."""
        _check_library(self._library, request)
        sender = _signing(self._sender(request), self._auth, request)
        connection = connection_for(self._connection_of, request)
        if connection is None:
            return cast("Response", await sender.handle_async_request(request))
        call = AsyncCall(self._client, self._options, connection, _outgoing(self._library, request))
        with detached(request) as sent:
            await call.wait()
            sent.extensions["trace"] = _Attempts(sent, call).trace_async
            try:
                with call.cancel_on_loss():
                    response = await sender.handle_async_request(sent)
            except BaseException as error:
                call.on_error(error)
                await call.flush(error)
                raise
        try:
            await self._read(response, call)
        except BaseException:
            await response.aclose()
            raise
        call.on_return()
        return cast("Response", response)

    async def aclose(self) -> None:
        """Closes the transport. The client stays open."""
        await self._transport.aclose()
        environment, self._environment = self._environment, None
        if environment:
            await environment.aclose()

    async def _read(self, response: Any, call: AsyncCall) -> None:
        status, headers = response.status_code, response.headers
        call.on_response(status, headers)
        is_suspect = may_refuse(status, headers)
        if response.is_closed:
            await call.pause_if_refused(status, headers, _loaded(response, call))
            await call.settle()
        elif is_suspect or call.meter is not None or call.has_hold:
            body_class = as_stream(AsyncBody, self._library.AsyncByteStream)
            response.stream = body = body_class(self._library, response, call)
            if is_suspect:
                await call.pause_if_refused(status, headers, await body.read_ahead())


def _signing(sender: Any, auth: object, request: Any) -> Any:
    is_signed = auth is not None and may_sign(str(request.url), request.extensions)
    return Signing(sender, auth) if is_signed else sender


def _check_library(library: Any, request: object) -> None:
    """The client of the other library would send the request, and then fail without a message."""
    other = type(request).__module__.partition(".")[0]
    if other in ("httpx", "httpx2") and not isinstance(request, library.Request):
        raise TypeError(
            f"this transport is for {library.__name__}, but the client uses {other}: "
            f"import it from turnstile.adaptors.{other}"
        )


class _Attempts:
    """Takes another slot whenever the inner transport sends a request again.

    httpcore reports its steps to the ``trace`` extension. With HTTP/2, the step before sending
    cannot wait, because the stream already has its number.
    """

    def __init__(self, request: Any, call: Any) -> None:
        self._call = call
        self._callers_trace = request.extensions.get("trace")
        self._is_slot_spent = False
        accepted = request.headers.get("accept-encoding", "")
        if call.meter is not None and re.search("br|zstd", accepted):
            # The meter decompresses only what zlib can.
            request.headers["accept-encoding"] = "gzip"

    def trace(self, event: str, info: dict[str, Any]) -> None:
        if self._needs_slot(event, info):
            self._call.wait()
        if self._callers_trace is not None:
            self._callers_trace(event, info)

    async def trace_async(self, event: str, info: dict[str, Any]) -> None:
        if self._needs_slot(event, info):
            await self._call.wait()
        if self._callers_trace is not None:
            await self._callers_trace(event, info)

    def _needs_slot(self, event: str, info: dict[str, Any]) -> bool:
        if event == "connection.retry.started":
            # After the backoff, the slot is too old to keep the limit at the platform.
            self._is_slot_spent = True
        if event != "http11.send_request_headers.started" or info["request"].method == b"CONNECT":
            return False
        was_spent, self._is_slot_spent = self._is_slot_spent, True
        return was_spent


def _outgoing(library: Any, request: Any) -> Outgoing:
    try:
        body = request.content
    except library.RequestNotRead:
        # A redirected request has a stream, even if its body is in memory.
        body = request.read() if isinstance(request.stream, library.ByteStream) else None
    timeout = request.extensions.get("timeout", {}).get("pool")
    # A program that sets no timeout expects to wait for its turn. Comparing by identity tells the
    # library's default from the same number in a program.
    if timeout is library._config.DEFAULT_TIMEOUT_CONFIG.pool:
        timeout = None
    error = partial(library.PoolTimeout, request=request)
    return Outgoing(request.method, request.url.host, request.url.path, body, timeout, error)


def _loaded(response: Any, call: Call | AsyncCall) -> bytes:
    """Meters and returns a body that the inner transport has already read."""
    content: bytes = response.content
    if call.meter is not None:
        call.meter.push(content)
    return content
