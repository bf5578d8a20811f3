"""Calls of one process to one node."""

from __future__ import annotations

import gc
import signal
import subprocess
import sys
import threading
import time
import uuid
from typing import Any

import pytest
from harness import PATIENCE, free_addresses, labels, wait_until

import turnstile
from turnstile import (
    AlreadyGranted,
    Connection,
    CostOverLimit,
    DeadlineExceeded,
    InvalidInput,
    NotNow,
    NotOpen,
    RateLimit,
    Turnstile,
    WrongType,
    _process,
)
from turnstile._base.stacks import current_frames
from turnstile._wire.pending import HeldSlot


def limited(name: str, count: int = 1, window: float = 3600) -> Connection:
    return Connection("test", name, rate_limit=RateLimit(count, window))


def test_a_connection_can_be_a_mapping(client: Turnstile, name: str) -> None:
    shape = {
        "platform": "test",
        "connection": name,
        "niceness": 0,
        "rateLimit": {"requestCount": 1, "windowSeconds": 3600},
    }
    assert client.throttle(shape, lambda: "answer") == "answer"
    assert client.try_throttle(shape, lambda: "answer") is None


def test_a_function_that_raises_runs_once_and_its_slot_stays_used(
    client: Turnstile, name: str
) -> None:
    calls = []

    def fails() -> None:
        calls.append(1)
        raise KeyError("mine")

    with pytest.raises(KeyError, match="mine"):
        client.throttle(limited(name), fails)
    assert len(calls) == 1
    assert client.try_acquire(limited(name)) is None


def test_a_permit_tells_a_none_result_from_a_missing_slot(client: Turnstile, name: str) -> None:
    assert client.try_throttle(limited(name), lambda: None) is None
    assert client.try_acquire(limited(name)) is None
    began = time.monotonic()
    with client.acquire(limited(name + "-other")) as permit:
        assert 0 < permit.waited <= time.monotonic() - began


def test_a_returned_slot_is_free_again(client: Turnstile, name: str) -> None:
    connection = limited(name)
    began = time.monotonic()
    with client.acquire(connection) as permit:
        left = permit.start_within
        assert left is not None
        # The age of a grant may count the time at the node twice.
        assert 5 - 2 * (time.monotonic() - began) <= left <= 5
        permit.give_back()
        permit.give_back()
    with client.acquire(connection, timeout=PATIENCE):
        assert client.try_acquire(connection) is None


def test_max_wait_and_timeout_end_a_request(client: Turnstile, name: str) -> None:
    connection = limited(name)
    client.acquire(connection).done()
    with pytest.raises(NotNow) as refused:
        client.acquire(connection, max_wait=1)
    assert 3500 < refused.value.retry_after < 3640
    assert refused.value.blocked_by == "the limit of 1 per 3600 s has no room"
    began = time.monotonic()
    with pytest.raises(DeadlineExceeded):
        client.acquire(connection, timeout=0.2)
    assert time.monotonic() - began >= 0.2


@pytest.mark.parametrize(
    ("arguments", "field"),
    [
        ({"cost": 0}, "cost"),
        ({"niceness": -1}, "niceness"),
        ({"timeout": 0}, "timeout"),
        ({"request_id": b"order"}, "request_id"),
        ({"request_id": ""}, "request_id"),
        ({"request_id": "é" * 129}, "request_id"),
        ({"request_id": "\ud800"}, "request_id"),
    ],
)
def test_an_error_names_the_argument(
    client: Turnstile, name: str, arguments: dict[str, object], field: str
) -> None:
    with pytest.raises(InvalidInput) as refused:
        client.acquire(limited(name), **arguments)  # type: ignore[arg-type]
    assert refused.value.field == field


