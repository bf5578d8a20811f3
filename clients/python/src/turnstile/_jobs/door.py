"""The door of a worker, at which a job can make way before its code begins.

A worker runs one job in each of its slots, so the jobs of one backlog could fill them all while
they wait for a limit. A job that names its connection therefore asks for its turn first:

| its turn | its lane is below its share | its lane has its share |
|---|---|---|
| now | begins | stays at the door, in its slot |
| within its patience | begins | makes way |
| later | makes way, unless it is first in line | makes way |

The share of a lane that is held up is half of the slots that other jobs leave. Any other lane may
take every slot.

Promises: the door does nothing to a job whose code has begun.
"""

from __future__ import annotations

import logging
import math
import os
import random
import threading
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, nullcontext
from dataclasses import dataclass
from enum import Enum, auto
from itertools import count
from typing import TypeVar

from .._base import time
from .._base.answer import Answer
from .._base.threads import start_detached
from .._process import SessionHandle
from ..connection import Connection, all_limits
from .handover import key_of
from .job import Absence, Call, Job
from .room import HELD_UP_SECONDS, Member, MemberId, Room, Roster, lane_of
from .turn import Pause, Steps, Turn, ask_turn, leave_line

DEFAULT_PATIENCE_SECONDS = 2.0
"""A job that is not first in line begins at most this long before its turn."""

_SHORTEST_ABSENCE_SECONDS = 0.25
"""A shorter absence is not worth another delivery."""

_TRUSTED_ESTIMATE_SECONDS = 35.0
"""A job whose turn is further away returns halfway, because a limit may rise or a pause may end."""

_LONGEST_ABSENCE_SECONDS = 900.0

_LOOK_SECONDS = 0.1
"""How often a job that stays at the door repeats its look, unless another job wakes it."""

_FULL_WORKER_SECONDS = 2.0

_T = TypeVar("_T")
_log = logging.getLogger("turnstile")
_numbers = count()


@dataclass(frozen=True, slots=True)
class Way:
    """How a job can make way."""

    connection: Connection
    patience: float | None = None
    """The user's own patience in seconds, which also applies to a job that is first in line."""
    max_stay: float = math.inf
    """How many seconds the job may stay at the door, if its time limit runs meanwhile."""
    staying: Callable[[], AbstractContextManager[object]] = nullcontext
    """Surrounds the job's stay at the door, if the job has to stay."""


@dataclass(frozen=True, slots=True)
class NoWay:
    """A job that cannot make way."""

    remedy: str | None = None
    """What the user could change. ``None`` if the job is meant to wait in its slot."""


class Door:
    """The door of one worker. Any thread or task may use it."""

    def __init__(
        self, slots: Callable[[], float], max_share: float = math.inf, room: Room | None = None
    ) -> None:
        """``slots`` returns how many jobs the worker runs concurrently. ``max_share`` is a further
        bound on the share of a lane.
        """
        self.slots, self.max_share, self.room = slots, max_share, room or Room()
        self.sleeps: dict[MemberId, Answer[None]] = {}
        """Ends the sleep of each job of this process that is at the door."""
        self._is_watching = False

    def run(self, job: Job, way: Way | NoWay, code: Callable[[], _T]) -> _T | Absence:
        """Runs the job's code unless the job makes way. Raises the error of that code."""
        with closing(_Visit(self, job, way)) as visit:
            for pause in visit.pauses:
                pause.wait()
            if visit.absence is not None:
                return visit.absence
            try:
                with job.running():
                    return code()
            except Exception as error:
                if (absence := job.absence_after(error)) is None:
                    raise
                return absence

    async def run_async(
        self, job: Job, way: Way | NoWay, code: Callable[[], Awaitable[_T]]
    ) -> _T | Absence:
        """Same as :meth:`run`, for asyncio."""
        with closing(_Visit(self, job, way)) as visit:
            for pause in visit.pauses:
                await pause.wait_async()
            if visit.absence is not None:
                return visit.absence
            try:
                with job.running():
                    return await code()
            except Exception as error:
                if (absence := job.absence_after(error)) is None:
                    raise
                return absence

    def wake_first(self, roster: Roster, lane: str | None) -> None:
        """Ends the sleep of the first job in a lane's line, if that job is in this process."""
        first = next(iter(roster.line_of(lane)), None)
        if first is not None and (sleep := self.sleeps.get(first)) is not None:
            sleep.succeed(None)

    def watch_for_full_worker(self, roster: Roster, label: str | None, remedy: str) -> None:
        """Warns once if waiting jobs that cannot make way have every slot at two moments."""
        if self._is_watching or not self._is_full(roster):
            return
        self._is_watching = True
        timer = threading.Timer(_FULL_WORKER_SECONDS, self._warn_if_full, (label, remedy))
        timer.daemon = True
        start_detached(timer)

    def _is_full(self, roster: Roster) -> bool:
        waiting = sum(bool(member.waits) for member in roster.of_lane(None).values())
        return waiting >= self.slots() and not roster.has_warned

    def _warn_if_full(self, label: str | None, remedy: str) -> None:
        with self.room.roster() as roster:
            self._is_watching = False
            if not self._is_full(roster):
                return
            roster.has_warned = True
        _log.warning(
            "jobs that wait for a limit have all %d slots of a worker, such as %s. To let other "
            "jobs pass, %s",
            self.slots(),
            label,
            remedy,
        )


