"""Arguments that are numbers of many types."""

from __future__ import annotations

from collections.abc import Callable
from decimal import Decimal
from fractions import Fraction
from typing import Any

import numpy as np
import pytest

from turnstile import Connection, InvalidInput, RateLimit, TokenCount, WrongType
from turnstile._wire.pending import PendingAcquire
from turnstile.testing import FakeTurnstile

THREES = [
    3,
    3.0,
    np.int64(3),
    np.uint8(3),
    np.int32(3),
    np.float64(3),
    np.float32(3),
    np.array(3),
    Fraction(3),
]


@pytest.mark.parametrize("three", THREES, ids=lambda value: type(value).__name__)
def test_whole_numbers_of_any_type_are_accepted(three: Any) -> None:
    limit = RateLimit(three, three, "tokens", delivery_bound_seconds=three, guard_seconds=three)
    assert limit == RateLimit(3, 3, "tokens", delivery_bound_seconds=3, guard_seconds=3)
    assert repr(RateLimit.of({"requestCount": three, "windowSeconds": 1})) == repr(RateLimit(3, 1))
    connection = Connection("test", "numbers", three, rate_limit=limit)
    assert type(connection.niceness) is int
    counts = dict.fromkeys(("niceness", "cost", "tokens", "input_tokens", "output_tokens"), three)
    pending = PendingAcquire.of(connection, timeout=three, max_wait=three, **counts)
    message = pending.to_request(with_age=False, now=0).acquire
    assert {name: getattr(message, name) for name in counts} == dict.fromkeys(counts, 3)
    assert message.max_wait.seconds == message.limits[0].window.seconds == 3
    fake = FakeTurnstile()
    permit = fake.acquire(connection, tokens=three, input_tokens=1, output_tokens=1)
    assert permit.reconcile(three, input_tokens=three, output_tokens=three).overage == TokenCount(
        0, 2, 2
    )
    fake.clock.advance(three)
    assert fake.clock.now == 3


def test_a_window_in_a_small_integer_type_does_not_overflow() -> None:
    """A day in nanoseconds does not fit into 32 bits."""
    day = PendingAcquire.of(
        Connection("test", "numbers", rate_limit=RateLimit(1, np.int32(86_400)))
    )
    assert day.message.limits[0].window.seconds == 86_400


NOT_WHOLE = [
    True,
    np.True_,
    "3",
    2.5,
    np.float64(2.5),
    float("nan"),
    float("inf"),
    np.array([3, 4]),
    Decimal(3),
    None,
]


@pytest.mark.parametrize("value", NOT_WHOLE, ids=repr)
def test_a_value_that_is_not_a_whole_number_is_refused(value: Any) -> None:
    with pytest.raises(
        WrongType, match=r"^request_count: is .*: must be a whole number from 1 to 4294967295$"
    ):
        RateLimit(value, 1)


@pytest.mark.parametrize("value", [True, np.True_, "3", np.array([3, 4]), Decimal(3)], ids=repr)
def test_a_value_that_is_not_a_number_is_refused_as_a_time(value: Any) -> None:
    with pytest.raises(
        WrongType, match=r"^window_seconds: is .*: must be 0\.001 to 31622400 seconds$"
    ):
        RateLimit(1, value)


SLACK = Connection("slack", "acme", rate_limit=RateLimit(1, 1))


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (
            lambda: PendingAcquire.of(SLACK, cost=0),
            "cost: is 0: must be a whole number from 1 to 4294967295",
        ),
        (
            lambda: PendingAcquire.of(SLACK, niceness=-1),
            "niceness: is -1: must be a whole number from 0 to 4294967295",
        ),
        (
            lambda: PendingAcquire.of(SLACK, timeout=0),
            "timeout: is 0: must be more than 0 and at most 2592000 seconds",
        ),
        (
            lambda: PendingAcquire.of(SLACK, max_wait=-0.5),
            "max_wait: is -0.5: must be 0 to 2592000 seconds",
        ),
    ],
)
def test_an_error_has_the_accepted_range(call: Callable[[], object], message: str) -> None:
    with pytest.raises(InvalidInput) as refused:
        call()
    assert str(refused.value) == message
