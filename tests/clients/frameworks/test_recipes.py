"""The recipes of docs/sdks.md, with the real SDKs."""

import re

import pytest
from harness import IS_LONG, ROOT

PAGE = (ROOT / "docs/sdks.md").read_text()
ROWS = re.findall(r"^\| `(\w+)\.mjs` \| `(\S+)` \| (\S+) and later(?: (\S+))? \|$", PAGE, re.M)
OLDEST = {name: f"{package}@{oldest}" for name, package, oldest, _ in ROWS}
NEWEST = {name: f"{package}@{newest or 'latest'}" for name, package, _, newest in ROWS}

# The recipes that need another package, with the oldest and with the newest SDK.
COMPANIONS = {"slack7": ("axios@1.6.0", "axios@latest"), "google": ("node-fetch@2", "node-fetch@3")}


def check(project, name):
    project.copy_page("sdks.md")
    project.variables["METADATA_SERVER_DETECTION"] = "none"
    program = "recipes_over_http.mjs" if name in COMPANIONS else "recipes.mjs"
    assert "all are answered" in project.run("node", program, name)
    assert "all are the same" in project.run("node", "same_result/compare.mjs", name)
    if name == "google":
        project.run("node", "google_waits.mjs")


def test_each_recipe_names_its_versions():
    assert sorted(OLDEST) == sorted(re.findall(r"^// (\w+)\.mjs$", PAGE, re.M))


@pytest.mark.parametrize("name", sorted(OLDEST.keys() - {"slack7"}))
def test_a_recipe_counts_retries_keeps_a_backlog_and_changes_no_result(project, name):
    project.install()
    check(project, name)


def test_signing_the_calls_of_googles_sdk_with_one_user_is_refused(project):
    project.install()
    project.variables["METADATA_SERVER_DETECTION"] = "none"
    assert "all are refused" in project.run("node", "google_sign.mjs")


if IS_LONG:

    @pytest.mark.parametrize("is_newest", [False, True], ids=["oldest", "newest"])
    @pytest.mark.parametrize("name", OLDEST)
    def test_a_recipe_works_at_both_ends_of_its_range(project, name, is_newest):
        companions = [COMPANIONS[name][is_newest]] if name in COMPANIONS else []
        project.install((NEWEST if is_newest else OLDEST)[name], *companions)
        check(project, name)

    def test_the_recipe_for_slack_8_refuses_version_7(project):
        project.install(NEWEST["slack7"])
        with pytest.raises(AssertionError, match="version 7 ignores fetch"):
            check(project, "slack")
