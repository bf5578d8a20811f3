"""The tutorial in Rust. The tests of the packages and of installs run it in the other languages.

With TURNSTILE_TEST_LONG=1, test_installing.py takes over, and also runs the page's cargo commands.
"""

from __future__ import annotations

import os
from pathlib import Path

import harness
import pytest
from harness import BINARY, IS_LONG, ROOT

from tutorial import check_tutorial

EXAMPLE = ROOT / "target/debug/examples/tutorial"


@pytest.fixture
def project(tmp_path: Path) -> Path:
    (tmp_path / "project").mkdir()
    return tmp_path / "project"


@pytest.fixture
def with_program(tmp_path: Path) -> dict[str, str]:
    """The environment of a user who has installed the binary."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/turnstile").symlink_to(BINARY)
    variables = harness.environment()
    return variables | {"PATH": f"{tmp_path / 'bin'}{os.pathsep}{variables['PATH']}"}


if not IS_LONG:

    def test_the_tutorial_runs_in_rust(project: Path, with_program: dict[str, str]) -> None:
        # tests/surfaces/pages checks that the page has the text of this example.
        assert EXAMPLE.exists(), "`.config/cargo.sh binary --example tutorial` builds it"
        (project / "target/debug").mkdir(parents=True)
        (project / "target/debug/worker").symlink_to(EXAMPLE)
        check_tutorial("rust", project, with_program)
