"""An embedded node learns that its worker is stopping, and goes on serving that worker."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
from harness import BINARY, PATIENCE, ROOT, environment, wait_until

from .celery_support import _process
from .test_worker_end import container

WORKER = [sys.executable, "-m", "tests.stopping_worker"]
RECORDING = {
    "TURNSTILE_BIN": str(ROOT / "tests/support/python/harness/recording_node.sh"),
    "RECORDED_BIN": BINARY,
}
STOPPING = "input: stopping"

CELERY_APP = """
import time

from celery import Celery
from celery.signals import worker_ready

import turnstile.celery

turnstile.Turnstile.embedded(memory=True, log="error")
app = Celery(broker="memory://")


@app.task
def outlast():
    print("the task runs", flush=True)
    time.sleep(600)


@worker_ready.connect
def send(**_):
    outlast.delay()
"""


def inputs_of(command: list[str]) -> list[str]:
    """Runs a worker, and returns the lines that its nodes have received."""
    ended = subprocess.run(
        command,
        cwd=Path(__file__).parents[1],
        env=environment() | RECORDING,
        capture_output=True,
        text=True,
        timeout=PATIENCE,
        check=False,
    )
    assert (ended.returncode, ended.stdout) == (0, "called\n"), ended.stderr
    return [line for line in ended.stderr.splitlines() if line.startswith("input: ")]


@pytest.mark.parametrize("case", ["loop_before", "loop_after", "announcing_handler", "ended_node"])
def test_the_node_learns_once_of_the_stop(case: str) -> None:
    assert inputs_of([*WORKER, case]) == [STOPPING]


@pytest.mark.parametrize("case", ["no_signal", "forked_child"])
def test_the_node_of_a_running_worker_gets_no_input(case: str) -> None:
    assert inputs_of([*WORKER, case]) == []


def test_process_1_needs_no_handler(tmp_path: Path) -> None:
    # The end of process 1 would kill the recorder too, so the test ends the worker.
    program = "from tests.stopping_worker import *; first_process(); signal.pause()"
    log = tmp_path / "log"
    command = [*container(), sys.executable, "-c", program]
    with _process(command, log, PYTHONPATH=str(Path(__file__).parents[1]), **RECORDING) as worker:
        wait_until(lambda: STOPPING in log.read_text())
        assert worker.poll() is None


def test_a_celery_worker_needs_no_code(tmp_path: Path) -> None:
    (tmp_path / "app.py").write_text(CELERY_APP)
    log = tmp_path / "log"
    command = [sys.executable, "-m", "celery", "--app=app", "worker", "--concurrency=1"]
    with _process(command, log, **RECORDING) as worker:
        wait_until(lambda: "the task runs" in log.read_text())
        assert STOPPING not in log.read_text()
        worker.terminate()
        wait_until(lambda: STOPPING in log.read_text())
        assert worker.poll() is None
