"""The local node in scripts and cron jobs: restarts, corrected limits and locks."""

import json
import os
import re
import shlex
import signal
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

import pytest
from harness import BINARY, wait_until

from project import has_ended, line_with

SCRIPTS = [(sys.executable, "waits.py"), ("node", "waits.mjs")]


@pytest.fixture(autouse=True)
def home(project):
    # The path of a socket must be short.
    with tempfile.TemporaryDirectory() as folder:
        project.variables |= dict.fromkeys(("HOME", "XDG_RUNTIME_DIR", "TMPDIR"), folder)
        yield Path(folder)
        stop(project, signal.SIGKILL)


def stop(project, how):
    pid = json.loads(project.run(BINARY, "local"))["pid"]
    os.kill(pid, how)
    wait_until(lambda: has_ended(pid))


def acquire(project, name, limit="1/h"):
    project.run(
        BINARY, "acquire", "--node=local", f"crm/{name}", "--limit", limit, "--max-wait=20s"
    )


def must_wait(project, name):
    with project.start(BINARY, "try", "--node=local", f"crm/{name}", "--limit=1/h") as process:
        return "no slot now" in process.communicate()[0]


def test_the_node_does_not_keep_the_lock_of_a_cron_job(project):
    runs = [project.run("flock", "--nonblock", "job.lock", BINARY, "local") for _ in range(2)]
    assert runs[0] == runs[1]


def kill_and_lose_the_log(project, home):
    """Leaves what a node in memory left, as those of earlier releases were."""
    stop(project, signal.SIGKILL)
    (record,) = home.rglob("node.json")
    fields = json.loads(record.read_text())
    record.write_text(json.dumps({name: fields[name] for name in ("node", "listening", "pid")}))


def test_a_restart_needs_no_wait_and_forgets_no_charge(project):
    for name, how in zip("abc", (signal.SIGTERM, signal.SIGKILL, signal.SIGTERM), strict=True):
        acquire(project, name)
        stop(project, how)
    assert [must_wait(project, name) for name in "abcd"] == [True, True, True, False]


def test_a_log_does_not_count_after_a_node_that_kept_none(project, home):
    kill_and_lose_the_log(project, home)
    assert must_wait(project, "a")
    stop(project, signal.SIGTERM)
    assert must_wait(project, "b")


@pytest.mark.parametrize("cause", ["an earlier run", "local node was killed"])
def test_the_command_in_a_warning_ends_the_wait(project, home, cause):
    project.install()
    if cause == "an earlier run":
        project.run(*SCRIPTS[0], "1")
    else:
        kill_and_lose_the_log(project, home)
    with ExitStack() as stack:
        scripts = [stack.enter_context(project.start(*it, "5000")) for it in SCRIPTS]
        warnings = [line_with(script, "a call has waited") for script in scripts]
        assert all(cause in warning for warning in warnings), warnings
        (command,) = {re.search("`turnstile (.*)`", warning)[1] for warning in warnings}
        project.run(BINARY, *shlex.split(command))
        acquire(project, "O'Neil & Co", "5000/h")
        assert all(line_with(script, "called") for script in scripts)
