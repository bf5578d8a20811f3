"""The pytest plugin of all suites, which load it with ``-p harness.plugin``.

- With ``TURNSTILE_TEST_STRICT=1`` a skip fails, unless ``tests/allowed_skips.txt`` allows it.
- Tests with the marker ``timed`` run only if ``-m`` names it.
- Tests with the marker ``long`` run only if ``-m`` names it, or with ``TURNSTILE_TEST_LONG=1``.
- ``--draw N`` runs only N of the selected tests, which the seed chooses.
- The lines of ``MEASUREMENTS`` are printed at the end, also those of pytest-xdist's workers.
"""

from __future__ import annotations

import random
import re
from collections.abc import Generator
from typing import Any, TypeVar

import pytest

from .measurements import MEASUREMENTS
from .settings import IS_LONG, IS_STRICT, ROOT, SEED

Report = TypeVar("Report", pytest.TestReport, pytest.CollectReport)

_ALLOWED_SKIPS = "tests/allowed_skips.txt"
_MARKERS = {
    "timed": "bounds real time, so it needs an idle machine; runs with `-m timed`",
    "long": "a long form; runs with TURNSTILE_TEST_LONG=1",
}


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--draw", type=int, metavar="N", help="run N tests, which the seed chooses")


def pytest_configure(config: pytest.Config) -> None:
    for name, meaning in _MARKERS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")


# As a wrapper, it draws from the tests that `-k` and `-m` have left.
@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> Generator[None, None, None]:
    wanted = {*re.findall(r"\w+", config.option.markexpr), *(["long"] if IS_LONG else [])}
    unwanted = _MARKERS.keys() - wanted
    left_out = [item for item in items if any(map(item.get_closest_marker, unwanted))]
    _deselect(config, items, left_out)
    yield
    if (count := config.option.draw) is not None:
        surplus = max(len(items) - count, 0)
        _deselect(config, items, random.Random(SEED).sample(items, surplus))


def _deselect(config: pytest.Config, items: list[pytest.Item], left_out: list[pytest.Item]) -> None:
    config.hook.pytest_deselected(items=left_out)
    items[:] = [item for item in items if item not in left_out]


# As the outermost wrapper, it sees the report after pytest has marked expected failures.
@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    return _fail_if_skipped((yield))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    return _fail_if_skipped((yield))


def pytest_sessionfinish(session: pytest.Session) -> None:
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput["measurements"] = MEASUREMENTS


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    # A worker that has crashed has no output.
    MEASUREMENTS.extend(getattr(node, "workeroutput", {}).get("measurements", []))


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if MEASUREMENTS:
        terminalreporter.section("measurements")
        terminalreporter.write_line("\n".join(MEASUREMENTS))


def _fail_if_skipped(report: Report) -> Report:
    if not IS_STRICT or not report.skipped or hasattr(report, "wasxfail"):
        return report
    reason = str(report.longrepr[2] if isinstance(report.longrepr, tuple) else report.longrepr)
    if not any(allowed in reason for allowed in _allowed_skips()):
        report.outcome = "failed"
        report.longrepr = f"{reason}\nTURNSTILE_TEST_STRICT=1, and {_ALLOWED_SKIPS} lacks this skip"
    return report


def _allowed_skips() -> list[str]:
    lines = (ROOT / _ALLOWED_SKIPS).read_text().splitlines()
    return [text for line in lines if (text := line.partition("#")[0].strip())]
