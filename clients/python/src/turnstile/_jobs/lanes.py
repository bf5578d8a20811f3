"""A lane (a fair-queuing flow) in one worker: the jobs whose requests have the same connection,
scopes, tenant and niceness, and so compete for the same grants.

A window can free a hundred slots together. If each grant began a new job, a hundred unfinished jobs
would each wait a whole window for every further call. So a job briefly *offers* a new grant to the
jobs that began earlier, and an older job can *take* the grant for its next call.

Promises: an offered grant stays in the lane, so other priorities and tenants gain nothing.
Must not: be changed without holding ``WorkerLanes.lock``.
"""

from __future__ import annotations

import base64
import hashlib
import json
import math
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal, NamedTuple, TypeAlias

from .._base import time
from ..permit import Slot
from ..v1 import throttle_pb2 as v1

_SAMPLE_WEIGHT = 0.125
"""The weight of a new sample in the moving average (EWMA) of the time between a job's calls."""

_JITTER_SECONDS = 0.25
"""A job has probably made all calls after twice the average interval plus this margin without a
call. The margin covers CPU throttling, which pauses a pod for up to 100 ms at a time.
"""

Cost: TypeAlias = tuple[int | None, ...]
"""A cost vector: the amounts of :data:`COST_FIELDS`, and then the cost in each scope."""

COST_FIELDS: tuple[Literal["cost", "tokens", "input_tokens", "output_tokens"], ...] = (
    "cost",
    "tokens",
    "input_tokens",
    "output_tokens",
)


class LaneKey(NamedTuple):
    """Identifies a lane. The field order must not change, because stored lane ids hash the key."""

    platform: str
    connection: str
    niceness: int
    fairness_key: str
    scopes: tuple[str, ...]


def lane_key_of(request: v1.Acquire) -> LaneKey:
    """The key of a request's lane."""
    scopes = tuple(scope.name for scope in request.scopes)
    key = request.key
    return LaneKey(key.platform, key.connection, request.niceness, request.fairness_key, scopes)


def cost_of(request: v1.Acquire) -> Cost:
    """Returns a request's cost vector. Requests of a lane with equal costs can share grants."""
    own = (getattr(request, name) if request.HasField(name) else None for name in COST_FIELDS)
    return (*own, *(scope.cost for scope in request.scopes))


@dataclass(slots=True, eq=False)
class LaneMember:
    """One run of a job in one lane."""

    lane: Lane
    rank: float = math.inf
    """The order in which the job began in the lane. Infinite until the first grant."""
    ticket: str = ""
    """The ticket that puts the job's later calls ahead of other jobs' first calls."""
    waits: int = 0
    """The number of the job's waiting calls in the lane."""
    is_concurrent: bool = False
    """Whether a concurrency limit applies. A node cannot predict when such a limit has capacity."""
    is_serial: bool = False
    """Whether a limit allows only one concurrent call, so that the order of the calls matters."""
    called_at: float = 0
    cost: Cost = ()
    """The cost of the last call."""

    @property
    def has_begun(self) -> bool:
        """Whether the job has made a call in the lane."""
        return self.rank < math.inf


@dataclass(slots=True, eq=False)
class Taker:
    """A later call of a begun job, which can take the offer of a younger job."""

    member: LaneMember
    cost: Cost
    client: object
    cancel_request: Callable[[], object]
    """Cancels the request at the node, so that the call can take an offer."""

    def can_use(self, offer: Offer) -> bool:
        """Whether an offer comes from a younger job, and has the same cost and client."""
        is_same = offer.cost == self.cost and offer.client is self.client
        return is_same and offer.member.rank > self.member.rank


