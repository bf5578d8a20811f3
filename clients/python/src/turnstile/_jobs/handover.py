"""The state that one run of a job passes to the next run.

The stored form is one JSON object. The ticket of a deferred call is a string under its connection's
key, and the rest is an object under ``"turnstile"``. Job systems store this form, so its names must
not change.

Promises: parsing never raises, because a producer or another release may have stored any value.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
import uuid
from collections.abc import Mapping
from typing import Any, TypeGuard

from ..connection import Connection

_STATE = "turnstile"
_TICKET = re.compile(r"[!-~]{1,128}")

_HASH_LENGTH = 8
_MAX_HASHES = 512
"""Bounds the stored form to about 4 kB."""

_ALL_IDS = "*"
"""Stands for more ids than a handover holds. Every chosen id then counts as used."""


class Handover:
    """The state that a job keeps between runs. Thread-safe."""

    def __init__(self, stored: object = None) -> None:
        """``stored`` is :meth:`to_json` of the previous run. Damaged parts are ignored."""
        fields = _fields_of(stored)
        state = _fields_of(fields.get(_STATE))
        self.tickets: dict[str, str] = {key: it for key, it in fields.items() if _is_ticket(it)}
        """The tickets of calls that their own ``defer_after`` has deferred, by :func:`key_of`."""
        turn, granted = state.get("turn"), state.get("granted")
        self.turn_ticket = turn if _is_ticket(turn) else None
        """The job's position in the line of its connection, if it has made way."""
        text = granted if isinstance(granted, str) else ""
        self._granted_before = frozenset(re.findall(f".{{1,{_HASH_LENGTH}}}", text))
        self._granted = set(self._granted_before)
        # Random, because a crashed run repeats with the same handover.
        self._run = uuid.uuid4().hex if self._granted_before else ""

    def id_to_send(self, key: str, request_id: str) -> str:
        """Returns the id to send for a request whose id the caller has chosen.

        A node grants each id only once. Repeating the call of a previous run makes another call to
        the platform, which needs a new id and a new charge.
        """
        digest = _hash(key, request_id)
        if self._granted_before.isdisjoint((_ALL_IDS, digest[:_HASH_LENGTH])):
            return request_id
        return f"{self._run}/{digest}"

    def note_grant(self, key: str, request_id: str) -> None:
        """Remembers that a request with a chosen id got a slot."""
        is_full = len(self._granted) > _MAX_HASHES
        self._granted.add(_ALL_IDS if is_full else _hash(key, request_id)[:_HASH_LENGTH])

    def to_json(self) -> dict[str, object]:
        """The form in which an integration stores this for the next run."""
        state = {}
        if self.turn_ticket is not None:
            state["turn"] = self.turn_ticket
        if granted := self._granted.copy():
            state["granted"] = _ALL_IDS if _ALL_IDS in granted else "".join(sorted(granted))
        return {**self.tickets, _STATE: state}


def key_of(connection: Connection) -> str:
    """Names a connection in the tickets of a job."""
    return json.dumps([connection.platform, connection.connection])


def _fields_of(value: object) -> Mapping[str, Any]:
    return value if isinstance(value, Mapping) else {}


def _is_ticket(value: object) -> TypeGuard[str]:
    return isinstance(value, str) and _TICKET.fullmatch(value) is not None


def _hash(key: str, request_id: str) -> str:
    digest = hashlib.sha256((key + request_id).encode()).digest()
    return base64.urlsafe_b64encode(digest).decode()
