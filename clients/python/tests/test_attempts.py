"""Requests that are sent again, and the attempt by which nodes recognise them."""

from __future__ import annotations

from typing import cast

import pytest

from turnstile import Superseded
from turnstile._base.answer import Answer
from turnstile._sessions.protocol import SessionProtocol
from turnstile._wire.link import Link
from turnstile._wire.pending import PendingAcquire

from .recorder import CONNECTION, Recorder, answer, connected_protocol, granted, settled

pytestmark = pytest.mark.usefixtures("manual_time")

CHOSEN = "order-1234"


def next_session(protocol: SessionProtocol) -> Recorder:
    """Replaces the connected node."""
    protocol.disconnected("killed")
    link = Recorder()
    protocol.connected(cast("Link", link))
    return link


def take_sent(link: Recorder) -> list[tuple[str | None, str, int]]:
    """Removes the recorded messages and returns the kind, id and attempt of each."""
    requests, link.sent = link.sent, []
    kinds = [(request.WhichOneof("message"), request) for request in requests]
    acquires = [
        (kind, request.acquire if kind == "acquire" else request.try_acquire)
        for kind, request in kinds
    ]
    return [(kind, acquire.request_id, acquire.attempt) for kind, acquire in acquires]


def test_a_late_grant_is_requested_again_with_the_same_attempt() -> None:
    protocol, link = connected_protocol()
    pending = PendingAcquire.of(CONNECTION)
    protocol.acquire(pending)
    first_sent = take_sent(link)
    # The grant is late at the client. The same attempt makes the node take the slot back.
    answer(protocol, pending, granted=granted(age=0.101))
    assert not pending.answer.done()
    assert link.sent[0].acquire.HasField("waited")
    assert take_sent(link) == first_sent
    # The grant is late at the caller's thread.
    answer(protocol, pending, granted=granted(age=0))
    held = settled(pending.answer)
    pending.answer = Answer()
    protocol.reacquire(pending, held)
    assert take_sent(link) == first_sent
    answer(protocol, pending, granted=granted(age=0))
    assert pending.answer.done()


@pytest.mark.parametrize("request_id", [None, CHOSEN])
def test_a_late_grant_of_a_lost_session_is_requested_again(
    request_id: str | None,
) -> None:
    protocol, link = connected_protocol()
    pending = PendingAcquire.of(CONNECTION, request_id=request_id)
    protocol.acquire(pending)
    first_sent = take_sent(link)
    answer(protocol, pending, granted=granted(age=0))
    held = settled(pending.answer)
    pending.answer = Answer()
    link = next_session(protocol)
    protocol.reacquire(pending, held)
    assert take_sent(link) == first_sent


def test_a_retry_with_the_same_id_replaces_a_late_grant() -> None:
    protocol, _ = connected_protocol()
    pending, retry = (PendingAcquire.of(CONNECTION, request_id=CHOSEN) for _ in range(2))
    protocol.acquire(pending)
    answer(protocol, pending, granted=granted(age=0))
    held = settled(pending.answer)
    pending.answer = Answer()
    next_session(protocol)
    protocol.acquire(retry)
    protocol.reacquire(pending, held)
    with pytest.raises(Superseded):
        settled(pending.answer)
    answer(protocol, retry, granted=granted(age=0))
    assert retry.answer.done()


def test_the_number_of_remembered_attempts_is_bounded() -> None:
    protocol, _ = connected_protocol()
    for number in range(1100):
        pending = PendingAcquire.of(CONNECTION, request_id=str(number))
        protocol.acquire(pending)
        protocol.cancel(pending)
    assert len(protocol._unanswered_attempts) == 1000
    assert "1099" in protocol._unanswered_attempts
