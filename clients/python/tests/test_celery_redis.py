"""Deferred Celery tasks stay in Redis until they are due."""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Iterator
from datetime import datetime, timezone
from pathlib import Path

import pytest
from harness import IS_LONG, NodeProcess, wait_until

from turnstile import Turnstile
from turnstile._celery.redis import KeptTasks

from .celery_fleet import Fleet, limited, running_fleet
from .celery_support import running_sentinel

HOUR = 3600


@pytest.fixture
def fleet(shared_node: NodeProcess, tmp_path: Path) -> Iterator[Fleet]:
    with running_fleet(tmp_path, shared_node.address) as fleet:
        yield fleet


@pytest.fixture
def tasks(fleet: Fleet) -> Iterator[KeptTasks]:
    """Stands in for a worker's mover."""
    with fleet.app.connection_for_write() as connection:
        yield KeptTasks(connection.default_channel, fleet.store)


def queued(fleet: Fleet, queue: str = "celery") -> list[str]:
    """The ids of the tasks in a list, from its head."""
    messages = reversed(fleet.store.lrange(queue, 0, -1))
    return [json.loads(message)["headers"]["id"] for message in messages]


def move_all(tasks: KeptTasks) -> None:
    wait_until(lambda: tasks.move_due() is None)


def test_a_killed_worker_takes_no_deferred_task_with_it(
    fleet: Fleet, client: Turnstile, name: str
) -> None:
    connection = limited(name, 20)
    blockers = [client.acquire(connection) for _ in range(20)]
    worker = fleet.start("--prefetch-multiplier", "1")
    fleet.show_client()
    sent = [fleet.send("quick", connection) for _ in blockers]
    for task in sent:
        fleet.deferrals(task)
    wait_until(lambda: len(fleet.kept()) > 1, what="tasks that Redis stores")
    os.killpg(worker.process.pid, signal.SIGKILL)
    for blocker in blockers:
        blocker.give_back()
    fleet.start()
    # The task that the worker had taken waits for the visibility timeout, as any task would.
    wait_until(lambda: len({call["id"] for call in fleet.events("call")}) >= 19, 30, "the calls")


@pytest.mark.parametrize("pool", ["solo", "threads", "prefork", "gevent"] if IS_LONG else ["solo"])
def test_tasks_return_when_they_are_due_with_a_prefix_and_priorities(
    shared_node: NodeProcess, tmp_path: Path, pool: str
) -> None:
    options = {"global_keyprefix": "shop:", "priority_steps": [0, 5], "sep": ":"}
    with running_fleet(tmp_path, shared_node.address, broker_transport_options=options) as fleet:
        worker = fleet.start("--pool", pool)
        late, _ = fleet.send_later(HOUR)
        for priority in (0, 7):
            task, due = fleet.send_later(0.2, priority=priority)
            fleet.result(task)
            (run,) = fleet.events("run", task)
            assert run["at"] >= due
            assert (run["priority"], run["redelivered"]) == (priority, False)
        expired, _ = fleet.send_later(0.2, expires=datetime.now(timezone.utc))
        key = f"celery-task-meta-{expired}"
        wait_until(lambda: b"REVOKED" in (fleet.store.get(key) or b""), what="the expiry")
        assert [message["headers"]["id"] for _, message in fleet.kept("shop:")] == [late]
        assert worker.warnings() == []


def test_the_last_worker_leaves_the_tasks_in_their_queue_and_the_next_takes_them_out(
    fleet: Fleet,
) -> None:
    worker = fleet.start()
    sent = [fleet.send_later(HOUR)[0] for _ in range(250)]
    worker.process.terminate()
    worker.process.wait(60)
    assert (queued(fleet), fleet.kept()) == (sent, [])
    new = fleet.send("echo")
    fleet.start("--pool", "solo")
    fleet.result(new)
    assert [message["headers"]["id"] for _, message in fleet.kept()] == sent
    assert [run["id"] for run in fleet.events("run")] == [new]


def test_tasks_stay_while_another_worker_listens(fleet: Fleet, tasks: KeptTasks) -> None:
    fleet.send_later(HOUR)
    with fleet.store.pubsub() as listener:
        listener.subscribe(tasks.topic)
        wait_until(listener.get_message)
        tasks.release()
    assert (queued(fleet), len(fleet.kept())) == ([], 1)


def test_only_a_new_first_task_wakes_the_workers(fleet: Fleet, tasks: KeptTasks) -> None:
    with fleet.store.pubsub() as listener:
        listener.subscribe(tasks.topic)
        wait_until(listener.get_message)
        for hours in (2, 3, 1):
            fleet.send_later(hours * HOUR)
        fleet.store.publish(tasks.topic, "end")
        assert [wait_until(listener.get_message)["data"] for _ in range(3)] == [b"", b"", b"end"]


