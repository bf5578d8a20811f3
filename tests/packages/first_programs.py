"""The first programs of the README, which every installation must be able to run."""

import re
import subprocess
import time
from pathlib import Path

from harness import ROOT

CALLS = [f"call {call}" for call in range(7)]


def first_program(language: str) -> str:
    found = re.search(rf"```{language}\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
    assert found is not None
    return found[1]


def check_program(command: list[str | Path], folder: Path, environment: dict[str, str]) -> None:
    """Runs a program with seven calls, and prints when the first line came."""
    began = time.monotonic()
    with subprocess.Popen(
        command, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True
    ) as program:
        assert program.stdout is not None
        first = program.stdout.readline()
        print(f"first line after {time.monotonic() - began:.2f} s")
        assert [first.strip(), *program.stdout.read().splitlines()] == CALLS
    assert program.returncode == 0
