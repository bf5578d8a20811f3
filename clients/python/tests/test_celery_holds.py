"""The holds of Celery tasks, with a real worker, Redis and a node."""

from __future__ import annotations

from contextlib import closing

import redis
from celery import Celery

from .celery_support import Jobs, running_redis, running_worker
from .test_holds import check_free, places

TASKS = """
import os
from celery import Celery
from turnstile import Turnstile
from turnstile.celery import TurnstileTask

url, client = os.environ["REDIS_URL"], Turnstile()
app = Celery("holds", broker=url, backend=url, task_cls=TurnstileTask)
app.conf.worker_max_tasks_per_child = 1

@app.task(name="call")
def call(connection):
    return client.throttle(connection, lambda: "response")
"""


def test_tasks_end_their_holds_although_their_processes_exit(shared_node, client, name, tmp_path):
    limit = {"maxConcurrent": 1, "leaseSeconds": 600}
    connection = {"platform": "test", "connection": name, "rateLimit": limit}
    (tmp_path / "hold_tasks.py").write_text(TASKS)
    with (
        running_redis(tmp_path) as url,
        running_worker(tmp_path, url, [shared_node.address], 1, "hold_tasks"),
        closing(redis.Redis.from_url(url)) as store,
        Celery(broker=url, set_as_current=False) as app,
    ):
        jobs = Jobs(app, store)
        tasks = [jobs.send("call", connection) for _ in range(3)]
        assert [jobs.result(task) for task in tasks] == ["response"] * 3
        check_free(client, places(name))
