"""Waits until the end of a hold has left the process: see :mod:`.write_barriers`."""

from __future__ import annotations

from .._base.answer import Answer
from .._base.loop_inbox import completion
from .._base.threads import is_session_thread
from .calls import FLUSH_SECONDS
from .lease import Lease


def wait_written(lease: Lease | None) -> None:
    """Blocks until the end of a hold is written to the socket, for at most two seconds."""
    if (opened := _barrier(lease)) is not None:
        # A finalizer may call this while its thread has a lock that the session's thread needs.
        opened.wait(FLUSH_SECONDS)


async def written(lease: Lease | None, error: BaseException | None = None) -> None:
    """Same as :func:`wait_written`, for asyncio. ``error`` is the one that has ended the call."""
    # A coroutine that is being closed must not suspend again.
    if not isinstance(error, GeneratorExit) and (opened := _barrier(lease)) is not None:
        await completion(opened)


def _barrier(lease: Lease | None) -> Answer[None] | None:
    # The places of a lost hold are free or will be soon, and its holder must learn of it now.
    if lease is None or lease.barrier is None or lease.loss is not None or is_session_thread():
        return None
    return lease.barrier()
