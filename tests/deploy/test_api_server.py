"""A real control plane accepts all overlays and charts, and puts their pods on all machines."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import wait_until

from control_plane import ControlPlane
from manifests import (
    CHART,
    OVERLAYS,
    Resource,
    helm,
    kustomize,
    overlay,
    own_chart,
    own_deployment,
    workload,
)
from programs import PATIENCE_SECONDS, VERSION

# By its own rules, the scheduler fills the large machine, which is empty and has the images.
MACHINES = {"large": ("640", "2560Gi"), "small-1": ("40", "80Gi"), "small-2": ("40", "80Gi")}


@pytest.fixture(scope="module")
def kubernetes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ControlPlane]:
    plane = ControlPlane(tmp_path_factory.mktemp("kubernetes"))
    try:
        plane.start()
        plane.apply([each for name in MACHINES for each in machine(name)], "machines")
        plane.start_controllers()
        yield plane
    finally:
        plane.stop()


def machine(name: str) -> Iterator[Resource]:
    """A Node, and a pod that takes most of a small one."""
    cpu, memory = MACHINES[name]
    names = ["connectors-worker:latest", f"turnstile:{VERSION}"] if name == "large" else []
    images = [{"names": [image], "sizeBytes": 10 << 30} for image in names]
    yield {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
        "status": {"capacity": {"cpu": cpu, "memory": memory, "pods": "110"}, "images": images},
    }
    requests = {"cpu": "30", "memory": "60Gi"}
    container = {"name": "other", "image": "other", "resources": {"requests": requests}}
    yield {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}
    yield {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {"nodeName": name, "serviceAccountName": name, "containers": [container]},
    }


def check_pods(kubernetes: ControlPlane, namespace: str, count: int) -> None:
    """The pods are on all machines, and the headless Service selects them."""

    def scheduled() -> list[Resource] | None:
        pods = [pod for pod in kubernetes.get("pods", namespace) if "nodeName" in pod["spec"]]
        return pods if len(pods) == count else None

    pods = wait_until(scheduled, PATIENCE_SECONDS, f"{count} scheduled pods")
    assert {pod["spec"]["nodeName"] for pod in pods} == MACHINES.keys()
    services = [each["spec"] for each in kubernetes.get("services", namespace)]
    (peers,) = (service for service in services if service["clusterIP"] == "None")
    assert peers["publishNotReadyAddresses"]
    assert all(peers["selector"].items() <= pod["metadata"]["labels"].items() for pod in pods)


@pytest.mark.parametrize("name", OVERLAYS)
def test_an_overlay_spreads_its_pods_over_machines(kubernetes: ControlPlane, name: str) -> None:
    kubernetes.apply(overlay(name), name)
    resources = copy.deepcopy(overlay(name))
    spec = workload(resources)["spec"]
    # No storage driver runs here, and a pod is not scheduled without its volume.
    if claims := spec.pop("volumeClaimTemplates", None):
        volumes = spec["template"]["spec"]["volumes"]
        volumes += [{"name": claim["metadata"]["name"], "emptyDir": {}} for claim in claims]
        name += "-without-volumes"
        kubernetes.apply(resources, name)
    check_pods(kubernetes, name, spec["replicas"])


@pytest.mark.parametrize("components", [("sidecar", "secure", "settings"), ("in-process",)])
def test_an_own_deployment_with_components_is_valid(
    kubernetes: ControlPlane, tmp_path: Path, components: tuple[str, ...]
) -> None:
    own = [own_deployment(label="true"), own_deployment("other")]
    kubernetes.apply(kustomize(tmp_path, ["base", *own], *components), components[0])


def test_helm_installs_the_example(kubernetes: ControlPlane, example_chart: Path) -> None:
    kubernetes.helm("install", "workers", example_chart, "-n", "example", "--create-namespace")
    check_pods(kubernetes, "example", 4)


def test_helm_changes_the_settings_of_a_cluster_without_replacing_pods(
    kubernetes: ControlPlane,
) -> None:
    release = ("turnstile", CHART, "--namespace=chart", "--set=insecure=true")
    release += ("--set=persistence.enabled=false",)
    notes = kubernetes.helm("install", *release, "--create-namespace")
    assert "TURNSTILE_NODES=turnstile.chart.svc:7878" in notes
    check_pods(kubernetes, "chart", 3)
    (before,) = kubernetes.get("statefulsets", "chart")
    kubernetes.helm("upgrade", *release, "--set=settings=max_keys = 1000")
    (after,) = kubernetes.get("statefulsets", "chart")
    assert after["spec"] == before["spec"]
    (settings,) = kubernetes.get("configmaps", "chart")
    assert settings["data"] == {"turnstile.toml": "max_keys = 1000"}


def test_the_charts_are_valid_with_all_options(
    kubernetes: ControlPlane, example_chart: Path, tmp_path: Path
) -> None:
    node = {
        "tlsSecret": "tls",
        "accessSecret": "access",
        "settings": "",
        "settingsConfigMap": "own",
        "env": [{"name": "TURNSTILE_LOG", "value": "debug"}],
        "networkPolicy": {"clients": [{"podSelector": {"matchLabels": {"app": "prometheus"}}}]},
    }
    chart = own_chart(example_chart, tmp_path, own_deployment())
    kubernetes.apply(helm(chart, turnstile=node), "own-chart")
    pod = own_deployment()["spec"]["template"]["spec"]
    options = {key: pod[key] for key in ("affinity", "tolerations", "topologySpreadConstraints")}
    options |= {
        "imagePullSecrets": [{"name": "registry"}],
        "nodeSelector": {"disk": "ssd"},
        "podAnnotations": {"prometheus.io/scrape": "true"},
        "priorityClassName": "high",
        "persistence": {"storageClass": "fast"},
    }
    longest_release = "r" * 53
    kubernetes.apply(helm(CHART, longest_release, **node, **options), "all-options")
