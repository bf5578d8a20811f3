"""The thread that keeps a session with one node, and connects to the next node when it fails.

```text
callers ── commands ──► Session (its thread) ──► Link ──► a node
        ◄── answers ───┘  ├─ SessionProtocol: pending requests
                          ├─ CauseLookups: why traced requests wait
                          ├─ NestedLookups: why calls inside other calls wait
                          ├─ HoldKeeper: leases
                          └─ WriteBarriers: callers whose holds have just ended
```

No locks, and nothing is shared with a forked child: the child abandons the session and starts its
own.
"""

from __future__ import annotations

import math
import selectors
import socket
import threading
from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from random import randrange
from typing import TYPE_CHECKING, TypeAlias

from .._base import time
from .._base.answer import Answer, fail
from .._base.locks import park
from .._base.log import ClientLog, NodeLog
from .._base.threads import SESSION_THREAD, start_detached
from .._holds.calls import FLUSH_SECONDS, Renewed
from .._holds.keeper import HoldKeeper, NodeLease
from .._holds.nesting import InnerCall
from .._holds.write_barriers import WriteBarriers
from .._wire.faults import to_failure
from .._wire.grpc import NodeFailed
from .._wire.link import ANSWER_TIMEOUT_SECONDS, Link, connect, connect_timeout
from .._wire.pending import HeldSlot, PendingAcquire, UnaryCall
from ..credentials import Credentials
from ..errors import Closed, NestedCall, TurnstileError, Unavailable
from ..v1 import throttle_pb2 as v1
from .causes import CauseLookups
from .interrupt import InterruptWatch
from .nested_lookups import NestedLookups
from .protocol import SessionProtocol
from .readiness import StallWatch
from .tracing import WaitSpan

if TYPE_CHECKING:
    from typing_extensions import TypeVarTuple, Unpack

    _Arguments = TypeVarTuple("_Arguments")

_Refuse: TypeAlias = Callable[[TurnstileError], object]

_Command: TypeAlias = tuple[Callable[..., None], tuple[object, ...], _Refuse | None]
"""A function, its arguments, and what is called instead after the session has ended. With a
``partial`` for each, a burst of calls would start the garbage collector.
"""

_MIN_PAUSE_SECONDS = 0.02
"""The pause between two connection attempts."""

_MAX_PAUSE_SECONDS = 0.5
"""The longest pause while requests are pending. The pause grows while all nodes fail."""

_MAX_IDLE_PAUSE_SECONDS = 10.0
"""The longest pause while no request is pending."""

# A forked child shares the kernel state of epoll with its parent, and would change it there. poll
# has no such state.
_Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)


