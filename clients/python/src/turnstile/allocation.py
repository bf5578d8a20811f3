"""Fair shares of a limit, for programs that call too often to ask for each call.

A client sends a heartbeat every few seconds, and gets its share of each resource. It spends the
share in this process. All shares together never exceed the limit.
"""

from __future__ import annotations

import weakref
from collections.abc import Callable, Sequence
from types import TracebackType
from typing import NoReturn

from ._allocations.run import AllocationRun
from ._allocations.share import Share
from ._base.locks import after_fork, new_lock
from ._base.log import ClientLog, Logger
from ._process import check_nodes
from .credentials import Credentials, check_credentials
from .errors import InvalidInput

_NOT_COPIED = "a share can't be copied or pickled: create an AllocationClient in each process"

_clients: weakref.WeakSet[AllocationClient] = weakref.WeakSet()


class Allocation:
    """A client's part of the limit of one resource."""

    def __init__(self, share: Callable[[], Share] = Share) -> None:
        self._share = share
        """Returns the share of the current process."""

    @property
    def rate(self) -> float:
        """The calls per second that this process may make now. 0 while it has no share."""
        return self._share().rate()

    def try_acquire(self, calls: int = 1) -> bool:
        """Takes that many calls at once, or none. Never waits, and asks no other process. Fails
        while others wait in :meth:`acquire`.
        """
        return self._share().try_acquire(calls)

    def acquire(self, calls: int = 1) -> None:
        """Waits until that many calls can be made at once. Callers are served in order.

        Raises :class:`~turnstile.CostOverLimit` if the share can never save up that many, and
        :class:`~turnstile.Closed` or :class:`~turnstile.Superseded` if the client has ended.
        Without a share, raises :class:`~turnstile.Refused` while the nodes answer with errors.
        """
        self._share().acquire(calls)

    def __reduce__(self) -> NoReturn:
        raise TypeError(_NOT_COPIED)


class AllocationClient:
    """A client that shares limits with others, and spends its part in this process.

    ``client_id`` must be the same after a restart, such as the name of a pod, and no other process
    may use it. ``nodes``, ``credentials`` and ``logger`` are as for :class:`~turnstile.Turnstile`.

    A forked child inherits no share. At its first call, it becomes a client of its own, with an id
    such as ``worker-7#1``.

    >>> from turnstile import AllocationClient
    >>> with AllocationClient("worker-7") as client:  # doctest: +SKIP
    ...     client.resource("slack/acme").acquire()
    """

    def __init__(
        self,
        client_id: str,
        nodes: Sequence[str] | None = None,
        credentials: Credentials | None = None,
        *,
        logger: Logger | None = None,
    ) -> None:
        if not 1 <= len(client_id.encode()) <= 256:
            raise InvalidInput("client_id", f"is {client_id!r}: must have 1 to 256 bytes of UTF-8")
        nodes = check_nodes(nodes)
        self._target = (client_id, nodes, check_credentials(credentials, nodes), ClientLog(logger))
        self._resources: dict[str, Allocation] = {}
        self._lock = new_lock()
        self._run = AllocationRun(*self._target, is_forked=False)
        self._needs_run = False
        """Whether ``_run`` is that of the parent process, and had not ended at the fork."""
        _clients.add(self)

    def resource(self, resource_id: str) -> Allocation:
        """Begins to use a resource: ``platform/connection``, or a connection of platform
        ``resource``.
        """
        self._share(resource_id)
        return self._resources.setdefault(resource_id, Allocation(lambda: self._share(resource_id)))

    def stop(self) -> None:
        """Gives up all shares of this process, and ends waiting calls with
        :class:`~turnstile.Closed`. Does nothing if it was called before.
        """
        with self._lock():
            self._needs_run = False
        self._run.stop()

    def __enter__(self) -> AllocationClient:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.stop()

    def __reduce__(self) -> NoReturn:
        raise TypeError(_NOT_COPIED)

    def _share(self, resource_id: str) -> Share:
        if self._needs_run:
            with self._lock():
                if self._needs_run:
                    self._run = AllocationRun(*self._target, is_forked=True)
                    self._needs_run = False
        return self._run.share(resource_id)


def _after_fork_in_child() -> None:
    for client in _clients:
        client._needs_run |= client._run.error is None
    for run in list(AllocationRun.running):
        run.abandon()


after_fork(_after_fork_in_child)
