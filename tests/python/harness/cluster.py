"""Runs a cluster of three nodes as processes."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .node import NodeProcess
from .polling import wait_until
from .ports import free_addresses
from .settings import PATIENCE, environment

_USAGE_ERROR = 2
"""The program's exit code for arguments that it does not know."""


@dataclass
class Cluster:
    """A cluster of three nodes, or some of them. A ``with`` block ends them."""

    nodes: list[NodeProcess]

    @classmethod
    def start(cls, directory: Path, flags: Sequence[str] = (), **options: Any) -> Cluster:
        """Starts the nodes with these flags, and waits until each owns connections.

        ``options`` are further arguments of :class:`NodeProcess`.
        """
        peers = free_addresses(3)
        shared = ["--peers", ",".join(peers), "--expect", "3", "--cold-start-hold", "0s", *flags]
        own = [["--data", str(directory / str(i)), "--peer-listen", peers[i]] for i in range(3)]
        cluster = cls([NodeProcess([*each, *shared], **options) for each in own])
        try:
            for node in cluster.nodes:
                node.spawn()
            for node in cluster.nodes:
                node.wait_until_serving()
            wait_until(cluster.is_complete, what="a cluster of three owners")
        except BaseException:
            cluster.end()
            raise
        return cluster

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.end()

    @property
    def addresses(self) -> list[str]:
        """The addresses of the nodes."""
        return [node.address for node in self.nodes]

    def run_cli(self, *arguments: str) -> str:
        """Runs a subcommand of the binary, and returns its output."""
        run = subprocess.run(
            [self.nodes[0].program, *arguments, "--node", ",".join(self.addresses)],
            check=False,
            capture_output=True,
            text=True,
            env=environment(),
            timeout=PATIENCE,
        )
        if run.returncode == _USAGE_ERROR:
            raise ValueError(run.stderr)
        return run.stdout

    def is_complete(self) -> bool:
        """Whether all nodes report the same ring with three members."""
        reports = json.loads(self.run_cli("status", "--json") or "{}").get("nodes", [])
        rings = {
            (node.get("cluster"), node.get("epoch"), len(node.get("members", [])))
            for node in reports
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
