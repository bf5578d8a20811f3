"""Headroom and tickets: their arguments, their messages, and their effect at a node."""

from __future__ import annotations

import pickle
import time
from typing import Any

import pytest

from turnstile import (
    Connection,
    CostOverLimit,
    DeadlineExceeded,
    Deferred,
    Headroom,
    InvalidInput,
    NotNow,
    RateLimit,
    Turnstile,
    Unavailable,
)
from turnstile._wire.pending import PendingAcquire

from .recorder import CONNECTION, connected_protocol, settled

WINDOW = 1000


def test_a_mapping_has_the_same_headroom_as_the_class() -> None:
    headroom = {"reserve": 2, "upToNiceness": 3, "pace": True}
    limit = RateLimit.of({"requestCount": 5, "windowSeconds": 1, "headroom": headroom})
    assert limit == RateLimit(5, 1, headroom=Headroom(2, 3, pace=True))
    assert pickle.loads(pickle.dumps(limit)) == limit
    assert Headroom.of({}) == Headroom(reserve=0, up_to_niceness=0, pace=False)


def test_a_limit_that_a_former_release_has_pickled_has_no_headroom() -> None:
    limit: Any = object.__new__(RateLimit)
    limit.__setstate__([5, 1, "units", "sliding_window", None, None])
    assert limit == RateLimit(5, 1)


@pytest.mark.parametrize(
    ("headroom", "message"),
    [
        ({"reserve": 5}, ".reserve: is 5: must be less than 5, the count of the limit"),
        ({"reserve": -1}, ".reserve: is -1: must be a whole number from 0"),
        ({"upToNiceness": 0.5}, ".upToNiceness: is 0.5: must be a whole number"),
        ({"pace": "yes"}, ".pace: is 'yes': must be True or False"),
        ({"up_to_niceness": 1}, ".up_to_niceness: is unknown: must be one of reserve, upTo"),
        (2, ": is 2: must be a Headroom or a mapping"),
    ],
)
def test_wrong_headroom_is_refused(headroom: object, message: str) -> None:
    with pytest.raises(InvalidInput) as refused:
        RateLimit.of({"requestCount": 5, "windowSeconds": 1, "headroom": headroom})
    assert str(refused.value).startswith("rateLimit.headroom" + message)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"defer_after": -1}, "defer_after: is -1: must be 0 to"),
        ({"defer_after": 1, "max_wait": 1}, "defer_after: is set together with max_wait"),
        ({"ticket": b"x"}, "ticket: is b'x': must be a str"),
        ({"ticket": "x" * 129}, "ticket: .* must have 1 to 128"),
    ],
)
def test_wrong_options_are_refused(options: dict[str, Any], message: str) -> None:
    with pytest.raises(InvalidInput, match=message):
        PendingAcquire.of(CONNECTION, **options)


def test_without_a_node_a_request_fails_five_seconds_after_defer_after() -> None:
    protocol, _ = connected_protocol()
    pending = PendingAcquire.of(CONNECTION, defer_after=100)
    protocol.acquire(pending)
    protocol.disconnected("killed")
    protocol.poll(pending.began_at / 1e9 + 104)
    assert not pending.answer.done()
    protocol.poll(time.monotonic() + 106)
    with pytest.raises(Unavailable):
        settled(pending.answer)


def is_granted(client: Turnstile, connection: Connection, **options: Any) -> bool:
    """Unlike a try, this does not give up during an election."""
    try:
        return client.throttle(connection, lambda: True, max_wait=60, **options)
    except NotNow:
        return False


def test_only_urgent_calls_use_the_reserve(client: Turnstile, name: str) -> None:
    limit = RateLimit(3, WINDOW, headroom=Headroom(reserve=2, up_to_niceness=1))
    connection = Connection("test", name, rate_limit=limit)
    with pytest.raises(CostOverLimit):
        client.acquire(connection, niceness=2, cost=2)
    calls = [is_granted(client, connection, niceness=each) for each in (2, 2, 1, 0, 0)]
    assert calls == [True, False, True, True, False]


def test_pace_delays_only_calls_that_are_not_urgent(client: Turnstile, name: str) -> None:
    limit = RateLimit(3, WINDOW, headroom=Headroom(pace=True))
    connection = Connection("test", name, rate_limit=limit)
    calls = [is_granted(client, connection, niceness=each) for each in (1, 1, 0)]
    assert calls == [True, False, True]


def test_a_shorter_timeout_applies_instead_of_defer_after(client: Turnstile, name: str) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(1, WINDOW))
    client.acquire(connection).done()
    with pytest.raises(DeadlineExceeded):
        client.acquire(connection, timeout=0.05, defer_after=60)


def test_a_damaged_or_foreign_ticket_is_refused(client: Turnstile, name: str) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(1, WINDOW))
    client.acquire(connection).done()
    with pytest.raises(Deferred) as deferred:
        client.acquire(connection, defer_after=0)
    other = Connection("other", name, rate_limit=RateLimit(1, WINDOW))
    for ticket in ("damaged", deferred.value.ticket):
        with pytest.raises(InvalidInput) as refused:
            client.acquire(other, ticket=ticket)
        assert refused.value.field == "ticket"
