"""Adds the ``turnstile`` program to the wheel.

``TURNSTILE_WHEEL_BINARY`` names a program that is already built, or is ``none`` for a wheel with
only the client. Without that variable, cargo compiles the program if the wheel is built inside the
repository, as it is for ``pip install git+…``. An editable install never contains the program.
"""

from __future__ import annotations

import os
import platform
import re
import shutil
import subprocess
import sysconfig
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class BinaryHook(BuildHookInterface[Any]):
    """Installs the program beside the interpreter, and marks the wheel for this platform."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Called by hatchling before it builds a wheel."""
        binary = os.environ.get("TURNSTILE_WHEEL_BINARY")
        if binary == "none" or version == "editable":
            return
        if binary:
            tag = f"manylinux_2_{_oldest_glibc(binary)}_{platform.machine()}"
        else:
            binary, tag = self._compile(), re.sub(r"[-.]", "_", sysconfig.get_platform())
        if binary is not None:
            build_data["shared_scripts"][binary] = "turnstile"
            build_data["pure_python"] = False
            build_data["tag"] = f"py3-none-{tag}"

    def _compile(self) -> str | None:
        """Returns the path of the compiled program, or warns and returns ``None``.

        A failure does not fail the installation, because a client of remote nodes needs no program.
        """
        repository = Path(self.root).parent.parent
        if not (repository / "src/cli").is_dir():
            problem = "its source code is not part of this package"
        elif shutil.which("cargo") is None:
            problem = "cargo is not on the PATH"
        else:
            # An attribute, so that the folder lasts until the wheel is written.
            self._prefix = TemporaryDirectory()
            command = ["cargo", "install", "--path", str(repository), "--root", self._prefix.name]
            command += ["--locked", "--features", "cli,kubernetes", "--profile", "dist"]
            if subprocess.run(command, check=False).returncode == 0:
                return f"{self._prefix.name}/bin/turnstile"
            problem = "cargo could not compile it"
        self.app.display_warning(
            f"This package gets the client without the turnstile program, because {problem}. "
            "Local and embedded nodes need the program: see docs/installing.md."
        )
        return None


def _oldest_glibc(binary: str) -> int:
    """The minor version of the oldest glibc 2 that has all symbols of the program."""
    versions = re.findall(rb"GLIBC_2\.(\d+)", Path(binary).read_bytes())
    return max(map(int, versions))
