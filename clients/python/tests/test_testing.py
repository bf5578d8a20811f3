from __future__ import annotations

import asyncio

import pytest

from turnstile import (
    Connection,
    CostOverLimit,
    DeadlineExceeded,
    Deferred,
    Headroom,
    InvalidInput,
    NotNow,
    NotOpen,
    RateLimit,
    Reconciled,
    TokenCount,
    Unavailable,
)
from turnstile.testing import FakeTurnstile

SLACK = Connection("slack", "acme", rate_limit=[RateLimit(2, 10), RateLimit(3, 60)])
MODEL = Connection("openai", "acme", rate_limit=RateLimit(1000, 60, "tokens"))


def test_a_call_that_would_wait_advances_the_clock() -> None:
    fake = FakeTurnstile()
    starts = [fake.throttle(SLACK, lambda: fake.clock.now) for _ in range(5)]
    assert starts == [0, 0, 10, 60, 60]


def test_max_wait_timeout_and_cost_have_the_errors_of_the_nodes() -> None:
    fake = FakeTurnstile()
    fake.acquire(SLACK, cost=2).done()
    with pytest.raises(NotNow) as refused:
        fake.acquire(SLACK, max_wait=9.9)
    assert refused.value.retry_after == 10
    assert (
        str(refused.value)
        == "no slot now: the limit of 2 per 10 s has no room; retry after 10.000 s"
    )
    with pytest.raises(DeadlineExceeded):
        fake.acquire(SLACK, timeout=4)
    assert fake.clock.now == 4
    with fake.acquire(SLACK, timeout=6) as permit:
        assert permit.waited == 6
    with pytest.raises(CostOverLimit):
        fake.acquire(SLACK, cost=3)


def test_a_strict_reconcile_fails_without_a_current_estimate() -> None:
    fake = FakeTurnstile()
    # Units count for longer than tokens here.
    model = Connection(
        "openai", "hours", rate_limit=[RateLimit(9, 3600), RateLimit(1000, 60, "tokens")]
    )
    in_time, late = fake.acquire(model, tokens=100), fake.acquire(model, tokens=800)
    fake.clock.advance(59.999)
    assert in_time.reconcile(40).refunded.tokens == 60
    fake.clock.advance(0.001)
    with pytest.raises(NotOpen):
        late.reconcile(5, strict=True)
    with pytest.raises(NotOpen):
        fake.acquire(SLACK).reconcile(5, strict=True)
    given_back, ended = fake.acquire(model, tokens=1), fake.acquire(model, tokens=1)
    given_back.give_back()
    ended.done()
    for permit in (given_back, ended):
        with pytest.raises(NotOpen):
            permit.reconcile(5, strict=True)


def test_excess_tokens_count_from_the_reconcile_on() -> None:
    fake = FakeTurnstile()
    permit = fake.acquire(MODEL, tokens=600)
    fake.clock.advance(20)
    assert permit.reconcile(900).overage.tokens == 300
    assert fake.try_acquire(MODEL, tokens=101) is None
    fake.clock.advance(40)
    # The estimate has left the window. The overage leaves it later.
    assert fake.try_acquire(MODEL, tokens=701) is None
    assert fake.throttle(MODEL, lambda: fake.clock.now, tokens=701) == 80
    # The usage can exceed the limit.
    assert (
        fake.acquire(Connection("openai", "one", rate_limit=RateLimit(10, 60, "tokens")), tokens=1)
        .reconcile(5000)
        .overage.tokens
        == 4999
    )


def test_a_permit_is_reconciled_once() -> None:
    fake = FakeTurnstile()
    permit = fake.acquire(MODEL, tokens=900)
    assert permit.reconcile(500).refunded.tokens == 400
    for used in (500, 0, 5000):
        assert permit.reconcile(used).refunded.tokens == 0
    assert fake.try_acquire(MODEL, tokens=501) is None
    assert fake.try_acquire(MODEL, tokens=500) is not None


def test_input_and_output_tokens_are_reconciled_separately() -> None:
    fake = FakeTurnstile()
    model = Connection("openai", "apart", rate_limit=RateLimit(100, 60, "input_tokens"))
    reconciled = fake.acquire(model, input_tokens=10, output_tokens=5).reconcile(
        input_tokens=7, output_tokens=9
    )
    assert reconciled == Reconciled(
        refunded=TokenCount(input_tokens=3), overage=TokenCount(tokens=1, output_tokens=4)
    )


def test_the_fake_can_be_unreachable() -> None:
    fake = FakeTurnstile(is_reachable=False)
    with pytest.raises(Unavailable):
        fake.acquire(SLACK)
    fake.is_reachable = True
    permit = fake.acquire(MODEL, tokens=1)
    fake.is_reachable = False
    with pytest.raises(Unavailable):
        permit.reconcile(5, strict=True)
    assert fake.try_throttle(SLACK, lambda: 1) is None
    assert fake.try_throttle(SLACK, lambda: 1, on_unreachable="open") == 1


