"""The commands of docs/installing.md, with a file:// URL and in a folder outside the checkout.

pip, npm, git and cargo are the real ones. In the short form, short_cargo.sh stops cargo before it
compiles, and supplies a program that is already built. The clone also links to the checkout's
node_modules. With TURNSTILE_TEST_LONG=1, which the long suite sets, cargo compiles the
program, npm installs the compiler of TypeScript, npm 11, npm 12 and pnpm are all tried, and the
tutorial and the README's Rust example run.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import harness
import pytest
from harness import IS_LONG, PATIENCE, ROOT

from first_programs import LOCAL_NODE, check_program, first_program
from projects import PNPM, install_tool
from tutorial import check_tutorial

PYTHON = Path(sys.base_prefix, "bin/python3")
# Without the user's Rust and program. The other variables configure the package managers.
PATH = [
    folder
    for folder in os.get_exec_path()
    if not any(Path(folder, name).exists() for name in ("cargo", "turnstile"))
]
VARIABLES = harness.environment()
NODE_MODULES = "clients/typescript/node_modules"


def documented(part, page="docs/installing.md"):
    """The first command of a page that contains this part."""
    commands = re.findall(r"```sh\n(.*?)\n```", (ROOT / page).read_text(), re.DOTALL)
    return next(command for command in commands if part in command)


@pytest.fixture(scope="session")
def url(tmp_path_factory):
    """A repository with the files of the checkout, including changes that are not committed."""
    folder = tmp_path_factory.mktemp("repository")
    subprocess.run(["git", "init", "-q", folder], check=True)
    git = ["git", "--git-dir", folder / ".git", "--work-tree", ROOT, "-c", "commit.gpgsign=false"]
    git += ["-c", "user.name=test", "-c", "user.email=test@localhost"]
    subprocess.run([*git, "add", "--all"], cwd=ROOT, check=True)
    if not IS_LONG and (ROOT / NODE_MODULES).is_dir():
        (folder / NODE_MODULES).parent.mkdir(parents=True)
        (folder / NODE_MODULES).symlink_to(ROOT / NODE_MODULES)
        subprocess.run(["git", "add", "--force", NODE_MODULES], cwd=folder, check=True)
    subprocess.run([*git, "commit", "-q", "-m", "test"], cwd=ROOT, check=True)
    return folder.as_uri()


class User:
    """A user with an empty project, who has no Rust at first."""

    def __init__(self, folder, url, builds, launcher):
        self.url = url
        self.project = folder / "project"
        self.cargo_root = folder / "cargo"
        self.cargo_log = folder / "cargo.log"
        self.project.mkdir()
        (self.cargo_root / "bin").mkdir(parents=True)
        self.path = [str(self.cargo_root / "bin"), *PATH]
        self.variables = VARIABLES | builds.variables
        self.variables |= {
            "CARGO_INSTALL_ROOT": str(self.cargo_root),
            "CARGO_PROFILE_DEV_DEBUG": "false",
            "TMPDIR": str(folder),
            "REAL_CARGO": shutil.which("cargo"),
            "LONG_CARGO_CHECKOUT": str(ROOT),
            "SHORT_CARGO_LOG": str(self.cargo_log),
            "SHORT_CARGO_PROGRAM": str(launcher),
            "npm_config_prefer_offline": "true",
        }

    def run(self, command, **variables):
        """Runs a command that must succeed, and returns all that it has printed."""
        done = subprocess.run(
            ["sh", "-c", command.replace("GIT_URL", self.url)],
            cwd=self.project,
            env=self.variables | {"PATH": os.pathsep.join(self.path)} | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert done.returncode == 0, f"{command}\n{done.stdout}"
        return done.stdout

    def get_rust(self, *, compiles=IS_LONG):
        cargo = (
            ROOT / "tests/deployment/packages" / ("long_cargo.sh" if compiles else "short_cargo.sh")
        )
        (self.cargo_root / "bin/cargo").symlink_to(cargo)
        (self.cargo_root / "bin/rustc").symlink_to(shutil.which("rustc"))

    def start_python_project(self):
        """Returns the command that runs the first program."""
        self.run(f"{PYTHON} -m venv .venv")
        self.path.insert(0, str(self.project / ".venv/bin"))
        (self.project / "first.py").write_text(first_program("python"))
        return [self.project / ".venv/bin/python", "first.py"]

    def start_npm_project(self):
        """Returns the command that runs the first program."""
        (self.project / "package.json").write_text('{ "private": true }')
        (self.project / "first.mjs").write_text(first_program("js"))
        return ["node", "first.mjs"]

    def follow_advice(self, program, environment):
        """Runs a program that lacks `turnstile`, does what its error says, and runs it again."""
        failed = subprocess.run(
            program,
            cwd=self.project,
            env=environment | LOCAL_NODE,
            capture_output=True,
            text=True,
            timeout=PATIENCE,
        )
        advice = re.search(r"`(cargo install .*?)`", failed.stderr)
        assert advice is not None, failed.stderr
        assert advice[1] == documented("cargo install")
        self.get_rust()
        self.run(advice[1])
        path = f"{self.cargo_root / 'bin'}{os.pathsep}{environment['PATH']}"
        check_program(program, self.project, environment | {"PATH": path})


@pytest.fixture
def user(tmp_path, url, builds, launcher):
    return User(tmp_path, url, builds, launcher)


@pytest.mark.long
def test_the_tutorial_runs_in_rust_after_cargo_has_installed_the_binary(user: User) -> None:
    user.get_rust()
    user.run(documented("cargo install"))
    variables = user.variables | {"PATH": os.pathsep.join(user.path)}
    # The page expects the worker in the project's own folder `target`.
    (user.project / "target").symlink_to(variables["CARGO_TARGET_DIR"])
    check_tutorial("rust", user.project, variables, git_url=user.url)


@pytest.mark.long
def test_the_rust_example_of_the_readme_runs_after_cargo_add(user: User) -> None:
    user.get_rust()
    user.run("cargo init --name readme")
    user.run(f"set -e\n{documented('cargo add', 'README.md')}")
    (user.project / "src/main.rs").write_text(first_program("rust"))
    output = user.run("cargo run -q")
    assert re.findall(r"(?m)^call (\d)$", output) == list("01234")


@pytest.mark.parametrize("part", ["npm-install.sh", "git+GIT_URL", "cargo add"])
def test_the_readme_has_the_same_commands(part: str) -> None:
    assert documented(part, "README.md") == documented(part)


@pytest.mark.long
def test_pip_installs_an_extra_from_git(user: User) -> None:
    user.start_python_project()
    user.run(documented("[celery]"))
    user.run("python -c 'import turnstile.celery'")


def test_pip_builds_the_program_into_the_package(user, environment):
    program = user.start_python_project()
    user.get_rust()
    user.run(documented("git+GIT_URL"))
    check_program(program, user.project, environment)
    if IS_LONG:
        check_tutorial("python", user.project, environment, program[0])


def test_without_cargo_pip_installs_a_client_that_says_how_to_get_the_program(user, environment):
    program = user.start_python_project()
    output = user.run(documented("git+GIT_URL"))
    assert "without the turnstile program, because cargo is not on the PATH" in output
    user.follow_advice(program, environment)


@pytest.mark.long
def test_pip_compiles_only_if_the_program_is_wanted_and_survives_a_failure(user):
    user.start_python_project()
    user.get_rust(compiles=False)
    user.run("git clone -q GIT_URL clone && pip install -q 'hatchling>=1.27' editables")
    install = "pip install -v --no-deps --no-build-isolation"
    user.run(f"{install} --editable clone/clients/python")
    user.run(f"{install} clone/clients/python", TURNSTILE_WHEEL_BINARY="none")
    assert not user.cargo_log.exists()
    output = user.run(f"{install} clone/clients/python", REAL_CARGO="false")
    assert "without the turnstile program, because cargo could not compile it" in output
    assert not (user.project / ".venv/bin/turnstile").exists()


@pytest.mark.parametrize("npm", ["npm@11", "npm@12"] if IS_LONG else [None])
def test_the_command_for_npm_installs_the_client_and_the_program(npm, user, environment, tmp_path):
    if npm is not None:
        user.path.insert(0, str(install_tool(npm, tmp_path / "npm")))
    program = user.start_npm_project()
    user.get_rust()
    user.run(documented("npm-install.sh"), NODE_ENV="production")
    # The clone is gone, so this shows that the project has all that it needs.
    user.run("npm ci")
    check_program(program, user.project, environment)
    if IS_LONG:
        check_tutorial("js", user.project, environment)

    user.run("npm ci --omit=optional")
    (user.cargo_root / "bin/cargo").unlink()
    (user.cargo_root / "bin/rustc").unlink()
    user.follow_advice(program, environment)


@pytest.mark.long
def test_the_command_for_npm_can_install_only_the_client(user):
    user.start_npm_project()
    output = user.run(documented("npm-install.sh"))
    assert "without the turnstile program, because cargo is not on the PATH" in output
    user.get_rust(compiles=False)
    user.run(documented("npm-install.sh").replace('.sh"', '.sh" --client-only'))
    assert not user.cargo_log.exists()
    assert [one.name for one in (user.project / "node_modules/@turnstile").iterdir()] == ["client"]


@pytest.mark.long
def test_the_command_for_npm_uses_pnpm_in_a_project_of_pnpm(user, environment, tmp_path):
    user.path.insert(0, str(install_tool(PNPM, tmp_path / "pnpm")))
    program = user.start_npm_project()
    user.get_rust()
    user.run("pnpm install")
    user.run(documented("npm-install.sh"))
    user.run("rm -r node_modules && pnpm install --frozen-lockfile")
    assert not (user.project / "package-lock.json").exists()
    check_program(program, user.project, environment)


@pytest.mark.parametrize(
    ("client", "part"), [("python", "git+GIT_URL"), ("typescript", "npm-install.sh")]
)
def test_the_readme_of_a_client_has_the_same_command(client, part):
    assert documented(part, f"clients/{client}/README.md") == documented(part)
