"""Values as people type them. The rules are those of a node."""

from __future__ import annotations

import os
from pathlib import Path

DEFAULT_NODE = "127.0.0.1:7878"
"""What ``TURNSTILE_NODES`` stands for if it is not set."""


def variable(name: str) -> str | None:
    """The value of a variable, without the quotes that a file of variables may have kept. An empty
    one is not set, because templates leave unused ones empty.
    """
    value = os.environ.get(name, "").strip()
    if len(value) > 1 and value[0] == value[-1] and value[0] in "\"'":
        value = value[1:-1]
    return value or None


def path(text: str | os.PathLike[str]) -> Path:
    """A path in which ``~`` stands for the home directory, unless there is such a file.

    Raises ``OSError`` if the text is the content of a PEM file. The error does not repeat it.
    """
    if "-----BEGIN" in str(text):
        raise OSError("it must be the path of a file, and not the content of one")
    return Path(text if os.path.exists(text) else os.path.expanduser(text))
