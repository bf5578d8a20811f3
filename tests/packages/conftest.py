import json
import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import BINARY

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
