"""Shares the roster of a worker between the processes of a prefork pool.

The roster is pickled into an anonymous file. The kernel frees the file's lock if a process is
killed, as at a hard time limit.
"""

from __future__ import annotations

import fcntl
import os
import pickle
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from .._jobs.room import Room, Roster
from .._process import SessionHandle
from ..errors import TurnstileError


@dataclass
class _PoolRoster(Roster):
    max_lanes: int = 64
    """Few, because each change copies all of them."""
    client: bytes = b""
    """The pickled client of the pool's latest call."""


class PoolRoom(Room):
    """A room that must be created before the pool forks."""

    check_seconds = 0.01

    def __init__(self) -> None:
        super().__init__()
        if hasattr(os, "memfd_create"):
            # A container may have no folder to write to.
            self._file = os.memfd_create("turnstile")
        else:
            self._file, path = tempfile.mkstemp()
            os.unlink(path)

    @contextmanager
    def roster(self) -> Iterator[_PoolRoster]:
        with self._lock():
            try:
                fcntl.lockf(self._file, fcntl.LOCK_EX)
                roster = _PoolRoster()
                # The file is empty at first, and a process may be killed while it writes.
                with suppress(pickle.UnpicklingError, EOFError, ValueError):
                    roster = pickle.loads(os.pread(self._file, os.fstat(self._file).st_size, 0))
                yield roster
                os.pwrite(self._file, pickle.dumps(roster), 0)
            finally:
                fcntl.lockf(self._file, fcntl.LOCK_UN)

    def client(self) -> SessionHandle | None:
        """A process without an open client copies the pool's. It could not look otherwise, and so
        would begin every task.
        """
        if self._client is None or self._client.is_closed:
            with self.roster() as roster:
                pickled = roster.client
            with suppress(EOFError, OSError, TurnstileError):
                self._client = pickle.loads(pickled)
        return self._client

    def note_client(self, client: SessionHandle | None) -> None:
        if client is not self._client:
            self._client = client
            with suppress(OSError), self.roster() as roster:
                roster.client = pickle.dumps(client)

    def remove_dead(self) -> None:
        """Frees the slots of processes that were killed."""
        with self.roster() as roster:
            for key in list(roster.members):
                try:
                    os.kill(key[0], 0)
                except OSError:
                    del roster.members[key]
