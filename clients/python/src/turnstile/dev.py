"""A node for development. It keeps all data in memory, and ends with the program."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from ._started.nodes import OwnNode
from .client import Turnstile


@dataclass(frozen=True, slots=True)
class Node:
    """A running node."""

    address: str
    """The node's address, ``HOST:PORT``."""
    pid: int
    """The node's process id."""

    @property
    def nodes(self) -> list[str]:
        """The list of nodes for :class:`~turnstile.Turnstile`."""
        return [self.address]

    def client(self) -> Turnstile:
        """Creates a client of this node. The caller closes it."""
        return Turnstile(self.nodes)


@contextmanager
def node(*, binary: str | None = None, listen: str = "127.0.0.1:0") -> Iterator[Node]:
    """Runs ``turnstile node --memory`` during a ``with`` block.

    :param binary: the program to run. Default: the environment variable ``TURNSTILE_BIN``, the
        program of this package, or ``turnstile`` on the ``PATH``.
    :param listen: the address, ``HOST:PORT``. Port 0 picks a free port.

    Raises ``FileNotFoundError`` if the program does not exist, and :class:`~turnstile.Unavailable`
    if the node does not start.
    """
    # The caller's TURNSTILE_ variables must not change the node's settings.
    environment = {
        key: value for key, value in os.environ.items() if not key.startswith("TURNSTILE_")
    }
    flags = ["--memory", "--listen", listen, "--log", "error"]
    node = OwnNode(flags, environment, binary=binary)
    try:
        yield Node(node.address(), node.pid)
    finally:
        node.stop()
