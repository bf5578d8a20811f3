"""Reports of started calls to nodes."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any, cast

import pytest

from turnstile import Permit
from turnstile._sessions.protocol import SessionProtocol
from turnstile._sessions.session import Session
from turnstile._sessions.slot import SessionSlot
from turnstile._wire.link import Link
from turnstile._wire.pending import PendingAcquire
from turnstile.permit import report_start

from .recorder import CONNECTION, STREAM, Recorder, answer, connected_protocol, granted, settled

pytestmark = pytest.mark.usefixtures("manual_time")

MILLISECOND = 1_000_000


class Direct:
    """Replaces a session: it passes each command to the protocol at once."""

    def __init__(self, protocol: SessionProtocol) -> None:
        self._protocol = protocol

    def __getattr__(self, name: str) -> Callable[..., Any]:
        return cast("Callable[..., Any]", getattr(self._protocol, name))


def acquire_permit(
    protocol: SessionProtocol, age: float = 0, request_id: str | None = None, **grant: Any
) -> Permit:
    """A permit whose grant has this age, in seconds."""
    pending = PendingAcquire.of(CONNECTION, request_id=request_id)
    protocol.acquire(pending)
    answer(protocol, pending, granted=granted(age, **grant))
    return Permit(SessionSlot(cast("Session", Direct(protocol)), settled(pending.answer), waited=0))


def test_starts_close_together_are_reported_in_one_message() -> None:
    protocol, link = connected_protocol()
    permits = [acquire_permit(protocol, age, report_start=True) for age in (0, 0.02, 0.04)]
    link.take_kinds()
    for permit in permits:
        permit.start()
    protocol.poll(protocol._stamped_at)
    (reported,) = link.sent
    assert [call.request_id for call in reported.started.calls] == [
        permit.request_id for permit in permits
    ]
    ages = [call.age.ToNanoseconds() // MILLISECOND for call in reported.started.calls]
    assert all(least <= age < least + 20 for least, age in zip((0, 20, 40), ages, strict=True))
    # Neither the next poll nor the end of the call reports the start again.
    link.take_kinds()
    protocol.poll(protocol._stamped_at)
    permits[0].done()
    (ended,) = link.sent
    assert ended.WhichOneof("message") == "done"
    assert not ended.done.HasField("started_age")


def test_start_reports_fit_the_message_size_of_the_nodes() -> None:
    protocol, link = connected_protocol()
    longest_ids = [f"{number:0256}" for number in range(2700)]
    permits = [
        acquire_permit(protocol, request_id=each, delivery=60, report_start=True)
        for each in longest_ids
    ]
    link.take_kinds()
    for permit in permits:
        permit.start()
    protocol.poll(protocol._stamped_at)
    assert sum(len(reported.started.calls) for reported in link.sent) == 2700
    assert max(reported.ByteSize() for reported in link.sent) < 64 * 1024


def test_a_call_without_a_reported_start_started_by_its_end() -> None:
    for age, is_reported in ((0.02, True), (0.07, False)):
        protocol, link = connected_protocol()
        permit = acquire_permit(protocol, age, report_start=True)
        link.take_kinds()
        time.sleep(0.04)
        permit.done()
        (ended,) = link.sent
        assert ended.done.HasField("started_age") == is_reported
        assert not is_reported or ended.done.started_age.ToNanoseconds() >= 60 * MILLISECOND


def test_no_age_is_reported_without_a_delivery_bound() -> None:
    protocol, link = connected_protocol()
    permit = acquire_permit(protocol, delivery=0)
    link.take_kinds()
    permit.start()
    permit.done()
    assert [message.done.HasField("started_age") for message in link.sent] == [False]


def test_the_age_is_measured_after_the_session_was_woken() -> None:
    """Waking the session's thread can delay the caller, and with it the start of the call."""
    protocol, _ = connected_protocol()
    permit = acquire_permit(protocol, report_start=True)
    held_slot = cast("SessionSlot", permit._slot)._held
    ages: list[int | None] = []

    class Waking(Direct):
        def report_start(self, _held: object) -> None:
            ages.append(held_slot.started_age)
            time.sleep(0.03)

    cast("Any", permit._slot)._session = Waking(protocol)
    permit.start()
    assert ages == [None]
    assert held_slot.started_age is not None
    assert held_slot.started_age >= 30 * MILLISECOND


