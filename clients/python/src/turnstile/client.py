"""The client for threads."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import asdict
from types import TracebackType
from typing import Any

from . import _check
from ._base.log import ClientLog, Logger
from ._base.spelling import path, variable
from ._check import NANOS
from ._default_handle import add_embedded
from ._embedded_node import NO_PEERS, EmbeddedNode
from ._holds.lease import Lease
from ._holds.nesting import InnerCall
from ._ids import IdOptions
from ._jobs.job import scoped
from ._penalty import Penalty
from ._process import DEFAULT_MAX_WAITING, SessionHandle
from ._sessions.interrupt import joined_thread
from ._sessions.slot import SessionSlot
from ._sessions.tracing import begin_wait, ends_wait
from ._started.nodes import LOCAL
from ._started.process_end import announce_stop
from ._wire.pending import PendingAcquire
from .aio import AsyncTurnstile
from .connection import ConnectionLike
from .credentials import Credentials
from .permit import Slot
from .throttling import BlockingThrottling


class Turnstile(BlockingThrottling):
    """Client of Turnstile's nodes, which share rate limits between all workers that use them.

    ``nodes`` is a list of addresses, ``HOST:PORT``, or ``https://HOST:PORT`` with TLS. The default
    is the environment variable ``TURNSTILE_NODES``, separated by commas, or ``127.0.0.1:7878``.
    ``local`` stands for the node of :meth:`local`. The client starts with a random node, and goes
    to the next one when a node fails. ``credentials`` are for nodes that serve only known callers;
    the default is :meth:`Credentials.from_environment()
    <turnstile.Credentials.from_environment>`. ``logger`` gets reports of long waits, failovers and
    a lost cluster; the default is ``logging.getLogger("turnstile")``.

    With ``supersede=False``, a call raises :class:`~turnstile.RequestIdReused` while another call
    of the process waits with its request id, or holds a permit with it. With ``uuid_ids=True``,
    ``Permit.request_id`` is a ``uuid.UUID``, unless the caller has passed another text.

    Up to ``max_waiting`` calls of the client can wait together, and a further one raises
    :class:`~turnstile.BoundReached`. Calls that do not fit into the session with a node wait in
    this process, by niceness and arrival.

    The client connects at its first call. All clients of one process with the same nodes and logger
    share one session, which ends when the last of them is closed. A forked process starts its own
    session. A busy process also connects to the other nodes, and sends each request to the node
    that owns its connection.
    """

    def __init__(
        self,
        nodes: Sequence[str] | None = None,
        credentials: Credentials | None = None,
        *,
        logger: Logger | None = None,
        supersede: bool = True,
        uuid_ids: bool = False,
        max_waiting: int = DEFAULT_MAX_WAITING,
    ) -> None:
        ids = IdOptions(supersede, uuid_ids)
        self._handle = SessionHandle(nodes, credentials, logger, ids=ids, max_waiting=max_waiting)

    @classmethod
    def local(
        cls,
        data: str | os.PathLike[str] | None = None,
        *,
        logger: Logger | None = None,
        supersede: bool = True,
        uuid_ids: bool = False,
        max_waiting: int = DEFAULT_MAX_WAITING,
    ) -> Turnstile:
        """Creates a client of the node that all programs of this user share on this machine. The
        first program starts it. It ends when no program has used it for 10 minutes, and no call
        counts against a limit any more.

        Its log is in the home directory. ``data`` is another directory, with a node of its own.

        Raises ``FileNotFoundError`` if the ``turnstile`` program is missing.
        """
        nodes = [LOCAL if data is None else f"{LOCAL}:{os.path.abspath(path(data))}"]
        # The constructor of a subclass may take none of these options.
        options: dict[str, Any] = {} if logger is None else {"logger": logger}
        if (ids := IdOptions(supersede, uuid_ids)) != IdOptions():
            options |= asdict(ids)
        if max_waiting != DEFAULT_MAX_WAITING:
            options["max_waiting"] = max_waiting
        return cls(nodes, **options)

    @classmethod
    def embedded(
        cls,
        peers: str | Sequence[str] | None = None,
        *,
        logger: Logger | None = None,
        supersede: bool = True,
        uuid_ids: bool = False,
        max_waiting: int = DEFAULT_MAX_WAITING,
        wait: bool = True,
        **settings: object,
    ) -> Turnstile:
        """Starts a node that belongs to this process, and creates its client.

        The node joins the cluster of ``peers``, such as ``"dns:workers:7978"`` or
        ``"kubernetes:turnstile-peers"``. ``settings`` are those of ``turnstile node``, such as
        ``expect=3``. Others come from the environment, such as ``TURNSTILE_TLS_CERT``. The port for
        peers is 7978. When the client is closed or the process ends, the node hands over its
        connections. The process waits for that, also if it gets SIGTERM and has no handler.

        Unless ``data`` or ``memory`` is set, the log is in memory with peers, and otherwise in the
        home directory, for one program at a time. Without peers, the logger gets a warning that
        other workers do not share the limits.

        Until then, :func:`~turnstile.throttle` and :func:`~turnstile.default_client` use this node,
        also in forked processes, unless ``TURNSTILE_NODES`` is set.

        Blocks until the node has joined its cluster. If that takes more than a few seconds, the
        logger gets a warning with the node's reason. With ``wait=False``, it returns as soon as the
        node has accepted its settings, and calls wait for the cluster instead.

        Raises ``FileNotFoundError`` if the ``turnstile`` program is missing, and
        :class:`~turnstile.Unavailable` if the node does not start.
        """
        ids = IdOptions(supersede, uuid_ids)
        _check.integer("max_waiting", max_waiting, 1)
        if peers is not None:
            settings["peers"] = peers

        def is_set(name: str) -> bool:
            return name in settings or variable(f"TURNSTILE_{name.upper()}") is not None

        is_alone = not any(map(is_set, ("peers", "peer_listen", "config")))
        has_default_data = is_alone and not (is_set("data") or is_set("memory"))
        if not (is_set("data") or is_alone):
            settings["memory"] = True
        if not is_set("listen"):
            settings["listen"] = "127.0.0.1:0"
        if is_set("peers") and not is_set("peer_listen"):
            settings["peer_listen"] = "0.0.0.0:7978"
        log = ClientLog(logger)
        node = EmbeddedNode(settings, log, waits=wait, has_default_data=has_default_data)
        try:
            node.address()
        except BaseException:
            node.stop()
            raise
        if is_alone:
            log.warn("no peers", NO_PEERS)
        handle = SessionHandle(
            [node.name], node.credentials, logger, own_node=node, ids=ids, max_waiting=max_waiting
        )
        add_embedded(handle)
        return cls._with_handle(handle)

    @classmethod
    def _with_handle(cls, handle: SessionHandle) -> Turnstile:
        client = cls.__new__(cls)
        client._handle = handle
        return client

    @property
    def nodes(self) -> tuple[str, ...]:
        """The addresses of the nodes."""
        return self._handle.nodes

    @property
    def aio(self) -> AsyncTurnstile:
        """This client for asyncio. Closing either of them closes both."""
        return AsyncTurnstile.sharing(self._handle)

    def announce_stop(self) -> None:
        """Notifies the embedded nodes of this process that it is stopping. They give their votes to
        other nodes, and serve until the process ends. Without such a node, nothing happens.

        Call it in a handler of SIGTERM that you install with ``signal.signal``, if the process goes
        on working after the signal. It never blocks or raises, and cannot be undone.
        """
        announce_stop()

    def close(self) -> None:
        """Closes the client. Its pending requests fail with :class:`~turnstile.Closed`, unless
        another client of the process uses the same nodes. Holds that have not ended are then lost.
        """
        self._handle.close()

    def __enter__(self) -> Turnstile:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def penalize(
        self,
        connection: ConnectionLike,
        seconds: float,
        *,
        scope: str | None = None,
        whole_connection: bool = False,
    ) -> None:
        """See :meth:`BlockingThrottling.penalize`."""
        self._handle.penalize(Penalty.of(scoped(connection), seconds, scope, whole_connection))

    def _take_over(self, permit: bytes) -> Lease:
        session = self._handle.sessions.first
        session.check_may_wait()
        return session.keep_hold(permit, session.take_over(permit).result())

    def _acquire(self, pending: PendingAcquire) -> Slot:
        sessions, ids = self._handle.sessions, self._handle.ids
        pending.supersedes, pending.will_claim = ids.supersede, True
        first = sessions.first
        inner = InnerCall.of(pending, first.cluster, blocks=True)
        pending.is_inner = inner is not None and bool(inner.outers)
        session = first if pending.is_inner else sessions.session_for(pending)
        session.check_may_wait()
        pending.joined_thread = joined_thread()
        span = begin_wait(pending)
        try:
            self._handle.add_waiting(pending)
            if inner is not None:
                first.watch(inner)
            session.acquire(pending)
            if pending.on_asked is not None:
                pending.on_asked()
            if span is not None:
                first.explain(span)
            held = pending.answer.result()
            sessions.learn(pending.connection, held.grant)
            # The grant may have become too old on its way from the session's thread to this one.
            while not (held.claim() and ends_wait(held.grant, span)):
                session.reacquire(pending, held)
                held = pending.answer.result()
        except BaseException as error:
            # Also when a signal handler interrupts the wait.
            session.cancel(pending)
            if span is not None:
                span.end(error)
            raise
        finally:
            self._handle.remove_waiting(pending)
            if inner is not None:
                first.unwatch(inner)
        waited = pending.waited_nanos() / NANOS
        return SessionSlot(session, held, waited, sessions.first, has_uuid_id=ids.uuid_ids)
