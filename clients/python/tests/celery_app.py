"""A Celery application with one throttled task. The test copies it to the worker's folder."""

from __future__ import annotations

import os
import random
import threading
import time
from pathlib import Path

from celery import Celery
from celery.signals import worker_init, worker_process_init, worker_ready

from turnstile import Connection, RateLimit, Turnstile, throttle

WINDOW = float(os.environ["WINDOW"])
LIMIT = RateLimit(1, WINDOW)
BUSY = Connection("test", "celery-parent", rate_limit=RateLimit(1_000_000, 1))

client = Turnstile()
is_ready = threading.Event()

app = Celery("tests", broker="memory://")
app.conf.update(broker_transport_options={"polling_interval": 0.01}, worker_prefetch_multiplier=16)
# A child that starts slowly would be replaced.
app.conf.worker_proc_alive_timeout = 60


def log_event(event: str) -> None:
    """Appends a line to the log with one write, so that lines of several processes never mix."""
    with Path("log").open("ab", buffering=0) as log:
        log.write(f"{event} {os.getpid()} {time.monotonic_ns()}\n".encode())


@throttle("celery", rate=LIMIT, on_throttled=lambda: log_event("throttled"), client=client)
def sync() -> None:
    """The body of the task."""
    log_event("started")


task = app.task(name="sync")(sync)


def keep_session_busy() -> None:
    """Calls through the session until the children have started."""
    while not is_ready.is_set():
        client.acquire(BUSY).done()


def send_tasks() -> None:
    """Sends tasks at random times until the file ``stop`` exists. Runs in the worker's main
    process, whose memory has the queue.
    """
    while not Path("stop").exists():
        task.delay()
        log_event("sent")
        time.sleep(random.uniform(0, 0.02))
    log_event("stopped")


def on_worker_init(**_: object) -> None:
    """Uses the client in the main process, so that it forks the children during calls."""
    sync()
    threading.Thread(target=keep_session_busy, daemon=True).start()


def on_child_init(**_: object) -> None:
    """Runs in each child."""
    log_event("forked" if client._handle._sessions is not None else "unused")


def on_worker_ready(**_: object) -> None:
    """Runs in the main process after it has forked its children."""
    is_ready.set()
    threading.Thread(target=send_tasks, daemon=True).start()


worker_init.connect(on_worker_init)
worker_process_init.connect(on_child_init)
worker_ready.connect(on_worker_ready)
