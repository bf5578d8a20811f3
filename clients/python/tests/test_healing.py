"""Workers with embedded nodes in memory, of which a machine with two voters dies."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import socketserver
import struct
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from harness import BINARY, IS_LONG, MEASUREMENTS, PATIENCE, environment, free_ports, wait_until

HOLD_SECONDS = 1
HEALED_WITHIN_SECONDS = 20

WORKER = """
import sys
from turnstile import Connection, NotNow, RateLimit, Turnstile
with Turnstile.embedded() as client:
    print("ready", flush=True)
    for line in sys.stdin:
        verb, name, count, seconds = line.split()
        limit = RateLimit(int(count), int(seconds))
        # Unlike a try, a longest wait outlasts an election.
        max_wait = 600 if verb == "try" else None
        try:
            client.acquire(Connection("test", name, rate_limit=limit), max_wait=max_wait).done()
            print("granted", flush=True)
        except NotNow:
            print("refused", flush=True)
"""


class Pod:
    def __init__(self, ip: str, variables: dict[str, str]) -> None:
        self.ip, self.address = ip, variables["TURNSTILE_LISTEN"]
        self.worker = subprocess.Popen(
            [sys.executable, "-c", WORKER],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env=environment() | variables,
        )

    def read(self) -> str:
        assert self.worker.stdout is not None
        return str(self.worker.stdout.readline()).strip()

    def ask(self, line: str) -> str:
        assert self.worker.stdin is not None
        self.worker.stdin.write(line + "\n")
        self.worker.stdin.flush()
        return self.read()

    def get(self, path: str) -> Any:
        """Waits for a successful answer, because a stall can cause an election."""

        def answer() -> Any:
            try:
                with urllib.request.urlopen(url, timeout=PATIENCE) as response:
                    return json.load(response)
            except urllib.error.HTTPError as error:
                error.close()

        url = f"http://{self.address}{path}"
        return wait_until(answer, what=url)

    def kill(self) -> None:
        """Kills the worker and its node, so that neither hands anything over."""
        if self.worker.poll() is None:
            self.worker.send_signal(signal.SIGSTOP)
            for children in Path(f"/proc/{self.worker.pid}/task").glob("*/children"):
                for node in children.read_text().split():
                    os.kill(int(node), signal.SIGKILL)
            self.worker.kill()
        self.worker.communicate()


class Deployment(socketserver.UDPServer):
    """Pods with addresses of their own, and the name server that lists them."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.pods: list[Pod] = []
        self.listed: list[str] = []
        self.ports = free_ports(2)

    def finish_request(self, request: Any, client_address: Any) -> None:
        query, server = request
        question = query[12 : query.index(0, 12) + 5]
        ips = list(self.listed) if question[-4:-2] == struct.pack(">H", 1) else []
        header = query[:2] + struct.pack(">5H", 0x8180, 1, len(ips), 0, 0)
        record = struct.pack(">HHHIH", 0xC00C, 1, 1, 1, 4)
        answers = b"".join(record + socket.inet_aton(ip) for ip in ips)
        server.sendto(header + question + answers, client_address)

    def start(self, count: int) -> list[Pod]:
        for _ in range(count):
            ip, (public, peer) = f"127.0.5.{len(self.pods) + 1}", self.ports
            self.listed.append(ip)
            settings = {
                "BIN": BINARY,
                "PEERS": f"dns:pods.example:{peer}",
                "NAMESERVER": f"127.0.0.1:{self.server_address[1]}",
                "EXPECT": "3",
                "LISTEN": f"{ip}:{public}",
                "PEER_LISTEN": f"{ip}:{peer}",
                "COLD_START_HOLD": f"{HOLD_SECONDS}s",
                "HEAL_DELAY": "4s",
                "LOG": "error",
            }
            self.pods.append(Pod(ip, {f"TURNSTILE_{key}": text for key, text in settings.items()}))
        return self.pods[-count:]


@pytest.fixture
def deployment() -> Iterator[Deployment]:
    with Deployment() as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server
        for pod in server.pods:
            with contextlib.suppress(ValueError):
                pod.kill()
        server.shutdown()


@pytest.mark.parametrize("run", range(20 if IS_LONG else 1))
def test_embedded_nodes_heal_with_their_windows_and_limits(
    deployment: Deployment, run: int
) -> None:
    pods = deployment.start(4)
    assert [pod.read() for pod in pods] == ["ready"] * 4
    wait_until(lambda: all(len(pod.get("/v1/cluster")["members"]) == 4 for pod in pods))

    def three_voters() -> list[Pod]:
        voters = [pod for pod in pods if pod.get("/v1/cluster")["role"] == "voter"]
        return voters if len(voters) == 3 else []

    voters = wait_until(three_voters)
    survivor = voters[2]
    assert survivor.ask("throttle daily 1 86400") == "granted"
    limit = ["--platform=test", "--connection=strict", "--limit=1/1h", f"--node={survivor.address}"]
    command = [BINARY, "limits", "set", *limit]
    wait_until(lambda: subprocess.run(command, env=environment()).returncode == 0)
    # The two other voters are a majority, so the survivor may not have the entries yet.
    committed = max(pod.get("/v1/cluster")["appliedIndex"] for pod in voters)
    wait_until(lambda: survivor.get("/v1/cluster")["appliedIndex"] >= committed)
    limits = survivor.get("/v1/limits")

    began = time.monotonic()
    for pod in voters[:2]:
        pod.kill()
        deployment.listed.remove(pod.ip)
    new = deployment.start(2)
    assert survivor.ask("throttle waits 1 1") == "granted"
    outage = time.monotonic() - began
    MEASUREMENTS.append(f"embedded nodes granted again {outage:.1f} s after the kill (run {run})")
    assert not IS_LONG or outage <= HEALED_WITHIN_SECONDS + HOLD_SECONDS
    assert [pod.read() for pod in new] == ["ready"] * 2
    assert new[0].ask("throttle strict 9 1") == "granted"
    assert [new[1].ask(f"try {name} 1 86400") for name in ("daily", "strict")] == ["refused"] * 2
    assert new[0].get("/v1/limits") == limits
