"""The packages of a release, installed where there is no Rust, npm registry or package index.

Only with TURNSTILE_TEST_LONG=1 they contain the program itself, and not a launcher of it.
"""

from __future__ import annotations

import hashlib
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from first_programs import check_program, first_program
from projects import run
from tutorial import check_tutorial


def test_the_first_program_and_the_tutorial_in_python(
    packages: Path, tmp_path: Path, environment: dict[str, str]
) -> None:
    (wheel,) = packages.glob("*.whl")
    python = Path(sys.base_prefix, "bin/python3")
    subprocess.run([python, "-m", "venv", tmp_path / "venv"], env=environment, check=True)
    install = [tmp_path / "venv/bin/pip", "install", "-q", "--disable-pip-version-check", wheel]
    subprocess.run(install, env=environment, check=True)
    (tmp_path / "first.py").write_text(first_program("python"))
    check_program([tmp_path / "venv/bin/python", "first.py"], tmp_path, environment)
    check_tutorial("python", tmp_path, environment, tmp_path / "venv/bin/python")


def test_the_first_program_and_the_tutorial_in_javascript(
    packages: Path, tmp_path: Path, environment: dict[str, str]
) -> None:
    project = tmp_path / "project"
    project.mkdir()
    (project / "package.json").write_text('{ "private": true }')
    install = ["npm", "install", "--silent", "--no-audit", "--no-fund", *packages.glob("*.tgz")]
    subprocess.run(install, cwd=project, env=environment, check=True)
    (project / "first.mjs").write_text(first_program("js"))
    check_program(["node", "first.mjs"], project, environment)
    check_tutorial("js", project, environment)


def test_the_archive_has_the_program_its_manual_and_completions(
    packages: Path, tmp_path: Path, environment: dict[str, str]
) -> None:
    (archive,) = packages.glob("*.tar.gz")
    with tarfile.open(archive) as files:
        files.extractall(tmp_path, filter="data")
    (root,) = tmp_path.glob("turnstile-*")
    for file in (
        *(["lib/systemd/system/turnstile.service"] if sys.platform == "linux" else []),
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
    sums = [
        f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}"
        for path in packages.iterdir()
        if path.name != "SHA256SUMS"
    ]
    assert sorted((packages / "SHA256SUMS").read_text().splitlines()) == sorted(sums)


if sys.platform == "linux":

    @pytest.mark.long
    def test_the_program_has_no_symbols(release_program: Path, tmp_path: Path) -> None:
        assert ".symtab" not in run(["readelf", "--sections", release_program], tmp_path)

    @pytest.mark.long
    def test_the_packages_of_the_static_program_ask_for_no_c_library(packages: Path) -> None:
        (wheel,), (debian,) = packages.glob("*.whl"), packages.glob("*.deb")
        assert "-manylinux_2_17_" in wheel.name
        assert ".musllinux_1_1_" in wheel.name
        assert "Depends" not in run(["dpkg-deb", "--field", debian], packages)
