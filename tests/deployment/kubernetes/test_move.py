"""The steps of "Moving from the previous set-up" forget no quota, beginning with DNS."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from harness import PATIENCE, ROOT, wait_until
from harness.name_server import name_server

import state
from meter import PER_MINUTE, TIGHT
from programs import ProgramError
from releases import PREVIOUS
from workload import NAME, Workload

pytestmark = [pytest.mark.long, pytest.mark.slow]

REPLICAS = 3


@pytest.fixture
def workload(workload: Workload) -> Iterator[Workload]:
    """Has the manifests and the image of the release, and DNS records for its pods."""
    workload.source = PREVIOUS.source
    workload.images["turnstile:0.5.0"] = PREVIOUS.program
    with name_server(lambda: [pod.ip for pod in workload.living()], ttl=1) as server:
        workload.variables["TURNSTILE_NAMESERVER"] = server
        yield workload


def install_with_dns(workload: Workload, set_up: str, **values: object) -> None:
    # With DNS, the first deploy would wait.
    workload.variables["TURNSTILE_COLD_START_HOLD"] = "0s"
    workload.install(set_up, REPLICAS, **values)
    del workload.variables["TURNSTILE_COLD_START_HOLD"], workload.variables["TURNSTILE_NAMESERVER"]
    assert workload.namespace.lease() is None
    state.set_up(workload)


def roll_out(workload: Workload, set_up: str, *flags: str, **values: object) -> None:
    old = workload.living()
    workload.apply(set_up, REPLICAS, *flags, **values)
    workload.settle(REPLICAS, without=old)
    workload.until_complete()


def check_moved(workload: Workload) -> None:
    """New pods start without what the last step has deleted, and have the state."""
    old = workload.living()
    assert all("TURNSTILE_PEER_KEY_DIR" in pod.node.variables for pod in old)
    workload.kubectl("rollout", "restart", "deployment", NAME)
    workload.settle(REPLICAS, without=old)
    workload.until_complete()
    assert workload.is_granted(PER_MINUTE), "the cluster has a cold-start wait"
    state.check_settings(workload)
    state.check_quota(workload)


@pytest.mark.parametrize("server_side", ["true", "false"])
def test_a_release_of_helm_stops_and_then_moves(workload: Workload, server_side: str) -> None:
    """Helm 4 applies on the server by default, and Helm 3 on the client."""
    flag, name = f"--server-side={server_side}", f"{NAME}-turnstile"
    install_with_dns(workload, "helm")
    meter = workload.meter(*TIGHT)
    workload.source = ROOT
    with pytest.raises(ProgramError, match="Moving from the previous set-up"):
        workload.apply("helm", REPLICAS, flag)

    workload.source = PREVIOUS.source
    roll_out(workload, "helm", flag, discovery="kubernetes")

    workload.kubectl("annotate", "networkpolicy", name, "helm.sh/resource-policy=keep")
    workload.source = ROOT
    roll_out(workload, "helm", flag, discovery="kubernetes", profile="standard")

    workload.kubectl("delete", "networkpolicy", name)
    workload.kubectl("delete", "role,rolebinding", f"{name}-nodes")
    check_moved(workload)
    meter.check_limits()


def test_a_kustomization_stops_and_then_moves(workload: Workload) -> None:
    workload.pod["serviceAccountName"] = "turnstile"
    workload.spec["strategy"] = {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    fields = {
        "resources": ["own.yaml", "ours/base"],
        "components": ["ours/components/sidecar"],
        "images": [{"name": "turnstile", "newTag": "0.5.0"}],
    }
    install_with_dns(workload, "kustomize", **fields)
    meter = workload.meter(*TIGHT)
    workload.source = ROOT
    with pytest.raises(ProgramError, match="Moving from the previous set-up"):
        workload.apply("kustomize", REPLICAS, **fields)

    workload.source = PREVIOUS.source
    fields["components"].append("ours/components/kubernetes")
    roll_out(workload, "kustomize", **fields)

    workload.pod["serviceAccountName"] = "default"
    workload.source = ROOT
    roll_out(workload, "kustomize")

    workload.kubectl("delete", "networkpolicy,pdb,role,rolebinding", "turnstile-nodes")
    workload.kubectl("delete", "serviceaccount", "turnstile")
    check_moved(workload)
    meter.check_limits()


def test_a_new_node_stops_a_move_without_the_first_step(workload: Workload) -> None:
    """Kustomize cannot read what is installed, as Argo CD cannot."""
    workload.spec["strategy"] = {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    install_with_dns(
        workload,
        "kustomize",
        resources=["own.yaml", "ours/base"],
        components=["ours/components/sidecar"],
        images=[{"name": "turnstile", "newTag": "0.5.0"}],
    )
    old = workload.living()

    workload.source = ROOT
    workload.apply("kustomize", REPLICAS)
    wait_until(lambda: "Moving from the previous set-up" in workload.logs(), PATIENCE, "a refusal")

    assert [pod for pod in workload.living() if pod.is_ready] == old
    assert not any(pod.is_deleted for pod in old)
    state.check_quota(workload)
