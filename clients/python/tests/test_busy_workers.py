"""With default settings, a slow worker is served late, but it is served, and in order.

The sleeps in this file stand for computation: they block an event loop or the session's thread.
"""

from __future__ import annotations

import asyncio
import socket
import time

import pytest
from harness import IS_LONG, PATIENCE

from turnstile import Connection, Credentials, RateLimit, Turnstile, Unavailable
from turnstile._base.answer import Answer
from turnstile._sessions import session as session_module
from turnstile._sessions.protocol import SessionProtocol
from turnstile._wire.link import Link
from turnstile._wire.pending import PendingAcquire

from .http_platform import hourly
from .patience import restore_answer_timeout
from .recorder import CONNECTION, answer, connected_protocol, granted, settled


def test_a_worker_that_computes_in_slices_is_served(client, name):
    connection = Connection("test", name, rate_limit=RateLimit(10, 1))

    def compute():
        time.sleep(0.15)
        asyncio.get_running_loop().call_soon(compute)

    async def main():
        compute()
        return [await client.aio.throttle(connection, int, timeout=PATIENCE) for _ in range(5)]

    assert asyncio.run(main()) == [0] * 5


def test_waiting_calls_keep_their_positions_through_a_stall_of_several_windows(client, name):
    count, window = 2, 1 if IS_LONG else 0.25
    connection = Connection("test", name, rate_limit=RateLimit(count, window))
    order, stalls = [], []

    async def call(number):
        await client.aio.throttle(connection, lambda: order.append(number))
        if len(order) >= count and not stalls:
            stalls.append(asyncio.get_running_loop().call_soon(time.sleep, 6 * window))

    async def main():
        tasks = [asyncio.create_task(call(number)) for number in range(60)]
        await asyncio.gather(*tasks[: 4 * count])

    asyncio.run(main())
    # Calls whose grants are still fresh after the stall go first. A lost position means that
    # nearly all calls do.
    assert len(order) < 30, order


@pytest.mark.usefixtures("manual_time")
def test_requests_that_are_resent_together_have_ages_in_their_order():
    protocol, link = connected_protocol()
    calls = [PendingAcquire.of(CONNECTION) for _ in range(3)]
    for pending in calls:
        protocol.acquire(pending)
    for pending in calls:
        time.sleep(0.005)
        answer(protocol, pending, granted=granted(age=1))
    first, second, third = (it.acquire.waited.ToNanoseconds() for it in link.sent[3:])
    assert first > second > third


@pytest.mark.usefixtures("manual_time")
@pytest.mark.parametrize("options", [{"is_try": True}, {"max_wait": 1}, {"defer_after": 1}])
def test_a_stall_of_the_caller_is_not_an_outage(monkeypatch, options):
    restore_answer_timeout(monkeypatch)
    protocol, _ = connected_protocol()
    pending = PendingAcquire.of(CONNECTION, **options)
    time.sleep(10)
    protocol.acquire(pending)
    protocol.poll(time.monotonic())
    assert not pending.answer.done()
    answer(protocol, pending, granted=granted(age=0))
    time.sleep(10)
    late, pending.answer = settled(pending.answer), Answer()
    protocol.reacquire(pending, late)
    protocol.poll(time.monotonic())
    assert not pending.answer.done()
    time.sleep(1)
    protocol.poll(time.monotonic())
    assert isinstance(pending.answer.error(), Unavailable)


@pytest.mark.usefixtures("manual_time")
def test_a_stall_before_a_ping_is_written_does_not_count_against_the_node(monkeypatch):
    restore_answer_timeout(monkeypatch)
    own, peer = socket.socketpair()
    with own, peer:
        link = Link(own, "node:1", Credentials())
        time.sleep(1)
        link.check_liveness(time.monotonic())
        time.sleep(4)
        link.write()
        assert link.check_liveness(time.monotonic()) > time.monotonic()


@pytest.mark.parametrize(
    ("owner", "step"), [(session_module, "connect"), (SessionProtocol, "connected")]
)
def test_a_process_that_is_slow_to_open_each_session_is_served(
    shared_node, name, monkeypatch, owner, step
):
    restore_answer_timeout(monkeypatch)
    perform = getattr(owner, step)
    monkeypatch.setattr(owner, step, lambda *arguments: time.sleep(1.1) or perform(*arguments))
    with Turnstile([shared_node.address]) as client:
        client.acquire(hourly(name), timeout=PATIENCE).done()
