"""A Celery worker whose children are forked after the main process has used the client."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path

from harness import IS_LONG, MEASUREMENTS, NodeProcess, environment, wait_until

CHILDREN = 4
TASKS = 200
WINDOW = 0.5


@contextmanager
def worker(folder: Path, node: NodeProcess) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a worker with four children in this folder during a ``with`` block."""
    flags = [
        "--pool",
        "prefork",
        "--concurrency",
        str(CHILDREN),
        "--without-gossip",
        "--without-mingle",
        "--without-heartbeat",
    ]
    command = [sys.executable, "-m", "celery", "-A", "celery_app", "worker", *flags]
    settings = {"TURNSTILE_NODES": node.address, "TASKS": str(TASKS), "WINDOW": str(WINDOW)}
    with (folder / "output").open("wb") as output:
        process = subprocess.Popen(
            command,
            cwd=folder,
            env=environment() | settings,
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    try:
        yield process
        process.send_signal(signal.SIGTERM)
        assert process.wait(60) == 0
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def test_a_prefork_pool_keeps_the_spacing_of_a_throttled_task(
    node: NodeProcess, tmp_path: Path
) -> None:
    # Not imported here: it connects to the signals of all workers of its process.
    shutil.copy(Path(__file__).with_name("celery_app.py"), tmp_path)

    def events() -> list[tuple[str, int, int]]:
        log = tmp_path / "log"
        lines = log.read_text().splitlines() if log.exists() else []
        return [(event, int(pid), int(at)) for event, pid, at in map(str.split, lines)]

    def calls() -> int:
        return sum(event in ("started", "throttled") for event, _, _ in events())

    with worker(tmp_path, node) as process:
        # All tasks and the call of the main process: no call is lost or hangs.
        wait_until(
            lambda: calls() == TASKS + 1 or process.poll() is not None,
            within=120,
            what="all tasks",
        )
        assert calls() == TASKS + 1, (tmp_path / "output").read_text()
    found = events()
    assert Counter(event for event, _, _ in found)["forked"] == CHILDREN
    children = {pid for event, pid, _ in found if event == "throttled"}
    assert len(children) == CHILDREN
    assert process.pid not in children
    starts = sorted((at, pid) for event, pid, at in found if event == "started")
    assert [pid == process.pid for _, pid in starts] == [True] + [False] * (len(starts) - 1)
    gaps = [(later - earlier) / 1e9 for (earlier, _), (later, _) in pairwise(starts)]
    # The first gap includes the start of the children.
    longest = max(gaps[1:])
    MEASUREMENTS.append(
        f"{TASKS} tasks in {CHILDREN} Celery children: "
        f"{len(starts)} starts {min(gaps):.3f} to {longest:.3f} s apart"
    )
    assert min(gaps) >= WINDOW
    if IS_LONG:
        # The window, its margins, and the delay of a task. This depends on the speed of the worker.
        assert longest < WINDOW + 0.5
