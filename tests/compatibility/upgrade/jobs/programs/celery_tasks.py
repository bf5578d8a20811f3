"""The app of a Celery worker. The result of a task is the number of retries that it has used."""

from typing import Any

from call import SETTINGS, call
from celery import Celery
from turnstile.celery import TurnstileTask

app = Celery(broker=SETTINGS["server"], backend=SETTINGS["server"])


@app.task(name="job", base=TurnstileTask, bind=True, defer_after=SETTINGS["deferAfter"])
def job(task: Any, name: str) -> int:
    call(name)
    return int(task.request.retries)
