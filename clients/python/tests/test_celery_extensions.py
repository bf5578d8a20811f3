"""``TurnstileTask`` beside Django, Sentry and celery_once, and with a kombu that has changed."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from harness import PATIENCE, environment

from turnstile._celery.redis import _PRIVATE_METHODS

from .celery_support import running_jobs
from .test_celery_task import limited

DJANGO = """
import celery, django.conf
from celery.contrib.django.task import DjangoTask
from django.db import transaction
from turnstile.celery import TurnstileTask

database = {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}
django.conf.settings.configure(DATABASES={"default": database})
class OursFirst(TurnstileTask, DjangoTask): pass
class OursLast(DjangoTask, TurnstileTask): pass

ways = [(TurnstileTask, None), (None, TurnstileTask), (None, OursFirst), (OursLast, None)]
for task_cls, base in ways:
    app, runs = celery.Celery(broker="memory://", task_cls=task_cls), []
    app.conf.task_always_eager = True
    @app.task(base=base, shared=False)
    def sync(number): runs.append(number)
    with transaction.atomic():
        sync.delay_on_commit(1)
        sync.apply_async_on_commit([2])
        runs.append(0)
    assert runs == [0, 1, 2], runs
"""

RENAMING = """
import importlib.machinery

def get_code(loader, name, original=importlib.machinery.SourceFileLoader.get_code):
    if not name.startswith("kombu.transport."):
        return original(loader, name)
    return compile(loader.get_source(name).replace({0!r}, {0!r} + "_renamed"), loader.path, "exec")

importlib.machinery.SourceFileLoader.get_code = get_code
from celery_jobs import app
"""


def running(folder, node, module):
    shutil.copy(Path(__file__).with_name("celery_jobs.py"), folder)
    return running_jobs(folder, [node.address], 2, module)


@pytest.fixture(scope="module")
def jobs(shared_node, tmp_path_factory):
    with running(tmp_path_factory.mktemp("celery"), shared_node, "celery_extensions") as jobs:
        yield jobs


def test_a_django_project_sends_its_tasks_on_commit():
    variables = environment() | {"DJANGO_SETTINGS_MODULE": "settings"}
    subprocess.run([sys.executable, "-c", DJANGO], env=variables, check=True, timeout=PATIENCE)


@pytest.mark.parametrize("base", ["OursFirst", "OursLast"])
@pytest.mark.parametrize(("kind", "result"), [("call", "response"), ("resume", ["response", 1])])
def test_celery_once_does_not_take_a_deferral_for_a_duplicate(
    jobs, client, name, base, kind, result
):
    blocker = client.acquire(limited(name))
    task = jobs.result(jobs.send("send", f"{kind} {base}", limited(name)))
    jobs.deferrals(task, 3)
    blocker.give_back()
    assert jobs.result(task) == result


def test_with_sentry_a_chain_keeps_its_niceness_and_a_deferral_is_no_error(jobs, client, name):
    blocker = client.acquire(limited(name))
    headers = {"turnstile_niceness": 7, "turnstile_scoping": {"fairnessKey": "acme"}}
    second, last = jobs.result(jobs.send("send_chain", headers, limited(name)))
    jobs.deferrals(second, 2)
    blocker.give_back()
    assert jobs.result(last) == [[7, "acme"]] * 3
    assert jobs.store.lrange("reports", 0, -1) == []


@pytest.mark.parametrize(
    "method",
    [
        pytest.param(it, marks=() if it == "_lookup" else pytest.mark.long)
        for it in _PRIVATE_METHODS
    ],
)
def test_if_kombu_renames_a_method_deferred_tasks_have_a_countdown(
    shared_node, tmp_path, client, name, method
):
    (tmp_path / "renaming.py").write_text(RENAMING.format(method))
    with running(tmp_path, shared_node, "renaming") as jobs:
        blocker = client.acquire(limited(name))
        task = jobs.send("quick", limited(name))
        jobs.deferrals(task, 2)
        blocker.give_back()
        assert jobs.result(task) == "response"
    assert (tmp_path / "worker.log").read_text().count("Upgrade turnstile-client") == 1
