"""Tells nodes that answer with errors from a cluster that is unreachable.

A fault is an answer that waiting does not mend: an error of protocol, input or credentials. The
client leaves a faulty node like an unreachable one, because the others may be sound. If it comes
back to that node without having been served, and gets a fault again, the fault is confirmed, and
callers get it. No call runs unthrottled while a fault is known.

Must not: read a socket, or be used by two threads.
"""

from __future__ import annotations

import ssl

from .._base import time
from ..errors import Refused
from .grpc import NodeFailed, NodeFault

SETTLED_SECONDS = 5.0
"""After this time, a session shows that its node is sound, even if all its requests still wait."""

_LOST_TLS = (ssl.SSLEOFError, ssl.SSLZeroReturnError, ssl.SSLSyscallError)


def to_failure(message: str, error: OSError) -> NodeFailed:
    """Converts the error of a socket. A certificate that either side refuses is a fault."""
    if isinstance(error, ssl.SSLError) and not isinstance(error, _LOST_TLS):
        return NodeFault(f"TLS has failed: {error}")
    return NodeFailed(message)


class NodeFaults:
    """The faults since a node has last served this client."""

    def __init__(self) -> None:
        self._faults: dict[str, NodeFault] = {}
        """By the address of the node."""
        self._accepted_at: float | None = None

    def on_accepted(self) -> None:
        """A node has accepted a session."""
        self._accepted_at = time.monotonic()

    def on_served(self) -> None:
        """A node has answered a request."""
        self._faults.clear()

    def on_failure(self, node: str, failure: NodeFailed) -> bool:
        """Records that the client leaves a node. Returns whether this confirms a fault."""
        fault = failure if isinstance(failure, NodeFault) else None
        if self._is_settled and not (fault and fault.is_certain):
            self._faults.clear()
        self._accepted_at = None
        is_confirmed = self._faults.pop(node, None) is not None and fault is not None
        if is_confirmed:
            # Each other node gets its turn before the next confirmation.
            self._faults.clear()
        if fault is not None:
            self._faults[node] = fault
        return is_confirmed

    def error(self) -> Refused | None:
        """A new error for the latest fault, or ``None`` if there is none."""
        if not self._faults or self._is_settled:
            return None
        node, fault = next(reversed(self._faults.items()))
        return Refused(f"{node}: {fault}", fault.reason)

    @property
    def _is_settled(self) -> bool:
        accepted_at = self._accepted_at
        return accepted_at is not None and time.monotonic() - accepted_at >= SETTLED_SECONDS
