"""The recipe of docs/sdks.md keeps what an SDK's own HTTP client does."""

from __future__ import annotations

import re
from importlib import import_module

import pytest
from harness import ROOT
from harness.mock_platform import Answer

from turnstile.adaptors.httpx2 import AsyncThrottlingClient, ThrottlingClient
from turnstile.testing import FakeTurnstile, installed

from ..http_platform import check_used, hourly

pytestmark = pytest.mark.xdist_group("sdks")


def settings_of(http):
    pool = http._transport._pool
    limits = pool._max_connections, pool._max_keepalive_connections, pool._socket_options
    return http.follow_redirects, http.timeout, limits


def test_the_recipe_for_openai_downloads_a_file_that_has_moved(platform, monkeypatch):
    def download(sdk):
        platform.answers += [Answer(307, {"location": "/blob"}), Answer(body=b"content")]
        with sdk:
            return sdk.files.content("file").text, sdk.timeout, settings_of(sdk._client)

    monkeypatch.setenv("OPENAI_BASE_URL", platform.url)
    page, recipe = (ROOT / "docs/sdks.md").read_text(), {}
    exec(re.search("```python\n(.*?)```", page, re.DOTALL)[1], recipe)
    without = download(recipe["OpenAI"](api_key="key"))
    with installed() as fake:
        assert download(recipe["client_for"](hourly("a"), "key")) == without
    check_used(fake, hourly("a"), 2)


@pytest.mark.parametrize("sdk", ["openai", "anthropic"])
def test_a_client_that_derives_from_that_of_an_sdk_has_its_settings(sdk):
    module, fake = import_module(sdk), FakeTurnstile()
    for throttling, own, client in [
        (ThrottlingClient, module.DefaultHttpxClient, fake),
        (AsyncThrottlingClient, module.DefaultAsyncHttpxClient, fake.aio),
    ]:
        derived = type("HttpClient", (throttling, own), {})
        assert settings_of(derived(client, hourly("a"))) == settings_of(own())
