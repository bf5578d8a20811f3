"""The set-up for workers adds a secure node, and changes nothing else about a Deployment."""

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress

import pytest
from harness import BINARY, PATIENCE, ROOT, NodeProcess, free_addresses, wait_until

from manifests import (
    helm,
    kustomize,
    named,
    node,
    node_environment,
    of_kind,
    own_chart,
    own_deployment,
    pod,
    workload,
)
from programs import ProgramError, run

SIZE = {"cpu": "1", "memory": "1Gi"}
ONLY_PEERS = [[{"port": 7978}]]


@pytest.fixture(params=["kustomize", "helm"])
def render(request, tmp_path, example_chart):
    def rendered(own, *, denies=False):
        if request.param == "kustomize":
            return kustomize(tmp_path, [own], "turnstile", *["allow-peers"] * denies)
        values = {"networkPolicy": {"defaultDeny": denies}}
        return helm(own_chart(example_chart, tmp_path, own), turnstile=values)

    return rendered


def open_ports(rendered):
    policies = of_kind(rendered, "NetworkPolicy")
    return [rule["ports"] for policy in policies for rule in policy["spec"]["ingress"]]


def yaml_blocks(page):
    return re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/operations" / page).read_text(), re.S)


def test_the_pods_get_only_a_closed_sidecar_and_its_volumes(render):
    own = own_deployment(label="true")
    del own["spec"]["replicas"], own["spec"]["strategy"], pod(own)["terminationGracePeriodSeconds"]
    rendered = render(own)
    assert not {it["kind"] for it in rendered} & {"NetworkPolicy", "PodDisruptionBudget"}
    given = node_environment(rendered)
    given.pop("TURNSTILE_CONFIG", None)
    # The node refuses an open port without TLS, unless it has `insecure`.
    assert "TURNSTILE_INSECURE" not in given
    assert given["TURNSTILE_COMMIT_INTERVAL"] == "5ms"
    run(BINARY, "config", "check", variables=given)

    patched = workload(rendered)
    assert "readinessProbe" not in pod(patched)["initContainers"].pop(0)
    added = [it for it in pod(patched)["volumes"] if it["name"].startswith("turnstile-")]
    # Cluster Autoscaler evicts no pod with an emptyDir on the machine's disk.
    assert [it["emptyDir"] for it in added if "emptyDir" in it] == [{"medium": "Memory"}]
    pod(patched)["volumes"] = [it for it in pod(patched)["volumes"] if it not in added]
    patched["spec"]["template"]["metadata"] = own["spec"]["template"]["metadata"]
    assert patched == own


def test_guaranteed_pods_stay_so_and_default_deny_opens_only_the_port_for_peers(render):
    own = own_deployment(label="true")
    for container in pod(own)["containers"] + pod(own)["initContainers"]:
        container["resources"] = {"limits": dict(SIZE)}
    rendered = render(own, denies=True)
    resources = node(workload(rendered))["resources"]
    assert (resources["requests"], resources["limits"].keys()) == (resources["limits"], SIZE.keys())
    assert open_ports(rendered) == ONLY_PEERS


@pytest.mark.parametrize("has_pod_limits", [False, True])
def test_the_node_has_no_resources_in_best_effort_pods_or_under_pod_limits(render, has_pod_limits):
    own = own_deployment(label="true")
    if has_pod_limits:
        pod(own)["resources"] = pod(own)["containers"][0]["resources"] = {"limits": SIZE}
    own["metadata"]["labels"]["turnstile.dev/resources"] = "none"
    assert not node(workload(render(own))).get("resources")


def test_the_token_and_the_key_follow_a_name_prefix(tmp_path):
    rendered = kustomize(tmp_path, [own_deployment(label="true")], "turnstile", namePrefix="my-")
    annotations = named(rendered, "my-turnstile-cluster-token")["metadata"]["annotations"]
    assert annotations["kubernetes.io/service-account.name"] == "my-turnstile-cluster"
    assert node_environment(rendered)["TURNSTILE_PEERS"] == "kubernetes:my-turnstile-peers"
    assert "my-turnstile-peers-key" in of_kind(rendered, "Role")[0]["rules"][-1]["resourceNames"]


def test_argo_cd_and_flux_never_remove_the_state_or_the_rights_to_save_it(render):
    rendered = render(own_deployment(label="true"))
    kinds = ("Secret", "ServiceAccount", "Role", "RoleBinding")
    kept = [resource for resource in rendered if resource["kind"] in kinds]
    assert len(kept) == 6
    for annotations in (resource["metadata"]["annotations"] for resource in kept):
        options = annotations.get("argocd.argoproj.io/sync-options", "").split(",")
        assert {"Prune=false", "Delete=false"} <= set(options)
        assert annotations["argocd.argoproj.io/compare-options"] == "IgnoreExtraneous"
        assert annotations["kustomize.toolkit.fluxcd.io/prune"] == "disabled"


def test_the_checkpoint_of_the_overlay_is_never_pruned_either(tmp_path):
    rendered = kustomize(tmp_path, ["overlays/standalone"], "kubernetes")
    annotations = named(rendered, "turnstile-peers-checkpoint")["metadata"].get("annotations", {})
    assert "Prune=false" in annotations.get("argocd.argoproj.io/sync-options", "")
    assert annotations["kustomize.toolkit.fluxcd.io/prune"] == "disabled"


def test_the_proxy_of_istio_is_asked_to_start_before_the_node_and_to_end_after_it(render):
    template = workload(render(own_deployment(label="true")))["spec"]["template"]
    assert template["metadata"].get("annotations", {})["sidecar.istio.io/nativeSidecar"] == "true"


def test_own_certificates_are_refused_with_the_remedy(example_chart):
    values = {"profile": "standard", "tlsSecret": "tls", "accessSecret": "access"}
    with pytest.raises(ProgramError, match="remove both, and let the workers call"):
        helm(example_chart, turnstile=values)


def test_the_manual_needs_at_most_ten_lines():
    blocks = [re.findall(r"^[^#\n]", it, re.M) for it in yaml_blocks("kubernetes.md")]
    assert [sum(map(len, it)) for it in (blocks[:2], blocks[2:5])] == [5, 9]


def test_the_readme_has_the_five_lines_of_the_manual():
    blocks = re.findall(r"```yaml\n(.*?)```", (ROOT / "README.md").read_text(), re.S)
    assert blocks == yaml_blocks("kubernetes.md")[:2]


def test_workers_start_without_a_cluster_and_the_gateway_lets_them_wait(tmp_path):
    probes, *peers = free_addresses(3)
    file = tmp_path / "turnstile.toml"
    file.write_text(f"""memory = true
        peers = {peers}
        cold_start_hold = "0s"
        gateway_allow_hosts = ["127.0.0.1"]
        upstreams.crm = {{url = "http://{probes}", rate_limits = ["9/s"]}}""")
    first, second = (NodeProcess(["--config", file, "--peer-listen", it]) for it in peers)
    first.variables = {"TURNSTILE_PROBE_LISTEN": probes}

    def passes(path):
        with suppress(OSError):
            return NodeProcess([], address=probes).get(path)

    with ThreadPoolExecutor() as threads, ExitStack() as nodes:
        nodes.callback(first.end)
        first.spawn()
        wait_until(lambda: passes("/livez"), what="the port for probes")
        call = threads.submit(first.get, "/proxy/crm/livez")
        wait_until(lambda: passes("/startz"), what="the workers' start")
        assert (passes("/readyz"), call.done()) == (None, False)
        nodes.enter_context(second)
        assert "ok" in call.result(PATIENCE)
