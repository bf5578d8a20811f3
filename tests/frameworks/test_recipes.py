"""The recipes of docs/sdks.md, with the real SDKs."""

import pytest


@pytest.mark.parametrize("name", ["github", "slack", "notion", "google", "openai"])
def test_retries_count_and_a_backlog_neither_fails_nor_delays_others(project, name):
    project.install()
    project.copy_page("sdks.md")
    assert "all are answered" in project.run("node", "recipes.mjs", name)
