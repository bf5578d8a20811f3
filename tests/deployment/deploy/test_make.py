"""The targets that show things: `make help`, `make logs` and `make top`."""

from __future__ import annotations

import os
import re
import signal
import subprocess
from pathlib import Path

import pytest
from harness import BINARY, ROOT, NodeProcess, wait_until

from programs import MAKEFILES, ProgramError, run


def make(cluster: Path, *words: str) -> list[str]:
    variables = [f"CLUSTER_DIRECTORY={cluster}", f"CLUSTER_PROGRAM={BINARY}"]
    return ["make", "--no-print-directory", *variables, *words]


def log(cluster: Path, node: int, text: str) -> None:
    (cluster / str(node)).mkdir(exist_ok=True)
    with (cluster / str(node) / "log").open("a") as file:
        file.write(text)


def test_help_lists_only_the_main_targets() -> None:
    listed = re.findall(r"^  make (\S+)", run("make", "help"), re.MULTILINE)
    assert {"demo", "test", "help-all"} <= set(listed)
    assert len(listed) <= 16


def test_help_all_lists_each_target_in_a_group_and_the_cluster_first() -> None:
    *groups, rule = run("make", "help-all").split("\n\n")
    assert rule.startswith("test-X is the short test")
    assert all(re.match(r"\w.*\n  make ", group) for group in groups)
    listed = [re.findall(r"^  make (\S+)", group, re.MULTILINE) for group in groups]
    assert listed[0][:4] == ["cluster", "status", "top", "logs"]
    text = "".join((ROOT / name).read_text() for name in MAKEFILES)
    described = re.findall(r"^([\w-]+):.*## ", text, re.MULTILINE)
    assert [target for group in listed for target in group] == described


def test_a_tier_prints_its_budget_and_keeps_its_status() -> None:
    budget = str(ROOT / ".config/make/budget.sh")
    printed = run(budget, "tier", "90", "true")
    assert re.fullmatch(r"tier has a budget of 90 .*\ntier passed in .* within .*\n", printed)
    failed = subprocess.run([budget, "tier", "90", "sh", "-c", "exit 3"], stdout=subprocess.PIPE)
    assert failed.returncode == 3
    assert b"tier FAILED" in failed.stdout


def described_targets() -> set[str]:
    return set(re.findall(r"^  make (\S+)", run("make", "help-all"), re.MULTILINE))


def targets_of_test_long() -> list[str]:
    printed = run("make", "--dry-run", "run-long-tests", "MAKE=true")
    return re.findall(r"^=== make (\S+)", printed, re.MULTILINE)


def test_the_tests_in_contributing_are_targets() -> None:
    page = (ROOT / "docs/internals/contributing.md").read_text()
    rows = page.partition("| folder | targets |\n")[2].partition("\n\n")[0].splitlines()
    targets = {target for row in rows for target in re.findall(r"`(.*?)`", row.split("|")[2])}
    assert "test-sim-long" in targets
    assert targets <= described_targets()


def test_each_long_test_is_a_part_of_test_long() -> None:
    long = {target for target in described_targets() if re.fullmatch("test-.+-long", target)}
    assert long == {target for target in targets_of_test_long() if target.endswith("-long")}


def test_logs_are_merged_by_time(tmp_path: Path) -> None:
    log(tmp_path, 1, "2030-01-01T00:00:01Z a\npanicked\n2030-01-01T00:00:03Z c\n")
    log(tmp_path, 2, "2030-01-01T00:00:02Z b\n")
    assert run(*make(tmp_path, "logs", "FOLLOW=no")).splitlines() == [
        "node 1 | 2030-01-01T00:00:01Z a",
        "node 1 | panicked",
        "node 2 | 2030-01-01T00:00:02Z b",
        "node 1 | 2030-01-01T00:00:03Z c",
    ]
    assert run(*make(tmp_path, "logs", "FOLLOW=no", "NODE=2")).count("\n") == 1
    with pytest.raises(ProgramError, match="no log of node 3: NODE is one of 1 2"):
        run(*make(tmp_path, "logs", "NODE=3"))


def test_logs_without_a_cluster_name_the_remedy(tmp_path: Path) -> None:
    with pytest.raises(ProgramError, match="make cluster starts a cluster"):
        run(*make(tmp_path / "missing", "logs"))


def test_logs_are_followed(tmp_path: Path) -> None:
    log(tmp_path, 1, "old\n")
    shown = tmp_path / "shown"
    with shown.open("w") as file:
        process = subprocess.Popen(
            make(tmp_path, "logs"), cwd=ROOT, stdout=file, start_new_session=True
        )
    try:
        wait_until(lambda: "old" in shown.read_text(), what="the old line")
        log(tmp_path, 1, "new\n")
        wait_until(lambda: "new" in shown.read_text(), what="the new line")
        assert shown.read_text() == "node 1 | old\nnode 1 | new\n"
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def test_top_shows_the_nodes_of_the_cluster(tmp_path: Path) -> None:
    with NodeProcess(["--memory"]) as node:
        (tmp_path / "nodes").write_text(f"1 {node.address.split(':')[1]} 0\n")
        assert node.wait_until_serving()["node"] in run(*make(tmp_path, "top", "TOP_FLAGS=--json"))
