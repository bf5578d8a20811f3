"""When the start of a call wakes the session's thread. The tests run its rounds themselves."""

from __future__ import annotations

import math
from collections.abc import Iterator

import pytest

from turnstile import Credentials
from turnstile._base.log import ClientLog
from turnstile._sessions.session import Session
from turnstile._wire.messages import Grant
from turnstile._wire.pending import HeldSlot

from .recorder import granted


@pytest.fixture
def session(monkeypatch: pytest.MonkeyPatch) -> Iterator[Session]:
    """A session that has no thread, and never connects."""
    monkeypatch.setattr(Session, "_connect_next", lambda *_: math.inf)
    unstarted = Session(["127.0.0.1:1"], Credentials(), ClientLog(None))
    yield unstarted
    unstarted.abandon()


def running_call(report_at: float | None) -> HeldSlot:
    return HeldSlot(0, "call", Grant.of(granted(age=0)), report_at=report_at)


@pytest.mark.parametrize(("report_at", "wakes"), [(None, True), (99, True), (101, False)])
def test_a_start_wakes_the_thread_only_if_its_report_is_due_before_the_timer(
    session: Session, report_at: float | None, wakes: bool
) -> None:
    session._timer_at = 100
    session.report_start(running_call(report_at))
    assert bool(session._selector.select(0)) == wakes


def test_the_thread_does_not_sleep_past_a_start_that_has_relied_on_its_previous_timer(
    session: Session, monkeypatch: pytest.MonkeyPatch
) -> None:
    def start_call_during_the_round(_: float) -> float:
        session.report_start(running_call(report_at=1))
        return math.inf

    timeouts: list[float] = []
    monkeypatch.setattr(session, "_connect_next", start_call_during_the_round)
    monkeypatch.setattr(session, "_wait_for_events", timeouts.append)
    session._timer_at = 0
    session._run_once()
    assert timeouts == [0]
