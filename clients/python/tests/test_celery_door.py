"""Which tasks begin in a Celery worker with four slots, and which make way."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import time
from collections import Counter
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
import redis
from celery import Celery
from harness import BINARY, PATIENCE, environment, labels, wait_until

from .celery_support import Jobs, running_redis, running_worker
from .test_celery_task import WINDOW, limited

SLOTS = 4


class Service(Jobs):
    """A broker, and a worker that :meth:`start` replaces if it has stopped."""

    def __init__(self, stack, folder, node, pool):
        shutil.copy(Path(__file__).with_name("celery_jobs.py"), folder)
        url = stack.enter_context(running_redis(folder))
        super().__init__(
            stack.enter_context(Celery(broker=url, set_as_current=False)),
            stack.enter_context(closing(redis.Redis.from_url(url))),
        )
        self.node, self.worker, self.log = node.address, None, folder / "worker.log"
        self._start = lambda: stack.enter_context(
            running_worker(folder, url, [node.address], SLOTS, "celery_door", ["--pool", pool])
        )

    def start(self):
        if self.worker is None or self.worker.poll() is not None:
            self.worker = self._start()
        return self

    def operate(self, *arguments):
        command = [BINARY, *arguments, "--node", self.node]
        subprocess.run(command, env=environment(), check=True, timeout=PATIENCE)

    def waiting(self, name):
        """The ids of the tasks in the queue of a connection."""
        return {label.partition("/")[2] for label in labels(self.node, f"celery/{name}")}

    def until_waiting(self, name, *tasks):
        wait_until(lambda: self.waiting(name) >= set(tasks), what="tasks in the queue")

    def until_calls(self, task, count):
        wait_until(lambda: len(self.events("call", task)) >= count, what="the calls of a task")

    def open_gate(self, task):
        self.store.rpush(f"gate of {task}", "open")

    def finish(self, *tasks):
        for task in tasks:
            self.result(task)

    def stop(self):
        self.worker.terminate()
        self.worker.wait(PATIENCE)

    def settle(self, name, tasks):
        """Waits until each task waits for the limit or has made way. Returns the waiting ones."""

        def left():
            return {event["id"] for event in self.events("deferred")}

        wait_until(lambda: self.waiting(name) | left() >= set(tasks), what="all tasks")
        return self.waiting(name)

    def serves(self, name):
        """Whether the task of an idle connection ends without making way."""
        task = self.send("call", limited(name))
        return self.result(task) == "response" and not self.events("deferred", task)

    def runs(self, *tasks):
        counts = Counter(event["id"] for event in self.events("run"))
        return [counts[task] for task in tasks]


@pytest.fixture(scope="module")
def services(shared_node, tmp_path_factory):
    with ExitStack() as stack:
        yield {
            pool: Service(stack, tmp_path_factory.mktemp(pool), shared_node, pool).start()
            for pool in ("prefork", "threads")
        }


@pytest.fixture(params=["prefork", "threads"])
def jobs(services, request, name):
    jobs = services[request.param].start()
    # Reading the events of former tests would take most of the time.
    jobs.store.delete("events")
    yield jobs
    # The tasks of a test that has failed must not keep their slots.
    jobs.operate("limits", "set", f"celery/{name}", "--limit", "1000/1s", "--replace-all")
    jobs.operate("resume", f"celery/{name}")
    for run in jobs.events("run"):
        jobs.open_gate(run["id"])


def only(pool):
    return pytest.mark.parametrize("jobs", [pool], indirect=True)


def paused(client, name):
    connection = limited(name, 100)
    client.penalize(connection, WINDOW)
    return connection


def test_a_backlog_takes_half_of_the_slots_of_a_new_worker(jobs, client, name):
    """No process of the pool has made a call yet, and half of them never do before the end."""
    jobs.stop()
    connection = paused(client, name)
    tasks = [jobs.send("steps", connection) for _ in range(3 * SLOTS)]
    jobs.start()
    assert 1 <= len(jobs.settle(name, tasks)) <= SLOTS // 2
    assert jobs.serves(f"{name}-idle")
    jobs.operate("resume", f"celery/{name}")
    jobs.finish(*tasks)
    assert jobs.runs(*tasks) == [1] * len(tasks)


@pytest.mark.parametrize("kind", ["steps", "unnamed_steps", "in_loop", "with_own_client"])
def test_the_code_of_each_task_runs_once(jobs, name, kind):
    tasks = [jobs.send(kind, limited(name, 2, windowSeconds=0.5)) for _ in range(8)]
    jobs.finish(*tasks)
    assert jobs.runs(*tasks) == [1] * 8
    assert [call["retries"] for call in jobs.events("call") if call["id"] in tasks] == [0] * 8


def test_an_urgent_task_begins_although_its_connection_has_its_share(jobs, client, name):
    connection = paused(client, name)
    nice = {"headers": {"turnstile_niceness": 5}}
    backlog = [jobs.send("steps", connection, **nice) for _ in range(2 * SLOTS)]
    jobs.settle(name, backlog)
    urgent = jobs.send("steps", connection, headers={"turnstile_niceness": 0})
    jobs.until_waiting(name, urgent)
    jobs.operate("limits", "set", f"celery/{name}", "--limit", "1/h", "--replace-all")
    jobs.operate("resume", f"celery/{name}")
    jobs.finish(urgent)
    assert [call["id"] for call in jobs.events("call")] == [urgent]
    jobs.operate("limits", "set", f"celery/{name}", "--limit", "100/h", "--replace-all")
    jobs.finish(*backlog)


def test_tasks_that_have_begun_keep_even_the_last_slot(jobs, client, name):
    connections = [limited(f"{name}-{index}", 100) for index in range(SLOTS)]
    blocked = paused(client, name)
    tasks = [jobs.send("steps", connection, blocked) for connection in connections]
    jobs.until_waiting(name, *tasks)
    jobs.operate("resume", f"celery/{name}")
    jobs.finish(*tasks)
    assert jobs.runs(*tasks) == [1] * SLOTS


def test_a_worker_that_unnamed_tasks_fill_warns_once(jobs, client, name):
    remedy = "pass its connection as the first argument, or set connection_of"
    for _ in range(2):
        connection = paused(client, name)
        tasks = [jobs.send("unnamed_steps", connection) for _ in range(SLOTS)]
        jobs.until_waiting(name, *tasks)
        wait_until(lambda: remedy in jobs.log.read_text(), what="the warning")
        jobs.operate("resume", f"celery/{name}")
        jobs.finish(*tasks)
    assert jobs.log.read_text().count(remedy) == 1


@only("threads")
def test_tasks_under_a_limit_of_one_concurrent_call_keep_their_order(jobs, client, name):
    connection = {"platform": "celery", "connection": name, "rateLimit": {"maxConcurrent": 1}}
    tasks = []
    with client.acquire(connection):
        for _ in range(SLOTS):
            tasks.append(jobs.send("steps", connection))
            jobs.until_waiting(name, *tasks)
    jobs.finish(*tasks)
    assert [call["id"] for call in jobs.events("call")] == tasks


@only("prefork")
def test_a_process_that_is_killed_frees_its_part_of_the_share(jobs, client, name):
    connection = paused(client, name)
    tasks = [jobs.send("patient", connection) for _ in range(SLOTS)]
    wait_until(lambda: len(jobs.waiting(name)) == SLOTS // 2)
    killed, _ = jobs.settle(name, tasks)
    (run,) = jobs.events("run", killed)
    os.kill(run["pid"], signal.SIGKILL)
    wait_until(lambda: len(jobs.waiting(name) - {killed}) == SLOTS // 2, what="another task")
    jobs.operate("resume", f"celery/{name}")
    jobs.finish(*(task for task in tasks if task != killed))


@only("prefork")
def test_a_task_stays_at_the_door_for_a_tenth_of_its_time_limit(jobs, client, name):
    connection = paused(client, name)
    working = [jobs.send("steps", connection, "gate") for _ in range(SLOTS // 2)]
    jobs.until_waiting(name, *working)
    # A wait holds its lane up for twice its length, although the limit then has room again.
    began = time.monotonic()
    wait_until(lambda: time.monotonic() > began + 3)
    jobs.operate("resume", f"celery/{name}")
    for task in working:
        jobs.until_calls(task, 1)
    limited_in_time = jobs.send("steps", connection, time_limit=5)
    jobs.deferrals(limited_in_time)
    for task in working:
        jobs.open_gate(task)
    jobs.finish(*working, limited_in_time)


@only("prefork")
def test_a_warm_shutdown_lets_a_waiting_task_finish(jobs, client, name):
    task = jobs.send("unnamed_steps", paused(client, name))
    jobs.until_waiting(name, task)
    jobs.worker.terminate()
    wait_until(lambda: "Warm shutdown" in jobs.log.read_text(), what="the shutdown")
    jobs.operate("resume", f"celery/{name}")
    assert jobs.worker.wait(PATIENCE) == 0
    jobs.finish(task)
    assert jobs.runs(task) == [1]


@only("threads")
def test_with_strict_order_tasks_take_turns_in_their_slots(jobs, name):
    connection = limited(name)
    jobs.operate("limits", "set", f"celery/{name}", "--limit", "1/1s", "--replace-all")
    jobs.operate("pause", f"celery/{name}")
    tasks = []
    for _ in range(3):
        tasks.append(jobs.send("strict_steps", connection, connection))
        jobs.until_waiting(name, *tasks)
    jobs.operate("resume", f"celery/{name}")
    jobs.finish(*tasks)
    assert [event["id"] for event in jobs.events("call") if event["id"] in tasks] == tasks * 2
    assert not any(jobs.events("deferred", task) for task in tasks)
