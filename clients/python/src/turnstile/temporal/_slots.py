"""The activity slots of a worker. A waiting activity *lends* its slot: the worker may start one
more activity meanwhile.

The worker stops polling Temporal while all slots are in use and not lent, or while new activities
would find no seat. The worker still fetches a few activities, which may be urgent.
"""

from __future__ import annotations

import asyncio
import logging
import threading
from contextlib import suppress
from functools import cache

from temporalio.worker import (
    CustomSlotSupplier,
    SlotMarkUsedContext,
    SlotPermit,
    SlotReleaseContext,
    SlotReserveContext,
)

from ._version import VERSION

_FIRST_SAFE_VERSION = (1, 31)
"""Older versions deadlock with any slot supplier written in Python. The SDK's core calls
``mark_slot_used``, which needs the GIL, while holding the lock of the activity table. A heartbeat
holds the GIL while waiting for the same lock.
"""

_POLLING_SHARE = 0.25
"""The fraction of slots that keep polling Temporal, so urgent activities do not arrive singly."""

CAN_LEND = VERSION >= _FIRST_SAFE_VERSION
"""Whether a worker may use :class:`ActivitySlots`."""


@cache
def warn_of_kept_slots() -> None:
    """Logs once in each process that slots are not lent."""
    logging.getLogger("turnstile").warning(
        "waiting activities keep their slots, because temporalio %d.%d can freeze with a custom "
        "slot supplier; upgrade to %d.%d or later, so that they leave their slots to others",
        *VERSION,
        *_FIRST_SAFE_VERSION,
    )


class ActivitySlots(CustomSlotSupplier):
    """A fixed number of slots, plus one for each lent slot. Any thread may call the methods."""

    def __init__(self, count: int, max_lent: int) -> None:
        self.count, self._max_lent = count, max_lent
        self.lock = threading.RLock()
        """Guards this object and the worker's seats."""
        self.running = self.lent = self.seated = self.lent_or_seated = 0
        """The numbers of activities in each state. Call :meth:`serve_pollers` after a change."""
        self._issued = 0
        self._used = 0
        """The issued slots that have an activity. A slot is in use until the result is reported."""
        self._owes_poll = False
        """Whether a freed slot must go to a poller, because waiting activities would otherwise use
        up every freed slot.
        """
        self._pollers: set[asyncio.Future[None]] = set()

    def serve_pollers(self) -> None:
        """Wakes the SDK's pollers if the worker may take another activity."""
        with self.lock:
            pollers = tuple(self._pollers) if self._may_poll() else ()
        for poller in pollers:
            # The SDK may release its last slots after the event loop has closed.
            with suppress(RuntimeError):
                poller.get_loop().call_soon_threadsafe(_wake, poller)

    def _may_poll(self) -> bool:
        is_free = self._issued < self.count + min(self.lent, self._max_lent)
        arriving = self._issued - self._used + self.running - self.lent_or_seated
        is_owed = self._owes_poll and arriving < self.count * _POLLING_SHARE
        return (is_free or is_owed) and (arriving <= 0 or arriving + self.seated < 2 * self.count)

    async def reserve_slot(self, ctx: SlotReserveContext) -> SlotPermit:
        """Waits for a free slot."""
        while True:
            poller = asyncio.get_running_loop().create_future()
            # Added before the check, so that a concurrent release is not missed.
            with self.lock:
                self._pollers.add(poller)
            try:
                if (permit := self.try_reserve_slot(ctx)) is not None:
                    return permit
                await poller
            finally:
                with self.lock:
                    self._pollers.discard(poller)

    def try_reserve_slot(self, ctx: SlotReserveContext) -> SlotPermit | None:
        """Takes a slot if one is free."""
        with self.lock:
            if not self._may_poll():
                return None
            self._issued, self._owes_poll = self._issued + 1, False
        return SlotPermit()

    def mark_slot_used(self, ctx: SlotMarkUsedContext) -> None:
        """Notes that a poll has brought an activity."""
        with self.lock:
            self._used += 1

    def release_slot(self, ctx: SlotReleaseContext) -> None:
        """Frees a slot."""
        with self.lock:
            self._used -= ctx.slot_info is not None
            self._issued, self._owes_poll = self._issued - 1, self.lent > 0
        self.serve_pollers()


def _wake(poller: asyncio.Future[None]) -> None:
    if not poller.done():
        poller.set_result(None)
