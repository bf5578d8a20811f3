"""How a deferred Celery task runs again, and what later tasks inherit, in a real worker."""

from __future__ import annotations

import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from logging import getLogger
from pathlib import Path

import celery
import pytest
from harness import labels, wait_until
from kombu import serialization
from kombu.compression import decompress
from kombu.transport.virtual import Base64

from turnstile import Deferred, Turnstile

from .celery_support import running_jobs
from .test_celery_task import limited


def running_reruns(folder, node):
    shutil.copy(Path(__file__).with_name("celery_jobs.py"), folder)
    # With two children, Celery's own retries without a countdown could overwrite their results.
    return running_jobs(folder, [node.address], 1, "celery_reruns")


@pytest.fixture(scope="module")
def jobs(shared_node, tmp_path_factory):
    folder = tmp_path_factory.mktemp("celery")
    with running_reruns(folder, shared_node) as jobs:
        yield jobs


@pytest.fixture
def blocker(client, name):
    """The permit that fills ``limited(name)``."""
    permit = client.acquire(limited(name))
    yield permit
    permit.done()


def waiting(client, name):
    return labels(client.nodes[0], f"celery/{name}")


def take_message(jobs, queue):
    """Waits for a message in a queue without a consumer. Each priority has its own list."""
    wait_until(lambda: jobs.store.keys(f"{queue}*"), 60, f"a message in {queue}")
    return jobs.store.rpop(jobs.store.keys(f"{queue}*")[0])


def deferred_message(jobs, queue):
    """Waits for a message that Redis keeps for a queue without a consumer."""
    return json.dumps(wait_until(lambda: dict(jobs.kept()).get(queue), 60, f"a task for {queue}"))


def content_of(raw):
    """All of a message, except what belongs to one delivery or to Turnstile."""
    message = json.loads(raw)
    headers, properties = message["headers"], message["properties"]
    body = Base64().decode(message["body"])
    if "compression" in headers:
        body = decompress(body, headers["compression"])
    kind = message["content-type"]
    body = serialization.loads(body, kind, message["content-encoding"], accept=[kind])
    kept = ("priority", "reply_to", "correlation_id", "delivery_mode", "delivery_info", "app_id")
    return {
        "content type": kind,
        "body": json.loads(json.dumps(body, default=repr)),
        **{name: headers[name] for name in headers.keys() - {"eta", "turnstile_tickets"}},
        **{name: properties.get(name) for name in kept},
    }


@pytest.mark.usefixtures("blocker")
@pytest.mark.parametrize("is_retried", [False, True])
def test_a_deferral_sends_the_message_as_it_came(jobs, name, is_retried):
    later = jobs.app.signature("echo")
    task = jobs.app.signature(
        "consume", [limited(name), [1, {2}]], {"state": {}, "is_retried": is_retried}
    )
    task.stamp(batch="nightly")
    task.apply_async(
        queue=name,
        serializer="pickle",
        compression="zlib",
        priority=6,
        expires=3000,
        time_limit=90,
        soft_time_limit=80,
        retries=2,
        shadow="import",
        ignore_result=True,
        argsrepr="(secret)",
        kwargsrepr="{secret}",
        delivery_mode=1,
        app_id="billing",
        headers={"trace": "abc", "turnstile_niceness": 4},
        link=later,
        link_error=later,
        chain=[later],
    )
    original = take_message(jobs, name)
    jobs.store.lpush("celery", original)
    assert content_of(deferred_message(jobs, name)) == content_of(original)


@pytest.mark.usefixtures("blocker")
def test_the_return_queue_wins_over_the_route_of_the_task(jobs, name):
    task = jobs.send("routed", limited(name))
    assert content_of(deferred_message(jobs, "parked"))["id"] == task


