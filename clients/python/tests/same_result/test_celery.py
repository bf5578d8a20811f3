"""Celery tasks do the same with Turnstile as without it, with Redis and real workers."""

from __future__ import annotations

import json
import os
import signal
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
import redis
from celery import Celery, chain
from harness import IS_LONG, labels, wait_until
from harness.mock_platform import Answer

from ..celery_support import running_redis, running_worker
from .celery_programs import create_app
from .fetching import PAGES, PATIENCE
from .support import assert_same, recording_platform

WORKER = f"""
import sys
sys.path.insert(0, {str(Path(__file__).parents[2])!r})
from {__package__}.celery_programs import create_worker_app
app = create_worker_app()
"""

LIMIT = 100_000
FAN_OUT = 1000 if IS_LONG else 100


class Service:
    """A broker and a worker, with Turnstile if there are nodes."""

    def __init__(self, stack, folder, url, nodes):
        (folder / "imports.py").write_text(WORKER)
        self.start_worker = lambda: stack.enter_context(
            running_worker(folder, url, nodes, 2, "imports")
        )
        self.worker = self.start_worker()
        self.app = stack.enter_context(Celery(broker=url, set_as_current=False))
        self.store = stack.enter_context(closing(redis.Redis.from_url(url)))

    def send(self, task, *args, **options):
        return self.app.send_task(task, args, **options).id

    def outcome(self, task_id, patience=PATIENCE):
        """Waits until a task has ended, and returns its state and its result."""

        def stored():
            return json.loads(self.store.get(f"celery-task-meta-{task_id}") or "{}")

        ends = ("SUCCESS", "FAILURE", "REVOKED")
        wait_until(lambda: stored().get("status") in ends, patience, "the end of a task")
        return stored()["status"], stored()["result"]

    def wait_for(self, event, subject, patience=PATIENCE):
        wait_until(lambda: self.store.sismember(event, subject), patience, f"a {event} task")


class Run:
    """One run of a program. With a client, the limit has room for only a few calls at first."""

    def __init__(self, service, platform, client, room):
        self.service, self.platform, self.client = service, platform, client
        limit = {"requestCount": LIMIT, "windowSeconds": 3600}
        connection = {"platform": "celery", "connection": uuid.uuid4().hex, "rateLimit": limit}
        self.account = {"url": platform.url, "key": "acme", "connection": connection}
        self.blocker = client and client.acquire(connection, cost=LIMIT - room)

    def is_held_up(self):
        """Whether a task waits for the limit, or has gone back to the broker."""
        name = self.account["connection"]["connection"]
        is_deferred = self.service.store.sismember("deferred", name)
        return is_deferred or labels(self.client.nodes[0], f"celery/{name}")

    def make_room(self, patience=PATIENCE):
        """Lifts the limit once it has held up a task."""
        if self.blocker:
            wait_until(self.is_held_up, patience, "a task that is held up")
            self.blocker.give_back()

    def stall(self, path):
        """Holds the first call of a path. Returns an event for its arrival, and one to end it."""
        arrived, released = threading.Event(), threading.Event()

        def answer(call):
            if call.path == path and not arrived.is_set():
                arrived.set()
                released.wait(2 * PATIENCE)

        self.platform.answer = answer
        return arrived, released


@pytest.fixture(scope="module")
def services(shared_node, tmp_path_factory):
    with ExitStack() as stack:
        pair = []
        for nodes in ([], [shared_node.address]):
            folder = tmp_path_factory.mktemp("celery")
            pair.append(Service(stack, folder, stack.enter_context(running_redis(folder)), nodes))
        yield pair


@pytest.fixture
def compare(services, client):
    """Runs a program in both services concurrently, and returns its result if they agree."""

    def run_both(program, room, **options):
        def run(service, client):
            with recording_platform() as platform:
                return platform.outcome(program(Run(service, platform, client, room)))

        with ThreadPoolExecutor() as pool:
            without, throttled = pool.map(run, services, [None, client])
        assert_same(without, throttled, **options)
        return without.result

    return run_both


def test_pagination_with_checkpoints(compare):
    def program(run):
        task = run.service.send("import_pages", run.account)
        run.make_room()
        return run.service.outcome(task)

    assert compare(program, room=2, in_order=True) == ("SUCCESS", 2 * PAGES)


def test_a_handler_that_skips_failed_items(compare):
    def program(run):
        run.platform.answer = lambda call: Answer(404) if call.path == "/items/4" else None
        task = run.service.send("import_or_skip", run.account, list(range(6)))
        run.make_room()
        return run.service.outcome(task)

    _, result = compare(program, room=2, in_order=True)
    assert (len(result["imported"]), result["failed"]) == (5, [4])


def test_an_sdk_that_retries_and_wraps_errors(compare):
    def program(run):
        run.platform.answer = lambda call: Answer(404) if call.path == "/v1/models/b" else None
        task = run.service.send("describe_models", run.account, ["a", "b", "c"])
        run.make_room()
        return run.service.outcome(task)

    _, result = compare(program, room=2, in_order=True)
    assert result == {"a": "/v1/models/a", "b": "NotFoundError", "c": "/v1/models/c"}


