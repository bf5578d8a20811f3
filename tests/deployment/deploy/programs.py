"""Runs the programs that the tests need, and skips a test whose program is missing."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from harness import ROOT

MAKEFILES = ["Makefile", ".config/tools.mk"]
VERSION = re.findall(r'^version = "(.*)"', (ROOT / "Cargo.toml").read_text(), re.MULTILINE)[0]
PATIENCE_SECONDS = 120


class ProgramError(Exception):
    """A program has failed. The message has its output."""


def find(program: str | Path) -> str:
    found = shutil.which(program)
    if found is None:
        pytest.skip(f"{program} is not installed")
    return found


def run(
    program: str | Path,
    *arguments: str | Path,
    text: str = "",
    cwd: Path = ROOT,
    variables: dict[str, str] | None = None,
) -> str:
    """Returns a program's output for the input `text`.

    The program gets neither the user's settings nor the user's Kubernetes cluster.
    """
    ended = subprocess.run(
        [find(program), *arguments],
        cwd=cwd,
        env={"PATH": os.environ["PATH"], "KUBECONFIG": os.devnull, **(variables or {})},
        input=text,
        capture_output=True,
        text=True,
        timeout=PATIENCE_SECONDS,
        check=False,
    )
    if ended.returncode != 0:
        raise ProgramError(f"{program} has failed:\n{ended.stdout}{ended.stderr}")
    return ended.stdout
