"""Celery tasks that call a rate-limited API.

A task takes its connection as the first argument. If its turn is far away, the task goes back to
the broker before its code begins, so that the worker can do something else.

    celery --app celery_tasks worker
"""

from __future__ import annotations

import os
import time

from celery import Celery

from turnstile import Connection, RateLimit, Turnstile
from turnstile.celery import TurnstileTask

app = Celery("imports", broker=os.environ.get("CELERY_BROKER", "memory://"))
client = Turnstile()
github = Connection("github", "acme", rate_limit=RateLimit(2, 0.5))

called_at: list[float] = []


def call_platform(page: int) -> None:
    """Stands for the call of the API."""
    called_at.append(time.monotonic())
    print(f"page {page}")


@app.task(base=TurnstileTask, niceness=5)  # type: ignore[untyped-decorator]
def import_page(connection: Connection, page: int) -> None:
    """Imports one page as soon as the connection has room: ``import_page.delay(github, 1)``."""
    client.throttle(connection, lambda: call_platform(page))