@pytest.mark.parametrize(
    ("positions", "keywords", "changes"),
    [
        ([0], {}, {"kwargs": {"size": 3}}),
        ([], {"size": 0}, {"args": [None, None, 2]}),
        ([0], {}, {"kwargs": {"page": 2}}),
        ([], {"page": 0}, {"args": [None, None, 2]}),
    ],
)
def test_retry_after_a_deferral_merges_arguments_as_celery_does(
    jobs, blocker, name, positions, keywords, changes
):
    def send(connection):
        return jobs.send("retrying", connection, changes, *positions, kwargs=keywords)

    if "size" in {*keywords, *changes.get("kwargs", ())} or celery.version_info[:2] >= (5, 7):
        task = send(limited(name))
        jobs.deferrals(task)
        blocker.give_back()
        assert jobs.result(task) == jobs.result(send(None))
    else:
        # Celery's own retry drops such a task without a result.
        assert jobs.result(send(limited(name)), "FAILURE")["exc_type"] == "TypeError"


@pytest.mark.usefixtures("blocker")
def test_a_task_whose_message_can_not_be_encoded_fails_in_its_first_run(jobs, name):
    task = jobs.send("unsendable", limited(name))
    assert jobs.result(task, "FAILURE")["exc_type"] == "EncodeError"
    assert len(jobs.events("run", task)) == 1


def test_a_deferral_that_the_call_asks_for_counts_only_if_it_is_not_caught(jobs, blocker, name):
    assert jobs.result(jobs.send("expecting", limited(name), True)) == "handled"
    task = jobs.send("expecting", limited(name), False)
    jobs.deferrals(task)
    blocker.give_back()
    assert jobs.result(task) == "response"


def test_an_outer_handler_that_retries_keeps_the_progress_of_the_inner_one(jobs, blocker, name):
    task = jobs.send("retrying_twice", limited(name))
    jobs.deferrals(task)
    blocker.give_back()
    assert jobs.result(task) == "middle"
    assert len(jobs.events("call", task)) == 1


@pytest.mark.usefixtures("blocker")
def test_a_deferral_after_a_retry_does_not_double_the_task(jobs, name):
    task = jobs.send("cleaning_up", limited(name))
    wait_until(lambda: len(jobs.events("run", task)) == 2, 60, "the retry")
    assert jobs.events("deferred", task) == []


def test_a_run_can_repeat_the_request_ids_of_former_runs(jobs, blocker, name):
    task = jobs.send("with_ids", limited(f"{name}-idle", 1000), limited(name))
    jobs.deferrals(task, 2)
    blocker.give_back()
    assert jobs.result(task) == [1, 2]
    items = [call["item"] for call in jobs.events("call", task)]
    assert items == [1] * len(jobs.events("deferred", task)) + [1, 2]


def test_the_ticket_in_a_message_of_the_previous_release_keeps_its_position(
    jobs, client, blocker, name
):
    with pytest.raises(Deferred) as deferred:
        client.acquire(limited(name), defer_after=0)
    state = {"run": 1, "stays": True, "look": ["0123456789abcdef", [1], None, False]}
    stored = {json.dumps(["celery", name]): deferred.value.ticket, "turnstile": state}
    headers = {"turnstile_tickets": json.dumps(stored), "turnstile_stays": True}
    with ThreadPoolExecutor() as pool, Turnstile(client.nodes, logger=getLogger(name)) as other:
        pool.submit(other.acquire, limited(name), label="later")
        wait_until(lambda: waiting(client, name) == ["later"])
        task = jobs.send("call", limited(name), headers=headers)
        wait_until(lambda: len(waiting(client, name)) == 2)
        blocker.give_back()
        assert jobs.result(task) == "response"


def test_the_niceness_and_the_tenant_of_a_message_pass_along_its_canvas(jobs):
    headers = {"turnstile_niceness": 9, "turnstile_scoping": {"fairnessKey": "acme"}}
    inheriting = [
        *("first", "link", "errback", "after a plain task", "member", "chain in chord", "body"),
        *("replacement", "after a replacement", "subtask", "applied"),
    ]
    expected = dict.fromkeys(inheriting, "9 acme") | {
        "own scoping": "9 own",
        "own header": "3 acme",
        "subtask with option": "5 acme",
        "body of another's member": "5 None",
    }
    assert jobs.result(jobs.send("start", headers)) is None
    wait_until(lambda: jobs.store.hlen("reports") == len(expected), 60, "all tasks")
    reports = jobs.store.hgetall("reports")
    assert {label.decode(): report.decode() for label, report in reports.items()} == expected
