"""Checks of arguments. Each raises :class:`~turnstile.InvalidInput` that names the field."""

from __future__ import annotations

import inspect
import operator
import re
import uuid
from collections.abc import Iterable, Mapping
from functools import partial
from numbers import Real
from types import FunctionType
from typing import Any

from .errors import InvalidInput, WrongType

NANOS = 1_000_000_000
"""Nanoseconds in a second."""

MAX_U32 = 2**32 - 1

MAX_WAIT_SECONDS = 30 * 24 * 3600
"""The maximum ``timeout``, ``max_wait`` and ``defer_after``: 30 days."""

MAX_PAUSE_SECONDS = 7 * 24 * 3600

SHORTEST_SECONDS = 1e-9
"""The shortest time that is more than 0: one nanosecond."""

MAX_LABEL_BYTES = 256

_MAX_TICKET_BYTES = 128

_MAX_SHOWN_CHARS = 32
"""The number of characters of an oversize string that its error repeats."""


def describe(value: object) -> str:
    """Shows a wrong argument in an error, without the secrets that a URL, a request, a mapping or
    the arguments of a ``partial`` may have.
    """
    if isinstance(value, partial):
        return f"a partial of {describe(value.func)}"
    if isinstance(value, str):
        return (
            "a URL or an address with a user" if re.search("[@?]|://.*/.", value) else repr(value)
        )
    is_own = type(value).__module__.partition(".")[0] == __package__
    if value is None or is_own or isinstance(value, (Real, FunctionType, type)):
        return repr(value)
    return f"of type {type(value).__name__}"


def to_number(value: object) -> int | float | None:
    """Converts a number of any type, such as NumPy's. Returns ``None`` for a ``bool`` and for
    anything that is not a number.
    """
    if isinstance(value, bool):
        return None
    try:
        return operator.index(value)  # type: ignore[arg-type]
    except TypeError:
        return float(value) if isinstance(value, Real) else None


def integer(field: str, value: object, minimum: int, maximum: int = MAX_U32) -> int:
    """Checks a whole number from ``minimum`` to ``maximum``. Floats such as 3.0 are whole."""
    if type(value) is int and minimum <= value <= maximum:
        return value
    number, rule = to_number(value), f"must be a whole number from {minimum} to {maximum}"
    if isinstance(number, float):
        number = int(number) if number.is_integer() else None
    if number is None:
        raise WrongType(field, f"is {value!r}: {rule}")
    if not minimum <= number <= maximum:
        raise InvalidInput(field, f"is {value}: {rule}")
    return number


def optional_integer(field: str, value: object, minimum: int) -> int | None:
    """Same as :func:`integer`, but accepts ``None``."""
    return None if value is None else integer(field, value, minimum)


def seconds(field: str, value: object, minimum: float, maximum: float) -> float:
    """Checks a time in seconds from ``minimum`` to ``maximum``, both included."""
    lowest = "more than 0 and at most" if minimum == SHORTEST_SECONDS else f"{minimum:g} to"
    number, rule = to_number(value), f"must be {lowest} {maximum} seconds"
    if number is None:
        raise WrongType(field, f"is {value!r}: {rule}")
    # This form also rejects NaN.
    if not minimum <= number <= maximum:
        raise InvalidInput(field, f"is {value}: {rule}")
    return number


def optional_seconds(field: str, value: object, minimum: float, maximum: float) -> float | None:
    """Same as :func:`seconds`, but accepts ``None``."""
    return None if value is None else seconds(field, value, minimum, maximum)


def boolean(field: str, value: object) -> bool:
    """Checks a ``bool``."""
    if not isinstance(value, bool):
        raise WrongType(field, f"is {value!r}: must be True or False")
    return value


def text(field: str, value: object, max_bytes: int = 256) -> str:
    """Checks a string of 1 to ``max_bytes`` bytes of UTF-8."""
    if not isinstance(value, str):
        raise WrongType(field, f"is {value!r}: must be a str")
    try:
        size = len(value.encode())
    except UnicodeEncodeError as error:
        raise InvalidInput(field, f"is {value!r}: must be valid Unicode") from error
    if not 1 <= size <= max_bytes:
        shown = value if len(value) <= _MAX_SHOWN_CHARS else value[:_MAX_SHOWN_CHARS] + "…"
        raise InvalidInput(
            field, f"is {shown!r} with {size} bytes of UTF-8: must have 1 to {max_bytes}"
        )
    return value


def ticket(field: str, value: object) -> str:
    """Checks the form of a ticket. Only a node can check its content."""
    return text(field, value, _MAX_TICKET_BYTES)


def label(value: object) -> str | None:
    """Checks a label, which may be empty or ``None``."""
    if value is None or (isinstance(value, str) and not value):
        return value
    return text("label", value, MAX_LABEL_BYTES)


def name(field: str, value: object) -> str:
    """Checks a name, such as that of a connection: 1 to 256 bytes of UTF-8 without NUL."""
    checked = text(field, value)
    if "\0" in checked:
        raise InvalidInput(field, f"is {value!r}: must not contain NUL")
    return checked


def one_of(field: str, value: object, choices: Iterable[str]) -> str:
    """Checks that a string is one of the choices."""
    words = tuple(choices)
    if not isinstance(value, str):
        raise WrongType(field, f"is {value!r}: must be a str")
    if value not in words:
        raise InvalidInput(field, f"is {value!r}: must be {', '.join(words[:-1])} or {words[-1]}")
    return value


def function(field: str, value: object) -> None:
    """Checks that a value is callable."""
    if not callable(value):
        raise WrongType(field, f"is {describe(value)}: must be a function")


def blocking_function(field: str, value: object) -> None:
    """Checks that a value is callable and not ``async``: calling an ``async`` function does not run
    it.
    """
    function(field, value)
    if is_async(value):
        raise WrongType(field, f"is {describe(value)}, which is async: use AsyncTurnstile")


def is_async(value: Any) -> bool:
    """Whether a function, or an object with ``__call__``, is ``async``."""
    # Every call is checked. A function without attributes has no marker that `inspect` could find.
    if type(value) is FunctionType and not value.__dict__:
        return bool(value.__code__.co_flags & inspect.CO_COROUTINE)
    return inspect.iscoroutinefunction(value) or (
        type(value) is not FunctionType and inspect.iscoroutinefunction(type(value).__call__)
    )


def request_id(field: str, value: object) -> str:
    """Checks a request id: a string of 1 to 256 bytes, or a UUID."""
    return str(value) if isinstance(value, uuid.UUID) else text(field, value)


def mapping(field: str, value: object, kind: str, known: Iterable[str]) -> Mapping[str, object]:
    """Checks a mapping that stands for a ``kind`` and may have only the known keys. ``field`` is
    its path, or empty for the whole argument.
    """
    if not isinstance(value, Mapping):
        raise WrongType(
            field or kind.lower(), f"is {describe(value)}: must be a {kind} or a mapping"
        )
    names = tuple(known)
    for key in value:
        if key not in names:
            raise InvalidInput(
                f"{field}.{key}" if field else str(key),
                f"is unknown: must be one of {', '.join(names)}",
            )
    return value


def required(field: str, value: Mapping[str, object], key: str) -> object:
    """Returns the value of a required key."""
    if key not in value:
        raise InvalidInput(f"{field}.{key}" if field else key, "is required, but not set")
    return value[key]


def to_nanos(seconds: float) -> int:
    """Converts seconds to whole nanoseconds."""
    return round(seconds * NANOS)
