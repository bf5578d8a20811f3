"""Every way to name a proxy keeps both the proxy and the limit."""

from __future__ import annotations

import subprocess
import sys

import pytest
from harness import PATIENCE

from .http_platform import HTTPX, Requests, check_used, hourly, running_platform

each_httpx = pytest.mark.parametrize("library", HTTPX.values(), ids=HTTPX)


@pytest.fixture
def proxy():
    with running_platform() as proxy:
        yield proxy


# The settings of a client, from the library, the throttling transport and the URL of the proxy.
ARGUMENTS = {
    "proxy": lambda _, ours, url: {"transport": ours, "proxy": url},
    "mounts": lambda library, ours, url: {
        "transport": ours,
        "mounts": {"http://": library.plain(proxy=url)},
    },
    "proxy and a mounted limit": lambda _, ours, url: {"mounts": {"http://": ours}, "proxy": url},
}
PLACES = {
    "transport": lambda ours: {"transport": ours},
    "mount for all": lambda ours: {"mounts": {"all://": ours}},
    "mount for the scheme": lambda ours: {"mounts": {"http://": ours}},
    "mount for the host": lambda ours: {"mounts": {"all://127.0.0.1": ours}},
}


@each_httpx
@pytest.mark.parametrize("settings", ARGUMENTS.values(), ids=ARGUMENTS)
def test_the_proxy_of_a_client(library, settings, client, platform, proxy, name):
    ours = library.transport(client, hourly(name))
    library.send(settings(library, ours, proxy.url), f"{platform.url}/a")
    assert [seen.target for seen in proxy.seen] == [f"{platform.url}/a"]
    check_used(client, hourly(name), 1)


@each_httpx
@pytest.mark.parametrize("place", PLACES.values(), ids=PLACES)
@pytest.mark.parametrize("exemption", ["", "NO_PROXY", "trust_env"])
def test_the_proxy_of_the_environment(
    library, place, exemption, client, platform, proxy, name, monkeypatch
):
    monkeypatch.setenv("HTTP_PROXY", proxy.url)
    monkeypatch.setenv("NO_PROXY", "127.0.0.1" if exemption == "NO_PROXY" else "")
    settings = place(library.transport(client, hourly(name)))
    library.send({"trust_env": exemption != "trust_env", **settings}, platform.url)
    assert (len(platform.seen), len(proxy.seen)) == ((1, 0) if exemption else (0, 1))
    check_used(client, hourly(name), 1)


@each_httpx
def test_the_proxy_of_an_inner_transport(library, client, platform, proxy, name, monkeypatch):
    monkeypatch.setenv("HTTP_PROXY", platform.url)
    ours = library.transport(client, hourly(name), library.plain(proxy=proxy.url))
    library.send({"transport": ours}, platform.url)
    assert (len(platform.seen), len(proxy.seen)) == (0, 1)
    check_used(client, hourly(name), 1)


@each_httpx
def test_an_inner_transport_ignores_the_proxy_of_the_environment(
    library, client, platform, proxy, name, monkeypatch
):
    monkeypatch.setenv("HTTP_PROXY", proxy.url)
    library.call(client, hourly(name), platform.url)
    assert (len(platform.seen), len(proxy.seen)) == (1, 0)


@each_httpx
def test_a_proxy_keeps_nested_limits(library, client, platform, proxy, name):
    inner = library.transport(client, hourly(f"{name}-inner"), library.plain())
    ours = library.transport(client, hourly(name), inner)
    library.send({"transport": ours, "proxy": proxy.url}, platform.url)
    assert len(proxy.seen) == 1
    check_used(client, hourly(name), 1)
    check_used(client, hourly(f"{name}-inner"), 1)


@each_httpx
def test_a_mount_that_is_no_proxy_stays_without_a_limit(library, client, platform, name):
    ours = library.transport(client, hourly(name), library.plain())
    library.send({"transport": ours, "mounts": {"http://": library.plain()}}, platform.url)
    check_used(client, hourly(name), 0)


def test_the_proxies_of_requests(client, platform, proxy, name, monkeypatch):
    Requests().call(client, hourly(name), platform.url, proxies={"http": proxy.url})
    monkeypatch.setenv("HTTP_PROXY", proxy.url)
    Requests().call(client, hourly(name), platform.url)
    assert (len(platform.seen), len(proxy.seen)) == (0, 2)
    check_used(client, hourly(name), 2)


@pytest.mark.parametrize("library", ["httpx", "httpx2"])
@pytest.mark.parametrize(
    "change",
    [
        "del library.Client._transport_for_url",
        "del library.AsyncClient._transport_for_url",
        "library.HTTPTransport._pool = property(lambda _: None, lambda *_: None)",
    ],
)
def test_a_version_whose_proxies_would_bypass_the_limit_is_refused(library, change):
    program = f"import {library} as library\n{change}\nimport turnstile.adaptors.{library}"
    ended = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, timeout=PATIENCE
    )
    assert f"ImportError: {library} has version" in ended.stderr
