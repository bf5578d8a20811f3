"""A Celery worker whose children are forked after the main process has used the client."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path

from harness import IS_LONG, MEASUREMENTS, NodeProcess, environment, wait_until

from .patience import PATIENT

CHILDREN = 4
TASKS = 200 if IS_LONG else 50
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
    settings = {"TURNSTILE_NODES": node.address, "WINDOW": str(WINDOW)}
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
    program = Path(__file__).with_name("celery_app.py").read_text()
    (tmp_path / "celery_app.py").write_text(program + PATIENT)

    def events() -> list[tuple[str, int, int]]:
        log = tmp_path / "log"
        lines = log.read_text().splitlines() if log.exists() else []
        return [(event, int(pid), int(at)) for event, pid, at in map(str.split, lines)]

    def count(*kinds: str) -> int:
        assert process.poll() is None, (tmp_path / "output").read_text()
        return sum(event in kinds for event, _, _ in events())

    def children() -> set[int]:
        return {pid for event, pid, _ in events() if event == "throttled"}

    with worker(tmp_path, node) as process:
        wait_until(lambda: count("sent") >= TASKS, 120, "the tasks")
        wait_until(lambda: count("started") >= 4, what="three starts in the children")
        wait_until(lambda: len(children()) >= CHILDREN, what="a throttled task in each child")
        (tmp_path / "stop").touch()
        wait_until(lambda: count("stopped"))
        # All tasks and the call of the main process: no call is lost or hangs.
        sent = count("sent")
        wait_until(lambda: count("started", "throttled") == sent + 1, what="all tasks")
    found = events()
    assert Counter(event for event, _, _ in found)["forked"] == CHILDREN
    assert len(children()) == CHILDREN
    assert process.pid not in children()
    starts = sorted((at, pid) for event, pid, at in found if event == "started")
    assert [pid == process.pid for _, pid in starts] == [True] + [False] * (len(starts) - 1)
    gaps = [(later - earlier) / 1e9 for (earlier, _), (later, _) in pairwise(starts)]
    # The first gap includes the start of the children.
    longest = max(gaps[1:])
    MEASUREMENTS.append(
        f"{sent} tasks in {CHILDREN} Celery children: "
        f"{len(starts)} starts {min(gaps):.3f} to {longest:.3f} s apart"
    )
    assert min(gaps) >= WINDOW
    if IS_LONG:
        # The window, its margins, and the delay of a task. This depends on the speed of the worker.
        assert longest < WINDOW + 0.5
