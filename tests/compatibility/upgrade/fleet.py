"""A cluster whose nodes a test replaces one by one, and the load that runs meanwhile."""

from __future__ import annotations

import json
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest
from harness import IS_LONG, PATIENCE, free_addresses, wait_until

from nodes import Node, run
from releases import TODAY

# Nodes that get too little processor time keep electing leaders. Only a wait that has timed out
# is a reason to begin again: a wrong answer fails the test.
may_starve = pytest.mark.fixed_deadlines(only="while waiting for")

DAILY = [{"requestCount": 2, "windowSeconds": 86400}]

# What operators have set, by its path.
SETTINGS = {
    "/v1/limits/jira/team%2F%2A": {"rateLimits": DAILY},
    "/v1/upstreams/notion": {"url": "http://127.0.0.1:9", "rateLimits": DAILY},
    "/v1/resources/search/index": {"rate": 100, "burst": 20, "sharing": "equal"},
}


def save_snapshots(node: Node, *directories: Path) -> None:
    """Writes to the log through a node until each of these directories has another snapshot."""

    def content(directory: Path) -> bytes | None:
        return (directory / "snapshot").read_bytes() if (directory / "snapshot").exists() else None

    upstream: dict[str, Any] = {"url": "http://127.0.0.1:9/" + "long" * 400, "rateLimits": DAILY}
    # Larger entries fill the log with fewer requests.
    upstream["routes"] = [{"path": f"/{number}/{'long' * 120}"} for number in range(24)]
    before = {directory: content(directory) for directory in directories}
    while any(content(directory) == old for directory, old in before.items()):
        assert node.request("PUT", "/v1/upstreams/long", upstream)[0] in {200, 201}


