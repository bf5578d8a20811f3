"""The thread of a Celery worker that moves due tasks from Redis' sorted set to the task queues.

The thread sleeps until the first task is due, or until a notification announces an earlier task. A
worker timer would not work, because the solo pool runs no timers during a task.

The last worker to stop puts all deferred tasks into the queues, as Celery does for tasks with a
countdown. There the tasks are visible to an autoscaler, ``celery purge`` and any other version. The
next worker reclaims the tasks before consuming.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

import redis

from .broker import Refused
from .redis import KeptTasks, private_methods

_log = logging.getLogger("turnstile")

_IDLE_SECONDS = 5.0
"""The longest sleep, which bounds the delay if the subscription has failed silently."""

_REST_SECONDS = 0.01
"""The shortest sleep, so that tasks with close times are moved together."""

_RETRY_SECONDS = 1.0
_ANSWER_SECONDS = 10.0
"""By default, kombu waits for ever for a server that has vanished."""

_STOP_SECONDS = 30.0


class Mover:
    """Moves the due tasks of all queues in the broker of an app."""

    def __init__(self, app: Any) -> None:
        self._app = app
        self._link: _Link | None = None
        self._stopping = threading.Event()
        self._closing_lock = threading.Lock()
        """Keeps the thread from closing the link while :meth:`stop` uses it."""
        self._thread = threading.Thread(target=self._run, name="turnstile-celery", daemon=True)

    def start(self, queues: Iterable[str]) -> None:
        """Starts the thread for a worker's queues. The thread retries even if this
        method raises.
        """
        try:
            self._link = link = _Link(self._app)
            link.tasks.move_due()
            for queue in queues:
                link.tasks.reclaim(queue)
            link.subscribe()
        finally:
            self._thread.start()

    def stop(self) -> None:
        """Ends the thread, which first releases the tasks if no other worker is left."""
        with self._closing_lock, suppress(redis.RedisError, OSError):
            self._stopping.set()
            if self._link is not None:
                self._link.wake_all()
        if self._thread.is_alive():
            self._thread.join(_STOP_SECONDS)

    def _run(self) -> None:
        has_warned = False
        while True:
            try:
                self._link = link = self._link or _Link(self._app)
                if self._stopping.is_set():
                    link.unsubscribe()
                    link.tasks.release()
                    break
                self._move_and_sleep(link)
                has_warned = False
            except Exception as error:
                # The worker has reported a refusal at its start.
                if not has_warned and not isinstance(error, Refused):
                    _log.warning("deferred tasks can't be moved to their queues now: %r", error)
                    has_warned = True
                self._disconnect()
                if self._stopping.wait(_RETRY_SECONDS):
                    break
        self._disconnect()

    def _move_and_sleep(self, link: _Link) -> None:
        wait = link.tasks.move_due()
        if not link.is_subscribed:
            # A task may have been added since the move, so there is no sleep.
            link.subscribe()
        elif wait != 0 and not self._stopping.wait(_REST_SECONDS):
            link.sleep(_IDLE_SECONDS if wait is None else min(wait - _REST_SECONDS, _IDLE_SECONDS))

    def _disconnect(self) -> None:
        with self._closing_lock:
            link, self._link = self._link, None
        if link is not None:
            with suppress(redis.RedisError, OSError):
                link.close()


class _Link:
    """The mover's own connections to Redis."""

    def __init__(self, app: Any) -> None:
        with app.connection_for_write() as connection:
            connection.ensure_connection(max_retries=len(connection.alt), interval_start=0)
            channel = connection.default_channel
            # A forked child closes the channel's own pool, whose lock this thread might have held.
            with private_methods(channel):
                self._pool = channel._get_pool()
        options = self._pool.connection_kwargs
        for name in ("socket_timeout", "socket_connect_timeout"):
            if name in options:
                options[name] = options[name] or _ANSWER_SECONDS
        self._client: Any = redis.Redis(connection_pool=self._pool)
        self._subscription: Any = self._client.pubsub()
        self.tasks = KeptTasks(channel, self._client)
        self.is_subscribed = False

    def subscribe(self) -> None:
        try:
            self._subscription.subscribe(self.tasks.topic)
            self._await("subscribe")
        except redis.ResponseError as error:
            raise Refused(str(error)) from error
        self.is_subscribed = True

    def unsubscribe(self) -> None:
        if self.is_subscribed:
            self._subscription.unsubscribe(self.tasks.topic)
            self._await("unsubscribe")

    def sleep(self, seconds: float) -> None:
        """Returns early if the topic has a message."""
        seconds = max(seconds, 0)
        while self._subscription.get_message(timeout=seconds):
            seconds = 0

    def wake_all(self) -> None:
        self._client.publish(self.tasks.topic, "")

    def close(self) -> None:
        self._subscription.close()
        self._pool.disconnect()

    def _await(self, kind: str) -> None:
        # The client hides the answer to a health check by returning nothing.
        silences = 0
        while silences < 2:
            message = self._subscription.get_message(timeout=_ANSWER_SECONDS / 2)
            if message is None:
                silences += 1
            elif message["type"] == kind:
                return
        raise redis.TimeoutError(f"Redis has not answered {kind}")
