"""The Python and TypeScript programs on the previous release's pages run with today's packages.

Each code block runs as a program, and must print what a comment after a printing statement shows.
The tables complete the blocks that need more, and name the blocks that another test covers.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from harness import ROOT, wait_until
from harness.mock_platform import Answer, mock_platform
from tests.celery_support import running_redis
from tests.temporal_server import running_temporal

from client_packages import (
    compile_typescript,
    python_package,
    run,
    run_python,
    running_node,
    typescript_package,
    typescript_project,
)
from nodes import Processes
from pages import blocks
from releases import PREVIOUS, TODAY

# A client gives its node a second to answer.
pytestmark = pytest.mark.fixed_deadlines

PYTHON = blocks("python")
TYPESCRIPT = blocks("ts", "typescript", "js")

SLACK = """
import signal
import turnstile
client = turnstile.Turnstile()
slack = turnstile.Connection("slack", "acme", rate_limit=turnstile.RateLimit(9, 1))
"""

# The whole program, in which BLOCK stands for the code of the page.
PYTHON_CONTEXTS = {
    "docs/processes.md:2": SLACK
    + "signal.signal(signal.SIGTERM, print)\nBLOCK\nsignal.raise_signal(signal.SIGTERM)",
    "docs/sdks.md:1": SLACK + "BLOCK\nassert client_for(slack, 'token').models.list().data == []",
    "docs/testing.md:1": """BLOCK
test_the_third_message_is_sent_a_minute_later()
test_a_real_node_grants_a_slot()
""",
}

GITHUB = """
const github = { platform: "p", connection: "c", rateLimit: { maxConcurrent: 1 } };
"""
SDK_CLIENT = f"BLOCK {GITHUB} clientFor(github, 'token');"

TYPESCRIPT_CONTEXTS = {
    "clients/typescript/README.md:4": GITHUB
    + """import { takeOver, throttle } from "@turnstile/client";
const zendesk = github;
const startExport = async () => {};
const waitForExport = async ({ signal }) => signal.throwIfAborted();
BLOCK""",
    "clients/typescript/README.md:6": 'import { throttle } from "@turnstile/client";\nBLOCK',
    "docs/adaptors.md:2": GITHUB
    + """import axios from "axios";
import { defaultTurnstile, throttledAdapter } from "@turnstile/client";
const turnstile = defaultTurnstile();
BLOCK
console.log((await api.get("https://api.github.com")).status); // 200
""",
    # The fourth recipe needs a version of its SDK that the tests lack, so it is only loaded.
    **{f"docs/sdks.md:{number}": SDK_CLIENT for number in (1, 2, 3, 5, 6)},
    "docs/testing.md:1": """import { afterEach, beforeEach, test } from "node:test";
import { expect } from "expect";
BLOCK""",
}

# These use no package of Turnstile.
WITHOUT_PACKAGE = ("docs/gateway.md", "docs/platforms.md")

# These call `dismiss_deferral` or `dismissDeferral`. The changelog has the upgrade step.
REMOVED = ("docs/job-systems/deferrals.md:1", "docs/job-systems/bullmq.md:2")

# These need a server of their job system, and have tests of their own.
CELERY, TEMPORAL = "docs/job-systems/celery.md", "docs/job-systems/temporal-python.md"

# These are excerpts of the examples.
EXCERPTS = (
    "docs/job-systems/bullmq.md:1",
    "docs/job-systems/temporal-typescript.md",
    "docs/job-systems/temporal-urgent.md",
)


@pytest.fixture(scope="module")
def platform() -> Iterator[str]:
    """Answers in place of every platform, and of a collector of spans."""
    bodies = {"GET": {"data": []}, "POST": b""}
    with mock_platform(lambda seen: Answer(body=bodies[seen.method])) as url:
        yield url


@pytest.fixture
def variables(platform: str) -> Iterator[dict[str, str]]:
    """The environment of a program, with a new node and a home directory of its own."""
    # Below `tmp_path`, the path of a local node's socket would be too long.
    with running_node(TODAY) as node, TemporaryDirectory(ignore_cleanup_errors=True) as home:
        yield {
            **dict.fromkeys(("HOME", "XDG_RUNTIME_DIR", "TMPDIR"), home),
            "TURNSTILE_NODES": node,
            "OPENAI_BASE_URL": platform,
            "OTEL_EXPORTER_OTLP_ENDPOINT": platform,
            "NO_PROXY": "127.0.0.1",
            "FORCE_COLOR": "0",
        }


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A project with today's TypeScript client, its tests' libraries, and the SDKs of platforms."""
    (tmp_path / "node_modules").symlink_to(ROOT / "tests/clients/frameworks/node_modules")
    (tmp_path / "client").mkdir()
    return typescript_project(typescript_package(), tmp_path / "client")


