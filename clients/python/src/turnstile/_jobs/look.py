"""Asks for the turn of a deferred job, without running its code and without taking a slot."""

from __future__ import annotations

import asyncio
import inspect
from contextlib import suppress

from .._wire.pending import PendingAcquire
from ..errors import Deferred, TurnstileError
from ..v1 import throttle_pb2 as v1
from .lanes import COST_FIELDS, Cost
from .room import Probe


def look(probe: Probe, cost: Cost, ticket: str | None) -> Deferred | None:
    """Returns a new deferral of the job, or ``None`` if only its code can find out."""
    if inspect.iscoroutinefunction(probe.acquire):
        with suppress(RuntimeError):
            # A blocking call inside an event loop cannot start another loop.
            asyncio.get_running_loop()
            return None
        return asyncio.run(look_async(probe, cost, ticket))
    try:
        # A node of a former release grants the request if there is room.
        probe.acquire(_request(probe, cost, ticket)).give_back()
    except TurnstileError as error:
        return error if isinstance(error, Deferred) else None
    return None


async def look_async(probe: Probe, cost: Cost, ticket: str | None) -> Deferred | None:
    """Same as :func:`look`, for asyncio."""
    if not inspect.iscoroutinefunction(probe.acquire):
        return await asyncio.to_thread(look, probe, cost, ticket)
    try:
        (await probe.acquire(_request(probe, cost, ticket))).give_back()
    except TurnstileError as error:
        return error if isinstance(error, Deferred) else None
    return None


def _request(probe: Probe, cost: Cost, ticket: str | None) -> PendingAcquire:
    niceness = probe.lane.niceness
    pending = PendingAcquire.of(probe.connection, niceness=niceness, ticket=ticket, defer_after=0)
    pending.message.job_call = v1.JOB_CALL_LOOK
    for name, amount in zip(COST_FIELDS, cost, strict=False):
        if amount is not None:
            setattr(pending.message, name, amount)
    return pending
