"""Values as people type them, and files as they save them. The rules are those of a node."""

from __future__ import annotations

import codecs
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


def read_pem(file: Path) -> str:
    """The text of a PEM file without byte order marks, and without anything else beyond ASCII."""
    content = file.read_bytes()
    is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    text = content.decode("utf-16" if is_wide else "utf-8", errors="ignore")
    lines = text.encode("ascii", errors="ignore").decode().replace("-" * 10, "-----\n-----")
    return "".join(f"{line.strip()}\n" for line in lines.splitlines())
