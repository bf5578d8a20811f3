"""The short form of `make bench PART=backlogs`. It shares the machine, so it bounds no time."""

from pathlib import Path

import pytest
from systems import SYSTEMS, Options

from run import run


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_backlog_loses_no_job_and_has_no_call_refused(system: str, tmp_path: Path) -> None:
    result = run(Options(system, "integration", 100, tmp_path, is_patient=True))
    customers = (tmp_path / "customers.md").read_text()
    assert (result.lost, result.unfinished, result.refused) == (0, 0, 0), customers
