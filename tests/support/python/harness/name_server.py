"""A name server (RFC 1035), for nodes that find their peers by DNS."""

from __future__ import annotations

import ipaddress
import socketserver
from collections.abc import Callable
from contextlib import AbstractContextManager

from .serving import serving

_HEADER_BYTES = 12
_TYPE_A_CLASS_IN = bytes([0, 1, 0, 1])
_AUTHORITATIVE_ANSWER = bytes([0x84, 0])
_NAME_OF_THE_QUESTION = bytes([0xC0, _HEADER_BYTES])


def name_server(
    addresses: Callable[[], list[str]], ttl: int, listen: tuple[str, int] = ("127.0.0.1", 0)
) -> AbstractContextManager[str]:
    """Gives every name these addresses during a ``with`` block, which gets the server's own."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            query, channel = self.request
            channel.sendto(_answer(query, addresses(), ttl), self.client_address)

    return serving(socketserver.UDPServer(listen, Handler))


def _answer(query: bytes, addresses: list[str], ttl: int) -> bytes:
    name, _, rest = query[_HEADER_BYTES:].partition(b"\0")
    kind = rest[:4]
    head = _NAME_OF_THE_QUESTION + kind + ttl.to_bytes(4, "big") + bytes([0, 4])
    records = [head + ipaddress.IPv4Address(address).packed for address in addresses]
    if kind != _TYPE_A_CLASS_IN:
        records = []
    counts = b"".join(count.to_bytes(2, "big") for count in (1, len(records), 0, 0))
    return b"".join([query[:2], _AUTHORITATIVE_ANSWER, counts, name, b"\0", kind, *records])
