"""Runs nodes and clusters as processes, and stops them."""

from __future__ import annotations

import json
import os
import random
import select
import signal
import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
BINARY = str(Path(os.environ.get("TURNSTILE_BIN", ROOT / "target/debug/turnstile")).resolve())

IS_LONG = bool(os.environ.get("TURNSTILE_TEST_LONG"))
"""Whether to run the long tests."""

_START_TIMEOUT_SECONDS = 30
_USAGE_ERROR = 2
"""The binary's exit code for arguments that it does not know."""

MEASUREMENTS: list[str] = []
"""Lines that are printed after the tests."""


def environment() -> dict[str, str]:
    """The environment variables without those of Turnstile."""
    return {name: value for name, value in os.environ.items() if not name.startswith("TURNSTILE_")}


def wait_until(
    condition: Callable[[], object], within: float = 60, what: str = "the condition"
) -> None:
    """Waits until a condition holds."""
    ends_at = time.monotonic() + within
    while not condition():
        assert time.monotonic() < ends_at, f"timeout of {within} s while waiting for {what}"
        time.sleep(0.01)


def free_ports(count: int) -> list[int]:
    """Finds free ports below the range that systems use for port 0, so that they stay free until
    the test uses them. Each is returned only once, even among processes that run side by side.
    """
    ports: list[int] = []
    while len(ports) < count:
        port = random.randrange(10_000, 32_768)
        with socket.socket(type=socket.SOCK_DGRAM) as claim:
            try:
                # The UDP port of the same number marks it as taken until this process ends.
                claim.bind(("127.0.0.1", port))
                socket.create_server(("127.0.0.1", port)).close()
            except OSError:
                continue
            claim.detach()
        ports.append(port)
    return ports


@dataclass
class NodeProcess:
    """A node in a process of its own."""

    flags: list[str]
    process: subprocess.Popen[str] = field(init=False)
    address: str = ""

    def spawn(self) -> None:
        """Starts the node at a free port. It has the same port when it starts again."""
        self.address = self.address or f"127.0.0.1:{free_ports(1)[0]}"
        self.process = subprocess.Popen(
            [
                BINARY,
                "node",
                "--log",
                "error",
                "--until-input-ends",
                "--listen",
                self.address,
                *self.flags,
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env=environment(),
        )

    def wait_until_serving(self) -> None:
        """Waits until the node reports its address."""
        assert self.process.stdout is not None
        readable, _, _ = select.select([self.process.stdout], [], [], _START_TIMEOUT_SECONDS)
        assert readable, f"the node did not start within {_START_TIMEOUT_SECONDS} s"
        line = self.process.stdout.readline()
        assert line, "the node exited while it started"
        assert json.loads(line)["listening"] == self.address

    def kill(self) -> None:
        """Kills the node with SIGKILL."""
        self.process.send_signal(signal.SIGKILL)
        self.end()

    def pause(self) -> None:
        """Suspends the process with SIGSTOP."""
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Continues the process after :meth:`pause`."""
        self.process.send_signal(signal.SIGCONT)

    def end(self) -> None:
        """Ends the process if it runs, and closes its pipes."""
        if not hasattr(self, "process"):
            return
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        for pipe in (self.process.stdin, self.process.stdout):
            if pipe is not None:
                pipe.close()


def metric(node: NodeProcess, name: str) -> float:
    """The sum of a metric of a node over all labels."""
    with urllib.request.urlopen(f"http://{node.address}/metrics", timeout=5) as response:
        lines = response.read().decode().splitlines()
    return sum(
        float(line.rpartition(" ")[2])
        for line in lines
        if line.startswith(name) and not line.startswith("#")
    )


def labels(address: str, connection: str) -> list[str]:
    """The label of each request in the queue of ``PLATFORM/CONNECTION``."""
    url = f"http://{address}/v1/connections/{connection}/waiters"
    with urllib.request.urlopen(url, timeout=10) as response:
        return [waiter.get("label") or "" for waiter in json.load(response)["waiters"]]


@dataclass
class Cluster:
    """A cluster of three nodes."""

    nodes: list[NodeProcess]

    @classmethod
    def start(cls, directory: Path, flags: Sequence[str] = ()) -> Cluster:
        """Starts the nodes with these flags, and waits until each owns connections."""
        peers = [f"127.0.0.1:{port}" for port in free_ports(3)]
        cluster = cls(
            [
                NodeProcess(
                    [
                        "--data",
                        str(directory / str(index)),
                        "--peer-listen",
                        peer,
                        "--peers",
                        ",".join(peers),
                        "--expect",
                        "3",
                        "--cold-start-hold",
                        "0s",
                        *flags,
                    ]
                )
                for index, peer in enumerate(peers)
            ]
        )
        try:
            for node in cluster.nodes:
                node.spawn()
            for node in cluster.nodes:
                node.wait_until_serving()
            wait_until(cluster.is_complete, within=30, what="a cluster of three owners")
        except BaseException:
            cluster.end()
            raise
        return cluster

    @property
    def addresses(self) -> list[str]:
        """The addresses of the nodes."""
        return [node.address for node in self.nodes]

    def run_cli(self, *arguments: str) -> str:
        """Runs a subcommand of the binary, and returns its output."""
        command = [BINARY, *arguments, "--node", ",".join(self.addresses)]
        run = subprocess.run(
            command, check=False, capture_output=True, text=True, env=environment(), timeout=30
        )
        if run.returncode == _USAGE_ERROR:
            raise ValueError(run.stderr)
        return run.stdout

    def is_complete(self) -> bool:
        """Whether all nodes report the same ring with three members."""
        status = json.loads(self.run_cli("status", "--json"))
        rings = {
            (node.get("cluster"), node.get("epoch"), len(node.get("members", [])))
            for node in status["nodes"]
        }
        return len(rings) == 1 and all(members == 3 for _, _, members in rings)

    def owner(self, platform: str, connection: str) -> str:
        """The address of the node that owns a connection, or an empty string without an owner."""
        output = self.run_cli("owner", "--platform", platform, "--connection", connection, "--json")
        return str(json.loads(output)["address"]) if output else ""

    def isolate(self, node: NodeProcess) -> None:
        """Cuts a node off from the others. Clients still reach it."""
        own = json.loads(Cluster([node]).run_cli("status", "--json"))["nodes"][0]
        others = [member for member in own["members"] if member != own["node"]]
        Cluster([node]).run_cli("fault", "partition", *others)

    def node_at(self, address: str) -> NodeProcess:
        """The node with this address."""
        return next(node for node in self.nodes if node.address == address)

    def end(self) -> None:
        """Ends all nodes."""
        for node in self.nodes:
            node.end()
