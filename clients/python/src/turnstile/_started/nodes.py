"""Nodes that this package starts: one for all programs of a user, and those of one process.

The addresses of clients can be ``local``, ``local:DIRECTORY`` or the name of an :class:`OwnNode`.
:func:`find_address` returns where such a node listens now, and starts it if it does not run.
"""

from __future__ import annotations

import atexit
import itertools
import json
import logging
import os
import shutil
import signal
import subprocess
import sys
import sysconfig
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO

from .._base.locks import new_lock
from ..errors import Unavailable
from .late_death import STOP_TIMEOUT_SECONDS

LOCAL = "local"
"""Stands for the node that all programs of this user share."""

_OWN = "own:"

_log = logging.getLogger("turnstile")
_own_nodes: dict[str, OwnNode] = {}
_found: dict[str, str] = {}
"""Where each node listened when it was last needed."""
_numbers = itertools.count(1)
_told_of_local = threading.Event()


def find_binary(name: str | None = None) -> str:
    """The path of the ``turnstile`` program: the one of this package, if there is one, or else the
    one on the ``PATH``. ``name`` or the environment variable ``TURNSTILE_BIN`` overrides it.

    Raises ``FileNotFoundError`` if there is none.
    """
    if sys.platform == "win32":
        raise FileNotFoundError(
            "the turnstile program does not run on Windows, so there is no local or embedded node. "
            "Start a node in WSL, in a container or on another machine. Then set TURNSTILE_NODES "
            "to its address, and use Turnstile()."
        )
    name = name or os.environ.get("TURNSTILE_BIN")
    if name is None:
        name = "turnstile"
        # The last one is for `pip install --target`.
        folders = [sysconfig.get_path("scripts"), str(Path(__file__).parents[2] / "bin")]
        found = shutil.which(name, path=os.pathsep.join(folders))
        if found is not None:
            return found
    found = shutil.which(name)
    if found is None:
        raise FileNotFoundError(
            f"{name} is not a program on the PATH. To install it, get Rust from https://rustup.rs "
            "and run `cargo install --git GIT_URL turnstile --locked "
            "--features cli,kubernetes,standalone`, "
            "where GIT_URL is the address of Turnstile's repository. If you have the program "
            "already, set TURNSTILE_BIN to its path."
        )
    return found


def is_started_here(node: str) -> bool:
    """Whether this package starts the node with this address."""
    return node == LOCAL or node.startswith((f"{LOCAL}:", _OWN))


def find_address(node: str, *, is_recent_enough: bool = False) -> str:
    """Where a node listens, with ``https://`` if it has TLS.

    Blocks while it starts, if this package starts it. With ``is_recent_enough``, the answer may be
    where it listened before.

    Raises ``OSError`` with the reason if it does not start.
    """
    found = _found.get(node) if is_recent_enough else None
    if found is None:
        found = _found[node] = _find(node)
    return found


def known_address(node: str) -> str | None:
    """Where a node listened when it was last found. Never starts it."""
    return _found.get(node) if is_started_here(node) else node


def forget_address(node: str) -> None:
    """Notes that a node does not answer where it was found."""
    _found.pop(node, None)


def _find(node: str) -> str:
    if not node.startswith(_OWN):
        return _local_address(node) if is_started_here(node) else node
    try:
        return _own_nodes[node].address()
    except (KeyError, Unavailable) as error:
        raise OSError(f"the node of this process does not run: {error}") from error


def address_for_others(node: str) -> str:
    """The address of a node for another process, which does not know the nodes of this one."""
    return find_address(node) if node.startswith(_OWN) else node


def _local_address(node: str) -> str:
    _, _, directory = node.partition(":")
    command = [find_binary(), "local", *(["--data", directory] if directory else [])]
    done = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    if done.returncode != 0:
        raise OSError(done.stderr.strip() or f"{command[0]} exited with code {done.returncode}")
    address = _address_in(done.stdout)
    if not _told_of_local.is_set():
        _told_of_local.set()
        _log.warning("limits are shared only by this user's programs on this machine (%s)", address)
    return address


def _address_in(line: str) -> str:
    """The address in the line that a node prints when it serves."""
    ready = json.loads(line)
    return ("https://" if ready.get("tls") else "") + str(ready["listening"])


