"""The charts keep a user's Deployment, derive safe settings, and refuse values that can't work."""

from __future__ import annotations

from pathlib import Path

import pytest

from manifests import (
    CHART,
    contains,
    helm,
    named,
    node,
    of_kind,
    own_chart,
    own_deployment,
    pod,
    variables,
    workload,
)
from programs import ProgramError


def test_a_deployment_keeps_what_it_has(example_chart: Path, tmp_path: Path) -> None:
    own = own_deployment()
    patched = workload(helm(own_chart(example_chart, tmp_path, own)))
    assert contains(patched, own)
    assert patched["spec"]["strategy"] == own["spec"]["strategy"]
    assert pod(patched)["tolerations"] == pod(own)["tolerations"]
    assert node(patched)["restartPolicy"] == "Always"


def test_by_default_a_sidecar_is_closed_and_keeps_quotas(example_chart: Path) -> None:
    rendered = helm(example_chart, turnstile={"image": {"repository": "own"}, "settings": ""})
    given = variables(node(workload(rendered)))
    assert given["TURNSTILE_LISTEN"] == "127.0.0.1:7878"
    assert "TURNSTILE_PEER_KEY_DIR" in given
    assert "TURNSTILE_INSECURE" not in given
    assert given["TURNSTILE_CHECKPOINT"] == "secret:test-turnstile-peers-checkpoint"
    # A policy could open the workers' ports, and a second budget would block their eviction.
    assert of_kind(rendered, "NetworkPolicy") == of_kind(rendered, "PodDisruptionBudget") == []


def test_the_stated_profile_is_the_default_and_ignores_unused_values(example_chart: Path) -> None:
    unused = {"discovery": "dns", "expect": 9, "insecure": True, "tolerationSeconds": 30}
    unused |= {"clusterDomain": "own", "tlsPeerName": "own", "tlsSecret": "", "accessSecret": ""}
    assert helm(example_chart, turnstile={"profile": "standard", **unused}) == helm(example_chart)


def test_deployments_of_one_release_found_one_cluster(example_chart: Path, tmp_path: Path) -> None:
    chart = own_chart(example_chart, tmp_path, own_deployment("first"), own_deployment("second"))
    rendered = helm(chart)
    first, second = of_kind(rendered, "Deployment")
    assert variables(node(first)) == variables(node(second))
    selector = named(rendered, "test-turnstile-peers")["spec"]["selector"]
    for deployment in (first, second):
        assert contains(deployment["spec"]["template"]["metadata"]["labels"], selector)


def test_by_default_nodes_in_their_own_pods_use_dns_and_get_no_rights() -> None:
    rendered = helm(CHART, insecure=True)
    assert variables(node(workload(rendered)))["TURNSTILE_PEERS"].startswith("dns:")
    assert "serviceAccountName" not in pod(workload(rendered))
    assert not {each["kind"] for each in rendered} & {"Role", "Secret", "ServiceAccount"}


def test_without_a_checkpoint_nodes_have_no_right_to_a_secret() -> None:
    rendered = helm(CHART, insecure=True, discovery="kubernetes", checkpoint=False)
    assert variables(node(workload(rendered)))["TURNSTILE_CHECKPOINT"] == "off"
    assert of_kind(rendered, "Secret") == []
    (role,) = of_kind(rendered, "Role")
    assert all("secrets" not in rule["resources"] for rule in role["rules"])


def test_values_that_are_left_out_get_the_defaults() -> None:
    """`helm upgrade --reuse-values` leaves the newer values out, as null does."""
    assert helm(CHART, insecure=True, discovery=None, checkpoint=None) == helm(CHART, insecure=True)
    assert of_kind(helm(CHART, insecure=True, discovery="kubernetes", checkpoint=None), "Secret")


def test_two_releases_are_two_clusters() -> None:
    first, second = (helm(CHART, release, insecure=True) for release in ("first", "second"))
    selector = named(first, "first-turnstile-peers")["spec"]["selector"]
    assert contains(workload(first)["spec"]["template"]["metadata"]["labels"], selector)
    assert not contains(workload(second)["spec"]["template"]["metadata"]["labels"], selector)


@pytest.mark.parametrize(
    ("limit", "buffer"),
    [("1.5Gi", "805306368"), ("500M", "250000000"), (4_000_000_000, "2000000000"), (None, None)],
)
def test_the_gateway_gets_half_of_the_memory(limit: object, buffer: str | None) -> None:
    rendered = helm(CHART, insecure=True, resources={"limits": {"memory": limit}})
    assert variables(node(workload(rendered))).get("TURNSTILE_GATEWAY_BUFFER_BYTES") == buffer


def test_the_text_of_the_settings_is_unchanged() -> None:
    text = '\ufeff  # {{ .Values }} <ü>\r\n---\n[upstreams.data]\r\n\tdata = "a: b"  \n\n'
    rendered = helm(CHART, insecure=True, settings=text)
    assert named(rendered, "test-turnstile-settings")["data"] == {"turnstile.toml": text}


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"insecure": False}, "set tlsSecret and accessSecret, or insecure=true"),
        ({"tlsSecret": "tls"}, "only one of tlsSecret and accessSecret"),
        ({"settings": "#", "settingsConfigMap": "own"}, "both set"),
        ({"settings": 'log = "info"\n expect=1'}, "settings has the key expect"),
        ({"env": [{"name": "TURNSTILE_EXPECT", "value": "1"}]}, "env has TURNSTILE_EXPECT"),
        ({"gatewayBufferBytes": 1 << 30}, "is 1073741824: it must be at most 536870912"),
        ({"resources": {"limits": {"memory": "512m"}}}, "is 512m: it must be a size"),
        ({"discovery": "k8s"}, "discovery.* one of .*dns.*kubernetes"),
        ({"discovery": "kubernetes", "settings": 'name = "a"'}, "settings has the key name"),
        ({"replicas": 0}, "replicas"),
        ({"replica": 5}, "replica"),
    ],
)
def test_wrong_values_are_refused(values: dict[str, object], message: str) -> None:
    with pytest.raises(ProgramError, match=message):
        helm(CHART, "test", **{"insecure": True, **values})
