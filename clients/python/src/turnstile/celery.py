"""A Celery task class whose tasks leave the worker to other tasks until their turn.

>>> from celery import Celery
>>> app = Celery("imports", task_cls=TurnstileTask)

Promises: a task that makes way keeps the message, the position in a chain or chord, and the retry
count. The next message is sent to the broker before the current message is given up.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from functools import partial
from typing import Any

from . import _check
from ._jobs.naming import named_connection
from ._process import flush_holds
from .connection import Connection, ConnectionLike, to_mapping

_OLDEST_VERSION, _FIRST_UNSUPPORTED_VERSION = (5, 4), (6, 0)
_REQUIREMENT = "turnstile.celery needs Celery 5.4 or a later 5.x"
_REMEDY = "pip install 'celery>=5.4,<6'"

try:
    import celery
except ModuleNotFoundError as error:
    raise ImportError(f"{_REQUIREMENT}, but it is not installed: {_REMEDY}") from error

_version = tuple(int(number) for number in re.findall(r"\d+", celery.__version__)[:2])
if not _OLDEST_VERSION <= _version < _FIRST_UNSUPPORTED_VERSION:
    raise ImportError(f"{_REQUIREMENT}, but {celery.__version__} is installed: {_REMEDY}")

from celery.exceptions import Ignore, Retry  # noqa: E402
from celery.signals import before_task_publish, worker_process_shutdown  # noqa: E402
from kombu.utils.json import register_type  # noqa: E402

from ._celery.inheritance import INHERITED_HEADER, headers_of, inheritance  # noqa: E402
from ._celery.message import attach_receipts  # noqa: E402
from ._celery.run import TaskRun  # noqa: E402
from ._celery.worker import prepare_workers  # noqa: E402

__all__ = ["TurnstileTask"]


def _flush_holds(**_: object) -> None:
    """A process of the pool ends with ``os._exit``, which would drop the end of its last hold."""
    flush_holds()


def _inherited_headers(task_id: str | None, nesting: int | None) -> dict[str, object]:
    """The headers that the running task adds to a message with this id and depth of replacement."""
    task = celery.current_app.current_worker_task
    if task is None or not headers_of(request := task.request):
        return {}
    if task_id == request.id and (nesting or 0) == request.replaced_task_nesting:
        # A retry or a deferral has the headers of its previous run.
        return {}
    run = TaskRun.of(request)
    is_replacement = run is not None and run.is_replacing
    # Celery's own tasks, such as the one that waits for a chord, only continue a canvas.
    is_subtask = run is not None and not is_replacement and not task.name.startswith("celery.")
    passed = inheritance(request, is_subtask=is_subtask, is_replacement=is_replacement)
    return {INHERITED_HEADER: passed} if passed else {}


def _pass_on(headers: dict[str, Any], **_: object) -> None:
    if INHERITED_HEADER not in headers:
        headers.update(_inherited_headers(headers.get("id"), headers.get("replaced_task_nesting")))


worker_process_shutdown.connect(_flush_holds)
before_task_publish.connect(_pass_on)
# Lets a task take a connection as an argument with the default serializer.
register_type(Connection, "turnstile.Connection", to_mapping, Connection.of)


class TurnstileTask(celery.Task):  # type: ignore[misc]
    """The base class of tasks that call ``throttle`` or ``acquire``.

    A task that names its connection makes way before its code begins: it goes back to the broker
    with a ticket, and returns at its turn. This uses none of its retries. Once the code has begun,
    its calls wait as they do outside a task.

    Set the attributes in a subclass, or as options of ``@app.task``.
    """

    niceness: int | None = None
    """The niceness of calls that have none, and whose connection has none. The header
    ``turnstile_niceness`` of a message replaces it, also in the later tasks of its canvas.
    """
    inherits: bool = True
    """Whether the task inherits the niceness and the scoping of the parent task."""
    defer_after: float | None = None
    """A task whose turn is further away makes way, in seconds. Default: 2, but the first tasks in
    line wait in the worker. By default no task makes way if the worker or the limit has a
    concurrency of 1, so that tasks keep their order.
    """
    strict_order: bool = False
    """Whether no task makes way, so that a backlog can fill the worker."""
    return_queue: str | None = None
    """The queue for deferred tasks, which workers must consume. Default: the task's own queue,
    where the task can miss its turn behind a backlog of new tasks.
    """
    max_countdown: float | None = None
    """The longest time for which a deferred task stays away, in seconds. Redis and RabbitMQ keep
    the task meanwhile. Another broker would deliver it twice after its visibility timeout. Default:
    half of ``visibility_timeout`` in ``broker_transport_options``, or else 900.
    """

    @classmethod
    def bind(cls, app: Any) -> Any:
        """Checks the attributes when Celery registers the task."""
        _check.optional_integer("niceness", cls.niceness, 0)
        _check.boolean("inherits", cls.inherits)
        _check.boolean("strict_order", cls.strict_order)
        _check.function("connection_of", cls.connection_of)
        _check.optional_seconds("defer_after", cls.defer_after, 0, _check.MAX_WAIT_SECONDS)
        _check.optional_seconds(
            "max_countdown", cls.max_countdown, _check.SHORTEST_SECONDS, _check.MAX_WAIT_SECONDS
        )
        if cls.return_queue is not None:
            _check.text("return_queue", cls.return_queue)
        prepare_workers(app)
        return super().bind(app)

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Runs the task. A task that is called like a function belongs to the caller's run."""
        if self.request.called_directly or TaskRun.of(self.request) is not None:
            return super().__call__(*args, **kwargs)
        # Celery skips its own ``__call__`` too, which would hide the request from an eager task.
        inherited = super().__call__
        is_default = getattr(inherited, "__func__", None) is celery.Task.__call__
        code = partial(self.run if is_default else inherited, *args, **kwargs)
        return TaskRun(self, args, kwargs).execute(code)

    def connection_of(self, /, *args: Any, **kwargs: Any) -> ConnectionLike | None:
        """Returns the connection of a run, which lets the task make way. The default is the first
        argument, a value in it, or a keyword argument, if that is a connection. Override this
        method to derive the connection from the task's arguments.
        """
        return named_connection(args, kwargs)

    def scoping(self, *args: Any, **kwargs: Any) -> Mapping[str, object] | None:
        """Returns the tenant and the scopes of a run, such as ``{"fairnessKey": "acme", "scopes":
        {"jira": [Scope("site/acme")]}}``. Override this method to derive both from the task's
        arguments. A message's ``turnstile_scoping`` header takes precedence. With ``None``, the run
        inherits the header of the parent task.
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
        """Same as Celery's, unless the reason is the ``Deferred`` of a call with its own
        ``defer_after``. The task then keeps the queue position, uses no retry, and returns at its
        turn.
        """
        run = TaskRun.of(self.request)
        if run is None:
            return super().retry(args, kwargs, exc, throw, eta, countdown, max_retries, **options)
        retry = run.take_retry(args, kwargs, exc or sys.exc_info()[1], options)
        if retry is not None:
            if throw:
                raise retry
            return retry
        try:
            retry = super().retry(args, kwargs, exc, throw, eta, countdown, max_retries, **options)
        except Retry:
            # The next run is already queued, so a deferral would double the task.
            run.can_return = False
            raise
        run.can_return = False
        return retry

    def replace(self, sig: Any) -> Any:
        """Same as Celery's. The replacement inherits the niceness and the scoping."""
        run = TaskRun.of(self.request)
        if run is None:
            return super().replace(sig)
        run.is_replacing = True
        try:
            return super().replace(sig)
        except Ignore:
            run.can_return = False
            raise
        finally:
            run.is_replacing = False

    def delay_on_commit(self, *args: Any, **kwargs: Any) -> Any:
        """Same as in Celery's ``DjangoTask``, which this class replaces."""
        return self._of_django("delay_on_commit")(*args, **kwargs)

    def apply_async_on_commit(self, *args: Any, **kwargs: Any) -> Any:
        """Same as in Celery's class for Django."""
        return self._of_django("apply_async_on_commit")(*args, **kwargs)

    def _of_django(self, name: str) -> Any:
        if (inherited := getattr(super(), name, None)) is not None:
            return inherited
        # The module imports Django, which most programs do not have.
        from celery.contrib.django.task import DjangoTask

        return partial(getattr(DjangoTask, name), self)

    def apply(self, args: Any = None, kwargs: Any = None, *more: Any, **options: Any) -> Any:
        """Same as Celery's. The task inherits as if its message had passed through a broker."""
        inherited = _inherited_headers(options.get("task_id"), options.get("replaced_task_nesting"))
        if inherited and not more:
            options["headers"] = {**inherited, **(options.get("headers") or {})}
        return super().apply(args, kwargs, *more, **options)


attach_receipts(TurnstileTask)
