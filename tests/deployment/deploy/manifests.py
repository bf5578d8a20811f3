"""Renders Kustomize's and Helm's files as a user would, and finds things in the result."""

from __future__ import annotations

import functools
import os
import re
import shutil
from pathlib import Path
from typing import Any

import yaml
from harness import ROOT

from programs import run

Resource = dict[str, Any]

KUBERNETES = ROOT / "deploy/kubernetes"
CHART = ROOT / "deploy/helm/turnstile"
OWN_DEPLOYMENT = Path(__file__).with_name("own_deployment.yaml")
LABEL = "turnstile.dev/node"


def parse(text: str) -> list[Resource]:
    return [resource for resource in yaml.safe_load_all(text) if resource]


@functools.cache
def overlay(name: str) -> list[Resource]:
    return parse(run("kubectl", "kustomize", KUBERNETES / "overlays" / name))


def own_deployment(name: str = "own", label: str | None = None) -> Resource:
    """A user's Deployment that has something in each list that the components add to."""
    deployment: Resource = yaml.safe_load(OWN_DEPLOYMENT.read_text().replace("NAME", name))
    if label is not None:
        deployment["metadata"]["labels"] = {LABEL: label}
    return deployment


def labelled_deployment() -> Resource:
    """One that `node_environment` can read, because it refers to no other resource."""
    deployment = own_deployment(label="true")
    del pod(deployment)["containers"][0]["envFrom"]
    return deployment


def kustomize(
    folder: Path, resources: list[Resource | str], *components: str, **fields: object
) -> list[Resource]:
    """Renders a user's kustomization. A resource that is a string is a folder of ours."""
    folder.mkdir(exist_ok=True)

    def relative(path: str) -> str:
        return os.path.relpath(KUBERNETES / path, folder)

    own = [resource for resource in resources if not isinstance(resource, str)]
    (folder / "own.yaml").write_text(yaml.safe_dump_all(own))
    kustomization = {
        "resources": ["own.yaml", *(relative(path) for path in resources if isinstance(path, str))],
        "components": [relative(f"components/{name}") for name in components],
        **fields,
    }
    (folder / "kustomization.yaml").write_text(yaml.safe_dump(kustomization))
    return parse(run("kubectl", "kustomize", folder))


def helm(chart: Path, release: str = "test", **values: object) -> list[Resource]:
    text = yaml.safe_dump(values)
    return parse(run("helm", "template", release, chart, "--values=-", text=text))


def build_example_chart(folder: Path, checkout: Path = ROOT) -> Path:
    """Copies the charts, because Helm writes the example's dependency into its folder."""
    shutil.copytree(checkout / "deploy/helm", folder / "helm")
    chart = folder / "helm/connectors-worker"
    run("helm", "dependency", "update", "--skip-refresh", chart, variables={"HOME": str(folder)})
    return chart


def own_chart(example: Path, folder: Path, *deployments: Resource) -> Path:
    """The example chart with a user's Deployments."""
    chart = Path(shutil.copytree(example, folder / "chart"))
    names = [f'"{deployment["metadata"]["name"]}"' for deployment in deployments]
    lines = [
        f"{{{{ define {name} }}}}\n{yaml.safe_dump(deployment)}{{{{ end }}}}"
        for name, deployment in zip(names, deployments, strict=True)
    ]
    lines.append(f'{{{{ include "turnstile.withSidecar" (list . {" ".join(names)}) }}}}')
    (chart / "templates/deployment.yaml").write_text("\n".join(lines))
    return chart


def named(resources: list[Resource], name: str) -> Resource:
    (found,) = (resource for resource in resources if resource["metadata"]["name"] == name)
    return found


def of_kind(resources: list[Resource], kind: str) -> list[Resource]:
    return [resource for resource in resources if resource["kind"] == kind]


def workload(resources: list[Resource]) -> Resource:
    (found,) = (each for each in resources if each["kind"] in ("Deployment", "StatefulSet"))
    return found


def pod(workload: Resource) -> Resource:
    spec: Resource = workload["spec"]["template"]["spec"]
    return spec


def node(workload: Resource) -> Resource:
    """The container in which the node runs: its own, or else the worker's."""
    containers = [*pod(workload)["containers"], *pod(workload).get("initContainers", [])]
    return next((each for each in containers if each["name"] == "turnstile"), containers[0])


def variables(container: Resource) -> dict[str, str]:
    return {each["name"]: each["value"] for each in container.get("env", []) if "value" in each}


def node_environment(resources: list[Resource]) -> dict[str, str]:
    """The variables that a kubelet gives the node of a pod named `pod-1`."""
    annotations = workload(resources)["spec"]["template"]["metadata"].get("annotations", {})
    fields = {f"metadata.annotations['{key}']": value for key, value in annotations.items()}
    fields |= {"metadata.name": "pod-1", "metadata.namespace": "default"}
    container = node(workload(resources))
    given: dict[str, str] = {}
    for source in container.get("envFrom", []):
        given |= named(resources, source["configMapRef"]["name"])["data"]
    for each in container.get("env", []):
        if "valueFrom" in each:
            given[each["name"]] = fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
        else:
            # A variable can refer only to those before it.
            given[each["name"]] = re.sub(r"\$\((\w+)\)", lambda m: given[m[1]], each["value"])
    return given


def contains(whole: object, part: object) -> bool:
    """Whether `whole` is `part` with additions, and has its lists in their order."""
    if isinstance(whole, dict) and isinstance(part, dict):
        return all(key in whole and contains(whole[key], value) for key, value in part.items())
    if isinstance(whole, list) and isinstance(part, list):
        rest = iter(whole)
        return all(any(contains(each, wanted) for each in rest) for wanted in part)
    return whole == part
