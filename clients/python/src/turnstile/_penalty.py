"""Pauses a connection or one of its scopes after its platform has refused a request."""

from __future__ import annotations

from dataclasses import dataclass
from urllib.parse import quote

from . import _check
from ._base import time
from ._wire.faults import NodeFaults
from ._wire.grpc import NodeFailed
from ._wire.json_call import call_json, to_fault
from .connection import Connection
from .credentials import Credentials
from .errors import InvalidInput, Refused, Unavailable

_TRY_FOR_SECONDS = 5.0
_RETRY_DELAY_SECONDS = 0.1


@dataclass(frozen=True, slots=True)
class Penalty:
    """The checked arguments of ``penalize``."""

    connection: Connection
    scope: str | None
    """``None`` stands for the whole connection."""
    seconds: float

    @classmethod
    def of(
        cls, connection: Connection, seconds: float, scope: str | None, whole_connection: bool
    ) -> Penalty:
        """Raises :class:`~turnstile.InvalidInput` that names the argument."""
        seconds = _check.seconds("seconds", seconds, 0, _check.MAX_PAUSE_SECONDS)
        if _check.boolean("whole_connection", whole_connection):
            if scope is not None:
                rule = "is set together with whole_connection: set one of them"
                raise InvalidInput("scope", rule)
        elif scope is not None:
            _check.name("scope", scope)
        elif connection.scopes:
            scope = connection.scopes[0].name
        return cls(connection, scope, seconds)


def penalize(nodes: tuple[str, ...], credentials: Credentials, penalty: Penalty) -> None:
    """Sends a pause. Tries one node after the other for some seconds.

    Raises :class:`~turnstile.Unavailable` if none answers, and :class:`~turnstile.Refused` if this
    client may not do it or the answers break the protocol.
    """
    connection = penalty.connection
    body: dict[str, object] = {"seconds": penalty.seconds}
    if penalty.scope is not None:
        body["scope"] = penalty.scope
    name = "/".join(quote(part, safe="") for part in (connection.platform, connection.connection))
    ends_at = time.monotonic() + _TRY_FOR_SECONDS
    faults = NodeFaults()
    while True:
        for node in nodes:
            try:
                path = f"/v1/connections/{name}/penalize"
                status, answer = call_json(node, credentials, "POST", path, body)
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
