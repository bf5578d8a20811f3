"""Workers of ``celery_brokers.py`` that come and go, for the tests of brokers."""

from __future__ import annotations

import json
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any, NamedTuple

import redis
from celery import Celery
from harness import wait_until

from turnstile._celery.delay import send_later

from .celery_support import Jobs, Process, running_redis, running_worker


class Worker(NamedTuple):
    process: Process
    log: Path

    def warnings(self) -> list[str]:
        return [line for line in self.log.read_text().splitlines() if "deferred tasks" in line]


class Fleet(Jobs):
    """Results and events are in Redis, which is also the broker unless the settings name one."""

    def __init__(self, stack: ExitStack, folder: Path, node: str, settings: dict[str, Any]) -> None:
        self.url = stack.enter_context(running_redis(folder))
        self._stack, self._folder, self._node = stack, folder, node
        self.settings = {"broker_url": self.url, **settings}
        app = stack.enter_context(Celery(set_as_current=False))
        app.conf.update(self.settings)
        super().__init__(app, stack.enter_context(closing(redis.Redis.from_url(self.url))))

    def start(self, *flags: str, **settings: object) -> Worker:
        """Starts a worker with one slot, and waits until it consumes."""
        folder = Path(tempfile.mkdtemp(dir=self._folder))
        running = running_worker(
            folder,
            self.url,
            [self._node],
            1,
            "celery_brokers",
            ["--loglevel", "INFO", "--hostname", folder.name, *flags],
            SETTINGS=json.dumps(self.settings | settings),
        )
        worker = Worker(self._stack.enter_context(running), folder / "worker.log")
        wait_until(lambda: " ready." in worker.log.read_text(), 60, "the worker")
        return worker

    def send_later(self, delay: float, **options: object) -> tuple[str, float]:
        """Sends ``echo`` as a deferral would. Returns its id, and a time before it is due."""
        signature = self.app.signature("echo", options=options)
        task, due = signature.freeze().id, time.monotonic() + delay
        send_later(self.app, signature, delay)
        return task, due

    def show_client(self) -> None:
        """Makes a call in the only worker, which can ask for a task's turn from then on."""
        self.result(self.send("ready"))


@contextmanager
def running_fleet(folder: Path, node: str, **settings: object) -> Iterator[Fleet]:
    with ExitStack() as stack:
        yield Fleet(stack, folder, node, settings)


def limited(name: str, count: int = 1) -> dict[str, object]:
    """A connection that stays full until its test gives slots back."""
    limit = {"requestCount": count, "windowSeconds": 1000, "headroom": {"pace": False}}
    return {"platform": "celery", "connection": name, "rateLimit": limit}
