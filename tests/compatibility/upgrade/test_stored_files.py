"""The settings files and the histories of all releases are read as they were written."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from nodes import Processes, run
from releases import RELEASES, TODAY, Release, each_release
from stored import Stored, expectations

# The keys that only a stored file has, with today's.
RENAMED = {"max_connections": "max_keys"}

FILES = [(release, name) for release in RELEASES for name in expectations(release)["files"]]


@pytest.mark.parametrize(("release", "name"), FILES, ids=str)
def test_a_stored_file_passes_its_check(release: Release, name: str) -> None:
    file, command = release.stored / name, expectations(release)["files"][name]
    ran = run(TODAY, *(file if word == "FILE" else word for word in command))
    assert ran.returncode == 0, ran.stdout + ran.stderr


@each_release
def test_each_key_of_a_settings_file_takes_effect(release: Release) -> None:
    file = release.stored / "turnstile.toml"
    before_tables = file.read_text().partition("\n[")[0]
    keys = {RENAMED.get(key, key) for key in re.findall(r"^(\w+) = ", before_tables, re.MULTILINE)}
    shown = json.loads(run(TODAY, "config", "show", "--json", "--config", file).stdout)
    assert keys
    assert {key: shown[key]["source"] for key in keys} == dict.fromkeys(keys, "file")


@pytest.mark.parametrize(("key", "setting"), RENAMED.items())
def test_a_renamed_key_keeps_its_value(key: str, setting: str, tmp_path: Path) -> None:
    (tmp_path / "node.toml").write_text(f"memory = true\n{key} = 77\n")
    shown = run(TODAY, "config", "show", "--json", "--config", tmp_path / "node.toml").stdout
    assert json.loads(shown)[setting]["value"] == 77


@pytest.mark.parametrize("release", [it for it, name in FILES if name == "declared.toml"], ids=str)
def test_a_directory_opens_whole_with_the_settings_file_that_it_followed(
    release: Release, processes: Processes, tmp_path: Path
) -> None:
    stored = Stored(release, "single-log.tar.gz", tmp_path)
    stored.flags += ["--config", release.stored / "declared.toml"]
    nodes = stored.start(processes)
    stored.verify(nodes)
    stored.verify(nodes, "changes")
