"""The plugin decides what CI counts as a pass, so each of its rules is tried on a small suite."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

SKIPS = """
import pytest

@pytest.mark.skip(reason="no database")
def test_marked(): ...

def test_calling(): pytest.skip("no server")

def test_allowed(): pytest.skip("this machine has no IPv6 address")

@pytest.mark.xfail
def test_known(): assert False
"""

MARKED = """
import pytest
from harness import MEASUREMENTS

def test_plain(): MEASUREMENTS.append("7 calls")

@pytest.mark.timed
def test_timed(): ...

@pytest.mark.long
def test_long(): ...
"""


@pytest.fixture(autouse=True)
def own_copy(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    """Gives the suites a copy of the harness with a list of skips of its own."""
    folder = "tests/support/python"
    shutil.copytree(Path(__file__).parent / "harness", pytester.path / folder / "harness")
    (pytester.path / "tests/allowed_skips.txt").write_text("# no server\n\nno IPv6  # why\n")
    pytester.makeini(f"[pytest]\naddopts = -v -p xdist -p harness.plugin\npythonpath = {folder}")
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    for name in ("TURNSTILE_TEST_LONG", "TURNSTILE_TEST_STRICT", "PYTHONPATH"):
        monkeypatch.delenv(name, raising=False)


def test_skips_pass_by_default(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(SKIPS)
    pytester.runpytest_subprocess().assert_outcomes(skipped=3, xfailed=1)


@pytest.mark.parametrize("workers", ["-n0", "-n1"])
def test_strict_runs_fail_on_skips_that_the_list_lacks(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch, workers: str
) -> None:
    monkeypatch.setenv("TURNSTILE_TEST_STRICT", "1")
    pytester.makepyfile(SKIPS, test_module="import pytest; pytest.importorskip('absent')")
    result = pytester.runpytest_subprocess(workers, "--continue-on-collection-errors")
    result.assert_outcomes(errors=2, failed=1, skipped=1, xfailed=1)


@pytest.mark.parametrize(
    ("long", "flags", "expected"),
    [("", [], ["plain"]), ("1", [], ["plain", "long"]), ("", ["-m", "timed"], ["timed"])],
)
def test_timed_and_long_tests_run_only_on_request(
    pytester: pytest.Pytester,
    monkeypatch: pytest.MonkeyPatch,
    long: str,
    flags: list[str],
    expected: list[str],
) -> None:
    monkeypatch.setenv("TURNSTILE_TEST_LONG", long)
    pytester.makepyfile(MARKED)
    result = pytester.runpytest_subprocess(*flags)
    result.assert_outcomes(passed=len(expected))
    result.stdout.fnmatch_lines([f"*::test_{name} PASSED*" for name in expected])


def test_measurements_of_workers_are_printed(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(MARKED)
    pytester.runpytest_subprocess("-n1").stdout.fnmatch_lines(["*= measurements =*", "7 calls"])


def test_a_seed_draws_the_same_tests_from_those_that_are_selected(pytester, monkeypatch):
    pytester.makepyfile(
        "import pytest\n@pytest.mark.parametrize('n', range(40))\ndef test_wanted(n): ...\n"
        "@pytest.mark.parametrize('n', range(400))\ndef test_other(n): ..."
    )

    def drawn(seed):
        monkeypatch.setenv("TURNSTILE_TEST_SEED", seed)
        result = pytester.runpytest_subprocess("--draw", "3", "-k", "test_wanted")
        result.assert_outcomes(passed=3, deselected=437)
        return [line for line in result.outlines if "PASSED" in line]

    assert drawn("7") == drawn("7") != drawn("8")
