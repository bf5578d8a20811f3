import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import BINARY, IS_LONG, ROOT, NodeProcess

from builds import Builds
from projects import run

# Only Linux has namespaces, and only its program is static.
collect_ignore = [] if sys.platform == "linux" else ["test_empty_root.py"]

LAUNCHER = """
#include <unistd.h>

int main(int count, char **arguments) { return execv(PROGRAM, arguments); }
"""


@pytest.fixture(scope="session")
def launcher(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A small program that runs the real one. Compressing that for each package takes minutes."""
    path = tmp_path_factory.mktemp("launcher") / "turnstile"
    command = ["cc", f"-DPROGRAM={json.dumps(BINARY)}", "-xc", "-", "-o", path]
    subprocess.run(command, input=LAUNCHER, text=True, check=True)
    return path


@pytest.fixture(scope="session")
def builds(tmp_path_factory: pytest.TempPathFactory) -> Builds:
    """The long form keeps what it has compiled for its next run."""
    return Builds(ROOT / "target/install" if IS_LONG else tmp_path_factory.mktemp("builds"))


@pytest.fixture(scope="session")
def release_program() -> Path:
    """The binary under test, which must be linked as that of a release."""
    is_dynamic = sys.platform == "linux" and "libc.so" in subprocess.getoutput(f"ldd '{BINARY}'")
    assert not is_dynamic, f"{BINARY} must be static: leave out TURNSTILE_BIN, or use `make dist`"
    return Path(BINARY)


@pytest.fixture(scope="session")
def shared_folder(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder for what the workers of pytest-xdist build only once."""
    folder = tmp_path_factory.getbasetemp()
    return folder.parent if hasattr(request.config, "workerinput") else folder


@pytest.fixture(scope="session")
def notices(shared_folder: Path) -> Path:
    """The third-party notices. CI packs a placeholder, so that it need not compile their tool."""
    path = shared_folder / "notices.txt"
    with (shared_folder / "notices.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if path.exists():
            return path
        if os.environ.get("PLACEHOLDER_NOTICES"):
            path.write_text("The notices.\n")
        else:
            target = "target/dist/THIRD-PARTY-NOTICES.txt"
            run(["make", "--file", ".config/tools.mk", target], ROOT, os.environ)
            shutil.copy(ROOT / target, path)
    return path


@pytest.fixture(scope="session")
def packages(request: pytest.FixtureRequest, shared_folder: Path, notices: Path) -> Path:
    """The packages of a release. In the short form they contain a launcher of the program."""
    with (shared_folder / "packages.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (shared_folder / "packages/SHA256SUMS").exists():
            program = request.getfixturevalue("release_program" if IS_LONG else "launcher")
            run([ROOT / "deploy/packages/build.sh", program, notices, "packages"], shared_folder)
    return shared_folder / "packages"


@pytest.fixture(scope="module")
def node() -> Iterator[NodeProcess]:
    with NodeProcess(["--memory"]) as running:
        yield running


@pytest.fixture
def environment(tmp_path: Path) -> Iterator[dict[str, str]]:
    """An environment without Rust, and with a runtime directory. Its node ends with the test."""
    tools = tmp_path / "tools"
    tools.mkdir()
    for name in ("node", "npm", "sh", "env"):
        path = shutil.which(name)
        assert path is not None
        (tools / name).symlink_to(os.path.realpath(path) if name != "npm" else path)
    runtime = tmp_path / "runtime"
    runtime.mkdir(mode=0o700)
    variables = {"PATH": str(tools), "HOME": str(tmp_path), "XDG_RUNTIME_DIR": str(runtime)}
    variables["TMPDIR"] = str(tmp_path)
    npm = {name: value for name, value in os.environ.items() if name.lower().startswith("npm_")}
    pip = {name: value for name, value in os.environ.items() if name.startswith("PIP_")}
    yield variables | npm | pip
    if (runtime / "turnstile/node.sock").exists():
        found = subprocess.run(
            [BINARY, "local"], env=variables, capture_output=True, text=True, check=True
        )
        os.kill(json.loads(found.stdout)["pid"], signal.SIGKILL)