def test_due_tasks_pass_new_ones_in_their_order_but_do_not_starve_them(
    fleet: Fleet, tasks: KeptTasks
) -> None:
    new, due = fleet.send("echo"), []
    for count in (2, 198, 2):
        due += [fleet.send_later(0.001)[0] for _ in range(count)]
        move_all(tasks)
    assert queued(fleet) == [*due[:200], new, *due[200:]]
    assert fleet.store.exists("unacked", "unacked_index", "turnstile.deferred") == 0


def test_new_tasks_run_although_a_few_due_tasks_keep_the_workers_busy(
    fleet: Fleet, tasks: KeptTasks
) -> None:
    new = [fleet.send("echo") for _ in range(3)]
    due, taken = [fleet.send_later(0.001)[0]], []
    for _ in range(23):
        due += [fleet.send_later(0.001)[0] for _ in range(10)]
        move_all(tasks)
        taken += [json.loads(fleet.store.rpop("celery"))["headers"]["id"] for _ in range(10)]
    assert [task for task in taken if task in new] == new
    assert [taken.index(task) for task in new] == [200, 210, 220]
    assert [task for task in taken + queued(fleet) if task not in new] == due


def test_a_worker_without_turnstile_restores_an_overdue_task_and_it_is_not_doubled(
    fleet: Fleet, tasks: KeptTasks, monkeypatch: pytest.MonkeyPatch
) -> None:
    fleet.send_later(HOUR)
    monkeypatch.setattr("turnstile._celery.redis._OVERDUE_SECONDS", -2)
    overdue, _ = fleet.send_later(0.001)
    with fleet.app.connection_for_read() as connection:
        channel = connection.default_channel
        channel.qos.restore_visible()
        assert queued(fleet) == [overdue]
        # It is unacknowledged again, now in a worker.
        channel.basic_get("celery")
        wait_until(lambda: tasks.move_due() > 1)
        assert (queued(fleet), len(fleet.kept())) == ([], 1)


def test_a_broken_queue_holds_up_no_other(fleet: Fleet, tasks: KeptTasks) -> None:
    fleet.send_later(0.001, queue="broken")
    task, _ = fleet.send_later(0.001)
    fleet.store.set("broken", "no list")
    move_all(tasks)
    assert (queued(fleet), fleet.store.hlen("unacked")) == ([task], 1)


def test_the_event_of_a_sent_task_is_not_delayed(fleet: Fleet) -> None:
    fleet.app.conf.task_send_sent_event = True
    with fleet.store.pubsub(ignore_subscribe_messages=True) as listener:
        listener.psubscribe("*celeryev*")
        wait_until(fleet.store.pubsub_numpat)
        fleet.send_later(HOUR)
        assert wait_until(listener.get_message)["channel"].endswith(b"task.sent")
    assert len(fleet.kept()) == 1


def test_without_the_right_to_scripts_a_worker_warns_once_and_tasks_have_a_countdown(
    fleet: Fleet, client: Turnstile, name: str
) -> None:
    fleet.store.execute_command("ACL", "SETUSER", "default", "-eval")
    blocker = client.acquire(limited(name))
    worker = fleet.start(worker_eta_task_limit=7)
    fleet.show_client()
    task = fleet.send("quick", limited(name))
    fleet.deferrals(task)
    blocker.give_back()
    assert fleet.result(task) == "response"
    (warning,) = [line for line in worker.warnings() if "WARNING" in line]
    assert "7 of them block this worker (worker_eta_task_limit)" in warning
    assert "Allow the broker's user to run scripts" in warning


@pytest.mark.long
def test_a_worker_goes_on_after_it_has_lost_its_connections(fleet: Fleet) -> None:
    fleet.start()
    fleet.store.client_kill_filter(_type="pubsub")
    fleet.store.client_kill_filter(_type="normal", skipme=True)
    fleet.result(fleet.send_later(0.2)[0])


@pytest.mark.long
def test_tasks_return_through_sentinel(fleet: Fleet, tmp_path: Path) -> None:
    with running_sentinel(tmp_path, fleet.url) as url:
        settings = {"broker_url": url, "broker_transport_options": {"master_name": "main"}}
        fleet.app.conf.update(settings)
        worker = fleet.start(**settings)
        late, _ = fleet.send_later(HOUR)
        fleet.result(fleet.send_later(0.2)[0])
        assert len(fleet.kept()) == 1
        worker.process.terminate()
        worker.process.wait(60)
        assert (queued(fleet), worker.warnings()) == ([late], [])


@pytest.mark.long
def test_another_broker_has_a_warning_if_deferred_tasks_can_block_it(fleet: Fleet) -> None:
    assert fleet.start(broker_url="memory://").warnings() == []
    (warning,) = fleet.start(broker_url="memory://", worker_eta_task_limit=7).warnings()
    assert "Unset worker_eta_task_limit" in warning
