"""Today's Rust library runs the previous release's programs, and loads all saved values."""

from __future__ import annotations

import re
import select
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import PATIENCE, ROOT, NodeProcess, environment

from client_packages import PROGRAMS
from pages import blocks
from releases import PREVIOUS, TODAY, Release, each_release
from rust_library import Library, enabled, features_of

# In one process, cargo is asked only once for each library.
pytestmark = pytest.mark.xdist_group("rust")

STRIP = "-Cstrip=debuginfo"

# The only block of the pages that is a test, and so is not a part of an example.
TEST_BLOCK = "docs/testing.md:1"


@pytest.fixture(scope="module")
def library() -> Library:
    return Library.of_tests()


def examples() -> list[Path]:
    found = sorted((PREVIOUS.source / "examples").glob("*.rs"))
    assert found
    return found


def assert_compiles(library: Library, source: Path, output: Path, *options: str) -> None:
    errors = library.compile(source, output, *options)
    assert not errors, "".join(error["rendered"] for error in errors)


def as_one_program(files: list[Path], folder: Path) -> Path:
    """The source of a program that runs the example in `EXAMPLE`, so that it is linked once."""
    for file in files:
        source = file.read_text().replace("\nasync fn main", "\npub async fn main")
        if file.stem == "tower":
            # The changelog's step for the boxed errors of the layer.
            source = source.replace("Box<dyn std::error::Error>", "tower::BoxError")
        (folder / file.name).write_text(source)
    modules = "".join(f'#[path = "{file.name}"] mod of_{file.stem};\n' for file in files)
    arms = "".join(f'"{file.stem}" => of_{file.stem}::main().unwrap(),\n' for file in files)
    main = f'fn main() {{ match &*std::env::var("EXAMPLE").unwrap() {{ {arms} _ => panic!() }} }}'
    (folder / "all.rs").write_text(modules + main)
    return folder / "all.rs"


def test_each_documented_feature_enables_what_it_did() -> None:
    released, today = features_of(PREVIOUS.source), features_of(ROOT)
    page = (PREVIOUS.source / "docs/rust.md").read_text()
    documented = {"default", "cli", *(name for name in released if f"`{name}`" in page)}
    assert {"node", "client", "server"} <= documented <= today.keys()
    for name in documented:
        assert enabled(released, name) & documented <= enabled(today, name), name


# Cargo checks all dependencies again for other features.
@pytest.mark.long
def test_examples_that_needed_only_a_node_compile_by_default(tmp_path: Path) -> None:
    manifest = (PREVIOUS.source / "Cargo.toml").read_text()
    needs = dict(re.findall(r'\[\[example]]\nname = "(.*)"\nrequired-features = (.*)', manifest))
    plain = [file for file in examples() if needs.get(file.stem, '["node"]') == '["node"]']
    assert plain
    program = as_one_program(plain, tmp_path)
    assert_compiles(Library.checked(), program, tmp_path / "out", "--emit=metadata")


def run_until_first_call(program: Path, variables: dict[str, str]) -> None:
    """Runs a worker that prints each call, and ends only on SIGTERM."""
    with subprocess.Popen([program], env=variables, stdout=subprocess.PIPE) as worker:
        try:
            assert select.select([worker.stdout], [], [], PATIENCE)[0]
            worker.terminate()
            printed, _ = worker.communicate(timeout=PATIENCE)
            assert (worker.returncode, bool(printed)) == (0, True)
        finally:
            worker.kill()


@pytest.mark.fixed_deadlines
def test_examples_run_unchanged(library: Library, tmp_path: Path) -> None:
    # An example finds the program beside its own folder, as in `target`.
    (tmp_path / "examples").mkdir()
    (tmp_path / "turnstile").symlink_to(TODAY)
    program = tmp_path / "examples/all"
    assert_compiles(library, as_one_program(examples(), tmp_path), program, STRIP)

    def run(file: Path) -> None:
        variables = {**environment(), "TURNSTILE_NODES": node.address, "NO_PROXY": "127.0.0.1"}
        variables["EXAMPLE"] = file.stem
        # A node without settings keeps its log in the home directory.
        home = tmp_path / f"home-{file.stem}"
        home.mkdir()
        variables["HOME"] = str(home)
        if file.stem == "connectors_worker":
            run_until_first_call(program, variables)
        else:
            arguments = ["import", "2", "0"] if file.stem == "tutorial" else []
            subprocess.run([program, *arguments], env=variables, check=True, timeout=PATIENCE)

    # Most of the time of an example is spent waiting for its limit.
    with NodeProcess(["--memory"]) as node, ThreadPoolExecutor(4) as pool:
        list(pool.map(run, examples()))
    program.unlink()


def test_the_test_of_the_pages_passes(library: Library, tmp_path: Path) -> None:
    source, program = tmp_path / "guide.rs", tmp_path / "guide"
    source.write_text(blocks("rust")[TEST_BLOCK])
    assert_compiles(library, source, program, "--test", STRIP)
    printed = subprocess.check_output([program], env=environment(), text=True, timeout=PATIENCE)
    assert " 1 passed" in printed
    program.unlink()


def test_the_examples_contain_all_other_rust_code_of_the_pages() -> None:
    def stripped(text: str) -> str:
        return "\n".join(line.strip() for line in text.splitlines())

    sources = [stripped(file.read_text()) for file in examples()]
    for name, code in blocks("rust").items():
        assert name == TEST_BLOCK or any(stripped(code) in source for source in sources), name


@pytest.fixture(scope="module")
def loader(library: Library, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The test program of `programs/saved.rs`."""
    program = tmp_path_factory.mktemp("saved") / "saved"
    assert_compiles(library, PROGRAMS / "saved.rs", program, "--test", STRIP)
    yield program
    program.unlink()


@each_release
def test_values_that_a_release_saved_with_serde_are_loaded(release: Release, loader: Path) -> None:
    file = release.stored / "saved_with_serde.txt"
    if not file.exists():
        subprocess.run([loader, "--ignored"], env={"SAVED": str(file)}, check=True)
        pytest.fail(f"{file} is new: review and commit it")
    ran = subprocess.run([loader], env={"SAVED": str(file)}, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stdout
    assert " 1 passed" in ran.stdout
