"""One delivery of a Celery task, which makes way by sending its message again.

A delivery that has sent its message ends with ``Ignore``. After a ``Retry``, Celery would store
that state, possibly over the result of the next delivery.

Promises: a delivery sends the task back at most once, and not while the task's code runs.
"""

from __future__ import annotations

import json
import logging
import math
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from celery.exceptions import Ignore, Reject, Retry
from celery.signals import worker_init, worker_process_init
from kombu.exceptions import OperationalError

from .._base import time
from .._jobs.door import Door, NoWay, Way
from .._jobs.job import Absence, Job, current_job
from .._jobs.naming import stated_connection
from .._jobs.scoping import JobScoping
from ..connection import all_limits
from .delay import send_later
from .inheritance import SCOPING_HEADER, headers_of, inherited_scoping, niceness_of
from .message import Message
from .pool import PoolRoom
from .shutdown import wait_for_consumer_stop

_TICKETS_HEADER = "turnstile_tickets"
_OBSOLETE_HEADER = "turnstile_stays"
"""Is set in messages that version 0.5.0 has deferred."""

_STAY_SHARE = 0.1
"""The part of its time limit that a task may spend at the door."""

_DEFAULT_VISIBILITY_SECONDS = 1800
"""The default of Celery for SQS, and RabbitMQ's time for an acknowledgement. Redis has 3,600."""

_log = logging.getLogger("turnstile")

_slots = 1
_door = Door(lambda: _slots)
_pool_room: PoolRoom | None = None


def _create_pool_room(**_: object) -> None:
    global _pool_room
    _pool_room = PoolRoom()


def _join_pool(**_: object) -> None:
    if _pool_room is not None:
        _pool_room.remove_dead()
        _door.room = _pool_room


worker_init.connect(_create_pool_room)
worker_process_init.connect(_join_pool)


class TaskRun(Job):
    """The run of a ``TurnstileTask`` for its current request."""

    def __init__(self, task: Any, args: tuple[Any, ...], kwargs: dict[str, Any]) -> None:
        request = task.request
        headers = headers_of(request)
        stored, handover = headers.pop(_TICKETS_HEADER, None), None
        headers.pop(_OBSOLETE_HEADER, None)
        if headers != (request.headers or {}):
            # Celery copies the headers to a retry, which must be a new request.
            request.headers = headers or None
        with suppress(TypeError, ValueError):
            handover = json.loads(stored)
        self._task, self._request, self._message = task, request, Message(task)
        niceness = niceness_of(headers, task.niceness, inherits=task.inherits)
        super().__init__(niceness, handover, label=f"{task.name}/{request.id}")
        if (stated := headers.get(SCOPING_HEADER)) is not None:
            self.scoping = JobScoping.of(stated, SCOPING_HEADER)
        else:
            own = JobScoping.of(task.scoping(*args, **kwargs), "scoping")
            self.scoping = own or (inherited_scoping(headers) if task.inherits else None)
        self.caller = current_job()
        """The job whose code has called ``apply``."""
        if task.inherits and request.is_eager and self.caller is not None:
            self.niceness = self.caller.niceness if niceness is None else niceness
            self.scoping = self.scoping or self.caller.scoping
        self._connection = stated_connection(task.connection_of(*args, **kwargs))
        if self.niceness is None and self._connection and self._connection.has_niceness:
            self.niceness = self._connection.niceness
        self.can_return = not request.is_eager
        """False if there is no broker, or if the task has sent its retry or its replacement."""
        self.is_replacing = False
        self._retry: tuple[Absence, Any] | None = None
        """A call of ``retry`` that became a deferral, and the signature to send."""

    @staticmethod
    def of(request: Any) -> TaskRun | None:
        """Returns the run of a Celery request, if the caller is inside the run."""
        job = current_job()
        while isinstance(job, TaskRun):
            # A direct call may copy the request, and an eager replacement has the same id.
            own = job._request
            if own.id == request.id and own.delivery_info is request.delivery_info:
                return job
            job = job.caller
        return None

    def execute(self, code: Callable[[], Any]) -> Any:
        """Runs the task's code unless the task makes way."""
        global _slots
        if self._request.is_eager:
            with self.running():
                return code()
        _slots, time_limit = self._message.slots, self._message.time_limit() or math.inf
        ends_at = time.monotonic() + time_limit
        try:
            result = _door.run(self, self._way(time_limit), code)
        except Exception:
            if self._retry is None:
                raise
        if self._retry is not None:
            self._send_back(*self._retry)
        elif isinstance(result, Absence):
            self._send_back(result, self._message.again(self._task.return_queue))
        else:
            return result
        # The time limit must not fail a task that has been sent.
        wait_for_consumer_stop(ends_at - 1)
        raise Ignore

    def _way(self, time_limit: float) -> Way | NoWay:
        task, connection = self._task, self._connection
        keeps_order = task.defer_after is None
        if task.strict_order or (keeps_order and self._message.slots == 1):
            return NoWay()
        if connection is None:
            return NoWay("pass its connection as the first argument, or set connection_of")
        if keeps_order and any(limit.max_concurrent == 1 for limit in all_limits(connection)):
            return NoWay("set defer_after, unless the tasks must keep their order")
        return Way(connection, task.defer_after, time_limit * _STAY_SHARE)

    def absence_after(self, error: BaseException | None) -> Absence | None:
        return super().absence_after(error) if self.can_return else None

    def take_retry(
        self, args: Any, kwargs: Any, error: BaseException | None, options: dict[str, Any]
    ) -> Exception | None:
        """Turns a call of ``retry`` for a deferred call into a deferral, and returns the error that
        ends the task's code.
        """
        # An outer handler may catch the error of the first call, and retry without its progress.
        if self._retry is None:
            if (absence := self.absence_after(error)) is None:
                return None
            queue = options.pop("queue", self._task.return_queue)
            self._retry = absence, self._message.retried(args, kwargs, queue, options)
        absence, signature = self._retry
        retry: Exception = Retry(exc=absence.deferral, when=absence.seconds, sig=signature)
        return retry

    def _send_back(self, absence: Absence, signature: Any) -> None:
        """If the message cannot be sent, the task fails, unless another delivery may succeed."""
        countdown = min(absence.seconds, self._longest_countdown())
        signature.options["headers"][_TICKETS_HEADER] = json.dumps(self.handover.to_json())
        try:
            send_later(self._task.app, signature, countdown, partial(self._message.send, signature))
        except (OperationalError, OSError) as error:
            # Only once, because a broker that delivers but accepts nothing would cause a loop.
            is_repeat = (self._request.delivery_info or {}).get("redelivered")
            if self._task.acks_late and not is_repeat:
                raise Reject(error, requeue=True) from error
            raise
        _log.debug("the task %s waits for its turn, and returns in %.3f s", self.label, countdown)

    def _longest_countdown(self) -> float:
        if self._task.max_countdown is not None:
            return float(self._task.max_countdown)
        options = self._task.app.conf.broker_transport_options or {}
        # Leave half of the visibility timeout for the wait for a free worker.
        return float(options.get("visibility_timeout") or _DEFAULT_VISIBILITY_SECONDS) / 2
