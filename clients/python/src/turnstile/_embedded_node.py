"""The node of :meth:`Turnstile.embedded`, which may wait for its cluster while it starts."""

from __future__ import annotations

import errno
import os
import secrets
import selectors
import socket
from collections import ChainMap
from collections.abc import Mapping
from dataclasses import replace
from typing import IO

from ._base.log import ClientLog
from ._base.spelling import variable
from ._sessions.readiness import CHECK_SECONDS, why_not_ready
from ._started.nodes import OwnNode, private_flags
from ._started.process_end import add_node, remove_node
from .credentials import Credentials
from .errors import Unavailable

NO_PEERS = (
    "the embedded node has no peers, so each worker that starts one has limits of its own; to "
    "share the limits, set peers, or use Turnstile.local() on one machine"
)

_PORT_ATTEMPTS = 3


class EmbeddedNode(OwnNode):
    """A node whose address is known before it serves, so that it can be asked why it does not.

    For port 0, this process chooses the port. A node that starts again gets the same one if it is
    free, because forked processes can't learn another.
    """

    def __init__(
        self,
        settings: Mapping[str, object],
        log: ClientLog,
        *,
        waits: bool = True,
        has_default_data: bool = False,
    ) -> None:
        """Raises ``FileNotFoundError`` if there is no program."""
        self._listen = str(settings.get("listen", variable("TURNSTILE_LISTEN"))).strip()
        self._host, _, port = self._listen.rpartition(":")
        self._chooses_port = port == "0"
        self._port = 0
        self._log = log
        if self._chooses_port:
            settings = {name: value for name, value in settings.items() if name != "listen"}
        early = [] if waits else ["--announce-early"]
        storage = ["--default-data"] if has_default_data else []
        given = Credentials.from_environment()
        self.credentials = replace(given, token=given.token or secrets.token_hex())
        """With these, the node serves this process and its forks even after a change of user."""
        private = private_flags({**settings, "parent_token": self.credentials.token})
        super().__init__([*early, *storage], ChainMap(private, os.environ))
        self._without_port = self._command

    def _start(self) -> None:
        for attempts_left in reversed(range(_PORT_ATTEMPTS)):
            if self._chooses_port:
                self._port = _free_port(self._host, self._port)
                self._listen = f"{self._host}:{self._port}"
                self._command = [*self._without_port, f"--listen={self._listen}"]
            try:
                super()._start()
            except Unavailable:
                # Another process may have taken the port before the node could.
                is_taken = self._port != 0 and _free_port(self._host, self._port) != self._port
                if not (is_taken and attempts_left):
                    raise
            else:
                add_node(self)
                return

    def stop(self) -> None:
        """Ends the node. After the last one, nothing stays installed for SIGTERM."""
        super().stop()
        remove_node(self)

    def _read_ready_line(self, output: IO[str]) -> str:
        with selectors.DefaultSelector() as selector:
            selector.register(output, selectors.EVENT_READ)
            while not selector.select(CHECK_SECONDS):
                if not self._log.may_warn("not ready"):
                    continue
                # Any source of settings may have enabled TLS.
                addresses = [f"https://{self._listen}", self._listen]
                reason = why_not_ready(addresses, Credentials.from_environment())
                if reason is not None:
                    self._log.warn("not ready", f"waiting for the embedded node to start: {reason}")
        return output.readline()


def _free_port(host: str, preferred: int) -> int:
    """The preferred port, or any free one if that is 0 or taken. Returns 0 if the host can't be
    used, which the node then reports.
    """
    family = socket.AF_INET6 if host.startswith("[") else socket.AF_INET
    try:
        with socket.socket(family) as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind((host.strip("[]"), preferred))
            return int(probe.getsockname()[1])
    except OSError as error:
        return _free_port(host, 0) if preferred and error.errno == errno.EADDRINUSE else 0
