"""The client for asyncio."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from types import TracebackType

from ._base.log import Logger
from ._base.loop_inbox import completion
from ._check import NANOS
from ._holds.lease import Lease
from ._holds.nesting import InnerCall
from ._ids import IdOptions
from ._jobs.job import scoped
from ._penalty import Penalty
from ._process import DEFAULT_MAX_WAITING, SessionHandle
from ._sessions import late_loops
from ._sessions.slot import SessionSlot
from ._sessions.tracing import begin_wait, ends_wait
from ._started.process_end import announce_stop
from ._wire.pending import PendingAcquire
from .connection import ConnectionLike
from .credentials import Credentials
from .permit import Slot
from .throttling import AsyncThrottling


class AsyncTurnstile(AsyncThrottling):
    """Client of Turnstile's nodes for asyncio. Same as :class:`~turnstile.Turnstile` otherwise.

    Several event loops can use one client. It uses the same session as all other clients of the
    process with the same nodes.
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
    def sharing(cls, handle: SessionHandle) -> AsyncTurnstile:
        """Creates a client that is closed together with another client."""
        client = cls.__new__(cls)
        client._handle = handle
        return client

    @property
    def nodes(self) -> tuple[str, ...]:
        """The addresses of the nodes."""
        return self._handle.nodes

    def announce_stop(self) -> None:
        """See :meth:`Turnstile.announce_stop`."""
        announce_stop()

    async def close(self) -> None:
        """Closes the client. Its pending requests fail with :class:`~turnstile.Closed`, unless
        another client of the process uses the same nodes. Holds that have not ended are then lost.
        """
        await asyncio.to_thread(self._handle.close)

    async def __aenter__(self) -> AsyncTurnstile:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        await self.close()

    async def penalize(
        self,
        connection: ConnectionLike,
        seconds: float,
        *,
        scope: str | None = None,
        whole_connection: bool = False,
    ) -> None:
        """See :meth:`AsyncThrottling.penalize`."""
        penalty = Penalty.of(scoped(connection), seconds, scope, whole_connection)
        await asyncio.to_thread(self._handle.penalize, penalty)

    async def _take_over(self, permit: bytes) -> Lease:
        session = self._handle.sessions.first
        return session.keep_hold(permit, await asyncio.wrap_future(session.take_over(permit)))

    async def _acquire(self, pending: PendingAcquire) -> Slot:
        sessions, ids = self._handle.sessions, self._handle.ids
        pending.supersedes = ids.supersede
        late_loops.begin(pending, asyncio.get_running_loop())
        first = sessions.first
        inner = InnerCall.of(pending, first.cluster, blocks=False)
        pending.is_inner = inner is not None and bool(inner.outers)
        session = first if pending.is_inner else sessions.session_for(pending)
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
            await completion(pending.answer)
            held = pending.answer.result()
            sessions.learn(pending.connection, held.grant)
            # The grant may have become too old on its way from the session's thread to this task.
            while not (late_loops.claim(pending, held) and ends_wait(held.grant, span)):
                session.reacquire(pending, held)
                await completion(pending.answer)
                held = pending.answer.result()
        except BaseException as error:
            # Also returns a slot that was granted just before the task was cancelled.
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
