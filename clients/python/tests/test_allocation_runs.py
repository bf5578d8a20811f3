"""Allocation clients in processes that fork, die and restart."""

from __future__ import annotations

import os
import pickle
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from harness import BINARY, NodeProcess, environment, wait_until

from turnstile import AllocationClient, Closed, Superseded
from turnstile._allocations import run_file

from .test_fork import exit_code, fork

HOLDER = """
import sys
from turnstile import AllocationClient
api = AllocationClient(sys.argv[1], sys.argv[2:]).resource("api")
api.acquire()
print(api.rate, flush=True)
sys.stdin.read()
"""


@pytest.fixture
def nodes() -> Iterator[list[str]]:
    """A node on which no lease and no window ends during a test."""
    with NodeProcess(["--memory", "--client-timeout=10m"]) as node:
        command = [BINARY, "allocations", "set", "api", "--limit=60000/10m", "--node", node.address]
        subprocess.run(command, check=True, capture_output=True, env=environment())
        yield [node.address]


@contextmanager
def holder(name: str, nodes: list[str]) -> Iterator[tuple[subprocess.Popen[bytes], float]]:
    """Runs a process that has the whole share. The block gets it, and its rate."""
    command = [sys.executable, "-c", HOLDER, name, *nodes]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout is not None
            yield process, float(process.stdout.readline())
        finally:
            process.kill()


def beat(client: AllocationClient) -> None:
    """Lets the client send its next heartbeat now, and waits for the answer."""
    share = client._run.share("api")
    answered_at = share._refilled_at
    client._run._wake.set()
    wait_until(lambda: share._refilled_at > answered_at or client._run.error, what="a heartbeat")


def wait_for_rate(client: AllocationClient, rate: float) -> None:
    api = client.resource("api")
    wait_until(lambda: beat(client) or api.rate == rate, what="the share")


def test_a_restarted_process_gets_the_share_of_the_killed_one(nodes: list[str], name: str) -> None:
    with holder(name, nodes) as (_, rate):
        assert rate > 90
    with AllocationClient(name, nodes) as client:
        api = client.resource("api")
        wait_until(lambda: api.rate == rate, what="the share")


def test_a_restarted_process_gets_the_share_of_the_stopped_one(nodes: list[str], name: str) -> None:
    for _ in range(2):
        with AllocationClient(name, nodes) as client:
            api = client.resource("api")
            wait_until(lambda: api.rate > 90, what="the share")  # noqa: B023


def test_a_former_process_that_is_only_silent_keeps_its_share(nodes: list[str], name: str) -> None:
    with holder(name, nodes) as (process, rate):
        process.send_signal(signal.SIGSTOP)
        with AllocationClient(name, nodes) as client:
            api = client.resource("api")
            for _ in range(3):
                beat(client)
                assert api.rate < 1
            process.kill()
            wait_for_rate(client, rate)


def test_a_living_former_run_hands_over_at_its_next_heartbeat(nodes: list[str], name: str) -> None:
    with AllocationClient(name, nodes) as older:
        older.resource("api").acquire()
        rate = older.resource("api").rate
        with AllocationClient(name, nodes) as newer:
            beat(newer)
            assert newer.resource("api").rate < 1
            beat(older)
            wait_for_rate(newer, rate)
            with pytest.raises(Superseded):
                older.resource("api").acquire()


def test_a_former_run_that_stops_does_not_end_the_later_one(nodes: list[str], name: str) -> None:
    with AllocationClient(name, nodes) as older:
        older.resource("api").acquire()
        with AllocationClient(name, nodes) as newer:
            beat(newer)
            older.stop()
            assert newer._run._call(
                "POST",
                f"{newer._run._path}/heartbeat",
                {"token": newer._run._token, "resources": []},
            )


def test_a_forked_child_inherits_no_share(nodes: list[str], name: str) -> None:
    with AllocationClient(name, nodes) as client:
        api = client.resource("api")
        api.acquire()
        rate = api.rate

        def child() -> None:
            assert api.rate == 0
            assert not api.try_acquire()
            assert client._run._id == f"{name}#1"
            client.stop()
            with pytest.raises(Closed):
                api.acquire()

        # The second child replaces the first, and so gets its id.
        assert [exit_code(fork(child)) for _ in range(2)] == [0, 0]
        assert exit_code(fork(client.stop)) == 0
        beat(client)
        assert api.rate > rate / 3


def test_a_child_without_a_folder_is_named_after_its_process(
    nodes: list[str], name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse() -> None:
        raise PermissionError

    monkeypatch.setattr(run_file, "_folder", refuse)
    with AllocationClient(name, nodes) as client:
        client.resource("api").acquire()

        def child() -> None:
            assert client.resource("api").rate == 0
            assert client._run._id == f"{name}#pid{os.getpid()}"

        assert exit_code(fork(child)) == 0


def test_a_share_cannot_be_passed_to_a_spawned_process(nodes: list[str], name: str) -> None:
    with AllocationClient(name, nodes) as client:
        for each in (client, client.resource("api")):
            with pytest.raises(TypeError, match="create an AllocationClient in each process"):
                pickle.dumps(each)
