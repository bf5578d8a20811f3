"""Compiles programs against today's Rust library, as a crate outside the repository would.

It uses the library and the dependencies that `make test` has built, so nothing is built twice.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from releases import ROOT


def cargo(*arguments: str, cwd: Path = ROOT) -> str:
    return subprocess.check_output(["cargo", *arguments], cwd=cwd, text=True)


def features_of(source: Path) -> dict[str, list[str]]:
    """The features of a source tree, each with those of the same crate that it enables."""
    metadata = cargo("metadata", "--offline", "--no-deps", "--format-version=1", cwd=source)
    (package,) = json.loads(metadata)["packages"]
    features = package["features"]
    return {name: [part for part in parts if part in features] for name, parts in features.items()}


def enabled(features: dict[str, list[str]], *chosen: str) -> set[str]:
    """The features that a manifest gets if it asks for the `chosen` ones."""
    return set(chosen).union(*(enabled(features, *features[name]) for name in chosen))


@dataclass(frozen=True)
class Library:
    """A build of today's library."""

    # The files of `turnstile` and of its direct dependencies, by the names that programs use.
    crates: dict[str, Path]
    # The folder with the dependencies of those.
    dependencies: Path
    # Folders with native libraries.
    linked: tuple[str, ...]

    @staticmethod
    def of_tests() -> Library:
        """The library with the features of `make test`."""
        flags = re.findall(r"^CARGO_FLAGS := (.*)", (ROOT / "Makefile").read_text(), re.M)[
            0
        ].split()
        # Any one test gives the dependencies the features that they have in all tests.
        output = cargo("test", *flags, "--no-run", "--test=pure_gate", "--message-format=json")
        messages = [json.loads(line) for line in output.splitlines()]
        host = subprocess.check_output(["rustc", "--print=host-tuple"], text=True).strip()
        metadata = cargo("metadata", *flags, "--format-version=1", f"--filter-platform={host}")
        graph = json.loads(metadata)["resolve"]
        (root,) = (node for node in graph["nodes"] if node["id"] == graph["root"])
        names = {each["pkg"]: each["name"] for each in root["deps"]} | {root["id"]: "turnstile"}
        crates = {
            names[message["package_id"]]: Path(file)
            for message in messages
            for file in message.get("filenames", [])
            if message["package_id"] in names and file.endswith(".rlib")
        }
        linked = tuple(path for message in messages for path in message.get("linked_paths", []))
        return Library(crates, crates["tokio"].parent, linked)

    def with_only(self, features: set[str], folder: Path) -> Library:
        """The library with only these features. Programs can be checked with it, but not linked."""
        file = folder / "libturnstile.rmeta"
        others = replace(self, crates={n: f for n, f in self.crates.items() if n != "turnstile"})
        options = [f'--cfg=feature="{feature}"' for feature in sorted(features)]
        options += ["--crate-name=turnstile", "--crate-type=lib", "--emit=metadata"]
        errors = others.compile(ROOT / "src/lib.rs", file, *options)
        assert not errors, "".join(error["rendered"] for error in errors)
        return replace(self, crates={**self.crates, "turnstile": file})

    def compile(self, source: Path, output: Path, *options: str) -> list[dict[str, Any]]:
        """Runs rustc, and returns its errors."""
        command = ["rustc", "--edition=2024", "--error-format=json", "--cap-lints=allow", *options]
        command += [f"--extern={name}={file}" for name, file in self.crates.items()]
        command += [f"-L{path}" for path in (f"dependency={self.dependencies}", *self.linked)]
        command += [str(source), "-o", str(output)]
        # The library reads these, which cargo would set.
        variables = {**os.environ, "CARGO_PKG_VERSION": "0.0.0", "CARGO_MANIFEST_DIR": str(ROOT)}
        run = subprocess.run(command, env=variables, capture_output=True, text=True)
        messages = [json.loads(line) for line in run.stderr.splitlines() if line.startswith("{")]
        errors = [message for message in messages if message["level"] == "error"]
        assert bool(errors) == bool(run.returncode), run.stderr
        return errors
