"""An upgrade of the previous set-up stops with the steps of the move, and changes nothing.

No pod runs here. tests/deployment/kubernetes follows the steps with real nodes.
"""

from __future__ import annotations

import secrets
from pathlib import Path

import pytest
from harness import ROOT, wait_until

from control_plane import ControlPlane
from manifests import (
    Resource,
    build_example_chart,
    helm,
    kustomize,
    node,
    own_deployment,
    variables,
)
from programs import PATIENCE_SECONDS, ProgramError, run
from releases import PREVIOUS

HEADING = "Moving from the previous set-up"
STEPS = rf"(?s:.*)\(1\) With the .* 0\.5\.0(?s:.*)\(4\) (?s:.*){HEADING}"
STANDARD = "--set=turnstile.profile=standard"
WITH_LEASE = "--set=turnstile.discovery=kubernetes"


class Installation:
    """A release of the example chart, in a namespace of its own."""

    def __init__(self, kubernetes: ControlPlane, previous: Path, today: Path) -> None:
        self._kubernetes, self._previous, self._today = kubernetes, previous, today
        self._namespace = f"move-{secrets.token_hex(4)}"

    def apply_previous(self, *flags: str, name: str = "app") -> None:
        self._upgrade(name, self._previous, *flags)

        def is_observed() -> bool:
            return all(
                each["status"].get("observedGeneration") == each["metadata"]["generation"]
                and each["status"].get("replicas", 0) >= each["spec"]["replicas"]
                for each in self._deployments()
            )

        wait_until(is_observed, PATIENCE_SECONDS, "the controller's pods")

    def upgrade(self, *flags: str) -> None:
        self._upgrade("app", self._today, *flags)
        assert "TURNSTILE_PEER_KEY_DIR" in variables(node(self._deployments()[0]))

    def check_stop(self, reason: str, *flags: str) -> None:
        before = self._state()
        with pytest.raises(ProgramError, match=reason + STEPS):
            self.upgrade(*flags)
        assert self._state() == before

    def kubectl(self, *arguments: str) -> str:
        return self._kubernetes.kubectl(f"--namespace={self._namespace}", *arguments)

    def _upgrade(self, name: str, chart: Path, *flags: str) -> None:
        place = (f"--namespace={self._namespace}", "--create-namespace")
        self._kubernetes.helm("upgrade", "--install", name, chart, *place, *flags)

    def _deployments(self) -> list[Resource]:
        return self._kubernetes.get("deployments", self._namespace)

    def _state(self) -> tuple[list[Resource], str]:
        """Each revision of a release adds a Secret."""
        names = self.kubectl("get", "secrets,networkpolicies,roles", "--output=name")
        return [each["spec"] for each in self._deployments()], names


@pytest.fixture(scope="module")
def previous_chart(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """It states no profile, so it has the default of its library."""
    chart = build_example_chart(tmp_path_factory.mktemp("previous"), PREVIOUS.source)
    (chart / "values.yaml").write_text("{replicas: 2, image: worker}")
    return chart


@pytest.fixture
def installation(
    kubernetes: ControlPlane, previous_chart: Path, example_chart: Path
) -> Installation:
    return Installation(kubernetes, previous_chart, example_chart)


def test_the_manual_has_the_section_that_the_messages_name() -> None:
    assert f"\n## {HEADING}\n" in (ROOT / "docs/operations/kubernetes.md").read_text()


def test_helm_stops_until_the_nodes_save_a_checkpoint(installation: Installation) -> None:
    installation.apply_previous()
    installation.check_stop("the Deployment app has the previous set-up")
    installation.check_stop("but the only profile is standard", "--reuse-values")
    installation.check_stop("save no checkpoint", STANDARD)
    # No pod becomes ready here, so the old ones stay.
    installation.apply_previous(WITH_LEASE)
    installation.check_stop("the rollout of the Deployment app has not finished", STANDARD)


def test_helm_stops_if_the_old_nodes_have_only_the_lease(installation: Installation) -> None:
    installation.apply_previous(WITH_LEASE, "--set=turnstile.checkpoint=false")
    installation.check_stop("save no checkpoint", STANDARD)


def test_helm_moves_only_if_the_checkpoint_and_the_policy_stay(installation: Installation) -> None:
    installation.apply_previous(WITH_LEASE)
    installation.check_stop("the Deployment app has the previous set-up", "--reset-values")
    installation.check_stop("would not restore", STANDARD, "--set=turnstile.checkpoint=false")
    installation.check_stop("would delete the NetworkPolicy app-turnstile", STANDARD)
    policy = "networkpolicy.networking.k8s.io/app-turnstile"
    installation.kubectl("annotate", policy, "helm.sh/resource-policy=keep")
    installation.upgrade(STANDARD, "--reuse-values")
    kept = installation.kubectl("get", "networkpolicies,rolebindings", "--output=name").split()
    assert {policy, "rolebinding.rbac.authorization.k8s.io/app-turnstile-nodes"} <= set(kept)
    # After the move, the profile is optional.
    installation.upgrade("--reset-values")


def test_an_installation_without_pods_needs_only_the_profile(installation: Installation) -> None:
    installation.apply_previous("--set=replicas=0")
    installation.check_stop("the Deployment app has the previous set-up", "--reset-values")
    installation.upgrade(STANDARD)


def test_the_standard_profile_upgrades_beside_a_release_that_has_not_moved(
    installation: Installation,
) -> None:
    installation.apply_previous(name="other")
    installation.apply_previous(STANDARD)
    installation.upgrade("--reuse-values")


@pytest.mark.parametrize(
    "values",
    [
        {"profile": "legacy"},
        {"discovery": "kubernetes"},
        {"expect": 3},
        {"insecure": True},
        {"tlsSecret": "tls"},
        {"accessSecret": "access"},
        {"tlsPeerName": "own"},
        {"clusterDomain": "own"},
        {"tolerationSeconds": 0},
    ],
    ids=lambda values: next(iter(values)),
)
def test_helm_template_stops_at_a_value_of_the_previous_set_up(
    example_chart: Path, values: dict[str, object]
) -> None:
    with pytest.raises(ProgramError, match=rf"turnstile\.{next(iter(values))} is {STEPS}"):
        helm(example_chart, turnstile=values)


def test_helm_template_needs_the_profile_for_an_upgrade(example_chart: Path) -> None:
    command = ("helm", "template", example_chart, "--is-upgrade")
    with pytest.raises(ProgramError, match=f"its set-up is unknown{STEPS}"):
        run(*command)
    assert run(*command, STANDARD) == run("helm", "template", example_chart)


def test_kustomize_stops_at_the_base_and_at_each_overlay_for_workers(tmp_path: Path) -> None:
    overlays = (PREVIOUS.source / "deploy/kubernetes/overlays").glob("connectors-worker*")
    folders = ["base", *(f"overlays/{overlay.name}" for overlay in overlays)]
    assert len(folders) == 7
    for folder in folders:
        with pytest.raises(ProgramError, match=STEPS):
            kustomize(tmp_path, [own_deployment(label="true"), folder], "sidecar", "kubernetes")
