"""The code on the pages that the previous release has for its users."""

from __future__ import annotations

import re

from releases import PREVIOUS


def blocks(*languages: str) -> dict[str, str]:
    """The code blocks in these languages, by `PAGE:NUMBER`. Each page counts its own from 1."""
    found = {}
    for file in sorted(PREVIOUS.source.rglob("*.md")):
        page = file.relative_to(PREVIOUS.source)
        is_manual = page.parts[0] == "docs" and "internals" not in page.parts
        if is_manual or page.name == "README.md":
            fenced = re.findall(r"^ *```(\w*)\n(.*?)^ *```", file.read_text(), re.M | re.S)
            codes = [code for language, code in fenced if language in languages]
            found |= {f"{page}:{number}": code for number, code in enumerate(codes, 1)}
    assert found
    return found
