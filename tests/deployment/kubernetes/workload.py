"""A team's Deployment, to which Helm or Kustomize adds Turnstile. The real controllers run it."""

import json
import re
import shutil
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import yaml
from harness import PATIENCE, ROOT, free_ports, wait_until

from cluster import Cluster
from control_plane import ControlPlane
from kubelet import RunningPod
from manifests import LABEL
from namespace import Namespace

NAME = "x"
"""Of the Deployment and the release. `Namespace` knows the Lease and the Secret of that release."""

COMPONENTS = {"kustomize": "turnstile", "in-process": "turnstile-in-process"}

_TEMPLATE = """{{ define "own" }}{{ toYaml .Values.own }}{{ end }}
{{ if .Values.isPlain }}{{ include "own" . }}
{{ else }}{{ include "turnstile.withSidecar" (list . "own") }}{{ end }}"""


class Workload(Cluster[RunningPod]):
    def __init__(self, api, folder):
        super().__init__()
        self.namespace = Namespace(api)
        self.port, self.probe_port = free_ports(2)
        self.variables = {
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(api.port),
        }
        self.images = {}
        """The binaries of images other than today's."""
        self.source = ROOT
        """The checkout with the manifests."""
        self.worker = ROOT / "tests/deployment/kubernetes/embedded_worker.py"
        """The program of a container that embeds its node."""
        self.may_start = True
        """That of the pods which are created next."""
        self.labels = {}
        """Those of the Deployment, besides the one that Kustomize needs."""
        self.pod = {"containers": [{"name": "worker", "image": "worker"}]}
        template = {"metadata": {"labels": {"app": NAME}}, "spec": self.pod}
        self.spec = {"selector": {"matchLabels": {"app": NAME}}, "template": template}
        self.threads = ThreadPoolExecutor(256)
        self.folder = folder
        self._plane = ControlPlane(api.certificate.parent)
        self._closed = threading.Event()

    def __enter__(self):
        namespace = {"metadata": {"name": self.namespace.name}}
        self.namespace.api.call("POST", "/api/v1/namespaces", namespace)
        version = self.namespace.get("pods", "")["metadata"]["resourceVersion"]
        self._watching = self.threads.submit(self._watch, version)
        return self

    def __exit__(self, *_):
        self._closed.set()
        self._watching.result()
        for meter in self._meters:
            meter.stop()
        # Otherwise the logs would end with the reactions to each other's end.
        for pod in self.working():
            pod.lose_machine()
        for pod in self.pods:
            print(f"--- {pod.name} at {pod.ip}", file=sys.stderr)
            pod.close()

    def kubectl(self, *arguments):
        return self._plane.kubectl(f"--namespace={self.namespace.name}", *arguments)

    def helm(self, *arguments):
        return self._plane.helm(f"--namespace={self.namespace.name}", *arguments)

    def apply(self, set_up, replicas, *flags, is_plain=False, **values):
        """Installs or upgrades by one command. With `is_plain`, the Deployment has no Turnstile."""
        own = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME}}
        own["spec"] = {**self.spec, "replicas": replicas}
        if set_up in COMPONENTS:
            own["metadata"]["labels"] = self.labels | ({} if is_plain else {LABEL: "true"})
            self._copy("kubernetes", "ours")
            components = [] if is_plain else [f"ours/components/{COMPONENTS[set_up]}"]
            self._write("own.yaml", own)
            self._write(
                "kustomization.yaml",
                {"resources": ["own.yaml"], "components": components, **values},
            )
            self.namespace.lease_name = "turnstile-peers-cluster"
            self.kubectl("apply", "-k", self.folder, *flags)
            return
        self._copy("helm/turnstile/charts", "charts")
        library = {"name": "turnstile-library", "version": "*", "alias": "turnstile"}
        chart = {"apiVersion": "v2", "name": NAME, "version": "1.0.0", "dependencies": [library]}
        self._write("Chart.yaml", chart)
        values = {"own": own, "isPlain": is_plain, "turnstile": values}
        self._write("values.yaml", values)
        (self.folder / "templates").mkdir(exist_ok=True)
        (self.folder / "templates/all.yaml").write_text(_TEMPLATE)
        self.helm("upgrade", "--install", NAME, self.folder, *flags)

    def install(self, set_up, replicas, **values):
        """Applies, and returns the id of the cluster once all pods are in it."""
        self.apply(set_up, replicas, **values)
        self.settle(replicas)
        return self.until_complete()

    def scale(self, replicas):
        self.namespace.patch("deployments", NAME, {"spec": {"replicas": replicas}})

    def living(self):
        return [pod for pod in self.pods if not pod.has_ended]

    def settle(self, count, without=()):
        """Waits until exactly so many pods exist, all are ready, and none is among `without`."""

        def is_settled():
            pods = self.living()
            for pod in pods:
                pod.check_kubelet()
            staying = [it for it in pods if it.is_ready and not (it.is_deleted or it in without)]
            return len(pods) == len(staying) == count

        wait_until(is_settled, 2 * PATIENCE, f"{count} ready pods")

    def foundings(self):
        return self.logs().count("founded a cluster")

    def _write(self, name, content):
        (self.folder / name).write_text(yaml.safe_dump(content))

    def _copy(self, source, target):
        """Copies manifests, with free ports."""
        ports = {"7878": self.port, "7879": self.probe_port, "7978": self.namespace.peer_port}
        shutil.rmtree(self.folder / target, ignore_errors=True)
        shutil.copytree(self.source / "deploy" / source, self.folder / target)
        # The bounds of the ranges in a NetworkPolicy stay.
        pattern = f"({'|'.join(ports)})(?!, endPort)"
        for file in (self.folder / target).rglob("*.*"):
            file.write_text(re.sub(pattern, lambda it: str(ports[it[0]]), file.read_text()))

    def _watch(self, version):
        api, known = self.namespace.api, {}
        while not self._closed.is_set():
            query = f"watch=1&timeoutSeconds=3&allowWatchBookmarks=true&resourceVersion={version}"
            with api.connection() as link:
                headers = {"Authorization": f"Bearer {api.token}"}
                link.request("GET", f"{self.namespace.path('pods')}?{query}", headers=headers)
                for event in map(json.loads, link.getresponse()):
                    about = event["object"]["metadata"]
                    version = about["resourceVersion"]
                    if event["type"] == "BOOKMARK":
                        continue
                    if about["uid"] not in known:
                        known[about["uid"]] = RunningPod(self, event["object"])
                        self.pods.append(known[about["uid"]])
                    if "deletionTimestamp" in about or event["type"] == "DELETED":
                        known[about["uid"]].is_deleted = True
