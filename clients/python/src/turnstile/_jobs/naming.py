"""Finds the connection that a job names. Temporal's workflows use this too, in their sandbox."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress

from ..connection import Connection, ConnectionLike
from ..errors import InvalidInput, WrongType


def named_connection(
    args: Sequence[object], kwargs: Mapping[str, object] | None = None
) -> Connection | None:
    """Returns the first argument if it is a connection, or else the first of its fields or of the
    keyword arguments that is one. A mapping counts if :meth:`Connection.of` accepts it.
    """
    first = args[0] if args else None
    for value in (first, *_fields_of(first), *(kwargs or {}).values()):
        if isinstance(value, Connection):
            return value
        if isinstance(value, Mapping) and "platform" in value:
            # The job's code may complete such a mapping, or never use it as a connection.
            with suppress(InvalidInput):
                return Connection.of(value)
    return None


def stated_connection(result: ConnectionLike | None) -> Connection | None:
    """Checks the result of the option ``connection_of``."""
    if result is not None and not isinstance(result, Connection | Mapping):
        # The value is left out, because it may be the job's arguments.
        rule = f"has returned a {type(result).__name__}: must return a Connection or None"
        raise WrongType("connection_of", rule)
    return None if result is None else Connection.of(result)


def _fields_of(value: object) -> Iterable[object]:
    if isinstance(value, Mapping):
        return value.values()
    if dataclasses.is_dataclass(value):
        return [getattr(value, field.name, None) for field in dataclasses.fields(value)]
    return ()
