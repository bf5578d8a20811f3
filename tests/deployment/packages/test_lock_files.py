"""A lock file that one system has written serves a clean installation on the others."""

import json
import os
import shutil
import subprocess
import tarfile

import harness
import pytest
from harness import BINARY, IS_LONG

from projects import NPM_INSTALL, PNPM, as_system, install_tool, run

OTHER_SYSTEMS = ["darwin-arm64", "linux-arm64"] if IS_LONG else ["darwin-arm64"]
QUIET = {f"npm_config_{name}": "false" for name in ("audit", "fund", "update_notifier")}


@pytest.mark.parametrize("tool", ["npm@11", "npm@12", PNPM] if IS_LONG else [None])
def test_a_clean_installation_works_on_each_system(tool, packages, tmp_path):
    variables = harness.environment() | QUIET | {"npm_config_prefer_offline": "true"}
    if tool is not None:
        variables["PATH"] = f"{install_tool(tool, tmp_path / 'tool')}:{variables['PATH']}"
    add, clean = ["npm", "install"], ["npm", "ci"]
    if tool == PNPM:
        add, clean = ["pnpm", "add"], ["pnpm", "install", "--frozen-lockfile"]
    first = tmp_path / "first"
    first.mkdir()
    (first / "package.json").write_text("{}")
    names = [os.path.basename(shutil.copy(file, first)) for file in packages.glob("*.tgz")]
    run([*add, *(f"./{name}" for name in names)], first, variables)

    for system in [*OTHER_SYSTEMS, "same"]:
        copy = tmp_path / system
        shutil.copytree(first, copy, ignore=shutil.ignore_patterns("node_modules"))
        run(clean, copy, variables | ({} if system == "same" else as_system(system)))
        run(["node", "-e", "require('@turnstile/client')"], copy)
    assert run([copy / "node_modules/.bin/turnstile", "--version"], copy).startswith("turnstile ")


def test_no_package_names_one_of_ours_that_the_release_lacks(packages):
    manifests = []
    for file in packages.glob("*.tgz"):
        with tarfile.open(file) as files:
            manifests.append(json.load(files.extractfile("package/package.json")))
    named = {
        name
        for manifest in manifests
        for field, names in manifest.items()
        if field.lower().endswith("dependencies")
        for name in names
    }
    assert "@bufbuild/protobuf" in named
    assert {name for name in named if "turnstile" in name} <= {one["name"] for one in manifests}


def test_the_command_never_runs_the_program_of_another_system(packages, tmp_path, environment):
    (tmp_path / "package.json").write_text("{}")
    run([*NPM_INSTALL, *packages.glob("*.tgz")], tmp_path)
    # As under `npm run`, where the command hides a program that cargo has installed.
    variables = environment | as_system("freebsd-x64")
    variables["PATH"] = f"{tmp_path / 'node_modules/.bin'}:{variables['PATH']}"
    command = ["turnstile", "--version"]
    failed = subprocess.run(command, env=variables, capture_output=True, text=True)
    assert failed.returncode == 127
    assert "@turnstile/freebsd-x64 is not installed" in failed.stderr

    (tmp_path / "tools/turnstile").symlink_to(BINARY)
    assert run(command, tmp_path, variables).startswith("turnstile ")
