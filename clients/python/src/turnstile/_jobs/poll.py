"""Polls a node for a deferred job's turn, without running user code or taking a slot."""

from __future__ import annotations

import asyncio
import inspect
from contextlib import suppress
from typing import NamedTuple

from .._wire.pending import PendingAcquire
from ..errors import Deferred, TurnstileError
from ..v1 import throttle_pb2 as v1
from .handover import PollTarget
from .lanes import COST_FIELDS
from .worker_lanes import PollTemplate


class Poll(NamedTuple):
    """A request for a new estimate of one job's turn."""

    template: PollTemplate
    target: PollTarget
    ticket: str | None
    """The job's queue position. ``None`` if the job has not queued for the connection yet."""


def send_poll(poll: Poll) -> Deferred | None:
    """Returns a deferral with a new estimate, or ``None`` if the poll gave no estimate."""
    if inspect.iscoroutinefunction(poll.template.acquire):
        with suppress(RuntimeError):
            # A blocking call inside an event loop cannot start another loop.
            asyncio.get_running_loop()
            return None
        return asyncio.run(send_poll_async(poll))
    try:
        # A fake does not know polls, and grants the request if the limit has capacity.
        poll.template.acquire(_request(poll)).give_back()
    except TurnstileError as error:
        return error if isinstance(error, Deferred) else None
    return None


async def send_poll_async(poll: Poll) -> Deferred | None:
    """Same as :func:`send_poll`, for asyncio."""
    if not inspect.iscoroutinefunction(poll.template.acquire):
        return await asyncio.to_thread(send_poll, poll)
    try:
        (await poll.template.acquire(_request(poll))).give_back()
    except TurnstileError as error:
        return error if isinstance(error, Deferred) else None
    return None


def _request(poll: Poll) -> PendingAcquire:
    niceness = poll.template.lane.niceness
    pending = PendingAcquire.of(
        poll.template.connection, niceness=niceness, ticket=poll.ticket, defer_after=0
    )
    pending.message.job_call = v1.JOB_CALL_LOOK
    for name, amount in zip(COST_FIELDS, poll.target.cost, strict=False):
        if amount is not None:
            setattr(pending.message, name, amount)
    return pending
