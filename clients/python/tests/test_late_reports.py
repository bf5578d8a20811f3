"""No report about a finished call raises because it is late, needless, or finds no node."""

import asyncio

import pytest

from turnstile import (
    Closed,
    Connection,
    Follow,
    NotOpen,
    RateLimit,
    Reconciled,
    TokenCount,
    Turnstile,
    Unavailable,
)
from turnstile._sessions import slot
from turnstile.testing import FakeTurnstile

UNCHANGED = Reconciled(TokenCount(), TokenCount())


def model(name, window=3600, *more):
    return Connection("llm", name, rate_limit=[RateLimit(100, window, "tokens"), *more])


def report_all(permit):
    with permit:
        permit.observe(200, {"x-ratelimit-limit": "9", "x-ratelimit-remaining": "8"})
        reconciled = permit.reconcile(5)
        permit.hold.end()
        permit.done()
    return reconciled


def test_a_reconcile_after_the_window_changes_nothing(either, name):
    late, strict = (either.acquire(model(name, 0.05), tokens=50) for _ in range(2))
    either.acquire(model(name, 0.05), tokens=100).done()
    assert late.reconcile(5) == UNCHANGED
    with pytest.raises(NotOpen):
        strict.reconcile(5, strict=True)


def test_a_reconcile_without_a_limit_on_tokens_changes_nothing(either, name):
    plain = Connection("llm", name, rate_limit=RateLimit(9, 3600))

    async def reconcile():
        async with await either.aio.acquire(plain, tokens=50) as permit:
            return await permit.reconcile(5)

    assert either.acquire(plain, tokens=50).reconcile(5) == asyncio.run(reconcile()) == UNCHANGED


def test_the_first_reconcile_counts_even_after_the_block(either, name):
    with either.acquire(model(name), tokens=90) as permit:
        pass
    assert permit.reconcile(30).refunded.tokens == 60
    assert permit.reconcile(0) == UNCHANGED
    assert either.try_acquire(model(name), tokens=71) is None
    assert either.try_acquire(model(name), tokens=70) is not None


def test_a_slot_that_was_given_back_has_no_call_to_report(either, name):
    permit = either.acquire(model(name), tokens=90)
    permit.give_back()
    with pytest.raises(NotOpen, match="given back"):
        permit.reconcile(5)


@pytest.mark.parametrize("loss", ["killed node", "closed client", "fake"])
def test_reports_need_no_node(node, name, loss, monkeypatch):
    monkeypatch.setattr(slot, "_RECONCILE_TIMEOUT_SECONDS", 0.2)
    connection = model(name, 3600, RateLimit(9, 3600, follow=Follow()), RateLimit(max_concurrent=5))
    with Turnstile([node.address]) as real:
        client = FakeTurnstile() if loss == "fake" else real
        permit = client.acquire(connection, tokens=1)
        strict = client.acquire(model(name + "-strict"), tokens=1)
        if loss == "fake":
            client.is_reachable = False
        else:
            (node.kill if loss == "killed node" else real.close)()
        assert report_all(permit) == UNCHANGED
        with pytest.raises((Unavailable, Closed)):
            strict.reconcile(5, strict=True)
