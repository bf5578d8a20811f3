"""The sessions of this process, by target. A forked child starts its own."""

from __future__ import annotations

import atexit
import logging
import sys
import threading
from collections.abc import Sequence
from concurrent.futures import wait
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TypeAlias

from . import _check
from ._base.locks import after_fork, new_lock
from ._base.log import ClientLog, Logger, check_logger
from ._base.spelling import DEFAULT_NODE, variable
from ._base.threads import start_detached
from ._holds.calls import FLUSH_SECONDS
from ._ids import IdOptions
from ._penalty import Penalty, penalize
from ._sessions.owners import OwnerSessions
from ._started.nodes import OwnNode, address_for_others, find_binary, is_started_here
from ._wire.link import split_address
from ._wire.pending import PendingAcquire
from .credentials import Credentials, check_credentials
from .errors import BoundReached, Closed, InvalidInput, WrongType

DEFAULT_MAX_WAITING = 1_000_000

_Target = tuple[tuple[str, ...], Credentials, int]
"""What a session connects to, how, and the ``id`` of its logger."""

Pickled: TypeAlias = "tuple[type[SessionHandle], tuple[object, ...]]"


@dataclass(slots=True)
class _SessionRegistry:
    """All open sessions. A forked child replaces the whole registry."""

    sessions: dict[_Target, tuple[OwnerSessions, int]] = field(default_factory=dict)
    """The sessions of each target, and the number of clients that use them."""
    has_finalizer: bool = False


_registry = _SessionRegistry()
_lock = new_lock()


class SessionHandle:
    """A client's reference to the sessions that all clients with the same target share.

    They start when a client first uses them, and end when the last handle is closed.
    """

    def __init__(
        self,
        nodes: Sequence[str] | None,
        credentials: Credentials | None = None,
        logger: Logger | None = None,
        own_node: OwnNode | None = None,
        ids: IdOptions | None = None,
        max_waiting: int = DEFAULT_MAX_WAITING,
    ) -> None:
        """``own_node`` is stopped when the handle is closed.

        Raises :class:`~turnstile.InvalidInput` if an address or a file is not valid.
        """
        checked = check_nodes(nodes)
        self.ids = ids or IdOptions()
        self._max_waiting = _check.integer("max_waiting", max_waiting, 1)
        self._waiting: set[PendingAcquire] = set()
        """The client's unanswered calls. Unlike a counter, a set needs no lock."""
        self._own_node = own_node
        self._logger = check_logger(logger)
        self._target = (checked, check_credentials(credentials, checked), id(self._logger))
        self._sessions: OwnerSessions | None = None
        self._registry: _SessionRegistry | None = None
        """The registry that counts this handle."""
        self._is_closed = False

    @property
    def nodes(self) -> tuple[str, ...]:
        """The addresses of the nodes."""
        return self._target[0]

    @property
    def is_closed(self) -> bool:
        """Whether :meth:`close` was called."""
        return self._is_closed

    @property
    def sessions(self) -> OwnerSessions:
        """The sessions.

        Raises :class:`Closed` after :meth:`close`, and :class:`~turnstile.Unavailable` if the
        process can't open another thread or socket.
        """
        sessions = self._sessions
        if sessions is not None and self._registry is _registry and not sessions.first.has_failed:
            return sessions
        with _lock():
            if self._is_closed:
                raise Closed("the client was closed")
            if self._sessions is None or self._registry is not _registry:
                _flush_at_end_of_worker()
                # The calls of a parent process do not wait in its forked child.
                self._waiting.clear()
                sessions, users = _registry.sessions.get(self._target, (None, 0))
                sessions = sessions or OwnerSessions(*self._target[:2], ClientLog(self._logger))
                _registry.sessions[self._target] = (sessions, users + 1)
                self._sessions, self._registry = sessions, _registry
            self._sessions.replace_failed()
            return self._sessions

    def add_waiting(self, pending: PendingAcquire) -> None:
        """Counts a call. Raises :class:`BoundReached` if ``max_waiting`` calls already wait."""
        if len(self._waiting) >= self._max_waiting:
            raise BoundReached(
                f"max_waiting is reached: {self._max_waiting} calls of this client already wait. "
                "Start fewer calls together, or raise the client's option max_waiting",
                "max_waiting",
                retry_after=1.0,
            )
        self._waiting.add(pending)

    def remove_waiting(self, pending: PendingAcquire) -> None:
        """Reverses :meth:`add_waiting`, if the call was counted."""
        self._waiting.discard(pending)

    def __reduce__(self) -> Pickled:
        # Unpickling in another process creates a handle to a session of that process.
        nodes, credentials, _ = self._target
        # A `logging.Logger` is pickled by its name. Other loggers may hold files or locks.
        logger = self._logger if isinstance(self._logger, logging.Logger) else None
        addresses = tuple(map(address_for_others, nodes))
        return SessionHandle, (addresses, credentials, logger, None, self.ids, self._max_waiting)

    def penalize(self, penalty: Penalty) -> None:
        """Pauses a connection or a scope: see :func:`~turnstile._penalty.penalize`."""
        penalize(*self._target[:2], penalty)

    def close(self) -> None:
        """Closes the handle. The last one closes the session."""
        self._close()
        if self._own_node is not None:
            self._own_node.stop()

    def _close(self) -> None:
        self._is_closed = True
        # A finalizer can close a client in the very thread that holds the lock.
        if _lock().locked():
            # No thread can start while the interpreter shuts down.
            with suppress(RuntimeError):
                closer = threading.Thread(target=self._release_sessions, daemon=True)
                start_detached(closer)
                closer.join(FLUSH_SECONDS)
                return
        self._release_sessions()

    def _release_sessions(self) -> None:
        with _lock():
            sessions, self._sessions = self._sessions, None
            # Before Python exits, `_close_all` has already removed all sessions.
            if (
                sessions is None
                or self._registry is not _registry
                or self._target not in _registry.sessions
            ):
                return
            sessions, users = _registry.sessions[self._target]
            if users > 1:
                _registry.sessions[self._target] = (sessions, users - 1)
                return
            del _registry.sessions[self._target]
        sessions.close()


