"""Checkpoints and exports carry the state to today's release, and back in a rollback."""

from __future__ import annotations

import gzip
import json
import shutil
from pathlib import Path
from typing import Any

import pytest

from fleet import DAILY
from nodes import Node, Processes, newest_level, run, version_of
from releases import PREVIOUS, RELEASES, TODAY, Release
from stored import as_if_saved_now, avoid_end_of_period, expectations, verify

# A node refuses a try that it could not decide within a second.
pytestmark = pytest.mark.fixed_deadlines

each_checkpoint = pytest.mark.parametrize(
    ("release", "name"),
    [(it, name) for it in RELEASES for name in expectations(it).get("checkpoints", {})],
    ids=str,
)

# Only a checkpoint's snapshot records that a command has removed an entry of the settings file.
REMOVALS = {"declared: a deleted limit stays deleted", "declared: a resumed pause stays resumed"}


def start(processes: Processes, program: Path, *flags: object) -> Node:
    """A new node. It has no cold-start wait, which would hide lost charges."""
    common = ["--memory", "--cold-start-hold", "0s", *expectations(PREVIOUS)["flags"]]
    return processes.node(program, *common, *flags).ready()


def restore(processes: Processes, program: Path, release: Release, file: Path) -> Node:
    settings = release.stored / "declared.toml"
    return start(processes, program, "--checkpoint", file, "--config", settings)


def import_into(node: Node, program: Path, file: Path) -> None:
    imported = run(program, "import", file, "--node", node.address)
    assert imported.returncode == 0, imported.stderr


def never_expires(check: Any) -> bool:
    is_setting = check["path"].startswith(("/v1/limits", "/v1/upstreams", "/v1/resources"))
    return is_setting or check.get("shows") == {"isPaused": True, "pausedForSeconds": None}


def grants(node: Node) -> int:
    """Uses up a limit of two calls a day."""
    request = {"platform": "rollback", "connection": "daily", "rateLimits": DAILY}
    return [node.request("POST", "/v1/try", request)[0] for _ in range(3)].count(200)


@each_checkpoint
@pytest.mark.parametrize("way", ["imported", "restored"])
def test_a_checkpoint_opens_whole(
    release: Release, name: str, way: str, processes: Processes, tmp_path: Path
) -> None:
    avoid_end_of_period()
    checks = expectations(release)["checkpoints"][name]
    if way == "imported":
        node = start(processes, TODAY)
        import_into(node, TODAY, release.stored / name)
    else:
        node = restore(processes, TODAY, release, as_if_saved_now(release.stored / name, tmp_path))
        # A checkpoint with a snapshot also restores permits, holds and tickets.
        checks = expectations(release).get("restores", {}).get(name, checks)
    for check in checks:
        verify(node, check)


@each_checkpoint
def test_an_old_checkpoint_keeps_what_operators_have_set(
    release: Release, name: str, processes: Processes, tmp_path: Path
) -> None:
    node = restore(processes, TODAY, release, Path(shutil.copy(release.stored / name, tmp_path)))
    checks = list(filter(never_expires, expectations(release)["checkpoints"][name]))
    assert checks
    for check in checks:
        verify(node, check)


@pytest.mark.parametrize("way", ["checkpoint", "export"])
@pytest.mark.released_binary
def test_a_rollback_keeps_everything_and_grants_no_quota_again(
    way: str, processes: Processes, tmp_path: Path
) -> None:
    avoid_end_of_period()
    # Today's node gets every kind of entry that the release knows, and writes each one anew.
    name = "cluster.checkpoint.gz"
    checkpoint = as_if_saved_now(PREVIOUS.stored / name, tmp_path)
    today = restore(processes, TODAY, PREVIOUS, checkpoint)
    assert grants(today) == 2
    if way == "checkpoint":
        today.stop()
        written = gzip.decompress(checkpoint.read_bytes()).decode()
        previous = restore(processes, PREVIOUS.program, PREVIOUS, checkpoint)
    else:
        written = run(TODAY, "export", "--with-secrets", "--node", today.address).stdout
        (tmp_path / "export.jsonl").write_text(written)
        previous = start(processes, PREVIOUS.program)
        import_into(previous, PREVIOUS.program, tmp_path / "export.jsonl")

    assert grants(previous) == 0, previous.output
    checks = expectations(PREVIOUS)["checkpoints"][name]
    if way == "checkpoint" and newest_level(PREVIOUS.program) < newest_level(TODAY):
        # The release cannot read today's snapshot, and uses only the export.
        checks = [check for check in checks if check["what"] not in REMOVALS]
    for check in checks:
        verify(previous, check)
    if way == "checkpoint":
        previous.stop()
        assert gzip.decompress(checkpoint.read_bytes()).decode() != written, "it saves again"
    assert json.loads(written.splitlines()[0])["turnstileExport"]["writtenBy"] == version_of(TODAY)
