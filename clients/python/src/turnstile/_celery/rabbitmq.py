"""Keeps deferred Celery tasks in RabbitMQ until they are due.

RabbitMQ expires only the head of a queue, so all messages of a queue must wait equally long. A
delay is therefore a sum of powers of two, each with a header, an exchange and a queue::

    exchange 100ms --header--> queue 100ms     Without the header, a message takes the
        |                          | expired   alternate exchange.
    exchange 50ms <----------------+
       ...
    exchange due ----header--> queue of the destination --expired--> the task's exchange

Routing by headers leaves the routing key alone, so the task's exchange can have any type. The
queues are quorum queues, because only they pass an expired message on without a risk of loss.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, MutableMapping
from contextlib import contextmanager, suppress
from typing import Any

from .broker import Refused

REMEDY = (
    "Use RabbitMQ 3.10 or later, and give the broker's user the rights to configure, write and "
    r"read ^turnstile\.delay\."
)

_DELAYS_MILLISECONDS = [25 << power for power in range(16)]
"""The delays add up to 27 minutes. A task with a longer delay returns early."""

_HEADER_PREFIX = "turnstile_delay_"
_DESTINATION_HEADER = f"{_HEADER_PREFIX}to"
_DEATH_PREFIXES = ("x-death", "x-first-death-", "x-last-death-")
_DUE = "turnstile.delay.due"

_HIGHEST_NORMAL_PRIORITY = 4
"""A quorum queue puts higher priorities first, which would keep other messages from expiring."""


def keep(channel: Any, message: Any, exchange: str, routing_key: str, delay: float) -> str:
    """Prepares a message to arrive after ``delay`` seconds, or up to 25 ms before. Returns the
    exchange to which it must be published.
    """
    is_high = (message.properties.get("priority") or 0) > _HIGHEST_NORMAL_PRIORITY
    ladder = "turnstile.delay.high" if is_high else "turnstile.delay"
    declare_ladder(channel.connection, ladder)
    destination = _declare_destination(channel.connection, exchange, routing_key)

    shortest = _DELAYS_MILLISECONDS[0]
    steps = int(min(max(delay * 1000, shortest), sum(_DELAYS_MILLISECONDS)) // shortest)
    delays = [each for power, each in enumerate(_DELAYS_MILLISECONDS) if steps >> power & 1]
    headers = dict(message.properties.get("application_headers") or {})
    # RabbitMQ 3 drops a message whose headers say that it has expired in the same queue before.
    remove_traces(headers)
    headers |= {f"{_HEADER_PREFIX}{each}": True for each in delays}
    message.properties["application_headers"] = {**headers, _DESTINATION_HEADER: destination}
    # An expiration would cut the delay short. The worker applies the header `expires`.
    message.properties.pop("expiration", None)
    return f"{ladder}.{delays[-1]}ms"


def remove_traces(headers: MutableMapping[str, Any]) -> None:
    """Removes any headers that the delay queues have added to a message."""
    if _DESTINATION_HEADER in headers:
        for name in list(headers):
            if name.startswith((_HEADER_PREFIX, *_DEATH_PREFIXES)):
                del headers[name]


def declare_ladder(connection: Any, ladder: str = "turnstile.delay") -> None:
    """Declares the exchanges and queues of all delays, once for a connection of py-amqp."""
    if ladder in connection.client.declared_entities:
        return
    if (product := connection.server_properties.get("product")) != "RabbitMQ":
        # Another broker could accept the arguments, and ignore them.
        raise Refused(f"it is {product}, not RabbitMQ")
    with _declaring(connection, ladder) as channel:
        channel.exchange_declare(_DUE, "headers", durable=True, auto_delete=False)
        below = _DUE
        for delay in _DELAYS_MILLISECONDS:
            name, arguments = f"{ladder}.{delay}ms", {"alternate-exchange": below}
            channel.exchange_declare(
                name, "headers", durable=True, auto_delete=False, arguments=arguments
            )
            _declare_queue(channel, name, delay, below)
            channel.queue_bind(name, name, arguments={f"{_HEADER_PREFIX}{delay}": True})
            below = name


def _declare_destination(connection: Any, exchange: str, routing_key: str) -> str:
    """Declares one queue per destination, so that refused messages block no other destination."""
    label = f"exchange.{exchange}" if exchange else f"queue.{routing_key}"
    if len(label.encode()) > 200:
        label = hashlib.sha256(label.encode()).hexdigest()
    name = f"{_DUE}.{label}"
    if name not in connection.client.declared_entities:
        with _declaring(connection, name) as channel:
            _declare_queue(channel, name, 0, exchange)
            channel.queue_bind(name, _DUE, arguments={_DESTINATION_HEADER: label})
    return label


def _declare_queue(channel: Any, name: str, milliseconds: int, next_exchange: str) -> None:
    arguments = {
        "x-queue-type": "quorum",
        "x-message-ttl": milliseconds,
        "x-dead-letter-exchange": next_exchange,
        "x-dead-letter-strategy": "at-least-once",
        # At-least-once dead-lettering requires this overflow mode.
        "x-overflow": "reject-publish",
    }
    channel.queue_declare(name, durable=True, auto_delete=False, arguments=arguments)


@contextmanager
def _declaring(connection: Any, name: str) -> Iterator[Any]:
    """Uses a separate channel, which a refusal may close. Kombu forgets ``name`` on
    reconnecting.
    """
    channel = connection.channel()
    try:
        yield channel
    except connection.channel_errors as error:
        with suppress(*connection.channel_errors):
            channel.close()
        raise Refused(str(error)) from error
    channel.close()
    connection.client.declared_entities.add(name)
