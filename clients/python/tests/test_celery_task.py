"""``TurnstileTask`` with a real worker, Redis and a node."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from celery import Celery
from celery.app.trace import trace_task
from celery.backends.cache import CacheBackend
from celery.exceptions import Ignore, Reject
from harness import ROOT, NodeProcess, environment, labels, wait_until

from turnstile import Connection, Headroom, InvalidInput, RateLimit, Turnstile
from turnstile._jobs.job import current_job
from turnstile.celery import TurnstileTask
from turnstile.testing import FakeTurnstile

from .celery_support import Jobs, running_jobs, running_redis, running_worker

WINDOW = 1000


@pytest.fixture(scope="module")
def jobs(shared_node: NodeProcess, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Jobs]:
    """A worker with one child, so that a task that holds it blocks all others."""
    with running_jobs(tmp_path_factory.mktemp("celery"), [shared_node.address], 1) as jobs:
        yield jobs


def limited(name: str, count: int = 1, **more: object) -> dict[str, object]:
    """A connection that stays full until its test gives a slot back."""
    limit = {"requestCount": count, "windowSeconds": WINDOW, **more}
    return {"platform": "celery", "connection": name, "rateLimit": limit}


def test_a_task_makes_way_before_its_code_and_keeps_its_id_and_retries(
    jobs: Jobs, client: Turnstile, name: str
) -> None:
    blocker = client.acquire(limited(name))
    task = jobs.send("quick", limited(name))
    jobs.deferrals(task, 3)
    assert jobs.result(jobs.send("call", limited(name + "-idle"))) == "response"
    blocker.give_back()
    assert jobs.result(task) == "response"
    assert [run["retries"] for run in jobs.events("run", task)] == [0]
    assert len(jobs.events("call", task)) == 1


def test_a_waiting_task_is_labelled_with_its_name_and_id(
    jobs: Jobs, client: Turnstile, name: str
) -> None:
    # The window is shorter than the task's patience, so it waits in the queue.
    connection = limited(name, windowSeconds=40)
    blocker = client.acquire(connection)
    task = jobs.send("patient", connection)
    wait_until(lambda: labels(client.nodes[0], f"celery/{name}") == [f"patient/{task}"])
    blocker.give_back()
    assert jobs.result(task) == "response"


def test_a_chain_in_a_chord_continues_after_a_deferral(
    jobs: Jobs, client: Turnstile, name: str
) -> None:
    blocker = client.acquire(limited(name))
    before = len(jobs.events("deferred"))
    jobs.send("start_canvas", limited(name), name)
    wait_until(lambda: len(jobs.events("deferred")) > before, 60, "a deferral")
    blocker.give_back()
    assert jobs.result(name) == ["response", "other"]


def test_autoretry_counts_only_the_failed_call_and_makes_a_new_request(
    jobs: Jobs, client: Turnstile, name: str
) -> None:
    blocker = client.acquire(limited(name))
    task = jobs.send("fail_once", limited(name))
    jobs.deferrals(task, 3)
    blocker.give_back()
    assert jobs.result(task) == "recovered"
    runs = [(run["retries"], run["has_tickets"]) for run in jobs.events("run", task)]
    assert runs == [(0, False), *[(0, True)] * (len(runs) - 2), (1, False)]


def test_a_task_can_return_with_other_arguments(jobs: Jobs, client: Turnstile, name: str) -> None:
    blocker = client.acquire(limited(name))
    task = jobs.send("resume", limited(name))
    jobs.deferrals(task, 2)
    blocker.give_back()
    assert jobs.result(task) == "middle"


def test_a_task_with_more_calls_than_a_window_allows_ends(jobs: Jobs, name: str) -> None:
    task = jobs.send("call", *[limited(name, windowSeconds=1.5)] * 2)
    assert jobs.result(task) == "response"
    assert len(jobs.events("call", task)) == 2


def test_niceness_comes_from_the_task_or_its_message(
    jobs: Jobs, client: Turnstile, name: str
) -> None:
    connection = limited(name, 2, headroom={"reserve": 1})
    blocker = client.acquire(connection)
    nice = jobs.send("nice", connection)
    marked = jobs.send("call", connection, headers={"turnstile_niceness": 9})
    jobs.deferrals(nice, 2)
    jobs.deferrals(marked)
    urgent = jobs.send("nice", connection, headers={"turnstile_niceness": 0})
    assert jobs.result(urgent) == "response"
    assert jobs.events("call", nice) == jobs.events("call", marked) == []
    jobs.app.control.revoke(nice)
    blocker.done()


def test_a_connection_with_niceness_0_is_urgent_in_a_task_with_a_niceness(
    jobs: Jobs, client: Turnstile, name: str
) -> None:
    limit = RateLimit(2, WINDOW, headroom=Headroom(reserve=1))
    unset = Connection("celery", name, rate_limit=limit)
    client.acquire(unset).done()
    nice = jobs.send("nice", unset)
    jobs.deferrals(nice)
    urgent = jobs.send("nice", Connection("celery", name, niceness=0, rate_limit=limit))
    assert jobs.result(urgent) == "response"
    assert jobs.events("run", nice) == []
    jobs.app.control.revoke(nice)


def test_a_call_with_its_own_max_wait_fails_its_task(
    jobs: Jobs, client: Turnstile, name: str
) -> None:
    client.acquire(limited(name)).done()
    task = jobs.send("patient", limited(name), kwargs={"max_wait": 1})
    assert jobs.result(task, "FAILURE")["exc_type"] == "NotNow"


@pytest.mark.parametrize(
    "tickets",
    ["{", "[1]", '{"[\\"celery\\", \\"NAME\\"]": "damaged"}', '{"turnstile": {"turn": "damaged"}}'],
)
def test_a_task_with_damaged_tickets_makes_a_new_request(
    jobs: Jobs, name: str, tickets: str
) -> None:
    headers = {"turnstile_tickets": tickets.replace("NAME", name)}
    assert jobs.result(jobs.send("call", limited(name), headers=headers)) == "response"


def test_a_wrong_niceness_in_a_message_fails_its_task(jobs: Jobs, name: str) -> None:
    task = jobs.send("call", limited(name), headers={"turnstile_niceness": "low"})
    assert "turnstile_niceness" in jobs.result(task, "FAILURE")["exc_message"]


def test_the_programs_of_the_guide_work(shared_node: NodeProcess, tmp_path: Path) -> None:
    page = (ROOT / "docs/job-systems/celery.md").read_text()
    for program, code in re.findall(r"```python\n# (\w+\.py)\n(.*?)```", page, re.DOTALL):
        with (tmp_path / program).open("a") as file:
            file.write(code)
    with (
        running_redis(tmp_path) as url,
        running_worker(tmp_path, url, [shared_node.address], 2, "tasks"),
    ):
        output = subprocess.check_output(
            [sys.executable, "send.py"],
            cwd=tmp_path,
            env=environment() | {"REDIS_URL": url},
            text=True,
            timeout=120,
        )
    assert output == "page 99\n12 pages\n"


ONE_AN_HOUR = Connection("celery", "fake", rate_limit=RateLimit(1, 3600))


def blocked_task(send: Any = None, patience: float | None = 0, **options: object) -> Any:
    """A task whose call waits for an hour of a fake's clock, which it returns."""
    fake = FakeTurnstile()
    fake.acquire(ONE_AN_HOUR).done()

    def call() -> float:
        return fake.throttle(ONE_AN_HOUR, lambda: fake.clock.now, defer_after=patience)

    app = Celery(broker="memory://", set_as_current=False)
    app.send_task = send
    return app.task(base=TurnstileTask, shared=False, lazy=False, **options)(call)


