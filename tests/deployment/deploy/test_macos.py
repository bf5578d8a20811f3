"""The Makefile and the scripts, with no more than macOS has.

The tests use the bash and the make on the PATH, so patterns look for what bash 3.2 and make 3.81
lack. To try those versions themselves, put them first on the PATH.
"""

from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import BINARY, ROOT, free_ports

import bsd_tools
from programs import MAKEFILES, VERSION, ProgramError, find, run

NEWER_BASH = re.compile(
    r"\b(declare|local|readonly) -[a-z]*[Agnlu]|\b(mapfile|readarray|coproc|globstar|lastpipe)\b"
    r"|inherit_errexit|BASHPID|EPOCH(SECONDS|REALTIME)|wait -n|\[ -v |&>>|\|&|;;?&|exec \{"
    r"|\$\{\w+(\[[^]]*\])?(,|\^|@[A-Za-z])|\[-[0-9]+\]"
)
NEWER_MAKE = re.compile(
    r"^\.(SHELLFLAGS|ONESHELL|RECIPEPREFIX|WAIT|EXTRA_PREREQS)|^(undefine|private) |^define .*="
    r"|^[\w.]+ *(!|::+)=|^[^\t].*&:|\$\((file|let|intcmp|guile) "
)


@pytest.fixture
def variables(tmp_path: Path) -> Iterator[dict[str, str]]:
    """The environment of a Mac, in which cargo does nothing."""
    tools, refusals = tmp_path / "tools", tmp_path / "refusals"
    bsd_tools.install(tools, refusals)
    bsd_tools.write_script(tools / "cargo", "")
    yield {
        "PATH": str(tools),
        "HOME": str(tmp_path),
        "CLUSTER_DIRECTORY": str(tmp_path / "Zoë [1]" / "run"),
        "CLUSTER_PROGRAM": BINARY,
        "CLUSTER_PORTS": " ".join(map(str, free_ports(8))),
    }
    assert refusals.read_text() == ""


def lines_with(pattern: re.Pattern[str], names: list[str]) -> list[str]:
    lines = [(name, line) for name in names for line in (ROOT / name).read_text().splitlines()]
    code = [(name, line) for name, line in lines if not line.lstrip().startswith("#")]
    return [f"{name}: {line}" for name, line in code if pattern.search(line)]


def test_nothing_needs_a_newer_bash_or_make() -> None:
    folders = ("deploy", "deploy/*", "clients/*", "tests/*/*", ".config", ".config/suites")
    scripts = [str(path) for folder in folders for path in ROOT.glob(f"{folder}/*.sh")]
    assert str(ROOT / "deploy/cluster.sh") in scripts
    assert lines_with(NEWER_BASH, [*MAKEFILES, *scripts]) == []
    assert lines_with(NEWER_MAKE, MAKEFILES) == []


def test_the_makefile_is_read(variables: dict[str, str]) -> None:
    assert "  make cluster " in run("make", "help", variables=variables)
    image = run("make", "--dry-run", "image", "ENGINE=podman", variables=variables)
    assert f'"turnstile:{VERSION}"' in image


def test_the_demo_is_built_once(variables: dict[str, str], tmp_path: Path) -> None:
    checkout = tmp_path / "checkout"
    for folder in ("deploy/packages", "src", "target/debug"):
        (checkout / folder).mkdir(parents=True)
    scripts = ("deploy/program.sh", "deploy/packages/announce.sh")
    for name in ("Makefile", "Cargo.toml", "Cargo.lock", *scripts):
        shutil.copy(ROOT / name, checkout / name)
    for name in ("clients", "examples", ".config"):
        (checkout / name).symlink_to(ROOT / name)
    bsd_tools.write_script(tmp_path / "program", 'echo "runs $*"')
    build = f"echo built >>builds; '{find('cp')}' ../program target/debug/turnstile"
    bsd_tools.write_script(tmp_path / "tools/cargo", build)
    for _ in range(2):
        assert run("make", "demo", cwd=checkout, variables=variables) == "runs demo\n"
    assert (checkout / "builds").read_text() == "built\n"


def test_each_target_of_the_cluster_works(variables: dict[str, str]) -> None:
    def make(*words: str) -> str:
        return run("make", *words, variables=variables)

    assert "node 3: " in make("cluster")
    try:
        assert "1 | 2 3" in make("partition", "NODES=1")
        make("heal")
        make("pause", "NODE=2")
        with pytest.raises(ProgramError, match="node 2 is paused"):
            make("heal")
        make("resume", "NODE=2")
        make("kill", "NODE=1")
        assert "node 1 serves" in make("restart", "NODE=1")
        assert "node 4: " in make("add")
        make("drain", "NODE=4")
        assert "node-1" in make("status")
        assert "node-1" in make("top", "TOP_FLAGS=--json")
        assert "node 4 | " in make("logs", "FOLLOW=no")
    finally:
        assert "the cluster has ended" in make("stop")


@pytest.mark.parametrize("system", ["Darwin", "Linux"])
def test_a_process_that_has_got_the_id_of_a_node_is_left_alone(
    variables: dict[str, str], tmp_path: Path, system: str
) -> None:
    bsd_tools.write_script(tmp_path / "tools/uname", f"echo {system}")
    cluster = Path(variables["CLUSTER_DIRECTORY"])
    (cluster / "1").mkdir(parents=True)
    (cluster / "nodes").write_text("1 1 2\n")
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as other:
        (cluster / "1/pid").write_text(str(other.pid))
        with pytest.raises(ProgramError, match="node 1 does not run"):
            run("make", "kill", "NODE=1", variables=variables)
    assert other.returncode == 0


def test_ctrl_c_ends_all_that_follows_the_logs(variables: dict[str, str]) -> None:
    log = Path(variables["CLUSTER_DIRECTORY"]) / "1/log"
    log.parent.mkdir(parents=True)
    log.write_text("old\n")
    with subprocess.Popen(
        ["make", "logs"],
        cwd=ROOT,
        env=variables,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
        # Tests that a script starts in the background inherit that this signal is ignored.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    ) as make:
        assert make.stdout is not None
        try:
            assert make.stdout.readline() == "node 1 | old\n"
            with log.open("a") as file:
                file.write(" a\\b\n")
            assert make.stdout.readline() == "node 1 |  a\\b\n"
        finally:
            os.killpg(make.pid, signal.SIGINT)
        # The output ends when no process has it open.
        assert make.communicate(timeout=30)[0] == ""
