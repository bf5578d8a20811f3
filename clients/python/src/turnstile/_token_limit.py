"""What an estimate of tokens needs to know about a limit, which only a node may know."""

from __future__ import annotations

from typing import NamedTuple


class TokenLimit(NamedTuple):
    """The counts of a limit on tokens, each less its reserve."""

    dimension: str
    stated: int
    highest: int
    """Above ``stated`` if the limit follows its platform."""
