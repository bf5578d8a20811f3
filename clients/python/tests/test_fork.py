"""Processes that fork while their session is in use."""

from __future__ import annotations

import asyncio
import os
import signal
import threading
import traceback
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context

import pytest
from harness import IS_LONG, MEASUREMENTS, PATIENCE, NodeProcess, metric, until, wait_until

from turnstile import (
    AsyncTurnstile,
    Connection,
    Credentials,
    NotNow,
    RateLimit,
    Turnstile,
    throttle,
)
from turnstile._base.log import ClientLog
from turnstile._sessions.session import Session
from turnstile._wire.pending import PendingAcquire, UnaryCall

FORKS = 20 if IS_LONG else 6

pytestmark = pytest.mark.skipif(not hasattr(os, "fork"), reason="this system has no fork")


def fork(child: Callable[[], None]) -> int:
    """Runs a function in a forked child, whose exit code is 0 if the function succeeds."""
    pid = os.fork()
    if pid:
        return pid
    try:
        child()
    except BaseException:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)


def exit_code(pid: int) -> int:
    """Waits for a child, and returns its exit code."""

    def statuses() -> list[int]:
        ended, status = os.waitpid(pid, os.WNOHANG)
        return [status] if ended else []

    try:
        (status,) = wait_until(statuses, what="the end of a child")
    except AssertionError:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        raise
    return os.waitstatus_to_exitcode(status)


def test_forks_during_calls_disturb_neither_parent_nor_child(node: NodeProcess, name: str) -> None:
    busy = Connection("test", name, rate_limit=RateLimit(1_000_000, 1))
    with Turnstile([node.address]) as client:
        is_over = threading.Event()
        made: list[int] = []
        errors: list[BaseException] = []

        def call() -> None:
            try:
                calls = 0
                while not is_over.is_set():
                    client.acquire(busy, timeout=PATIENCE).done()
                    calls += 1
                made.append(calls)
            except BaseException as error:
                errors.append(error)

        threads = [threading.Thread(target=call) for _ in range(4)]
        for thread in threads:
            thread.start()
        session = client._handle.sessions.first
        for _ in range(FORKS):

            def child() -> None:
                assert client.throttle(busy, lambda: "child") == "child"
                assert client._handle.sessions.first is not session

            assert exit_code(fork(child)) == 0
        is_over.set()
        for thread in threads:
            thread.join(PATIENCE)
        assert not errors
        assert len(made) == 4
        # The parent still has its first session.
        assert client._handle.sessions.first is session
        assert session._protocol._session_number == 1
        MEASUREMENTS.append(f"{FORKS} forks while {sum(made)} calls were made")


def test_a_fork_does_not_affect_a_waiting_request_of_the_parent(
    node: NodeProcess, name: str
) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(1, 3600))
    with Turnstile([node.address]) as client:
        held = client.acquire(connection)
        served = threading.Event()
        waiter = threading.Thread(target=lambda: client.throttle(connection, served.set))
        waiter.start()
        wait_until(lambda: metric(node, "turnstile_queued_requests") == 1, what="a waiting request")

        def child() -> None:
            # The permit belongs to the parent, so this does nothing.
            held.give_back()
            client.close()

        assert exit_code(fork(child)) == 0
        assert client.try_acquire(connection) is None
        assert metric(node, "turnstile_queued_requests") == 1
        assert metric(node, "turnstile_returned_slots_total") == 0
        assert not served.is_set()
        held.give_back()
        assert served.wait(PATIENCE)
        waiter.join()
        assert metric(node, "turnstile_grants_total") == 2