class Session:
    """A session with one of several nodes. All methods may be called from any thread."""

    def __init__(
        self,
        nodes: Sequence[str],
        credentials: Credentials,
        log: ClientLog,
        idle_seconds: float = math.inf,
    ) -> None:
        """After ``idle_seconds`` without requests, the session disconnects until the next one."""
        self.nodes = tuple(nodes)
        self.cluster = frozenset(nodes)
        """Equal for all sessions with the same nodes."""
        self._credentials = credentials
        self._protocol = SessionProtocol(len(self.nodes))
        self._holds = HoldKeeper(self._protocol.call, log)
        self._barriers = WriteBarriers(self._holds.calls)
        self._causes = CauseLookups(self._protocol.call)
        self._nested = NestedLookups(self._protocol.call)
        self._protocol.on_stale_grant = self._holds.calls.end_unused
        self._protocol.listeners.on_return = partial(self._post, lambda: None)
        self._interrupts = InterruptWatch(self._protocol.acquire, self._protocol.cancel)
        self._timer_at = math.inf
        self._stalls = StallWatch(self.nodes, credentials, log)
        self._node_log = NodeLog(log, len(self.nodes))
        self._commands: deque[_Command] = deque()
        self._is_woken = False
        self._is_closing = False
        self._is_exiting = False
        self._is_abandoned = False
        self._error: TurnstileError | None = None
        self.has_failed = False
        """Whether an unexpected error has ended the thread."""
        self._wake_receiver, self._wake_sender = socket.socketpair()
        self._wake_receiver.setblocking(False)
        self._wake_sender.setblocking(False)
        self._selector: selectors.BaseSelector = _Selector()
        self._selector.register(self._wake_receiver, selectors.EVENT_READ)
        self._link: Link | None = None
        # Each client starts with a random node, to spread the clients over the nodes.
        self._attempt = randrange(len(self.nodes))
        self._failed_attempts = 0
        """The number of attempts in a row after which no node served."""
        self._is_connecting = False
        self._idle_seconds = idle_seconds
        self._used_at = time.monotonic()
        self._attempt_at = 0.0
        self._answer_due_at = 0.0
        self._thread = threading.Thread(target=self._run, name=SESSION_THREAD, daemon=True)

    @property
    def address(self) -> str:
        """The address of the last attempt to connect."""
        return self.nodes[(self._attempt - 1) % len(self.nodes)]

    @property
    def node_id(self) -> int:
        """The id of the connected node; 0 if there is none."""
        return self._protocol.node_id if self._protocol.is_open and self._error is None else 0

    def move_to(self, address: str) -> None:
        """Continues with this one of its nodes, unless requests are pending."""
        self._post(self._move_to, address)

    def start(self) -> None:
        """Starts the thread."""
        start_detached(self._thread)

    def acquire(self, pending: PendingAcquire) -> None:
        """Requests a slot. ``pending.answer`` gets the slot or the error."""
        receiver = self._protocol if pending.joined_thread is None else self._interrupts
        self._post(receiver.acquire, pending, refuse=pending.answer.fail)

    def reacquire(self, pending: PendingAcquire, slot: HeldSlot) -> None:
        """Requests a slot again, at its former position, because the grant came too late."""
        pending.answer = Answer()
        if pending.joined_thread is not None:
            self._post(self._interrupts.watch, pending)
        self._post(self._protocol.reacquire, pending, slot, refuse=pending.answer.fail)

    def explain(self, span: WaitSpan) -> None:
        """Gets the cause of a wait in the background, if it lasts."""
        if not span.pending.is_try:
            self._post(self._causes.add, span)

    def watch(self, inner: InnerCall) -> None:
        """Fails a request with :class:`NestedCall` as soon as it can never get a place."""
        self._post(self._nested.add, inner)

    def unwatch(self, inner: InnerCall) -> None:
        """Reverses :meth:`watch`."""
        self._post(self._nested.remove, inner)

    def cancel(self, pending: PendingAcquire) -> None:
        """Cancels a request. If it already has a slot, the slot is returned."""
        # After any other error, the request has already left the queue.
        if pending.answer.cancel() or isinstance(pending.answer.error(), NestedCall):
            self._post(self._protocol.cancel, pending)
        elif (slot := pending.answer.peek()) is not None:
            self.give_back(slot)

    def report_start(self, slot: HeldSlot) -> None:
        """Reports the start of a call, unless it returns before ``slot.report_at``."""
        if (slot.report_at or 0) > time.monotonic() + ANSWER_TIMEOUT_SECONDS:
            # The thread wakes earlier anyway to check its node, so the call saves a system call.
            self._commands.append((self._protocol.report_start, (slot,), None))
        else:
            self._post(self._protocol.report_start, slot)

    def done(self, slot: HeldSlot) -> None:
        """Ends a granted request. The slot stays used."""
        self._post(self._protocol.done, slot)
        slot.is_ending = True

    def give_back(self, slot: HeldSlot) -> None:
        """Returns a slot that was not used."""
        self._post(self._protocol.give_back, slot)

    def observe(self, report: v1.SessionRequest) -> None:
        """Reports the response to a call, unless no node is connected."""
        self._post(self._protocol.observe, report)

    def call(self, call: UnaryCall) -> Future[bytes]:
        """Makes a unary call."""
        self._post(self._protocol.call, call, refuse=partial(fail, call.future))
        return call.future

    def keep_hold(self, permit: bytes, lease: Renewed) -> NodeLease:
        """Renews a hold until its lease is finished or lost."""
        kept = NodeLease(permit, lease.seconds, lease.since, self.release_hold)
        kept.barrier, kept.cluster = self.barrier, self.cluster
        self._post(self._holds.add, kept, refuse=lambda error: kept.lose(str(error)))
        return kept

    def release_hold(self, lease: NodeLease, ends_hold: bool) -> None:
        """Stops renewing a hold, and ends it if ``ends_hold`` is set."""
        self._post(self._holds.release, lease, ends_hold)

    def barrier(self) -> Answer[None]:
        """Returns an answer that is set when all messages so far are written to the socket. It is
        also set after two seconds, and as soon as no node can be reached.
        """
        opened: Answer[None] = Answer()
        self._post(self._barriers.add, opened, refuse=lambda _: opened.succeed(None))
        return opened

    def take_over(self, permit: bytes) -> Future[Renewed]:
        """Renews a hold of another client once."""
        taken: Future[Renewed] = Future()
        self._post(self._holds.calls.take_over, permit, taken, refuse=partial(fail, taken))
        return taken

    def flush(self) -> Future[None]:
        """Returns a future that is done when the ends of holds have their answers."""
        flushed: Future[None] = Future()
        self._post(self._holds.calls.flush, flushed, refuse=partial(fail, flushed))
        return flushed

    def close(self, *, is_exiting: bool = False) -> None:
        """Ends the session. The node gets at most a second to read what was sent, and pending
        requests fail with :class:`Closed`. Before that, the ends of holds get two seconds.

        If the process ``is_exiting``, pending requests do not fail: only daemon threads wait for
        them, and these end with the process.
        """
        self._is_exiting = is_exiting
        self._is_closing = True
        self._wake()

    def check_may_wait(self) -> None:
        """Raises :class:`Unavailable` in the session's own thread, which would wait for itself."""
        if self._thread is threading.current_thread():
            raise Unavailable(
                "a finalizer or a log handler runs in the client's own thread, and cannot wait for "
                "a node there. Close generators explicitly, or make this call in another thread"
            )

    def wait_closed(self) -> None:
        """Waits for the end of the thread, after :meth:`close`."""
        if self._thread.is_alive() and self._thread is not threading.current_thread():
            self._thread.join(FLUSH_SECONDS + 2 * ANSWER_TIMEOUT_SECONDS)

    def abandon(self) -> None:
        """Releases the sockets of a session that has no thread in this process: in a forked child,
        or if the thread could not start. The parent's session continues.
        """
        self._error = Closed("the session has no thread in this process")
        # Under gevent, the thread is a greenlet, which a forked child inherits.
        self._is_abandoned = self._is_closing = True
        # The futures do not fail: threads that exist only in the parent may hold their locks.
        self._commands.clear()
        for resource in (self._link, self._wake_receiver, self._wake_sender):
            if resource is not None:
                resource.close()

    def _post(
        self,
        command: Callable[[Unpack[_Arguments]], None],
        *arguments: Unpack[_Arguments],
        refuse: _Refuse | None = None,
    ) -> None:
        # A deque and a flag instead of a lock: finalizers call this, and they can run at any
        # moment, even while the same thread is in this function.
        self._commands.append((command, arguments, refuse))
        if self._error is not None:
            self._refuse_commands(self._error)
        elif not self._is_woken:
            self._is_woken = True
            self._wake()

    def _wake(self) -> None:
        try:
            self._wake_sender.send(b"\0")
        except OSError:
            # If the buffer is full, the thread wakes anyway. If the socket is closed, the thread
            # has ended, and `_error` is set.
            pass

    # The methods below run in the session's thread.

    def _run(self) -> None:
        error: TurnstileError = Closed("the client was closed")
        try:
            while not self._is_closing:
                self._run_once()
            if not self._is_abandoned:
                self._shut_down()
        except BaseException as unexpected:
            error = Closed(f"the session has failed: {unexpected!r}")
            # Set before the requests fail, because their callers may start another session at once.
            self.has_failed = True
            raise
        finally:
            self._error = error
            if not (self._is_exiting or self._is_abandoned):
                self._protocol.fail_all(error)
                self._holds.fail_all(error)
                self._refuse_commands(error)
            if not self._is_abandoned:
                self._barriers.open_all()
            for resource in (self._link, self._wake_receiver, self._wake_sender, self._selector):
                if resource is not None:
                    resource.close()
            if self._is_abandoned:
                park()

    def _run_once(self, until: float = math.inf) -> None:
        self._run_commands()
        now = time.monotonic()
        if now >= self._timer_at:
            # The answer may have arrived while the process was suspended, without a report of the
            # selector. A try would then fail open although its node has refused it.
            self._read_link()
        protocol, link = self._protocol, self._link
        is_open = protocol.is_open
        next_at = min(
            until,
            self._interrupts.poll(now),
            self._stalls.poll(now, self.address, protocol),
            self._causes.poll(now, is_open),
            self._nested.poll(now, is_open),
            protocol.poll(now),
            self._holds.poll(now),
        )
        if not protocol.is_idle:
            self._used_at = now
        elif now - self._used_at >= self._idle_seconds:
            self._leave_node()
            self._wait_for_events(max(next_at - now, 0))
            return
        if link is None:
            next_at = min(next_at, self._connect_next(now))
        else:
            try:
                if not is_open and now >= self._answer_due_at:
                    raise NodeFailed("the node did not accept the session in time")
                check_at = link.check_liveness(now) if is_open else math.inf
                if link.write():
                    self._selector.modify(link.socket, link.interests())
                if self._answer_due_at == math.inf:
                    # The node's time begins with the first write, which a backlog can delay.
                    self._answer_due_at = time.monotonic() + ANSWER_TIMEOUT_SECONDS
                next_at = min(next_at, check_at if is_open else self._answer_due_at)
            except NodeFailed as error:
                self._disconnect(error)
                return
        if self._barriers:
            next_at = min(next_at, self._poll_barriers(now))
        self._timer_at = next_at
        self._wait_for_events(max(next_at - time.monotonic(), 0))

    def _poll_barriers(self, now: float) -> float:
        # The first failure may be that of the network connection, and not of its node.
        if self._failed_attempts > len(self.nodes) and not self._protocol.is_open:
            self._barriers.open_all()
        return self._barriers.poll(now, is_written=self._protocol.is_written)

    def _wait_for_events(self, timeout: float) -> None:
        for key, _ in self._selector.select(timeout):
            if self._is_abandoned:
                return
            if key.fileobj is self._wake_receiver:
                try:
                    self._wake_receiver.recv(4096)
                except BlockingIOError:
                    pass
            else:
                self._read_link()

    def _read_link(self) -> None:
        if self._link is None:
            return
        try:
            for event in self._link.read():
                self._protocol.handle(event)
                if self._failed_attempts and self._protocol.has_answered:
                    self._mark_serving(self._link.node)
            # A node that is about to stop still accepts a session, so that alone does not count as
            # serving. But if no request is pending, only pings get answers. So a node also serves
            # if its session is still open after the timeout.
            is_on_trial = self._failed_attempts > 0 and self._protocol.is_open
            if is_on_trial and time.monotonic() >= self._answer_due_at:
                self._mark_serving(self._link.node)
        except NodeFailed as error:
            self._disconnect(error)

    def _run_commands(self) -> None:
        # Cleared first, so that a command that arrives now wakes the thread again.
        self._is_woken = False
        for _ in range(len(self._commands)):
            command, arguments, _ = self._commands.popleft()
            command(*arguments)

    def _refuse_commands(self, error: TurnstileError) -> None:
        while self._commands:
            try:
                _, _, refuse = self._commands.popleft()
            except IndexError:
                return
            if refuse is not None:
                refuse(error)

    def _connect_next(self, now: float) -> float:
        """Starts to connect to the next node when the pause is over. Returns when to call again."""
        if self._is_connecting:
            if now >= self._answer_due_at:
                timeout = connect_timeout(self.address)
                self._disconnect(NodeFailed(f"no connection within {timeout:g} s"))
            return self._answer_due_at
        pause = _MIN_PAUSE_SECONDS
        rounds, tried = divmod(self._failed_attempts, len(self.nodes))
        if rounds and not tried and not self._protocol.has_pending_tries:
            # All nodes have failed. The pause grows with each round.
            longest = _MAX_IDLE_PAUSE_SECONDS if self._protocol.is_idle else _MAX_PAUSE_SECONDS
            pause = min(pause * 2 ** min(rounds, 10), longest)
        if now < self._attempt_at + pause:
            return self._attempt_at + pause
        self._attempt += 1
        self._attempt_at = now
        self._answer_due_at = now + connect_timeout(self.address)
        self._is_connecting = True
        arguments = (self._attempt, self.address)
        try:
            threading.Thread(
                target=self._connect, args=arguments, name="turnstile-connect", daemon=True
            ).start()
        except RuntimeError as error:
            # The process has reached its limit of threads. This is handled like a failed node,
            # because it can pass.
            self._disconnect(NodeFailed(str(error)))
            return now
        return self._answer_due_at

    def _move_to(self, address: str) -> None:
        is_there = self._link is not None and self._link.node == address
        if is_there or self._is_connecting or not self._protocol.is_idle:
            return
        self._leave_node()
        self._used_at = time.monotonic()
        self._attempt += (self.nodes.index(address) - self._attempt) % len(self.nodes)

    def _leave_node(self) -> None:
        """Disconnects from a node that has not failed."""
        if self._link is not None:
            with suppress(NodeFailed):
                self._link.write()
            self._close_link(self._link)
            self._protocol.disconnected("")

    def _close_link(self, link: Link) -> None:
        self._selector.unregister(link.socket)
        link.close()
        self._link = None

    def _connect(self, attempt: int, node: str) -> None:
        """Connects in a thread of its own, because name resolution has no timeout."""
        try:
            connected = connect(node, (attempt - 1) // len(self.nodes), self._credentials)
        except OSError as error:
            self._post(self._connect_failed, attempt, to_failure(str(error), error))
        else:
            self._post(
                self._connected, attempt, node, connected, refuse=lambda _: connected.close()
            )

    def _connect_failed(self, attempt: int, failure: NodeFailed) -> None:
        if self._is_connecting and attempt == self._attempt:
            self._disconnect(failure)

    def _connected(self, attempt: int, node: str, connected: socket.socket) -> None:
        if self._link is not None:
            connected.close()
            return
        # An attempt that has timed out is used too, because in a busy process all of them may.
        self._attempt += (attempt - self._attempt) % len(self.nodes)
        self._is_connecting = False
        self._answer_due_at = math.inf
        self._link = Link(connected, node, self._credentials)
        self._selector.register(connected, self._link.interests())
        self._protocol.connected(self._link)

    def _disconnect(self, failure: NodeFailed) -> None:
        node = self.address if self._link is None else self._link.node
        if self._link is not None:
            self._close_link(self._link)
        self._is_connecting = False
        self._attempt_at = time.monotonic()
        self._failed_attempts += 1
        self._node_log.on_failure(node, failure, was_in_use=self._protocol.is_open)
        self._protocol.node_failed(node, failure)

    def _mark_serving(self, node: str) -> None:
        self._node_log.on_served(node)
        self._failed_attempts = 0

    def _shut_down(self) -> None:
        """Closes the session, and waits until the node has read everything and ends it.

        Closing the socket while data of the node is unread would reset the connection, and data on
        its way to the node would be lost.
        """
        self._run_commands()
        ends_at = time.monotonic() + FLUSH_SECONDS
        while self._holds.calls.has_pending_ends and time.monotonic() < ends_at:
            self._run_once(ends_at)
        ends_at = time.monotonic() + ANSWER_TIMEOUT_SECONDS
        # These may need a new connection first.
        while self._protocol.has_pending_give_backs and time.monotonic() < ends_at:
            self._run_once(ends_at)
        link = self._link
        if link is None:
            return
        self._protocol.close()
        self._selector.unregister(self._wake_receiver)
        try:
            link.write()
            while (self._protocol.is_open or not link.is_written) and time.monotonic() < ends_at:
                self._selector.modify(link.socket, link.interests())
                self._selector.select(max(ends_at - time.monotonic(), 0))
                for event in link.read():
                    self._protocol.handle(event)
                link.write()
        except NodeFailed:
            # Pending requests fail in any case.
            return
