"""The messages of a session that is full."""

from __future__ import annotations

import random
import time

import pytest

from turnstile import Connection, RateLimit, Scope
from turnstile._wire.grpc import Opened
from turnstile._wire.pending import PendingAcquire

from .patience import restore_answer_timeout
from .recorder import CONNECTION, STREAM, answer, connected_protocol, granted

pytestmark = pytest.mark.usefixtures("manual_time")


def open_session(monkeypatch, bound):
    restore_answer_timeout(monkeypatch)
    protocol, link = connected_protocol()
    protocol.handle(Opened(STREAM, max_requests=bound))
    return protocol, link


def acquire(protocol, connection=CONNECTION, **options):
    pending = PendingAcquire.of(connection, **options)
    protocol.acquire(pending)
    return pending


def poll_after(protocol, seconds):
    time.sleep(seconds)
    protocol.poll(time.monotonic())


def test_parked_calls_are_sent_by_niceness_and_arrival_with_what_is_left_to_wait(monkeypatch):
    protocol, link = open_session(monkeypatch, 10)
    first = [acquire(protocol) for _ in range(9)]
    # This call has the only ask.
    acquire(protocol, niceness=6, defer_after=600)
    poll_after(protocol, 0)
    calls = [acquire(protocol, niceness=niceness, defer_after=1) for niceness in (5, 5, 1, 5, 1)]
    leaving = first[0]
    for following in (2, 4, 0, 1, 3):
        protocol.cancel(leaving)
        leaving = calls[following]
        poll_after(protocol, 60)
        assert link.sent[-1].acquire.request_id == calls[following].request_id
        assert link.sent[-1].acquire.defer_after.ToNanoseconds() == 0
        assert not link.sent[-1].acquire.HasField("waited")


def test_random_calls_stay_within_the_bound_of_a_node_and_all_end(monkeypatch):
    protocol, link = open_session(monkeypatch, 100)
    draw, limit = random.Random(1), RateLimit(1, 600)
    calls, groups, waiting, held = {}, {}, [], []

    def play_node():
        sent, link.sent = link.sent, []
        for request in sent:
            if (kind := request.WhichOneof("message")) is None:
                continue
            call = calls[getattr(request, kind).request_id]
            was_open = groups.pop(call, None) is not None
            assert was_open or kind == "acquire"
            if kind == "acquire":
                assert len(groups) < 100
                groups[call] = call.connection.connection
                waiting.append(call)
            elif kind != "done":
                answer(protocol, call, ended={})
            if kind == "cancel":
                waiting.remove(call)

    while len(calls) < 1000 or waiting:
        for _ in range(3 if len(calls) < 1000 else 0):
            name, scope = draw.choice([0, 0, draw.randrange(150)]), Scope(draw.choice("ab"), limit)
            call = acquire(protocol, Connection("t", str(name), rate_limit=limit, scopes=[scope]))
            calls[call.request_id] = call
        play_node()
        call = waiting.pop(draw.randrange(len(waiting)))
        answer(protocol, call, granted=granted(age=draw.choice([0, 0, 1])))
        held += filter(None, [call.answer.peek()])
        if held and draw.random() < 0.3:
            protocol.done(held.pop())
            protocol.cancel(draw.choice(list(calls.values())))
        poll_after(protocol, 1)
        play_node()
    for slot in held:
        protocol.done(slot)
    play_node()
    assert protocol.is_idle
    assert not groups
    assert not protocol._admission._groups


def test_a_lower_bound_displaces_the_youngest_calls_that_had_no_lane(monkeypatch):
    restore_answer_timeout(monkeypatch)
    protocol, link = connected_protocol()
    calls = [acquire(protocol) for _ in range(11)]
    link.take_kinds()
    protocol.handle(Opened(STREAM, max_requests=10))
    poll_after(protocol, 0)
    cancelled = [request.cancel.request_id for request in link.sent]
    assert cancelled == [calls[10].request_id, calls[9].request_id]
