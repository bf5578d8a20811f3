"""One run of an allocation client: its registration, its heartbeats and its shares."""

from __future__ import annotations

import hashlib
import itertools
import os
import random
import threading
import weakref
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, ClassVar
from urllib.parse import quote

from .._base.locks import new_lock, park
from .._base.log import ClientLog, NodeLog
from .._base.threads import start_detached
from .._wire.faults import NodeFaults
from .._wire.grpc import CHECK_ADDRESS, NodeFailed, NodeFault
from .._wire.json_call import REPLY_TIMEOUT_SECONDS, call_json, to_fault
from ..credentials import Credentials
from ..errors import Closed, Refused, Superseded, TurnstileError
from .run_file import RunFile
from .share import Share, now

_FIRST_PAUSE_SECONDS = 0.1
_CLOCK_DIFFERENCE = 1e-3
"""The clocks of two machines may differ by this part of a lease."""


class AllocationRun:
    """Sends heartbeats from a thread of its own. It belongs to one process."""

    running: ClassVar[weakref.WeakSet[AllocationRun]] = weakref.WeakSet()
    """Also those whose client is not referenced any more, because their threads go on."""

    def __init__(
        self,
        client_id: str,
        nodes: Sequence[str],
        credentials: Credentials,
        log: ClientLog,
        *,
        is_forked: bool,
    ) -> None:
        self._id, self._file = _id_of_child(client_id) if is_forked else (client_id, None)
        self._path = f"/v1/clients/{quote(self._id, safe='')}"
        self._nodes, self._credentials, self._log = nodes, credentials, log
        self._next = random.randrange(len(nodes))
        self._token = ""
        self._is_registered = False
        self._is_abandoned = False
        self._shares: dict[str, Share] = {}
        self._lock = new_lock()
        self._wake = threading.Event()
        self.error: TurnstileError | None = None
        """Why the run has ended."""
        self._thread = threading.Thread(target=self._run, name="turnstile-allocation", daemon=True)
        self.running.add(self)
        start_detached(self._thread)

    def share(self, resource_id: str) -> Share:
        """The share of a resource. The next heartbeat, which is sent now, asks for a new one."""
        share = self._shares.get(resource_id)
        if share is None:
            with self._lock():
                share = self._shares.setdefault(resource_id, Share())
                if self.error is not None:
                    share.end(self.error)
                    return share
            self._wake.set()
        return share

    def stop(self) -> None:
        """Ends the shares, and gives them back."""
        if self._end(Closed("the client was stopped")):
            self._wake.set()
        if not self._is_abandoned:
            self._thread.join(2 * REPLY_TIMEOUT_SECONDS)

    def abandon(self) -> None:
        """Leaves the run to the parent, in a forked child."""
        # Under gevent, the thread is a greenlet, which the child inherits.
        self._is_abandoned = True
        self._end(Closed("the share belongs to the parent process"))
        self._close_file()

    def _end(self, error: TurnstileError) -> bool:
        """Returns whether the run had not ended yet."""
        with self._lock():
            if self.error is not None:
                return False
            self.error = error
            for share in self._shares.values():
                share.end(error)
            return True

    def _run(self) -> None:
        pause, faults = _FIRST_PAUSE_SECONDS, NodeFaults()
        node_log, has_served = NodeLog(self._log, len(self._nodes)), False
        while self.error is None:
            self._wake.clear()
            try:
                interval = self._send_heartbeat()
                pause, has_served = _FIRST_PAUSE_SECONDS, True
                faults.on_served()
                node_log.on_served(self._node)
                self._set_fault(None)
            except NodeFailed as failure:
                # The heartbeats go on, because an operator can mend the fault.
                if faults.on_failure(self._node, failure) or faults.error() is None:
                    self._set_fault(faults.error())
                if not isinstance(failure, _Forgotten):
                    node_log.on_failure(self._node, failure, was_in_use=has_served)
                    self._next += 1
                # Clients that lose a node at the same time do not come back together.
                interval = pause * random.uniform(0.5, 1.0)
                pause = min(2 * pause, 10.0)
            except TurnstileError as error:
                self._end(error)
            if self.error is None:
                self._wake.wait(interval)
        if self._is_abandoned:
            park()
        if self._token:
            # Without an answer, the shares end by themselves.
            with suppress(NodeFailed):
                self._unregister()
        self._close_file()

    @property
    def _node(self) -> str:
        return self._nodes[self._next % len(self._nodes)]

    def _set_fault(self, fault: Refused | None) -> None:
        with self._lock():
            for share in self._shares.values():
                share.set_fault(fault)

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
        self._replace_former_run()
        with self._lock():
            shares = dict(self._shares)
        interests = [share.interest(name) for name, share in shares.items()]
        sent_at = now()
        body = {"token": self._token, "resources": interests}
        answer = self._call("POST", f"{self._path}/heartbeat", body)
        for given, (name, share) in zip(answer["allocations"], shares.items(), strict=True):
            lasts = given["expiresInSeconds"] * (1 - _CLOCK_DIFFERENCE)
            share.renew(float(given["rate"]), float(given["burst"]), sent_at + lasts)
            share.report_wait(name, self._log)
        return float(answer["heartbeatIntervalSeconds"])

    def _replace_former_run(self) -> None:
        """Gets the shares of the former process with this id, once that has ended."""
        with suppress(OSError):
            self._file = self._file or (None if self._is_abandoned else RunFile(self._id))
        file = self._file
        if file is not None and file.former:
            self._report_end(file.former)
        if file is not None and not self._is_abandoned:
            file.write(self._token)

    def _unregister(self) -> None:
        status = self._report_end(self._token)
        if status < 300 and self._file is not None:
            self._file.remove()

    def _report_end(self, token: str) -> int:
        path = f"{self._path}/runs/{quote(token, safe='')}"
        return call_json(self._node, self._credentials, "DELETE", path, None)[0]

    def _close_file(self) -> None:
        file, self._file = self._file, None
        if file is not None:
            file.close()

    def _call(self, method: str, path: str, body: dict[str, Any] | None) -> Any:
        if self._is_abandoned:
            raise Closed("the run belongs to the parent process")
        status, answer = call_json(self._node, self._credentials, method, path, body)
        if status < 300:
            return answer
        if status == 404 and self._is_registered:
            self._is_registered = False
            raise _Forgotten("the nodes do not know this client")
        fault = to_fault(status, answer)
        # Only a node sends a reason. Another server must not end this client.
        if status == 409 and "reason" in answer:
            raise Superseded(str(fault))
        if status == 400 and "reason" in answer:
            raise Refused(str(fault), fault.reason)
        raise fault


class _Forgotten(NodeFailed):
    """The nodes have forgotten this client. It keeps its token, and with it its shares."""


def _id_of_child(client_id: str) -> tuple[str, RunFile | None]:
    """The first numbered id that no living process has, so that a worker that replaces another one
    gets its shares.
    """
    if len(client_id.encode()) > 240:
        client_id = hashlib.sha256(client_id.encode()).hexdigest()
    for number in itertools.count(1):
        try:
            return f"{client_id}#{number}", RunFile(f"{client_id}#{number}")
        except BlockingIOError:
            continue
        except OSError:
            break
    return f"{client_id}#pid{os.getpid()}", None
