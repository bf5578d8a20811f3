"""The sessions with one cluster: one with any node, and in a busy process one with each owner.

```text
acquire ─┬─ owner unknown ──► first session ───► a node ──► owner
         └─ owner known ────► its own session ────────────► owner
```

A grant that took a detour names the node that owns the connection. Any node serves any connection,
so the first session is used in every case of doubt.
"""

from __future__ import annotations

import math
import threading
from collections.abc import Sequence
from contextlib import suppress

from .._base import time
from .._base.log import ClientLog
from .._wire.messages import Grant
from .._wire.pending import PendingAcquire
from ..connection import Connection
from ..credentials import Credentials
from ..errors import Unavailable
from .session import Session

_DETOURS_OF_BUSY = 50
"""A process is busy if this many of its grants take a detour within a second."""

_MAX_OTHERS = 8
"""The most sessions besides the first one. Each has a thread."""

_MAX_OWNERS = 100_000
"""How many owners are remembered. If there are more, all are learned again."""

_IDLE_SECONDS = 10.0
"""After this time without requests, a session with an owner disconnects."""

_RECONNECT_SECONDS = 10.0
"""How often a session that had to leave its node tries to return there."""


class OwnerSessions:
    """Chooses the session for each acquire. All methods may be called from any thread."""

    def __init__(self, nodes: Sequence[str], credentials: Credentials, log: ClientLog) -> None:
        """Starts the first session.

        Raises :class:`Unavailable` if the process can't open another thread or socket.
        """
        self.first = _start_session(nodes, credentials, log)
        self._log = log
        self._credentials = credentials
        self._others: dict[str, Session] = {}
        """By the address that each is meant for. Replaced as a whole, so readers need no lock."""
        self._owners: dict[tuple[str, str], int] = {}
        self._detours = 0
        self._counted_since = self._connected_at = -math.inf
        self._is_closed = False
        self._lock = threading.RLock()
        """Keeps sessions from starting during :meth:`close`, which a signal handler may call."""

    def replace_failed(self) -> None:
        """Starts the first session again if an unexpected error has ended it.

        Raises :class:`Unavailable` like the constructor.
        """
        with self._lock:
            if self.first.has_failed:
                self.first = _start_session(self.first.nodes, self._credentials, self._log)

    def session_for(self, pending: PendingAcquire) -> Session:
        """The session with the owner of the connection, or else the first one."""
        # Two requests with the same id must meet in one session.
        if not self._others or pending.has_chosen_id:
            return self.first
        owner = self._owners.get(_key(pending.connection))
        if owner is not None and owner != self.first.node_id:
            for address, session in self._others.items():
                if session.node_id == owner and session.address == address:
                    return session
        return self.first

    def learn(self, connection: Connection, grant: Grant) -> None:
        """Remembers the owner that a grant names. If the process is busy, connects to all nodes."""
        if not grant.owner_node or len(self.first.nodes) == 1:
            return
        if len(self._owners) >= _MAX_OWNERS:
            self._owners.clear()
        self._owners[_key(connection)] = grant.owner_node
        now = time.monotonic()
        if now - self._counted_since > 1:
            self._counted_since, self._detours = now, 0
        self._detours += 1
        if self._detours >= _DETOURS_OF_BUSY and now - self._connected_at >= _RECONNECT_SECONDS:
            self._connected_at = now
            # Without another thread or socket, acquires keep their detour.
            with self._lock, suppress(Unavailable):
                self._connect_others()

    def close(self, *, is_exiting: bool = False) -> None:
        """Ends all sessions: see :meth:`Session.close`."""
        with self._lock:
            self._is_closed = True
        sessions = (self.first, *self._others.values())
        for session in sessions:
            session.close(is_exiting=is_exiting)
        for session in sessions:
            session.wait_closed()

    def abandon(self) -> None:
        """Releases all sockets in a forked child: see :meth:`Session.abandon`."""
        for session in (self.first, *self._others.values()):
            session.abandon()

    def _connect_others(self) -> None:
        for address in self.first.nodes:
            if self._is_closed or address == self.first.address:
                continue
            other = self._others.get(address)
            if other is not None and not other.has_failed:
                other.move_to(address)
            elif other is not None or len(self._others) < _MAX_OTHERS:
                session = _start_session(self.first.nodes, self._credentials, self._log, address)
                self._others = {**self._others, address: session}


def _key(connection: Connection) -> tuple[str, str]:
    return connection.platform, connection.connection


def _start_session(
    nodes: Sequence[str], credentials: Credentials, log: ClientLog, address: str | None = None
) -> Session:
    try:
        session = Session(nodes, credentials, log, math.inf if address is None else _IDLE_SECONDS)
    except OSError as error:
        raise Unavailable(f"can't start a session: {error}") from error
    if address is not None:
        session.move_to(address)
    try:
        session.start()
    except RuntimeError as error:
        # The process has reached its limit of threads, or is about to exit.
        session.abandon()
        raise Unavailable(f"can't start a session: {error}") from error
    return session
