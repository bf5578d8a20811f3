"""The wheel, the programs and commands of the READMEs, and the development node."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
from harness import BINARY, IS_LONG, environment

import turnstile.dev
from turnstile import Connection, RateLimit, Unavailable

from .patience import PATIENT, without_slowness

PROJECT = Path(__file__).parents[1]


def run(*command: str | Path, cwd: Path, **variables: str) -> str:
    """Runs a command that must succeed, and returns its output."""
    return run_with_errors(*command, cwd=cwd, **variables)[0]


def run_with_errors(*command: str | Path, cwd: Path, **variables: str) -> tuple[str, str]:
    """Runs a command that must succeed, and returns its output and its standard error."""
    done = subprocess.run(
        command,
        cwd=cwd,
        env=environment() | variables,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )
    assert done.returncode == 0, (
        f"{command} exited with code {done.returncode}:\n{done.stdout}\n{done.stderr}"
    )
    return done.stdout, done.stderr


@pytest.fixture(scope="module")
def python(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The interpreter of a new environment that contains only the wheel."""
    folder = tmp_path_factory.mktemp("wheel")
    # This builds the sdist, and the wheel from it. So it also checks that the sdist is complete.
    run(sys.executable, "-m", "build", "--no-isolation", "--outdir", folder, PROJECT, cwd=folder)
    run(sys.executable, "-m", "venv", "--without-pip", folder / "venv", cwd=folder)
    (wheel,) = folder.glob("*.whl")
    python = folder / "venv/bin/python"
    pip = (sys.executable, "-m", "pip", "--python", python, "--disable-pip-version-check")
    run(*pip, "install", "-q", "--no-compile", wheel, cwd=folder, PYTHONPATH="")
    return python


@pytest.fixture
def path(tmp_path: Path) -> str:
    """A PATH with the tested binary as `turnstile`, and this interpreter as `python3`."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/turnstile").symlink_to(BINARY)
    return os.pathsep.join(
        [str(tmp_path / "bin"), str(Path(sys.executable).parent), os.environ["PATH"]]
    )


README = (PROJECT / "README.md").read_text()
ADAPTORS = (PROJECT.parents[1] / "docs/adaptors.md").read_text()


def programs(text: str = README + ADAPTORS) -> dict[str, str]:
    """The programs of a page, by the file name in their first line."""
    return dict(re.findall(r"```python\n# (\w+\.py)\n(.*?)```", text, re.DOTALL))


def commands(text: str) -> list[str]:
    """The commands of a README, in order."""
    return re.findall(r"^\$ (.*)$", text, re.MULTILINE)


def test_the_first_program_of_the_readme_works(python: Path, path: str, tmp_path: Path) -> None:
    (tmp_path / "first.py").write_text(programs()["first.py"])
    output = run(python, "first.py", cwd=tmp_path, PATH=path, PYTHONPATH="")
    assert re.findall(r"call (\d)", output) == list("0123456")
    # Three calls at once, three more after one window, and the last after two.
    seconds = [float(second) for second in re.findall(r"^ *([\d.]+) s", output, re.MULTILINE)]
    assert seconds[3] >= 1
    assert seconds[6] >= 2
    assert not IS_LONG or seconds[3::3] == pytest.approx([1, 2], abs=0.4)


@pytest.mark.parametrize("program", sorted(set(programs()) - {"first.py"}))
def test_the_other_programs_of_the_readme_work(
    python: Path, path: str, tmp_path: Path, program: str
) -> None:
    (tmp_path / program).write_text(PATIENT + programs()[program])
    # The HTTP libraries come from the environment of the tests, and the client from its wheel.
    needs_libraries = re.search(r"(?m)^(import|from) \S*(httpx|requests)", programs()[program])
    libraries = sysconfig.get_path("purelib") if needs_libraries else ""
    output, errors = run_with_errors(python, program, cwd=tmp_path, PATH=path, PYTHONPATH=libraries)
    assert without_slowness(errors) == ""
    # A comment after `print(…)` has the expected output.
    expected = re.findall(r"print\(.*\)  # (.*)$", programs()[program], re.MULTILINE)
    assert [line for line in expected if line not in output.splitlines()] == []


DECORATED = """
from typing_extensions import assert_type
from turnstile import throttle

