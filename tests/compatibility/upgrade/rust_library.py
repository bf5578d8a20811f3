"""Compiles programs against the Rust library, as a crate outside the repository would.

It asks cargo for the files that `make test` has built, so nothing is built twice.
"""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness import ROOT


def cargo(*arguments: str, cwd: Path = ROOT) -> str:
    return subprocess.check_output(["cargo", *arguments], cwd=cwd, text=True)


def features_of(source: Path) -> dict[str, list[str]]:
    """The features of a source tree, each with those of the same crate that it enables."""
    metadata = cargo("metadata", "--offline", "--no-deps", "--format-version=1", cwd=source)
    (package,) = (it for it in json.loads(metadata)["packages"] if it["name"] == "turnstile")
    features = package["features"]
    return {name: [part for part in parts if part in features] for name, parts in features.items()}


def enabled(features: dict[str, list[str]], *chosen: str) -> set[str]:
    """The features that a manifest gets if it asks for the `chosen` ones."""
    return set(chosen).union(*(enabled(features, *features[name]) for name in chosen))


def flags_of_tests() -> list[str]:
    """The flags with which `make test` calls cargo."""
    command = [".config/cargo.sh", "flags"]
    return subprocess.check_output(command, cwd=ROOT, text=True).split()


# The libraries that the examples of the release and `programs/saved.rs` use.
LIBRARIES = {
    "bincode",
    "ciborium",
    "http",
    "reqwest",
    "reqwest_middleware",
    "serde",
    "serde_json",
    "tokio",
    "tower",
    "tracing_subscriber",
    "turnstile",
}


@dataclass(frozen=True)
class Library:
    """A build of the library."""

    # The files of `turnstile` and of other `LIBRARIES`, by their names.
    crates: dict[str, Path]
    # Where rustc looks for their dependencies and for native libraries, as values of `-L`.
    searched: tuple[str, ...]

    @staticmethod
    def of_tests() -> Library:
        """The library with the features of `make test`."""
        return Library._built("test", *flags_of_tests(), "--tests", "--no-run")

    @staticmethod
    def checked() -> Library:
        """The library with the default features. It can check programs, but not link them."""
        return Library._built("check", "--locked", "--package=turnstile")

    @staticmethod
    def _built(*command: str) -> Library:
        output = cargo(*command, "--message-format=json")
        messages = [json.loads(line) for line in output.splitlines()]
        crates = {
            message["target"]["name"]: Path(file)
            for message in messages
            # An `.rlib` comes last, and replaces the `.rmeta` beside it.
            for file in sorted(message.get("filenames", []), reverse=True)
            if message["target"]["name"] in LIBRARIES and file.endswith((".rlib", ".rmeta"))
        }
        # Cargo gives each crate a folder of its own.
        folders = {
            Path(file).parent
            for message in messages
            for file in message.get("filenames", [])
            if file.endswith((".rlib", ".rmeta", ".so", ".dylib"))
        }
        native = [path for message in messages for path in message.get("linked_paths", [])]
        return Library(crates, (*(f"dependency={folder}" for folder in sorted(folders)), *native))

    def compile(self, source: Path, output: Path, *options: str) -> list[dict[str, Any]]:
        """Runs rustc, and returns its errors."""
        command = ["rustc", "--edition=2024", "--error-format=json", "--cap-lints=allow", *options]
        command += [f"--extern={name}={file}" for name, file in self.crates.items()]
        command += [f"-L{path}" for path in self.searched]
        run = subprocess.run([*command, source, "-o", output], capture_output=True, text=True)
        messages = [json.loads(line) for line in run.stderr.splitlines() if line.startswith("{")]
        errors = [message for message in messages if message["level"] == "error"]
        assert bool(errors) == bool(run.returncode), run.stderr
        return errors