class OwnNode:
    """A node that ends with this process. If it ends earlier, the next call starts it again."""

    def __init__(
        self, flags: Sequence[str], environment: Mapping[str, str], *, binary: str | None = None
    ) -> None:
        """Raises ``FileNotFoundError`` if there is no program."""
        self._command = [find_binary(binary), "node", *flags, "--until-input-ends"]
        self._environment = environment
        self._owner = os.getpid()
        self._lock = new_lock()
        self._process: subprocess.Popen[str] | None = None
        self._announced_to: subprocess.Popen[str] | None = None
        self._address = ""
        self._is_stopped = False
        self.name = f"{_OWN}{next(_numbers)}"
        """Stands for the node in the addresses of a client."""

    @property
    def is_inherited(self) -> bool:
        """Whether this process is a forked child of the one that owns the node."""
        return os.getpid() != self._owner

    @property
    def pid(self) -> int:
        """The process id, or 0 while it does not run."""
        return self._process.pid if self._process is not None else 0

    def address(self) -> str:
        """Where the node listens. Starts it if it does not run.

        Raises :class:`~turnstile.Unavailable` if it does not start.
        """
        if self.is_inherited:
            # A forked child uses the node of its parent.
            return self._address
        with self._lock():
            if self._is_stopped:
                raise Unavailable("the node was stopped")
            if self._process is None or self._process.poll() is not None:
                self._start()
            return self._address

    def _start(self) -> None:
        self._close_pipes()
        # Ctrl-C is for this process, which then ends the node.
        process = subprocess.Popen(
            self._command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=self._environment,
            text=True,
            start_new_session=True,
        )
        self._process = process
        assert process.stdout is not None
        line = self._read_ready_line(process.stdout)
        if not line:
            raise Unavailable(
                f"{self._command[0]} exited with code {process.wait()} while it started; "
                "see its message on standard error"
            )
        self._address = _address_in(line)
        _own_nodes[self.name] = self

    def _read_ready_line(self, output: IO[str]) -> str:
        return output.readline()

    def announce_stop(self) -> None:
        """Notifies the node that this process is stopping. Does nothing in a forked child.

        Takes no lock and never raises, because signal handlers call it.
        """
        process = self._process
        # With one line for each process, the pipe is never full.
        if self.is_inherited or process is None or process is self._announced_to:
            return
        self._announced_to = process
        # Writing to an ended node would kill a program that has restored the default of SIGPIPE.
        if process.stdin is not None and process.poll() is None:
            with suppress(OSError, ValueError):
                os.write(process.stdin.fileno(), b"stopping\n")

    def stop(self) -> None:
        """Ends the node, which first hands over its connections. Does nothing in a forked child."""
        if self.is_inherited:
            return
        with self._lock():
            self._is_stopped = True
            self._close_pipes()
        # Without the lock, because a signal handler may stop the node again during the wait.
        if self._process is not None:
            self._process.terminate()
            try:
                self._process.wait(STOP_TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired:
                self._process.kill()
                self._process.wait()
        # If an exception has ended the wait, it is repeated when the process exits.
        _own_nodes.pop(self.name, None)

    def _close_pipes(self) -> None:
        if self._process is not None:
            for pipe in (self._process.stdin, self._process.stdout):
                if pipe is not None:
                    pipe.close()


def private_flags(settings: Mapping[str, object]) -> dict[str, str]:
    """The variable that gives ``turnstile node`` these settings, such as ``expect=3``, as flags.

    Every user of the machine can read a command line, and a setting may have a password.
    """

    def text(value: object) -> str:
        if isinstance(value, bool):
            return str(value).lower()
        if isinstance(value, Sequence) and not isinstance(value, str):
            return ",".join(map(str, value))
        return str(value)

    flags = [f"--{name.replace('_', '-')}={text(value)}" for name, value in settings.items()]
    return {"_TURNSTILE_ARGUMENTS": json.dumps(flags)}


@atexit.register
def _stop_all() -> None:
    # This runs after the sessions have ended, because `_process` imports this module first.
    nodes = [node for node in list(_own_nodes.values()) if not node.is_inherited]
    if nodes:
        with _sigterm_ignored():
            for node in nodes:
                node.stop()


@contextmanager
def _sigterm_ignored() -> Iterator[None]:
    """For a process that exits anyway. A signal would end its wait, or change its exit code."""
    former = signal.getsignal(signal.SIGTERM)
    with ExitStack() as stack:
        # A handler in C could not be restored, and only the main thread can set one.
        if former is not None:
            with suppress(ValueError):
                signal.signal(signal.SIGTERM, signal.SIG_IGN)
                stack.callback(signal.signal, signal.SIGTERM, former)
        yield
