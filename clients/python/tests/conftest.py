from __future__ import annotations

import gc
import os
import sys
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import Cluster, NodeProcess

from turnstile import BlockingThrottling, Turnstile
from turnstile.testing import FakeTurnstile

from .http_platform import Platform, running_platform
from .patience import lengthen_timeouts
from .recorder import install_manual_time

# The search for doctests would import them.
collect_ignore = ["celery_app.py", "celery_jobs.py", "celery_reruns.py", "forked_app.py"]
collect_ignore += ["celery_door.py", "celery_brokers.py", "celery_extensions.py"]
# The differential suite is a stage of its own: `pytest tests/same_result`.
collect_ignore += ["same_result"]

# Without cached bytecode, each worker and each program of a test would compile the client again.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

_GROUPS = {
    "test_temporal.py": "temporal",
    "test_temporal_waits.py": "temporal",
    "test_temporal_codec.py": "temporal",
    "test_temporal_backlog.py": "temporal",
    "test_temporal_door.py": "temporal",
    "test_celery_door.py": "door",
    "test_celery.py": "celery",
    "test_celery_extensions.py": "extensions",
    "test_package.py": "package",
    "test_celery_reruns.py": "reruns",
    "test_celery_task.py": "tasks",
}
"""The groups of tests that share a server or an installation, and so run in one worker. The names
of files also apply in ``same_result``.
"""

_ORDER = [*_GROUPS, "test_holds.py", "test_celery_backlog.py"]
"""The files that take longest. They start first."""


# pytest-xdist reads the groups in the same hook.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    ranks = {file: rank for rank, file in enumerate(_ORDER)}
    items.sort(key=lambda item: ranks.get(item.path.name, len(ranks)))
    for item in items:
        if group := _GROUPS.get(item.path.name):
            item.add_marker(pytest.mark.xdist_group(group))


def pytest_collection_finish() -> None:
    # Many tests collect garbage, which would search all imported libraries each time.
    gc.freeze()


@pytest.fixture(autouse=True)
def patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """Lets tries succeed on a busy machine too."""
    lengthen_timeouts(monkeypatch)


@pytest.fixture(autouse=True)
def start_with_first_node(monkeypatch: pytest.MonkeyPatch) -> None:
    """Makes clients start with the first node instead of a random one."""
    monkeypatch.setattr("turnstile._sessions.session.randrange", lambda _: 0)


@pytest.fixture(scope="session")
def shared_node() -> Iterator[NodeProcess]:
    """A node for all tests of a worker, which must not stop it."""
    with NodeProcess(["--memory"]) as node:
        yield node


@pytest.fixture(scope="session")
def temporal() -> Iterator[str]:
    """The address of a Temporal server for all tests of a worker."""
    # Other tests run without Temporal's SDK.
    from .temporal_server import running_temporal

    with running_temporal() as address:
        yield address


@pytest.fixture
def node() -> Iterator[NodeProcess]:
    """A node for one test, which may stop it."""
    with NodeProcess(["--memory"]) as node:
        yield node


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    """A cluster of three nodes for one test."""
    with Cluster.start(tmp_path, ["--enable-fault-injection"]) as cluster:
        yield cluster


@pytest.fixture
def client(shared_node: NodeProcess) -> Iterator[Turnstile]:
    """A client of the shared node."""
    with Turnstile([shared_node.address]) as client:
        yield client


@pytest.fixture
def name() -> str:
    """A unique name for a connection."""
    return uuid.uuid4().hex


@pytest.fixture
def platform(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Platform]:
    """A platform in this process, which is reached without the proxies of the environment."""
    for variable in list(os.environ):
        if variable.lower().endswith("_proxy"):
            monkeypatch.delenv(variable)
    # Loading the usual certificates would take most of each test's time.
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path))
    with running_platform() as platform:
        yield platform


@pytest.fixture(params=["node", "fake"])
def either(request: pytest.FixtureRequest) -> BlockingThrottling:
    """A client of the shared node, and then a fake."""
    return FakeTurnstile() if request.param == "fake" else request.getfixturevalue("client")


@pytest.fixture
def manual_time(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Replaces the module ``time`` for the session protocol and for the test's own file."""
    install_manual_time(monkeypatch, request.module)
