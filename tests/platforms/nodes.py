"""Clusters whose nodes are killed, and whose wall clocks may be shifted."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path
from unittest.mock import patch

from harness import Cluster, NodeProcess, wait_until

PATIENCE = 60
"""The longest wait for a step of a run, in seconds."""

LIBFAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)


class Nodes:
    """Three nodes whose wall clocks are ahead of the machine's by ``offset`` seconds."""

    def __init__(self, directory: Path, offset: int = 0) -> None:
        self.offset = offset
        with self._shifted_clock():
            self.cluster = Cluster.start(directory)

    def __enter__(self) -> Nodes:
        return self

    def __exit__(self, *_: object) -> None:
        self.cluster.end()

    def leader(self) -> NodeProcess:
        def search() -> str:
            reports = json.loads(self._living().run_cli("status", "--json"))["nodes"]
            leaders = [report["address"] for report in reports if report.get("isLeader")]
            return leaders[0] if len(leaders) == 1 else ""

        return self._find(search, "a leader")

    def owner(self, platform: str, connection: str) -> NodeProcess:
        return self._find(lambda: self._living().owner(platform, connection), "an owner")

    def restart(self, node: NodeProcess) -> None:
        """Starts a killed node again, once the others have taken over its connections."""

        def is_replaced() -> bool:
            reports = json.loads(self._living().run_cli("status", "--json"))["nodes"]
            return all(len(report.get("members", ())) == 2 for report in reports)

        wait_until(is_replaced, PATIENCE, "a ring without the killed node")
        with self._shifted_clock():
            node.spawn()
        node.wait_until_serving()
        wait_until(self.cluster.is_complete, PATIENCE, "the return of the node")

    def _living(self) -> Cluster:
        return Cluster([node for node in self.cluster.nodes if node.process.poll() is None])

    def _find(self, search: Callable[[], str], what: str) -> NodeProcess:
        found = ""

        def is_found() -> bool:
            nonlocal found
            found = search()
            return found in self._living().addresses

        wait_until(is_found, PATIENCE, what)
        return self.cluster.node_at(found)

    def _shifted_clock(self) -> AbstractContextManager[object]:
        """Shifts the wall clock of the processes that are started meanwhile."""
        variables = {
            "LD_PRELOAD": str(LIBFAKETIME),
            "FAKETIME": f"{self.offset:+d}",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        }
        return patch.dict(os.environ, variables if self.offset else {})
