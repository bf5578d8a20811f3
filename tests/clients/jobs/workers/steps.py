"""What the workers in Python share. ``../service.py`` describes steps and events."""

import json
import os
import time
from contextlib import contextmanager
from pathlib import Path

SETTINGS = json.loads(Path("settings.json").read_text())
_EVENTS = os.open("events.log", os.O_WRONLY | os.O_APPEND)


def record(kind, job, step=0):
    os.write(_EVENTS, f"{time.monotonic()} {kind} {job} {step}\n".encode())


@contextmanager
def running(job):
    record("run", job, os.environ["WORKER"])
    try:
        yield
    finally:
        record("end", job, os.environ["WORKER"])
    record("done", job)
