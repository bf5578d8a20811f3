"""One worker of a job system, with the integration or with plain ``throttle``.

A job is a list of steps, and each step is one throttled call. The worker appends its events to a
file: ``ready``, and for each job ``delivered``, ``ask`` and ``call`` for each step, and ``done`` or
``failed``. The events ``run`` and ``end`` enclose the code, and have the worker in place of a step.
"""

import json
import os
import signal
import sys
import time
import uuid
from collections import Counter, defaultdict
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

import celery
import redis
from harness import PATIENCE, ROOT, wait_until
from tests.celery_support import _process, running_redis

TEMPORAL = ("temporal-typescript", "temporal-python")
QUEUES = ("bullmq", "celery")
TOLERANCE = 0.05
"""Calls are ranked to within this time."""
WORKERS = Path(__file__).with_name("workers")
CLIENTS = Path(os.environ.get("TURNSTILE_TEST_CLIENTS", ROOT / "clients"))


def step(connection, count, window=None, *, seconds=0.02, locks=False, niceness=None, **more):
    """A call under ``count`` calls in a window, or else under ``count`` concurrent calls."""
    limit = {"requestCount": count, "windowSeconds": window} if window else {"maxConcurrent": count}
    stated = {"connection": connection, "rateLimit": limit | more}
    stated |= {} if niceness is None else {"niceness": niceness}
    return {"connection": stated, "seconds": seconds, "locks": locks}


@dataclass(frozen=True)
class Options:
    """Times are in seconds, and 0 means no bound. BullMQ has no timeouts."""

    slots: int = 4
    attempts: int = 0
    timeout: float = 600
    heartbeat_timeout: float = 0
    pool: int = 1
    """How many jobs can have the lock at once, as with a pool of connections. Celery has 1."""
    kills: bool = False
    is_named: bool = True
    """Whether a job has the connection of its last step in its data."""
    is_plain: bool = False


class Event(NamedTuple):
    at: float
    job: int
    step: int


