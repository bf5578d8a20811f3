"""What one run of a job passes to the next one.

The stored form is one JSON object. Each ticket is a string under the key of its connection, and
the rest is an object under ``"turnstile"``. Former releases read the tickets and ignore the rest.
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
"""Bounds the stored form to about 4 kB. Beyond it, every chosen id counts as granted."""

_ALL_IDS = "*"

_MAX_ID_BYTES = 256


class Look(NamedTuple):
    """The call at which a job was deferred. The next run asks for its turn before its code runs."""

    lane: str
    cost: tuple[int | None, ...]
    patience: float | None
    """The call's own ``defer_after``."""
    origin: str | None = None
    """The id of the lane of the job's first call, if that is another lane."""


class Handover:
    """The state of a job that lasts from run to run. Any thread may use it."""

    def __init__(self, stored: object = None) -> None:
        """``stored`` is :meth:`to_json` of the former run. Damaged parts are ignored."""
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
        """The number of this run. No former run of the job has the same."""
        self.stays = state.get("stays") is True
        """Whether this run should wait in the worker, because the former one retried its deferral
        without end.
        """
        self.next_stays = False
        """The value of :attr:`stays` for the next run."""
        self.repeats_calls = state.get("repeats") is True
        """Whether the next run repeats calls that a former one has made."""
        self.look = _parse_look(state.get("look"), state.get("origin"))
        text = granted if isinstance(granted, str) else ""
        self._granted_before = frozenset(
            text[start : start + _HASH_LENGTH] for start in range(0, len(text), _HASH_LENGTH)
        )
        self._granted = set(self._granted_before)

    @property
    def is_needed(self) -> bool:
        """Whether the next run would miss anything without it."""
        return bool(self.tickets or self._granted or self.next_stays or self.repeats_calls)

    def id_to_send(self, key: str, request_id: str) -> str:
        """The id under which this run sends a request with a chosen id.

        A node refuses an id that it has granted. A run that repeats the call of a former run makes
        another call to the platform, so it needs another id, and is charged again.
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
        if self.next_stays:
            state["stays"] = True
        if self.repeats_calls:
            state["repeats"] = True
        if self.look is not None:
            # The previous release needs a fourth item.
            state["look"] = [self.look.lane, list(self.look.cost), self.look.patience, False]
            if self.look.origin is not None:
                state["origin"] = self.look.origin
        return {**self.tickets, _STATE: state}


def _parse_look(stored: object, origin: object) -> Look | None:
    match stored:
        case [str(lane), list(cost), None | int() | float() as patience, bool()]:
            look = Look(lane, tuple(cost), patience, origin if isinstance(origin, str) else None)
            return look if all(map(_is_amount, cost)) else None
    return None


def _is_amount(value: object) -> bool:
    return value is None or (type(value) is int and 0 <= value < 2**32)


def _hash(key: str, request_id: str) -> str:
    digest = hashlib.sha256((key + request_id).encode()).digest()
    return base64.urlsafe_b64encode(digest[:_HASH_BYTES]).decode()
