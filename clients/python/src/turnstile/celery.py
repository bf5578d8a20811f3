"""A Celery task class whose tasks do not hold a worker during a long wait for a slot.

>>> from celery import Celery
>>> app = Celery("imports", task_cls=TurnstileTask)

Promises: a deferred task keeps its id, its place in a chain or chord, and its count of retries. It
is sent to the broker before the message of its current run is given up.
"""

from __future__ import annotations

import json
import re
import sys
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Any

from . import _check
from ._deferrals import Deferral
from ._job import Job, current_job, to_label
from ._process import flush_holds
from ._scoping import JobScoping
from .errors import Deferred

_OLDEST_VERSION, _FIRST_UNSUPPORTED_VERSION = (5, 4), (6, 0)
_REQUIREMENT = "turnstile.celery needs Celery 5.4 or a later 5.x"
_REMEDY = "pip install 'turnstile-client[celery]'"

try:
    import celery
except ModuleNotFoundError as error:
    raise ImportError(f"{_REQUIREMENT}, but it is not installed: {_REMEDY}") from error

_version = tuple(int(number) for number in re.findall(r"\d+", celery.__version__)[:2])
if not _OLDEST_VERSION <= _version < _FIRST_UNSUPPORTED_VERSION:
    raise ImportError(f"{_REQUIREMENT}, but {celery.__version__} is installed: {_REMEDY}")

from celery.exceptions import Reject, Retry  # noqa: E402
from celery.signals import worker_process_shutdown  # noqa: E402

__all__ = ["TurnstileTask"]

_NICENESS_HEADER = "turnstile_niceness"
_SCOPING_HEADER = "turnstile_scoping"
_TICKETS_HEADER = "turnstile_tickets"
_STAYS_HEADER = "turnstile_stays"
"""Set if the next run waits in the worker instead of being deferred."""

_EARLY_SECONDS = 0.05
"""A task returns this much before its turn. It holds a process of the worker meanwhile, so that 20
calls per second occupy one process.
"""

_RETURNED_WAIT_SECONDS = 0.25
"""How long a task may wait in the worker after it has returned for its turn."""

_NEXT_CALL_WAIT_SECONDS = 1.0
"""How long a task may wait in the worker after a call, which another run would repeat."""

_DEFAULT_VISIBILITY_SECONDS = 1800
"""The default of Celery for SQS, and RabbitMQ's time for an acknowledgement. Redis has 3,600."""


def _flush_holds(**_: object) -> None:
    """A process of the pool ends with ``os._exit``, which would drop the end of its last hold."""
    flush_holds()


worker_process_shutdown.connect(_flush_holds)


