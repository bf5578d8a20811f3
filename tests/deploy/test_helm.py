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
    assert [each["tolerationSeconds"] for each in pod(patched)["tolerations"]] == [900, 30]
    assert node(patched)["restartPolicy"] == "Always"


def test_deployments_of_one_release_found_one_cluster(example_chart: Path, tmp_path: Path) -> None:
    chart = own_chart(example_chart, tmp_path, own_deployment("first"), own_deployment("second"))
    rendered = helm(chart)
    first, second = (variables(node(named(rendered, name))) for name in ("first", "second"))
    assert first == second
    assert first["TURNSTILE_EXPECT"] == "5"


def test_two_releases_are_two_clusters() -> None:
    first, second = (helm(CHART, release, insecure=True) for release in ("first", "second"))
    selector = named(first, "first-turnstile-peers")["spec"]["selector"]
    assert contains(workload(first)["spec"]["template"]["metadata"]["labels"], selector)
    assert not contains(workload(second)["spec"]["template"]["metadata"]["labels"], selector)


def test_an_autoscaled_deployment_needs_expect(example_chart: Path, tmp_path: Path) -> None:
    scaled = own_deployment()
    del scaled["spec"]["replicas"]
    chart = own_chart(example_chart, tmp_path, scaled)
    with pytest.raises(ProgramError, match=r"has no replicas: set turnstile\.expect"):
        helm(chart)
    assert (
        variables(node(workload(helm(chart, turnstile={"expect": 6}))))["TURNSTILE_EXPECT"] == "6"
    )


@pytest.mark.parametrize("expect", [2, 5])
def test_expect_must_be_a_majority_of_the_pods(example_chart: Path, expect: int) -> None:
    with pytest.raises(ProgramError, match=f"expect is {expect}: .* 4 pods.* set it to 3"):
        helm(example_chart, turnstile={"expect": expect})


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
        ({"replicas": 0}, "replicas"),
        ({"replica": 5}, "replica"),
    ],
)
def test_wrong_values_are_refused(values: dict[str, object], message: str) -> None:
    with pytest.raises(ProgramError, match=message):
        helm(CHART, "test", **{"insecure": True, **values})
