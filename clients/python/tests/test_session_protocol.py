"""The session protocol, without a node."""

from __future__ import annotations

import socket
import time
from concurrent.futures import CancelledError
from typing import Any

import pytest

from turnstile import (
    Connection,
    Credentials,
    DeadlineExceeded,
    NotNow,
    RateLimit,
    Scope,
    Unavailable,
)
from turnstile._wire.grpc import Ended, NodeFailed, Opened
from turnstile._wire.link import Link
from turnstile._wire.messages import to_limit
from turnstile._wire.pending import PendingAcquire, UnaryCall
from turnstile.v1 import throttle_pb2 as v1

from .patience import restore_answer_timeout
from .recorder import (
    CONNECTION,
    STREAM,
    answer,
    connected_protocol,
    details,
    failed,
    granted,
    settled,
)

pytestmark = pytest.mark.usefixtures("manual_time")


def test_a_grant_for_a_cancelled_request_is_returned() -> None:
    protocol, link = connected_protocol()
    pending = PendingAcquire.of(CONNECTION)
    protocol.acquire(pending)
    pending.answer.cancel()
    answer(protocol, pending, granted=granted(age=0))
    assert link.take_kinds() == ["acquire", "give_back"]
    with pytest.raises(CancelledError):
        settled(pending.answer)


def test_timestamps_are_sent_four_times_per_tightest_delivery_bound() -> None:
    protocol, link = connected_protocol()
    assert protocol.poll(time.monotonic()) > time.monotonic() + 10
    loose = PendingAcquire.of(Connection("test", "loose", rate_limit=RateLimit(1, 600)))
    tight = PendingAcquire.of(CONNECTION)
    for pending, every in ((loose, 0.25), (tight, 0.025)):
        protocol.acquire(pending)
        link.take_kinds()
        sent_at = time.monotonic()
        assert protocol.poll(sent_at) <= sent_at + every
        protocol.poll(sent_at + every)
        assert link.take_kinds() == [None]
    protocol.cancel(tight)
    now = time.monotonic()
    assert now + 0.2 < protocol.poll(now) <= now + 0.25


def test_the_bound_of_a_stale_grant_sets_the_timestamp_interval() -> None:
    protocol, link = connected_protocol()
    loose, tight = (
        PendingAcquire.of(Connection("test", "loose", rate_limit=RateLimit(1, 600))),
        PendingAcquire.of(CONNECTION),
    )
    protocol.acquire(loose)
    # An operator's limit can have a tighter delivery bound than the caller's.
    answer(protocol, loose, granted=granted(age=0.009, delivery=0.008))
    now = time.monotonic()
    assert protocol.poll(now) <= now + 0.002
    protocol.cancel(loose)
    assert not protocol._delivery_bounds
    protocol.acquire(tight)
    answer(protocol, tight, granted=granted(age=0.009, delivery=1e-6))
    link.take_kinds()
    # The interval has a minimum.
    assert protocol.poll(protocol._stamped_at) == protocol._stamped_at + 0.001


def test_expiries_of_answered_requests_are_dropped_early() -> None:
    protocol, _ = connected_protocol()
    late = PendingAcquire.of(CONNECTION, timeout=3600)
    protocol.acquire(late)
    for _ in range(1000):
        pending = PendingAcquire.of(CONNECTION, timeout=3600)
        protocol.acquire(pending)
        answer(protocol, pending, granted=granted(age=0))
    assert len(protocol._expiries) < 100
    # A pending request still expires.
    late.began_at -= 3600 * 10**9
    protocol.disconnected("killed")
    protocol.poll(time.monotonic())
    with pytest.raises(DeadlineExceeded):
        settled(late.answer)


