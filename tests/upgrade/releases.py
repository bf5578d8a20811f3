"""The releases that today's program must stay compatible with."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]

# The program under test.
TODAY = Path(os.environ.get("TURNSTILE_BIN", ROOT / "target/debug/turnstile"))


@dataclass(frozen=True)
class Release:
    """A released commit."""

    commit: str

    def __str__(self) -> str:
        return self.commit

    @property
    def stored(self) -> Path:
        """The folder with the files that this release wrote."""
        return ROOT / "tests/releases" / self.commit

    @cached_property
    def source(self) -> Path:
        """The release's source tree. Tests share it, so they copy what they need to change."""
        return self._take("source")

    @cached_property
    def program(self) -> Path:
        """The release's `turnstile` program, which is compiled on first use."""
        return self._take("program")

    def _take(self, what: str) -> Path:
        known = ["git", "-C", str(ROOT), "cat-file", "-e", f"{self.commit}^{{commit}}"]
        if subprocess.run(known, check=False, capture_output=True).returncode:
            reason = f"nothing was tested: {self} is not in the history; `git fetch --unshallow`"
            pytest.skip(reason, allow_module_level=True)
        command = [str(ROOT / "tests/upgrade/release.sh"), what, self.commit]
        return Path(subprocess.check_output(command, text=True).strip())


# Oldest first.
RELEASES = (Release("ed96f4a"), Release("758cafa"))

# The release whose nodes form one cluster with today's. Only its program is compiled in CI.
FORMER = RELEASES[-1]
