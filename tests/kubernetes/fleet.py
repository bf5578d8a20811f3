"""The pods of one test, and what a Deployment's controller and an operator do with them."""

from __future__ import annotations

import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from harness import BINARY, PATIENCE, environment, free_ports, wait_until

from manifests import Resource
from meter import Limit, Meter
from namespace import Namespace
from pod import Pod, Site


class Fleet:
    """A `with` block ends all pods, and fails if a node has exited by itself."""

    def __init__(self, namespace: Namespace, folder: Path, size: int) -> None:
        self.namespace = namespace
        self.size = size
        self.pods: list[Pod] = []
        self.settings = {
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(namespace.api.port),
            "TURNSTILE_PEERS": namespace.peers,
            "TURNSTILE_EXPECT": str(size // 2 + 1),
            "TURNSTILE_MEMORY": "true",
        }
        """The variables of the pods that are created next."""
        self.command: Sequence[str | Path] = ()
        """What these pods run in place of the program."""
        self._folder = folder
        (self._port,) = free_ports(1)
        self._meters: list[Meter] = []

    def __enter__(self) -> Fleet:
        return self

    def __exit__(self, *_: object) -> None:
        exited = [pod.name for pod in self.working() if not pod.node.is_running]
        for meter in self._meters:
            meter.stop()
        # Otherwise the logs would end with the reactions to each other's end.
        for pod in self.pods:
            if pod.node.is_running:
                pod.freeze()
        for pod in self.pods:
            print(f"--- {pod.name} at {pod.site.ip}", file=sys.stderr)
            pod.close()
        for pod in self.pods:
            pod.check_kubelet()
        assert not exited

    def create(self, machine: str | None = None, zone: str | None = None) -> Pod:
        """Creates a pod that has not started, by default on a machine of its own."""
        number = len(self.pods) + 1
        site = Site(f"127.0.10.{number}", self._port, machine or f"machine-{number}", zone)
        pod = Pod(self.namespace, f"worker-{number}", site, self._folder)
        pod.prepare(self.settings, self.command)
        self.pods.append(pod)
        return pod

    def start(self, count: int | None = None) -> list[Pod]:
        pods = [self.create() for _ in range(count or self.size)]
        for pod in pods:
            pod.start()
        return pods

    def found(self, count: int | None = None) -> str:
        """Starts pods, and returns the id of their cluster."""
        self.start(count)
        return self.until_complete()

    def working(self) -> list[Pod]:
        return [pod for pod in self.pods if pod.is_working]

    def until_complete(self) -> str:
        """Waits until all working pods are ready in one cluster, and returns its id."""
        pods = self.working()

        def cluster() -> str | None:
            if not all(pod.is_ready for pod in pods):
                assert all(pod.node.is_running for pod in pods), "a node has exited"
                return None
            seen = [pod.status() for pod in pods]
            roles = [status.get("role") for status in seen]
            # Two pods keep the two votes of a larger fleet, but a new cluster of two has one.
            has_voters = roles.count("voter") == 3 if len(pods) >= 3 else "voter" in roles
            has_replicas = len(pods) - roles.count("observer") >= min(len(pods), 5)
            clusters = {status.get("cluster") for status in seen}
            return clusters.pop() if has_voters and has_replicas and len(clusters) == 1 else None

        return wait_until(cluster, what=f"one cluster of {len(pods)} pods")

    def by_role(self) -> list[Pod]:
        """The working pods: the leader, the other voters, the learners and the observers."""

        def rank(pod: Pod) -> tuple[bool, int]:
            status = pod.status()
            return not status["isLeader"], ["voter", "learner", "observer"].index(status["role"])

        return sorted(self.working(), key=rank)

    def delete(self, pods: Sequence[Pod], how: signal.Signals = signal.SIGTERM) -> None:
        """Deletes pods together, and waits until their objects are gone."""
        for pod in pods:
            pod.delete(how)
        wait_until(lambda: not any(pod.is_listed for pod in pods), 2 * PATIENCE, "the pods' end")

    def roll_out(self, unavailable: int = 0, how: signal.Signals = signal.SIGTERM) -> None:
        """Replaces each pod, the leader first, with a surge of one."""
        new: list[Pod] = []
        for old in self.by_role():
            new.extend(self.start(1))
            wait_until(
                lambda: sum(not pod.is_ready for pod in new) <= unavailable, what="a ready pod"
            )
            self.delete([old], how)

    def meter(self, *limits: Limit, **options: float) -> Meter:
        """Starts to call the working pods."""
        self._meters.append(Meter(self.working, limits, **options))
        return self._meters[-1]

    def call(self, method: str, path: str, body: Resource | None = None) -> tuple[int, Any]:
        """Calls a working pod, again and again while the cluster is unavailable."""

        def answer() -> tuple[int, Any] | None:
            status, content = self.working()[-1].call(method, path, body)
            return None if status in (0, 503) else (status, content)

        return wait_until(answer, what=f"an answer to {method} {path}")

    def succeed(self, method: str, path: str, body: Resource | None = None) -> Any:
        status, content = self.call(method, path, body)
        assert status in (200, 204), content
        return content

    def is_granted(self, limit: Limit) -> bool:
        status, content = self.call("POST", "/v1/try", limit.request)
        assert status in (200, 429), content
        return status == 200

    def take(self, limit: Limit, count: int = 1, within: float = PATIENCE) -> float:
        """Waits for so many grants, and returns the time of the last."""
        for _ in range(count):
            wait_until(lambda: self.is_granted(limit), within, f"a grant of {limit.name}")
        return time.monotonic()

    def run_cli(self, *arguments: str) -> str:
        return subprocess.run(
            [BINARY, *arguments, "--node", ",".join(pod.node.address for pod in self.working())],
            env=environment(),
            stdout=subprocess.PIPE,
            text=True,
            timeout=PATIENCE,
            check=True,
        ).stdout

    def logs(self) -> str:
        return "".join(pod.node.output for pod in self.pods)
