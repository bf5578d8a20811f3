"""Adds the ``turnstile`` program to the wheel.

``TURNSTILE_WHEEL_BINARY`` names a program that is already built, or is ``none`` for a wheel with
only the client. Without that variable, cargo compiles the program if the wheel is built inside the
repository, as it is for ``pip install git+…``. An editable install never contains the program.
"""

from __future__ import annotations

import os
import re
import shutil
import struct
import subprocess
import sys
import sysconfig
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

_ELF_MACHINES = {62: "x86_64", 183: "aarch64"}
_ELF_INTERPRETER = 3
_MACH_O_MACHINES = {0x0100_0007: "x86_64", 0x0100_000C: "arm64"}
_MACH_O_VERSION_OFFSETS = {0x24: 8, 0x32: 12}
"""Where LC_VERSION_MIN_MACOSX and LC_BUILD_VERSION have the oldest macOS that runs a program."""


class BinaryHook(BuildHookInterface[Any]):
    """Installs the program beside the interpreter, and marks the wheel for this platform."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Called by hatchling before it builds a wheel."""
        binary = os.environ.get("TURNSTILE_WHEEL_BINARY")
        if binary == "none" or version == "editable":
            return
        binary = binary or self._compile()
        if binary is not None:
            build_data["shared_scripts"][binary] = "turnstile"
            build_data["pure_python"] = False
            build_data["tag"] = f"py3-none-{platform_tag(Path(binary).read_bytes())}"

    def _compile(self) -> str | None:
        """Returns the path of the compiled program, or warns and returns ``None``.

        A failure does not fail the installation, because a client of remote nodes needs no program.
        """
        repository = Path(self.root).parent.parent
        if not (repository / "src/cli").is_dir():
            problem = "its source code is not part of this package"
        elif sys.platform == "win32":
            problem = "it does not run on Windows"
        elif shutil.which("cargo") is None:
            problem = "cargo is not on the PATH"
        else:
            subprocess.run([repository / "deploy/packages/announce.sh", "install"], check=False)
            # An attribute, so that the folder lasts until the wheel is written.
            self._prefix = TemporaryDirectory()
            command = ["cargo", "install", "--path", str(repository), "--root", self._prefix.name]
            command += ["--locked", "--features", "cli,kubernetes,standalone"]
            if subprocess.run(command, check=False).returncode == 0:
                return f"{self._prefix.name}/bin/turnstile"
            problem = "cargo could not compile it"
        self.app.display_warning(
            f"This package gets the client without the turnstile program, because {problem}. "
            "Local and embedded nodes need the program: see docs/installing.md."
        )
        return None


def platform_tag(program: bytes) -> str:
    """The tag of the systems that run a program. That of this system, if its format is unknown."""
    tag = None
    if program.startswith(b"\x7fELF\x02\x01"):
        tag = _linux_tag(program)
    elif program.startswith(b"\xcf\xfa\xed\xfe"):
        tag = _macos_tag(program)
    return tag or re.sub(r"[-.]", "_", sysconfig.get_platform())


def _linux_tag(program: bytes) -> str | None:
    number, table, size, count = struct.unpack_from("<18xH12xQ14xHH", program)
    if (machine := _ELF_MACHINES.get(number)) is None:
        return None
    kinds = [struct.unpack_from("<I", program, table + size * index)[0] for index in range(count)]
    if _ELF_INTERPRETER not in kinds:
        # A static program needs no C library. These are the oldest tags of both machines.
        return f"manylinux_2_17_{machine}.musllinux_1_1_{machine}"
    versions = [int(minor) for minor in re.findall(rb"GLIBC_2\.(\d+)", program)]
    return f"manylinux_2_{max(versions)}_{machine}" if versions else None


def _macos_tag(program: bytes) -> str | None:
    number, count = struct.unpack_from("<4xI8xI", program)
    position = 32
    for _ in range(count):
        command, size = struct.unpack_from("<II", program, position)
        if command in _MACH_O_VERSION_OFFSETS and number in _MACH_O_MACHINES:
            at = position + _MACH_O_VERSION_OFFSETS[command]
            minor, major = struct.unpack_from("<xBH", program, at)
            # From macOS 11 on, pip knows only major versions.
            return f"macosx_{major}_{minor if major < 11 else 0}_{_MACH_O_MACHINES[number]}"
        position += size
    return None
