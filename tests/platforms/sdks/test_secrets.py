"""A marked secret in each place where users put one appears in nothing that Turnstile shows."""

from __future__ import annotations

import base64
import json
import re
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote

import httpx
import pytest
from harness import BINARY, PATIENCE, NodeProcess, environment, free_addresses, wait_until
from vendors.http.emulator import Emulator, Reply, Seen

MARK = "q7zmarked4"


def secret(place: str) -> str:
    """A key as platforms make them, which tells where it was planted."""
    return f"K3{place}{MARK}W9x2Lp"


TOKEN = "turnstile-" + "5ec2e7" * 5 + "00"
LOGIN = f"user:{secret('proxy')}"
FORMS = [MARK, TOKEN.removeprefix("turnstile-"), base64.b64encode(LOGIN.encode()).decode()]
HEADERS = {
    "Authorization": f"Bearer {secret('bearer')}",
    "X-Shop-Token": secret("header"),
    "Cookie": f"session={secret('cookie')}",
    "Turnstile-Token": TOKEN,
}
LIMIT = ["--limit", "100/1h"]


class Shown:
    """Collects what a node and its commands show."""

    def __init__(self, node: NodeProcess) -> None:
        self.address = node.address
        self.texts: list[tuple[str, str]] = []

    def run(self, *words: str, succeeds: bool = True) -> str:
        """Runs a command, and returns its standard output."""
        done = run(self.address, *words)
        assert (done.returncode == 0) == succeeds, done.stderr
        self.texts.append((" ".join(words[:2]), done.stdout + done.stderr))
        return done.stdout

    def call(self, method: str, path: str, body: object = None) -> httpx.Response:
        url = f"http://{self.address}{path}"
        response = httpx.request(
            method, url, headers=HEADERS, json=body, trust_env=False, timeout=PATIENCE
        )
        self.texts.append((f"{method} {path[:20]}", f"{response.headers.raw} {response.text}"))
        return response

    def leaks(self) -> set[str]:
        """Each source that has shown a secret, with the text around it."""
        pattern = re.compile("|".join(map(re.escape, FORMS)), re.IGNORECASE)
        return {
            f"{source}: {text[max(found.start() - 40, 0) : found.end()]}"
            for source, text in self.texts
            for found in pattern.finditer(text)
        }


def run(address: str, *words: str) -> subprocess.CompletedProcess[str]:
    command = [BINARY, *words, "--node", address]
    variables = {**environment(), "TURNSTILE_TOKEN": TOKEN}
    return subprocess.run(command, capture_output=True, text=True, env=variables, timeout=PATIENCE)


def reply(seen: Seen) -> Reply:
    if "/refused" in seen.path:
        return Reply({}, 429, {"Retry-After": "3000"})
    return Reply({"message": {}}, 500 if "/broken" in seen.path else 200)


def definitions(url: str) -> dict[str, list[str]]:
    """The flags of upstreams, with a key in each place of a definition."""
    routes = [
        "/named/{token}/** queue={token}",
        "/bots/{bot:bot*}/** queue=bot/{bot} limit=50/1h",
        "/unnamed/{part}/** queue={part}",
        "/scoped/{part}/** scope=part=50/1h by=path:part,field:api_key",
        f"/literal/{secret('route')}/**?key={secret('filter')} scope=route=50/1h by=route",
    ]
    by_parts = ["--limit-by", "credential,header:x-shop-token,credential:query:key"]
    return {
        "hook": ["--url", f"{url}/services/{secret('url')}", *by_parts],
        "routed": ["--url", url, *(word for route in routes for word in ("--route", route))],
        "down": ["--url", f"http://{free_addresses(1)[0]}/bot1:{secret('url')}"],
        "proxied": ["--url", f"{url.replace('127.0.0.1', 'localhost')}/{secret('url')}"],
    }


def make_calls(shown: Shown, url: str) -> None:
    """Calls that succeed, fail and are refused."""
    query = f"?key={secret('filter')}&api_key={secret('query')}"
    key = secret("path")
    routed = [f"named/{MARK}", f"bots/bot1:{MARK}", f"unnamed/{key}", f"scoped/{key}"]
    routed.append(f"literal/{secret('route')}")
    for path in [f"hook/{MARK}", *(f"routed/{path}" for path in routed)]:
        for end, status in (("ok", 200), ("broken", 500), ("refused", 429), ("paused", 429)):
            assert shown.call("GET", f"/proxy/{path}/{end}{query}").status_code == status, path
    for name, status in (("down", 502), ("proxied", 200), ("unknown", 404)):
        assert shown.call("GET", f"/proxy/{name}/{key}{query}").status_code == status, name
    graph = {"message": {"query_graph": {"nodes": {"n0": {"ids": ["a"]}}}}}
    for name, status in (("fine", 200), ("broken", 502)):
        provider = {"url": f"{url}/{name}/{key}", "request_qty": 9, "request_duration": 1}
        assert shown.call("POST", f"/register/{name}", provider).status_code == 200
        assert shown.call("POST", f"/{name}/query{query}", graph).status_code == status


def make_mistakes(shown: Shown, url: str) -> None:
    """Definitions that are refused, or get a warning."""
    key = secret("typo")
    for wrong in (f"{url}/{key}?a", f"htps://a/{key}", f"http://{LOGIN}@a", f"http://a/{key}"):
        shown.run("upstreams", "set", "wrong", "--url", wrong, succeeds=False)
        assert shown.call("PUT", "/v1/upstreams/wrong", {"url": wrong}).status_code == 400
    shown.run("upstreams", "set", "wrong", "--url", url, f"--route=/{key}/***", succeeds=False)
    shown.run("upstreams", "set", "odd", "--url", f"{url}/{key}", f"--route=/{key}/:id")


