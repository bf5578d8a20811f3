"""Proves that the former process with an allocation id has ended, so that its shares can be used.

The nodes can't tell a dead process from one that is cut off and still spends its shares. The
operating system can: a process locks the file of its id, and writes its token there. The next
process that gets the lock reads the token of a run that has ended.
"""

from __future__ import annotations

import hashlib
import os
import stat
import tempfile
from contextlib import suppress
from pathlib import Path

from .._base import time

try:
    import fcntl
except ImportError:
    _HAS_LOCKS = False
else:
    _HAS_LOCKS = True

_KEPT_SECONDS = 24 * 3600
"""The age at which the file of a dead process is removed. Each heartbeat renews a file."""


class RunFile:
    """The locked file of one id."""

    def __init__(self, client_id: str) -> None:
        """Raises ``BlockingIOError`` if a living process has the file, and another ``OSError`` if
        there is no place for it.
        """
        self._path = _folder() / f"{hashlib.sha256(client_id.encode()).hexdigest()[:32]}.lock"
        self._file = os.open(self._path, os.O_RDWR | os.O_CREAT, 0o600)
        try:
            fcntl.flock(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            if not os.fstat(self._file).st_nlink:
                raise BlockingIOError("the process that had the file has just removed it")
            self.former = os.read(self._file, 64).decode(errors="replace").strip()
            """The token of the run that had the file before; empty if there was none."""
        except OSError:
            self.close()
            raise
        with suppress(OSError):
            os.utime(self._path)
            for other in self._path.parent.iterdir():
                if other.lstat().st_mtime < time.time() - _KEPT_SECONDS:
                    other.unlink()

    def write(self, token: str) -> None:
        """Replaces the former token."""
        self.former = ""
        with suppress(OSError):
            os.pwrite(self._file, token.ljust(64).encode(), 0)

    def remove(self) -> None:
        """Removes the file, because the nodes know that the run has ended."""
        with suppress(OSError):
            self._path.unlink()

    def close(self) -> None:
        """Releases the lock. In a forked child, the parent keeps it."""
        os.close(self._file)


def _folder() -> Path:
    if not _HAS_LOCKS:
        raise OSError("this system has no flock")
    # /dev/shm outlives the restart of a container in a pod, and is never a part of an image.
    base = "/dev/shm" if os.path.isdir("/dev/shm") else tempfile.gettempdir()
    folder = Path(base, f"turnstile-runs-{os.geteuid()}")
    folder.mkdir(0o700, exist_ok=True)
    found = folder.lstat()
    if not stat.S_ISDIR(found.st_mode) or found.st_uid != os.geteuid() or found.st_mode & 0o077:
        raise PermissionError(f"{folder} is not private to this user")
    return folder
