"""The statements of docs/platforms.md. Workers have no other source for their limits."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from copy import deepcopy
from functools import cache
from pathlib import Path
from typing import Any

from vendors.rules import Figure

PAGE = Path(__file__).resolve().parents[2] / "docs/platforms.md"

Json = dict[str, Any]


@cache
def statements() -> dict[str, dict[str, Json]]:
    """The connections of the page, by their platform and their kind of call."""
    platforms: dict[str, dict[str, Json]] = {}
    for block in re.findall(r"^```json\n(.*?)^```", PAGE.read_text(), re.DOTALL | re.MULTILINE):
        for kind, statement in json.loads(block).items():
            kinds = platforms.setdefault(statement["platform"], {})
            assert kind not in kinds, f"the page has two statements for {kind}"
            kinds[kind] = statement
    return platforms


def filled_in(statement: Json, names: Mapping[str, object]) -> Json:
    """A copy of a statement, with names in place of its placeholders."""
    copy = deepcopy(statement)
    for part in (copy, *copy.get("scopes", ())):
        for key in part.keys() & {"connection", "name", "fairnessKey"}:
            part[key] = part[key].format_map(names)
    return copy


def limits_of(statement: Json) -> Iterator[Json]:
    """The limits of a connection and of its scopes."""
    for part in (statement, *statement.get("scopes", ())):
        yield from part["rateLimits"]


def figure_of(limit: Json) -> Figure:
    if "maxConcurrent" in limit:
        return limit["maxConcurrent"], "concurrent"
    return limit["requestCount"], limit.get("per") or limit["windowSeconds"]
