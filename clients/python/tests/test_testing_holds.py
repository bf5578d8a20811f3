"""The fake's places, leases and calendar periods."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

import pytest
from harness import PATIENCE

from turnstile import (
    Connection,
    DeadlineExceeded,
    Deferred,
    Headroom,
    HoldLost,
    InvalidInput,
    NotNow,
    RateLimit,
    Scope,
    current_hold,
    throttle,
)
from turnstile._fakes.holds import FakeHolds
from turnstile.testing import FakeTurnstile, ManualClock


def limited(*arguments, **options):
    return Connection("test", "acme", rate_limit=RateLimit(*arguments, **options))


ONE = limited(max_concurrent=1)


@pytest.fixture
def fake():
    return FakeTurnstile()


def test_a_wait_that_times_out_notices_a_change_while_it_takes_the_lock_again():
    class ContendedLock(threading._PyRLock):
        def _acquire_restore(self, state):
            holds.lose_all()
            super()._acquire_restore(state)

    lock = ContendedLock()
    holds = FakeHolds(lock, lambda: None)
    with lock:
        assert holds.wait(0)


def test_a_wait_for_a_place_ends_by_the_clock(fake):
    permit = fake.acquire(ONE)
    with pytest.raises(DeadlineExceeded):
        fake.acquire(ONE, timeout=100)
    with pytest.raises(NotNow, match="1 concurrent call has no room"):
        fake.acquire(ONE, max_wait=20)
    with pytest.raises(Deferred) as deferred:
        fake.acquire(ONE, defer_after=3)
    assert fake.clock.now == 123
    with pytest.raises(DeadlineExceeded, match="this thread holds all places"):
        fake.acquire(ONE)
    permit.done()
    fake.acquire(ONE, ticket=deferred.value.ticket).done()


def test_threads_wait_for_the_places_of_each_other(fake):
    together, counts = threading.Barrier(2), []

    def call():
        counts.append(fake.in_flight)
        together.wait(PATIENCE)

    with ThreadPoolExecutor(10) as pool:
        list(pool.map(lambda _: fake.throttle(limited(max_concurrent=2), call), range(10)))
    assert (max(counts), fake.clock.now) == (2, 0)


def test_tasks_get_places_by_niceness_while_holders_take_real_time(fake, monkeypatch):
    monkeypatch.setattr("turnstile._fakes.tasks.PATIENCE_SECONDS", PATIENCE)
    served = []

    async def call(niceness):
        async with fake.aio.acquire(ONE, niceness=niceness, timeout=60):
            served.append((niceness, fake.in_flight))
            await asyncio.sleep(0.01)

    async def main():
        await asyncio.gather(*map(call, [3, 1, 2]))
        permit = await fake.aio.acquire(ONE)
        assert fake.clock.now == 0
        assert await fake.aio.try_acquire(ONE) is None
        with pytest.raises(DeadlineExceeded):
            await fake.aio.acquire(ONE, timeout=0.05)
        with pytest.raises(NotNow):
            await fake.aio.acquire(ONE, max_wait=0.05)
        permit.done()

    asyncio.run(main())
    assert (served, fake.clock.now) == ([(1, 1), (2, 1), (3, 1)], 0.1)


def test_a_call_that_waits_for_a_place_takes_nothing_else(fake):
    connection, mailbox = limited(2, 60), [Scope("mailbox", RateLimit(max_concurrent=1))]
    with fake.acquire(connection, scopes=mailbox):
        assert fake.try_acquire(connection, scopes=mailbox) is None
        assert fake.try_acquire(connection).hold is None


def test_a_reserve_keeps_places_for_urgent_calls(fake):
    connection = limited(max_concurrent=2, headroom=Headroom(reserve=1))
    with fake.acquire(connection, niceness=5):
        assert fake.try_acquire(connection, niceness=5) is None
        assert fake.try_acquire(connection) is not None


def test_a_hold_is_lost_before_its_place_is_free(fake):
    with fake.acquire(ONE) as permit:
        fake.is_reachable = False
        fake.clock.advance(26.9)
        assert not permit.hold.is_lost
        fake.clock.advance(0.1)
        assert permit.hold.wait_lost()
        fake.is_reachable = True
        assert fake.acquire(ONE).waited == 3


def test_a_hold_is_taken_over_within_its_lease(fake):
    text = fake.acquire(ONE).hand_on()
    fake.clock.advance(29)
    hold = fake.take_over(text)
    fake.clock.advance(100)
    assert fake.try_acquire(ONE) is None
    assert hold.hand_on() == text
    assert fake.acquire(ONE).waited == 30
    with pytest.raises(HoldLost):
        fake.take_over(text)


def test_a_lost_call_does_not_give_its_slot_back(fake):
    limits = [RateLimit(max_concurrent=1), RateLimit(1, 60)]

    @throttle("job", rate=limits, client=fake, give_back_on_error=True)
    async def job():
        watcher = asyncio.create_task(current_hold().lost())
        fake.lose_holds()
        try:
            await asyncio.Event().wait()
        finally:
            await watcher

    with pytest.raises(HoldLost):
        asyncio.run(job())
    assert asyncio.run(job()) is None


@pytest.mark.skipif(not hasattr(asyncio.Task, "uncancel"), reason="needs Python 3.11")
def test_a_cancellation_at_the_moment_of_a_loss_stays_a_cancellation(fake):
    async def call():
        fake.lose_holds()
        asyncio.current_task().cancel()
        await asyncio.Event().wait()

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(fake.aio.throttle(ONE, call))


@pytest.mark.parametrize(
    ("start", "per", "zone", "hours"),
    [
        ("2027-03-14T00:00-08:00", "day", "America/Los_Angeles", [23, 24]),
        ("2027-11-07T00:00-07:00", "day", "america/los_angeles", [25, 24]),
        ("2027-11-07T00:30-07:00", "hour", "America/Los_Angeles", [0.5, 1, 1]),
        ("2027-09-04T00:00-04:00", "day", "America/Santiago", [24, 23]),
        ("2027-12-31T23:00+00:00", "month", None, [1, 31 * 24, 29 * 24]),
        ("2027-01-01T00:00+00:00", "hour", "Asia/Kathmandu", [0.25, 1]),
    ],
)
def test_a_quota_has_room_when_its_period_ends(start, per, zone, hours):
    fake = FakeTurnstile(ManualClock(datetime.fromisoformat(start)))
    assert fake.clock.date == datetime.fromisoformat(start)
    connection = limited(2, per=per, time_zone=zone)
    fake.acquire(connection, cost=2)
    assert [fake.acquire(connection, cost=2).waited / 3600 for _ in hours] == hours


def test_pace_spreads_what_is_left_over_the_time_that_is_left(fake):
    connection = limited(10, per="hour", headroom=Headroom(pace=True))
    fake.acquire(connection, cost=7)
    fake.clock.advance(1800)
    assert [fake.acquire(connection, niceness=1).waited for _ in range(4)] == [0, 600, 600, 600]


def test_tokens_are_reconciled_within_their_period(fake):
    connection = limited(100, per="day", dimension="tokens")
    assert fake.acquire(connection, tokens=100).reconcile(40).refunded.tokens == 60
    assert fake.acquire(connection, tokens=60).waited == 0


def test_an_unknown_zone_and_a_date_without_one_are_refused(fake):
    with pytest.raises(InvalidInput, match="time_zone: is 'Mars/Olympus'"):
        fake.acquire(limited(1, per="day", time_zone="Mars/Olympus"))
    with pytest.raises(InvalidInput, match="starts_at"):
        ManualClock(datetime(2027, 1, 1))
