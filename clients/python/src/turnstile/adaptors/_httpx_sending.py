"""One request of ``httpx`` or ``httpx2``, from its slot to its response."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from ._call import AsyncCall, Call, Outgoing
from ._gate import AsyncGate, Gate
from ._httpx_body import AsyncBody, Body, as_stream
from ._refusal import may_refuse
from ._request_copy import detached


@dataclass(frozen=True, slots=True)
class Throttled:
    """A transport behind a gate."""

    _library: Any
    _gate: Gate
    _transport: Any

    def handle_request(self, request: Any) -> Any:
        """Waits for a slot, and sends the request."""
        _check_library(self._library, request)
        connection = self._gate.connection_for(request)
        if connection is None:
            return self._transport.handle_request(request)
        described = outgoing(self._library, request)
        with detached(request) as sent:
            call = self._gate.enter(connection, described)
            sent.extensions["trace"] = _Attempts(sent, call).trace
            try:
                response = self._transport.handle_request(sent)
            except BaseException as error:
                call.on_error(error)
                raise
        try:
            self._read(response, call)
        except BaseException:
            response.close()
            raise
        call.on_return()
        return response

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


@dataclass(frozen=True, slots=True)
class AsyncThrottled:
    """Same as :class:`Throttled`, for asyncio."""

    _library: Any
    _gate: AsyncGate
    _transport: Any

    async def handle_async_request(self, request: Any) -> Any:
        """Waits for a slot, and sends the request."""
        _check_library(self._library, request)
        connection = self._gate.connection_for(request)
        if connection is None:
            return await self._transport.handle_async_request(request)
        described = outgoing(self._library, request)
        with detached(request) as sent:
            call = await self._gate.enter(connection, described)
            sent.extensions["trace"] = _Attempts(sent, call).trace_async
            try:
                with call.cancel_on_loss():
                    response = await self._transport.handle_async_request(sent)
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
        return response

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


def outgoing(library: Any, request: Any) -> Outgoing:
    """Describes a request."""
    try:
        body = request.content
    except library.RequestNotRead:
        # A redirected request has a stream, even if its body is in memory.
        body = request.read() if isinstance(request.stream, library.ByteStream) else None
    return Outgoing(request.method, request.url.host, request.url.path, body)


def _loaded(response: Any, call: Call | AsyncCall) -> bytes:
    """Meters and returns a body that the inner transport has already read."""
    content: bytes = response.content
    if call.meter is not None:
        call.meter.push(content)
    return content
