"""The kubelet's work for a pod that a controller has created from the real manifests.

The node runs with the variables, volumes and probes of its container. Only paths and addresses are
mapped: each pod has one address for 0.0.0.0, and another for its own 127.0.0.1. Other containers
run no process.
"""

import base64
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from harness import BINARY, NodeProcess, wait_until

from api import ApiError
from listeners import silent
from manifests import node
from pod import LAG_SECONDS, NodeCalls

_MEMORY = "/dev/shm" if os.path.isdir("/dev/shm") else None
_WAITING = {"waiting": {"reason": "PodInitializing"}}
_RUNNING = {"running": {}}
_TERMINATED = {"terminated": {"exitCode": 0}}


def status_of(host, port, path):
    """The status of a GET request, or 0 without an answer."""
    with closing(HTTPConnection(host, port, timeout=1)) as link, suppress(OSError, HTTPException):
        link.request("GET", path)
        return link.getresponse().status
    return 0


class RunningPod(NodeCalls):
    def __init__(self, workload, resource):
        self.name, self.spec = resource["metadata"]["name"], resource["spec"]
        number = len(workload.pods) + 1
        self.ip, self._loopback = f"127.0.20.{number}", f"127.0.21.{number}"
        self.node = NodeProcess([], log=None)
        self.has_node = any(it["name"] == "turnstile-data" for it in self.spec["volumes"])
        self.is_ready = self.is_deleted = self.is_frozen = self.has_ended = False
        self.may_start = workload.may_start
        """Otherwise its init containers run, or its node's container waits for a restart."""
        self.started_at = None
        self.restarts = 0
        self._workload, self._namespace = workload, workload.namespace
        self._annotations = resource["metadata"].get("annotations", {})
        self._container = node({"spec": {"template": resource}})
        self._folders = {}
        self._reported = None
        self._readiness = {}
        self._has_started = not self.has_node
        self._closed = threading.Event()
        self._resources = ExitStack()
        self._life = workload.threads.submit(self._live)

    @property
    def is_working(self):
        return self.node.is_running and not (self.is_deleted or self.is_frozen)

    def crash(self):
        """Kills the node's container, which stays down until `may_start` is set."""
        self.may_start = False
        self._signal(signal.SIGKILL)
        self.node.process.wait()

    def lose_machine(self):
        self.is_frozen = True
        self._signal(signal.SIGSTOP)

    def check_kubelet(self):
        """Raises what has failed in the background."""
        if self._life.done():
            self._life.result()

    def close(self):
        self._closed.set()
        with self._resources:
            self._resources.callback(self.node.end)
            self._resources.callback(self._signal, signal.SIGKILL)
            self._life.result()

    def update_volumes(self):
        """Writes the files of all volumes. Returns whether their sources have them."""
        volumes = {it["name"]: it for it in self.spec["volumes"]}
        for mount in self._container["volumeMounts"]:
            volume, target = volumes[mount["name"]], mount["mountPath"]
            if target not in self._folders:
                parent = _MEMORY if volume.get("emptyDir", {}).get("medium") == "Memory" else None
                folder = self._resources.enter_context(tempfile.TemporaryDirectory(dir=parent))
                self._folders[target] = folder
            try:
                files = self._files_of(volume)
            except (ApiError, KeyError):
                return False
            for name, text in files.items():
                Path(self._folders[target], name).write_text(text)
        return True

    def process_ids(self):
        """All processes of the container: a worker has its node as a child."""
        pid = self.node.process.pid
        return [pid, *map(int, subprocess.getoutput(f"pgrep -P {pid}").split())]

    def volume_files(self):
        return [file for folder in self._folders.values() for file in Path(folder).rglob("*")]

    def _signal(self, number):
        if self.node.is_running:
            for process in self.process_ids():
                os.kill(process, number)

    def _files_of(self, volume):
        namespace = self._namespace
        if "configMap" in volume:
            return namespace.get("configmaps", volume["configMap"]["name"])["data"]
        if "secret" in volume:
            data = namespace.get("secrets", volume["secret"]["secretName"])["data"]
            items = volume["secret"]["items"]
            return {it["path"]: base64.b64decode(data[it["key"]]).decode() for it in items}
        if "projected" in volume:
            token = namespace.token("Pod", self.name, self.spec["serviceAccountName"])
            authority = namespace.api.certificate.read_text()
            return {"token": token, "ca.crt": authority, "namespace": namespace.name}
        return {}

    def _variables(self):
        fields = {f"metadata.annotations['{key}']": it for key, it in self._annotations.items()}
        fields |= {"metadata.name": self.name, "metadata.namespace": self._namespace.name}
        given = {}
        for source in self._container.get("envFrom", []):
            given |= self._namespace.get("configmaps", source["configMapRef"]["name"])["data"]
        for it in self._container["env"]:
            value = it.get("value") or fields[it["valueFrom"]["fieldRef"]["fieldPath"]]
            given[it["name"]] = re.sub(r"\$\((\w+)\)", lambda name: given[name[1]], value)
        mapped = {"0.0.0.0": self.ip, "127.0.0.1": self._loopback, **self._folders}
        pattern = f"^({'|'.join(map(re.escape, mapped))})"
        given = {key: re.sub(pattern, lambda at: mapped[at[0]], it) for key, it in given.items()}
        return given | self._workload.variables

    def _start(self):
        self.node.variables = self._variables()
        self.node.address = self.node.variables["TURNSTILE_LISTEN"]
        self.node.program = self._workload.images.get(self._container["image"], BINARY)
        if self._container["name"] != "turnstile":
            self.node.prefix = [sys.executable, self._workload.worker]
            self.node.variables["TURNSTILE_BIN"] = str(BINARY)
        self.restarts += self.started_at is not None
        self.started_at = time.monotonic()
        self.node.spawn()

    def _passes(self, kind):
        if kind not in self._container:
            return True
        probe = self._container[kind]["httpGet"]
        names = {it["name"]: it["containerPort"] for it in self._container["ports"]}
        return status_of(self.ip, names.get(probe["port"], probe["port"]), probe["path"]) == 200

    def _live(self):
        binding = {"metadata": {"name": self.name}, "target": {"name": f"machine-{self.ip}"}}
        # A pod without a machine is deleted at once.
        with suppress(ApiError):
            self._namespace.create(f"pods/{self.name}/binding", binding)
        while not self._closed.wait(LAG_SECONDS):
            if self.is_frozen:
                continue
            if self.is_deleted:
                return self._terminate()
            if self.has_node:
                is_up = self.node.is_running
                self._has_started = is_up and (self._has_started or self._passes("startupProbe"))
            self.is_ready = self._has_started and self._passes("readinessProbe")
            self._report()
            is_due = self.has_node and self.may_start and not self.node.is_running
            if is_due and self.update_volumes():
                self._start()
        return None

    def _terminate(self):
        if self.node.is_running:
            self.node.process.terminate()
            with suppress(subprocess.TimeoutExpired):
                self.node.process.wait(self.spec["terminationGracePeriodSeconds"])
            self.crash()
        self._closed.wait(LAG_SECONDS)
        self.is_ready = False
        self._report(is_last=True)
        with suppress(ApiError):
            self._namespace.delete("pods", self.name, gracePeriodSeconds=0)
        self.has_ended = True
        # An embedded node frees its port a moment after its worker has ended.
        wait_until(self._fall_silent, what="the port for peers")

    def _fall_silent(self):
        with suppress(OSError):
            self._resources.enter_context(silent((self.ip, self._namespace.peer_port)))
            return True
        return False

    def _report(self, *, is_last=False):
        has_run = self.started_at is not None

        def of(container, state):
            is_node = self.has_node and container is self._container
            if is_node:
                state = _RUNNING if self.node.is_running else _WAITING
            return {
                "name": container["name"],
                "image": container["image"],
                "ready": self.is_ready,
                "restartCount": self.restarts * is_node,
                "state": _TERMINATED if is_last else state,
                "lastState": _TERMINATED if is_node and has_run and state == _WAITING else {},
            }

        if self._readiness.get("status") != str(self.is_ready):
            now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            self._readiness = {
                "type": "Ready",
                "status": str(self.is_ready),
                "lastTransitionTime": now,
            }
        of_init = _TERMINATED if has_run else _RUNNING
        works = self._has_started or (self._reported or {}).get("phase") == "Running"
        status = {
            "phase": "Succeeded" if is_last else "Running" if works else "Pending",
            "podIP": self.ip,
            "conditions": [self._readiness],
            "initContainerStatuses": [
                of(it, of_init) for it in self.spec.get("initContainers", [])
            ],
            "containerStatuses": [
                of(it, _RUNNING if works else _WAITING) for it in self.spec["containers"]
            ],
        }
        if status != self._reported:
            try:
                self._namespace.patch("pods", f"{self.name}/status", {"status": status})
            except ApiError as error:
                if error.status != 404:
                    raise
            self._reported = status
