"""Asks the owner of a connection when a job's turn is. Such a *look* takes no slot.

A function that waits is a generator of :class:`Pause`, so that threads and asyncio share it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Generator
from contextlib import suppress
from typing import Any, NamedTuple, TypeAlias, TypeVar

from .._base.answer import Answer
from .._base.loop_inbox import completion
from .._check import MAX_WAIT_SECONDS
from .._process import SessionHandle
from .._wire.pending import PendingAcquire
from ..connection import Connection
from ..errors import Deferred, InvalidInput, TurnstileError
from ..v1 import throttle_pb2 as v1

_TIMEOUT_SECONDS = 2.0
"""Without an answer in this time, a job goes on as if there were room."""

_T = TypeVar("_T")


class Pause(NamedTuple):
    """A wait for an answer, for at most some seconds."""

    answer: Answer[Any]
    seconds: float

    def wait(self) -> None:
        """Blocks the thread."""
        self.answer.wait(self.seconds)

    async def wait_async(self) -> None:
        """Same as :meth:`wait`, for asyncio."""
        await asyncio.wait([completion(self.answer)], timeout=self.seconds)


Steps: TypeAlias = Generator[Pause, None, _T]


class Turn(NamedTuple):
    """The answer to a look."""

    seconds: float
    """The estimated wait behind all calls and jobs ahead. It is 0 if the limits have room now."""
    ticket: str | None
    """Keeps the job's position for its next look."""
    has_left_line: bool = False
    """Whether the owner already counts the job as begun."""


def ask_turn(
    client: SessionHandle | None, connection: Connection, ticket: str | None
) -> Steps[Turn]:
    """Never raises: what is wrong with a connection or a cluster shows in the job's own calls."""
    answer = _send_look(client, connection, ticket, 0, _TIMEOUT_SECONDS)
    if answer is None:
        return Turn(0, ticket)
    yield Pause(answer, _TIMEOUT_SECONDS)
    error = answer.error()
    if isinstance(error, Deferred):
        return Turn(error.retry_after, error.ticket, has_left_line=error.retry_after == 0)
    if ticket is not None and is_bad_ticket(error):
        return (yield from ask_turn(client, connection, None))
    return Turn(0, ticket)


def leave_line(client: SessionHandle | None, connection: Connection, ticket: str | None) -> None:
    """Tells the owner that a job has begun. The owner would otherwise count the job twice, and take
    its calls for those of other jobs. The look has no timeout, which would shorten its patience.
    """
    _send_look(client, connection, ticket, MAX_WAIT_SECONDS, None)


def is_bad_ticket(error: BaseException | None) -> bool:
    """Whether a node has refused a ticket as damaged or overdue."""
    return isinstance(error, InvalidInput) and error.field == "ticket"


def _send_look(
    client: SessionHandle | None,
    connection: Connection,
    ticket: str | None,
    seconds: float,
    timeout: float | None,
) -> Answer[Any] | None:
    """The owner takes the job out of the line if its turn is at most ``seconds`` away."""
    if client is None:
        return None
    look = PendingAcquire.of(connection, ticket=ticket, defer_after=seconds, timeout=timeout)
    look.message.job_call = v1.JOB_CALL_LOOK
    with suppress(TurnstileError):
        client.sessions.session_for(look).acquire(look)
        return look.answer
    return None