async def later(word: str) -> int: return 1

@throttle(every=60)
def plain(word: str, *, times: int = 1) -> str: return word * times
@throttle(every=60, on_throttled=0)
def valued() -> str: return "ran"
@throttle(every=60)
async def waited(word: str) -> str: return word
@throttle(every=60, on_throttled=later)
async def answered(word: str) -> str: return word

async def main() -> None:
    assert_type(plain("a", times=2), str | None)
    assert_type(valued(), str | int)
    assert_type(await waited("a"), str | None)
    assert_type(await answered("a"), str | int)
    # mypy reports an ignored error that does not occur.
    plain(7)  # type: ignore[arg-type]
    valued("a")  # type: ignore[call-arg]
"""


def test_a_type_checker_accepts_the_readme_and_knows_decorated_functions(tmp_path: Path) -> None:
    for program, code in programs().items():
        (tmp_path / program).write_text(code)
    (tmp_path / "decorated.py").write_text(DECORATED)
    run(sys.executable, "-m", "mypy", "--strict", *sorted(tmp_path.glob("*.py")), cwd=tmp_path)


def test_the_wheel_has_types_and_a_license_but_no_tests(python: Path, tmp_path: Path) -> None:
    output = run(
        python,
        "-c",
        "import turnstile, pathlib; print(pathlib.Path(turnstile.__file__).parent)",
        cwd=tmp_path,
        PYTHONPATH="",
    )
    package = Path(output.strip())
    assert (package / "py.typed").is_file()
    assert (package / "v1/throttle_pb2.py").is_file()
    assert not (package.parent / "tests").exists()
    about = """
from importlib.metadata import distribution
print(distribution("turnstile-client").read_text("METADATA").partition("\\n\\n")[0])
"""
    metadata = run(python, "-c", about, cwd=tmp_path, PYTHONPATH="").splitlines()
    assert {
        "License-Expression: MIT OR Apache-2.0",
        "License-File: LICENSE",
        "Requires-Python: >=3.10",
    } <= set(metadata)
    (licence,) = package.parent.glob("turnstile_client-*.dist-info/licenses/LICENSE")
    assert licence.read_text() == (PROJECT.parents[1] / "LICENSE").read_text()


def test_the_example_needs_only_the_binary(path: str) -> None:
    (command,) = (command for command in commands(README) if "task_queue.py" in command)
    output = run("bash", "-c", command, cwd=PROJECT, PATH=path)
    assert "all starts were at least one window apart" in output


def test_the_generated_code_matches_the_proto() -> None:
    from google.protobuf import descriptor_pb2

    from turnstile.v1 import throttle_pb2

    proto = (PROJECT.parents[1] / "proto/turnstile/v1/throttle.proto").read_text()
    described = descriptor_pb2.FileDescriptorProto()
    throttle_pb2.DESCRIPTOR.CopyToProto(described)
    assert re.findall(r"^message (\w+)", proto, re.MULTILINE) == [
        message.name for message in described.message_type
    ]
    numbers = {
        f"{field.name} = {field.number}"
        for message in described.message_type
        for field in message.field
    }
    assert numbers == set(
        re.findall(r"^ +(?:optional |repeated )?[\w.]+ (\w+ = \d+);", proto, re.MULTILINE)
    ) - _enum_values(proto)


def _enum_values(proto: str) -> set[str]:
    return set(re.findall(r"^ +([A-Z_]+ = \d+);", proto, re.MULTILINE))


def test_a_development_node_ends_with_its_block() -> None:
    with turnstile.dev.node(binary=BINARY) as node:
        with node.client() as client:
            assert (
                client.throttle(Connection("dev", "one", rate_limit=RateLimit(1, 1)), lambda: 1)
                == 1
            )
        os.kill(node.pid, 0)
    with pytest.raises(ProcessLookupError):
        os.kill(node.pid, 0)


def test_a_development_node_that_can_not_start_has_a_clear_error() -> None:
    with (
        pytest.raises(FileNotFoundError, match="no-such-turnstile"),
        turnstile.dev.node(binary="no-such-turnstile"),
    ):
        pass
    with (
        pytest.raises(Unavailable, match="exited with code 2"),
        turnstile.dev.node(binary=BINARY, listen="nowhere"),
    ):
        pass
