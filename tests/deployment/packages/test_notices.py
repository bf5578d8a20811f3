"""Each package with the binary has the third-party notices, and the notices are complete."""

from __future__ import annotations

import io
import re
import runpy
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest
from harness import ROOT

from projects import run

NAME = "THIRD-PARTY-NOTICES.txt"


def files_of(package: Path) -> dict[str, bytes]:
    if package.suffix == ".whl":
        with zipfile.ZipFile(package) as wheel:
            return {name: wheel.read(name) for name in wheel.namelist()}
    if package.suffix == ".deb":
        data = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package])
    else:
        data = package.read_bytes()
    with tarfile.open(fileobj=io.BytesIO(data)) as archive:
        return {one.name: file.read() for one in archive if (file := archive.extractfile(one))}


@pytest.fixture(scope="module")
def components(notices: Path) -> dict[str, str]:
    """The entry of each component, with the texts in place of their numbers."""
    entries, *texts = re.split(r"(?m)^=+ Text \d+ =+$", notices.read_text())
    return {
        entry.splitlines()[0]: re.sub(r"See text (\d+)", lambda see: texts[int(see[1]) - 1], entry)
        for entry in entries.split("\nComponent: ")[1:]
    }


def test_each_package_with_the_binary_has_the_notices(packages: Path, notices: Path) -> None:
    kinds = set()
    for package in packages.glob("turnstile*"):
        files = {Path(name).name: data for name, data in files_of(package).items()}
        if "turnstile" in files:
            assert files.get(NAME) == notices.read_bytes(), package.name
            kinds.add(package.suffix)
    assert kinds == {".gz", ".tgz", ".whl", *(one.suffix for one in packages.glob("*.deb"))}


def test_the_clients_contain_only_their_own_modules(packages: Path) -> None:
    """A client that bundled a dependency would need notices too."""
    (npm,), (wheel,) = packages.glob("turnstile-client-*.tgz"), packages.glob("*.whl")
    own = {path.name.split(".")[0] for path in ROOT.glob("clients/*/src/**/*")}
    for name, data in (files_of(npm) | files_of(wheel)).items():
        if name.endswith(("js", ".py")):
            assert name.startswith(("package/dist/", "turnstile/"))
            assert Path(name).stem in own, name
            assert b"Copyright" not in data, name


def test_each_linked_crate_has_a_licence_text(components: dict[str, str]) -> None:
    features = "--features=cli,kubernetes,standalone,jemalloc"
    command = ["cargo", "tree", "--locked", features, "--prefix=none"]
    tree = run([*command, "--edges=normal,no-proc-macro"], ROOT)
    crates = set(re.findall(r"(?m)^(?!turnstile)(\S+) v(\S+)", tree))
    assert len(crates) > 200
    for name, version in crates:
        entry = components[f"{name} {version}"]
        assert re.search(r"(?i)\bas[\s-]+is\b|Licensed under the Apache", entry), name
        assert "NOT FOUND" not in entry, name


EXPECTED = [
    ("Rust standard library", "The Rust Project Developers"),
    ("uPlot", "Leon Sorokin"),
    ("Protocol Buffers", "Copyright 2008 Google Inc."),
    ("IANA", "public domain"),
    ("tokio", "Tokio Contributors"),
    ("moka", ": NOTICE"),
    ("ring", "The fiat-crypto Authors"),
    ("ring", "The OpenSSL Project Authors"),
    ("tonic-types", "Google LLC"),
    # These two are published without a licence file.
    ("ractor", "Copyright (c) Sean Lawlor"),
    ("alloc-stdlib", "Dropbox, Inc."),
]
if sys.platform == "linux":
    EXPECTED += [
        ("glibc", "This binary uses the GNU C Library"),
        ("glibc", "Version 2.1, February 1999"),
        ("gcc", "GCC RUNTIME LIBRARY EXCEPTION"),
        ("tikv-jemalloc-sys", "Jason Evans"),
    ]


@pytest.mark.parametrize(("name", "notice"), EXPECTED)
def test_a_component_has_its_own_notice(components: dict[str, str], name: str, notice: str) -> None:
    (entry,) = (text for key, text in components.items() if re.match(rf"{name}( |-\d|$)", key))
    assert notice.lower() in entry.lower()


def test_each_licence_file_in_the_source_is_included(notices: Path) -> None:
    names = run(["git", "ls-files", ":(icase)src/*licen[cs]e*"], ROOT).split()
    assert names
    for name in names:
        assert (ROOT / name).read_text().strip() in notices.read_text(), name


@pytest.mark.parametrize("licence", ["", "MPL-2.0", "MIT AND Zlib"])
def test_a_crate_without_a_licence_text_stops_the_release(licence: str) -> None:
    script = runpy.run_path(str(ROOT / "deploy/packages/notices.py"))
    with pytest.raises(SystemExit, match="example 1 has no text"):
        script["add_missing_texts"]([script["Component"]("example 1", licence, "")], {"MIT": "…"})
