"""Workers with the three clients of the previous release, which share their limits."""

from __future__ import annotations

import json
import shutil
import signal
import subprocess
import sys
import time
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

from harness import PATIENCE, wait_until

from client_packages import PROGRAMS, python_package, typescript_package, typescript_project
from fleet import Fleet
from releases import PREVIOUS

# Of each client, on each connection.
CALLERS = 3

PER_SECOND, CONCURRENT, PER_HOUR = 3, 2, 5

# No run reaches this quota. Only with a quota does `turnstile load` record the wall clock.
QUOTA = 1_000_000

LIMITS = {
    "busy": [
        {"requestCount": PER_SECOND, "windowSeconds": 1},
        {"maxConcurrent": CONCURRENT},
        {"requestCount": QUOTA, "per": "month", "timeZone": "UTC"},
    ],
    "hourly": [{"requestCount": PER_HOUR, "windowSeconds": 3600}],
}
LIMITS_AS_TEXT = {
    "busy": [f"{PER_SECOND}/1s", f"{CONCURRENT}:concurrent", f"{QUOTA}/calendar-month:zone=UTC"],
    "hourly": [f"{PER_HOUR}/1h"],
}


class Call(NamedTuple):
    """The times of a call, by the wall clock."""

    start: float
    end: float


class Workers:
    """Callers in Rust, Python and TypeScript that wait on a busy connection and on a full one.

    The Rust client is that of the release's `turnstile load`.
    """

    def __init__(self, fleet: Fleet) -> None:
        self.fleet, self.home = fleet, fleet.home / "workers"
        self.home.mkdir()
        self.loads = [self._start_load(name) for name in LIMITS]
        project = typescript_project(typescript_package(PREVIOUS), self.home)
        package = f"PYTHONPATH={python_package(PREVIOUS)}"
        commands = {
            "python": ["env", package, sys.executable, "-B", PROGRAMS / "worker.py"],
            "typescript": ["node", shutil.copy(PROGRAMS / "worker.mjs", project)],
        }
        self.scripts = {name: self._start_script(name, *it) for name, it in commands.items()}
        self.await_calls()

    def await_calls(self) -> None:
        """Waits until the busy queue has turned over, and all callers of the full one wait."""
        since = time.time()

        def have_called() -> bool:
            ended = [
                it.args for it in (*self.loads, *self.scripts.values()) if it.poll() is not None
            ]
            assert ended == [], "a call has failed"
            calls = (self._printed(name, "busy") for name in self.scripts)
            return all(sum(call.start > since for call in it) > CALLERS for it in calls)

        def all_wait() -> bool:
            report = self.fleet.any_node().request("GET", "/v1/connections/shared/hourly")[1]
            return sum(it["count"] for it in report.get("waiting", [])) == 3 * CALLERS

        wait_until(have_called, what="calls of the workers")
        wait_until(all_wait, what="the waiting workers")

    def judge(self) -> None:
        """Ends the workers. No call has failed, and together they have exceeded no limit."""
        since = time.time()
        self.await_calls()
        for load in self.loads:
            load.send_signal(signal.SIGINT)
            load.wait(PATIENCE)
        for script in self.scripts.values():
            assert script.poll() is None, "a call has failed"
            script.kill()
            script.wait()

        hourly = [call for name in self.scripts for call in self._printed(name, "hourly")]
        assert 0 < len(hourly) + len(self._recorded("hourly")) <= PER_HOUR

        by_client = [self._recorded("busy"), *(self._printed(it, "busy") for it in self.scripts)]
        assert all(max(calls).start > since for calls in by_client)
        calls = sorted(call for calls in by_client for call in calls)
        spans = zip(calls, calls[PER_SECOND:], strict=False)
        assert [(first, last) for first, last in spans if last.start - first.start < 1] == []
        # A time of JavaScript is rounded down to the millisecond.
        changes = [it for call in calls for it in ((call.start + 0.001, 1), (call.end, -1))]
        assert max(accumulate(change for _, change in sorted(changes))) <= CONCURRENT

    def _start_load(self, connection: str) -> subprocess.Popen[bytes]:
        flags = [f"--limit={limit}" for limit in LIMITS_AS_TEXT[connection]]
        flags += [f"--concurrency={CALLERS}", "--hold=100ms", "--seconds=30m"]
        flags += [
            f"--node={','.join(self.fleet.addresses)}",
            f"--history={self._history(connection)}",
        ]
        command = [PREVIOUS.program, "load", f"shared/{connection}", *flags]
        return self.fleet.processes.start(*command, stdout=subprocess.DEVNULL)

    def _start_script(self, name: str, *command: object) -> subprocess.Popen[bytes]:
        connections = [
            json.dumps({"platform": "shared", "connection": connection, "rateLimits": limits})
            for connection, limits in LIMITS.items()
        ]
        arguments = [",".join(self.fleet.addresses), CALLERS, *connections]
        with (self.home / f"{name}.txt").open("w") as output:
            return self.fleet.processes.start(*command, *arguments, stdout=output)

    def _history(self, connection: str) -> Path:
        return self.home / f"{connection}.jsonl"

    def _printed(self, script: str, connection: str) -> list[Call]:
        # The last part is empty, or a line that is still being written.
        lines = (self.home / f"{script}.txt").read_text().split("\n")[:-1]
        rows = map(str.split, lines)
        return [Call(float(start), float(end)) for name, start, end in rows if name == connection]

    def _recorded(self, connection: str) -> list[Call]:
        """The calls of the Rust client, none of which may have failed."""
        events = list(map(json.loads, self._history(connection).read_text().splitlines()))
        assert [it for it in events if it["event"] == "error" or it.get("hold_lost")] == []
        clocks = (it for it in events if it["event"] == "clock")
        zero = next((it["unix_seconds"] - it["at_nanos"] / 1e9 for it in clocks), 0)

        def times(kind: str) -> dict[str, float]:
            chosen = (it for it in events if it["event"] == kind)
            return {it["request"]: zero + it["at_nanos"] / 1e9 for it in chosen}

        ends = times("done")
        return [Call(start, ends.get(name, start)) for name, start in times("grant").items()]
