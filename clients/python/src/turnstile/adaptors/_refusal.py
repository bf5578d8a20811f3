"""Reads whether a platform has refused a request because of its rate.

The rules are in ``refusal_table.json``, a copy of the table that the gateway uses. Its format is
described in ``src/core/refusal/table.rs`` of Turnstile's repository.

Must not: do I/O after the import, read a clock, or raise. What cannot be read names no time.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from importlib.resources import files
from typing import Any

from ._refusal_time import http_date, seconds_until

MAX_BODY_BYTES = 64 * 1024
"""How much of a body is read."""

BODY_TIMEOUT_SECONDS = 5.0
"""After this time, no further part of a body is read."""

_TABLE = json.loads(files("turnstile.adaptors").joinpath("refusal_table.json").read_bytes())


@dataclass(frozen=True, slots=True)
class Refusal:
    """A refusal that ends after some time."""

    seconds: float | None = None
    """How long it lasts, if that is known."""
    is_penalty: bool = False
    """Whether the time is from the platform's documents, because the response names none."""
    callers: str = "connection"
    """Who is refused: only this ``request``, its ``connection``, or the whole ``account``."""
    may_be_processed: bool = False
    """Whether the platform may have processed the request all the same."""


def may_refuse(status: int, headers: Mapping[str, str]) -> bool:
    """Whether a response with this head can be a refusal. Only then its body has to be read."""
    return any(_fits_head(rule, status, headers) for rule in _TABLE["rules"])


def read_refusal(
    status: int, headers: Mapping[str, str], body: bytes, now: float
) -> Refusal | None:
    """Reads a response. Returns ``None`` if it is no refusal, or one that no wait can change.

    ``body`` is the beginning of the decompressed body, and ``now`` is a Unix time.
    """
    parts = body[:MAX_BODY_BYTES].decode(errors="replace").lower().split(":")
    text = ":".join(part.strip() for part in parts)
    fitting = (
        rule
        for rule in _TABLE["rules"]
        if _fits_head(rule, status, headers)
        and any(part in text for part in rule.get("body", [""]))
    )
    rule = next(fitting, None)
    if rule is None or not rule.get("waitingHelps", True):
        return None
    named = max(_named_seconds(headers, text, now), rule.get("atLeast", 0))
    return Refusal(
        seconds=named or rule.get("penalty"),
        is_penalty=not named and "penalty" in rule,
        callers=rule.get("callers", "connection"),
        may_be_processed=rule.get("mayBeProcessed", False),
    )


def _fits_head(rule: Mapping[str, Any], status: int, headers: Mapping[str, str]) -> bool:
    if status not in rule["status"]:
        return False
    return "headers" not in rule or any(
        name in headers and (start == "*" or headers[name].strip().lower().startswith(start))
        for name, start in rule["headers"].items()
    )


def _named_seconds(headers: Mapping[str, str], text: str, now: float) -> float:
    """The wait that a response names, or 0. A delay for this request goes before the reset of a
    limit, which for a bucket is the time until it is full.
    """
    # The platform's own clock tells best how far away its dates are.
    now = http_date(headers.get("date", "")) or now
    in_headers = (
        seconds_until(headers.get(name, ""), now, unit) for name, unit in _TABLE["delayHeaders"]
    )
    in_body = (seconds_until(text.partition(phrase)[2], now) for phrase in _TABLE["delayPhrases"])
    resets = (
        seconds_until(reset, now, rounds_up=True)
        for remaining, reset in _limits(headers)
        if not _has_room(remaining)
    )
    return next(filter(None, in_headers), 0) or max(in_body) or max(resets, default=0)


def _limits(headers: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """What remains of each limit, and when it is reset."""
    for remaining, reset in _TABLE["resetHeaders"]:
        yield headers.get(remaining, ""), headers.get(reset, "")
    # `"hour";r=0;t=50, "day";r=9;t=900`, or in earlier drafts `limit=10, remaining=0, reset=50`.
    field = headers.get("ratelimit", "")
    for policy in field.split(",") if ";" in field else [field]:
        values = dict(part.strip().partition("=")[::2] for part in re.split("[;,]", policy))
        remaining = values.get("r") or values.get("remaining", "")
        yield remaining, values.get("t") or values.get("reset", "")


def _has_room(remaining: str) -> bool:
    try:
        return float(remaining) > 0
    except ValueError:
        return False
