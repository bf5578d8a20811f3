"""Rust programs of former releases compile and run with today's library."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import NodeProcess, environment

from releases import RELEASES, ROOT, TODAY, Release
from rust_library import Library, enabled, features_of

each_release = pytest.mark.parametrize("release", RELEASES, ids=str)

# The names that need more than the default features: `server`, an adaptor, `local-async`, `client`.
NOT_BY_DEFAULT = re.compile(
    r"(api|adaptors)\b|.*_async$|client::(Allocation|Connect(Error)?\b|Credentials)|.*::connect$"
)


@pytest.fixture(scope="module")
def library() -> Library:
    return Library.of_tests()


@pytest.fixture(scope="module")
def default_library(library: Library, tmp_path_factory: pytest.TempPathFactory) -> Library:
    features = enabled(features_of(ROOT), "default")
    return library.with_only(features, tmp_path_factory.mktemp("default"))


@pytest.fixture
def node() -> Iterator[NodeProcess]:
    node = NodeProcess(["--memory"])
    node.spawn()
    try:
        node.wait_until_serving()
        yield node
    finally:
        node.end()


def examples(release: Release) -> list[Path]:
    found = sorted((release.source / "examples").glob("*.rs"))
    assert found
    return found


def not_aliased(release: Release, *, of_features: bool = False) -> set[str]:
    """The names or features that the upgrade page lists, because they cannot have an alias."""
    file = release.stored / "rust_not_aliased.txt"
    lines = file.read_text().splitlines() if file.exists() else []
    rows = {line for line in lines if line and not line.startswith("#")}
    return {row for row in rows if row.startswith("features = ") == of_features}


def name_of(line: str) -> str:
    return line.partition(" // ")[2]


def broken_names(library: Library, lines: list[str], folder: Path) -> dict[str, str]:
    """The names whose lines do not compile, each with its error."""
    broken: dict[str, str] = {}
    source = folder / "names.rs"
    # Some errors hide others, so this repeats until the rest compiles.
    while True:
        lines = [line for line in lines if name_of(line) not in broken]
        source.write_text("\n".join(lines))
        errors = library.compile(source, folder / "out", "--crate-type=lib", "--emit=metadata")
        if not errors:
            return broken
        found = {
            name_of(lines[span["line_start"] - 1]): error["message"]
            for error in errors
            for span in error["spans"]
            if span["is_primary"] and span["file_name"] == str(source)
        }
        assert found, errors
        assert "" not in found, errors
        broken |= found


@each_release
def test_every_public_name_keeps_its_types(release, library, tmp_path):
    lines = (release.stored / "names.rs").read_text().splitlines()
    broken, listed = broken_names(library, lines, tmp_path), not_aliased(release)
    assert {name: error for name, error in broken.items() if name not in listed} == {}
    assert listed - broken.keys() == set(), "these compile: remove them from rust_not_aliased.txt"


@each_release
def test_the_default_features_have_the_names_of_a_node(release, default_library, tmp_path):
    lines = (release.stored / "names.rs").read_text().splitlines()
    lines = [line for line in lines if not NOT_BY_DEFAULT.match(name_of(line))]
    assert broken_names(default_library, lines, tmp_path).keys() - not_aliased(release) == set()


@each_release
def test_every_feature_enables_what_it_did(release):
    former, today = features_of(release.source), features_of(ROOT)
    assert former.keys() <= today.keys()
    smaller = {
        f"features = {', '.join(chosen)}"
        for name in former
        for chosen in (["default", name], [name])
        if not enabled(former, *chosen) <= enabled(today, *chosen)
    }
    assert smaller == not_aliased(release, of_features=True)


@each_release
def test_examples_that_needed_only_a_node_compile_by_default(release, default_library, tmp_path):
    manifest = (release.source / "Cargo.toml").read_text()
    needs = dict(re.findall(r'\[\[example]]\nname = "(.*)"\nrequired-features = (.*)', manifest))
    plain = [file for file in examples(release) if needs.get(file.stem, '["node"]') == '["node"]']
    assert plain
    for file in plain:
        errors = default_library.compile(file, tmp_path / "out", "--emit=metadata")
        assert not errors, "".join(error["rendered"] for error in errors)


@each_release
def test_examples_run_unchanged(release, library, node, tmp_path):
    # An example finds the program beside its own folder, as in `target`.
    (tmp_path / "examples").mkdir()
    (tmp_path / "turnstile").symlink_to(TODAY)
    variables = {**environment(), "TURNSTILE_NODES": node.address, "NO_PROXY": "127.0.0.1"}

    def run(file: Path) -> None:
        program = tmp_path / "examples" / file.stem
        errors = library.compile(file, program, "-Cstrip=debuginfo")
        assert not errors, "".join(error["rendered"] for error in errors)
        ran = subprocess.run([program], env=variables, capture_output=True, text=True, timeout=60)
        program.unlink()
        assert ran.returncode == 0, f"{file.name}: {ran.stderr}"

    # Most of the time of an example is spent waiting for its limit.
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(run, examples(release)))


@each_release
def test_the_examples_contain_all_rust_code_of_the_pages(release):
    def stripped(text: str) -> str:
        return "\n".join(line.strip() for line in text.splitlines())

    sources = [stripped(file.read_text()) for file in examples(release)]
    pages = [page.read_text() for page in release.source.rglob("*.md")]
    blocks = [block for page in pages for block in re.findall(r"```rust\n(.*?)```", page, re.S)]
    assert blocks
    for block in blocks:
        assert any(stripped(block) in source for source in sources), block


def test_aliases_behave_as_they_did(library, tmp_path):
    program = tmp_path / "aliases"
    errors = library.compile(Path(__file__).with_name("aliases.rs"), program, "--test")
    assert not errors, "".join(error["rendered"] for error in errors)
    ran = subprocess.run([program], capture_output=True, text=True, timeout=60)
    assert ran.returncode == 0, ran.stdout
