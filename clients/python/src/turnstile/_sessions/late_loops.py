"""How late an event loop is for its grants while the session's thread runs on.

A request that is granted immediately never waits, so the node sees no gap between timestamps. The
lateness is then learnt from missed grants, and stated in the later requests of the same loop.
"""

from __future__ import annotations

from asyncio import AbstractEventLoop
from weakref import WeakKeyDictionary

from .._base import time
from .._wire.pending import HeldSlot, PendingAcquire

_PROMPT_PART = 16
"""A loop that claims a grant within this part of its lateness is no longer late."""

_lateness: WeakKeyDictionary[AbstractEventLoop, int] = WeakKeyDictionary()
"""In nanoseconds. Each loop changes only its own entry."""


def begin(pending: PendingAcquire, loop: AbstractEventLoop) -> None:
    """Prepares the request of a task."""
    pending.loop, pending.will_claim = loop, True
    if _lateness:
        pending.lateness_nanos = _lateness.get(loop, 0)


def claim(pending: PendingAcquire, slot: HeldSlot) -> bool:
    """Same as :meth:`HeldSlot.claim`, for a request that was passed to :func:`begin`."""
    is_claimed = slot.claim()
    if pending.loop is None or (is_claimed and not pending.lateness_nanos):
        return is_claimed
    late_by = time.monotonic_ns() - slot.received_at
    if not is_claimed:
        # A single miss may be due to a stall, and changes nothing.
        if pending.has_missed_grant:
            _lateness[pending.loop] = late_by
        pending.has_missed_grant = True
    elif late_by < pending.lateness_nanos // _PROMPT_PART:
        _lateness.pop(pending.loop, None)
    pending.lateness_nanos = _lateness.get(pending.loop, 0)
    return is_claimed
