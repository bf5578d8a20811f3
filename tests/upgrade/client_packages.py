"""The Python and TypeScript packages of a release or of today, and programs that use them."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import turnstile.dev

from releases import ROOT, TODAY, Release

PROGRAMS = ROOT / "tests/upgrade/programs"
TYPESCRIPT = ROOT / "clients/typescript"

_TOOLS = TYPESCRIPT / "node_modules/.bin"
_NPM_CI = ("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")


def run(*command: str | Path, cwd: Path, **variables: str) -> str:
    """Runs a command that must succeed, and returns its output. It starts nodes of today."""
    environment = {
        name: value for name, value in os.environ.items() if not name.startswith("TURNSTILE_")
    }
    environment |= {
        "TURNSTILE_BIN": str(TODAY),
        "PATH": f"{_TOOLS}{os.pathsep}{os.environ['PATH']}",
        # The source trees of the releases are shared.
        "PYTHONDONTWRITEBYTECODE": "1",
    }
    done = subprocess.run(
        command, cwd=cwd, env=environment | variables, capture_output=True, text=True, timeout=300
    )
    assert done.returncode == 0, f"{command} failed:\n{done.stdout}\n{done.stderr}"
    return done.stdout


@contextmanager
def running_node(program: Path) -> Iterator[str]:
    """Runs a node of this program during a ``with`` block, which gets its address."""
    with turnstile.dev.node(binary=str(program)) as node:
        yield node.address


def python_package(release: Release | None = None) -> Path:
    """The folder that contains the package ``turnstile`` of a release, or that of today."""
    return (ROOT if release is None else release.source) / "clients/python/src"


def run_python(package: Path, *arguments: str | Path, cwd: Path, **variables: str) -> str:
    """Runs Python with this package in place of the installed one."""
    return run(sys.executable, *arguments, cwd=cwd, PYTHONPATH=str(package), **variables)


def node_modules(project: Path) -> Path:
    """The dependencies of one of today's npm projects. Installs them if they are out of date."""
    installed = project / "node_modules/.package-lock.json"
    locked_at = (project / "package-lock.json").stat().st_mtime
    if not installed.exists() or installed.stat().st_mtime < locked_at:
        run(*_NPM_CI, cwd=project)
    return installed.parent


@cache
def todays_typescript_package() -> Path:
    """Builds today's package, and returns its folder."""
    node_modules(TYPESCRIPT)
    run("npm", "run", "build", cwd=TYPESCRIPT)
    return TYPESCRIPT


def typescript_package(release: Release) -> Path:
    """The folder of a release's package. Only the first call builds it, with today's compiler."""
    package = ROOT / "target/upgrade-clients" / release.commit
    if not (package / "built").exists():
        node_modules(TYPESCRIPT)
        shutil.rmtree(package, ignore_errors=True)
        shutil.copytree(release.source / "clients/typescript", package)
        run(*_NPM_CI, "--omit=dev", cwd=package)
        run("npm", "run", "build", "--ignore-scripts", cwd=package)
        (package / "built").touch()
    return package


def install_typescript(package: Path, project: Path) -> None:
    """Makes ``@turnstile/client`` in the folder ``project`` this package."""
    link = project / "node_modules/@turnstile/client"
    link.parent.mkdir(parents=True)
    link.symlink_to(package)


def compile_typescript(project: Path) -> None:
    """Checks the ``.mts`` files of a project with strict settings, and writes their ``.mjs``."""
    flags = "--strict --exactOptionalPropertyTypes --skipLibCheck --module nodenext --target es2022"
    run("tsc", *flags.split(), *sorted(project.glob("*.mts")), cwd=project)
