"""The Python and TypeScript packages of a release or of today, and programs that use them."""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness import ROOT, NodeProcess, environment

from releases import TODAY, Release

PROGRAMS = ROOT / "tests/compatibility/upgrade/programs"

_TYPESCRIPT = ROOT / "clients/typescript"
_MODULES = _TYPESCRIPT / "node_modules"
_BUILDS = ROOT / "target/upgrade-clients"
_NPM_CI = ("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")


def attempt(*command: str | Path, cwd: Path, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs a command to its end. It starts nodes of today."""
    common = {
        "TURNSTILE_BIN": str(TODAY),
        "PATH": f"{_MODULES / '.bin'}{os.pathsep}{os.environ['PATH']}",
        # The source tree of the release is shared.
        "PYTHONDONTWRITEBYTECODE": "1",
    }
    variables = environment() | common | variables
    return subprocess.run(command, cwd=cwd, env=variables, capture_output=True, text=True)


def run(*command: str | Path, cwd: Path, **variables: str) -> str:
    """Runs a command that must succeed within ten minutes, and returns its output."""
    done = attempt("timeout", "10m", *command, cwd=cwd, **variables)
    assert done.returncode == 0, f"{command} failed:\n{done.stdout}\n{done.stderr}"
    return done.stdout


@contextmanager
def running_node(program: Path) -> Iterator[str]:
    """Runs a node of this program during a ``with`` block, which gets its address."""
    with NodeProcess(["--memory", "--cold-start-hold", "0s"], program=program) as node:
        yield node.address


def python_package(release: Release | None = None) -> Path:
    """The folder that contains the package ``turnstile`` of a release, or that of today."""
    return (ROOT if release is None else release.source) / "clients/python/src"


def run_python(package: Path, *arguments: str | Path, cwd: Path, **variables: str) -> str:
    """Runs Python with this package in place of the installed one."""
    return run(sys.executable, *arguments, cwd=cwd, PYTHONPATH=str(package), **variables)


def typescript_package(release: Release | None = None) -> Path:
    """Today's package, which make has built, or a release's without types, which is built once."""
    assert (_TYPESCRIPT / "dist").exists(), "today's client is not built: use `make test`"
    if release is None:
        return _TYPESCRIPT
    package = _BUILDS / release.commit
    _BUILDS.mkdir(parents=True, exist_ok=True)
    with (_BUILDS / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # It has the libraries that a package may use, but does not install.
        if not (_BUILDS / "node_modules").is_symlink():
            (_BUILDS / "node_modules").symlink_to(_MODULES)
        if not (package / "built").exists():
            shutil.rmtree(package, ignore_errors=True)
            shutil.copytree(release.source / "clients/typescript", package)
            run(*_NPM_CI, "--omit=dev", cwd=package)
            _build(package)
    return package


def _build(package: Path) -> None:
    # The release cannot change, so its files are only translated, each by itself.
    settings = json.loads((package / "tsconfig.build.json").read_text())
    settings["compilerOptions"] |= {"noCheck": True, "noResolve": True, "declaration": False}
    (package / "tsconfig.build.json").write_text(json.dumps(settings))
    run("npm", "run", "build", "--ignore-scripts", cwd=package)
    (package / "built").touch()


def typescript_project(package: Path, folder: Path) -> Path:
    """A new project in ``folder`` with this package, and the libraries of today's tests."""
    (folder / "node_modules").symlink_to(_MODULES)
    link = folder / "project/node_modules/@turnstile/client"
    link.parent.mkdir(parents=True)
    link.symlink_to(package)
    (folder / "project/package.json").write_text('{ "type": "module" }')
    return folder / "project"


def compile_typescript(project: Path, *more: str | Path) -> None:
    """Checks the ``.mts`` files of a project with strict settings, and writes their ``.mjs``."""
    flags = "--strict --exactOptionalPropertyTypes --skipLibCheck --module nodenext --target es2022"
    run("tsc", *flags.split(), *more, *sorted(project.glob("*.mts")), cwd=project)
