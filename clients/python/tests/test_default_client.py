"""Which node the plain ``throttle`` and the default client use."""

from __future__ import annotations

import asyncio
import os
import pickle
from collections.abc import Callable, Iterator

import pytest
from harness import BINARY, PATIENCE, NodeProcess, free_ports

from turnstile import Connection, RateLimit, Turnstile, default_client, throttle
from turnstile.decorator import replace_default_client
from turnstile.testing import installed

HOURLY = RateLimit(1, 3600)


@pytest.fixture(autouse=True)
def new_process(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """No default client exists yet, and nothing listens at the default address."""
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    monkeypatch.delenv("TURNSTILE_NODES", raising=False)
    monkeypatch.setattr("turnstile._process.DEFAULT_NODE", f"127.0.0.1:{free_ports(1)[0]}")
    former = replace_default_client(None)
    yield
    made = replace_default_client(former)
    if isinstance(made, Turnstile):
        made.close()


def job(name: str) -> Callable[[], str | None]:
    return throttle(name, rate=HOURLY)(lambda: "ran")


def is_used(client: Turnstile, name: str) -> bool:
    """Whether the client's node has charged the slot of a job."""
    return client.try_acquire(Connection("function", name, rate_limit=HOURLY)) is None


def test_a_default_client_that_was_made_before_uses_the_embedded_node() -> None:
    early = default_client()
    assert job("plain")() is None

    @throttle("async", rate=HOURLY)
    async def later() -> str:
        return "ran"

    with Turnstile.embedded(memory=True, log="error") as embedded:
        early.acquire(Connection("function", "kept", rate_limit=HOURLY), timeout=PATIENCE).done()
        early.penalize(Connection("function", "paused", rate_limit=HOURLY), 60)
        assert (job("plain")(), asyncio.run(later())) == ("ran", "ran")
        assert all(is_used(embedded, name) for name in ("kept", "paused", "plain", "async"))
        with pickle.loads(pickle.dumps(early)) as copy:
            assert is_used(copy, "plain")
        with installed():
            assert job("plain")() == "ran"
        with Turnstile.embedded(memory=True, log="error"):
            assert job("plain")() is None, "a second node does not replace the first"
        assert job("after the fake")() == "ran"
    assert job("closed")() is None


def test_nodes_in_the_environment_go_before_the_embedded_node(
    shared_node: NodeProcess, client: Turnstile, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_NODES", shared_node.address)
    with Turnstile.embedded(memory=True, log="error") as embedded:
        assert job(name)() == "ran"
        assert (is_used(client, name), is_used(embedded, name)) == (True, False)


def test_the_default_address_is_used_while_there_is_no_embedded_node(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with NodeProcess(["--memory"]) as node:
        monkeypatch.setattr("turnstile._process.DEFAULT_NODE", node.address)
        assert job("job")() == "ran"
        with Turnstile.embedded(memory=True, log="error"):
            assert job("job")() == "ran"
        assert job("job")() is None


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_a_forked_process_uses_the_inherited_node_until_it_has_its_own() -> None:
    with Turnstile.embedded(memory=True, log="error") as embedded:
        assert job("parent")() == "ran"
        child = os.fork()
        if child == 0:
            results = []
            try:
                results += [job("parent")(), job("child")()]
                with Turnstile.embedded(memory=True, log="error"):
                    results.append(job("parent")())
            finally:
                os._exit(0 if results == [None, "ran", "ran"] else 1)
        assert os.waitpid(child, 0)[1] == 0
        assert is_used(embedded, "child")
