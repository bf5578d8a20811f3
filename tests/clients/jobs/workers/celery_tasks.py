"""The app of a Celery worker."""

import fcntl
import os
import time
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path

from celery import Celery, Task, signals
from steps import SETTINGS, record, running
from turnstile import Turnstile
from turnstile.celery import TurnstileTask

app = Celery(broker=SETTINGS["server"])
client = Turnstile()


@contextmanager
def fair_lock():
    """Each waiter locks a file of its own, and waits for that of its predecessor. With a single
    file, microseconds would decide the order of the jobs, and so how often they meet a limit.
    """
    with Path("locks").open("a") as counter:
        fcntl.flock(counter, fcntl.LOCK_EX)
        number = counter.seek(0, os.SEEK_END) + counter.write(".")
        own = Path(f"lock-{number}").open("a")  # noqa: SIM115
        fcntl.flock(own, fcntl.LOCK_EX)
    with own, Path(f"lock-{number - 1}").open("a") as predecessor:
        fcntl.flock(predecessor, fcntl.LOCK_EX)
        yield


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
    with running(message["id"]):
        for index, step in enumerate(message["steps"]):
            with fair_lock() if step["locks"] else nullcontext():
                record("ask", message["id"], index)
                work = partial(call, message["id"], index, step["seconds"])
                client.throttle(step["connection"], work)


signals.worker_ready.connect(lambda **_: record("ready", os.getpid()), weak=False)
signals.task_prerun.connect(lambda args, **_: record("delivered", args[0]["id"]), weak=False)
signals.task_failure.connect(lambda args, **_: record("failed", args[0]["id"]), weak=False)
