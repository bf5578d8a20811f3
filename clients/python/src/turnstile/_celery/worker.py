"""Prepares a Celery worker and its broker for deferred tasks, and warns if that can't be done."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Any

from celery import bootsteps
from celery.signals import task_received

from . import rabbitmq, redis
from .broker import Refused, UnknownKombu
from .delay import is_amqp, is_redis
from .shutdown import note_consumer_stop

if TYPE_CHECKING:
    from .redis_mover import Mover

_log = logging.getLogger("turnstile")


def prepare_workers(app: Any) -> None:
    """Adds the bootstep for deferred tasks to the workers of an app. Idempotent."""
    app.steps["consumer"].add(DeferredTasks)


class DeferredTasks(bootsteps.StartStopStep):  # type: ignore[misc]
    """A step of the worker's consumer."""

    requires = ("celery.worker.consumer.tasks:Tasks",)

    def __init__(self, consumer: Any, **options: Any) -> None:
        super().__init__(consumer, **options)
        self._has_started = False
        self._mover: Mover | None = None

    def start(self, consumer: Any) -> None:
        """Called by Celery at the start, and after each loss of the broker connection."""
        if self._has_started:
            return
        self._has_started = True
        with consumer.app.connection_for_write() as connection:
            try:
                self._prepare(consumer, connection)
            except Refused as error:
                remedy = (redis if is_redis(connection) else rabbitmq).REMEDY
                if isinstance(error, UnknownKombu):
                    remedy = "Upgrade turnstile-client from Turnstile's repository."
                harm = _harm_of_countdowns(consumer) or "they wait in this worker's memory"
                _log.warning(
                    "the broker can't keep deferred tasks (%s), so %s. %s", error, harm, remedy
                )
            except Exception as error:
                # Each deferral and the mover try again, so this must not keep the worker down.
                _log.warning("the broker could not be prepared for deferred tasks: %r", error)

    def stop(self, consumer: Any) -> None:
        """Called by Celery after the event loop has ended, and before it waits for the pool."""
        note_consumer_stop()

    def shutdown(self, consumer: Any) -> None:
        """Called by Celery after the last task has ended."""
        mover, self._mover = self._mover, None
        if mover is not None:
            mover.stop()

    def _prepare(self, consumer: Any, connection: Any) -> None:
        if is_redis(connection):
            # Other brokers do not need the package ``redis``.
            from .redis_mover import Mover

            self._mover = Mover(consumer.app)
            self._mover.start(queue.name for queue in consumer.task_consumer.queues)
        elif is_amqp(connection):
            connection.ensure_connection(max_retries=len(connection.alt), interval_start=0)
            rabbitmq.declare_ladder(connection.connection)
        elif harm := _harm_of_countdowns(consumer):
            _log.warning(
                "this broker can't keep deferred tasks, so %s. Unset worker_eta_task_limit, or "
                "use Redis, or RabbitMQ with py-amqp.",
                harm,
            )


def _harm_of_countdowns(consumer: Any) -> str | None:
    """Describes how many tasks with a countdown would stall the worker, if there is
    such a bound.
    """
    count, cause = consumer.app.conf.get("worker_eta_task_limit"), "worker_eta_task_limit"
    is_amqp_broker = consumer.connection.transport.driver_type == "amqp"
    # The worker raises its prefetch for each such task, but a prefetch per consumer is fixed.
    if is_amqp_broker and getattr(consumer, "qos_global", None) is False:
        count, cause = consumer.initial_prefetch_count, "its prefetch"
    return f"{count} of them block this worker ({cause})" if count else None


def _remove_traces(request: Any, **_: object) -> None:
    """A task would otherwise see these headers, and pass them on to its retries."""
    fields = request.request_dict
    rabbitmq.remove_traces(fields)
    # Version 1 of the protocol stores the headers separately.
    if isinstance(fields.get("headers"), dict):
        rabbitmq.remove_traces(fields["headers"])


task_received.connect(_remove_traces)
