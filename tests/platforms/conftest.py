from __future__ import annotations

import pytest
from tests.support import MEASUREMENTS


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Prints the measurements."""
    if MEASUREMENTS:
        terminalreporter.section("measurements")
        terminalreporter.write_line("\n".join(MEASUREMENTS))
