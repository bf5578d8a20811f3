"""What befalls an installation in a year, and the remedies that the manual gives."""

import base64
import re
import shlex
import time

import pytest
from harness import ROOT, wait_until

import state
from figures import pause
from meter import PER_MINUTE, PER_SECOND, TIGHT
from programs import ProgramError
from releases import PREVIOUS
from workload import NAME

pytestmark = pytest.mark.long

MANUAL = (ROOT / "docs/operations/kubernetes.md").read_text()
HEAL_DELAY_SECONDS = 4


def check_state(workload):
    assert workload.is_granted(PER_MINUTE), "the cluster has a cold-start wait"
    state.check_settings(workload)
    state.check_quota(workload)


def documented(start):
    """The arguments of the manual's command that begins so, without the program."""
    (command,) = re.findall(rf"^kubectl ({re.escape(start)}.*)", MANUAL, re.MULTILINE)
    return shlex.split(command)


def retire_signing_key(workload):
    """Leaves a token in its Secret whose signature the API server cannot verify."""
    volumes = workload.living()[0].spec["volumes"]
    (name,) = (volume["secret"]["secretName"] for volume in volumes if "secret" in volume)
    token = base64.b64decode(workload.namespace.get("secrets", name)["data"]["token"])
    claims, _, signature = token.rpartition(b".")
    retired = base64.b64encode(claims + b"." + signature.swapcase()).decode()
    workload.namespace.patch("secrets", name, {"data": {"token": retired}})


@pytest.mark.parametrize("set_up", ["kustomize", "helm"])
def test_a_retired_signing_key_stops_no_grant_and_the_printed_command_mends_it(workload, set_up):
    cluster = workload.install(set_up, 3)
    pods = workload.by_role()
    retire_signing_key(workload)
    assert all(pod.update_volumes() for pod in pods)
    wait_until(lambda: all(pod.reports_refused_token() for pod in pods), what="the metric")

    pods[0].crash()
    pods[0].may_start = True
    wait_until(lambda: pods[0].restarts, what="the restart")
    workload.settle(3)
    assert workload.until_complete() == cluster
    workload.take(PER_MINUTE)

    problem = wait_until(lambda: workload.problems().get("lookupFails"), what="the doctor")
    (command,) = set(re.findall(r"`kubectl (patch .*?)`", problem))
    workload.kubectl(*shlex.split(command))

    def is_mended():
        return all(pod.update_volumes() and not pod.reports_refused_token() for pod in pods)

    wait_until(is_mended, what="the new token")
    workload.scale(4)
    workload.settle(4)
    assert workload.until_complete() == cluster


def test_installations_with_different_prefixes_leave_each_other_alone(workload):
    workload.variables["TURNSTILE_HEAL_DELAY"] = f"{HEAL_DELAY_SECONDS}s"
    cluster = workload.install("kustomize", 2, namePrefix="first-")
    first = workload.living()
    workload.apply("kustomize", 3, namePrefix="second-")
    workload.settle(5)

    def grants(pod):
        return pod.call("POST", "/v1/try", PER_SECOND.request)[0] == 200

    # The first cluster would stop when its delay has passed.
    end = time.monotonic() + 5 * HEAL_DELAY_SECONDS
    while time.monotonic() < end:
        for pod in workload.living():
            wait_until(lambda pod=pod: grants(pod), what=f"a grant at {pod.name}")
    in_first = [pod for pod in workload.living() if pod.status()["cluster"] == cluster]
    assert (in_first, workload.foundings(), workload.problems()) == (first, 2, {})


def test_the_state_survives_a_revert_with_the_pruning_of_the_manual(workload):
    labels = [{"pairs": {"app": NAME}}]
    workload.install("kustomize", 3, labels=labels)
    state.set_up(workload)
    old = workload.living()
    (selector,) = (word for word in documented("apply -k . --prune") if "keep" in word)
    flags = ("--prune", "--selector", selector.replace("YOUR_LABEL", f"app={NAME}"))
    workload.apply("kustomize", 3, *flags, is_plain=True, labels=labels)
    assert workload.namespace.get("services", "")["items"] == []
    workload.settle(3, without=old)

    plain = workload.living()
    workload.apply("kustomize", 3, labels=labels)
    workload.settle(3, without=plain)
    check_state(workload)


