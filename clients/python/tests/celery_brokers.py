"""Tasks for a worker with any broker. ``SETTINGS`` has Celery's settings as JSON.

``exchange_type`` among them gives the queue ``celery`` an exchange of that type.
"""

from __future__ import annotations

import json
import os
import time
from typing import Any

from celery import Celery
from celery.signals import before_task_publish
from kombu import Exchange, Queue
from redis import Redis

from turnstile import Connection, RateLimit, Turnstile
from turnstile.celery import TurnstileTask

URL = os.environ["REDIS_URL"]

app = Celery("brokers", broker=URL, backend=URL, task_cls=TurnstileTask)
settings = json.loads(os.environ["SETTINGS"])
if kind := settings.pop("exchange_type", None):
    arguments = {"x-queue-type": settings.get("task_default_queue_type", "classic")}
    app.conf.task_queues = [
        Queue("celery", Exchange("work", kind), "a.b", queue_arguments=arguments)
    ]
app.conf.update(settings)
# A worker with one slot lets its tasks make way only if this is set.
app.Task.defer_after = 0
client = Turnstile()
log = Redis.from_url(URL)


def note(task: Any, kind: str) -> None:
    request = task.request
    event = {"kind": kind, "id": request.id, "at": time.monotonic(), "headers": request.headers}
    log.rpush("events", json.dumps(event | request.delivery_info, default=repr))


@before_task_publish.connect
def note_return(headers: dict[str, Any], **_: object) -> None:
    log.rpush("events", json.dumps({"kind": "deferred", "id": headers["id"]}))


@app.task(name="ready")
def ready() -> None:
    client.acquire(Connection("celery", "ready", rate_limit=RateLimit(1000, 1))).done()


def call(task: Any, connection: dict[str, object]) -> str:
    note(task, "run")
    client.throttle(connection, lambda: note(task, "call"))
    return "response"


app.task(name="call", bind=True)(call)
app.task(name="quick", bind=True, max_countdown=1, acks_late=True)(call)


@app.task(name="echo", bind=True)
def echo(task: Any, value: object = None) -> object:
    note(task, "run")
    return value
