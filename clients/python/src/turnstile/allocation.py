"""Fair shares of a limit, for programs that call too often to ask for each call.

A client sends a heartbeat every few seconds, and gets its share of each resource. It spends the
share in this process. All shares together never exceed the limit.
"""

from __future__ import annotations

import copy
import random
import threading
import time
from collections import deque
from collections.abc import Sequence
from types import TracebackType
from typing import Any
from urllib.parse import quote

from ._faults import NodeFaults
from ._grpc import CHECK_ADDRESS, NodeFailed, NodeFault
from ._json_call import REPLY_TIMEOUT_SECONDS, call_json, to_fault
from ._process import check_nodes
from .credentials import Credentials, check_credentials
from .errors import Closed, CostOverLimit, InvalidInput, Refused, Superseded, TurnstileError

_FIRST_PAUSE_SECONDS = 0.1
_CLOCK_DIFFERENCE = 1e-3
"""The clocks of two machines may differ by this part of a lease."""

# The usual monotonic clock runs up to 8 % fast while the wall clock is corrected.
_CLOCK = getattr(time, "CLOCK_MONOTONIC_RAW", time.CLOCK_MONOTONIC)


def _now() -> float:
    return time.clock_gettime(_CLOCK)


class Allocation:
    """A client's part of the limit of one resource."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._waiting: deque[object] = deque()
        self._rate = self._burst = self._saved = 0.0
        self._refilled_at = _now()
        self._ends_at = 0.0
        self._error: TurnstileError | None = None
        self._fault: Refused | None = None

    @property
    def rate(self) -> float:
        """The calls per second that this process may make now. 0 while it has no share."""
        with self._changed:
            return self._rate if _now() < self._ends_at else 0.0

    def try_acquire(self, calls: int = 1) -> bool:
        """Takes that many calls at once, or none. Never waits, and asks no other process. Fails
        while others wait in :meth:`acquire`.
        """
        with self._changed:
            return not self._waiting and self._take(calls)

    def acquire(self, calls: int = 1) -> None:
        """Waits until that many calls can be made at once. Callers are served in order.

        Raises :class:`~turnstile.CostOverLimit` if the share can never save up that many, and
        :class:`~turnstile.Closed` or :class:`~turnstile.Superseded` if the client has ended.
        Without a share, raises :class:`~turnstile.Refused` while the nodes answer with errors.
        """
        turn = object()
        with self._changed:
            self._waiting.append(turn)
            try:
                while self._waiting[0] is not turn or not self._take(calls):
                    if self._error is not None:
                        raise self._error
                    if self._fault is not None and _now() >= self._ends_at:
                        raise copy.copy(self._fault)
                    self._changed.wait(self._seconds_until(calls))
            finally:
                self._waiting.remove(turn)
                self._changed.notify_all()

    def _take(self, calls: int) -> bool:
        self._refill()
        if _now() >= self._ends_at or self._saved < calls:
            return False
        self._saved -= calls
        return True

    def _refill(self) -> None:
        until = min(_now(), self._ends_at)
        refilled = max(until - self._refilled_at, 0.0) * self._rate
        self._saved = min(self._saved + refilled, self._burst)
        self._refilled_at = max(until, self._refilled_at)

    def _seconds_until(self, calls: int) -> float | None:
        """How long to wait. ``None`` until the share changes."""
        if self._rate <= 0 or _now() >= self._ends_at:
            return None
        if calls > self._burst:
            rule = f"is {calls}: this process can save up {self._burst:.0f} calls at most"
            raise CostOverLimit("calls", rule)
        return max((calls - self._saved) / self._rate, 0.0)

    def _set_share(self, rate: float, burst: float, ends_at: float) -> None:
        with self._changed:
            self._refill()
            # Others may have used what was saved before the former share ended.
            self._saved = min(self._saved, burst) if _now() < self._ends_at else 0.0
            self._rate, self._burst, self._ends_at = rate, burst, ends_at
            self._refilled_at = max(self._refilled_at, _now())
            self._changed.notify_all()

    def _set_fault(self, fault: Refused | None) -> None:
        with self._changed:
            self._fault = fault
            self._changed.notify_all()

    def _end(self, error: TurnstileError) -> None:
        with self._changed:
            self._rate, self._ends_at, self._error = 0.0, 0.0, error
            self._changed.notify_all()

    def _interest(self, resource_id: str) -> dict[str, Any]:
        with self._changed:
            has_share = _now() < self._ends_at
            rate, burst = (self._rate, self._burst) if has_share else (0.0, 0.0)
        return {"resourceId": resource_id, "rate": rate, "burst": burst}


class AllocationClient:
    """A client that shares limits with others, and spends its part in this process.

    ``client_id`` must be the same after a restart, such as the name of a pod, and no other process
    may use it. ``nodes`` and ``credentials`` are as for :class:`~turnstile.Turnstile`.
    Start the client after a fork.

    >>> with AllocationClient("worker-7") as client:  # doctest: +SKIP
    ...     client.resource("slack/acme").acquire()
    """

    def __init__(
        self,
        client_id: str,
        nodes: Sequence[str] | None = None,
        credentials: Credentials | None = None,
    ) -> None:
        if not 1 <= len(client_id.encode()) <= 256:
            raise InvalidInput("client_id", f"is {client_id!r}: must have 1 to 256 bytes of UTF-8")
        self._path = f"/v1/clients/{quote(client_id, safe='')}"
        self._nodes = check_nodes(nodes)
        self._credentials = check_credentials(credentials, self._nodes)
        self._next = random.randrange(len(self._nodes))
        self._token = ""
        self._is_registered = False
        self._resources: dict[str, Allocation] = {}
        self._lock = threading.Lock()
        self._wake = threading.Event()
        self._error: TurnstileError | None = None
        self._thread = threading.Thread(target=self._run, name="turnstile-allocation", daemon=True)
        self._thread.start()

    def resource(self, resource_id: str) -> Allocation:
        """Begins to use a resource: ``platform/connection``, or a connection of platform
        ``resource``.
        """
        with self._lock:
            allocation = self._resources.get(resource_id)
            if allocation is None:
                allocation = self._resources[resource_id] = Allocation()
                if self._error is not None:
                    allocation._end(self._error)
        self._wake.set()
        return allocation

    def stop(self) -> None:
        """Gives up all shares, and ends waiting calls with :class:`~turnstile.Closed`. Does nothing
        if it was called before.
        """
        self._end(Closed("the client was stopped"))
        self._wake.set()
        self._thread.join(2 * REPLY_TIMEOUT_SECONDS)

    def __enter__(self) -> AllocationClient:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.stop()

    def _end(self, error: TurnstileError) -> None:
        with self._lock:
            if self._error is None:
                self._error = error
                for allocation in self._resources.values():
                    allocation._end(error)

    def _run(self) -> None:
        pause, faults = _FIRST_PAUSE_SECONDS, NodeFaults()
        while self._error is None:
            self._wake.clear()
            try:
                interval = self._send_heartbeat()
                pause = _FIRST_PAUSE_SECONDS
                faults.on_served()
                self._set_fault(None)
            except NodeFailed as failure:
                # The heartbeats go on, because an operator can mend the fault.
                if faults.on_failure(self._node, failure) or faults.error() is None:
                    self._set_fault(faults.error())
                self._next += 1
                # Clients that lose a node at the same time do not come back together.
                interval = pause * random.uniform(0.5, 1.0)
                pause = min(2 * pause, 10.0)
            except TurnstileError as error:
                self._end(error)
                return
            self._wake.wait(interval)
        try:
            self._call("DELETE", self._path, None)
        except (NodeFailed, TurnstileError):
            pass  # The shares end by themselves.

    @property
    def _node(self) -> str:
        return self._nodes[self._next % len(self._nodes)]

    def _set_fault(self, fault: Refused | None) -> None:
        with self._lock:
            for allocation in self._resources.values():
                allocation._set_fault(fault)

    def _send_heartbeat(self) -> float:
        """Sends one heartbeat. Returns the seconds until the next one."""
        try:
            return self._exchange_shares()
        except (KeyError, TypeError, ValueError) as error:
            raise NodeFault(f"the answer is malformed: {error!r}; {CHECK_ADDRESS}") from error

    def _exchange_shares(self) -> float:
        if not self._is_registered:
            self._token = self._call("PUT", self._path, {"token": self._token})["token"]
            self._is_registered = True
        with self._lock:
            resources = dict(self._resources)
        interests = [allocation._interest(name) for name, allocation in resources.items()]
        sent_at = _now()
        body = {"token": self._token, "resources": interests}
        answer = self._call("POST", f"{self._path}/heartbeat", body)
        for share, allocation in zip(answer["allocations"], resources.values(), strict=True):
            lasts = share["expiresInSeconds"] * (1 - _CLOCK_DIFFERENCE)
            allocation._set_share(float(share["rate"]), float(share["burst"]), sent_at + lasts)
        return float(answer["heartbeatIntervalSeconds"])

    def _call(self, method: str, path: str, body: dict[str, Any] | None) -> Any:
        status, answer = call_json(self._node, self._credentials, method, path, body)
        if status < 300:
            return answer
        if status == 404 and self._is_registered:
            # The nodes have forgotten this client. It keeps its token, and with it its shares.
            self._is_registered = False
            raise NodeFailed("the nodes do not know this client")
        fault = to_fault(status, answer)
        # Only a node sends a reason. Another server must not end this client.
        if status == 409 and "reason" in answer:
            raise Superseded(str(fault))
        if status == 400 and "reason" in answer:
            raise Refused(str(fault), fault.reason)
        raise fault