def test_a_start_is_reported_as_soon_as_its_age_is_known() -> None:
    protocol, link = connected_protocol()
    permit = acquire_permit(protocol, report_start=True)
    slot = cast("SessionSlot", permit._slot)._held
    link.take_kinds()
    protocol.report_start(slot)
    now = protocol._stamped_at
    assert protocol.poll(now) <= now + 0.01
    assert link.take_kinds() == []
    slot.started_age = 7
    protocol.poll(now)
    assert link.take_kinds() == ["started"]


def test_starts_of_a_lost_session_are_not_reported_in_the_next() -> None:
    protocol, _ = connected_protocol()
    permits = [acquire_permit(protocol, report_start=True) for _ in range(2)]
    permits[0].start()
    protocol.disconnected("killed")
    link = Recorder()
    protocol.connected(cast("Link", link))
    permits[1].start()
    protocol.poll(protocol._stamped_at)
    assert link.take_kinds() == []


def start_call(protocol: SessionProtocol, **grant: Any) -> Permit:
    """A permit whose call has started as in ``throttle``, while other requests wait."""
    permit = acquire_permit(protocol, delivery=60, report_start=True, **grant)
    report_start(permit)
    return permit


@pytest.mark.parametrize("is_started", [True, False])
def test_the_end_of_a_block_reports_the_return_unless_it_raises(is_started: bool) -> None:
    protocol, link = connected_protocol()
    with acquire_permit(protocol, delivery=60, report_within=30) as permit:
        if is_started:
            permit.start()
    assert 0 < link.sent[-1].done.duration.ToNanoseconds() < 60e9
    with suppress(OSError), acquire_permit(protocol, delivery=60, report_within=30) as permit:
        if is_started:
            permit.start()
        raise OSError
    assert link.sent[-1].done.duration.ToSeconds() == 60


def test_a_permit_that_is_dropped_reports_no_return() -> None:
    protocol, link = connected_protocol()
    acquire_permit(protocol, delivery=60, report_within=30)
    assert link.sent[-1].HasField("done")
    assert not link.sent[-1].done.HasField("duration")


def test_the_report_time_of_an_ended_call_does_not_apply_to_the_next_with_its_id() -> None:
    protocol, link = connected_protocol()
    with start_call(protocol, request_id="same", report_within=1):
        pass
    with start_call(protocol, request_id="same", report_within=30):
        link.take_kinds()
        protocol.poll(time.monotonic() + 2)
        assert link.sent == []


def test_a_running_call_keeps_its_session_and_is_reported_when_that_closes() -> None:
    protocol, link = connected_protocol()
    link.calls.append(STREAM)
    with start_call(protocol, report_within=30):
        assert not protocol.is_idle
        protocol.close()
        assert [call.duration.ToSeconds() for call in link.sent[-1].started.calls] == [60]


def test_a_call_whose_end_was_not_seen_may_still_be_on_its_way() -> None:
    protocol, link = connected_protocol()
    start_call(protocol, report_within=30)
    assert link.sent[-1].done.duration.ToSeconds() == 60


@pytest.mark.parametrize(("seconds", "may_start"), [(0, True), (31, False)])
def test_a_postponed_call_keeps_its_grant_until_its_start_is_reported(
    seconds: float, may_start: bool
) -> None:
    permit = start_call(connected_protocol()[0], report_within=30)
    time.sleep(seconds)
    assert permit._postpone()() == may_start


def test_the_start_of_a_call_that_is_ending_is_left_to_its_end() -> None:
    protocol, link = connected_protocol()
    pending = PendingAcquire.of(CONNECTION)
    protocol.acquire(pending)
    answer(protocol, pending, granted=granted(age=0, report_start=True))
    link.take_kinds()
    slot = settled(pending.answer)
    slot.started_age = MILLISECOND
    slot.is_ending = True
    protocol.report_start(slot)
    assert protocol.is_idle
    protocol.done(slot)
    (ended,) = link.sent
    assert ended.done.started_age.ToNanoseconds() == MILLISECOND


def test_a_delay_after_the_delivery_bound_counts_in_the_duration() -> None:
    protocol, link = connected_protocol()
    permit = acquire_permit(protocol, delivery=0.1, report_within=1)
    link.take_kinds()
    time.sleep(0.3)
    with permit:
        permit.start()
    (ended,) = link.sent
    assert ended.done.started_age.ToNanoseconds() == 100 * MILLISECOND
    assert ended.done.duration.ToNanoseconds() >= 200 * MILLISECOND
