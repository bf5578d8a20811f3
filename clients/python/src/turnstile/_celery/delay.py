"""Sends a Celery task with a delay, during which the broker stores the task if possible.

A countdown is the last resort, because a worker holds such a task in memory, unacknowledged. Celery
builds and routes the message as usual, and only the last step of publishing differs.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from typing import Any
from weakref import WeakKeyDictionary

from kombu.messaging import Producer

from .._base import time
from . import rabbitmq, redis
from .broker import CannotKeep, Refused

_log = logging.getLogger("turnstile")

_REFUSAL_SECONDS = 60.0
"""The backoff after a broker has refused to store a delayed task."""

_refused_until: WeakKeyDictionary[Any, float] = WeakKeyDictionary()
"""The end of the backoff for each app."""


def is_redis(connection: Any) -> bool:
    """Whether a connection of kombu leads to Redis, directly or through Sentinel."""
    return bool(connection.transport.driver_type == "redis")


def is_amqp(connection: Any) -> bool:
    """Whether a connection of kombu uses py-amqp, its default for RabbitMQ."""
    return bool(connection.transport.driver_name == "py-amqp")


def send_later(
    app: Any, signature: Any, delay: float, send: Callable[..., None] | None = None
) -> None:
    """Sends a task to run after ``delay`` seconds. The task can arrive earlier. ``send`` replaces
    the signature's ``apply_async``.
    """
    send = send or signature.apply_async
    has_own_broker = any(signature.options.get(name) for name in ("connection", "producer"))
    if delay > 0 and not has_own_broker and time.monotonic() >= _refused_until.get(app, 0):
        with app.producer_or_acquire() as pooled:
            if _try_to_keep(app, pooled.connection, send, delay):
                return
    if 0 < delay < 1 and _has_quorum_queues(app):
        # Celery's own delay queues raise an error for less than a second.
        delay = 1
    send(countdown=delay)


def _try_to_keep(app: Any, connection: Any, send: Callable[..., None], delay: float) -> bool:
    if not (is_redis(connection) or is_amqp(connection)):
        return False
    try:
        send(countdown=0, producer=_DelayingProducer(connection, delay))
    except CannotKeep as error:
        if isinstance(error, Refused):
            _log.info("the broker does not keep deferred tasks: %s", error)
            _refused_until[app] = time.monotonic() + _REFUSAL_SECONDS
        return False
    return True


def _has_quorum_queues(app: Any) -> bool:
    arguments = (queue.queue_arguments or {} for queue in app.amqp.queues.values())
    return any(each.get("x-queue-type") == "quorum" for each in arguments)


class _DelayingProducer(Producer):
    """A producer whose channel delays tasks, also after it has reconnected."""

    def __init__(self, connection: Any, delay: float) -> None:
        self._delay, self._is_redis = delay, is_redis(connection)
        super().__init__(connection, auto_declare=False)  # type: ignore[no-untyped-call]

    @property
    def channel(self) -> Any:
        kind = _RedisChannel if self._is_redis else _RabbitChannel
        return kind(super().channel, self._delay)


class _DelayingChannel:
    """Celery also sends the event ``task-sent`` this way, which has no ``correlation_id``."""

    def __init__(self, channel: Any, delay: float) -> None:
        self._channel, self._delay = channel, delay

    def __getattr__(self, name: str) -> Any:
        return getattr(self._channel, name)


class _RedisChannel(_DelayingChannel):
    def basic_publish(self, message: Any, exchange: str, routing_key: str, **options: Any) -> None:
        if "correlation_id" in message["properties"]:
            redis.keep(self._channel, message, exchange, routing_key, self._delay)
        else:
            self._channel.basic_publish(message, exchange, routing_key, **options)


class _RabbitChannel(_DelayingChannel):
    def basic_publish(self, message: Any, exchange: str, routing_key: str, **options: Any) -> Any:
        channel = self._channel
        if "correlation_id" in message.properties:
            exchange = rabbitmq.keep(channel, message, exchange, routing_key, self._delay)
        return channel.basic_publish(message, exchange=exchange, routing_key=routing_key, **options)
