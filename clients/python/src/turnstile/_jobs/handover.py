"""The state that one run of a job passes to the next run.

The stored form is one JSON object. Each ticket is a string under the connection's key, and the rest
is an object under ``"turnstile"``. Brokers store this form, so its names must not change:
``"look"`` holds the poll target, and ``"stays"`` holds ``must_wait``.
"""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Mapping
from typing import NamedTuple

_STATE = "turnstile"
_TICKET = re.compile(r"[!-~]{1,128}")

_HASH_BYTES = 6
_HASH_LENGTH = 8

_MAX_GRANTED_IDS = 512
"""Bounds the stored form to about 4 kB. With more ids, every caller-chosen id counts as granted."""

_ALL_IDS = "*"

_MAX_ID_BYTES = 256


class PollTarget(NamedTuple):
    """The call at which a job was deferred. The next run polls for the call before user
    code runs.
    """

    lane: str
    cost: tuple[int | None, ...]
    patience: float | None
    """The call's own ``defer_after``."""
    origin: str | None = None
    """The lane id of the job's first call, if different from ``lane``."""


class Handover:
    """The state that a job keeps between runs. Thread-safe."""

    def __init__(self, stored: object = None) -> None:
        """``stored`` is :meth:`to_json` of the previous run. Damaged parts are ignored."""
        fields = stored if isinstance(stored, Mapping) else {}
        self.tickets: dict[str, str] = {
            key: ticket
            for key, ticket in fields.items()
            if isinstance(key, str) and isinstance(ticket, str) and _TICKET.fullmatch(ticket)
        }
        """The newest ticket of each connection."""
        state = fields.get(_STATE)
        state = state if isinstance(state, Mapping) else {}
        run, granted = state.get("run"), state.get("granted")
        self.run: int = run if isinstance(run, int) and 0 <= run < 2**32 else 0
        """The number of this run, unique among the runs of the job."""
        self.must_wait = state.get("stays") is True
        """Whether this run should wait in the worker, because another deferral would be futile:
        user code has kept retrying the deferred call, or has lost all progress.
        """
        self.next_must_wait = False
        """The value of :attr:`must_wait` for the next run."""
        self.repeats_calls = state.get("repeats") is True
        """Whether the next run repeats calls that a previous run has made."""
        self.poll_target = _parse_poll_target(state.get("look"), state.get("origin"))
        text = granted if isinstance(granted, str) else ""
        self._granted_before = frozenset(
            text[start : start + _HASH_LENGTH] for start in range(0, len(text), _HASH_LENGTH)
        )
        self._granted = set(self._granted_before)

    @property
    def is_needed(self) -> bool:
        """Whether the handover has any state worth storing."""
        return bool(self.tickets or self._granted or self.next_must_wait or self.repeats_calls)

    def id_to_send(self, key: str, request_id: str) -> str:
        """Returns the id to send for a request whose id the caller has chosen.

        A node grants each id only once. Repeating the call of a previous run makes another call to
        the platform, which needs a new id and a new charge.
        """
        if self._granted_before.isdisjoint((_ALL_IDS, _hash(key, request_id))):
            return request_id
        derived = f"{request_id}~run{self.run}"
        if len(derived.encode()) <= _MAX_ID_BYTES:
            return derived
        return hashlib.sha256(derived.encode()).hexdigest()

    def note_grant(self, key: str, request_id: str) -> None:
        """Remembers that a request with a chosen id got a slot."""
        is_full = len(self._granted) > _MAX_GRANTED_IDS
        self._granted.add(_ALL_IDS if is_full else _hash(key, request_id))

    def to_json(self) -> dict[str, object]:
        """The form in which an integration stores this for the next run."""
        state: dict[str, object] = {"run": self.run + 1}
        if granted := self._granted.copy():
            state["granted"] = _ALL_IDS if _ALL_IDS in granted else "".join(sorted(granted))
        if self.next_must_wait:
            state["stays"] = True
        if self.repeats_calls:
            state["repeats"] = True
        if self.poll_target is not None:
            # The fourth item is unused, but workers of 0.5.0 on the same queue require it.
            state["look"] = [
                self.poll_target.lane,
                list(self.poll_target.cost),
                self.poll_target.patience,
                False,
            ]
            if self.poll_target.origin is not None:
                state["origin"] = self.poll_target.origin
        return {**self.tickets, _STATE: state}


def _parse_poll_target(stored: object, origin: object) -> PollTarget | None:
    match stored:
        case [str(lane), list(cost), None | int() | float() as patience, bool()]:
            poll_target = PollTarget(
                lane, tuple(cost), patience, origin if isinstance(origin, str) else None
            )
            return poll_target if all(map(_is_amount, cost)) else None
    return None


def _is_amount(value: object) -> bool:
    return value is None or (type(value) is int and 0 <= value < 2**32)


def _hash(key: str, request_id: str) -> str:
    digest = hashlib.sha256((key + request_id).encode()).digest()
    return base64.urlsafe_b64encode(digest[:_HASH_BYTES]).decode()
