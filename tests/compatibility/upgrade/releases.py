"""The releases that today's program must stay compatible with."""

from __future__ import annotations

import subprocess
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

import pytest
from harness import BINARY, ROOT

# The program under test.
TODAY = Path(BINARY)

# How often a released program may run until it passes: a stall can pass one of its deadlines.
ATTEMPTS = 3


@dataclass(frozen=True)
class Release:
    """A released commit."""

    commit: str

    def __str__(self) -> str:
        return self.commit

    @property
    def stored(self) -> Path:
        """The folder with the files that this release wrote."""
        return ROOT / "tests/compatibility/releases" / self.commit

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
        command = [str(ROOT / "tests/compatibility/upgrade/release.sh"), what, self.commit]
        return Path(subprocess.check_output(command, text=True).strip())


# The releases whose stored data must open, oldest first.
RELEASES = tuple(map(Release, ("ed96f4a", "758cafa", "1dad690", "6b3807a", "82377ef", "af25bc0")))

# The only release whose source and program the tests use. .ci/stages.mk reads this line.
PREVIOUS = Release("af25bc0")

# Its directories are migrated.
FORMAT_3 = RELEASES[0]

# Its directories open without a migration, and have the lowest level.
LEVEL_1 = RELEASES[1]

each_release = pytest.mark.parametrize("release", RELEASES, ids=str)