@dataclass(slots=True, eq=False)
class Offer:
    """An unused grant that older jobs of the lane may take."""

    member: LaneMember
    slot: Slot
    cost: Cost
    client: object
    """Only calls of the same client may take the grant, because clients may use
    different clusters.
    """
    until: float
    """The deadline for using the grant or giving the grant back, by ``time.monotonic``."""
    on_change: Callable[[], object]
    state: Literal["reserved", "released", "taken"] = "reserved"
    """A ``reserved`` grant waits for an older job. A ``released`` grant may be used by the offering
    job, although an older job can still take the grant first.
    """


@dataclass(eq=False)
class Lane:
    """The members and the open offers of one lane."""

    key: LaneKey
    members: set[LaneMember] = field(default_factory=set)
    long_waiters: set[LaneMember] = field(default_factory=set)
    """The members that use waiting capacity, because a call may wait longer than a round trip."""
    begun: int = 0
    """The number of members that have begun."""
    takers: set[Taker] = field(default_factory=set)
    """The later calls that currently wait at a node."""
    _offers: list[Offer] = field(default_factory=list)
    _call_interval: float = math.inf
    _ranks: int = 0

    @property
    def niceness(self) -> int:
        """The niceness of the lane's requests."""
        return self.key.niceness

    @cached_property
    def id(self) -> str:
        """A hash of the key, which names the lane in a handover without revealing
        tenant or scopes.
        """
        digest = hashlib.sha256(json.dumps(self.key).encode()).digest()
        return base64.urlsafe_b64encode(digest[:12]).decode()

    def begin_wait(self, member: LaneMember) -> None:
        """Records the start of a member's wait, and samples the time since the member's
        last call.
        """
        member.waits += 1
        if member.waits == 1 and member.has_begun:
            sample = time.monotonic() - member.called_at
            average = sample if self._call_interval == math.inf else self._call_interval
            self._call_interval = average + (sample - average) * _SAMPLE_WEIGHT

    def record_call(self, member: LaneMember, cost: Cost) -> None:
        """Records a granted call. The first call gives the member a rank."""
        if not member.has_begun and member in self.members:
            member.rank = self._ranks = self._ranks + 1
            self.begun += 1
        member.called_at, member.cost = time.monotonic(), cost

    def leave(self, member: LaneMember) -> None:
        """Removes a member whose run has ended."""
        self.begun -= member in self.members and member.has_begun
        self.members.discard(member)
        self._release_surplus()

    def offer(self, offer: Offer) -> None:
        """Offers a grant to older jobs. The caller must ``withdraw`` the offer afterwards."""
        self._offers.append(offer)
        # A fast job may have sent the next request before the window's other grants arrived.
        if (taker := next((it for it in self.takers if it.can_use(offer)), None)) is None:
            self._release_surplus()
        else:
            self.takers.remove(taker)
            taker.cancel_request()

    def withdraw(self, offer: Offer) -> None:
        """Removes an offer that no job has taken."""
        if offer.state != "taken" and offer in self._offers:
            self._offers.remove(offer)

    def take(self, taker: Taker) -> Slot | None:
        """Takes the newest grant that a younger job offers for the same cost."""
        for offer in reversed(self._offers):
            if taker.can_use(offer) and offer.until > time.monotonic():
                self._offers.remove(offer)
                offer.state = "taken"
                offer.on_change()
                return offer.slot
        return None

    def _release_surplus(self) -> None:
        """Releases the offers that older jobs are unlikely to take in time. Each active job is
        expected to use one grant per average call interval, and each released offer adds one active
        job.
        """
        reserved = [offer for offer in self._offers if offer.state == "reserved"]
        if not reserved:
            return
        now = time.monotonic()
        since = now - 2 * self._call_interval - _JITTER_SECONDS
        active = [it for it in self.members if it.called_at > since]
        released = len(self._offers) - len(reserved)
        for index, offer in enumerate(reserved):
            takers = sum(it.rank < offer.member.rank and it.cost == offer.cost for it in active)
            if (takers + released) * (offer.until - now) >= (
                len(reserved) - index
            ) * self._call_interval:
                return
            offer.state = "released"
            offer.on_change()
            released += 1
