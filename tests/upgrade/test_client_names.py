"""The public names of each release's clients are still there, apart from known exceptions.

A release lists its exceptions in ``client_exceptions.txt``, as patterns for the reports of these
tests. An exception that no longer applies fails a test, too.
"""

import json
from fnmatch import fnmatchcase
from functools import cache

import griffe
import pytest

from client_packages import (
    PROGRAMS,
    python_package,
    run,
    todays_typescript_package,
    typescript_package,
)
from releases import RELEASES

pytestmark = pytest.mark.parametrize("release", RELEASES, ids=str)


def assert_only_known(release, language, changes):
    file = release.stored / "client_exceptions.txt"
    lines = file.read_text().splitlines() if file.exists() else []
    known = [line for line in lines if line.startswith(f"{language} ")]
    found = sorted(f"{language} {change}" for change in changes)
    assert [one for one in found if not any(fnmatchcase(one, line) for line in known)] == []
    assert [line for line in known if not any(fnmatchcase(one, line) for one in found)] == []


def test_the_python_client_has_the_names_of_a_release(release):
    former, today = (
        griffe.load("turnstile", search_paths=[package], allow_inspection=False)
        for package in (python_package(release), python_package())
    )
    changes = {
        f"{change.obj.path}: {change.kind.value}"
        for change in griffe.find_breaking_changes(former, today)
        # Griffe compares the text of assignments, which any refactoring changes.
        if change.kind is not griffe.BreakageKind.ATTRIBUTE_CHANGED_VALUE
    }
    assert_only_known(release, "python", changes)


@cache
def surface(package):
    found = json.loads(run("node", PROGRAMS / "names.mjs", package.resolve(), cwd=package))
    assert "Turnstile.throttle takes 3 arguments" in found["offers"]
    return found


def test_the_typescript_client_has_the_names_of_a_release(release):
    former, today = surface(typescript_package(release)), surface(todays_typescript_package())
    changes = {f"no longer: {offer}" for offer in set(former["offers"]) - set(today["offers"])}
    for owner, demands in former["demands"].items():
        changes |= {
            f"required: {new}" for new in today["demands"].get(owner, []) if new not in demands
        }
    assert_only_known(release, "typescript", changes)