def test_running_nodes_fill_their_secrets_again_when_all_resources_are_replaced(workload):
    workload.install("kustomize", 3)
    state.set_up(workload)
    workload.kubectl("replace", "-k", workload.folder)
    old = workload.living()
    workload.kubectl("rollout", "restart", "deployment", NAME)
    workload.settle(3, without=old)
    workload.scale(0)
    workload.settle(0)
    workload.install("kustomize", 3)
    check_state(workload)


def test_the_doctor_names_a_sidecar_that_a_busy_worker_would_starve(workload):
    workload.labels["turnstile.dev/resources"] = "none"
    workload.install("kustomize", 1)
    assert workload.problems() == {}

    def roll_out():
        old = workload.living()
        workload.apply("kustomize", 1)
        workload.settle(1, without=old)
        workload.until_complete()
        return workload.problems().get("noCpuRequest")

    workload.pod["containers"][0]["resources"] = {"requests": {"cpu": "100m"}}
    problem = roll_out()
    assert workload.living()[0].name in (problem or "")
    # The kubelet gives a container without a request the weight of its pod's limit.
    workload.pod["resources"] = {"limits": {"cpu": "1"}}
    assert roll_out() is None
    del workload.pod["resources"], workload.labels["turnstile.dev/resources"]
    assert roll_out() is None


def test_the_command_of_the_manual_drains_a_machine(workload):
    # The pods of other tests have machines with the same names.
    workload.spec["template"]["metadata"]["labels"]["test"] = workload.namespace.name
    cluster = workload.install("kustomize", 3)
    state.set_up(workload)
    leader = workload.by_role()[0]
    machine = workload.namespace.get("pods", leader.name)["spec"]["nodeName"]
    workload.namespace.api.call("POST", "/api/v1/nodes", {"metadata": {"name": machine}})
    command = [machine if word == "MACHINE" else word for word in documented("drain")]
    command.append(f"--pod-selector=test={workload.namespace.name}")
    try:
        with pytest.raises(ProgramError, match="local storage"):
            workload.kubectl(*(word for word in command if "emptydir" not in word))
        workload.kubectl(*command)
    finally:
        workload.kubectl("delete", "node", machine)
    workload.settle(3, without=[leader])
    assert workload.until_complete() == cluster
    check_state(workload)


@pytest.mark.parametrize(
    ("set_up", "values"),
    [("kustomize", {}), ("kustomize", {"namePrefix": "my-"}), ("helm", {"profile": "standard"})],
    ids=["kustomize", "prefix", "helm"],
)
def test_the_standard_set_up_of_a_release_upgrades_by_a_rollout(workload, figures, set_up, values):
    def tagged(tag):
        images = {"images": [{"name": "turnstile", "newTag": tag}]}
        return values | (images if set_up == "kustomize" else {"image": {"tag": tag}})

    workload.source = PREVIOUS.source
    workload.images["turnstile:old"] = PREVIOUS.program
    cluster = workload.install(set_up, 4, **tagged("old"))
    old = workload.living()
    assert {pod.status()["release"] for pod in old} == {"0.5.0"}
    state.set_up(workload)
    began = time.monotonic()
    meter = workload.meter(PER_SECOND, *TIGHT)

    workload.source = ROOT
    workload.apply(set_up, 4, **tagged("new"))
    workload.settle(4, without=old)
    assert (workload.until_complete(), workload.foundings()) == (cluster, 1)
    figures.check(pause("an upgrade from 0.5.0", meter.longest_pause(PER_SECOND, began)))
    check_state(workload)
    meter.check_limits()
