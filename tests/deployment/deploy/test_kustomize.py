"""The components change only what a user has asked for."""

from __future__ import annotations

from pathlib import Path

import pytest

from manifests import LABEL, contains, kustomize, named, own_deployment, parse, pod, workload
from programs import run

COMPONENTS = [("turnstile", "settings", "allow-peers"), ("turnstile-in-process",)]


@pytest.mark.parametrize("components", COMPONENTS, ids="+".join)
def test_only_deployments_with_the_label_are_patched(
    tmp_path: Path, components: tuple[str, ...]
) -> None:
    database = {**own_deployment("database"), "kind": "StatefulSet"}
    others = [own_deployment("other"), own_deployment("declined", "false"), database]
    labelled = [own_deployment("first", "true"), own_deployment("second", "true")]
    rendered = kustomize(tmp_path, [*others, *labelled], *components)
    for other in others:
        assert named(rendered, other["metadata"]["name"]) == other
    for name in ("first", "second"):
        assert named(rendered, name)["spec"]["template"]["metadata"]["labels"][LABEL] == "true"


@pytest.mark.parametrize("components", COMPONENTS, ids="+".join)
def test_a_deployment_keeps_what_it_has(tmp_path: Path, components: tuple[str, ...]) -> None:
    own = own_deployment(label="true")
    patched = workload(kustomize(tmp_path, [own], *components))
    assert patched != own
    assert contains(patched, own)


def test_the_variables_of_a_node_are_added_to_those_of_the_worker(tmp_path: Path) -> None:
    own = own_deployment(label="true")
    rendered = kustomize(tmp_path, [own], "turnstile-in-process")
    *kept, added = pod(workload(rendered))["containers"][0]["envFrom"]
    assert kept == pod(own)["containers"][0]["envFrom"]
    assert "TURNSTILE_PEER_LISTEN" in named(rendered, added["configMapRef"]["name"])["data"]


@pytest.mark.parametrize("component", ["turnstile", "turnstile-in-process"])
def test_two_kustomizations_with_a_component_can_be_combined(
    tmp_path: Path, component: str
) -> None:
    own = [own_deployment(label="true")]
    separate = [
        resource
        for name in ("first", "second")
        for resource in kustomize(tmp_path / name, own, component, namePrefix=f"{name}-")
    ]
    (tmp_path / "kustomization.yaml").write_text("resources: [first, second]")
    combined = parse(run("kubectl", "kustomize", tmp_path))
    assert sorted(combined, key=str) == sorted(separate, key=str)
