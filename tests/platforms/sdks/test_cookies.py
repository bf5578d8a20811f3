"""A client with a cookie jar sends each platform the same cookies with the gateway as without."""

from __future__ import annotations

import ssl
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import parse_qsl, urlencode, urlsplit

import httpx
import pytest
import requests
from harness import PATIENCE, NodeProcess
from vendors.http.emulator import Emulator, Reply, Seen

from gateway import Gateway

Get = Callable[[str], object]

# The path of a call to the CRM, and the cookie that its response sets.
COOKIES = [
    ("/login", "above=1; Path=/; HttpOnly"),
    ("/login", "at=1; path=/api"),
    ("/login", "slash=1; Path=/api/"),
    ("/login", "below=1; Path=/api/v1"),
    ("/login", "beside=1; Path=/web"),
    ("/login", "similar=1; Path=/ap"),
    ("/login", "aimed=1; Path=/proxy/other"),
    ("/login", "usual=1"),
    ("/v1/login", "deep=1"),
    ("", "top=1"),
    ("/login", "domain=1; Domain=127.0.0.1; Path=/"),
    ("/login", "foreign=1; Domain=localhost; Path=/"),
    ("/login", "secure=1; Secure; SameSite=None; Path=/"),
    ("/login", "__Host-id=1; Secure; Path=/"),
    ("/login", "__Secure-id=1; Secure; Path=/api/v1"),
    ("/login", "above=2; Path=/"),
    ("/logout", "at=; Path=/api; Max-Age=0"),
    ("/logout", "__Host-id=; Secure; Path=/; Expires=Thu, 01 Jan 1970 00:00:00 GMT"),
]


@dataclass(frozen=True)
class Site:
    """Two platforms with different hosts, and a gateway with a third origin."""

    server: Emulator
    certificate: str
    direct: tuple[str, str]
    proxy: str


def reply(seen: Seen) -> Reply:
    """Answers with the headers in the query."""
    headers = dict(parse_qsl(urlsplit(seen.path).query))
    return Reply({}, 302 if "Location" in headers else 200, headers)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    folder = tmp_path_factory.mktemp("tls")
    certificate, key = str(folder / "server.crt"), str(folder / "server.key")
    command = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=test"
    extensions = ["subjectAltName=IP:127.0.0.1,DNS:localhost", "basicConstraints=CA:FALSE"]
    flags = [word for extension in extensions for word in ("-addext", extension)]
    files = ["-out", certificate, "-keyout", key]
    subprocess.run([*command.split(), *flags, *files], check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    with ExitStack() as stack:
        server = Emulator(reply, tls=tls)
        stack.callback(server.stop)
        flags = ["--memory", "--gateway-allow-hosts", "127.0.0.1,localhost"]
        node = stack.enter_context(NodeProcess(flags, variables={"SSL_CERT_FILE": certificate}))
        direct = f"{server.url}/api", server.url.replace("127.0.0.1", "localhost")
        for name, url in zip(("crm", "other"), direct, strict=True):
            Gateway(node.address).register(name, server, url=url)
        proxy = f"http://{node.address}/proxy".replace("127.0.0.1", "localhost")
        yield Site(server, certificate, direct, proxy)


@pytest.fixture(params=["requests", "httpx", "curl"])
def new_client(
    request: pytest.FixtureRequest, site: Site, tmp_path: Path
) -> Iterator[Callable[[], Get]]:
    """Makes clients with empty jars. That of curl enforces the prefixes of names."""

    def with_requests() -> Get:
        session = stack.enter_context(requests.Session())
        session.trust_env = False
        return lambda url: session.get(url, verify=site.certificate, timeout=PATIENCE)

    def with_httpx() -> Get:
        tls = ssl.create_default_context(cafile=site.certificate)
        return stack.enter_context(httpx.Client(verify=tls, trust_env=False, timeout=PATIENCE)).get

    def with_curl() -> Get:
        jar = tmp_path / "jar"
        jar.write_text("")
        command = ["curl", "-sf", "--noproxy", "*", "--cacert", site.certificate, "-b", jar]
        return lambda url: subprocess.check_output([*command, "-c", jar, url], timeout=PATIENCE)

    with ExitStack() as stack:
        yield {"requests": with_requests, "httpx": with_httpx, "curl": with_curl}[request.param]


def received(site: Site, get: Get, crm: str, other: str) -> dict[str, list[str]]:
    """The cookies that the platforms get, before and after the CRM deletes some."""
    cookies = {}
    get(f"{other}/login?{urlencode({'Set-Cookie': 'above=other; Path=/'})}")
    for stage, settings in (("set", COOKIES[:-2]), ("deleted", COOKIES[-2:])):
        for path, cookie in settings:
            get(f"{crm}{path}?{urlencode({'Set-Cookie': cookie})}")
        calls = {path: crm + path for path in ("", "/me", "/v1/me", "/v10")}
        for name, url in {**calls, "other": f"{other}/me"}.items():
            get(url)
            header = site.server.seen[-1].headers.get("cookie", "")
            cookies[f"{stage} {name}"] = sorted(header.split("; "))
    return cookies


@pytest.mark.parametrize("caller", ["", "@team~7"])
def test_each_platform_gets_the_cookies_that_it_gets_directly(
    site: Site, new_client: Callable[[], Get], caller: str
) -> None:
    direct = received(site, new_client(), *site.direct)
    assert {"__Host-id=1", "secure=1", "deep=1"} <= set(direct["set /v1/me"])
    proxied = received(site, new_client(), f"{site.proxy}/crm{caller}", f"{site.proxy}/other")
    assert proxied == direct


def test_a_program_reads_its_cookies_by_their_names(site: Site) -> None:
    with httpx.Client(trust_env=False, timeout=PATIENCE) as client:
        for cookie in ("csrf=1; Path=/", "__Host-csrf=2; Secure; Path=/"):
            client.get(f"{site.proxy}/crm/login", params={"Set-Cookie": cookie})
        assert (client.cookies["csrf"], client.cookies["__Host-csrf"]) == ("1", "2")


@pytest.mark.parametrize("location", ["/proxy/other/me", "../other/me", "/api/../other/me"])
def test_a_redirect_takes_no_credential_to_another_upstream(site: Site, location: str) -> None:
    with httpx.Client(trust_env=False, timeout=PATIENCE) as client:
        response = client.get(f"{site.proxy}/crm/go", params={"Location": location})
    assert response.next_request is not None
    assert response.next_request.url == httpx.URL(f"{site.direct[0]}/go").join(location)


def test_a_platform_sets_nothing_for_the_origin_of_the_gateway(site: Site) -> None:
    headers = {
        "Strict-Transport-Security": "max-age=60",
        "Alt-Svc": 'h2=":1"',
        "Clear-Site-Data": '"cookies"',
    }
    response = httpx.get(f"{site.proxy}/crm/me", params=headers, trust_env=False, timeout=PATIENCE)
    assert response.status_code == 200
    assert not [name for name in headers if name in response.headers]
