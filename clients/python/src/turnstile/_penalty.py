"""Pauses a connection after its platform has refused a request."""

from __future__ import annotations

import time
from urllib.parse import quote

from . import _check
from ._faults import NodeFaults
from ._grpc import NodeFailed
from ._json_call import call_json, to_fault
from .connection import Connection
from .credentials import Credentials
from .errors import Refused, Unavailable

MAX_PAUSE_SECONDS = 7 * 24 * 3600

_TRY_FOR_SECONDS = 5.0
_RETRY_DELAY_SECONDS = 0.1


def penalize(
    nodes: tuple[str, ...], credentials: Credentials, connection: Connection, seconds: float
) -> None:
    """Pauses the connection. Tries one node after the other for some seconds.

    Raises :class:`~turnstile.Unavailable` if none answers, and :class:`~turnstile.Refused` if this
    client may not do it or the answers break the protocol.
    """
    seconds = _check.seconds("seconds", seconds, 0, MAX_PAUSE_SECONDS)
    name = "/".join(quote(part, safe="") for part in (connection.platform, connection.connection))
    ends_at = time.monotonic() + _TRY_FOR_SECONDS
    faults = NodeFaults()
    while True:
        for node in nodes:
            try:
                path = f"/v1/connections/{name}/penalize"
                status, answer = call_json(node, credentials, "POST", path, {"seconds": seconds})
            except NodeFailed as error:
                failure = error
            else:
                if status < 300:
                    return
                failure = to_fault(status, answer)
                if status < 500:
                    raise Refused(f"{node}: {failure}", failure.reason)
            faults.on_failure(node, failure)
        if time.monotonic() >= ends_at:
            raise faults.error() or Unavailable(
                f"no node has paused the connection: {node}: {failure}"
            )
        time.sleep(_RETRY_DELAY_SECONDS)