class Fleet:
    """Nodes in numbered places, each with addresses and a data directory of its own."""

    def __init__(self, processes, home, places):
        self.processes, self.home = processes, home
        self.addresses, self.peers = free_addresses(places), free_addresses(places)
        self.nodes = {}

    def spawn(self, place, program, others=(), more=()):
        """Starts a node that knows the addresses of the running nodes, and those of `others`."""
        peers = [self.peers[known] for known in {place, *self.nodes, *others}]
        flags = ["--data", self.home / str(place), "--peer-listen", self.peers[place]]
        flags += ["--peers", ",".join(peers), "--expect", len(peers) // 2 + 1]
        flags += ["--cold-start-hold", "0s"]
        flags += ["--gateway-allow-hosts", "127.0.0.1", *more]
        return self.processes.node(program, *flags, address=self.addresses[place])

    def start(self, program, *places):
        self.nodes |= {place: self.spawn(place, program, places) for place in places}
        for place in places:
            self.nodes[place].ready()
        self.settle()

    def stop(self, place):
        self.nodes.pop(place).stop()

    def settle(self):
        """Waits until exactly the running nodes own connections, or five of them."""
        running = {node.cluster()["node"] for node in self.nodes.values()}

        def is_settled(node):
            members = set(node.cluster()["members"])
            return members <= running and len(members) == min(len(running), 5)

        wait_until(lambda: all(map(is_settled, self.nodes.values())), what="the members")

    def any_node(self):
        return next(iter(self.nodes.values()))

    def levels(self):
        return {node.cluster()["level"] for node in self.nodes.values()}

    def newest_level(self):
        return max(node.cluster()["newestLevel"] for node in self.nodes.values())

    def await_newest_level(self):
        newest = {self.newest_level()}
        wait_until(lambda: self.levels() == newest, what="the newest level")

    def await_status(self, text, times=1):
        """Waits until `turnstile status` shows a text this many times."""
        command = [TODAY, "status", "--node", ",".join(it.address for it in self.nodes.values())]
        wait_until(lambda: run(*command).stdout.count(text) == times, what=f"the status {text}")

    def configure(self):
        """Sets what operators set, and fills a window of a day."""
        node = self.any_node()
        for path, settings in SETTINGS.items():
            assert node.request("PUT", path, settings)[0] in {200, 201}
        assert node.request("POST", "/v1/connections/jira/paused/pause", {})[0] in {200, 204}
        wait_until(lambda: self._try(node) == 429 and self._used(node) == 2, what="a full window")
        self.configured = {path: node.request("GET", path) for path in SETTINGS}

    def verify_configured(self):
        for node in self.nodes.values():
            assert {path: node.request("GET", path) for path in SETTINGS} == self.configured
            assert node.request("GET", "/v1/connections/jira/paused")[1]["isPaused"]
            assert self._try(node) == 429

    @staticmethod
    def _used(node):
        limits = node.request("GET", "/v1/connections/jira/team%2Fa")[1]["limits"]
        return sum(it["used"] for it in limits if it["rateLimit"]["windowSeconds"] == 86400)

    @staticmethod
    def _try(node):
        generous = [{"requestCount": 1000, "windowSeconds": 1}]
        request = {"platform": "jira", "connection": "team/a", "rateLimits": generous}
        return node.request("POST", "/v1/try", request)[0]


class Load:
    """Callers that keep queues full: of four busy connections, and of one with a full hour."""

    HOURLY_SLOTS, HOURLY_CALLERS = 5, 8

    def __init__(self, fleet, program):
        self.fleet, self.processes = fleet, {}
        busy = ["--connections", 4, "--limit", "3/1s", "--concurrency", 24, "--niceness", "0,1,2"]
        hourly = ["--limit", f"{self.HOURLY_SLOTS}/1h", "--concurrency", self.HOURLY_CALLERS]
        for name, flags in {"busy": busy, "hourly": hourly}.items():
            command = [program, "load", "--platform", "slack", "--connection", name, *flags]
            command += ["--seconds", "30m", "--node", ",".join(fleet.addresses)]
            command += ["--history", self._history(name)]
            self.processes[name] = fleet.processes.start(*command, stdout=subprocess.DEVNULL)
        self.await_grants()

    def await_grants(self):
        """Waits for more grants of the busy connections, and until all hourly callers wait."""
        first = self._applied()
        wait_until(lambda: self._applied() > first + 15, what="more grants")
        node, path = self.fleet.any_node(), "/v1/connections/slack/hourly"

        def waiting() -> int:
            return sum(each["count"] for each in node.request("GET", path)[1].get("waiting", []))

        wait_until(lambda: waiting() == self.HOURLY_CALLERS, what="the waiting requests")

    def judge(self):
        self.await_grants()
        busy, hourly = self._verdict("busy"), self._verdict("hourly")
        assert 0 < hourly["granted"] <= self.HOURLY_SLOTS
        assert busy["granted"] > 0
        if IS_LONG:
            # This compares the times of calls, so it needs an idle machine.
            doubts = busy["inconclusiveBecause"]
            excused = ("no waste: not judged, because", "progress: not judged, because")
            is_only_busy = all(it.startswith(excused) for it in doubts)
            assert busy["verdict"] == ("inconclusive" if doubts and is_only_busy else "holds")

    def _applied(self):
        assert [process.poll() for process in self.processes.values()] == [None, None]
        return max(node.cluster()["appliedIndex"] for node in self.fleet.nodes.values())

    def _history(self, name: str) -> Path:
        return self.fleet.home / f"{name}.jsonl"

    def _verdict(self, name: str) -> Any:
        """Ends one load, and checks what its history shows without comparing times."""
        self.processes[name].send_signal(signal.SIGINT)
        self.processes[name].wait(PATIENCE)
        history = self._history(name)
        print(run(TODAY, "check", history).stdout)
        verdict = json.loads(run(TODAY, "check", "--json", history).stdout)
        assert (verdict["fifoInversions"], verdict["duplicates"]) == (0, 0)
        events = [json.loads(line) for line in history.read_text().splitlines()]
        assert [event for event in events if event["event"] == "error"] == []
        return verdict
