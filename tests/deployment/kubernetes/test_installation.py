"""Adding, scaling, upgrading and removing Turnstile, with the real manifests and controllers."""

import time

import pytest
from harness import wait_until

import state
from figures import RUNS, Figure, pause
from meter import PER_MINUTE, TIGHT
from workload import NAME

pytestmark = pytest.mark.long

FIRST_GRANT_SECONDS = 5
STANDARD = ["kustomize", "helm"]


def check_state(workload):
    assert workload.is_granted(PER_MINUTE), "the cluster has a cold-start wait"
    state.check_settings(workload)
    state.check_quota(workload)


def change_workers(workload):
    workload.pod["containers"][0]["image"] += "-next"


@pytest.mark.parametrize("size", [1, 4, 12])
@pytest.mark.parametrize("set_up", STANDARD)
def test_one_apply_adds_nodes_to_a_running_deployment(workload, figures, set_up, size):
    workload.apply(set_up, size, is_plain=True)
    workload.settle(size)
    plain, meter = workload.living(), workload.meter(PER_MINUTE, period=0.1)
    workload.apply(set_up, size)
    granted_at = meter.first_grant(PER_MINUTE, 0)
    seconds = granted_at - min(pod.started_at for pod in workload.pods if pod.started_at)
    workload.settle(size, without=plain)
    assert (workload.until_complete(), workload.foundings()) == (workload.namespace.holder(), 1)
    figures.check(Figure("added to a running Deployment", seconds, FIRST_GRANT_SECONDS))


@pytest.mark.parametrize("run", range(RUNS))
def test_scaling_through_zero_forgets_nothing_and_founds_one_cluster(workload, run):
    workload.apply(STANDARD[run % 2], 0)
    meter = workload.meter(*TIGHT)
    for step, (size, foundings) in enumerate([(1, 1), (12, 1), (1, 1), (0, 1), (4, 2)]):
        workload.scale(size)
        workload.settle(size)
        if size:
            assert workload.until_complete() == workload.namespace.holder()
        if step == 0:
            state.set_up(workload)
        assert workload.foundings() == foundings
    check_state(workload)
    meter.check_limits()


@pytest.mark.parametrize("set_up", STANDARD)
def test_the_workload_keeps_its_policy_its_budget_its_class_and_its_account(workload, set_up):
    namespace, own = workload.namespace, {"name": "own"}
    deny = {"podSelector": {}, "policyTypes": ["Ingress"]}
    namespace.create("networkpolicies", {"metadata": own, "spec": deny})
    budget = {"maxUnavailable": 1, "selector": workload.spec["selector"]}
    namespace.create("poddisruptionbudgets", {"metadata": own, "spec": budget})
    workload.pod["containers"][0]["resources"] = {"limits": {"cpu": "1", "memory": "1Gi"}}
    workload.install(set_up, 3)

    assert [it["spec"] for it in namespace.get("networkpolicies", "")["items"]] == [deny]
    pod = workload.living()[0]
    assert namespace.get("pods", pod.name)["status"]["qosClass"] == "Guaranteed"
    assert pod.spec["serviceAccountName"] == "default"
    wait_until(
        lambda: namespace.get("poddisruptionbudgets", "own")["status"]["disruptionsAllowed"],
        what="the budget",
    )
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}}
    namespace.create(f"pods/{pod.name}/eviction", eviction)
    workload.settle(3, without=[pod])


@pytest.mark.parametrize("set_up", ["kustomize", "in-process"])
@pytest.mark.parametrize(
    ("size", "surge", "unavailable"),
    [(1, "25%", "25%"), (4, "25%", "25%"), (4, "100%", 0), (4, "100%", "100%"), (2, 0, 1)],
)
def test_a_rollout_needs_no_readiness_of_the_nodes(
    workload, figures, set_up, size, surge, unavailable
):
    workload.spec["strategy"] = {
        "rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}
    }
    workload.install(set_up, size)
    state.set_up(workload)
    began, meter = time.monotonic(), workload.meter(PER_MINUTE, *TIGHT)
    for _ in range(2):
        old = workload.living()
        workload.kubectl("rollout", "restart", "deployment", NAME)
        workload.settle(size, without=old)
        workload.until_complete()
    check_state(workload)
    meter.check_limits()
    seconds = meter.longest_pause(PER_MINUTE, began)
    if set_up == "kustomize" and unavailable != "100%":
        figures.check(pause("a rollout of sidecars", seconds))
    else:
        figures.check(Figure("a rollout that may end all old nodes first", seconds, 10))


@pytest.mark.parametrize("set_up", STANDARD)
def test_the_state_survives_an_uninstall(workload, set_up):
    workload.install(set_up, 3)
    state.set_up(workload)
    if set_up == "kustomize":
        workload.kubectl("delete", "-k", workload.folder, "--selector=!turnstile.dev/keep")
    else:
        workload.helm("uninstall", NAME)
    workload.settle(0)
    workload.install(set_up, 3)
    check_state(workload)


def test_helm_keeps_the_key_and_the_state_when_it_replaces_and_rolls_back(workload):
    def key():
        return workload.namespace.get("secrets", f"{workload.namespace.service_name}-key")["data"]

    workload.install("helm", 2)
    state.set_up(workload)
    first, old = key(), workload.living()
    change_workers(workload)
    for replicas in (2, 0, 0):
        workload.apply("helm", replicas, "--force-replace", "--server-side=false")
        workload.settle(replicas, without=old)
    workload.helm("rollback", NAME, "1", "--server-side=false")
    workload.settle(2)
    assert key() == first
    check_state(workload)
