"""When the client renews and ends holds, by a clock and answers that the test sets."""

from __future__ import annotations

import time
from concurrent.futures import Future
from types import SimpleNamespace

import pytest

from turnstile import Unavailable
from turnstile._base.log import ClientLog
from turnstile._holds.keeper import HoldKeeper, NodeLease
from turnstile._wire.messages import to_duration
from turnstile.v1 import throttle_pb2 as v1

RENEWED = v1.Renewal(outcome=v1.RENEWAL_OUTCOME_RENEWED, lease=to_duration(30 * 10**9))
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


def test_a_renewal_without_a_lease_is_repeated(rig):
    rig.hold(b"a")
    answer(*rig.at(10), v1.Renewal(outcome=RENEWED.outcome))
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


def test_a_slow_renewal_does_not_delay_that_of_a_short_lease(rig):
    rig.hold(b"long")
    rig.at(10)
    rig.hold(b"short", since=10, seconds=1)
    assert permits(*rig.at(10.34)) == [b"short"]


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
