"""One call of a job: adds the job's options to the request, and records the response."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from typing import Any, Protocol

from .._wire.pending import PendingAcquire
from ..connection import Connection, all_limits
from ..errors import Closed, Deferred, InvalidInput, NotNow
from ..permit import Slot
from .deferrals import Deferral, DeferralError, Deferrals
from .handover import Handover, PollTarget
from .lanes import LaneKey, LaneMember, cost_of, lane_key_of
from .poll import Poll
from .wait import TOLERANCE_SECONDS, Wait, WaitPolicy
from .worker_lanes import Membership, PollTemplate


class CallingJob(WaitPolicy, Protocol):
    """The part of ``Job`` that a call uses. ``Job`` documents the members."""

    handover: Handover
    deferrals: Deferrals
    can_run_again: bool
    defers_eagerly: bool

    def niceness_for(self, connection: Connection, niceness: int | None) -> int | None: ...
    def member_of(self, key: LaneKey) -> Membership: ...
    def refuses_calls(self) -> bool: ...
    def admit(self, member: LaneMember) -> str | None: ...
    def waiting(self, wait: Wait) -> AbstractContextManager[object]: ...
    def interruptible(self, wait: Wait) -> AbstractContextManager[object]: ...
    def record(self, error: BaseException) -> None: ...


def key_of(connection: Connection) -> str:
    """Names a connection in the tickets of a job."""
    return json.dumps([connection.platform, connection.connection])


class JobCall:
    """One call of a job, from the admission check to the grant or the deferral."""

    def __init__(
        self,
        job: CallingJob,
        create: partial[PendingAcquire],
        acquire: Callable[[PendingAcquire], Any],
    ) -> None:
        """The arguments are those of :meth:`Job.acquire`."""
        connection, given = create.args[0], create.keywords
        self._job, self._acquire, self._key = job, acquire, key_of(connection)
        is_try = bool(given.get("is_try"))
        bounds = (given.get("defer_after"), given.get("max_wait"))
        self._has_bound = is_try or bounds != (None, None)
        """Whether the caller has bounded the wait, and so expects a deferral."""
        takes_ticket = not is_try and given.get("ticket") is None
        self._ticket = job.handover.tickets.get(self._key) if takes_ticket else None
        """The ticket that the job has added."""
        niceness = job.niceness_for(connection, given.get("niceness"))
        added = {"niceness": niceness, "ticket": self._ticket}
        self.pending = create(**{name: it for name, it in added.items() if it is not None})
        self._chosen_id = self.pending.request_id if self.pending.has_chosen_id else None
        if self._chosen_id is not None:
            self.pending.request_id = job.handover.id_to_send(self._key, self._chosen_id)
        self.slot: Slot | None = None
        self._has_own_niceness = given.get("niceness") is not None or bool(connection.niceness)
        self._worker_lanes, self._member = job.member_of(lane_key_of(self.pending.message))
        counts = [it.max_concurrent for it in all_limits(connection)]
        self._member.is_serial |= 1 in counts
        self._member.is_concurrent |= any(counts)

    def refusal(self) -> BaseException | None:
        """Returns an error if the call must fail locally, because the next run repeats the call."""
        job, key = self._job, self._key
        if job.refuses_calls():
            return job.deferrals.echo(key) or Closed(
                "this run of the job has ended, and the next run repeats the call"
            )
        if job.calls == 0 and not job.defers_eagerly:
            # Before its first call, a job has nothing to clean up.
            key = next(iter(job.deferrals.imposed.copy()), key)
        elif self.pending.is_try:
            return None
        if key not in job.deferrals.imposed:
            return None
        if (echo := job.deferrals.echo(key)) is None:
            job.handover.next_must_wait = True
        return echo

    def check_admission(self) -> Poll | None:
        """Returns the poll to send if admission control rejects the job, and otherwise ``None``. A
        rejected job queues in the bottleneck lane, where a node can estimate when the job should
        return.
        """
        job, own = self._job, self._member.lane
        may_reject = not (job.calls or self._has_bound or job.deferrals.imposed)
        if not may_reject or (lane := job.admit(self._member)) is None:
            return None
        if lane == own.id:
            self._save_template()
        if (template := self._worker_lanes.template_of(lane)) is None:
            return None
        key = key_of(template.connection)
        target = PollTarget(lane, template.cost, None, None if lane == own.id else own.id)
        return Poll(template, target, job.handover.tickets.get(key))

    def defer(self, poll: Poll, error: Deferred | None) -> None:
        """Raises the deferral from the poll of :meth:`check_admission`, unless a parallel call was
        admitted meanwhile.
        """
        job, key = self._job, key_of(poll.template.connection)
        if error is not None and not job.has_open_call() and not job.calls:
            job.handover.tickets[key] = error.ticket
            job.deferrals.note(Deferral.of(error, 0, poll.target), self._key)
            raise error

    @contextmanager
    def sending(self) -> Iterator[Wait | None]:
        """Yields the call's wait, or ``None`` for a try. The ``with`` block must set :attr:`slot`.
        If the node rejects the job's ticket, the ticket is dropped and the error is suppressed, so
        that the caller can retry.
        """
        if self.pending.is_try:
            yield None
            self._job.calls += self.slot is not None
        else:
            wait = self._wait()
            try:
                with self._job.waiting(wait), self._job.interruptible(wait):
                    yield wait
            except BaseException as error:
                if self.slot is not None:
                    self.slot.give_back()
                if self._drops_ticket(wait, error):
                    return
                self._note_failure(wait, error)
                raise
            self._note_grant(wait)
        if self._chosen_id is not None and self.slot is not None:
            self._job.handover.note_grant(self._key, self._chosen_id)
            self.slot.request_id = self._chosen_id

    def _wait(self) -> Wait:
        job = self._job
        # Once the echoes of a deferral have ended, a call waits, so that a retry loop can finish.
        may_defer = not self._has_bound and self._key not in job.deferrals.imposed
        # The handle identifies the client, because the blocking and asyncio views share one handle.
        client = getattr(getattr(self._acquire, "__self__", None), "_handle", self._acquire)
        wait = Wait(
            self.pending, client, self._worker_lanes, self._member, job, may_defer=may_defer
        )
        wait.has_own_niceness = self._has_own_niceness
        if job.calls and not self._member.has_begun:
            # This lane may become the bottleneck of other jobs.
            self._save_template()
        return wait

    def _save_template(self) -> None:
        connection, cost = self.pending.connection, cost_of(self.pending.message)
        self._worker_lanes.save_template(
            PollTemplate(self._member.lane, connection, self._acquire, cost)
        )

    def _note_grant(self, wait: Wait) -> None:
        worker_lanes, member = wait.worker_lanes, wait.member
        if not member.has_begun and worker_lanes.has_template(member.lane):
            # Refresh the template, or polls would keep sending limits that the code has changed.
            self._save_template()
        with worker_lanes.lock():
            member.lane.record_call(member, wait.cost)

    def _drops_ticket(self, wait: Wait, error: BaseException) -> bool:
        is_of_ticket = isinstance(error, InvalidInput) and error.field == "ticket"
        if not (is_of_ticket and (wait.member.ticket or self._ticket)):
            return False
        if wait.member.ticket:
            wait.member.ticket = ""
        elif self._job.handover.tickets.get(self._key) == self._ticket:
            self._job.handover.tickets.pop(self._key, None)
        return True

    def _note_failure(self, wait: Wait, error: BaseException) -> None:
        job = self._job
        if isinstance(error, Closed):
            # A process that shuts down may close its client before its jobs have ended.
            job.record(error)
        is_imposed = job.can_run_again and not self._has_bound
        may_repeat = is_imposed and (job.calls == 0 or job.defers_eagerly)
        exceeded_brief_wait = (
            may_repeat and wait.seconds > job.brief_wait_seconds + TOLERANCE_SECONDS
        )
        if (
            exceeded_brief_wait
            and isinstance(error, asyncio.CancelledError)
            and wait.interruption is None
        ):
            cancelled = NotNow(0, "the call was cancelled while it waited")
            job.deferrals.note(Deferral.of(cancelled, 0), self._key)
        if not isinstance(error, DeferralError):
            return
        if isinstance(error, Deferred):
            job.handover.tickets[self._key] = error.ticket
            self._save_template()
        patience = wait.pending.defer_after_seconds or 0
        poll_target = PollTarget(
            wait.member.lane.id, wait.cost, patience if self._has_bound else None
        )
        job.deferrals.note(
            Deferral.of(error, patience, poll_target), self._key if is_imposed else None
        )
