"""The tests that each release had for its clients pass with today's clients and today's node.

They run unchanged, and with the clients' default options. A release lists its exceptions in
``client_tests_left_out.txt``, one in each line: ``LANGUAGE FILE  # REASON`` or
``LANGUAGE FILE::TEST  # REASON``, where ``*`` stands for any text. The exceptions do not run,
because some would hang. Many of the other tests bound real time, so each has three attempts, and
the short form runs only files in which a stall rarely matters.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
from collections.abc import Callable, Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from harness import ROOT

from client_packages import (
    PROGRAMS,
    attempt,
    python_package,
    typescript_package,
    typescript_project,
)
from releases import ATTEMPTS, FORMER, RELEASES, Release, each_release

Failures = dict[str, str]
"""The output of each test that has failed, by ``FILE::TEST``."""

# Files of the newest release that use a fake with its own clock, or only check values.
SHORT_PYTHON = (
    "test_connection.py",
    "test_deprecated.py",
    "test_durations.py",
    "test_errors.py",
    "test_limit_kinds.py",
    "test_numbers.py",
    "test_schedules.py",
    "test_testing.py",
    "test_testing_budgets.py",
    "test_testing_holds.py",
    "test_wrap.py",
)
SHORT_TYPESCRIPT = (
    "test/deprecated.test.ts",
    "test/fake.test.ts",
    "test/fake_budgets.test.ts",
    "test/fake_headroom_tickets.test.ts",
    "test/fake_holds.test.ts",
    "test/limit_kinds.test.ts",
)

# The private modules that the tests of releases import from the top of `src`, with today's folders.
MOVED_TYPESCRIPT = {
    "clock": "base",
    "context": "base",
    "duration": "base",
    "faults": "wire",
    "job": "jobs",
    "log": "base",
    "request": "arguments",
    "scoping": "arguments",
    "shared_turnstile": "calls",
    "timeouts": "base",
}


def forms(short: tuple[str, ...]) -> pytest.MarkDecorator:
    """Runs a test with these files of the newest release, and in the long form with all."""
    long = [pytest.param(it, (), marks=pytest.mark.long, id=f"{it}-all") for it in RELEASES]
    cases = [pytest.param(FORMER, short, id=f"{FORMER}-short"), *long]
    return pytest.mark.parametrize(("release", "selection"), cases)


def left_out(release: Release) -> list[str]:
    # Brackets are a part of the names of tests.
    lines = release.listed("client_tests_left_out.txt")
    return [line.partition("  #")[0].replace("[", "[[]") for line in lines]


def is_left_out(release: Release, language: str, name: str) -> bool:
    names = (f"{language} {name}", f"{language} {name.partition('::')[0]}")
    return any(fnmatchcase(one, pattern) for pattern in left_out(release) for one in names)


def without_left_out(release: Release, file: str, code: str) -> str:
    """Disables the exceptions in a compiled file. Node's flag would skip a name in all files."""
    prefix = f"typescript {file}::"
    lines = [line.partition("  #")[0] for line in release.listed("client_tests_left_out.txt")]
    patterns = [line.removeprefix(prefix) for line in lines if line.startswith(prefix)]
    if not patterns or code.startswith("const LEFT_OUT"):
        return code
    names = "|".join(".*".join(map(re.escape, pattern.split("*"))) for pattern in patterns)
    # A name may be a template, so only the running test knows it.
    call = r"(?<![.\w])(it|test|\w+\.test)\((\"[^\"]*\"|`[^`]*`)"
    filtered = re.sub(call, r"(LEFT_OUT.test(\2) ? () => {} : (...all) => \1(...all))(\2", code)
    return f"const LEFT_OUT = new RegExp({json.dumps(f'^({names})$')});{filtered}"


def assert_pass(
    release: Release, language: str, files: Iterable[str], run: Callable[[list[str]], Failures]
) -> None:
    """Runs the files, and then again the tests that have failed in every attempt so far."""
    pending = [file for file in files if not is_left_out(release, language, file)]
    assert pending
    for number in range(ATTEMPTS):
        failures = run(pending)
        pending = [
            name
            for name in failures
            if not is_left_out(release, language, name) and (number == 0 or name in pending)
        ]
        if not pending:
            return
    pytest.fail("\n\n".join(f"{language} {name}\n{failures[name]}" for name in pending), False)


@each_release
def test_each_exception_has_one_of_four_reasons(release: Release) -> None:
    for line in release.listed("client_tests_left_out.txt"):
        assert re.search(r"  # (private|text|corrected|runtime): \w", line), line


@pytest.fixture
def variables() -> Iterator[dict[str, str]]:
    """Keeps the tests away from the local node of the user."""
    # Below `tmp_path`, the paths of Unix sockets would be too long.
    with TemporaryDirectory(ignore_cleanup_errors=True) as home:
        yield dict.fromkeys(("HOME", "XDG_RUNTIME_DIR", "TMPDIR"), home)


