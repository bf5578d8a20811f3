"""Tasks of a backlog, for a worker with several slots."""

from __future__ import annotations

import asyncio

from celery import current_task
from celery_jobs import QUICK, UNNAMED, app, client, log, note, note_run

from turnstile import Turnstile


def steps(*steps):
    """Each step is a connection to call, or ``"gate"`` to work until the test opens the gate."""
    note_run()
    for step in steps:
        if step == "gate":
            log.blpop(f"gate of {current_task.request.id}")
        else:
            client.throttle(step, lambda: note("call"))


def in_loop(connection):
    note_run()
    asyncio.run(client.aio.throttle(connection, lambda: note("call")))


def with_own_client(connection):
    note_run()
    with Turnstile() as own:
        own.throttle(connection, lambda: note("call"))


def first_connection(_task, *steps):
    return next(step for step in steps if step != "gate")


OPTIONS = {"max_retries": 0, "defer_after": None, **QUICK}

app.task(name="steps", connection_of=first_connection, **OPTIONS)(steps)
app.task(name="unnamed_steps", **OPTIONS, **UNNAMED)(steps)
app.task(name="strict_steps", strict_order=True, **OPTIONS)(steps)
app.task(name="in_loop", **OPTIONS)(in_loop)
app.task(name="with_own_client", **OPTIONS)(with_own_client)