@pytest.mark.parametrize(
    ("options", "is_connected", "seconds", "error"),
    [
        ({"is_try": True}, True, 1, Unavailable),
        ({"timeout": 10}, True, 10.5, DeadlineExceeded),
        ({"timeout": 10}, False, 10, DeadlineExceeded),
        ({"max_wait": 10}, True, 11, Unavailable),
        ({"max_wait": 0}, False, 1, Unavailable),
    ],
)
def test_a_request_without_an_answer_ends_in_time(
    options: dict[str, Any],
    is_connected: bool,
    seconds: float,
    error: type[Exception],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    restore_answer_timeout(monkeypatch)
    protocol, _ = connected_protocol()
    if not is_connected:
        protocol.disconnected("killed")
    pending = PendingAcquire.of(CONNECTION, **options)
    protocol.acquire(pending)
    time.sleep(seconds - 0.01)
    assert protocol.poll(time.monotonic()) <= time.monotonic() + 0.01
    assert not pending.answer.done()
    time.sleep(0.01)
    protocol.poll(time.monotonic())
    with pytest.raises(error):
        settled(pending.answer)


def test_a_node_has_failed_after_two_seconds_of_silence(monkeypatch: pytest.MonkeyPatch) -> None:
    restore_answer_timeout(monkeypatch)
    with socket.socket() as unused:
        link = Link(unused, "node:1", Credentials())
        now = time.monotonic()
        assert link.check_liveness(now + 1) == link.check_liveness(now + 1.99) == now + 1 + 1
        with pytest.raises(NodeFailed, match="sent nothing for 2"):
            link.check_liveness(now + 1 + 1)


def test_an_unavailable_owner_fails_only_its_own_requests() -> None:
    protocol, link = connected_protocol()
    link.max_calls = 1
    failing, other = (
        PendingAcquire.of(CONNECTION),
        PendingAcquire.of(Connection("test", "other", rate_limit=RateLimit(1, 2))),
    )
    call = UnaryCall("Reconcile", b"", time.monotonic() + 10)
    protocol.handle(Opened(STREAM))
    protocol.acquire(failing)
    protocol.acquire(other)
    protocol.call(call)
    answer(protocol, failing, failed=failed(14, "OWNER_UNAVAILABLE"))
    protocol.handle(Ended(3, 14, "no", details("OWNER_UNAVAILABLE")))
    with pytest.raises(Unavailable):
        settled(failing.answer)
    assert isinstance(call.future.exception(0), Unavailable)
    answer(protocol, other, granted=granted(age=0))
    assert other.answer.done()


@pytest.mark.parametrize(
    ("blocked_by", "description"),
    [
        (v1.Blocker(), "other requests are served first"),
        (v1.Blocker(is_paused=True), "the connection is paused"),
        (
            v1.Blocker(
                limit=to_limit(RateLimit(5, 0.5, "input_tokens")), origin="LIMIT_ORIGIN_OPERATOR"
            ),
            "the limit of 5 input tokens per 0.5 s, which an operator set, has no room",
        ),
    ],
)
def test_a_refusal_describes_what_blocks_the_request(
    blocked_by: v1.Blocker, description: str
) -> None:
    protocol, _ = connected_protocol()
    pending = PendingAcquire.of(CONNECTION, max_wait=0)
    protocol.acquire(pending)
    answer(protocol, pending, throttled=v1.Throttled(retry_after={}, blocked_by=blocked_by))
    with pytest.raises(NotNow) as refused:
        settled(pending.answer)
    assert refused.value.blocked_by == description


def test_requests_with_the_same_limits_share_no_other_field() -> None:
    limit = RateLimit(7, 3)
    first = Connection("a", "first", 5, rate_limit=limit, scopes=[Scope("s", limit)], label="x")
    PendingAcquire.of(first, cost=2, tokens=9)
    assert PendingAcquire.of(Connection("b", "second", rate_limit=limit)).message == v1.Acquire(
        key=v1.ConnectionKey(platform="b", connection="second"), limits=[to_limit(limit)], cost=1
    )


@pytest.mark.parametrize(
    "options", [{}, {"is_try": True}, {"timeout": 1}, {"max_wait": 0}, {"defer_after": 0}]
)
def test_exactly_the_requests_with_a_bounded_wait_get_an_expiry(options: dict[str, Any]) -> None:
    protocol, _ = connected_protocol()
    protocol.acquire(PendingAcquire.of(CONNECTION, **options))
    assert len(protocol._expiries) == len(options)
