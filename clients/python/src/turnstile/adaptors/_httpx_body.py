"""The body of an httpx response, which an adaptor reads without taking it from the caller."""

from __future__ import annotations

import functools
import zlib
from collections.abc import AsyncGenerator, AsyncIterator, Iterator
from typing import Any

from .._base import time
from ..errors import HoldLost
from ._call import AsyncCall, Call
from ._refusal import BODY_TIMEOUT_SECONDS, MAX_BODY_BYTES, bytes_ahead

_PIECE_BYTES = 64
"""Compressed data is decoded in small pieces, because a piece can expand a thousandfold."""


class _BaseBody:
    """Replaces the stream of a response. It yields the same bytes, and raises the same errors."""

    def __init__(self, library: Any, response: Any, call: Call | AsyncCall) -> None:
        self._library = library
        self._stream = response.stream
        self._meter = call.meter
        self._encoding = response.headers.get("content-encoding", "identity")
        # 47 selects gzip or zlib by the header of the data.
        self._inflater = None if self._encoding == "identity" else zlib.decompressobj(47)
        self._ahead = bytearray()
        self._enough = bytes_ahead(response.status_code)
        self._error: Exception | None = None
        self._reads_until = time.monotonic() + BODY_TIMEOUT_SECONDS

    def _is_enough(self, chunk: bytes) -> bool:
        """Keeps a chunk that was read ahead, and returns whether to stop."""
        self._ahead += chunk
        return len(self._ahead) >= self._enough or time.monotonic() >= self._reads_until

    def _decoded_ahead(self) -> bytes:
        raw, text = bytes(self._ahead[:MAX_BODY_BYTES]), bytearray()
        pieces = (raw[at : at + _PIECE_BYTES] for at in range(0, len(raw), _PIECE_BYTES))
        copy = self._library.Response(
            200, headers={"content-encoding": self._encoding}, content=pieces
        )
        try:
            for part in copy.iter_bytes():
                text += part
                if len(text) >= MAX_BODY_BYTES:
                    break
        except self._library.DecodingError:
            # A body that was cut off has given what it can.
            pass
        return bytes(text)

    def _metered(self, chunk: bytes) -> bytes:
        if self._meter is None:
            return chunk
        if self._inflater is None:
            self._meter.push(chunk)
            return chunk
        try:
            rest = chunk
            while part := self._inflater.decompress(rest, MAX_BODY_BYTES):
                self._meter.push(part)
                rest = self._inflater.unconsumed_tail
        except zlib.error:
            self._meter = None
        return chunk


class Body(_BaseBody):
    """The body of a response of a ``Client``. Closing it ends its call."""

    def __init__(self, library: Any, response: Any, call: Call) -> None:
        super().__init__(library, response, call)
        self._call = call
        self._chunks = _held(self._stream, call) if call.has_hold else iter(self._stream)

    def read_ahead(self) -> bytes:
        """Returns the decompressed beginning."""
        try:
            for chunk in self._chunks:
                if self._is_enough(chunk):
                    break
        except Exception as error:
            self._error = error
        return self._decoded_ahead()

    def __iter__(self) -> Iterator[bytes]:
        if self._ahead:
            yield self._metered(bytes(self._ahead))
        if self._error is not None:
            raise self._error
        for chunk in self._chunks:
            yield self._metered(chunk)

    def close(self) -> None:
        """Releases the network connection."""
        try:
            self._stream.close()
        finally:
            self._call.settle()


class AsyncBody(_BaseBody):
    """Same as :class:`Body`, for an ``AsyncClient``."""

    def __init__(self, library: Any, response: Any, call: AsyncCall) -> None:
        super().__init__(library, response, call)
        self._call = call
        self._chunks = _held_async(self._stream, call) if call.has_hold else aiter(self._stream)
        self._is_iterated = False

    async def read_ahead(self) -> bytes:
        """Same as :meth:`Body.read_ahead`."""
        try:
            async for chunk in self._chunks:
                if self._is_enough(chunk):
                    break
        except Exception as error:
            self._error = error
        return self._decoded_ahead()

    async def __aiter__(self) -> AsyncIterator[bytes]:
        self._is_iterated = True
        try:
            if self._ahead:
                yield self._metered(bytes(self._ahead))
            if self._error is not None:
                raise self._error
            async for chunk in self._chunks:
                yield self._metered(chunk)
        except Exception:
            # httpx closes a response at the end of its body, but not after an error.
            await self._call.flush()
            raise
        finally:
            await self._close_chunks()

    async def aclose(self) -> None:
        """Same as :meth:`Body.close`."""
        try:
            # A generator that another task iterates cannot be closed from here.
            if not self._is_iterated:
                await self._close_chunks()
            await self._stream.aclose()
        finally:
            await self._call.settle()

    async def _close_chunks(self) -> None:
        if isinstance(self._chunks, AsyncGenerator):
            await self._chunks.aclose()


def _held(stream: Any, call: Call) -> Iterator[bytes]:
    """The chunks of a stream while the call has its hold. Their end or failure ends the hold."""
    try:
        for chunk in stream:
            call.on_read()
            yield chunk
            call.check_hold()
    except HoldLost:
        stream.close()
        raise
    finally:
        call.end_hold()


async def _held_async(stream: Any, call: AsyncCall) -> AsyncIterator[bytes]:
    """Same as :func:`_held`, but the loss also ends the wait for a chunk."""
    chunks = aiter(stream)
    try:
        while True:
            with call.cancel_on_loss():
                chunk = await anext(chunks, None)
            if chunk is None:
                return
            call.on_read()
            yield chunk
    except HoldLost:
        await stream.aclose()
        raise
    finally:
        call.end_hold()
        if isinstance(chunks, AsyncGenerator):
            await chunks.aclose()


@functools.cache
def as_stream(body_class: type, stream_class: type) -> Any:
    """The class of a body that httpx or httpx2 accepts: each requires its own base class."""
    return type(body_class.__name__, (body_class, stream_class), {})