class TurnstileTask(celery.Task):  # type: ignore[misc]
    """The base class of tasks that call ``throttle`` or ``acquire``.

    If a call would wait longer than :attr:`defer_after`, the task goes back to the broker with a
    ticket, and runs again from its start when it is its turn. This uses none of its retries.

    Set the attributes in a subclass, or as options of ``@app.task``.
    """

    niceness: int | None = None
    """The niceness of calls that have none, and whose connection has 0. The header
    ``turnstile_niceness`` of a message replaces it.
    """
    defer_after: float = 0
    """The longest time for which a call waits in the worker, in seconds. It is at least 0.25 after
    the task has returned, and 1 after it has made a call. It is at most half of what is left of the
    task's time limit.

    The default is 0, because a backlog whose tasks each wait briefly is never deferred. It then
    stays in the broker, ahead of urgent tasks.
    """
    return_queue: str | None = None
    """The queue to which deferred tasks are sent; workers must consume it. Default: the task's own
    queue, where it can miss its turn behind a backlog of new tasks.
    """
    max_countdown: float | None = None
    """The longest time for which a deferred task stays away, in seconds. After a longer time than
    its visibility timeout, a broker would deliver the task twice. Default: half of
    ``visibility_timeout`` in ``broker_transport_options``, or else 900.
    """

    @classmethod
    def bind(cls, app: Any) -> Any:
        """Checks the attributes when Celery registers the task."""
        _check.optional_integer("niceness", cls.niceness, 0)
        _check.seconds("defer_after", cls.defer_after, 0, _check.MAX_WAIT_SECONDS)
        _check.optional_seconds(
            "max_countdown", cls.max_countdown, _check.SHORTEST_SECONDS, _check.MAX_WAIT_SECONDS
        )
        if cls.return_queue is not None:
            _check.text("return_queue", cls.return_queue)
        return super().bind(app)

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Runs the task. If it is called like a function, it is a part of its caller."""
        if self.request.called_directly or self._running_job() is not None:
            return super().__call__(*args, **kwargs)
        job = _TaskRun(self)
        stated = (self.request.headers or {}).get(_SCOPING_HEADER)
        if stated is None:
            job.scoping = JobScoping.of(self.scoping(*args, **kwargs), "scoping")
        else:
            job.scoping = JobScoping.of(stated, _SCOPING_HEADER)
        try:
            with job.running():
                return super().__call__(*args, **kwargs)
        except (Retry, Reject):
            raise
        except Exception as error:
            deferral = None if self.request.is_eager else job.deferral_of(error)
            if deferral is None:
                raise
            raise self._send_back(job, deferral) from None

    def scoping(self, *args: Any, **kwargs: Any) -> Mapping[str, object] | None:
        """Returns the tenant and the scopes of a run, such as ``{"fairnessKey": "acme", "scopes":
        {"jira": [Scope("site/acme")]}}``. Override it to derive them from the task's arguments. The
        header ``turnstile_scoping`` of a message replaces it.
        """
        return None

    def retry(
        self,
        args: Any = None,
        kwargs: Any = None,
        exc: BaseException | None = None,
        throw: bool = True,
        eta: Any = None,
        countdown: float | None = None,
        max_retries: int | None = None,
        **options: Any,
    ) -> Any:
        """Same as Celery's, unless the error is a deferral, as with ``autoretry_for=[Exception]``.
        The task then keeps its place and its retries, and returns at its turn.
        """
        job = None if self.request.is_eager else self._running_job()
        deferral = None if job is None else job.deferral_of(exc or sys.exc_info()[1])
        if job is None or deferral is None:
            return super().retry(args, kwargs, exc, throw, eta, countdown, max_retries, **options)
        retry = self._send_back(job, deferral, args=args, kwargs=kwargs, **options)
        if throw:
            raise retry
        return retry

    def _running_job(self) -> _TaskRun | None:
        job = current_job()
        return job if isinstance(job, _TaskRun) and job.task_id == self.request.id else None

    def _send_back(self, job: _TaskRun, deferral: Deferral, **options: Any) -> Exception:
        """Sends the task again, and returns the error that ends this run without a result."""
        delay = deferral.delay
        if isinstance(deferral.error, Deferred):
            delay = max(deferral.error.retry_after - _EARLY_SECONDS, 0)
        countdown = min(delay, self._longest_countdown())
        options.setdefault("queue", self.return_queue)
        headers = options.pop("headers", None) or self.request.as_execution_options()["headers"]
        headers = {**(headers or {}), _TICKETS_HEADER: json.dumps(job.tickets)}
        has_saved_progress = options.get("args") is not None or options.get("kwargs") is not None
        if job.has_called and not has_saved_progress and countdown == delay:
            # Otherwise each run could repeat the same calls, and be deferred at the same one.
            headers[_STAYS_HEADER] = True
        signature = self.signature_from_request(countdown=countdown, headers=headers, **options)
        try:
            signature.apply_async()
        except Exception as error:
            if self.acks_late:
                raise Reject(error, requeue=True) from error
            # The broker has forgotten the message, so the task fails visibly.
            raise
        retry: Exception = Retry(exc=deferral.error, when=countdown, sig=signature)
        return retry

    def _longest_countdown(self) -> float:
        if self.max_countdown is not None:
            return self.max_countdown
        options = self.app.conf.broker_transport_options or {}
        # The other half is for the wait for a free worker.
        return float(options.get("visibility_timeout") or _DEFAULT_VISIBILITY_SECONDS) / 2


class _TaskRun(Job):
    """One run of a task."""

    def __init__(self, task: TurnstileTask) -> None:
        request, settings = task.request, task.app.conf
        headers = dict(request.headers or {})
        stored, stays = headers.pop(_TICKETS_HEADER, None), headers.pop(_STAYS_HEADER, False)
        tickets = None
        if stored is not None:
            # Celery copies the headers to a retry, which must be a new request.
            request.headers = headers
            with suppress(TypeError, ValueError):
                tickets = json.loads(stored)
        niceness = _check.optional_integer(_NICENESS_HEADER, headers.get(_NICENESS_HEADER), 0)
        super().__init__(task.niceness if niceness is None else niceness, tickets)
        self.task_id: str = request.id
        self.label = to_label(f"{task.name}/{request.id}")
        self.has_called = False
        """Whether a request of this run got its slot."""
        self._is_eager = bool(request.is_eager)
        self._defer_after = max(task.defer_after, task._longest_countdown() if stays else 0)
        hard, soft = request.timelimit or (None, None)
        limits = (
            hard or task.time_limit or settings.task_time_limit,
            soft or task.soft_time_limit or settings.task_soft_time_limit,
        )
        self._ends_at = time.monotonic() + min(filter(None, limits), default=float("inf"))

    @contextmanager
    def waiting(self) -> Iterator[None]:
        yield
        self.has_called = True

    def defer_after(self) -> float | None:
        if self._is_eager:
            # There is no broker to go back to.
            return None
        wait = max(
            self._defer_after,
            _RETURNED_WAIT_SECONDS if self.tickets else 0,
            _NEXT_CALL_WAIT_SECONDS if self.has_called else 0,
        )
        # The other half is for the call.
        return float(min(wait, max(self._ends_at - time.monotonic(), 0) / 2))
