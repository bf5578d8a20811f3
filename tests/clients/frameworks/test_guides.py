"""The examples with which the feature guides open, each with a real node.

A comment after a printing statement has the expected output. Other tests run the examples of
testing.md, tracing.md and the pages under job-systems/.
"""

import json
import os
import re
import runpy
import signal
import sys
import tempfile
import time

import pytest
from harness import BINARY, PATIENCE, ROOT, wait_until
from harness.mock_platform import Answer, mock_platform

from project import CLIENT, HERE, has_ended

# The compiler that tsx installs. Without tsx's loader, an example starts much sooner.
ESBUILD = HERE / "node_modules/.bin/esbuild"

# A client gives its node a second to answer, which a busy machine can exceed.
PATIENT_PYTHON = runpy.run_path(str(ROOT / "clients/python/tests/patience.py"))["PATIENT"]
PATIENT_TYPESCRIPT = f"""
import {{ timeouts }} from "./node_modules/@turnstile/client/dist/base/timeouts.js";
timeouts.answerMs = {PATIENCE * 1000};
"""


class Examples:
    """Runs the first code block of a guide in one language."""

    def __init__(self, project, language):
        self.project = project
        self.is_python = language == "python"
        packages = project.folder / "node_modules/@turnstile"
        packages.mkdir(parents=True)
        (packages / "client").symlink_to(CLIENT)

    def run(self, page, replacing=None, then="", section=0):
        opening = (ROOT / "docs" / f"{page}.md").read_text().split("\n## ")[section]
        fence = "python" if self.is_python else "ts"
        block = re.search(rf"```{fence}\n(.*?)```", opening, re.S)
        assert block, f"{page}.md has no example before its first section"
        code = block[1] + then
        if replacing:
            assert replacing[0] in code
            code = code.replace(*replacing)
        assert "https://" not in code, "an example must not call a real platform"
        if self.is_python:
            (self.project.folder / "example.py").write_text(PATIENT_PYTHON + code)
            output = self.project.run(sys.executable, "example.py")
        else:
            (self.project.folder / "example.mts").write_text(PATIENT_TYPESCRIPT + code)
            self.project.run(ESBUILD, "example.mts", "--outfile=example.mjs")
            output = self.project.run("node", "example.mjs")
        for line in re.findall(r"(?:print|console\.log)\(.*\);? +(?:#|//) (.*)", code):
            assert line in output.splitlines()
        return output


@pytest.fixture(params=["typescript", "python"])
def examples(project, request):
    # Node colours numbers if the environment asks for that.
    project.variables.pop("FORCE_COLOR", None)
    return Examples(project, request.param)


@pytest.fixture(scope="module")
def platform():
    """Answers every request with an empty list and GitHub's budget headers."""

    def answer(_):
        budget = {"Limit": 5000, "Remaining": 4999, "Reset": int(time.time()) + 3600}
        headers = {f"X-RateLimit-{name}": str(value) for name, value in budget.items()}
        return Answer(headers=headers, body={"data": []})

    with mock_platform(answer) as url:
        yield url


def limits(node, connection):
    return json.loads(node.get(f"/v1/connections/{connection}"))["limits"]


@pytest.mark.parametrize(
    ("page", "connection", "stated", "used"),
    [
        # The quota can reset during the test.
        ("calendar", "gemini/acme", {"per": "day", "timeZone": "America/Los_Angeles"}, 0),
        ("concurrency", "outlook/ada", {"maxConcurrent": 4}, 0),
        ("default-client", "slack/acme", {"requestCount": 50}, 1),
        ("guard", "crm/acme", {"guardSeconds": 0.8}, 1),
        (
            "headroom",
            "github/importer",
            {"headroom": {"reserve": 500, "upToNiceness": 0, "pace": True}},
            4501,
        ),
        ("job-systems", "crm/acme", {"requestCount": 100}, 1),
        ("processes", "slack/acme", {"requestCount": 50}, 2),
        ("scopes", "drive/our-project?scope=user/17", {"requestCount": 325_000}, 100),
        ("tickets", "slack/acme", {"requestCount": 1}, 1),
    ],
)
def test_the_node_has_the_limit_and_the_charges(examples, node, page, connection, stated, used):
    examples.run(page)
    (limit,) = limits(node, connection)
    assert stated.items() <= limit["rateLimit"].items()
    # Prefetched slots count as used too.
    assert limit["used"] >= used


def test_the_estimate_of_tokens_is_corrected(examples, node):
    examples.run("limits")
    wait_until(lambda: 350 in [limit["used"] for limit in limits(node, "openai/gpt-4o")])


def test_a_migrated_call_passes_both_limiters(examples, project, node):
    (project.folder / "old_limiter.py").write_text("schedule = lambda call: print('old') or call()")
    (project.folder / "old_limiter.js").write_text(
        "exports.oldLimiter = { schedule: (call) => (console.log('old'), call()) };"
    )
    assert "old" in examples.run("replacing-a-limiter").splitlines()
    assert limits(node, "slack/acme")[0]["used"] >= 1


def test_an_adaptor_takes_a_slot(examples, node, platform):
    examples.run("adaptors", ("https://api.github.com", platform))
    assert limits(node, "github/acme")[0]["used"] >= 1


def test_a_limit_adopts_the_reported_budget(examples, node, platform):
    examples.run("budgets", ("https://api.github.com", platform))
    budget = wait_until(lambda: limits(node, "github/acme")[0].get("budget"))
    assert budget["limit"] == 5000


def test_the_python_sdk_takes_a_slot(project, node, platform):
    """test_recipes.py runs the SDKs for TypeScript."""
    project.variables["OPENAI_BASE_URL"] = platform
    call = """
from turnstile import RateLimit
gpt = Connection("openai", "acme", rate_limit=RateLimit(5, 3600))
print(client_for(gpt, "token").models.list().data)  # []
"""
    Examples(project, "python").run("sdks", then=call)
    assert limits(node, "openai/acme")[0]["used"] >= 1


@pytest.mark.parametrize("section", [1, 2, 3])
def test_each_recipe_prints_what_it_shows(project, node, section):
    Examples(project, "typescript").run("recipes", section=section)


def test_the_recipe_for_an_outage_calls_without_a_node(project, node):
    node.kill()
    impatient = ("const rateLimit", "timeouts.answerMs = 1000;\nconst rateLimit")
    Examples(project, "typescript").run("recipes", impatient, section=3)


def test_a_client_spends_its_share(examples, project, node):
    project.run(BINARY, "allocations", "set", "api", "--rate", "100")
    examples.run("allocations", ("127.0.0.1:7878", node.address))


def test_the_logger_gets_a_warning(examples, project):
    project.variables["HOME"] = str(project.folder)
    assert "limiter: the embedded node has no peers" in examples.run("logging")


def test_the_local_node_outlives_the_program(examples, project):
    # The path of a socket must be short.
    with tempfile.TemporaryDirectory() as home:
        project.variables |= dict.fromkeys(("HOME", "XDG_RUNTIME_DIR", "TMPDIR"), home)
        try:
            examples.run("local-node")
            show = ("connections", "show", "--node=local", "github/acme", "--json")
            assert json.loads(project.run(BINARY, *show))["limits"][0]["used"] >= 1
        finally:
            pid = json.loads(project.run(BINARY, "local"))["pid"]
            os.kill(pid, signal.SIGKILL)
            wait_until(lambda: has_ended(pid))
