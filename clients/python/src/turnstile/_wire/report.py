"""The report of a platform's response, for limits that follow their platform.

Promises: no value from a platform raises an error, and no header leaves the process unless it may
tell of a budget. Must not: parse a header. Only nodes do, so that all clients read alike.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Protocol, TypeAlias

from .. import _check
from ..errors import WrongType
from ..reading import Reading
from ..v1 import throttle_pb2 as v1
from .messages import set_duration

MAX_HEADER_BYTES = 2048
"""The most bytes of names and values in one report."""

MAX_READINGS = 16
"""A node ignores a report with more."""


class _HasItems(Protocol):
    def items(self) -> Iterable[tuple[Any, Any]]: ...


Headers: TypeAlias = "_HasItems | Iterable[tuple[Any, Any]]"
"""A mapping, the headers of an HTTP library, or pairs of a name and a value."""


@dataclass(frozen=True, slots=True)
class Report:
    """What a node learns of one response."""

    status: int
    """The HTTP status; 0 if there is none."""
    headers: tuple[tuple[str, str], ...]
    """The headers that may tell of a budget, with their names in lower case."""
    readings: tuple[Reading, ...]
    """The readings from the body."""
    max_pause: float | None
    """The longest time for which the report may stop the connection, in seconds."""

    def to_request(self, permit: bytes) -> v1.SessionRequest:
        """The message for the grant with this permit."""
        request = v1.SessionRequest()
        message = request.observe
        message.permit, message.status = permit, self.status
        for name, value in self.headers:
            message.headers.add(name=name, value=value)
        for reading in self.readings:
            message.readings.add(
                dimension=f"DIMENSION_{reading.dimension.upper()}",
                limit=reading.limit,
                remaining=reading.remaining,
                refill_per_second=reading.refill_per_second,
                reset_seconds=reading.reset_seconds,
                source=reading.source,
            )
        if self.max_pause is not None:
            set_duration(message.max_pause, _check.to_nanos(self.max_pause))
        return request


def check_status(status: object) -> int:
    """Converts a status. One that HTTP does not have becomes 0."""
    if isinstance(status, bytes):
        status = status.decode("latin-1")
    if isinstance(status, str):
        return int(status) if len(status) == 3 and status.isdecimal() else 0
    number = 0 if status is None else _check.to_number(status)
    if number is None:
        remedy = "pass a response as observe(status, headers), and a Reading as readings="
        raise WrongType("status", f"is {_check.describe(status)}: must be a number; {remedy}")
    return int(number) if 0 <= number <= 999 else 0


def check_headers(headers: Any) -> Iterable[object]:
    """Returns the pairs of names and values, without reading them."""
    # The `items` of httpx join repeated headers.
    items = getattr(headers, "multi_items", None) or getattr(headers, "items", None)
    pairs = () if headers is None else items() if callable(items) else headers
    # Iterating over a response would consume its body.
    is_response = hasattr(pairs, "headers")
    if is_response or isinstance(pairs, (str, bytes)) or not isinstance(pairs, Iterable):
        # Its text is left out, because it may have secrets.
        rule = "must be a mapping or pairs of a name and a value, such as response.headers"
        raise WrongType("headers", f"is a {type(headers).__name__}: {rule}")
    return pairs


def check_readings(readings: Any) -> tuple[Reading, ...]:
    """Converts one reading or several, and keeps as many as a node accepts."""
    if readings is None:
        return ()
    is_list = isinstance(readings, Iterable) and not isinstance(readings, (str, bytes, dict))
    listed = tuple(readings) if is_list else (readings,)
    for reading in listed:
        if not isinstance(reading, Reading):
            rule = "must be a Reading or a list of them, such as Reading(limit, remaining)"
            raise WrongType("readings", f"has {_check.describe(reading)}: {rule}")
    return listed[:MAX_READINGS]


def kept_headers(pairs: Iterable[object]) -> tuple[tuple[str, str], ...]:
    """``Date``, ``Age`` and the headers with ``limit`` in their name, as far as they fit."""
    kept, room = [], MAX_HEADER_BYTES
    for name, value in _about_budgets(pairs):
        try:
            text = value.decode() if isinstance(value, bytes) else str(value)
            size = len(name.encode("ascii")) + len(text.encode())
        except ValueError:
            # Messages have only valid Unicode.
            continue
        if size <= room:
            kept.append((name, text))
            room -= size
    return tuple(kept)


def _about_budgets(pairs: Iterable[object]) -> Iterator[tuple[str, object]]:
    for pair in pairs:
        if not isinstance(pair, (tuple, list)) or len(pair) != 2:
            continue
        name, value = pair
        name = (name.decode("latin-1") if isinstance(name, bytes) else str(name)).lower()
        if "limit" in name or name in ("date", "age"):
            values = value if isinstance(value, (tuple, list)) else (value,)
            yield from ((name, each) for each in values if each is not None)