def test_a_task_without_a_worker_waits() -> None:
    assert blocked_task(patience=None)() == 3600
    assert blocked_task(patience=None).apply().get() == 3600


def test_a_deferred_task_returns_within_the_visibility_timeout() -> None:
    countdowns: list[float] = []
    task = blocked_task(send=lambda *_, countdown, **__: countdowns.append(countdown))
    task.app.conf.broker_transport_options = {"visibility_timeout": 1200}
    task.push_request(id="one", called_directly=False, args=(), kwargs={}, delivery_info={})
    with pytest.raises(Ignore):
        task()
    assert countdowns == [600]


def test_a_deferral_stores_no_state_that_could_overwrite_the_next_result() -> None:
    events: list[str] = []

    class Backend(CacheBackend):
        def store_result(self, _id: str, _result: object, state: str, **_: object) -> None:
            events.append(state)

    task = blocked_task(send=lambda *_, **__: events.append("sent"))
    task.backend = Backend(task.app, backend="memory")
    trace_task(task, "one", (), {}, {"id": "one", "delivery_info": {}}, app=task.app)
    assert events == ["sent"]


def test_a_wrong_result_of_connection_of_fails_its_task() -> None:
    task = blocked_task(connection_of=lambda _task: {"platform": "celery"})
    with pytest.raises(InvalidInput, match=r"^rateLimit: "):
        task.apply().get()