class _Step(Enum):
    BEGIN = auto()
    STAY = auto()
    MAKE_WAY = auto()


class _Visit:
    """One job in the worker, from its arrival until it makes way or its code ends."""

    def __init__(self, door: Door, job: Job, way: Way | NoWay) -> None:
        self._door, self._job, self._way = door, job, way
        self._key = os.getpid(), next(_numbers)
        self._arrived_at = time.monotonic()
        self._has_returned = job.handover.turn_ticket is not None
        self._member = Member(None, 0, has_begun=True)
        self._position: tuple[Connection, str | None] | None = None
        """The connection and the ticket of a job that has begun without the owner's knowledge."""
        self.absence: Absence | None = None
        """Is set by :attr:`pauses` if the job makes way."""
        self.pauses = self._enter()
        """The waits at the door."""
        job.wait_listeners.append(self._waiting)

    def close(self) -> None:
        """Frees the job's slot."""
        self.pauses.close()
        self._door.sleeps.pop(self._key, None)
        with self._door.room.roster() as roster:
            roster.members.pop(self._key, None)
            self._door.wake_first(roster, self._member.lane)

    def _enter(self) -> Steps[None]:
        way, job, room = self._way, self._job, self._door.room
        if isinstance(way, NoWay):
            with room.roster() as roster:
                roster.add(self._key, self._member, self._arrived_at)
            return
        connection = job.with_defaults(way.connection)
        lane = lane_of(connection)
        self._member = Member(lane, connection.niceness)
        with room.roster() as roster:
            roster.add(self._key, self._member, self._arrived_at)
            # A deferred call has a ticket of its own, and that has set the time of this run.
            if job.handover.tickets:
                self._begin(roster)
                return
        turn = yield from self._wait_at_door(way, connection, lane)
        if self._member.has_begun:
            if not turn.has_left_line:
                self._position = connection, turn.ticket
                self._leave_line(room.client())
        else:
            job.handover.turn_ticket = turn.ticket
            self.absence = Absence(_absence_seconds(turn.seconds, _patience_of(way)))

    def _leave_line(self, client: SessionHandle | None) -> None:
        """Without a client, the owner learns that the job has begun at the job's first call."""
        if client is not None and (position := self._position) is not None:
            self._position = None
            leave_line(client, *position)

    def _wait_at_door(self, way: Way, connection: Connection, lane: str) -> Steps[Turn]:
        """Returns the last turn, when the job has begun or makes way."""
        door, room = self._door, self._door.room
        turn = yield from ask_turn(room.client(), connection, self._job.handover.turn_ticket)
        looked_at, is_staying = time.monotonic(), False
        with ExitStack() as stay:
            while True:
                sleep = door.sleeps[self._key] = Answer()
                with room.roster() as roster:
                    if self._take_step(roster, way, lane, turn.seconds) is not _Step.STAY:
                        return turn
                if not is_staying:
                    is_staying = True
                    stay.enter_context(way.staying())
                yield Pause(sleep, room.check_seconds)
                is_due = sleep.done() or time.monotonic() - looked_at >= _LOOK_SECONDS
                if is_due and self._should_look_again(lane, turn):
                    turn = yield from ask_turn(room.client(), connection, turn.ticket)
                    looked_at = time.monotonic()

    def _should_look_again(self, lane: str, turn: Turn) -> bool:
        """Only the first job at the door does. It wakes the next one when it leaves."""
        with self._door.room.roster() as roster:
            if self._has_job_before(roster, lane):
                return False
            return turn.seconds > 0 or roster.has_waiting_call(lane, time.monotonic())

    def _has_job_before(self, roster: Roster, lane: str) -> bool:
        """Whether a job that is at least as urgent has been at the door for longer."""
        line = roster.line_of(lane).items()
        ahead = (key for key, member in line if member.niceness <= self._member.niceness)
        return next(ahead, self._key) != self._key

    def _take_step(self, roster: Roster, way: Way, lane: str, seconds: float) -> _Step:
        """Decides for a job whose turn is ``seconds`` away, and records the decision."""
        now = time.monotonic()
        if seconds > 0:
            roster.lane(lane).hold_up(now + HELD_UP_SECONDS)
        step = self._decide(roster, way, lane, seconds, now)
        if step is _Step.BEGIN:
            self._begin(roster)
        elif step is _Step.MAKE_WAY:
            roster.lane(lane).note_absence(self._member.niceness, seconds, now)
        return step

    def _decide(self, roster: Roster, way: Way, lane: str, seconds: float, now: float) -> _Step:
        if self._job.is_cancelled:
            return _Step.BEGIN
        is_early = seconds > _patience_of(way)
        may_be_first = way.patience is None and not self._has_returned
        may_wait = not is_early or (may_be_first and self._is_first(roster, lane, now))
        if may_wait and self._is_below_share(roster, lane, now):
            return _Step.STAY if self._has_job_before(roster, lane) else _Step.BEGIN
        # A job that has come back for its turn would be passed if it left again.
        is_due = not is_early and seconds <= (
            _SHORTEST_ABSENCE_SECONDS if self._has_returned else 0
        )
        return _Step.STAY if is_due and now < self._arrived_at + way.max_stay else _Step.MAKE_WAY

    def _is_below_share(self, roster: Roster, lane: str, now: float) -> bool:
        """Less urgent jobs of the lane count as others, so they never keep an urgent job out."""
        if now >= roster.lane(lane).held_up_until:
            return True
        begun = [member for member in roster.members.values() if member.has_begun]
        own = sum(it.lane == lane and it.niceness <= self._member.niceness for it in begun)
        left = self._door.slots() - (len(begun) - own)
        return own == 0 or own < min(left / 2, self._door.max_share)

    def _is_first(self, roster: Roster, lane: str, now: float) -> bool:
        """Whether a new job may wait for a late turn in its slot, where no less urgent call can
        take that turn. Unless the job is more urgent than others of its lane, half of the slots
        must be free.
        """
        niceness, known = self._member.niceness, roster.lane(lane)
        if now < known.away_until:
            return niceness < known.away_niceness
        begun = [member for member in roster.members.values() if member.has_begun]
        is_more_urgent = any(it.lane == lane and it.niceness > niceness for it in begun)
        return is_more_urgent or len(begun) < self._door.slots() / 2

    def _begin(self, roster: Roster) -> None:
        self._job.handover.turn_ticket = None
        self._member.has_begun = True
        roster.members[self._key] = self._member
        self._door.wake_first(roster, self._member.lane)

    @contextmanager
    def _waiting(self, call: Call) -> Iterator[None]:
        way, room, lane = self._way, self._door.room, self._member.lane
        room.note_client(call.client)
        self._leave_line(call.client)
        if isinstance(way, Way):
            counts = key_of(call.pending.connection) == key_of(way.connection)
        else:
            counts = way.remedy is not None
        if not counts:
            yield
            return
        since = time.monotonic()
        with room.roster() as roster:
            # A thread may outlive its job, which is then no member.
            roster.members.get(self._key, self._member).waits.append(since)
            if isinstance(way, NoWay) and way.remedy is not None:
                self._door.watch_for_full_worker(roster, self._job.label, way.remedy)
        try:
            yield
        finally:
            now = time.monotonic()
            with room.roster() as roster:
                if (member := roster.members.get(self._key)) and since in member.waits:
                    member.waits.remove(since)
                # A window that has opened has room for a while. Jobs that began then without bound
                # would all be between two calls when it is full again. That happens within one
                # window, if at all.
                if lane is not None and now - since >= HELD_UP_SECONDS:
                    window = _longest_window(call.pending.connection)
                    roster.lane(lane).hold_up(now + min(2 * (now - since), window))


def _longest_window(connection: Connection) -> float:
    windows = (math.inf if it.per else it.window_seconds for it in all_limits(connection))
    return max(windows, default=0)


def _patience_of(way: Way) -> float:
    return DEFAULT_PATIENCE_SECONDS if way.patience is None else way.patience


def _absence_seconds(turn_seconds: float, patience: float) -> float:
    if turn_seconds <= patience:
        return max(turn_seconds, _SHORTEST_ABSENCE_SECONDS)
    # Jobs that have left together would otherwise return together, and hold up other jobs.
    jitter = 1 - random.random() / 4
    halfway = min(max(turn_seconds / 2, _TRUSTED_ESTIMATE_SECONDS), _LONGEST_ABSENCE_SECONDS)
    return min(turn_seconds - patience / 2, halfway * jitter)
