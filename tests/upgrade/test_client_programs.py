"""Programs that were written against a release run with its clients or today's, at either node."""

import re
import shutil

import pytest

from client_packages import (
    PROGRAMS,
    TYPESCRIPT,
    compile_typescript,
    install_typescript,
    node_modules,
    python_package,
    run,
    run_python,
    running_node,
    todays_typescript_package,
    typescript_package,
)
from releases import FORMER, RELEASES, TODAY

each_release = pytest.mark.parametrize("release", RELEASES, ids=str)


def run_python_programs(package, releases, program, folder):
    with running_node(program) as node:
        imported = run_python(package, PROGRAMS / "calls.py", node, cwd=folder)
        assert imported.startswith(str(package))
        for release in releases:
            run_python(package, release.stored / "client_fields.py", node, cwd=folder)


def run_typescript_programs(package, releases, program, folder):
    install_typescript(package, folder)
    shutil.copy(PROGRAMS / "calls.mts", folder)
    for release in releases:
        shutil.copy(release.stored / "client_fields.mts", folder / f"{release}.mts")
    compile_typescript(folder)
    with running_node(program) as node:
        for name in ("calls", *releases):
            run("node", f"{name}.mjs", node, cwd=folder)


@each_release
def test_a_former_python_client_works_with_todays_node(release, tmp_path):
    run_python_programs(python_package(release), [release], TODAY, tmp_path)


@each_release
def test_a_former_typescript_client_works_with_todays_node(release, tmp_path):
    run_typescript_programs(typescript_package(release), [release], TODAY, tmp_path)


def test_todays_python_client_runs_former_programs_with_the_former_node(tmp_path):
    run_python_programs(python_package(), RELEASES, FORMER.program, tmp_path)


def test_todays_typescript_client_runs_former_programs_with_the_former_node(tmp_path):
    run_typescript_programs(todays_typescript_package(), RELEASES, FORMER.program, tmp_path)


@each_release
def test_the_programs_of_a_former_python_readme_run(release, tmp_path):
    readme = (release.source / "clients/python/README.md").read_text()
    programs = re.findall(r"```python\n# (\w+\.py)\n(.*?)```", readme, re.DOTALL)
    assert len(programs) == readme.count("```python") > 0
    for name, code in programs:
        (tmp_path / name).write_text(code)
        lines = run_python(python_package(), name, cwd=tmp_path).splitlines()
        # A comment after `print(…)` has the expected output.
        assert set(re.findall(r"print\(.*\)  # (.*)$", code, re.MULTILINE)) <= set(lines)


@each_release
def test_the_former_python_examples_run(release, tmp_path):
    client = release.source / "clients/python"
    arguments = ("--seconds", "1", "--window", "0.2", "--workers", "2", "--json")
    report = run_python(
        python_package(), client / "examples/task_queue.py", *arguments, cwd=tmp_path
    )
    assert "syncs" in report
    assert '"isSpaced": true' in report
    # The other examples need a worker, which their own tests start.
    if tests := sorted(client.glob("tests/test_*_example.py")):
        run_python(python_package(), "-m", "pytest", "-pno:cacheprovider", *tests, cwd=tmp_path)


@each_release
def test_the_programs_of_a_former_typescript_readme_compile_and_run(release, tmp_path):
    readme = (release.source / "clients/typescript/README.md").read_text()
    programs = re.findall(r"`([\w.]+)\.(mjs|ts)`[^\n]*:\n\n```\w+\n(.*?)```", readme, re.DOTALL)
    assert {"first", "workers", "posts.test"} <= {name for name, _, _ in programs}
    install_typescript(todays_typescript_package(), tmp_path)
    for name, kind, code in programs:
        (tmp_path / f"{name}.{'mts' if kind == 'ts' else kind}").write_text(code)
    compile_typescript(tmp_path)
    with running_node(TODAY) as node:
        for name, _, _ in programs:
            command = ("node", "--import", PROGRAMS / "platforms.mjs", f"{name}.mjs")
            assert run(*command, cwd=tmp_path, TURNSTILE_NODES=node)


@pytest.mark.parametrize(
    "release",
    [release for release in RELEASES if (release.source / "clients/typescript/examples").exists()],
    ids=str,
)
def test_the_former_typescript_examples_compile_and_pass_their_tests(release, tmp_path):
    client, examples = release.source / "clients/typescript", tmp_path / "examples"
    shutil.copytree(client / "examples", examples)
    shutil.copy(client / "tsconfig.json", tmp_path)
    # Among the dependencies of today's examples is today's package.
    (tmp_path / "node_modules").symlink_to(node_modules(todays_typescript_package()))
    (examples / "node_modules").symlink_to(node_modules(TYPESCRIPT / "examples"))
    run("tsc", cwd=examples)
    built = sorted(examples.glob("build/test/*.test.js"))
    tests = [test for test in built if "@turnstile/client" in test.read_text()]
    assert tests
    run("node", "--test", *tests, cwd=examples)