def test_the_niceness_of_the_named_connection_is_the_default_of_other_calls() -> None:
    app = Celery(broker="memory://", set_as_current=False)

    @app.task(base=TurnstileTask, shared=False)
    def task(_: Connection) -> int | None:
        return current_job().niceness

    nice = Connection("celery", "fake", niceness=4, rate_limit=RateLimit(1, 3600))
    assert [task.apply([it]).get() for it in (nice, ONE_AN_HOUR)] == [4, None]


def test_an_eager_task_has_its_request_and_its_retries() -> None:
    app = Celery(broker="memory://", set_as_current=False)

    @app.task(base=TurnstileTask, bind=True, shared=False)
    def flaky(self: Any) -> tuple[object, ...]:
        if not self.request.retries:
            raise self.retry(exc=ConnectionError("no answer"))
        return self.request.id, self.request.is_eager, self.request.headers

    assert flaky.apply(task_id="one", headers={"a": 1}).get() == ("one", True, {"a": 1})


def test_an_eager_task_passes_its_niceness_to_its_replacement_and_its_callees() -> None:
    app = Celery(broker="memory://", backend="cache+memory://", set_as_current=False)
    options = {"base": TurnstileTask, "bind": True, "shared": False}

    @app.task(**options)
    def inner(_: Any) -> int | None:
        return current_job().niceness

    @app.task(niceness=5, **options)
    def outer(self: Any, is_replaced: bool) -> Any:
        return inner.apply().get() if is_replaced else self.replace(outer.s(True))

    assert outer.apply([False]).get() == 5
    assert outer.apply([False], headers={"turnstile_niceness": 2}).get() == 2


@pytest.mark.parametrize(("inherits", "expected"), [(True, (9, True)), (False, (None, False))])
def test_a_task_may_decline_its_inheritance(inherits: bool, expected: object) -> None:
    app = Celery(broker="memory://", backend="cache+memory://", set_as_current=False)

    @app.task(base=TurnstileTask, shared=False, inherits=inherits)
    def later() -> object:
        return current_job().niceness, current_job().scoping is not None

    @app.task(base=TurnstileTask, shared=False, inherits=inherits)
    def first() -> object:
        assert (current_job().niceness, current_job().scoping.fairness_key) == (9, "acme")
        return later.apply().get()

    headers = {"turnstile_niceness": 9, "turnstile_scoping": {"fairnessKey": "acme"}}
    assert first.apply(headers=headers).get() == expected


@pytest.mark.parametrize(
    ("acks_late", "redelivered", "error"),
    [(True, False, Reject), (True, True, ConnectionError), (False, False, ConnectionError)],
)
def test_a_task_that_can_not_be_sent_back_is_requeued_once_or_fails(
    acks_late: bool, redelivered: bool, error: type[Exception]
) -> None:
    def refuse(*_: object, **__: object) -> None:
        raise ConnectionError("the broker is away")

    task = blocked_task(acks_late=acks_late, send=refuse)
    delivery = {"redelivered": redelivered}
    task.push_request(id="one", called_directly=False, args=(), kwargs={}, delivery_info=delivery)
    with pytest.raises(error) as raised:
        task()
    assert getattr(raised.value, "requeue", False) == (error is Reject)


@pytest.mark.parametrize(
    ("option", "value"),
    [
        ("niceness", -1),
        ("defer_after", "1s"),
        ("max_countdown", 0),
        ("return_queue", 1),
        ("inherits", 1),
        ("strict_order", 1),
        ("connection_of", "github"),
    ],
)
def test_a_wrong_option_is_refused_when_the_task_is_registered(option: str, value: object) -> None:
    with pytest.raises(InvalidInput, match=f"^{option}: is {value!r}: must be"):
        blocked_task(**{option: value})


@pytest.mark.parametrize(
    ("module", "found"),
    [
        ("None", "it is not installed"),
        ("types.SimpleNamespace(__version__='5.3.6')", "5.3.6 is installed"),
        ("types.SimpleNamespace(__version__='6.0.0rc1')", "6.0.0rc1 is installed"),
    ],
)
def test_a_missing_or_unsupported_celery_has_a_clear_error(module: str, found: str) -> None:
    program = f"import sys, types; sys.modules['celery'] = {module}; import turnstile.celery"
    run = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert f"needs Celery 5.4 or a later 5.x, but {found}: pip install" in run.stderr
