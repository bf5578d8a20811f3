"""The frames of HTTP/2 that every call needs: DATA and WINDOW_UPDATE, by RFC 9113.

h2 creates many objects for each, which slows calls. It keeps all other frames, and the states of
streams. It must not see what is read here, because it would count those bytes in its own windows.
"""

from __future__ import annotations

import struct
from collections.abc import Iterator

DATA = 0
WINDOW_UPDATE = 8

INITIAL_WINDOW = 65_535
"""The window of a connection, which no setting changes."""

_CREDIT_BYTES = 16 * 1024
"""When the peer gets more room. h2 holds back up to half a window, too, so this must be less."""

# The length and the type share the first number.
_HEADER = struct.Struct(">IBI")
_INCREMENT = struct.Struct(">I")
_WITHOUT_RESERVED_BIT = 0x7FFF_FFFF

HEADER_BYTES = _HEADER.size


def take_frames(buffer: bytearray) -> Iterator[tuple[int, int, int, bytearray]]:
    """Removes all complete frames, and yields the type, the flags, the stream and all bytes."""
    while len(buffer) >= HEADER_BYTES:
        length_and_type, flags, stream = _HEADER.unpack_from(buffer)
        end = HEADER_BYTES + (length_and_type >> 8)
        if len(buffer) < end:
            return
        frame = buffer[:end]
        del buffer[:end]
        yield length_and_type & 0xFF, flags, stream & _WITHOUT_RESERVED_BIT, frame


def data_frame(stream: int, payload: bytearray) -> bytes:
    """A frame that does not end its stream."""
    return _HEADER.pack(len(payload) << 8 | DATA, 0, stream) + payload


def increment_of(frame: bytearray) -> int:
    """The room that a WINDOW_UPDATE gives.

    Raises ``ValueError`` if the frame is malformed.
    """
    increment = int.from_bytes(frame[HEADER_BYTES:], "big") & _WITHOUT_RESERVED_BIT
    if len(frame) != HEADER_BYTES + _INCREMENT.size or not increment:
        raise ValueError("a WINDOW_UPDATE must have four bytes, which are not 0")
    return increment


class Flow:
    """The bytes that have passed in a stream, or in the connection if ``stream`` is 0."""

    __slots__ = ("_received", "_stream", "sent")

    def __init__(self, stream: int) -> None:
        self._stream = stream
        self._received = 0
        self.sent = 0
        """How much of the peer's initial window is used. Its updates can make it negative."""

    def count_received(self, size: int) -> bytes:
        """Returns a WINDOW_UPDATE if one is due."""
        self._received += size
        if self._received < _CREDIT_BYTES:
            return b""
        increment, self._received = _INCREMENT.pack(self._received), 0
        return _HEADER.pack(len(increment) << 8 | WINDOW_UPDATE, 0, self._stream) + increment