def test_the_session_of_a_killed_parent_ends_while_its_child_lives(
    node: NodeProcess, name: str
) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(1, 3600))
    read, write = os.pipe()

    def parent() -> None:
        client = Turnstile([node.address])
        client.acquire(connection).done()
        threading.Thread(target=lambda: client.acquire(connection), daemon=True).start()
        wait_until(lambda: metric(node, "turnstile_queued_requests") == 1, what="a waiting request")
        link = client._handle.sessions.first._link

        def child() -> None:
            os.write(write, b"%d %d" % (os.getpid(), link.socket.fileno()))
            signal.pause()

        fork(child)
        signal.pause()

    pid = fork(parent)
    # Closed here, so that `os.read` returns if the child exits early.
    os.close(write)
    output = os.read(read, 20)
    assert output, f"the parent exited with code {exit_code(pid)}"
    grandchild, inherited_socket = map(int, output.split())
    try:
        os.kill(pid, signal.SIGKILL)
        assert exit_code(pid) == -signal.SIGKILL
        # With an open copy of the socket, only the node's pings would end the session.
        assert inherited_socket == -1
        wait_until(lambda: metric(node, "turnstile_queued_requests") == 0, what="an empty queue")
        wait_until(lambda: metric(node, "turnstile_sessions") == 0, what="the end of the session")
    finally:
        os.kill(grandchild, signal.SIGKILL)
        os.close(read)


def test_a_lock_held_during_a_fork_does_not_block_the_child() -> None:
    session = Session(["127.0.0.1:1"], Credentials(), ClientLog())
    future = session.call(UnaryCall("GiveBack", b"", 0))

    def child() -> None:
        session.abandon()
        session.acquire(
            PendingAcquire.of(Connection("test", "fork", rate_limit=RateLimit(1, 3600)))
        )

    is_held, is_over = threading.Event(), threading.Event()

    def hold() -> None:
        with future._condition:
            is_held.set()
            is_over.wait()

    # The thread does not exist in the child, where its lock stays held.
    holder = threading.Thread(target=hold)
    holder.start()
    assert is_held.wait(PATIENCE)
    try:
        assert exit_code(fork(child)) == 0
    finally:
        is_over.set()
        holder.join()
        session.abandon()


def test_decorated_functions_are_throttled_over_parent_and_children(
    client: Turnstile, name: str
) -> None:
    @throttle(name, rate=RateLimit(1, 3600), client=client)
    def once() -> str:
        return "ran"

    assert once() == "ran"

    def child() -> None:
        assert once() is None

    children = [fork(child) for _ in range(4)]
    assert [exit_code(pid) for pid in children] == [0] * 4
    assert once() is None


def test_an_event_loop_survives_a_fork_and_the_child_runs_its_own(
    node: NodeProcess, name: str
) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(2, 3600))

    async def main() -> None:
        async with AsyncTurnstile([node.address]) as client:
            blocker = await client.acquire(connection, cost=2)
            waiter = asyncio.create_task(client.throttle(connection, call, timeout=PATIENCE))
            await until(lambda: metric(node, "turnstile_queued_requests") == 1)
            child = fork(lambda: asyncio.run(client.throttle(connection, call, timeout=PATIENCE)))
            await until(lambda: metric(node, "turnstile_queued_requests") == 2)
            blocker.give_back()
            await waiter
            assert await asyncio.to_thread(exit_code, child) == 0
            assert metric(node, "turnstile_grants_total") == 3

    async def call() -> None: ...

    asyncio.run(main())


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_a_client_can_be_passed_to_a_process_of_any_start_method(
    shared_node: NodeProcess, name: str, method: str
) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(1, 3600))
    with (
        Turnstile([shared_node.address]) as client,
        ProcessPoolExecutor(1, get_context(method)) as pool,
    ):
        client.acquire(connection).done()
        refused = pool.submit(Turnstile.acquire, client, connection, max_wait=1).exception(PATIENCE)
        assert isinstance(refused, NotNow)
        assert 3400 < refused.retry_after < 3640


def test_a_grandchild_has_its_own_session(client: Turnstile, name: str) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(3, 3600))
    client.acquire(connection).done()

    def child() -> None:
        client.acquire(connection).done()
        assert exit_code(fork(lambda: client.acquire(connection).done())) == 0

    assert exit_code(fork(child)) == 0
    assert client.try_acquire(connection) is None
