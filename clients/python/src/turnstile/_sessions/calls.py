"""Unary calls that have no answer yet.

Promises: a call is sent until a node answers it or it expires, even if its caller has gone away.
Any node can answer, so a call is sent again unless it is optional. Must not: read a socket, start a
thread, or be used by two threads.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator

from .._wire.grpc import Ended, Event, Message, NodeFailed, Opened
from .._wire.link import Link
from .._wire.messages import is_out_of_service, to_error
from .._wire.pending import NO_ANSWER, UnaryCall
from ..errors import Unavailable

SERVICE = "/turnstile.v1.ThrottleService/"


class UnaryCalls:
    """The unary calls that have no answer yet."""

    def __init__(self) -> None:
        self._sent: dict[int, UnaryCall] = {}
        """By stream id."""
        self._unsent: deque[UnaryCall] = deque()

    def __bool__(self) -> bool:
        return bool(self._sent or self._unsent)

    def __iter__(self) -> Iterator[UnaryCall]:
        yield from self._sent.values()
        yield from self._unsent

    @property
    def are_sent(self) -> bool:
        """Whether no call waits for a node or for a free stream."""
        return not self._unsent

    def add(self, call: UnaryCall) -> None:
        """Adds a call, which :meth:`send` sends."""
        self._unsent.append(call)

    def remove(self, call: UnaryCall) -> None:
        """Drops a call, and ignores its answer."""
        self._unsent = deque(other for other in self._unsent if other is not call)
        self._sent = {stream: other for stream, other in self._sent.items() if other is not call}

    def clear(self) -> None:
        """Drops all calls."""
        self._sent.clear()
        self._unsent.clear()

    def send(self, link: Link) -> None:
        """Sends as many calls as the node accepts at once."""
        while self._unsent and link.grpc.has_room:
            call = self._unsent.popleft()
            stream = link.grpc.open(SERVICE + call.method)
            link.grpc.send(stream, call.request)
            link.grpc.close(stream)
            self._sent[stream] = call

    def requeue(self) -> None:
        """Queues the calls that a lost node has not answered, so that the next node gets them."""
        for call in reversed(self._sent.values()):
            if call.is_optional:
                call.fail(Unavailable(NO_ANSWER))
            else:
                self._unsent.appendleft(call)
        self._sent.clear()

    def is_optional(self, stream: int) -> bool:
        """Whether a stream belongs to an optional call without an answer."""
        return stream in self._sent and self._sent[stream].is_optional

    def handle(self, event: Event) -> None:
        """Handles an event of a call's stream.

        Raises :class:`NodeFailed` if the node can't serve.
        """
        match event:
            case Message():
                # The message completes the call. The end of its stream adds nothing, and may never
                # come.
                call = self._sent.pop(event.stream, None)
                if call is not None and call.future.set_running_or_notify_cancel():
                    call.future.set_result(event.data)
            case Ended():
                call = self._sent.pop(event.stream, None)
                if call is None:
                    return
                if not call.is_optional and is_out_of_service(event.code, event.details):
                    self._unsent.append(call)
                    raise NodeFailed(f"the node can't serve: {event.message}")
                call.fail(to_error(event.code, event.message, event.details))
            case Opened():
                pass
