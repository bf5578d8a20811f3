"""Tasks of the class ``TurnstileTask``, for a worker in a process of its own.

Each task appends its events to the list ``events`` in Redis, and counts them by kind.
"""

from __future__ import annotations

import json
import os
import time
from typing import Any

from celery import Celery, chord, current_task
from celery.signals import before_task_publish
from redis import Redis

from turnstile import Connection, Deferred, RateLimit, Turnstile
from turnstile.celery import TurnstileTask

URL = os.environ["REDIS_URL"]

app = Celery("tests", broker=URL, backend=URL, task_cls=TurnstileTask)
app.conf.broker_transport_options = {"visibility_timeout": 1200}
# With the default, a task that is first in line or in a worker with one slot would not make way.
app.Task.defer_after = 0
client = Turnstile()
log = Redis.from_url(URL)

QUICK = {"max_countdown": 0.2}
"""Makes a task return soon, although its test blocks the connection for a long window."""

UNNAMED = {"connection_of": lambda *_, **__: None}
"""Lets a task pass the door, although its first argument is a connection."""

RETRIES_ONCE = {"max_retries": 1, "default_retry_delay": 0}


def note(kind: str, **details: object) -> None:
    request = current_task.request
    event = {"kind": kind, "id": request.id, "retries": request.retries, "at": time.monotonic()}
    log.rpush("events", json.dumps(event | details))
    log.incr(f"{kind}s")


def note_run() -> None:
    request = current_task.request
    queue = request.delivery_info["routing_key"]
    log.sadd("arrived", request.id)
    note("run", has_tickets=hasattr(request, "turnstile_tickets"), queue=queue, pid=os.getpid())


@before_task_publish.connect
def note_return(headers: dict[str, Any], **_: object) -> None:
    if "turnstile_tickets" in headers:
        log.sadd("arrived", headers["id"])
        note("deferred")


def call(*connections: dict[str, object], **options: Any) -> str:
    note_run()
    for connection in connections:
        client.throttle(connection, lambda: note("call"), **options)
    return "response"


def fail_once(connection: dict[str, object]) -> str:
    if current_task.request.retries:
        note_run()
        return "recovered"
    try:
        call(connection, defer_after=0)
    except Deferred as error:
        # Clients of platforms wrap the errors of their transport.
        raise ConnectionError("no answer") from error
    raise ConnectionError("no answer")


def resume(connection: dict[str, object], progress: str = "start") -> str:
    try:
        call(connection, defer_after=0)
    except Deferred as error:
        raise current_task.retry(kwargs={"progress": "middle"}, exc=error) from None
    return progress


@app.task(name="ready")
def ready() -> str:
    """A worker can ask for a task's turn only once a call has shown it the client."""
    idle = Connection("celery", "ready", rate_limit=RateLimit(1000, 1))
    return client.throttle(idle, lambda: "ready")


def start_canvas(connection: dict[str, object], last_id: str) -> None:
    header = [quick.si(connection) | echo.s(), echo.si("other")]
    chord(header, echo.s().set(task_id=last_id)).delay()


def identity(value: object) -> object:
    return value


app.task(name="call")(call)
app.task(name="nice", niceness=7, **QUICK)(call)
app.task(name="backlog", return_queue="returns")(call)
app.task(name="patient", defer_after=3000, **QUICK)(call)
app.task(name="resume", max_retries=0, **QUICK, **UNNAMED)(resume)
app.task(name="start_canvas", **UNNAMED)(start_canvas)
app.task(name="fail_once", autoretry_for=[Exception], **RETRIES_ONCE, **QUICK, **UNNAMED)(fail_once)
quick = app.task(name="quick", max_retries=0, acks_late=True, **QUICK)(call)
echo = app.task(name="echo")(identity)
