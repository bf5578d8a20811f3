"""No page, manifest, example or message suggests fetching Turnstile from a public registry.

The name `turnstile` belongs to other projects there, and anyone can register our other names.
"""

from __future__ import annotations

import re

import pytest
from harness import ROOT

from projects import run

NAME = r"(?:@turnstile/[\w-]+|turnstile(?:[-_](?:client|core|engine|server))?)(?![\w-])"
INSTALLER = (
    r"\b(?:(?:pip[3x]?|uv|uv tool|poetry|pdm|pipenv|conda|npm|pnpm|yarn|bun|cargo|apt|apt-get|brew)"
    r"\s+(?:b?install|i|add|update|upgrade|dlx)|npx|bunx|uvx|npm exec|pipx run|uv tool run)"
)
# The rest of a command or of an inline table, if it names another source than the registry.
OWN_SOURCE = r"[^`\n;&]*(?:--git|--path| @ )"
OWN_TABLE = r"[^}]*\b(?:path|git|workspace) ="
FROM_REGISTRY = re.compile(
    rf"{INSTALLER}(?!{OWN_SOURCE})(?: +[\w@=,.'\"/-]+)*?\s+['\"]?{NAME}(?!/)"
    rf"|(?:docs\.rs(?:/crate)?|crates\.io/crates|pypi\.org/project|npmjs\.com/package)/{NAME}"
    rf"|^[/! ]*{NAME} = (?:\"[\d^~=*]|\{{(?!{OWN_TABLE})[^}}]*\bversion =)"
    rf"|\"{NAME}\": \"(?:[\d^~>*]|latest)"
    r"|turnstile[-_]client(?:\[[\w,]+\](?! @ )|[=>~]=)",
    re.MULTILINE,
)


def test_no_file_suggests_an_install_from_a_registry() -> None:
    # Tests have such commands as examples.
    paths = [":!tests", ":!clients/python/tests", ":!clients/typescript/test"]
    names = run(["git", "grep", "-Il", "turnstile", "--", *paths], ROOT).splitlines()
    assert "README.md" in names
    found = {name: FROM_REGISTRY.findall((ROOT / name).read_text()) for name in names}
    assert {name: commands for name, commands in found.items() if commands} == {}


@pytest.mark.parametrize(
    "text",
    [
        "cargo add turnstile --features server",
        "cargo install --locked turnstile",
        "pip install -U celery 'turnstile-client[celery]'",
        "run `npm install\n@turnstile/client`",
        "npx turnstile doctor",
        "uvx turnstile",
        "https://docs.rs/turnstile",
        "https://docs.rs/turnstile/latest",
        'turnstile = "0.4"',
        '//! turnstile = { version = "0.4" }',
        '"@turnstile/client": "^0.6.0"',
        "turnstile-client>=0.4",
    ],
)
def test_an_install_from_a_registry_is_recognised(text: str) -> None:
    assert FROM_REGISTRY.search(text)
