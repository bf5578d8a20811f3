"""Deferred Celery tasks stay in RabbitMQ until they are due."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from harness import NodeProcess, wait_until
from kombu import Exchange, Queue

from turnstile import Turnstile

from .celery_fleet import Fleet, limited, running_fleet
from .celery_support import running_rabbitmq

pytestmark = [pytest.mark.long, pytest.mark.xdist_group("rabbitmq")]


class Rabbit(NamedTuple):
    address: str
    control: Callable[..., None]


@pytest.fixture(scope="module")
def rabbit(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rabbit]:
    with running_rabbitmq(tmp_path_factory.mktemp("rabbitmq")) as (address, control):
        yield Rabbit(address, control)


@pytest.fixture
def fleet(rabbit: Rabbit, shared_node: NodeProcess, tmp_path: Path, name: str) -> Iterator[Fleet]:
    """Each test has a virtual host of its own."""
    rabbit.control("add_vhost", name)
    rabbit.control("set_permissions", "-p", name, "guest", ".*", ".*", ".*")
    url = f"amqp://{rabbit.address}/{name}"
    with running_fleet(tmp_path, shared_node.address, broker_url=url) as fleet:
        yield fleet


def waiting_in(fleet: Fleet, queue: str) -> int:
    with fleet.app.connection_for_read() as connection:
        return int(connection.default_channel.queue_declare(queue, passive=True).message_count)


@pytest.mark.parametrize(
    ("queue_type", "exchange_type"),
    [
        ("classic", "direct"),
        ("quorum", "direct"),
        ("quorum", "topic"),
        ("classic", "fanout"),
        ("classic", "headers"),
    ],
)
def test_deferred_tasks_do_not_block_a_worker_and_return_as_they_came(
    fleet: Fleet, client: Turnstile, name: str, queue_type: str, exchange_type: str
) -> None:
    settings = {"task_default_queue_type": queue_type}
    fleet.app.conf.update(settings)
    if exchange_type != "direct":
        settings["exchange_type"] = exchange_type
        exchange, arguments = Exchange("work", exchange_type), {"x-queue-type": queue_type}
        fleet.app.conf.task_queues = [Queue("celery", exchange, "a.b", queue_arguments=arguments)]
    worker = fleet.start(**settings)
    fleet.show_client()

    client.acquire(limited(name))
    for _ in range(20):
        fleet.send("call", limited(name))
    wait_until(lambda: len({it["id"] for it in fleet.events("deferred")}) == 20, 30, "all tasks")
    assert fleet.result(fleet.send("call", limited(name + "-idle"))) == "response"

    blocker = client.acquire(limited(name + "-short"))
    task = fleet.send("quick", limited(name + "-short"), priority=7, headers={"trace": "abc"})
    # It passes the same queues each time, which RabbitMQ could take for a cycle.
    received = f"[{task}] received"
    wait_until(lambda: worker.log.read_text().count(received) >= 3, 30, "two returns")
    blocker.give_back()
    assert fleet.result(task) == "response"
    direct = fleet.send("quick", limited(name + "-free"), priority=7, headers={"trace": "abc"})
    fleet.result(direct)
    (expected,), (returned,) = fleet.events("run", direct), fleet.events("run", task)
    assert returned == expected | {"id": task, "at": returned["at"]}
    assert worker.warnings() == []


def test_a_task_returns_in_one_go_and_is_not_held_up_by_a_longer_delay(fleet: Fleet) -> None:
    fleet.start()
    fleet.send_later(86400)
    for task, due in [fleet.send_later(delay) for delay in (3.175, 1.6, 0.31, 0.001)]:
        fleet.result(task)
        (run,) = fleet.events("run", task)
        assert run["at"] >= due - 0.03
    assert len(fleet.events("run")) == 4
    assert waiting_in(fleet, "turnstile.delay.819200ms") == 1


def test_tasks_reach_their_queue_without_a_worker_and_outlast_a_restart(
    fleet: Fleet, rabbit: Rabbit
) -> None:
    fleet.send_later(6.4)
    assert wait_until(lambda: waiting_in(fleet, "turnstile.delay.6400ms")) == 1
    rabbit.control("stop_app")
    rabbit.control("start_app")
    fleet.send_later(0.1)
    wait_until(lambda: waiting_in(fleet, "celery") == 2, 60, "both tasks")


def test_a_queue_that_is_gone_holds_up_no_other(fleet: Fleet) -> None:
    for _ in range(50):
        fleet.send_later(0.1, queue="gone", declare=[])
    fleet.send_later(0.1)
    wait_until(lambda: waiting_in(fleet, "celery") == 1, 60, "the task")


@pytest.mark.parametrize("lacking", ["configure", "write", "read"])
def test_without_a_right_a_worker_warns_once_and_tasks_have_a_countdown(
    fleet: Fleet, rabbit: Rabbit, client: Turnstile, name: str, lacking: str
) -> None:
    rights = ("^(?!turnstile)" if it == lacking else ".*" for it in ("configure", "write", "read"))
    rabbit.control("set_permissions", "-p", name, "guest", *rights)
    blocker = client.acquire(limited(name))
    worker = fleet.start()
    fleet.show_client()
    task = fleet.send("quick", limited(name))
    fleet.deferrals(task)
    blocker.give_back()
    assert fleet.result(task) == "response"
    (warning,) = [line for line in worker.warnings() if "WARNING" in line]
    assert "4 of them block this worker (its prefetch)" in warning
    assert "configure, write and read ^turnstile" in warning
