"""What clients report to the logger that they are given."""

from __future__ import annotations

import asyncio
import logging
import pickle
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from harness import IS_LONG, NodeProcess, metric, wait_until

from turnstile import (
    AllocationClient,
    AsyncTurnstile,
    Closed,
    Connection,
    Credentials,
    RateLimit,
    Turnstile,
    WrongType,
)
from turnstile._base.log import ClientLog, NodeLog

SECRET = Credentials(token="not-for-any-log")


class Recorded(list[str]):
    """A logger that records its messages, and then fails."""

    def info(self, message: str) -> None:
        self.append(f"info: {message}")
        raise OSError("the disk is full")

    def warning(self, message: str) -> None:
        self.append(f"warning: {message}")
        raise OSError("the disk is full")


@pytest.fixture
def log(monkeypatch: pytest.MonkeyPatch) -> Recorded:
    monkeypatch.setattr("turnstile._sessions.readiness.CHECK_SECONDS", 0.05)
    return Recorded()


def test_many_long_waits_are_one_warning(
    node: NodeProcess, log: Recorded, monkeypatch: pytest.MonkeyPatch
) -> None:
    count = 100_000 if IS_LONG else 500
    hourly = Connection("test", "a b", rate_limit=RateLimit(1, 3600))
    monkeypatch.setattr("turnstile._base.log.LONG_WAIT_SECONDS", 3600)

    async def main() -> None:
        async with AsyncTurnstile([node.address], SECRET, logger=log) as client:
            (await client.acquire(hourly)).done()
            waiters = [asyncio.ensure_future(client.acquire(hourly)) for _ in range(count)]
            # The client parks the rest.
            sent = min(count, 9000)
            await asyncio.to_thread(
                wait_until, lambda: metric(node, "turnstile_queued_requests") >= sent, 300
            )
            protocol = client._handle.sessions.first._protocol
            await asyncio.to_thread(wait_until, lambda: len(protocol.pending_acquires) == count)
            log.clear()
            monkeypatch.setattr("turnstile._base.log.LONG_WAIT_SECONDS", 0)
            await asyncio.to_thread(wait_until, lambda: log)
            stalls = client._handle.sessions.first._stalls
            check_at = stalls._check_at
            await asyncio.to_thread(wait_until, lambda: stalls._check_at > check_at + 0.2)
        await asyncio.gather(*waiters, return_exceptions=True)

    asyncio.run(main())
    (message,) = log
    waited = rf"warning: a call has waited \d+ s for 'test/a b'; waiting: {count}"
    assert re.fullmatch(f"{waited}; the limit .* has no room", message)


@pytest.mark.parametrize("kind", [Turnstile, AllocationClient])
def test_a_failover_a_lost_cluster_and_its_return_are_reported(
    kind: type, node: NodeProcess, log: Recorded, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    arguments = [] if kind is Turnstile else [name]
    with NodeProcess(["--memory", "--client-timeout=1s"]) as other:
        monkeypatch.setattr("random.randrange", lambda _: 0)
        with kind(*arguments, [node.address, other.address], SECRET, logger=log) as client:

            def has_reported(count: int) -> bool:
                if kind is Turnstile:
                    client.try_throttle(Connection("test", name, rate_limit=RateLimit(9, 1)), int)
                else:
                    client._run._wake.set()
                return len(log) >= count

            if kind is Turnstile:
                client.acquire(Connection("test", name, rate_limit=RateLimit(9, 1))).done()
            else:
                share = client._run.share("api")
                wait_until(lambda began=share._refilled_at: share._refilled_at > began)
            node.kill()
            wait_until(lambda: has_reported(1))
            other.kill()
            wait_until(lambda: has_reported(2))
            other.spawn()
            other.wait_until_serving()
            wait_until(lambda: has_reported(3) and log[-1].startswith("info"))
    assert log[0].startswith(f"warning: failed over from {node.address} to {other.address}: ")
    assert log[1].startswith("warning: no node is available; last error: 127.0.0.1:")
    # The client may find the node while it starts.
    rest = [line for line in log[2:] if "the node is starting" not in line]
    assert rest == [f"info: node {other.address} is available"]
    assert SECRET.token not in str(log)


def test_a_long_wait_for_a_share_is_reported(
    shared_node: NodeProcess, log: Recorded, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("turnstile._base.log.LONG_WAIT_SECONDS", 0.05)
    with ThreadPoolExecutor() as pool, suppress(Closed):
        with AllocationClient(name, [shared_node.address], logger=log) as client:
            waiter = pool.submit(client.resource(name).acquire)
            wait_until(lambda: client._run._wake.set() or log)
        waiter.result()
    assert re.fullmatch(rf"warning: a call has waited \d+ s for '{name}'; waiting: 1", log[0])


def test_a_logger_is_checked_and_pickled_by_its_name() -> None:
    with pytest.raises(WrongType, match="must have the methods info and warning"):
        Turnstile(["127.0.0.1:1"], logger=print)  # type: ignore[arg-type]
    mine = logging.getLogger("mine")
    for logger, found in ((mine, mine), (Recorded(), logging.getLogger("turnstile"))):
        copy = pickle.loads(pickle.dumps(Turnstile(["127.0.0.1:1"], logger=logger)))
        assert copy._handle._logger is found


@pytest.mark.parametrize("named", ["", "127.0.0.1:7878"])
def test_the_loss_of_the_default_node_names_the_missing_variable(log, monkeypatch, named):
    monkeypatch.setenv("TURNSTILE_NODES", named)
    NodeLog(ClientLog(log), 1).on_failure("127.0.0.1:7878", OSError("refused"), was_in_use=False)
    assert [line.endswith("TURNSTILE_NODES is not set") for line in log] == [not named]
