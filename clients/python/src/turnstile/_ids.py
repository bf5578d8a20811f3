"""Random request ids and attempts, and a client's options for request ids.

The random values come from the operating system, so that forks and copies of a process never
repeat them.
"""

from __future__ import annotations

import os
import uuid
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from . import _check

_UUID_BYTES = 16
_ATTEMPT_BYTES = 8


@dataclass(frozen=True, slots=True)
class IdOptions:
    """How a client treats request ids. :class:`~turnstile.Turnstile` describes the fields."""

    supersede: bool = True
    uuid_ids: bool = False

    def __post_init__(self) -> None:
        _check.boolean("supersede", self.supersede)
        _check.boolean("uuid_ids", self.uuid_ids)


def as_uuid(request_id: str) -> Any:
    """The ``uuid.UUID`` whose text is this request id. Returns any other id unchanged."""
    with suppress(ValueError):
        if str(parsed := uuid.UUID(request_id)) == request_id:
            return parsed
    return request_id


def new_ids() -> tuple[str, int]:
    """A request id, which is a UUID of version 4, and an attempt, which is not 0."""
    # One system call for both, because each lets another thread take the interpreter.
    random = os.urandom(_UUID_BYTES + _ATTEMPT_BYTES)
    # The module `uuid` takes several times as long.
    digits, variant = random.hex(), "89ab"[random[8] >> 6]
    request_id = (
        f"{digits[:8]}-{digits[8:12]}-4{digits[13:16]}-{variant}{digits[17:20]}-{digits[20:32]}"
    )
    return request_id, int.from_bytes(random[_UUID_BYTES:], "little") | 1
