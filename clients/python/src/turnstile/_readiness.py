"""Tells the operator why requests get no answer when the cluster can't grant.

A client with one address keeps its session with an isolated node, so that its requests keep their
positions. The session then looks like one whose requests wait for a full limit. ``/readyz`` tells
the two apart, and has the cause and the remedy.

Promises: at most one warning per minute for the same nodes, and none while a limit is merely full.
"""

from __future__ import annotations

import http.client
import json
import logging
import math
import threading
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress

from ._json_call import call_http
from ._started_nodes import known_address
from .credentials import Credentials

CHECK_SECONDS = 3.0
"""How long requests get no answer before a node is asked for the reason. An election takes less."""

WARNING_SECONDS = 60.0
"""The time between two warnings."""

_log = logging.getLogger("turnstile")

_warned_at: dict[tuple[str, ...], float] = {}
"""By the addresses of a client, because a busy process has several sessions with the same nodes."""


def why_not_ready(addresses: Iterable[str], credentials: Credentials) -> str | None:
    """The address and the reason of the first node that answers. ``None`` if that node is ready,
    or if none answers.
    """
    for address in addresses:
        with suppress(OSError, http.client.HTTPException, ValueError):
            status, content = call_http(address, credentials, "GET", "/readyz", None)
            if status == http.client.OK:
                return None
            problem = json.loads(content)
            if status == http.client.SERVICE_UNAVAILABLE and isinstance(problem, dict):
                return f"{address}: {problem.get('detail', 'the node is not ready')}"
    return None


class StallWatch:
    """Watches the requests of one session for a time without answers. Only for its thread."""

    def __init__(self, nodes: Sequence[str], credentials: Credentials) -> None:
        self._nodes = tuple(nodes)
        self._credentials = credentials
        self._check_at = math.inf
        self._answers = 0
        self._asking: threading.Thread | None = None

    def poll(self, now: float, node: str, answers: int, *, has_requests: bool) -> float:
        """Asks the nodes, beginning with ``node``, if the count of ``answers`` has not grown for a
        while after a request. That request may be a try that has ended. Returns when to call again.
        """
        if now >= self._check_at:
            self._check_at = math.inf
            if answers == self._answers:
                self._ask(now, node)
        if has_requests and self._check_at == math.inf:
            self._check_at, self._answers = now + CHECK_SECONDS, answers
        return self._check_at

    def _ask(self, now: float, node: str) -> None:
        if not self._may_warn(now) or (self._asking is not None and self._asking.is_alive()):
            return
        nodes = sorted(self._nodes, key=lambda other: other != node)
        self._asking = threading.Thread(
            target=self._warn, args=(nodes,), name="turnstile-readiness", daemon=True
        )
        # At its limit of threads, the process goes without the warning.
        with suppress(RuntimeError):
            self._asking.start()

    def _warn(self, nodes: Sequence[str]) -> None:
        reason = why_not_ready(filter(None, map(known_address, nodes)), self._credentials)
        now = time.monotonic()
        if reason is not None and self._may_warn(now):
            _warned_at[self._nodes] = now
            _log.warning("requests get no slots, because the cluster can't grant: %s", reason)

    def _may_warn(self, now: float) -> bool:
        return now >= _warned_at.get(self._nodes, -math.inf) + WARNING_SECONDS