@forms(SHORT_PYTHON)
def test_the_python_tests_of_a_release_pass(
    release: Release, selection: tuple[str, ...], variables: dict[str, str], tmp_path: Path
) -> None:
    package = tmp_path / "src"
    shutil.copytree(python_package(), package, ignore=shutil.ignore_patterns("__pycache__"))
    tests = release.source / "clients/python/tests"
    flags = ["-q", "-rfE", "--tb=short", "-pno:cacheprovider", "--continue-on-collection-errors"]
    # The releases turn warnings into errors, but a deprecated name still works.
    flags.append("-Wignore::DeprecationWarning")
    # pytest cuts the lines of its summary to the width of the terminal.
    variables |= {"PYTHONPATH": str(package), "COLUMNS": "1000"}
    shutil.copy(PROGRAMS / "leave_out.py", package)
    flags.append("-pleave_out")
    variables["LEFT_OUT"] = "\n".join(left_out(release))

    def run(names: list[str]) -> Failures:
        ran = attempt(sys.executable, "-m", "pytest", *flags, *names, cwd=tests, **variables)
        print(ran.stdout, ran.stderr)
        summary = r"^(?:FAILED|ERROR) ((?:same_result/)?test_.*?)(?: - (.*))?$"
        failed = dict(re.findall(summary, ran.stdout, re.M))
        assert bool(failed) == bool(ran.returncode)
        return failed

    files = selection or sorted(str(file.relative_to(tests)) for file in tests.rglob("test_*.py"))
    assert_pass(release, "python", files, run)


def link_modules(package: Path, folder: Path) -> None:
    """Fills a new folder with today's modules, at the paths by which releases import them."""
    folder.mkdir()
    for entry in (package / "dist").iterdir():
        (folder / entry.name).symlink_to(entry)
    for name, parent in MOVED_TYPESCRIPT.items():
        (folder / f"{name}.js").symlink_to(package / "dist" / parent / f"{name}.js")
        # Unlike Node, tsc would resolve the imports of a linked file from the link's folder.
        (folder / f"{name}.d.ts").write_text(f'export * from "./{parent}/{name}.js";\n')


def compile_with_todays_package(release: Release, folder: Path) -> Path:
    """Checks the types of a release's tests and examples, and returns the project with them."""
    package, client = typescript_package(), release.source / "clients/typescript"
    # Some tests read files of their repository, such as the cases of refusals.
    for name in ("docs", "examples", "proto", "src", "tests"):
        (folder / name).symlink_to(release.source / name)
    (folder / "clients").mkdir()
    project = typescript_project(package, folder / "clients")
    shutil.copy(client / "tsconfig.json", project)
    parts = {"test": client / "test", "examples": client / "examples"}
    parts["service"] = release.source / "examples/connectors-worker/src"
    for name, source in parts.items():
        if source.exists():
            shutil.copytree(source, project / name, ignore=shutil.ignore_patterns("*.json"))
    if (project / "examples").exists():
        (project / "examples/build").symlink_to(project / "build/examples")
    # The tests import the package by the path of its source.
    (project / "build").mkdir()
    link_modules(package, project / "src")
    (project / "build/src").symlink_to(project / "src")
    settings = json.dumps({"extends": "./tsconfig.json", "include": list(parts)})
    (project / "all.json").write_text(settings)
    ran = attempt("tsc", "-p", "all.json", "--declaration", "false", cwd=project)
    errors = re.findall(r"^(\S+)\(\d+,\d+\): (error .*)", ran.stdout, re.MULTILINE)
    assert bool(errors) == bool(ran.returncode), ran.stdout + ran.stderr
    unlisted = [it for it in errors if not is_left_out(release, "typescript", f"{it[0]}::types")]
    if unlisted:
        pytest.fail("\n".join(map(": ".join, unlisted)), False)
    return project


@forms(SHORT_TYPESCRIPT)
def test_the_typescript_tests_and_examples_of_a_release_compile_and_pass(
    release: Release, selection: tuple[str, ...], variables: dict[str, str], tmp_path: Path
) -> None:
    project = compile_with_todays_package(release, tmp_path)

    bundler = project / "build/test/support/temporal_bundle.js"
    if bundler.exists() and selection != SHORT_TYPESCRIPT:
        assert attempt("node", bundler, cwd=project).returncode == 0

    # The tests move the client's time by mocks of the global clocks. From 0.4.0 on, they import
    # the module that allows this themselves.
    clock = project / "build/test/support/mockable_clock.js"
    preloads: tuple[str, ...] = ()
    if not clock.exists():
        source = (ROOT / "clients/typescript/test/support/mockable_clock.ts").read_text()
        clock.write_text(source.replace(" as const", ""))
        preloads = (f"--import={clock}",)

    def failures_of(file: str) -> Failures:
        built = (project / "build" / file).with_suffix(".js")
        built.write_text(without_left_out(release, file, built.read_text()))
        node = ("node", "--disable-warning=TurnstileWarning", "--test-reporter=tap")
        # A test that fails may leave a worker running.
        node += (*preloads, "--test-force-exit")
        ran = attempt("timeout", "--kill-after=10", "10m", *node, built, cwd=project, **variables)
        print(ran.stdout, ran.stderr)
        found = re.findall(r"^ *not ok \d+ - ([^\n]*)\n(.*?)^ *\.\.\.$", ran.stdout, re.M | re.S)
        # A test whose subtest has failed is reported, too.
        failed = {f"{file}::{name}": text for name, text in found if "subtestsFailed" not in text}
        return failed or ({file: ran.stderr} if ran.returncode else {})

    def run(names: list[str]) -> Failures:
        files = sorted({name.partition("::")[0] for name in names})
        return {name: text for file in files for name, text in failures_of(file).items()}

    tests = [*project.glob("test/**/*.test.ts"), *project.glob("examples/test/*.test.ts")]
    files = selection or sorted(os.path.relpath(file, project) for file in tests)
    assert_pass(release, "typescript", files, run)
