"""The jobs of one worker that compete for the same slots: those with the same connection, scopes,
tenant and niceness.

A window can free a hundred slots at once. If each began another job, all of these would need a
window for every further call. So a grant is on offer for a moment, and a job that has begun earlier
takes it for its next call.

Promises: an offered grant stays in its lane, so other priorities and tenants gain nothing.
Must not: be changed without the lock of its room.
"""

from __future__ import annotations

import base64
import hashlib
import json
import math
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal, TypeAlias

from .._base import time
from ..permit import Slot
from ..v1 import throttle_pb2 as v1

_SAMPLE_WEIGHT = 0.125
"""The weight of a new sample in the usual time between two calls of a job."""

_JITTER_SECONDS = 0.25
"""A job that is silent for twice the usual time and this much more has probably made all calls. A
CPU limit pauses a pod for up to 100 ms at a time.
"""

LaneKey: TypeAlias = tuple[str, str, int, str, tuple[str, ...]]
Cost: TypeAlias = tuple[int | None, ...]

COST_FIELDS: tuple[Literal["cost", "tokens", "input_tokens", "output_tokens"], ...] = (
    "cost",
    "tokens",
    "input_tokens",
    "output_tokens",
)


def lane_key_of(request: v1.Acquire) -> LaneKey:
    """The key of a request's lane."""
    scopes = tuple(scope.name for scope in request.scopes)
    key = request.key
    return key.platform, key.connection, request.niceness, request.fairness_key, scopes


def cost_of(request: v1.Acquire) -> Cost:
    """What is equal for two requests of a lane if the grant of one serves the other. It begins with
    :data:`COST_FIELDS`.
    """
    own = (getattr(request, name) if request.HasField(name) else None for name in COST_FIELDS)
    return (*own, *(scope.cost for scope in request.scopes))


@dataclass(slots=True, eq=False)
class Member:
    """One run of a job in one lane."""

    lane: Lane
    rank: float = math.inf
    """Its rank among the jobs that have begun. Before that, it is behind all of them."""
    ticket: str = ""
    """The ticket for its later calls."""
    waits: int = 0
    """The number of its calls that wait."""
    is_concurrent: bool = False
    """Whether a limit is on concurrent calls, whose ends no node can predict."""
    is_serial: bool = False
    """Whether a limit allows only one concurrent call, so that the order of the calls matters."""
    called_at: float = 0
    cost: Cost = ()
    """That of its last call."""

    @property
    def has_begun(self) -> bool:
        """Whether it has made a call in this lane."""
        return self.rank < math.inf


@dataclass(slots=True, eq=False)
class Taker:
    """A later call, which can use the offer of another job."""

    member: Member
    cost: Cost
    client: object
    recall: Callable[[], object]
    """Makes it leave the queue of its node."""

    def can_use(self, offer: Offer) -> bool:
        """Whether an offer is of a later job, and for the same request."""
        is_same = offer.cost == self.cost and offer.client is self.client
        return is_same and offer.member.rank > self.member.rank


@dataclass(slots=True, eq=False)
class Offer:
    """A grant whose job has not used it yet."""

    member: Member
    slot: Slot
    cost: Cost
    client: object
    """Another client may belong to another cluster."""
    until: float
    """When it is used or given back at the latest, by ``time.monotonic``."""
    on_change: Callable[[], object]
    state: Literal["kept", "due", "taken"] = "kept"
    """It is ``due`` if the jobs before it have no use for it. They may still take it then."""


@dataclass(eq=False)
class Lane:
    """The members of a lane, and their offers."""

    key: LaneKey
    members: set[Member] = field(default_factory=set)
    staying: set[Member] = field(default_factory=set)
    """The members with a call that may wait for longer than a round trip."""
    begun: int = 0
    """The number of members that have begun."""
    takers: set[Taker] = field(default_factory=set)
    """Those that wait at a node."""
    _offers: list[Offer] = field(default_factory=list)
    _cycle: float = math.inf
    _ranks: int = 0

    @property
    def niceness(self) -> int:
        """That of its requests."""
        return self.key[2]

    @cached_property
    def id(self) -> str:
        """Names the lane in a handover, without its tenant and scopes."""
        digest = hashlib.sha256(json.dumps(self.key).encode()).digest()
        return base64.urlsafe_b64encode(digest[:12]).decode()

    def ask(self, member: Member) -> None:
        """Notes that a member asks for a slot."""
        member.waits += 1
        if member.waits == 1 and member.has_begun:
            sample = time.monotonic() - member.called_at
            usual = sample if self._cycle == math.inf else self._cycle
            self._cycle = usual + (sample - usual) * _SAMPLE_WEIGHT

    def call(self, member: Member, cost: Cost) -> None:
        """Notes that a call of a member begins."""
        if not member.has_begun and member in self.members:
            member.rank = self._ranks = self._ranks + 1
            self.begun += 1
        member.called_at, member.cost = time.monotonic(), cost

    def leave(self, member: Member) -> None:
        """Removes a member whose run has ended."""
        self.begun -= member in self.members and member.has_begun
        self.members.discard(member)
        self._release()

    def offer(self, offer: Offer) -> None:
        """Offers a grant to the jobs before its own, until :meth:`withdraw`."""
        self._offers.append(offer)
        # A quick job asks again before the other grants of its window have arrived.
        if (taker := next((it for it in self.takers if it.can_use(offer)), None)) is None:
            self._release()
        else:
            self.takers.remove(taker)
            taker.recall()

    def withdraw(self, offer: Offer) -> None:
        """Ends an offer, unless it was taken."""
        if offer.state != "taken" and offer in self._offers:
            self._offers.remove(offer)

    def take(self, taker: Taker) -> Slot | None:
        """Takes the newest grant that a later job has for the same cost."""
        for offer in reversed(self._offers):
            if taker.can_use(offer) and offer.until > time.monotonic():
                self._offers.remove(offer)
                offer.state = "taken"
                offer.on_change()
                return offer.slot
        return None

    def _release(self) -> None:
        """Lets so many jobs go on that they use all offers in time, with those that call."""
        kept = [offer for offer in self._offers if offer.state == "kept"]
        if not kept:
            return
        now = time.monotonic()
        since = now - 2 * self._cycle - _JITTER_SECONDS
        calling = [it for it in self.members if it.called_at > since]
        going_on = len(self._offers) - len(kept)
        for index, offer in enumerate(kept):
            takers = sum(it.rank < offer.member.rank and it.cost == offer.cost for it in calling)
            if (takers + going_on) * (offer.until - now) >= (len(kept) - index) * self._cycle:
                return
            offer.state = "due"
            offer.on_change()
            going_on += 1