def check_nodes(nodes: Sequence[str] | None) -> tuple[str, ...]:
    """The addresses, or those of the environment.

    Raises :class:`~turnstile.InvalidInput` if one is not valid, and ``FileNotFoundError`` if there
    is no program for a node that this package starts.
    """
    if nodes is None:
        addresses, field_name = variable("TURNSTILE_NODES") or DEFAULT_NODE, "TURNSTILE_NODES"
        nodes = [node.strip() for node in addresses.split(",") if node.strip()]
    else:
        field_name = "nodes"
    if isinstance(nodes, (str, bytes)) or not isinstance(nodes, Sequence):
        raise WrongType(field_name, f"is {_check.describe(nodes)}: must be a sequence of HOST:PORT")
    if not nodes:
        raise InvalidInput(field_name, "is empty: must have at least one HOST:PORT")
    for index, node in enumerate(nodes):
        if isinstance(node, str) and is_started_here(node):
            find_binary()
            continue
        try:
            split_address(_check.name(f"{field_name}[{index}]", node))
        except InvalidInput:
            raise
        except ValueError as error:
            raise InvalidInput(f"{field_name}[{index}]", str(error)) from error
    return tuple(nodes)


def flush_holds() -> None:
    """Waits briefly until the nodes have the ends of all holds. It is for processes that end with
    ``os._exit``, and so close no client.
    """
    with _lock():
        sessions = [session for session, _ in _registry.sessions.values()]
    wait([session.first.flush() for session in sessions], FLUSH_SECONDS)


def _flush_at_end_of_worker() -> None:
    """A forked process of ``multiprocessing`` runs its finalizers, but not those of ``atexit``."""
    util = sys.modules.get("multiprocessing.util")
    if util is not None and not _registry.has_finalizer:
        _registry.has_finalizer = True
        if sys.modules["multiprocessing"].parent_process() is not None:
            util.Finalize(None, flush_holds, exitpriority=0)


def _close_all() -> None:
    with _lock():
        sessions = [session for session, _ in _registry.sessions.values()]
        _registry.sessions.clear()
    for session in sessions:
        session.close(is_exiting=True)


def _after_fork_in_child() -> None:
    global _registry
    former, _registry = _registry, _SessionRegistry()
    for session, _ in former.sessions.values():
        session.abandon()


atexit.register(_close_all)
after_fork(_after_fork_in_child)
