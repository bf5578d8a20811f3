"""The function of ``throttle_with`` reports through its permit."""

import asyncio

import pytest

from turnstile import Connection, Follow, RateLimit, Reading


def model(name):
    limits = [RateLimit(100, 3600, "tokens"), RateLimit(max_concurrent=1)]
    return Connection("llm", name, rate_limit=limits)


def test_the_usage_replaces_the_estimate(either, name):
    def call(permit):
        return permit.reconcile(input_tokens=20, output_tokens=10).refunded.tokens

    async def call_async(permit):
        refunded = (await permit.reconcile(30)).refunded.tokens
        await asyncio.sleep(0)
        return refunded

    assert either.throttle_with(model(name), call, input_tokens=20, output_tokens=70) == 60
    assert asyncio.run(either.aio.throttle_with(model(name), call_async, tokens=70)) == 40
    assert either.try_acquire(model(name), tokens=41) is None
    either.acquire(model(name), tokens=40, timeout=60).done()


def test_an_observation_raises_the_count(either, name):
    following = Connection("github", name, rate_limit=RateLimit(1, 3600, follow=Follow()))
    reading = Reading(limit=100, remaining=90, reset_seconds=3000)
    either.throttle_with(following, lambda permit: permit.observe(readings=reading))
    assert either.throttle(following, lambda: "second", timeout=60) == "second"


def test_an_error_of_the_function_ends_its_hold(either, name):
    with pytest.raises(ZeroDivisionError):
        either.throttle_with(model(name), lambda permit: 1 / 0, tokens=0)
    assert either.throttle_with(model(name), lambda _: "next", tokens=0, timeout=10) == "next"


def test_a_generator_starts_in_its_slot_and_can_report_at_its_end(either, name):
    events = []

    def stream(permit):
        events.append("started")
        yield "chunk"
        events.append(permit.reconcile(10).refunded.tokens)

    chunks = either.throttle_with(model(name), stream, tokens=90)
    assert events == ["started"]
    assert (list(chunks), events) == (["chunk"], ["started", 80])