def fail_once(platform, path):
    def answer(call):
        is_first = sum(other.path == path for other in platform.calls) == 1
        return Answer(500) if call.path == path and is_first else None

    platform.answer = answer


def look_ups(app, account):
    later = [app.signature("look_up", [account, item]) for item in "bc"]
    return chain(app.signature("look_up", [[], account, "a"]), *later, app=app)


TRAIL = [["/items/a", 0], ["/items/b", 1], ["/items/c", 0]]
"""The result of ``look_ups`` if the call for b fails once."""


def test_a_chain_with_automatic_retries(compare):
    def program(run):
        fail_once(run.platform, "/items/b")
        last = look_ups(run.service.app, run.account).apply_async()
        run.make_room()
        return run.service.outcome(last.id)

    assert compare(program, room=1, in_order=True) == ("SUCCESS", TRAIL)


def test_a_fan_out_in_a_chord(compare):
    def program(run):
        task = run.service.send("fan_out", run.account, FAN_OUT)
        run.make_room(5 * PATIENCE)
        return run.service.outcome(task, 5 * PATIENCE)

    assert compare(program, room=FAN_OUT // 2) == ("SUCCESS", FAN_OUT)


# Former versions of Kombu collect replies by a deprecated call of redis-py.
@pytest.mark.filterwarnings("ignore:Call to 'get_connection':DeprecationWarning")
def test_a_task_that_is_revoked_before_its_call(compare):
    def program(run):
        service, revoked = run.service, uuid.uuid4().hex

        def revoke():
            assert service.app.control.revoke(revoked, reply=True, limit=1, timeout=PATIENCE)

        # A worker that is still starting would miss the command, and would not know its client.
        idle = run.account | {"connection": run.account["connection"] | {"connection": "idle"}}
        assert service.outcome(service.send("look_up", [], idle, "first"))[0] == "SUCCESS"
        # Only with Turnstile is there a time between the delivery of the task and its start.
        if not run.blocker:
            revoke()
        service.send("look_up", [], run.account, "revoked", task_id=revoked)
        if run.blocker:
            wait_until(run.is_held_up, PATIENCE, "a task that has made way")
            revoke()
        service.wait_for("discarded", revoked)
        state, _ = service.outcome(revoked)
        kept = service.send("look_up", [], run.account, "kept")
        run.make_room()
        return state, service.outcome(kept)

    assert compare(program, room=0) == ("REVOKED", ("SUCCESS", [["/items/kept", 0]]))


def test_a_process_that_is_killed_midway(compare):
    def program(run):
        arrived, released = run.stall("/pages/4")
        task = run.service.send("import_pages", run.account)
        run.make_room()
        assert arrived.wait(PATIENCE)
        os.kill(int(run.service.store.get(f"pid of {task}")), signal.SIGKILL)
        released.set()
        return run.service.outcome(task)

    assert compare(program, room=2, in_order=True, reruns=True) == ("SUCCESS", 2 * PAGES)


def test_a_deploy_midway(compare):
    def program(run):
        service = run.service
        arrived, released = run.stall("/items/1")
        task = service.send("import_or_skip", run.account, list(range(6)))
        assert arrived.wait(PATIENCE)
        former = service.worker
        former.terminate()
        released.set()
        run.make_room()
        assert former.wait(PATIENCE) == 0
        service.worker = service.start_worker()
        return service.outcome(task)

    _, result = compare(program, room=4, in_order=True)
    assert (len(result["imported"]), result["failed"]) == (6, [])


def test_a_deferral_during_a_deploy(compare):
    def program(run):
        service = run.service
        arrived, released = run.stall("/pages/2")
        task = service.send("import_pages", run.account)
        assert arrived.wait(PATIENCE)
        service.store.set("slow pipes", 1)
        service.worker.terminate()
        released.set()
        assert service.worker.wait(PATIENCE) == 0
        service.store.delete("slow pipes")
        service.worker = service.start_worker()
        run.make_room()
        return service.outcome(task)

    assert compare(program, room=2, in_order=True) == ("SUCCESS", 2 * PAGES)


def test_eager_mode(client, name):
    window = 0.2
    limit = {"requestCount": 2, "windowSeconds": window}

    def run(client):
        with create_app("memory://", client) as app, recording_platform() as platform:
            app.conf.update(task_always_eager=True, result_backend="cache+memory://")
            connection = {"platform": "celery", "connection": name, "rateLimit": limit}
            account = {"url": platform.url, "key": "acme", "connection": connection}
            fail_once(platform, "/items/b")
            trail = look_ups(app, account).delay().get()
            return platform.outcome([trail, app.tasks["import_pages"].apply([account]).get()])

    without = run(None)
    began = time.monotonic()
    assert_same(without, run(client), in_order=True)
    assert time.monotonic() - began >= (len(without.calls) // 2 - 1) * window
    assert without.result == [TRAIL, 2 * PAGES]