def run_block(name: str, program: Path, platform: str, variables: dict[str, str]) -> None:
    """Runs the program of a block, at the node and the platform of the test."""
    code = re.sub(r"https://[\w.]+", platform, program.read_text())
    program.write_text(code.replace("127.0.0.1:7878", variables["TURNSTILE_NODES"]))
    folder = program.parent
    if name.startswith("docs/allocations.md"):
        run(TODAY, "allocations", "set", "api", "--rate", "100", cwd=folder, **variables)
    command = [sys.executable if program.suffix == ".py" else "node", program]
    command += ["import", "2", "0"] if name.startswith("docs/tutorial.md") else []
    try:
        output = run(*command, cwd=folder, PYTHONPATH=str(python_package()), **variables)
    finally:
        if name.startswith("docs/local-node.md"):
            # That node outlives the program.
            os.kill(json.loads(run(TODAY, "local", cwd=folder, **variables))["pid"], signal.SIGKILL)
    shown = re.findall(r"(?:print|console\.log)\(.*\);? +(?:#|//) (.*)", code)
    assert set(shown) <= set(output.splitlines())


@pytest.mark.parametrize(
    "name",
    [it for it in PYTHON if not it.startswith((*WITHOUT_PACKAGE, *REMOVED, CELERY, TEMPORAL))],
)
def test_a_python_block_runs(
    name: str, platform: str, variables: dict[str, str], tmp_path: Path
) -> None:
    (tmp_path / "old_limiter.py").write_text("def schedule(call): return call()")
    program = tmp_path / "program.py"
    # The changelog's upgrade step: delete this option.
    code = PYTHON[name].replace(", timeout_ends_wait=False", "")
    program.write_text(PYTHON_CONTEXTS.get(name, "BLOCK").replace("BLOCK", code))
    run_block(name, program, platform, variables)


@pytest.mark.parametrize(
    "name", [it for it in TYPESCRIPT if not it.startswith((*WITHOUT_PACKAGE, *REMOVED, *EXCERPTS))]
)
def test_a_typescript_block_runs(
    name: str, platform: str, variables: dict[str, str], project: Path
) -> None:
    (project / "old_limiter.js").write_text("export const oldLimiter = { schedule: (f) => f() };")
    program = project / "program.mts"
    program.write_text(TYPESCRIPT_CONTEXTS.get(name, "BLOCK").replace("BLOCK", TYPESCRIPT[name]))
    run_block(name, program, platform, variables)


def save_files(page: str, folder: Path) -> None:
    """Appends each Python block of a page to the file that its first line names."""
    for name, code in PYTHON.items():
        if name.startswith(page) and (file := re.match(r"# (\w+\.py)\n", code)):
            with (folder / file[1]).open("a") as output:
                output.write(code)


def with_variables(variables: dict[str, str]) -> list[str]:
    """The start of a command that has these variables."""
    return ["env", *(f"{name}={value}" for name, value in variables.items())]


def test_the_celery_guide_runs(
    variables: dict[str, str], processes: Processes, tmp_path: Path
) -> None:
    save_files(CELERY, tmp_path)
    variables["REDIS_URL"] = processes.enter_context(running_redis(tmp_path))
    # Threads end with the worker, which the processes of a pool would not do.
    worker = "-m celery --app tasks worker --queues celery,returns --pool threads"
    processes.start(*with_variables(variables), sys.executable, *worker.split(), cwd=tmp_path)
    output = run_python(python_package(), "send.py", cwd=tmp_path, **variables)
    assert output == "page 99\n12 pages\n"


def test_the_temporal_guide_for_python_runs(variables: dict[str, str], tmp_path: Path) -> None:
    save_files(TEMPORAL, tmp_path)
    with running_temporal() as variables["TEMPORAL_ADDRESS"]:
        output = run_python(python_package(), "main.py", cwd=tmp_path, **variables)
    assert {"urgent: 5 pages", "garbage: 20 pages"} <= set(output.splitlines())


