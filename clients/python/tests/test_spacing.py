"""The example of a task queue: four processes start a function once per window.

The short form checks the shortest gap between two starts. The long form also bounds the longest gap
and the latency.
"""

from __future__ import annotations

import json
import math
import os
import re
import select
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from harness import (
    IS_LONG,
    MEASUREMENTS,
    PATIENCE,
    Cluster,
    NodeProcess,
    environment,
    wait_until,
)

EXAMPLE = Path(__file__).parents[1] / "examples/task_queue.py"
SECONDS, WINDOW = (60.0, 3.0) if IS_LONG else (4.0, 0.5)


def longest_gap(commit_seconds: float, delay: SchedulingDelay) -> float:
    """The longest allowed gap between two starts: the window, its margins, the longest pause of all
    workers, and what a busy machine takes.
    """
    guard = max(WINDOW / 200, 0.01) + WINDOW / 2000
    # While commits are slow, nodes reserve more of each window for delivery: four times the
    # slowest commit.
    delivery = max(WINDOW / 100, 0.02, 4 * commit_seconds)
    return WINDOW + guard + delivery + 0.05 + 0.25 + 4 * delay.seconds


def slowest_commit(node: str) -> float:
    """An upper bound of the slowest commit of a node, in seconds."""
    with urllib.request.urlopen(f"http://{node}/metrics", timeout=PATIENCE) as response:
        return slowest(response.read().decode())


def slowest(metrics: str) -> float:
    """The bound of the slowest bucket with a commit, or 0 without commits."""
    buckets = re.findall(
        r'^turnstile_commit_latency_seconds_bucket.*le="([^"]+)"} (\d+)$', metrics, re.MULTILINE
    )
    commits = int(buckets[-1][1]) if buckets else 0
    if not commits:
        return 0
    bound = next(float(bound) for bound, count in buckets if int(count) == commits)
    # The last bucket has no bound, so the longest gap would be unlimited.
    assert math.isfinite(bound), f"a commit was slower than any bucket: {buckets}"
    return bound


def test_a_commit_slower_than_all_buckets_fails_the_measurement() -> None:
    name = "turnstile_commit_latency_seconds_bucket"
    counts = name + '{le="0.1"} 3\n' + name + '{le="+Inf"} %d\n'
    assert slowest("") == slowest('turnstile_commit_latency_seconds_bucket{le="+Inf"} 0') == 0
    assert slowest(counts % 3) == 0.1
    with pytest.raises(AssertionError, match="slower than any bucket"):
        slowest(counts % 4)


@contextmanager
def start(nodes: list[str]) -> Iterator[subprocess.Popen[str]]:
    """Runs the example with four workers during a ``with`` block."""
    flags = [
        "--seconds",
        str(SECONDS),
        "--window",
        str(WINDOW),
        "--nodes",
        ",".join(nodes),
        "--workers",
        "4",
        "--json",
    ]
    command = [sys.executable, "-u", str(EXAMPLE), *flags]
    # A process group of their own, so that the test can kill the workers, too.
    example = subprocess.Popen(
        command, stdout=subprocess.PIPE, text=True, env=environment(), start_new_session=True
    )
    overdue = threading.Timer(SECONDS + PATIENCE, os.killpg, (example.pid, signal.SIGKILL))
    overdue.start()
    try:
        with example:
            yield example
            assert example.wait(PATIENCE) == 0
    finally:
        overdue.cancel()
        if example.poll() is None:
            os.killpg(example.pid, signal.SIGKILL)
            example.wait()


class SchedulingDelay:
    """Measures how late sleeping threads wake up. Each hop of a call can be delayed as much by
    other work of the machine.
    """

    def __init__(self) -> None:
        self._late: list[float] = []
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._measure)

    def _measure(self) -> None:
        while not self._is_over.is_set():
            began = time.perf_counter()
            time.sleep(0.005)
            self._late.append(time.perf_counter() - began - 0.005)

    def __enter__(self) -> SchedulingDelay:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._thread.join()

    @property
    def seconds(self) -> float:
        """The 99th percentile."""
        return sorted(self._late)[len(self._late) * 99 // 100]


def check_report(lines: list[str], commit_seconds: float, delay: SchedulingDelay) -> dict[str, Any]:
    """Checks the report of the example: starts are a window apart, and gaps are bounded."""
    report: dict[str, Any] = json.loads(lines[-1])
    longest = longest_gap(commit_seconds, delay)
    MEASUREMENTS.append(
        f"{report['started']} starts {report['shortestGapSeconds']:.3f} to "
        f"{report['longestGapSeconds']:.3f} s apart (at most {longest:.3f}), "
        f"{report['throttled']} throttled calls: p50 {report['throttledSecondsP50']:.4f} s, "
        f"p99 {report['throttledSecondsP99']:.4f} s"
    )
    assert report["isSpaced"]
    assert report["shortestGapSeconds"] >= WINDOW
    assert report["longestGapSeconds"] <= longest
    assert report["started"] >= SECONDS / longest - 1
    assert report["throttled"] > SECONDS * 40
    return report


def has_spaced_starts(example: subprocess.Popen[str]) -> bool:
    """Checks the gaps of a run. Returns whether it had any, because a stall can use up its time."""
    assert example.stdout is not None
    report = json.loads(example.stdout.readlines()[-1])
    assert report["isSpaced"]
    return bool(report["shortestGapSeconds"] >= WINDOW and report["throttled"])


def runs_spaced(nodes: list[str]) -> bool:
    with start(nodes) as example:
        return has_spaced_starts(example)


def test_four_processes_start_a_function_once_per_window(shared_node: NodeProcess) -> None:
    wait_until(lambda: runs_spaced([shared_node.address]), 2 * SECONDS + PATIENCE)


def test_starts_stay_spaced_and_go_on_after_the_owner_is_killed(cluster: Cluster) -> None:
    owner = cluster.owner_node("function", "examples/sync-all")
    with start(cluster.addresses) as example:
        assert example.stdout is not None
        # The first byte belongs to the first start, or else to the report.
        select.select([example.stdout], [], [], SECONDS + PATIENCE)
        owner.kill()
        has_gone_on = has_spaced_starts(example)
    wait_until(lambda: has_gone_on or runs_spaced(cluster.addresses), 2 * SECONDS + PATIENCE)


@pytest.mark.long
def test_starts_are_not_late_and_throttled_calls_are_quick(shared_node: NodeProcess) -> None:
    with start([shared_node.address]) as example:
        assert example.stdout is not None
        with SchedulingDelay() as delay:
            lines = example.stdout.readlines()
        report = check_report(lines, slowest_commit(shared_node.address), delay)
    # 3 to 5 ms on an idle machine. On a busy one, each hop of a call can be delayed: to the
    # session's thread, to the node, and back.
    assert report["throttledSecondsP99"] < 0.02 + 4 * delay.seconds
