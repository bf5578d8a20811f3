"""Runs the program of any release: commands, nodes, and HTTP calls to them."""

from __future__ import annotations

import json
import select
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness import environment, free_ports, wait_until

TIMEOUT_SECONDS = 60


@dataclass(frozen=True)
class Program:
    """A `turnstile` binary."""

    path: Path

    def run(
        self, *arguments: str | Path, env: Mapping[str, str] | None = None
    ) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.path, *arguments],
            env={**environment(), **(env or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
            timeout=TIMEOUT_SECONDS,
        )

    @contextmanager
    def background(self, *arguments: str | Path, **options: Any) -> Iterator[subprocess.Popen[str]]:
        """Runs a command until the block ends."""
        command = [self.path, *arguments]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "env": environment()}
        with subprocess.Popen(command, text=True, **{**pipes, **options}) as process:
            try:
                yield process
            finally:
                process.kill()

    def node(self, *flags: str | Path, **options: Any) -> Any:
        """Runs a node on a free port until the block ends. See `ready_line`."""
        return self.background(
            "node", "--until-input-ends", "--listen", "127.0.0.1:0", *flags, **options
        )

    @contextmanager
    def cluster(self, folder: Path, *flags: str) -> Iterator[list[dict[str, Any]]]:
        """Runs three nodes until the block ends, and yields their ready lines."""
        peers = [f"127.0.0.1:{port}" for port in free_ports(3)]
        shared = ["--peers", ",".join(peers), "--cold-start-hold", "0s", "--log", "error", *flags]
        with ExitStack() as stack:
            nodes = [
                stack.enter_context(
                    self.node("--data", folder / f"node-{index}", "--peer-listen", peer, *shared)
                )
                for index, peer in enumerate(peers)
            ]
            lines = [ready_line(node) for node in nodes]

            def is_complete() -> bool:
                views = [call(line["listening"], "GET", "/v1/cluster").body for line in lines]
                has_all = all(len(view["members"]) == len(view["voters"]) == 3 for view in views)
                # A new node gets ready only after it has heard from all voters itself.
                answers = (call(line["listening"], "GET", "/readyz") for line in lines)
                return has_all and all(answer.status == 200 for answer in answers)

            wait_until(is_complete, TIMEOUT_SECONDS, "a cluster of three owners")
            yield lines


def ready_line(process: subprocess.Popen[str]) -> dict[str, Any]:
    """The line with which a server announces its address."""
    assert process.stdout is not None
    assert select.select([process.stdout], [], [], TIMEOUT_SECONDS)[0], "the server did not start"
    line = process.stdout.readline()
    assert line, "the server exited while it started"
    return json.loads(line)


@dataclass(frozen=True)
class Answer:
    """An HTTP response. The body is text unless it is JSON."""

    status: int
    headers: list[str]
    body: Any


def call(address: str, method: str, path: str, body: object = None) -> Answer:
    request = urllib.request.Request(f"http://{address}{path}", method=method)
    if body is not None:
        request.data = json.dumps(body).encode()
        request.add_header("Content-Type", "application/json")
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        response = direct.open(request, timeout=TIMEOUT_SECONDS)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        text = response.read().decode()
        is_json = "json" in response.headers.get("Content-Type", "")
        headers = [name.lower() for name in response.headers]
        return Answer(response.status, headers, json.loads(text) if is_json else text)
