"""Runs a server of the standard library in a thread."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from socketserver import TCPServer

_POLL_SECONDS = 0.01
"""A shutdown takes up to this long."""


@contextmanager
def serving(server: TCPServer) -> Iterator[str]:
    """Serves during a ``with`` block, which gets the address, and closes the server after it."""
    with server:
        threading.Thread(target=server.serve_forever, args=(_POLL_SECONDS,), daemon=True).start()
        try:
            host, port = server.socket.getsockname()
            yield f"{host}:{port}"
        finally:
            server.shutdown()