ADD_JOBS = """
import { Queue } from "bullmq";
import { Redis } from "ioredis";

const connection = new Redis(process.env.REDIS_URL);
const jobs = [1, 2, 3, 4, 5].map((page) => ({ name: "import", data: { page } }));
await new Queue("imports", { connection }).addBulk(jobs);
process.exit();
"""


def test_the_bullmq_example_runs(
    variables: dict[str, str], processes: Processes, project: Path
) -> None:
    variables["REDIS_URL"] = processes.enter_context(running_redis(project))
    run("node", "--input-type=module", "--eval", ADD_JOBS, cwd=project, **variables)
    worker = shutil.copy(PREVIOUS.source / "clients/typescript/examples/bullmq_worker.ts", project)
    printed = project / "printed"
    with printed.open("w") as output:
        processes.start(*with_variables(variables), "node", worker, stdout=output)
    wait_until(lambda: printed.read_text().count("\n") >= 5, what="the jobs")
    assert sorted(printed.read_text().splitlines()) == [f"page {page}" for page in range(1, 6)]


def test_the_python_example_of_a_task_queue_runs(tmp_path: Path) -> None:
    example = PREVIOUS.source / "clients/python/examples/task_queue.py"
    # No second call can start within this window, however late the first one is.
    arguments = ("--seconds", "1", "--window", "3600", "--workers", "2", "--json")
    report = run_python(python_package(), example, *arguments, cwd=tmp_path)
    assert "syncs" in report
    assert '"started": 1,' in report


def test_the_python_example_of_a_celery_task_runs(variables: dict[str, str]) -> None:
    call = "import celery_tasks; celery_tasks.import_page.apply([7]).get()"
    examples = PREVIOUS.source / "clients/python/examples"
    assert run_python(python_package(), "-c", call, cwd=examples, **variables) == "page 7\n"


def test_the_minimal_client_runs(variables: dict[str, str], tmp_path: Path) -> None:
    main = PREVIOUS.source / "examples/minimal-client/main.py"
    # The example takes only the generated messages from this package.
    output = run_python(python_package(PREVIOUS), main, variables["TURNSTILE_NODES"], cwd=tmp_path)
    assert output.splitlines() == [f"call {number}" for number in range(1, 6)]


def test_mypy_accepts_the_typed_python_programs(tmp_path: Path) -> None:
    for page in ("clients/python/README.md", "docs/adaptors.md"):
        save_files(page, tmp_path)
    assert (tmp_path / "first.py").exists()
    shutil.copytree(PREVIOUS.source / "clients/python/examples", tmp_path, dirs_exist_ok=True)
    settings = "[mypy]\nstrict = True\n[mypy-celery.*]\nignore_missing_imports = True\n"
    (tmp_path / "mypy.ini").write_text(settings)
    run_python(python_package(), "-m", "mypy", ".", cwd=tmp_path)


def test_tsc_accepts_the_typescript_programs_and_examples(project: Path) -> None:
    service = shutil.copytree(PREVIOUS.source / "examples/connectors-worker/src", project / "src")
    worker = shutil.copy(PREVIOUS.source / "clients/typescript/examples/bullmq_worker.ts", project)
    (project / "old_limiter.d.ts").write_text("export const oldLimiter: any;")
    fragments = {TYPESCRIPT[it] for it in TYPESCRIPT if it in TYPESCRIPT_CONTEXTS}
    for number, (name, code) in enumerate(blocks("ts").items()):
        if code not in fragments and not name.startswith((*REMOVED, *EXCERPTS)):
            (project / f"{Path(name).stem}_{number}.mts").write_text(code)
    compile_typescript(project, "--noEmit", "--types", "node", worker, *service.glob("*.ts"))


def test_the_excerpts_are_parts_of_the_examples() -> None:
    def unindented(text: str) -> str:
        return re.sub(r"^ +", "", text, flags=re.MULTILINE).strip()

    folders = ("examples/connectors-worker", "clients/typescript/examples")
    files = [file for it in folders for file in (PREVIOUS.source / it).rglob("*.ts")]
    sources = [unindented(file.read_text()) for file in files]
    excerpts = [code for name, code in TYPESCRIPT.items() if name.startswith(EXCERPTS)]
    assert excerpts
    for part in (part for code in excerpts for part in code.split("\n\n")):
        assert any(unindented(part) in source for source in sources), part
