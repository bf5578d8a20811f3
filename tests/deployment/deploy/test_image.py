"""The Dockerfile's steps work on the context that its ignore file leaves.

No container engine is needed, and nothing is compiled: `make image` does that.
"""

from __future__ import annotations

import json
import os
import re
import shutil
from pathlib import Path

import pytest
import yaml
from docker.utils.build import exclude_paths
from harness import BINARY, ROOT

from programs import find, run

DOCKERFILE = ROOT / "deploy/Dockerfile"

# The real cargo reads the manifest and looks for its targets. The program is the one under test.
CARGO = """#!/bin/sh -eu
case $1 in install) exit ;; metadata | tree) exec "$REAL_CARGO" "$@" ;; esac
"$REAL_CARGO" metadata --locked --offline --no-deps --format-version 1 >/dev/null
while [ "$1" != --profile ]; do shift; done
install -D "$TURNSTILE_BIN" "target/$2/turnstile"
"""

# The real tool would have to be compiled. This one finds no text, so notices.py has to find all.
BUNDLE_LICENSES = r"""#!/usr/bin/env python3
import json, re
locked = re.findall(r'name = "(.*)"\nversion = "(.*)"', open("Cargo.lock").read())
crates = [dict(package_name=name, package_version=number, licenses=[]) for name, number in locked]
print(json.dumps({"third_party_libraries": crates}))
"""


def instructions(name: str) -> list[str]:
    text = DOCKERFILE.read_text().replace("\\\n", " ")
    return re.findall(rf"^{name} +(.*)", text, re.MULTILINE)


@pytest.fixture(scope="module")
def context(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The files that Docker's own library sends to a build."""
    folder = tmp_path_factory.mktemp("context")
    lines = DOCKERFILE.with_suffix(".dockerignore").read_text().splitlines()
    patterns = [line for line in lines if line and not line.startswith("#")]
    for name in exclude_paths(str(ROOT), patterns):
        if (ROOT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, folder / name)
    return folder


def test_the_steps_build_the_binary_and_its_notices(context: Path, tmp_path: Path) -> None:
    tools = {"cargo": CARGO, "cargo-bundle-licenses": BUNDLE_LICENSES}
    for name, text in tools.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    variables = {
        **os.environ,
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "REAL_CARGO": find("cargo"),
        "TURNSTILE_BIN": BINARY,
        **dict(argument.split("=") for argument in instructions("ARG")),
        "C_LIBRARY_NOTICES": "" if shutil.which("dpkg-query") else os.devnull,
    }
    for command in instructions("RUN"):
        run("sh", "-c", command, cwd=context, variables=variables)
    (workdir,) = instructions("WORKDIR")
    whole_context, result, documents = instructions("COPY")
    assert whole_context == ". ."
    _, built, installed = result.split()
    assert json.loads(*instructions("ENTRYPOINT")) == [installed]
    program = context / Path(built).relative_to(workdir)
    assert "Usage:" in run(program, *json.loads(*instructions("CMD")), "--help")

    _, *files, folder = documents.split()
    assert folder == "/usr/share/doc/turnstile/"
    licence, notices = ((context / Path(file).relative_to(workdir)).read_text() for file in files)
    assert licence == (ROOT / "LICENSE").read_text()
    for name in ("Rust standard library", "uPlot", "openraft", "kube-core"):
        assert f"Component: {name} " in notices
    assert "Component: hdrhistogram " not in notices, "only the lab needs this crate"


def test_the_image_and_the_packages_get_their_notices_from_the_same_tool() -> None:
    (tool,) = re.findall(r"cargo-bundle-licenses@\S+", DOCKERFILE.read_text())
    assert tool in (ROOT / ".config/tools.mk").read_text().split()


def test_the_context_has_each_script_that_a_script_runs(context: Path) -> None:
    pending, scripts = instructions("RUN"), set()
    while pending:
        for script in set(re.findall(r"deploy/[\w/]+\.sh", pending.pop())) - scripts:
            assert os.access(context / script, os.X_OK), f"{script} is not in the context"
            scripts.add(script)
            pending.append((context / script).read_text())
    assert scripts


def test_the_context_has_each_file_that_the_compiler_reads(context: Path) -> None:
    macro = re.compile(r'(?:include(?:_str|_bytes)?!\(\s*|#\[path = )"([^"]+)"')
    sources = list((ROOT / "src").rglob("*.rs"))
    included = [file.parent / name for file in sources for name in macro.findall(file.read_text())]
    assert included
    names = (file.resolve().relative_to(ROOT) for file in (*sources, *included))
    assert [name for name in names if not (context / name).exists()] == []


def test_the_dockerfile_passes_its_linter() -> None:
    run("hadolint", DOCKERFILE)


def test_the_compose_file_is_valid() -> None:
    file = ROOT / "deploy/compose.yaml"
    run("check-jsonschema", "--builtin-schema", "vendor.compose-spec", file)
    for name, service in yaml.safe_load(file.read_text())["services"].items():
        # Compose refuses to copy the content of a config into a read-only container.
        assert not (service.get("read_only") and service.get("configs")), name
