"""Keeps the client's own short timeouts from passing on a busy machine.

A client gives a node one second to answer a try or a ping. The tests lengthen such timeouts, so
that a stall changes no result. A test of a silent node restores the one that it needs.
"""

from __future__ import annotations

import re

import pytest
from harness import PATIENCE

from turnstile._wire.link import ANSWER_TIMEOUT_SECONDS

_ANSWER_TIMEOUTS = [
    f"{it}.ANSWER_TIMEOUT_SECONDS" for it in ("_wire.link", "_wire.pending", "_sessions.session")
]
_TIMEOUTS = [
    *_ANSWER_TIMEOUTS,
    *(
        f"{it}.FLUSH_SECONDS"
        for it in ("_holds.end", "_process", "_sessions.session", "_holds.write_barriers")
    ),
    *(f"{it}.REPLY_TIMEOUT_SECONDS" for it in ("_allocations.run", "_wire.json_call")),
    "_wire.faults.SETTLED_SECONDS",
    "_penalty._TRY_FOR_SECONDS",
    "_wire.pending._GIVE_BACK_TIMEOUT_SECONDS",
    "_sessions.slot._RECONCILE_TIMEOUT_SECONDS",
]

PATIENT = "import turnstile\n" + "".join(f"turnstile.{it} = {PATIENCE}\n" for it in _TIMEOUTS)
"""The first lines of a program that lengthens the timeouts in a process of its own."""

_SLOWNESS = re.compile(
    r"^(a call has waited|failed over|no node is available|requests get no slots"
    r"|waiting for the embedded node).*\n",
    re.MULTILINE,
)


def lengthen_timeouts(monkeypatch: pytest.MonkeyPatch) -> None:
    for timeout in _TIMEOUTS:
        monkeypatch.setattr(f"turnstile.{timeout}", PATIENCE)


def restore_answer_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    """Lets clients give up on a silent node, and so also on a slow one."""
    for timeout in _ANSWER_TIMEOUTS:
        monkeypatch.setattr(f"turnstile.{timeout}", ANSWER_TIMEOUT_SECONDS)


def without_slowness(errors: str) -> str:
    """The standard error of a program, without the warnings that a busy machine can cause."""
    return _SLOWNESS.sub("", errors)