class Service:
    def __init__(self, system, options, stack, folder, node, workflows):
        self.name, self.system, self.count = uuid.uuid4().hex, system, 0
        self._stack, self._folder, self._node, self._workflows = stack, folder, node, workflows
        self._results, self._messages, self._steps = [], [], []
        server = workflows.address if workflows else stack.enter_context(running_redis(folder))
        self._settings = {
            **vars(options),
            "heartbeatTimeout": options.heartbeat_timeout,
            "isPlain": options.is_plain,
            "name": self.name,
            "server": server,
            "clients": str(CLIENTS),
        }
        (folder / "settings.json").write_text(json.dumps(self._settings))
        (folder / "events.log").touch()
        self._start_worker()

    def _start_worker(self):
        slots = self._settings["slots"]
        # A hundred processes would need too much memory.
        flags = [f"--concurrency={slots}", f"--pool={'threads' if slots > 10 else 'prefork'}"]
        flags += ["--without-gossip", "--without-mingle"]
        command = {
            "temporal-typescript": ["node", WORKERS / "temporal.mjs"],
            "temporal-python": [sys.executable, WORKERS / "temporal_activities.py"],
            "bullmq": ["node", WORKERS / "bullmq.mjs"],
            "celery": [sys.executable, "-m", "celery", "--app=celery_tasks", "worker", *flags],
        }[self.system]
        variables = {"TURNSTILE_NODES": self._node, "PYTHONPATH": f"{WORKERS}:{CLIENTS}/python/src"}
        variables["WORKER"] = str(len(self.events("ready")))
        self.log = self._folder / f"worker-{variables['WORKER']}.log"
        self._worker = self._stack.enter_context(_process(command, self.log, **variables))

    def await_worker(self):
        wait_until(lambda: self._worker.pid in self.jobs("ready"), what=f"a worker: see {self.log}")

    def add(self, *jobs, **options):
        """Enqueues jobs, which are numbered from 0. Returns when, by ``time.monotonic``.

        Activities may have their own ``attempts`` and ``timeout``.
        """
        self.await_worker()
        messages = [self._message(self.count + index, steps) for index, steps in enumerate(jobs)]
        self._steps += jobs
        self.count, began = self.count + len(jobs), time.monotonic()
        if self._workflows:
            self._workflow = self._workflows.start(messages, self._settings | options)
            self._results.append(self._workflows.spawn(self._workflow.result()))
            self._stack.callback(self._results[-1].cancel)
        elif self.system == "celery":
            self._messages += messages
            self._send_tasks(messages)
        else:
            (draft := self._folder / "draft.json").write_text(json.dumps(messages))
            file = draft.rename(self._folder / "jobs.json")
            wait_until(lambda: not file.exists(), what="the new jobs")
        return began

    def _message(self, job, steps):
        steps = [it | {"connection": it["connection"] | {"platform": self.name}} for it in steps]
        named = {"connection": steps[-1]["connection"]} if self._settings["is_named"] else {}
        return {"id": job, "steps": steps, **named}

    def _send_tasks(self, messages):
        with celery.Celery(broker=self._settings["server"], set_as_current=False) as app:
            for message in messages:
                app.send_task("job", [message], task_id=f"job-{message['id']}-")

    def deploy(self):
        """Starts another worker, and then stops the present one gracefully."""
        previous = self._worker
        self._start_worker()
        self.await_worker()
        previous.terminate()

    def replace_worker(self):
        """Kills the worker, and starts another one."""
        os.killpg(self._worker.pid, signal.SIGKILL)
        self._worker.wait()
        if self.system == "celery":
            self._restore_messages()
        self._start_worker()

    def _restore_messages(self):
        """Does what kombu does after its visibility timeout of an hour."""
        with closing(redis.Redis.from_url(self._settings["server"])) as store:
            for tag in store.zrevrange("unacked_index", 0, -1):
                if store.zscore("turnstile.deferred", tag) is None:
                    store.rpush("celery", json.dumps(json.loads(store.hget("unacked", tag))[0]))
            stored = str([store.lrange("celery", 0, -1), store.hvals("unacked")])
        # Kombu takes a message and files it in two steps, so a kill can lose one of any task class.
        left = [it for it in self._messages if it["id"] not in self.jobs("done")]
        lost = [it for it in left if f"job-{it['id']}-" not in stored]
        assert len(lost) <= 1, lost
        self._send_tasks(lost)

    def events(self, kind):
        lines = map(str.split, (self._folder / "events.log").read_text().split("\n")[:-1])
        return [Event(float(at), int(job), int(step)) for at, it, job, step in lines if it == kind]

    def jobs(self, kind):
        return {event.job for event in self.events(kind)}

    def await_jobs(self, kind, count):
        wait_until(lambda: len(self.jobs(kind)) >= count, what=f"{count} events {kind!r}")

    def repeats(self):
        counts = Counter((event.job, event.step) for event in self.events("call"))
        return counts.total() - len(counts)

    def reruns(self):
        return len(self.events("run")) - len(self.jobs("run"))

    def most_at_work(self):
        """The highest number of jobs whose code one worker has had open at once."""
        changes = [(it.at, 1, it.step) for it in self.events("run")]
        changes += [(it.at, -1, it.step) for it in self.events("end")]
        now, most = Counter(), 0
        for _, change, worker in sorted(changes):
            now[worker] += change
            most = max(most, now[worker])
        return most

    def passing_share(self):
        """The share of calls that start before an older one of their connection and niceness."""
        asked = {(it.job, it.step): it.at for it in self.events("ask")}
        queues = defaultdict(list)
        for at, job, index in self.events("call"):
            queues[str(self._steps[job][index]["connection"])].append((asked[job, index], at))
        passing = sum(
            any(older < ask - TOLERANCE and later > call + TOLERANCE for older, later in calls)
            for calls in queues.values()
            for ask, call in calls
        )
        return passing / len(asked)

    def finish(self):
        """Waits for the end of all jobs, and returns those that have failed."""
        if self._workflows:
            return {job for result in self._results for job in result.result(3 * PATIENCE)}
        wait_until(lambda: len(self.jobs("done") | self.jobs("failed")) == self.count, 3 * PATIENCE)
        return self.jobs("failed")
