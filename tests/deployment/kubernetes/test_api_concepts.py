"""A node deals with the API as "Kubernetes API Concepts" and the page on service accounts demand.

Each test has a cluster of one node, so that all requests are this node's.
"""

from __future__ import annotations

import pytest
from harness import free_ports, wait_until

from api import Api
from fleet import Fleet
from meter import PER_MINUTE
from pod import Pod
from relay import Failure, Relay, Request

PAGE = 200
RETRY_SECONDS = 3
"""It is longer than the period in which a node reads the Lease anyway."""

pytestmark = pytest.mark.one_pod


def until_known(pod: Pod, other: Pod) -> None:
    address = "{}:{}".format(*other.peer_address)
    wait_until(
        lambda: address in [peer["address"] for peer in pod.status().get("peers", [])],
        what=f"{address} among the peers",
    )


@pytest.mark.parametrize("form", ["status", "event"])
def test_an_expired_watch_is_followed_by_a_list(fleet: Fleet, relay: Relay, form: str) -> None:
    fleet.found()
    pod, other = fleet.working()[0], fleet.create()
    expired: list[Request] = []

    def expire(request: Request) -> Failure | None:
        if request.action != "watch pods":
            return None
        if not expired:
            # This happens between two watches, so only a list can show it.
            other.show_as_running()
        oldest = fleet.namespace.get("pods", other.name)["metadata"]["resourceVersion"]
        if int(request.query["resourceVersion"]) >= int(oldest):
            return None
        expired.append(request)
        return Failure(410, "Expired", is_event=form == "event")

    relay.rule = expire
    until_known(pod, other)
    (refused,) = expired
    assert relay.seen("list pods", since=refused.at)

    wait_until(lambda: relay.seen("watch pods", since=refused.at), what="the next watch")
    later = fleet.create()
    later.show_as_running()
    until_known(pod, later)


def test_a_list_is_read_to_its_last_page(fleet: Fleet, relay: Relay) -> None:
    labels = fleet.namespace.template["metadata"]["labels"]
    containers = [{"name": "worker", "image": "worker"}]
    spec = {"serviceAccountName": fleet.namespace.account, "containers": containers}
    # These unscheduled pods come first in a list, which is ordered by name.
    for number in range(PAGE + 1):
        metadata = {"name": f"pending-{number}", "labels": labels}
        fleet.namespace.create("pods", {"metadata": metadata, "spec": spec})
    other = fleet.create()
    other.show_as_running()
    (pod,) = fleet.start()
    until_known(pod, other)
    first, second = relay.seen("list pods")[:2]
    assert int(first.query["limit"]) <= PAGE
    assert "continue" in second.query


def test_a_list_begins_again_when_its_continue_token_has_expired(
    fleet: Fleet, relay: Relay
) -> None:
    expired: list[str] = []

    def expire(request: Request) -> Failure | None:
        if request.action != "list pods":
            return None
        # A server may return fewer items than the limit.
        request.query["limit"] = "1"
        if "continue" in request.query and not expired:
            expired.append(request.query["continue"])
            # The next list has another version, and so other tokens.
            first.show_as_running()
        return Failure(410, "Expired") if request.query.get("continue") in expired else None

    # The second pod stays pending: beside two silent peers, the node would not serve.
    first, _ = fleet.create(), fleet.create()
    relay.rule = expire
    (pod,) = fleet.start()
    until_known(pod, first)
    lists = [("continue" in it.query, it.status) for it in relay.seen("list pods")]
    assert lists[:4] == [(False, 200), (True, 410), (False, 200), (True, 200)]


@pytest.mark.parametrize("action", ["get leases", "watch pods"])
def test_a_throttled_request_is_repeated_after_the_time_that_the_server_names(
    fleet: Fleet, relay: Relay, action: str
) -> None:
    def throttle(request: Request) -> Failure | None:
        if request.action != action or throttled:
            return None
        throttled.append(request)
        headers, details = {"Retry-After": str(RETRY_SECONDS)}, {"retryAfterSeconds": RETRY_SECONDS}
        return Failure(429, "TooManyRequests", headers, details)

    cluster = fleet.found()
    fleet.take(PER_MINUTE)
    throttled: list[Request] = []
    relay.rule = throttle
    (refused,) = wait_until(lambda: throttled, what=action)
    assert fleet.is_granted(PER_MINUTE)
    repeated = wait_until(lambda: relay.seen(action, since=refused.at), what="the retry")[0]
    assert repeated.at - refused.at >= RETRY_SECONDS
    assert wait_until(lambda: repeated.status, what="its answer") == 200
    assert fleet.until_complete() == cluster


@pytest.mark.slow
def test_a_rotated_token_is_used_when_the_former_one_is_refused(fleet: Fleet, api: Api) -> None:
    namespace, pod = fleet.namespace, fleet.create()
    # No token expires within ten minutes, but one ends with the object to which it is bound.
    namespace.create("secrets", {"metadata": {"name": "first-token"}})
    first = namespace.token("Secret", "first-token")
    pod.mount_token(first)
    pod.start()
    cluster = fleet.until_complete()
    fleet.take(PER_MINUTE)

    pod.mount_token(namespace.token("Pod", pod.name))
    namespace.delete("secrets", "first-token")
    former = Api(api.url, first, api.certificate)
    lease = namespace.path("leases", namespace.lease_name)
    wait_until(lambda: former.status_of(lease) == 401, what="the end of the first token")
    namespace.delete("leases", namespace.lease_name)
    # Without the refusal, the node would read the file only after a minute.
    assert wait_until(namespace.holder, 30, "the Lease") == cluster
    other = fleet.create()
    other.show_as_running()
    until_known(pod, other)


def test_the_port_of_a_pod_is_the_one_that_the_service_names(fleet: Fleet) -> None:
    namespace = fleet.namespace
    ports = [{"name": "peers", "port": 7978, "targetPort": "turnstile-peers"}]
    namespace.patch("services", namespace.service_name, {"spec": {"ports": ports}})
    named = [{"name": "turnstile-peers", "containerPort": namespace.peer_port}]
    namespace.template["spec"]["containers"][0]["ports"] = named
    fleet.found()
    (pod,) = fleet.working()
    (namespace.peer_port,) = free_ports(1)
    named[0]["containerPort"] = namespace.peer_port
    other = fleet.create()
    other.show_as_running()
    until_known(pod, other)