def look_everywhere(shown: Shown) -> None:
    for command in ("connections", "status", "upstreams list", "limits list"):
        shown.run(*command.split())
        shown.run(*command.split(), "--json")
    shown.texts.append(("doctor", run(shown.address, "doctor").stdout))
    shown.run("export", "--min-window", "1s")
    for path in ("/metrics", "/v1/overview", "/v1/cluster", "/v1/limits", "/v1/resources"):
        assert shown.call("GET", path).status_code == 200
    for upstream in shown.call("GET", "/v1/upstreams").json()["upstreams"]:
        shown.run("upstreams", "get", upstream["name"])
        shown.call("GET", f"/v1/upstreams/{upstream['name']}")
    for one in shown.call("GET", "/v1/connections?top=100").json()["connections"]:
        path = f"/v1/connections/{one['platform']}/{quote(one['connection'], safe='')}"
        assert shown.call("GET", path).status_code == 200
        assert shown.call("GET", f"{path}/waiters").status_code == 200
        shown.run("connections", "show", f"{one['platform']}/{one['connection']}")


def test_no_secret_is_shown(emulate: Callable[..., Emulator], tmp_path: Path) -> None:
    platform, proxy, collector = emulate(reply), emulate(reply), emulate(lambda _: Reply())
    settings = tmp_path / "turnstile.toml"
    settings.write_text(f"""
        memory = true
        gateway_allow_hosts = ["127.0.0.1", "localhost"]
        gateway_proxy = "{proxy.url.replace("//", f"//{LOGIN}@")}"
        gateway_no_proxy = ["127.0.0.1"]
        otlp_endpoint = "{collector.url}"
        upstreams.declared.url = "{platform.url}/{secret("file")}"
    """)
    variables = {
        "OTEL_BSP_SCHEDULE_DELAY": "50",
        "OTEL_EXPORTER_OTLP_HEADERS": f"api-key={secret('collector')}",
    }
    with NodeProcess(["--config", settings], variables=variables, log="trace") as node:
        shown = Shown(node)
        for name, flags in definitions(platform.url).items():
            shown.run("upstreams", "set", name, *LIMIT, "--max-wait", "30s", *flags)
        make_calls(shown, platform.url)
        make_mistakes(shown, platform.url)
        shown.run("pause", "declared/declared", "--for", "150s")
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(shown.call, "GET", f"/proxy/declared/{MARK}")
            wait_until(lambda: is_waiting(shown), what="a waiter")
            shown.run("waiters", "declared/declared")
            look_everywhere(shown)
            shown.run("resume", "declared/declared")
            assert waiting.result().status_code == 200
        wait_until(lambda: b"declared" in spans(collector), what="the last span")
    for action in ("check", "show"):
        command = [BINARY, "config", action, "--config", settings]
        output = subprocess.check_output(command, text=True, env=environment(), timeout=PATIENCE)
        shown.texts.append((f"config {action}", output))
    shown.texts += [("log", node.output), ("spans", spans(collector).decode("latin-1"))]
    assert "request ended" in node.output
    assert proxy.seen[0].headers["proxy-authorization"] == f"Basic {FORMS[-1]}"
    assert platform.seen[0].path.startswith(f"/services/{secret('url')}/{MARK}/ok?key=")
    assert not shown.leaks(), "\n".join(sorted(shown.leaks()))


def is_waiting(shown: Shown) -> bool:
    return bool(shown.call("GET", "/v1/connections/declared/declared").json().get("waiters"))


def spans(collector: Emulator) -> bytes:
    return b"".join(seen.body for seen in collector.seen)


@pytest.fixture
def nodes() -> Iterator[tuple[Shown, Shown]]:
    flags = ["--memory", "--gateway-allow-hosts", "127.0.0.1"]
    with NodeProcess(flags) as first, NodeProcess(flags) as second:
        yield Shown(first), Shown(second)


def test_a_hidden_key_never_replaces_the_real_one(
    emulate: Callable[..., Emulator], nodes: tuple[Shown, Shown], tmp_path: Path
) -> None:
    platform, (old, new) = emulate(reply), nodes
    old.run("upstreams", "set", "hook", "--url", f"{platform.url}/{secret('url')}", *LIMIT)
    old.run("upstreams", "set", "plain", "--url", f"{platform.url}/v1")
    definition = json.loads(old.run("upstreams", "get", "hook", "--json"))
    del definition["name"]
    assert old.call("PUT", "/v1/upstreams/hook", definition).status_code == 200
    assert "in place of a key" in new.call("PUT", "/v1/upstreams/hook", definition).text
    state = tmp_path / "state.jsonl"
    state.write_text(old.run("export"))
    old.run("import", str(state))
    assert "upstream hook is left out" in run(new.address, "import", str(state)).stderr
    assert [new.call("GET", f"/proxy/{name}").status_code for name in ("hook", "plain")] == [
        404,
        200,
    ]
    state.write_text(old.run("export", "--with-secrets"))
    new.run("import", str(state))
    for node in nodes:
        assert node.call("GET", "/proxy/hook/a").status_code == 200
        assert platform.seen[-1].path == f"/{secret('url')}/a"
