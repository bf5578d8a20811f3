"""Holds at real nodes: their ends, renewals, losses and transfers."""

from __future__ import annotations

import asyncio
import multiprocessing
import subprocess
import sys
import threading
import time
from contextvars import Context

import pytest
from harness import IS_LONG, MEASUREMENTS, PATIENCE, environment

from turnstile import (
    Connection,
    DeadlineExceeded,
    HoldLost,
    InvalidInput,
    NotNow,
    NotOpen,
    RateLimit,
    Scope,
    Turnstile,
    current_hold,
    throttle,
)
from turnstile._holds.lease import to_text

from .patience import PATIENT
from .test_fork import exit_code, fork

LEASE = 7
"""A lease that passes during a test. Its renewals may be four seconds late."""


def places(name, count=1, lease=600):
    """By default, no lease runs out during a test."""
    return Connection("test", name, rate_limit=RateLimit(max_concurrent=count, lease_seconds=lease))


def check_free(client, connection):
    client.acquire(connection, timeout=PATIENCE).done()


def check_taken(client, connection):
    """Waits as an unrelated caller, which is inside no call."""
    with pytest.raises(DeadlineExceeded):
        Context().run(asyncio.run, client.aio.acquire(connection, timeout=0.2))


def end_from_outside(client, permit):
    client.take_over(to_text(permit)).end()


def test_a_full_limit_is_named(client, name):
    mailbox = Scope("mailbox", RateLimit(max_concurrent=1))
    connection = Connection("test", name, rate_limit=RateLimit(100, 1), scopes=[mailbox])
    with client.acquire(connection), pytest.raises(NotNow, match="1 concurrent call has") as raised:
        client.acquire(connection, max_wait=0)
    assert raised.value.scope == "mailbox"


@pytest.mark.parametrize("end", ["done", "give_back", "reconcile", "hold", "delete"])
def test_each_end_of_a_permit_frees_the_place(client, name, end):
    permit = client.acquire(places(name))
    check_taken(client, places(name))
    if end == "reconcile":
        permit.reconcile(1)
    elif end == "hold":
        permit.hold.end()
    elif end == "delete":
        hold = permit.hold
        del permit
        check_taken(client, places(name))
        del hold
    else:
        getattr(permit, end)()
    check_free(client, places(name))


def test_a_holder_learns_that_its_hold_was_ended_elsewhere(client, name):
    with client.acquire(places(name, lease=LEASE)) as permit:
        assert not permit.hold.wait_lost(0)
        end_from_outside(client, permit.permit)
        assert permit.hold.wait_lost(PATIENCE)
        with pytest.raises(HoldLost, match="it has ended"):
            permit.hold.check()


@pytest.mark.parametrize("way", ["try_throttle", "decorator"])
def test_a_loss_cancels_an_async_call(node, name, way):
    connection, seen = places(name, lease=4), []

    async def call():
        node.pause()
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            seen.append(current_hold().is_lost)
            raise
        finally:
            node.resume()

    async def main(client):
        await client.throttle(places("warm-up"), lambda: None)
        decorated = throttle(name, rate=connection.rate_limits, client=client)(call)
        with pytest.raises(HoldLost, match="no node has renewed it"):
            await (decorated() if way == "decorator" else client.try_throttle(connection, call))
        # The task is not cancelled.
        await client.throttle(places(name), lambda: None, timeout=PATIENCE)

    with Turnstile([node.address]) as client:
        asyncio.run(main(client.aio))
    assert seen == [True]


def test_another_client_takes_over_a_hold(shared_node, client, name):
    connection = places(name)
    with Turnstile([shared_node.address] * 2) as first:
        text = first.throttle(connection, lambda: current_hold().hand_on())

    async def take_over():
        async with await client.aio.take_over(text) as hold:
            await asyncio.to_thread(check_taken, client, connection)
            assert not hold.is_lost
        with pytest.raises(NotOpen):
            hold.hand_on()

    asyncio.run(take_over())
    check_free(client, connection)
    with pytest.raises(HoldLost):
        client.take_over(text)


@pytest.mark.parametrize("text", ["", "not a permit", "A", "AAAA", b"AAAA", None])
def test_a_damaged_permit_cannot_be_taken_over(client, text):
    with pytest.raises((InvalidInput, HoldLost)):
        client.take_over(text)


def test_closing_delivers_the_ends_and_loses_the_other_holds(shared_node, client, name):
    with Turnstile([shared_node.address] * 2) as other:
        running, *ended = (other.acquire(places(name, 100)) for _ in range(100))
        for permit in ended:
            permit.done()
    assert running.hold.is_lost
    permits = [client.acquire(places(name, 100), timeout=PATIENCE) for _ in ended]
    check_taken(client, places(name, 100))
    assert len(permits) == 99


def test_the_end_of_a_program_delivers_its_ends(shared_node, client, name):
    program = f"""
from turnstile import *
client = Turnstile([{shared_node.address!r}])
limit = RateLimit(max_concurrent=1, lease_seconds=600)
client.throttle(Connection("test", {name!r}, rate_limit=limit), lambda: None)
"""
    subprocess.run(
        [sys.executable, "-c", PATIENT + program], check=True, env=environment(), timeout=60
    )
    check_free(client, places(name))


def test_the_end_of_a_forked_worker_delivers_its_ends(client, name):
    worker = multiprocessing.get_context("fork").Process(
        target=client.throttle, args=(places(name), int)
    )
    worker.start()
    worker.join(PATIENCE)
    assert worker.exitcode == 0
    check_free(client, places(name))


def test_a_forked_child_does_not_end_a_hold_of_its_parent(client, name):
    def child():
        permit.done()
        check_free(client, places(name + "-child"))
        client.close()

    with client.acquire(places(name)) as permit:
        assert exit_code(fork(child)) == 0
        check_taken(client, places(name))


def test_a_forked_child_does_not_renew_a_hold_of_its_parent(client, name):
    with client.acquire(places(name, lease=LEASE)) as permit:
        child = fork(lambda: check_free(client, places(name, lease=LEASE)))
        permit.hand_on()
    assert exit_code(child) == 0


def test_many_holds_need_no_threads_and_little_time(node, name):
    count, lease = (10_000, 15) if IS_LONG else (400, 10)

    async def acquire_all(client):
        permits = []
        for _ in range(count // 200):
            batch = (client.acquire(places(name, count, lease)) for _ in range(200))
            permits += await asyncio.gather(*batch)
        return permits

    with Turnstile([node.address]) as client:
        check_free(client, places("warm-up"))
        threads = threading.active_count()
        permits = asyncio.run(acquire_all(client.aio))
        assert threading.active_count() <= threads
        used = time.process_time()
        assert not permits[0].hold.wait_lost(lease)
        share = (time.process_time() - used) / lease
        assert not any(permit.hold.is_lost for permit in permits)
        for permit in permits:
            permit.hand_on()
    MEASUREMENTS.append(f"{count} holds with a lease of {lease} s: {share:.1%} of a core")
    assert not IS_LONG or share < 0.1
