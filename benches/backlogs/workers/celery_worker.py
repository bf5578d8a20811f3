"""The app of a Celery worker, which stops gracefully on SIGTERM."""

import os
from typing import Any

from celery import Celery, Task, signals
from job import MODE, SETTINGS, Message, Refused, connection_of, record, run_job
from turnstile import Turnstile
from turnstile.celery import TurnstileTask

app = Celery("backlogs", broker=SETTINGS["server"])
# Celery's guide advises this for long tasks. An urgent one would wait behind all prefetched tasks.
app.conf.update(task_acks_late=True, worker_prefetch_multiplier=1)
client = None if MODE == "framework" else Turnstile()


def job(task: Task, message: Message) -> None:
    try:
        run_job(client, message)
    except Refused as refused:
        raise task.retry(exc=refused, countdown=refused.retry_after_seconds) from None


if MODE == "integration":
    app.task(
        job,
        name="job",
        bind=True,
        base=TurnstileTask,
        connection_of=lambda _, message: connection_of(message),
        return_queue=SETTINGS["returnQueue"],
    )
elif MODE == "plain":
    app.task(job, name="job", bind=True)
else:
    app.task(job, name="job", bind=True, max_retries=None)
    for name, queue in SETTINGS["customerQueues"].items():
        rate = f"{queue['jobsPerSecond']}/s"
        app.task(job, name=name, bind=True, max_retries=None, rate_limit=rate)


@signals.worker_ready.connect
def _ready(**_: object) -> None:
    record("ready", os.getpid())


@signals.task_received.connect
def _received(request: Any, **_: object) -> None:
    record("delivered", request.args[0]["id"])


@signals.task_failure.connect
def _failed(args: list[Message], **_: object) -> None:
    record("failed", args[0]["id"])
