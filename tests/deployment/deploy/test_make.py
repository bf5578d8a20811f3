"""The runner of suites, and the targets that show things: `make help`, `logs` and `top`."""

from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest
from harness import BINARY, ROOT, NodeProcess, wait_until

from programs import ProgramError, run


def make(cluster: Path, *words: str) -> list[str]:
    variables = [f"CLUSTER_DIRECTORY={cluster}", f"CLUSTER_PROGRAM={BINARY}"]
    return ["make", "--no-print-directory", *variables, *words]


def log(cluster: Path, node: int, text: str) -> None:
    (cluster / str(node)).mkdir(exist_ok=True)
    with (cluster / str(node) / "log").open("a") as file:
        file.write(text)


def test_help_lists_every_target() -> None:
    listed = re.findall(r"^  make (\S+)", run("make", "help"), re.MULTILINE)
    defined = re.findall(r"^([a-z-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE)
    assert ["help", *listed] == defined
    assert len(listed) <= 25


def test_a_tier_prints_its_budget_and_keeps_its_status() -> None:
    budget = str(ROOT / ".config/budget.sh")
    printed = run(budget, "tier", "90", "true")
    assert re.fullmatch(r"tier has a budget of 90 .*\ntier passed in .* within .*\n", printed)
    failed = subprocess.run([budget, "tier", "90", "sh", "-c", "exit 3"], stdout=subprocess.PIPE)
    assert failed.returncode == 3
    assert b"tier FAILED" in failed.stdout


SUITE = """
SHORT_PARTS="broken sound" LONG_PARTS=sound BUDGET=1
prepare() { :; }
part_broken() { false; echo went on; }
part_sound() { echo "sound with $SEED"; }
round() { echo "round with $SEED"; [ "$SEED" -lt 2000 ]; }
"""


@pytest.fixture
def run_suite(tmp_path):
    (tmp_path / ".config/suites").mkdir(parents=True)
    for name in ("run_suites.sh", "suite_tools.sh"):
        shutil.copy(ROOT / ".config" / name, tmp_path / ".config")
    (tmp_path / ".config/suites/own.sh").write_text(SUITE)

    def run_suite(suite="own", **variables):
        command = [tmp_path / ".config/run_suites.sh", suite]
        variables |= {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
        done = subprocess.run(command, env=variables, capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr

    return run_suite


def test_a_failed_command_ends_its_part_and_fails_the_run(run_suite):
    status, printed = run_suite()
    assert status == 1
    assert "went on" not in printed
    assert "sound with 1\n" in printed
    assert re.search(r"broken +FAILED .* make test SUITE=own PART=broken\n", printed)


def test_rounds_have_fresh_seeds_and_a_failed_one_can_be_repeated(run_suite):
    status, printed = run_suite(LONG="1", SEED="7")
    assert status == 1
    assert re.findall(r"\w+ with (\d+)", printed) == ["7", "1007", "2007"]
    assert "make test SUITE=own LONG=1 SEED=2007 PART=round\n" in printed
    status, printed = run_suite(LONG="1", SEED="2007", PART="round")
    assert (status, re.findall(r"\w+ with (\d+)", printed)) == (1, ["2007"])


def test_a_long_suite_without_time_runs_each_part_once_with_a_fresh_seed(run_suite):
    runs = [run_suite(LONG="1", MINUTES="0") for _ in range(2)]
    assert [status for status, _ in runs] == [0, 0]
    (first,), (second,) = (re.findall(r"\w+ with (\d+)", printed) for _, printed in runs)
    assert first != second


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        ({"suite": "job"}, "SUITE is 'job': choose from own"),
        ({"PART": "soak"}, "PART is 'soak': choose from broken sound"),
        ({"LONG": "yes"}, "LONG is 'yes': must be 1"),
        ({"SEED": "x"}, "SEED is 'x': must be a whole number"),
    ],
)
def test_a_wrong_variable_is_refused_with_the_remedy(run_suite, variables, message):
    assert run_suite(**variables) == (2, f"make: {message}\n")


def test_the_long_suites_take_two_hours():
    texts = [path.read_text() for path in (ROOT / ".config/suites").iterdir()]
    budgets = [int(it) for text in texts for it in re.findall(r"(?m)^BUDGET=(\d+)", text)]
    assert (len(budgets), sum(budgets)) == (8, 120)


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
