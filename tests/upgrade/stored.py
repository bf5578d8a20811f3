"""The data directories that releases have written, and what each must show when it is opened."""

from __future__ import annotations

import json
import tarfile

from harness import wait_until

from nodes import free_addresses
from releases import TODAY


class Stored:
    """The directories of one archive, unpacked into `home`."""

    def __init__(self, release, archive, home):
        expected = json.loads((release.stored / "expected.json").read_text())
        self.flags = expected["flags"]
        self.expected = expected["archives"][archive]
        self.directories = [home / name for name in self.expected["nodes"]]
        with tarfile.open(release.stored / archive) as files:
            files.extractall(home, filter="data")

    def start(self, processes, program=TODAY, **options):
        """Starts a node in each directory, without waiting for them."""
        peers = free_addresses(len(self.directories))
        nodes = []
        for directory, peer in zip(self.directories, peers, strict=True):
            cluster = ["--peer-listen", peer, "--peers", ",".join(peers)] if len(peers) > 1 else []
            flags = ["--data", directory, *cluster, *self.flags]
            nodes.append(processes.node(program, *flags, **options))
        return nodes

    def verify(self, nodes, part="checks"):
        """Sends the requests of a part of `expected.json`, each to the next node in turn."""
        found = [node.ready().cluster()["node"] for node in nodes]
        assert found == list(self.expected["nodes"].values())
        for number, check in enumerate(self.expected[part]):
            _verify(nodes[number % len(nodes)], check)


def _verify(node, check):
    answers = []

    def holds():
        request = (check["method"], check["path"], check.get("send"), check.get("headers"))
        status, body = node.request(*request)
        answers.append((status, body))
        return status == check["status"] and ("shows" not in check or shows(body, check["shows"]))

    if check.get("eventually"):
        wait_until(holds, what=check["what"])
    else:
        assert holds(), (check, answers)


def shows(found, expected):
    """Whether an answer shows what is expected. Its objects may have more fields."""
    if isinstance(expected, dict) and set(expected) == {"between"}:
        least, most = expected["between"]
        return isinstance(found, int | float) and least <= found <= most
    if isinstance(expected, dict):
        return isinstance(found, dict) and all(shows(found.get(k), v) for k, v in expected.items())
    if isinstance(expected, list):
        is_as_long = isinstance(found, list) and len(found) == len(expected)
        return is_as_long and all(map(shows, found, expected))
    return found == expected
