"""The data that releases have written, and what a node must show when it has opened each."""

from __future__ import annotations

import gzip
import json
import tarfile
import time
import zlib
from functools import cache
from pathlib import Path
from typing import Any

from harness import free_addresses, wait_until

from releases import TODAY, Release


@cache
def expectations(release: Release) -> Any:
    """The release's `expected.json`."""
    return json.loads((release.stored / "expected.json").read_text())


def avoid_end_of_period() -> None:
    """An imported quota counts in the period of its import. Periods end at full and half hours."""
    wait_until(lambda: time.time() % 1800 < 1800 - 20, what="the next half hour")


def as_if_saved_now(checkpoint: Path, folder: Path) -> Path:
    """Writes a checkpoint into ``folder``, with a date at which its charges have not aged.

    Only the first gzip member, which is the header, is replaced. The snapshot is in the extra
    fields of the next members, so unpacking the whole file would drop it.
    """
    first_member = zlib.decompressobj(wbits=16 + zlib.MAX_WBITS)
    header = json.loads(first_member.decompress(checkpoint.read_bytes()))
    header["turnstileExport"]["checkpoint"]["savedAtMillis"] = int(time.time() * 1000)
    copy = folder / checkpoint.name
    copy.write_bytes(gzip.compress(f"{json.dumps(header)}\n".encode()) + first_member.unused_data)
    return copy


class Stored:
    """The directories of one archive, unpacked into `home`."""

    def __init__(self, release, archive, home):
        self.flags = list(expectations(release)["flags"])
        self.expected = expectations(release)["archives"][archive]
        self.directories = [home / name for name in self.expected["nodes"]]
        self.peers = free_addresses(len(self.directories))
        with tarfile.open(release.stored / archive) as files:
            files.extractall(home, filter="data")

    def start(self, processes, program=TODAY, **options):
        """Starts a node in each directory, at new addresses, without waiting for them."""
        self.peers = free_addresses(len(self.directories))
        return [self.start_in(it, processes, program, **options) for it in self.directories]

    def start_in(self, directory, processes, program=TODAY, **options):
        """Starts the node of one directory, without waiting for it."""
        flags = ["--data", directory, *self.flags]
        if len(self.peers) > 1:
            own = self.peers[self.directories.index(directory)]
            flags += ["--peer-listen", own, "--peers", ",".join(self.peers)]
        return processes.node(program, *flags, **options)

    def verify(self, nodes, part="checks", directories=None):
        """Sends the requests of a part of `expected.json`, each to the next node in turn.

        The nodes run in these `directories`, by default in all.
        """
        found = [node.ready().cluster()["node"] for node in nodes]
        assert found == [self.expected["nodes"][it.name] for it in directories or self.directories]
        for number, check in enumerate(self.expected[part]):
            verify(nodes[number % len(nodes)], check)


def verify(node, check):
    """Repeats a request until it has its answer, as long as it has changed nothing.

    A stall can move a connection to another owner, which needs a moment before it shows all.
    """

    # The recorded files are never rewritten, and give stored permits back by a route that is gone.
    path = "/v1/give-back" if check["path"] == "/v1/release" else check["path"]

    def holds():
        request = (check["method"], path, check.get("send"), check.get("headers"))
        status, body = node.request(*request)
        if status == 400 and "state an estimate" in str(body):
            # Some recorded requests state no tokens. This is the changelog's step for them.
            status, body = node.request(*request[:2], check["send"] | {"tokens": 0}, request[3])
        if status == check["status"] and ("shows" not in check or shows(body, check["shows"])):
            return True
        print(check, "got", status, body)
        has_changed = check["method"] != "GET" and status < 300
        assert check.get("eventually") or not has_changed, (check, status, body)
        return False

    # What a settings file no longer declares is kept for up to 45 s.
    wait_until(holds, 120, check["what"])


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
