"""What holds for the nodes of all manifests and charts."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from harness import BINARY, ROOT

from manifests import (
    CHART,
    Resource,
    helm,
    kustomize,
    labelled_deployment,
    named,
    node,
    node_environment,
    overlay,
    pod,
    workload,
)
from programs import VERSION, run

SETTINGS = "max_keys = 4711\n"
WITH_WORKERS = ["sidecar", "sidecar with settings", "in-process", "example"]
OWN_PODS = ["standalone", "standalone with settings", "standalone with Kubernetes"]
OWN_PODS += ["chart", "chart with TLS", "chart with Kubernetes"]

in_own_pods = pytest.mark.parametrize("rendered", OWN_PODS, indirect=True)


@pytest.fixture(scope="module", params=[*OWN_PODS, *WITH_WORKERS])
def rendered(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> list[Resource]:
    folder = tmp_path_factory.mktemp("own")
    settings = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "turnstile-settings"},
        "data": {"turnstile.toml": SETTINGS},
    }
    own = labelled_deployment()
    match request.param:
        case "sidecar":
            return kustomize(folder, [own], "turnstile")
        case "sidecar with settings":
            return kustomize(folder, [settings, own], "turnstile", "settings")
        case "in-process":
            return kustomize(folder, [own], "turnstile-in-process")
        case "standalone with settings":
            return kustomize(folder, [settings, "overlays/standalone"], "settings")
        case "chart":
            return helm(CHART, insecure=True, replicas=4)
        case "chart with TLS":
            return helm(CHART, tlsSecret="tls", accessSecret="access", settings=SETTINGS)
        case "standalone with Kubernetes":
            return kustomize(folder, ["overlays/standalone"], "kubernetes")
        case "chart with Kubernetes":
            return helm(CHART, insecure=True, discovery="kubernetes")
        case "example":
            return helm(request.getfixturevalue("example_chart"))
        case name:
            return overlay(name)


@pytest.fixture(scope="module")
def settings(rendered: list[Resource], tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """The settings as the node reads them from its container's variables and files."""
    container = node(workload(rendered))
    given = node_environment(rendered)
    if "TURNSTILE_CONFIG" in given:
        path = Path(given["TURNSTILE_CONFIG"])
        (mount,) = (m for m in container["volumeMounts"] if Path(m["mountPath"]) == path.parent)
        assert "subPath" not in mount
        (volume,) = (v for v in pod(workload(rendered))["volumes"] if v["name"] == mount["name"])
        file = tmp_path_factory.mktemp("settings") / path.name
        file.write_text(named(rendered, volume["configMap"]["name"])["data"][path.name])
        given["TURNSTILE_CONFIG"] = str(file)
    run(BINARY, "config", "check", "--no-files", variables=given)
    shown = run(BINARY, "config", "show", variables=given)
    return dict(re.findall(r"^(\w+) +(\S+)", shown, re.MULTILINE))


@in_own_pods
def test_expect_is_a_majority_of_the_pods(
    rendered: list[Resource], settings: dict[str, str]
) -> None:
    replicas = workload(rendered)["spec"]["replicas"]
    assert replicas / 2 < int(settings["expect"]) <= replicas


@in_own_pods
def test_the_gateway_leaves_half_of_the_memory(
    rendered: list[Resource], settings: dict[str, str]
) -> None:
    limit = node(workload(rendered))["resources"]["limits"]["memory"]
    assert int(settings["gateway_buffer_bytes"]) <= (int(limit.removesuffix("Gi")) << 30) / 2


def test_a_mounted_settings_file_is_read(
    rendered: list[Resource], settings: dict[str, str]
) -> None:
    has_file = any(each.get("data") == {"turnstile.toml": SETTINGS} for each in rendered)
    assert (settings["max_keys"] == "4711") == has_file


def test_a_node_that_waits_for_its_cluster_is_not_restarted(
    rendered: list[Resource], settings: dict[str, str]
) -> None:
    container = node(workload(rendered))
    for probe in (container.get("startupProbe"), container.get("livenessProbe")):
        if probe and probe["httpGet"]["path"] != "/livez":
            # Only on the port for probes does /startz succeed without a cluster.
            assert probe["httpGet"]["path"] == "/startz"
            assert settings["probe_listen"] == f"0.0.0.0:{probe['httpGet']['port']}"


@in_own_pods
def test_a_rollout_waits_for_each_new_node(
    rendered: list[Resource], settings: dict[str, str]
) -> None:
    probe = node(workload(rendered))["readinessProbe"]["httpGet"]
    assert probe["path"] == "/readyz"
    assert (probe.get("scheme") == "HTTPS") == (settings["tls_cert"] != "-")


def test_a_node_that_uses_kubernetes_has_the_name_of_its_pod_and_a_token(
    rendered: list[Resource], settings: dict[str, str]
) -> None:
    has_rights = any(each["kind"] == "Role" for each in rendered)
    assert settings["peers"].startswith("kubernetes:") == has_rights
    if has_rights:
        container = node(workload(rendered))
        # A node in a worker has the name of its host.
        assert settings["name"] == "pod-1" or container["name"] != "turnstile"
        mounts = container["volumeMounts"]
        assert settings["kubernetes_account"] in [mount["mountPath"] for mount in mounts]


def test_the_version_is_that_of_the_release() -> None:
    named_versions = {
        (str(file.relative_to(ROOT)), found)
        for file in (ROOT / "deploy").rglob("*.yaml")
        for found in re.findall(
            r"^ *(?:newTag|tag|version|appVersion): (.*)", file.read_text(), re.M
        )
    }
    assert named_versions
    assert [each for each in named_versions if each[1] != VERSION] == []
