"""Faults of pods and of the API server, with the real manifests and controllers."""

import subprocess
import time

import pytest
from harness import PATIENCE, wait_until

import state
from figures import Figure, pause
from kubelet import status_of
from meter import PER_MINUTE, PER_SECOND, TIGHT
from relay import Relay

pytestmark = pytest.mark.long


def problems(workload):
    try:
        page = workload.run_cli("doctor")
    except subprocess.CalledProcessError as error:
        page = error.stdout
    return [line for line in page.splitlines() if line.startswith("problem")]


@pytest.fixture
def api_access(api, workload):
    with Relay(api) as relay:
        workload.variables["KUBERNETES_SERVICE_PORT"] = str(relay.port)
        yield relay


@pytest.mark.parametrize("set_up", ["helm", "in-process"])
def test_workers_start_and_stay_ready_without_a_majority(workload, set_up):
    workload.install(set_up, 3)
    survivor, *lost = workload.living()
    wait_until(lambda: survivor.call("GET", "/readyz")[0] == 200, what="the first readiness")
    for pod in lost:
        pod.lose_machine()
    wait_until(lambda: survivor.call("GET", "/readyz")[0] == 503, what="the outage")
    workload.scale(4)
    workload.settle(4)
    new = workload.living()[-1]
    if set_up == "in-process":
        wait_until(lambda: "the worker has started" in new.node.output, what="the worker")
    assert [status_of(it.ip, workload.probe_port, "/readyz") for it in (survivor, new)] == [503] * 2


@pytest.mark.parametrize("set_up", ["helm", "in-process"])
def test_two_voters_in_a_crash_loop_are_replaced(workload, figures, set_up):
    workload.install(set_up, 5)
    state.set_up(workload)
    meter, voters = workload.meter(PER_SECOND, *TIGHT), workload.by_role()[:2]
    for pod in voters:
        pod.crash()
    began = time.monotonic()
    # Prefetched slots outlast the majority for a moment.
    seconds = meter.first_grant(PER_SECOND, began + 2) - began
    figures.check(Figure("two voters in a crash loop: per second", seconds, 15))
    for pod in voters:
        pod.may_start = True
    workload.settle(5)
    assert workload.until_complete() == workload.namespace.holder()
    state.check_settings(workload)
    meter.check_limits()


@pytest.mark.slow
@pytest.mark.parametrize("set_up", ["in-process", "helm"])
def test_pods_in_their_init_containers_stop_nothing(workload, figures, set_up):
    workload.pod["initContainers"] = [{"name": "migrate", "image": "worker"}]
    cluster = workload.install(set_up, 3)
    began, meter = time.monotonic(), workload.meter(PER_SECOND)
    workload.may_start = False
    workload.scale(7)
    meter.grants_in(170)
    figures.check(pause("4 of 7 pods initialise for 170 s", meter.longest_pause(PER_SECOND, began)))
    for pod in workload.pods:
        pod.may_start = True
    workload.settle(7)
    assert workload.until_complete() == cluster


@pytest.mark.slow
def test_a_majority_that_has_stopped_without_the_api_resumes_with_it(workload, api_access, figures):
    cluster = workload.install("helm", 5)
    leader, *_, last = workload.by_role()
    meter = workload.meter(PER_MINUTE, *TIGHT)
    api_access.refuse()
    last.lose_machine()
    meter.first_grant(PER_MINUTE, time.monotonic() + 110)
    wait_until(lambda: leader.call("GET", "/readyz")[0] == 503, what="the stop")
    wait_until(lambda: "nothing is granted" in leader.node.output, what="the warning")
    api_access.open()
    began = time.monotonic()
    seconds = meter.first_grant(PER_MINUTE, began) - began
    figures.check(Figure("the API server returns, and a pod is still lost", seconds, 5))
    assert workload.namespace.holder() == cluster
    meter.check_limits()


def test_a_container_restarts_with_its_key_and_its_log_while_the_api_is_down(workload, api_access):
    cluster = workload.install("kustomize", 3)
    api_access.refuse()
    pod = workload.by_role()[-1]
    pod.crash()
    pod.may_start = True
    wait_until(lambda: pod.status().get("cluster") == cluster, what="the node's return")


def test_emptying_the_secret_rotates_the_key_without_a_pause(workload, figures):
    cluster = workload.install("kustomize", 3)
    began, meter = time.monotonic(), workload.meter(PER_SECOND)
    old = workload.namespace.get("secrets", "turnstile-peers-key")["data"]
    workload.kubectl("patch", "secret", "turnstile-peers-key", "-p", '{"data":null}')
    workload.scale(4)
    workload.settle(4)
    assert workload.until_complete() == cluster
    assert workload.namespace.get("secrets", "turnstile-peers-key")["data"] != old
    figures.check(pause("the key is rotated", meter.longest_pause(PER_SECOND, began)))


def test_doctor_names_a_typing_error_and_charges_that_only_the_pods_have(workload):
    # By default, a new cluster waits for whole windows, and no charge is at risk.
    workload.variables["TURNSTILE_COLD_START_HOLD"] = "60s"
    workload.install("helm", 3, checkpoint=False)
    workload.meter(PER_SECOND).grants_in(3)
    assert (problems(workload), "ERROR" in workload.logs()) == ([], False)
    workload.apply("helm", 3, checkpoint=False, settings="[limtis]")
    assert all(pod.update_volumes() for pod in workload.pods)
    (problem,) = wait_until(lambda: problems(workload), PATIENCE, "the problem")
    assert "limtis" in problem
    state.set_up(workload)
    assert any("in the pods' own volumes" in problem for problem in problems(workload))


def test_without_the_secret_of_the_key_a_rollout_waits_and_doctor_has_the_remedy(workload):
    cluster, old = workload.install("kustomize", 1), workload.living()
    workload.namespace.delete("secrets", "turnstile-peers-key")
    workload.kubectl("rollout", "restart", "deployment")
    (problem,) = wait_until(lambda: problems(workload), PATIENCE, "the problem")
    assert "kubectl create secret generic turnstile-peers-key" in problem
    workload.meter(PER_SECOND).grants_in(6)
    assert [pod for pod in workload.living() if pod.is_ready] == old
    assert workload.namespace.holder() == cluster
    workload.kubectl("create", "secret", "generic", "turnstile-peers-key")
    workload.settle(1, without=old)
    workload.take(PER_MINUTE, within=PER_MINUTE.seconds / 2)
