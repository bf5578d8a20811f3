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
    command = ["make", "--no-print-directory", "cargo-flags"]
    return subprocess.check_output(command, cwd=ROOT, text=True).split()


def name_of(line: str) -> str:
    """The name that a line of `names.rs` uses."""
    return line.partition(" // ")[2]


# The libraries that programs of the releases use, or that appear in public types.
LIBRARIES = {
    "bincode",
    "bytes",
    "ciborium",
    "futures_util",
    "http",
    "http_body",
    "prost",
    "prost_types",
    "reqwest",
    "reqwest_middleware",
    "serde",
    "serde_json",
    "tokio",
    "tonic",
    "tower",
    "tower_layer",
    "tower_service",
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
    def checked(*flags: str, source: Path = ROOT) -> Library:
        """The library with other features. Programs can be checked with it, but not linked."""
        return Library._built("check", "--locked", "--package=turnstile", *flags, source=source)

    @staticmethod
    def _built(*command: str, source: Path = ROOT) -> Library:
        output = cargo(*command, "--message-format=json", cwd=source)
        return Library.of_messages([json.loads(line) for line in output.splitlines()])

    @staticmethod
    def of_messages(messages: list[dict[str, Any]]) -> Library:
        """The library among the artifacts that cargo has reported."""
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

    def broken_names(self, lines: list[str], folder: Path) -> dict[str, str]:
        """The names whose lines of `names.rs` do not compile, each with its error."""
        broken: dict[str, str] = {}
        source = folder / "names.rs"
        # Some errors hide others, so this repeats until the rest compiles.
        while True:
            lines = [line for line in lines if name_of(line) not in broken]
            source.write_text("\n".join(lines))
            errors = self.compile(source, folder / "out", "--crate-type=lib", "--emit=metadata")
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
