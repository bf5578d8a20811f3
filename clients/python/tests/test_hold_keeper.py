"""When the client renews and ends holds, by a clock and answers that the test sets."""

from __future__ import annotations

import time
from concurrent.futures import Future
from types import SimpleNamespace

import pytest

from turnstile import HoldLost, Refused, Unavailable
from turnstile._base.log import ClientLog
from turnstile._holds.keeper import HoldKeeper, NodeLease
from turnstile._wire.messages import to_duration
from turnstile.v1 import throttle_pb2 as v1

RENEWED = v1.Renewal(outcome=v1.RENEWAL_OUTCOME_RENEWED, lease=to_duration(30 * 10**9))
NOT_HELD = v1.Renewal(outcome=v1.RENEWAL_OUTCOME_NOT_HELD)
UNANSWERED = v1.Renewal(outcome=v1.RENEWAL_OUTCOME_UNANSWERED)


class Rig:
    def __init__(self):
        self.now, self.calls, self.logged = 0.0, [], []
        logger = SimpleNamespace(info=self.logged.append, warning=self.logged.append)
        self.keeper = HoldKeeper(self.calls.append, ClientLog(logger))

    def hold(self, permit, since=0, seconds=30):
        lease = NodeLease(permit, seconds, since, self.keeper.release)
        self.keeper.add(lease)
        return lease

    def at(self, now):
        """The calls that are made at this time."""
        self.now = now
        self.keeper.poll(now)
        calls, self.calls[:] = self.calls[:], []
        return calls


@pytest.fixture
def rig(monkeypatch):
    rig = Rig()
    clock = SimpleNamespace(**{**vars(time), "monotonic": lambda: rig.now})
    for module in ("_holds.keeper", "_holds.calls"):
        monkeypatch.setattr(f"turnstile.{module}.time", clock)
    return rig


def permits(call):
    return list(v1.RenewRequest.FromString(call.request).permits)


def answer(call, *renewals):
    call.future.set_result(v1.RenewResponse(renewals=renewals).SerializeToString())


def test_a_due_hold_takes_those_along_that_have_used_a_sixth(rig):
    for permit, since in ((b"due", 0), (b"joins", 4), (b"young", 6)):
        rig.hold(permit, since)
    assert rig.at(9.9) == []
    (call,) = rig.at(10)
    assert (permits(call), call.expires_at) == ([b"due", b"joins"], 15)


def test_a_renewed_lease_runs_from_the_sending(rig):
    lease = rig.hold(b"a")
    (call,) = rig.at(10)
    rig.at(14)
    answer(call, RENEWED)
    rig.at(36.9)
    assert not lease.is_lost
    rig.at(37)
    assert lease.loss is not None


@pytest.mark.parametrize("renewals", [[UNANSWERED], [], [v1.Renewal(outcome=RENEWED.outcome)]])
def test_a_renewal_without_a_result_is_repeated(rig, renewals):
    rig.hold(b"a")
    answer(*rig.at(10), *renewals)
    assert rig.at(10.05) == []
    assert permits(*rig.at(10.11)) == [b"a"]


def test_a_late_answer_does_not_revive_a_lost_hold(rig):
    lease = rig.hold(b"a")
    (call,) = rig.at(25)
    rig.now = 27
    answer(call, RENEWED)
    assert lease.is_lost
    assert rig.at(40) == []
    assert "lost its hold" in rig.logged[-1]
    lease.finish(ends_hold=True)
    assert [call.method for call in rig.at(40)] == ["EndHold"]


def test_each_hold_has_its_own_result(rig):
    kept, lost = rig.hold(b"a"), rig.hold(b"b")
    answer(*rig.at(10), RENEWED, NOT_HELD)
    assert (kept.is_lost, lost.is_lost) == (False, True)
    assert permits(*rig.at(20)) == [b"a"]
    lost.finish(ends_hold=True)
    assert [call.method for call in rig.at(20)] == ["EndHold"]


def test_a_slow_renewal_does_not_delay_that_of_a_short_lease(rig):
    rig.hold(b"long")
    rig.at(10)
    rig.hold(b"short", since=10, seconds=1)
    assert permits(*rig.at(10.34)) == [b"short"]


def test_renewals_are_split_only_by_size(rig):
    for number in range(100):
        rig.hold(b"%1000d" % number)
    calls = rig.at(10)
    assert [len(permits(call)) for call in calls] == [59, 41]
    assert len(calls[0].request) <= 60_000


def test_an_end_is_repeated_until_it_has_an_answer(rig):
    rig.hold(b"a").finish(ends_hold=True)
    for now, error in enumerate([Unavailable("down"), Refused("no", "NEWS"), HoldLost("ended")]):
        assert rig.keeper.calls.has_pending_ends
        (call,) = rig.at(now)
        call.future.set_exception(error)
    assert not rig.keeper.calls.has_pending_ends


def test_an_end_is_given_up_with_its_lease(rig):
    rig.hold(b"a").finish(ends_hold=True)
    rig.at(29)[0].future.set_exception(Unavailable("down"))
    assert rig.at(30) == []
    assert not rig.keeper.calls.has_pending_ends


def test_a_burst_of_ends_leaves_room_for_renewals(rig):
    rig.hold(b"kept")
    for number in range(1000):
        rig.hold(b"%d" % number).finish(ends_hold=True)
    assert len(rig.at(1)) == 64
    assert [call.method for call in rig.at(10)] == ["Renew"]


def test_a_take_over_is_repeated_for_ten_seconds(rig):
    taken = Future()
    rig.keeper.calls.take_over(b"a", taken)
    for now in (0, 9):
        answer(*rig.at(now), UNANSWERED)
    assert rig.at(10) == []
    assert isinstance(taken.exception(0), Unavailable)