def test_the_result_of_a_function_that_is_not_async_is_returned() -> None:
    async def main() -> None:
        fake = FakeTurnstile()
        assert await fake.aio.throttle(SLACK, lambda: "answer") == "answer"  # type: ignore[arg-type, return-value]
        assert await fake.aio.try_throttle(SLACK, lambda: "answer") == "answer"  # type: ignore[arg-type, return-value, func-returns-value]

    asyncio.run(main())


def test_the_async_fake_shares_the_clock_and_the_limits() -> None:
    async def main() -> None:
        fake = FakeTurnstile()

        async def now() -> float:
            return fake.clock.now

        assert [await fake.aio.throttle(SLACK, now) for _ in range(3)] == [0, 0, 10]
        assert await fake.aio.try_throttle(SLACK, now) is None
        async with fake.aio.acquire(SLACK) as permit:
            assert permit.waited == 50

    asyncio.run(main())


def with_headroom(headroom: Headroom) -> Connection:
    return Connection("slack", "acme", 5, rate_limit=RateLimit(4, 60, headroom=headroom))


def test_only_urgent_calls_use_the_reserve() -> None:
    fake, slack = FakeTurnstile(), with_headroom(Headroom(reserve=2, up_to_niceness=1))
    granted = [bool(fake.try_acquire(slack, niceness=each)) for each in (2, 2, 2, 1, 0, 0)]
    assert granted == [True, True, False, True, True, False]
    with pytest.raises(CostOverLimit, match=r"is 3: must be at most 2, .* reserve of 2"):
        fake.acquire(slack, cost=3)
    assert fake.acquire(slack, cost=3, niceness=1).waited == 60


def test_pace_spreads_calls_by_their_cost_unless_they_are_urgent() -> None:
    fake, slack = FakeTurnstile(), with_headroom(Headroom(pace=True))
    calls = [(5, 2), (0, 1), (5, 1), (5, 1)]
    starts = [
        fake.throttle(slack, lambda: fake.clock.now, niceness=niceness, cost=cost)
        for niceness, cost in calls
    ]
    assert starts == [0, 0, 30, 60]


ONE_A_MINUTE = Connection("slack", "acme", 5, rate_limit=RateLimit(1, 60))


def defer(fake: FakeTurnstile, ticket: str | None = None, niceness: int = 5) -> Deferred:
    with pytest.raises(Deferred) as deferred:
        fake.acquire(ONE_A_MINUTE, defer_after=1, ticket=ticket, niceness=niceness)
    return deferred.value


def test_deferred_calls_get_their_own_times_and_keep_their_places() -> None:
    fake = FakeTurnstile()
    fake.acquire(ONE_A_MINUTE, defer_after=0).done()
    deferred = [defer(fake) for _ in range(3)]
    assert [each.retry_after for each in deferred] == [60, 120, 180]
    assert defer(fake, deferred[1].ticket).retry_after == 120
    for each in deferred:
        fake.clock.advance(each.retry_after - fake.clock.now - 0.5)
        assert fake.acquire(ONE_A_MINUTE, defer_after=1, ticket=each.ticket).waited == 0.5
    defer(fake)
    assert defer(fake, niceness=0).retry_after == 60


def test_an_absent_holder_is_skipped_after_a_twentieth_of_the_window() -> None:
    fake = FakeTurnstile()
    fake.acquire(ONE_A_MINUTE).done()
    late = defer(fake)
    assert fake.acquire(ONE_A_MINUTE).waited == 63
    defer(fake)
    assert defer(fake, late.ticket).retry_after == 60


def test_the_shorter_of_timeout_and_defer_after_applies() -> None:
    fake = FakeTurnstile()
    fake.acquire(ONE_A_MINUTE).done()
    with pytest.raises(DeadlineExceeded):
        fake.acquire(ONE_A_MINUTE, timeout=1, defer_after=2)
    with pytest.raises(Deferred):
        fake.acquire(ONE_A_MINUTE, timeout=2, defer_after=1)


def test_a_damaged_foreign_or_overdue_ticket_is_refused() -> None:
    fake = FakeTurnstile()
    fake.acquire(ONE_A_MINUTE).done()
    ticket = defer(fake).ticket
    with pytest.raises(InvalidInput, match="ticket: is damaged"):
        fake.acquire(ONE_A_MINUTE, ticket=ticket + "x")
    with pytest.raises(InvalidInput, match="another connection"):
        fake.acquire(MODEL, tokens=1, ticket=ticket)
    fake.clock.advance(60 + 3600)
    fake.acquire(ONE_A_MINUTE, ticket=ticket).done()
    fake.clock.advance(1)
    with pytest.raises(InvalidInput, match="overdue"):
        fake.acquire(ONE_A_MINUTE, ticket=ticket)
