"""Nodes with TLS that serve only known callers."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import BINARY, PATIENCE, NodeProcess, environment

from turnstile import (
    AllocationClient,
    Connection,
    Credentials,
    InvalidInput,
    RateLimit,
    Refused,
    Turnstile,
)

CONNECTION = Connection("test", "tls", rate_limit=RateLimit(100, 1))


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[NodeProcess]:
    """A node, and a token for it in the environment."""
    cert, key, access = (str(tmp_path / name) for name in ("cert", "key", "access"))
    subject = ["-subj", "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1"]
    # It is its own CA. The node's own commands refuse a CA as a server.
    subject += ["-addext", "basicConstraints=critical,CA:FALSE"]
    curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    subprocess.run(
        ["openssl", "req", "-x509", *curve, "-keyout", key, "-out", cert, *subject],
        check=True,
        capture_output=True,
    )
    made = subprocess.run(
        [BINARY, "token", "operator", "tests"], check=True, capture_output=True, text=True
    )
    _, token, _, line = made.stdout.splitlines()
    Path(access).write_text(line.strip())
    monkeypatch.setenv("TURNSTILE_TLS_CA", cert)
    monkeypatch.setenv("TURNSTILE_TOKEN", token.strip())
    flags = ["--memory", "--tls-cert", cert, "--tls-key", key, "--access-file", access]
    with NodeProcess(flags) as node:
        yield node


def test_an_embedded_node_may_have_tls(
    node: NodeProcess, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    cert, key = tmp_path / "cert", tmp_path / "key"
    with Turnstile.embedded(memory=True, tls_cert=cert, tls_key=key, log="error") as turnstile:
        assert turnstile.throttle(CONNECTION, lambda: "called", timeout=PATIENCE) == "called"


def test_a_client_has_the_credentials_of_its_environment(
    node: NodeProcess, monkeypatch: pytest.MonkeyPatch
) -> None:
    address = f"https://{node.address}"
    with Turnstile([address]) as turnstile:
        granted = [
            turnstile.throttle(CONNECTION, lambda: "called", timeout=PATIENCE) for _ in range(50)
        ]
    assert granted == ["called"] * 50

    set_rate = [BINARY, "allocations", "set", "api", "--rate", "100", "--node", address]
    credentials = {name: os.environ[name] for name in ("TURNSTILE_TLS_CA", "TURNSTILE_TOKEN")}
    subprocess.run(set_rate, check=True, capture_output=True, env=environment() | credentials)
    with AllocationClient("worker", [address]) as client:
        client.resource("api").acquire()

    own = Credentials.from_environment()
    monkeypatch.setenv("TURNSTILE_TOKEN", "unknown")
    with Turnstile([address], own) as turnstile:
        assert turnstile.throttle(CONNECTION, lambda: "called", timeout=PATIENCE) == "called"
    with AllocationClient("worker-2", [address], own) as client:
        client.resource("api").acquire()
    unknown = "the token is not one of this node's callers"
    with Turnstile([address]) as turnstile, pytest.raises(Refused, match=unknown):
        turnstile.throttle(CONNECTION, lambda: None, timeout=PATIENCE)
    with AllocationClient("worker-3", [address]) as client, pytest.raises(Refused, match=unknown):
        client.resource("api").acquire()
    # Without the CA, and without TLS.
    for misconfigured in (Turnstile([address], Credentials()), Turnstile([node.address], own)):
        with misconfigured, pytest.raises(Refused, match="TLS"):
            misconfigured.try_throttle(CONNECTION, lambda: None, on_unreachable="open")


def test_invalid_credentials_are_refused_before_a_call(tmp_path: Path) -> None:
    with pytest.raises(InvalidInput, match="token: has characters that no token has"):
        Credentials(token="a\nb")
    missing = Credentials(token="secret", tls_ca=tmp_path / "missing")
    assert "secret" not in repr(missing)
    with pytest.raises(InvalidInput, match=r"credentials: can't be used: tls_ca: .*No such file"):
        Turnstile(["https://127.0.0.1:1"], missing)
    Turnstile(["127.0.0.1:1"], missing).close()


def test_a_bundle_and_variables_may_be_saved_by_a_windows_editor(
    node: NodeProcess, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ca = (tmp_path / "cert").read_text()
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("TURNSTILE_TLS_CA", "~/saved")
    monkeypatch.setenv("TURNSTILE_TOKEN", f'"{os.environ["TURNSTILE_TOKEN"]}"')
    monkeypatch.setenv("TURNSTILE_NODES", f"https://{node.address}/")
    for bundle in (ca, f"# Zürich\n{ca}"):
        (tmp_path / "saved").write_text(bundle, "utf-8-sig", newline="\r\n")
        with Turnstile() as turnstile:
            assert turnstile.throttle(CONNECTION, lambda: "called", timeout=PATIENCE) == "called"
    monkeypatch.setenv("TURNSTILE_NODES", "")
    Turnstile().close()


@pytest.mark.usefixtures("node")
@pytest.mark.parametrize("field", ["tls_ca", "tls_cert", "tls_key"])
def test_a_file_that_openssl_cannot_read_is_named_with_the_cause(
    tmp_path: Path, field: str
) -> None:
    files = {
        "tls_ca": tmp_path / "cert",
        "tls_cert": tmp_path / "cert",
        "tls_key": tmp_path / "key",
    }
    text = files[field].read_text()
    files[field] = tmp_path / "damaged"
    for content in (b"", text.encode("utf-16"), text.replace("\n", " ").encode()):
        files[field].write_bytes(content)
        with pytest.raises(InvalidInput, match=rf"{field}.*: \[(X509|SSL).*PEM format.*not UTF-16"):
            Turnstile(["https://127.0.0.1:1"], Credentials(**files))


@pytest.mark.usefixtures("node")
def test_a_key_that_cannot_be_used_is_named_without_its_content(tmp_path: Path) -> None:
    key, encrypted = tmp_path / "key", tmp_path / "encrypted"
    encrypt = ["openssl", "pkey", "-aes256", "-passout", "pass:test"]
    subprocess.run([*encrypt, "-in", key, "-out", encrypted], check=True)
    for given, cause in ((str(encrypted), "decrypt it"), (key.read_text(), "not the content")):
        credentials = Credentials(tls_cert=tmp_path / "cert", tls_key=given)
        with pytest.raises(InvalidInput, match=cause) as refused:
            Turnstile(["https://127.0.0.1:1"], credentials)
        assert "BEGIN" not in str(refused.value)