def test_a_deleted_permit_ends_once(
    client: Turnstile, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    ended: list[HeldSlot] = []
    monkeypatch.setattr(client._handle.sessions.first, "done", ended.append)
    with client.acquire(limited(name, count=2)):
        pass
    assert len(ended) == 1
    client.acquire(limited(name, count=2))
    gc.collect()
    assert len(ended) == 2


async def waits() -> None: ...


@pytest.mark.parametrize("fn", [None, 7, waits])
def test_a_value_that_is_not_callable_is_refused_before_a_slot_is_used(
    client: Turnstile, name: str, fn: Any
) -> None:
    connection = limited(name)
    for throttled in (client.throttle, client.try_throttle):
        with pytest.raises(WrongType) as refused:
            throttled(connection, fn)
        assert refused.value.field == "fn"
    assert client.try_acquire(connection) is not None


def test_a_cost_over_the_limit_is_refused_at_once(client: Turnstile, name: str) -> None:
    with pytest.raises(CostOverLimit) as refused:
        client.acquire(limited(name, count=2), cost=3)
    assert refused.value.field == "cost"


def wait_for_queue(client: Turnstile, name: str, length: int) -> None:
    wait_until(lambda: len(labels(client.nodes[0], f"test/{name}")) == length, what="the queue")


@pytest.mark.parametrize("request_id", ["order-1234/é", "k" * 256, uuid.uuid4()])
def test_a_request_id_is_granted_once(
    client: Turnstile, name: str, request_id: str | uuid.UUID
) -> None:
    connection = limited(name, count=5)
    permit = client.acquire(connection, request_id=request_id)
    assert permit.request_id == str(request_id)
    permit.done()
    with pytest.raises(AlreadyGranted):
        client.acquire(connection, request_id=request_id)


def test_an_interrupted_request_leaves_the_queue(client: Turnstile, name: str) -> None:
    connection = limited(name)
    client.acquire(connection).done()

    class Interrupt(BaseException):
        pass

    def interrupt(*_: object) -> None:
        raise Interrupt

    def send_signal() -> None:
        wait_for_queue(client, name, 1)
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGALRM)

    former = signal.signal(signal.SIGALRM, interrupt)
    try:
        threading.Thread(target=send_signal).start()
        with pytest.raises(Interrupt):
            client.acquire(connection, timeout=PATIENCE)
    finally:
        signal.signal(signal.SIGALRM, former)
    wait_for_queue(client, name, 0)


def test_a_call_after_the_sessions_closed_at_exit_fails() -> None:
    program = """
import atexit, sys, turnstile
# Functions run in reverse order: `late` runs after the sessions were closed.
atexit.unregister(turnstile._process._close_all)
client = turnstile.Turnstile(sys.argv[1:])
connection = turnstile.Connection("a", "b", rate_limit=turnstile.RateLimit(1, 1))
def late():
    try:
        client.acquire(connection)
    except turnstile.Closed:
        print("closed")
atexit.register(late)
atexit.register(turnstile._process._close_all)
print(client.try_throttle(connection, lambda: 1))
"""
    done = subprocess.run(
        [sys.executable, "-c", program, *free_addresses(1)],
        capture_output=True,
        text=True,
        timeout=PATIENCE,
        check=True,
    )
    assert done.stdout.split() == ["None", "closed"]


def test_tokens_are_estimated_and_reconciled(client: Turnstile, name: str) -> None:
    model = Connection(
        "test", name, rate_limit=[RateLimit(100, 3600), RateLimit(1000, 3600, "tokens")]
    )
    with client.acquire(model, tokens=900) as permit:
        assert client.try_acquire(model, tokens=200) is None
        assert permit.reconcile(100).refunded.tokens == 800
        with pytest.raises(NotOpen):
            permit.reconcile(100, strict=True)
    assert client.try_acquire(model, tokens=200) is not None
    with client.acquire(limited(name + "-plain")) as permit, pytest.raises(NotOpen):
        permit.reconcile(5, strict=True)


def test_all_clients_of_a_process_share_one_session(client: Turnstile, name: str) -> None:
    other, connection = Turnstile(client.nodes), limited(name, count=3)
    client.acquire(connection).done()
    other.acquire(connection).done()
    assert other._handle.sessions.first is client._handle.sessions.first
    other.close()
    with pytest.raises(turnstile.Closed):
        other.acquire(connection)
    assert client.throttle(connection, lambda: 1) == 1


def test_a_client_closed_during_its_first_call_starts_no_session(name: str) -> None:
    mine = Turnstile(free_addresses(1))
    ended: list[BaseException] = []

    def begin() -> None:
        try:
            mine.try_throttle(limited(name), lambda: None)
        except turnstile.TurnstileError as error:
            ended.append(error)

    caller = threading.Thread(target=begin)
    with _process._lock():
        caller.start()
        wait_until(
            lambda: current_frames()[caller.ident or 0].f_code.co_name == "sessions",
            what="a call that waits for the lock",
        )
        # Like `close`, which also needs the lock.
        mine._handle._is_closed = True
    caller.join(PATIENCE)
    assert [type(error) for error in ended] == [turnstile.Closed]


def test_closing_a_session_ends_its_waiting_requests(name: str, client: Turnstile) -> None:
    connection = limited(name)
    mine = Turnstile(["localhost:" + client.nodes[0].rpartition(":")[2]])
    mine.acquire(connection).done()
    ended: list[BaseException] = []

    def wait() -> None:
        try:
            mine.acquire(connection)
        except turnstile.TurnstileError as error:
            ended.append(error)

    waiter = threading.Thread(target=wait)
    waiter.start()
    session = mine._handle.sessions.first
    wait_until(lambda: not session._protocol.is_idle, what="a waiting request")
    mine.close()
    waiter.join(PATIENCE)
    assert [type(error) for error in ended] == [turnstile.Closed]
    assert not session._thread.is_alive()
