"""Unary calls of the session protocol, without a node."""

from __future__ import annotations

import time
from typing import cast

import pytest

from turnstile._wire.grpc import Ended, Message, NodeFailed, Opened
from turnstile._wire.link import Link
from turnstile._wire.pending import UnaryCall

from .recorder import STREAM, Recorder, connected_protocol, details


def test_an_answered_call_is_not_sent_again_if_its_stream_never_ended() -> None:
    protocol, link = connected_protocol()
    link.max_calls = 2
    answered, lost = (UnaryCall("Reconcile", b"", time.monotonic() + 10) for _ in range(2))
    protocol.handle(Opened(STREAM))
    protocol.call(answered)
    protocol.handle(Message(3, b"answer"))
    # A second answer is ignored.
    protocol.handle(Message(3, b"another"))
    protocol.call(lost)
    protocol.disconnected("killed")
    link = Recorder()
    link.max_calls = 3
    protocol.connected(cast("Link", link))
    protocol.handle(Opened(STREAM))
    assert link.calls == [3]
    protocol.handle(Message(3, b"answer"))
    assert answered.future.result(0) == lost.future.result(0) == b"answer"
    assert protocol.is_idle


def test_a_cancelled_call_is_still_sent_until_it_expires() -> None:
    protocol, link = connected_protocol()
    link.max_calls = 1
    protocol.handle(Opened(STREAM))
    left, unsent = (UnaryCall("Reconcile", b"", time.monotonic() + 10) for _ in range(2))
    for call in (left, unsent):
        protocol.call(call)
        call.future.cancel()
    protocol.disconnected("killed")
    for out_of_service in (True, False):
        link = Recorder()
        link.max_calls = 2
        protocol.connected(cast("Link", link))
        protocol.handle(Opened(STREAM))
        assert link.calls == [3, 5]
        if out_of_service:
            with pytest.raises(NodeFailed):
                protocol.handle(Ended(3, 14, "no", details("SERVER_STOPPING")))
            protocol.disconnected("stopping")
    protocol.handle(Message(3, b"answer"))
    assert not protocol.is_idle
    # The calls expire.
    protocol.poll(time.monotonic() + 10)
    assert protocol.is_idle
