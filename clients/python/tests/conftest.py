from __future__ import annotations

import os
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import Cluster, NodeProcess

from turnstile import BlockingThrottling, Connection, RateLimit, Turnstile
from turnstile.testing import FakeTurnstile

from .http_platform import Platform, running_platform

# The search for doctests would import them.
collect_ignore = ["celery_app.py", "celery_jobs.py", "celery_reruns.py", "forked_app.py"]
# The differential suite is a stage of its own: `pytest tests/same_result`.
collect_ignore += ["same_result"]


@pytest.fixture(autouse=True)
def start_with_first_node(monkeypatch: pytest.MonkeyPatch) -> None:
    """Makes clients start with the first node instead of a random one."""
    monkeypatch.setattr("turnstile._session.randrange", lambda _: 0)


@pytest.fixture(scope="session")
def shared_node() -> Iterator[NodeProcess]:
    """A node for all tests, which must not stop it."""
    with NodeProcess(["--memory"]) as node:
        yield node


@pytest.fixture(scope="session")
def temporal() -> Iterator[str]:
    """The address of a Temporal server for all tests."""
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
    cluster = Cluster.start(tmp_path, ["--enable-fault-injection"])
    yield cluster
    cluster.end()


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


@pytest.fixture
def patient_client(client: Turnstile, monkeypatch: pytest.MonkeyPatch) -> Turnstile:
    """A connected client of the shared node, whose tries succeed on a busy machine too."""
    for module in ("_link", "_pending", "_session"):
        monkeypatch.setattr(f"turnstile.{module}.ANSWER_TIMEOUT_SECONDS", 60)
    client.acquire(Connection("test", "connects", rate_limit=RateLimit(1000, 1))).done()
    return client


@pytest.fixture(params=["node", "fake"])
def either(request: pytest.FixtureRequest) -> BlockingThrottling:
    """A client of the shared node, and then a fake."""
    return FakeTurnstile() if request.param == "fake" else request.getfixturevalue("patient_client")
