"""The app of a Celery worker."""

import fcntl
import os
import time
from functools import partial
from pathlib import Path

from celery import Celery, Task, signals
from steps import SETTINGS, connection_of, record
from turnstile import Turnstile
from turnstile.celery import TurnstileTask

app = Celery(broker=SETTINGS["server"])
client = Turnstile()


def call(job, index, seconds):
    record("call", job, index)
    time.sleep(seconds)


@app.task(
    name="job",
    base=Task if SETTINGS["isPlain"] else TurnstileTask,
    # By default, Celery loses the running tasks of a killed worker.
    acks_late=SETTINGS["kills"],
    soft_time_limit=SETTINGS["timeout"],
    autoretry_for=[Exception],
    default_retry_delay=1,
    max_retries=(SETTINGS["attempts"] or 1000) - 1,
)
def job(message):
    record("run", message["id"])
    for index, step in enumerate(message["steps"]):
        with Path("lock").open("a") as lock:
            if step["locks"]:
                fcntl.flock(lock, fcntl.LOCK_EX)
            client.throttle(
                connection_of(step), partial(call, message["id"], index, step["seconds"])
            )
    record("done", message["id"])


signals.worker_ready.connect(lambda **_: record("ready", os.getpid()), weak=False)
signals.task_failure.connect(lambda args, **_: record("failed", args[0]["id"]), weak=False)
