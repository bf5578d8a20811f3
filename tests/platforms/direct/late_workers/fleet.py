"""Starts workers, and receives their calls."""

import json
import socket
import struct
import subprocess
import sys
import threading
from dataclasses import asdict, dataclass
from pathlib import Path

from harness import ROOT, environment, wait_until

from .arrivals import COUNT, Arrival

HERE = Path(__file__).parent
# An example is a part of the test build, also if the nodes are those of another binary.
RUST_WORKER = str(ROOT / "target/debug/examples/late_worker")
PROGRAMS = {
    "typescript": ["node", str(HERE / "worker.mjs"), "PLAN"],
    "python": [sys.executable, str(HERE / "worker.py"), "PLAN"],
    "rust": [RUST_WORKER, "PLAN"],
    "rust-task": [RUST_WORKER, "PLAN", "task"],
}
CLIENTS = {
    "PYTHONPATH": str(ROOT / "clients/python/src"),
    "TURNSTILE_TEST_PACKAGE": str(ROOT / "clients/typescript/dist/index.js"),
}

SO_TIMESTAMPNS = 35
"""Linux then notes the arrival of each datagram, however late this process reads it."""


@dataclass
class Plan:
    """What a worker does. Each connection has callers that make one call after the other."""

    name: str
    connections: list[str]
    urgent: bool = False
    """Whether it also makes urgent calls, one at a time."""
    blocked: float = 0
    """For how many seconds it blocks at a time."""
    free: float = 0
    """The mean time between two blocks. With zero, it has one turn of its loop."""
    delay: float = 0
    """By how long its calls of every second second are delayed before they leave."""
    count: int = COUNT
    """The limit of its connections, in calls a second."""
    callers: int = COUNT
    nodes: list[str] | None = None
    """Default: all nodes."""


@dataclass
class Burst:
    """Calls that a worker makes together, when it is told to."""

    connection: str
    calls: int = 1
    niceness: int = 0
    count: int = 1
    window: float = 3600
    is_spread: bool = False
    """Whether each call has a connection of its own, with the call's number after its name."""


class Fleet:
    """The workers of one cluster. A ``with`` block ends them."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.workers = {}
        self._arrivals = []
        self._platform = socket.socket(type=socket.SOCK_DGRAM)
        self._platform.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        self._platform.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        self._platform.bind(("127.0.0.1", 0))
        self._receiver = threading.Thread(target=self._receive)

    def __enter__(self):
        self._receiver.start()
        return self

    def __exit__(self, *_):
        for worker in self.workers.values():
            worker.kill()
            worker.communicate()
        self._platform.sendto(b"", self._platform.getsockname())
        self._receiver.join()
        self._platform.close()

    def start(self, language, plan):
        port = self._platform.getsockname()[1]
        text = json.dumps({**asdict(plan), "nodes": plan.nodes or self.nodes, "port": port})
        command = [text if part == "PLAN" else part for part in PROGRAMS[language]]
        variables = {**environment(), **CLIENTS}
        self.workers[plan.name] = subprocess.Popen(command, env=variables, stdin=subprocess.PIPE)

    def make(self, name, burst):
        """Lets a worker make calls, after those of its earlier bursts."""
        self.workers[name].stdin.write(json.dumps(asdict(burst)).encode() + b"\n")
        self.workers[name].stdin.flush()

    def wait_until_calling(self, names):
        def have_called():
            return set(names) <= {arrival.worker for arrival in list(self._arrivals)}

        wait_until(have_called, what="a call of each worker")

    def wait_until_time(self, at):
        """Waits for a call that arrives after this time."""
        while self._arrivals[-1].at < at:
            count = len(self._arrivals)
            wait_until(lambda count=count: len(self._arrivals) > count, what="another call")

    def ended(self):
        return {name for name, worker in self.workers.items() if worker.poll() is not None}

    def arrivals(self, connection):
        return sorted(it for it in list(self._arrivals) if it.connection == connection)

    def count(self, prefix):
        return sum(arrival.connection.startswith(prefix) for arrival in list(self._arrivals))

    def _receive(self):
        while True:
            text, ancillary, *_ = self._platform.recvmsg(200, 64)
            if not text:
                return
            seconds, nanos = struct.unpack("qq", ancillary[0][2])
            connection, worker, niceness, made_at = text.decode().split()
            at = seconds + nanos / 1e9
            self._arrivals.append(Arrival(at, connection, worker, int(niceness), float(made_at)))
