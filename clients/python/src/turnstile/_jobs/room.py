"""The jobs that a worker has taken, whether they are at the door or have begun.

A *lane* is the jobs that name the same connection, scopes and tenant. Times are by
``time.monotonic``, which is the same in all processes of a machine.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from .._base.locks import new_lock
from .._process import SessionHandle
from ..connection import Connection

HELD_UP_SECONDS = 1.0
"""How long a lane counts as held up after it was created, or after its limit had no room."""

_LATENCY_SECONDS = 0.05
"""A call that has waited for less may only have been slow to reach its node."""

_MAX_AWAY_SECONDS = 3600.0
"""A job that is away for longer has looked again meanwhile, or no longer exists."""

MemberId = tuple[int, int]
"""The id of a process, and a number within the process."""


@dataclass
class Member:
    """A job of the worker."""

    lane: str | None
    """``None`` if the job cannot make way."""
    niceness: int
    has_begun: bool = False
    waits: list[float] = field(default_factory=list)
    """When each waiting call began. In a lane, only the calls of the lane's connection count."""


@dataclass
class Lane:
    """What a worker remembers of a lane, also while it has none of the lane's jobs."""

    held_up_until: float = 0
    """Until then, a further job is likely to wait in its slot."""
    away_niceness: int = 0
    """The lowest niceness of the jobs that have made way here."""
    away_until: float = 0
    """When the last job of that niceness has its turn."""

    def hold_up(self, until: float) -> None:
        """Counts the lane as held up until at least this time."""
        self.held_up_until = max(self.held_up_until, until)

    def note_absence(self, niceness: int, turn_seconds: float, now: float) -> None:
        """Records that a job makes way."""
        until = now + min(turn_seconds, _MAX_AWAY_SECONDS)
        if now >= self.away_until or niceness < self.away_niceness:
            self.away_niceness, self.away_until = niceness, until
        elif niceness == self.away_niceness:
            self.away_until = max(self.away_until, until)


@dataclass
class Roster:
    """The members and the lanes of a worker. It is plain data, so that processes can share it."""

    max_lanes: int = 4096
    members: dict[MemberId, Member] = field(default_factory=dict)
    """In order of arrival."""
    lanes: dict[str, Lane] = field(default_factory=dict)
    """The least recently used lane comes first."""
    has_warned: bool = False

    def add(self, key: MemberId, member: Member, now: float) -> None:
        """Adds a job that has arrived."""
        if member.lane is not None and not self.of_lane(member.lane):
            lane = self.lane(member.lane)
            if now >= max(lane.held_up_until, lane.away_until):
                # The jobs of a new backlog would otherwise all begin before one has to wait.
                lane.hold_up(now + HELD_UP_SECONDS)
        self.members[key] = member

    def lane(self, name: str) -> Lane:
        """Returns a lane, which is created if it is not known."""
        lane = self.lanes[name] = self.lanes.pop(name, Lane())
        if len(self.lanes) > self.max_lanes:
            del self.lanes[next(iter(self.lanes))]
        return lane

    def of_lane(self, lane: str | None) -> dict[MemberId, Member]:
        """The members of a lane, in order of arrival."""
        return {key: member for key, member in self.members.items() if member.lane == lane}

    def line_of(self, lane: str | None) -> dict[MemberId, Member]:
        """The members of a lane that are at the door, in order of arrival."""
        return {key: member for key, member in self.of_lane(lane).items() if not member.has_begun}

    def has_waiting_call(self, lane: str, now: float) -> bool:
        """Whether a call of the lane waits for its limit."""
        members = self.of_lane(lane).values()
        return any(now - since >= _LATENCY_SECONDS for it in members for since in it.waits)


class Room:
    """Holds the roster of a worker whose jobs all run in this process."""

    check_seconds = 0.1
    """How often a job at the door checks what no job of its process wakes it for."""

    def __init__(self) -> None:
        self._roster = Roster()
        self._lock = new_lock()
        self._client: SessionHandle | None = None

    @contextmanager
    def roster(self) -> Iterator[Roster]:
        """Locks the roster for a ``with`` block, which may change it."""
        with self._lock():
            yield self._roster

    def client(self) -> SessionHandle | None:
        """The client of the latest call. Only a job's code knows its client, so at first there is
        none. A fake counts as none, and each job's turn is then now.
        """
        return self._client

    def note_client(self, client: SessionHandle | None) -> None:
        """Sets :meth:`client`."""
        self._client = client


def lane_of(connection: Connection) -> str:
    """The name of a connection's lane."""
    scopes = [scope.name for scope in connection.scopes]
    return json.dumps([connection.platform, connection.connection, connection.fairness_key, scopes])
