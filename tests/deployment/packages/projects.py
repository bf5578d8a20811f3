"""Runs commands in the projects of users, and installs the tools that users have."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

import harness

PROGRAMS = Path(__file__).with_name("programs")
PNPM = "pnpm@12"
NPM_INSTALL = ["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"]


def run(
    command: Sequence[str | Path], folder: Path, variables: Mapping[str, str] | None = None
) -> str:
    """Runs a command that must succeed, and returns its standard output."""
    variables = harness.environment() if variables is None else variables
    done = subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True)
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
    return done.stdout


def install_tool(package: str, folder: Path) -> Path:
    """Installs a package of npm into a new folder, and returns the folder of its commands."""
    folder.mkdir()
    # The install script of pnpm puts its binary in place.
    run([*NPM_INSTALL, "--ignore-scripts=false", "--prefix", folder, package], folder)
    return folder / "node_modules/.bin"


def as_system(name: str) -> dict[str, str]:
    """The variables with which Node.js reports another system, such as ``darwin-arm64``."""
    return {"NODE_OPTIONS": f'--require "{PROGRAMS / "other_system.cjs"}"', "OTHER_SYSTEM": name}
