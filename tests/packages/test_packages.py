"""The packages of a release, installed where there is no Rust, npm registry or package index.

Only with TURNSTILE_TEST_LONG=1 they contain the program itself, and not a launcher of it.
"""

from __future__ import annotations

import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
from harness import BINARY, IS_LONG, ROOT

from first_programs import check_program, first_program


@pytest.fixture(scope="session")
def packages(tmp_path_factory: pytest.TempPathFactory, launcher: Path) -> Path:
    folder = tmp_path_factory.mktemp("packages")
    # Like the binary of a release. The symbols of a test build would take a minute to compress.
    subprocess.run(
        ["strip", "-o", folder / "turnstile", BINARY if IS_LONG else launcher], check=True
    )
    build = [ROOT / "deploy/packages/build.sh", folder / "turnstile", folder / "target"]
    subprocess.run(build, check=True)
    return folder / "target"


def test_the_first_program_in_python(
    packages: Path, tmp_path: Path, environment: dict[str, str]
) -> None:
    (wheel,) = packages.glob("*.whl")
    python = Path(sys.base_prefix, "bin/python3")
    subprocess.run([python, "-m", "venv", tmp_path / "venv"], env=environment, check=True)
    install = [tmp_path / "venv/bin/pip", "install", "-q", "--disable-pip-version-check", wheel]
    subprocess.run(install, env=environment, check=True)
    (tmp_path / "first.py").write_text(first_program("python"))
    check_program([tmp_path / "venv/bin/python", "first.py"], tmp_path, environment)


def test_the_first_program_in_javascript(
    packages: Path, tmp_path: Path, environment: dict[str, str]
) -> None:
    project = tmp_path / "project"
    project.mkdir()
    (project / "package.json").write_text('{ "private": true }')
    install = ["npm", "install", "--silent", "--no-audit", "--no-fund", *packages.glob("*.tgz")]
    subprocess.run(install, cwd=project, env=environment, check=True)
    (project / "first.mjs").write_text(first_program("js"))
    check_program(["node", "first.mjs"], project, environment)


def test_the_archive_has_the_program_its_manual_and_completions(
    packages: Path, tmp_path: Path, environment: dict[str, str]
) -> None:
    (archive,) = packages.glob("*.tar.gz")
    with tarfile.open(archive) as files:
        files.extractall(tmp_path, filter="data")
    (root,) = tmp_path.glob("turnstile-*")
    for file in (
        "lib/systemd/system/turnstile.service",
        "share/bash-completion/completions/turnstile",
        "share/doc/turnstile/copyright",
        "share/man/man1/turnstile-node.1",
    ):
        assert (root / file).stat().st_size > 0, file
    command = [root / "bin/turnstile", "try", "--node", "local", "--limit", "1/1h"]
    command += ["--platform", "test", "--connection", "archive"]
    codes = [subprocess.run(command, env=environment, check=False).returncode for _ in range(2)]
    assert codes == [0, 1]


def test_each_package_has_a_checksum(packages: Path) -> None:
    named = {line.split()[1] for line in (packages / "SHA256SUMS").read_text().splitlines()}
    assert named == {path.name for path in packages.iterdir()} - {"SHA256SUMS"}
    subprocess.run(["sha256sum", "--quiet", "-c", "SHA256SUMS"], cwd=packages, check=True)
