"""A real control plane accepts all manifests and charts, and spreads the nodes' own pods.

It also gives nodes their rights and no others, and keeps their checkpoint through an upgrade.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from harness import wait_until

from control_plane import ControlPlane
from manifests import (
    CHART,
    Resource,
    helm,
    kustomize,
    labelled_deployment,
    named,
    node,
    node_environment,
    of_kind,
    overlay,
    own_chart,
    own_deployment,
    workload,
)
from programs import PATIENCE_SECONDS, VERSION

# By its own rules, the scheduler fills the large machine, which is empty and has the images.
MACHINES = {"large": ("640", "2560Gi"), "small-1": ("40", "80Gi"), "small-2": ("40", "80Gi")}
CHECKPOINT = {"checkpoint.jsonl.gz": "c2F2ZWQ="}
LONGEST_RELEASE = "r" * 53


@pytest.fixture(scope="module", autouse=True)
def machines(kubernetes: ControlPlane) -> None:
    kubernetes.apply([each for name in MACHINES for each in machine(name)], "machines")


def machine(name: str) -> Iterator[Resource]:
    """A Node, and a pod that takes most of a small one."""
    cpu, memory = MACHINES[name]
    names = [f"turnstile:{VERSION}"] if name == "large" else []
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


def test_the_overlay_spreads_its_pods_over_machines(kubernetes: ControlPlane) -> None:
    kubernetes.apply(overlay("standalone"), "standalone")
    resources = copy.deepcopy(overlay("standalone"))
    spec = workload(resources)["spec"]
    # No storage driver runs here, and a pod is not scheduled without its volume.
    for claim in spec.pop("volumeClaimTemplates"):
        volume = {"name": claim["metadata"]["name"], "emptyDir": {}}
        spec["template"]["spec"]["volumes"].append(volume)
    kubernetes.apply(resources, "without-volumes")
    check_pods(kubernetes, "without-volumes", spec["replicas"])


def test_an_own_deployment_with_the_standard_set_up_is_valid(kubernetes, tmp_path, example_chart):
    own = own_deployment(label="true")
    for name in ("turnstile", "turnstile-in-process"):
        kubernetes.apply(kustomize(tmp_path, [own], name, "allow-peers"), name)
    kubernetes.apply(kustomize(tmp_path, [own], "turnstile", "settings"), "settings")
    values = {"profile": "standard", "networkPolicy": {"defaultDeny": True}}
    kubernetes.apply(helm(own_chart(example_chart, tmp_path, own), turnstile=values), "standard")


def test_helm_installs_the_example(kubernetes: ControlPlane, example_chart: Path) -> None:
    kubernetes.helm("install", "workers", example_chart, "-n", "example", "--create-namespace")
    wait_until(lambda: len(kubernetes.get("pods", "example")) == 4, PATIENCE_SECONDS, "4 pods")
    (peers,) = kubernetes.get("services", "example")
    for pod in kubernetes.get("pods", "example"):
        assert peers["spec"]["selector"].items() <= pod["metadata"]["labels"].items()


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
    clients = {"clients": [{"podSelector": {"matchLabels": {"app": "prometheus"}}}]}
    values = {
        "settings": "",
        "settingsConfigMap": "own",
        "env": [{"name": "TURNSTILE_LOG", "value": "debug"}],
        "networkPolicy": clients,
    }
    chart = own_chart(example_chart, tmp_path, own_deployment())
    of_sidecar = {"disruptionBudget": True, "networkPolicy": clients | {"defaultDeny": True}}
    kubernetes.apply(helm(chart, turnstile=values | of_sidecar), "own-chart")
    pod = own_deployment()["spec"]["template"]["spec"]
    options = {key: pod[key] for key in ("affinity", "tolerations", "topologySpreadConstraints")}
    options |= {
        "tlsSecret": "tls",
        "accessSecret": "access",
        "imagePullSecrets": [{"name": "registry"}],
        "nodeSelector": {"disk": "ssd"},
        "podAnnotations": {"prometheus.io/scrape": "true"},
        "priorityClassName": "high",
        "persistence": {"storageClass": "fast"},
    }
    kubernetes.apply(helm(CHART, LONGEST_RELEASE, **values, **options), "all-options")


@pytest.fixture(params=["chart", "library", "turnstile", "turnstile-in-process", "standalone"])
def with_kubernetes(
    request: pytest.FixtureRequest, tmp_path: Path, example_chart: Path
) -> tuple[str, list[Resource]]:
    """A namespace, and manifests for it that use the API of Kubernetes under names of their own."""
    namespace = f"rights-{request.param}"
    renamed = {"namePrefix": "my-", "namespace": namespace}
    match request.param:
        case "chart":
            rendered = helm(CHART, LONGEST_RELEASE, insecure=True, discovery="kubernetes")
        case "library":
            rendered = helm(example_chart)
        case "standalone":
            rendered = kustomize(tmp_path, ["overlays/standalone"], "kubernetes", **renamed)
        case component:
            rendered = kustomize(tmp_path, [labelled_deployment()], component, **renamed)
    workload(rendered)["spec"]["replicas"] = 1
    return namespace, rendered


def test_only_the_node_has_a_token_and_it_has_only_the_rights_that_it_needs(
    kubernetes: ControlPlane, with_kubernetes: tuple[str, list[Resource]]
) -> None:
    namespace, rendered = with_kubernetes
    kubernetes.apply(rendered, namespace)
    (created,) = wait_until(lambda: kubernetes.get("pods", namespace), PATIENCE_SECONDS, "a pod")
    spec = created["spec"]
    given = node_environment(rendered)
    (volume,) = (each for each in spec["volumes"] if each["name"] == "turnstile-account")
    mounts = [
        (container["name"], mount["mountPath"])
        for container in (*spec["containers"], *spec.get("initContainers", []))
        for mount in container.get("volumeMounts", [])
        if mount["name"] == volume["name"]
    ]
    assert mounts == [(node(workload(rendered))["name"], given["TURNSTILE_KUBERNETES_ACCOUNT"])]

    service = given["TURNSTILE_PEERS"].removeprefix("kubernetes:")
    secrets = [f"{service}-checkpoint"]
    assert given.get("TURNSTILE_CHECKPOINT") in (None, f"secret:{secrets[0]}")
    if workload(rendered)["kind"] == "StatefulSet":
        # The API server has added its own token to a pod, unless the manifests prevent that.
        assert [each for each in spec["volumes"] if "projected" in each] == [volume]
        account = spec["serviceAccountName"]
        sources = [source for each in volume["projected"]["sources"] for source in each.values()]
    else:
        assert rights(kubernetes, namespace, spec["serviceAccountName"]) == set()
        token = named(rendered, volume["secret"]["secretName"])
        account = token["metadata"]["annotations"]["kubernetes.io/service-account.name"]
        sources = [volume["secret"]]
        secrets.append(f"{service}-key")
    files = [item["path"] for source in sources for item in source.get("items", [source])]
    assert files == ["token", "ca.crt", "namespace"]

    assert service in [each["metadata"]["name"] for each in of_kind(rendered, "Service")]
    opaque = [each for each in of_kind(rendered, "Secret") if each["type"] == "Opaque"]
    assert sorted(each["metadata"]["name"] for each in opaque) == secrets
    assert of_kind(rendered, "Lease") == []
    assert rights(kubernetes, namespace, account) == {
        f"get services {service}",
        "list pods",
        "watch pods",
        "list endpointslices.discovery.k8s.io",
        f"get leases.coordination.k8s.io {service}-cluster",
        f"create leases.coordination.k8s.io {service}-cluster",
        f"update leases.coordination.k8s.io {service}-cluster",
        *(f"{verb} secrets {secret}" for verb in ("get", "update") for secret in secrets),
    }


def rights(kubernetes: ControlPlane, namespace: str, account: str) -> set[str]:
    """What the API server allows an account in its namespace, apart from asking about itself."""
    review = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectRulesReview",
        "spec": {"namespace": namespace},
    }
    path = "--raw=/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"
    user = f"--as=system:serviceaccount:{namespace}:{account}"
    answer = json.loads(kubernetes.kubectl("create", path, user, "-f-", text=json.dumps(review)))
    return {
        f"{verb} {f'{resource}.{group}'.rstrip('.')} {name}".rstrip()
        for rule in answer["status"]["resourceRules"]
        for verb in rule["verbs"]
        for group in rule["apiGroups"]
        for resource in rule["resources"]
        for name in rule.get("resourceNames", [""])
        if not resource.startswith("selfsubject")
    }


def save_checkpoint(kubernetes: ControlPlane, namespace: str) -> None:
    """Replaces the Secret with one that has data, as a node does."""
    secret = {**checkpoint(kubernetes, namespace), "data": CHECKPOINT}
    path = f"/api/v1/namespaces/{namespace}/secrets/{secret['metadata']['name']}"
    kubernetes.kubectl("replace", f"--raw={path}", "-f-", text=json.dumps(secret))


def checkpoint(kubernetes: ControlPlane, namespace: str) -> Resource:
    (found,) = (each for each in kubernetes.get("secrets", namespace) if each["type"] == "Opaque")
    return found


@pytest.mark.parametrize("server_side", ["true", "false"])
def test_helm_upgrade_keeps_the_checkpoint(kubernetes: ControlPlane, server_side: str) -> None:
    """Helm 4 applies on the server by default, and Helm 3 on the client."""
    namespace = f"upgrade-{server_side}"
    release = ("turnstile", CHART, f"--namespace={namespace}", f"--server-side={server_side}")
    release += ("--set=insecure=true,discovery=kubernetes,replicas=1",)
    kubernetes.helm("install", *release, "--create-namespace")
    save_checkpoint(kubernetes, namespace)
    kubernetes.helm("upgrade", *release, "--set=image.tag=next")
    assert checkpoint(kubernetes, namespace)["data"] == CHECKPOINT


def test_a_checkpoint_that_the_release_has_disowned_survives_force_replace(
    kubernetes: ControlPlane,
) -> None:
    release = ("turnstile", CHART, "--namespace=disowned", "--server-side=false")
    release += ("--set=insecure=true,discovery=kubernetes,replicas=1",)
    name = "turnstile-peers-checkpoint"
    owner = {"meta.helm.sh/release-name": "turnstile", "meta.helm.sh/release-namespace": "disowned"}
    labels = {"app.kubernetes.io/managed-by": "Helm"}
    metadata = {"name": name, "labels": labels, "annotations": owner}
    kubernetes.apply([{"apiVersion": "v1", "kind": "Secret", "metadata": metadata}], "disowned")
    kubernetes.helm("install", *release)
    save_checkpoint(kubernetes, "disowned")
    kubernetes.kubectl("annotate", "-n", "disowned", "secret", name, "meta.helm.sh/release-name-")
    kubernetes.helm("upgrade", *release, "--force-replace")
    assert checkpoint(kubernetes, "disowned")["data"] == CHECKPOINT


@pytest.mark.parametrize("server_side", ["true", "false"])
def test_kubectl_apply_keeps_the_checkpoint(
    kubernetes: ControlPlane, tmp_path: Path, server_side: str
) -> None:
    namespace = f"apply-{server_side}"
    kubernetes.apply([], namespace)
    secret = named(kustomize(tmp_path, [], "turnstile"), "turnstile-peers-checkpoint")
    apply = ("apply", f"--namespace={namespace}", f"--server-side={server_side}", "-f-")
    kubernetes.kubectl(*apply, text=yaml.safe_dump(secret))
    save_checkpoint(kubernetes, namespace)
    secret["metadata"]["labels"] = {"version": "next"}
    kubernetes.kubectl(*apply, text=yaml.safe_dump(secret))
    applied = checkpoint(kubernetes, namespace)
    assert (applied["metadata"]["labels"], applied["data"]) == ({"version": "next"}, CHECKPOINT)
