"""The adaptors count tokens, also as the transports of OpenAI's and Anthropic's clients."""

from __future__ import annotations

import asyncio
import gzip
import json
import re
import subprocess
from functools import partial
from importlib import import_module

import httpx2
import pytest
from harness import BINARY, PATIENCE, ROOT
from harness.mock_platform import Answer, events

from turnstile import Connection, Headroom, InvalidInput, RateLimit, TokenCount, wrap
from turnstile.adaptors._tokens import Meter, estimate, token_limits, uses_tokens
from turnstile.adaptors.httpx2 import AsyncThrottlingTransport, ThrottlingTransport
from turnstile.testing import FakeTurnstile

from .http_platform import LIBRARIES, check_used, hourly, pause_of

# `{{TEXT*N}}` stands for N times TEXT.
FILE = (ROOT / "tests/support/data/tokens/cases.json").read_text()
SHARED = json.loads(re.sub(r"{{([^{}*]+)\*(\d+)}}", lambda it: it[1] * int(it[2]), FILE))
# For these responses, an adaptor keeps its estimate.
UNREAD = ("Ollama", "events that repeat the text")

ASK = {"model": "m", "messages": [{"role": "user", "content": "Hi"}], "max_tokens": 800}
ESTIMATE = 802
USAGE = {"prompt_tokens": 30, "completion_tokens": 7}
CHUNKS = [{"choices": [{"index": 0, "delta": {"content": "Hi"}}]}, {"choices": [], "usage": USAGE}]
MESSAGE = {"role": "assistant", "content": [], "usage": {"input_tokens": 30, "output_tokens": 7}}
MESSAGE_EVENTS = [
    {"type": "message_start", "message": MESSAGE},
    {"type": "message_delta", "delta": {"stop_reason": "end_turn"}, "usage": {"output_tokens": 7}},
    {"type": "message_stop"},
]


@pytest.mark.parametrize("case", SHARED["operations"], ids=lambda case: case["path"])
def test_a_shared_operation(case):
    uses = "nothing"
    if uses_tokens(case["method"], case["path"]):
        has_output = estimate(case["path"], "", "usage", []).output_tokens
        uses = "input and output" if has_output else "input"
    assert uses == case["uses"]


@pytest.mark.parametrize("case", SHARED["requests"], ids=lambda case: case["name"])
def test_a_shared_request_is_estimated_as_by_the_gateway_or_slightly_higher(case):
    for accounting, tokens in case["tokens"].items():
        estimated = estimate(case["path"], json.dumps(case["body"]), accounting, [])
        assert 0 <= estimated.input_tokens - case["input"] <= 10
        assert 0 <= estimated.tokens - tokens <= 10


@pytest.mark.parametrize("case", SHARED["responses"], ids=lambda case: case["name"])
def test_a_shared_response(case):
    def cost(charged, accounting):
        meter = Meter(charged, accounting)
        meter.begin(case["status"], case["contentType"])
        body = "".join(case["body"]).encode()
        for at in range(0, len(body), 3):
            meter.push(body[at : at + 3])
        return meter.usage() or charged

    used = cost(TokenCount(1100, 100, 1000), "usage")
    expected = {"input": 100, "output": 1000} if case["name"] in UNREAD else case["usage"]
    assert {"input": used.input_tokens, "output": used.output_tokens} == expected
    assert cost(TokenCount(1000, 100, 1000), "openai").tokens == case["openai"]


@pytest.mark.parametrize("is_stream", [False, True])
def test_an_interaction_of_gemini_counts_tools_as_input_and_thoughts_as_output(is_stream):
    counts = {"input": 700, "tool_use": 40, "output": 6, "thought": 20}
    usage = {f"total_{name}_tokens": count for name, count in counts.items()}
    interaction = {"usage": {**usage, "total_tokens": 766}}
    last = {"event_type": "interaction.completed", "interaction": interaction}
    request = {"input": "Go on", "generation_config": {"max_output_tokens": 50}}
    estimated = estimate("/v1beta/interactions", json.dumps(request), "usage", [])
    meter = Meter(estimated, "usage")
    meter.begin(200, "text/event-stream" if is_stream else "application/json")
    meter.push((f"data: {json.dumps(last)}\n\n" if is_stream else json.dumps(interaction)).encode())
    assert (estimated.output_tokens, meter.usage()) == (50, TokenCount(766, 740, 26))


@pytest.mark.parametrize("body", [None, gzip.compress(b"{}"), "[" * 100_000], ids=type)
def test_an_unreadable_body_takes_all_that_a_request_may_take(body):
    limit = RateLimit(30_000, 60, "tokens", headroom=Headroom(reserve=100))
    estimated = estimate("/", body, "usage", token_limits(Connection("a", "b", rate_limit=limit)))
    meter = Meter(estimated, "usage")
    meter.begin(500, "")
    assert estimated.tokens == meter.usage().tokens == 29_900


def compressed(answer):
    body = gzip.compress(b"".join(answer.body))
    return Answer(200, {**answer.headers, "content-encoding": "gzip"}, iter([body[:30], body[30:]]))


ANSWERS = {
    "JSON": (lambda: [Answer(body={"usage": USAGE})], 37),
    "a stream": (lambda: [events(*CHUNKS, "[DONE]")], 37),
    "a compressed stream": (lambda: [compressed(events(*CHUNKS))], 37),
    "no usage": (lambda: [Answer()], ESTIMATE),
    "an error": (lambda: [Answer(400)], 0),
    "a refusal": (lambda: [Answer(429)], 0),
    "a redirect": (lambda: [Answer(307, {"location": "/v2/completions"}), Answer()], ESTIMATE),
}


@pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
@pytest.mark.parametrize(("answers", "used"), ANSWERS.values(), ids=ANSWERS)
def test_a_call_is_charged_what_it_used(library, answers, used, client, platform, name):
    connection = hourly(name, 5000, "tokens")
    platform.answers += answers()
    url = f"{platform.url}/v1/chat/completions?a=b"
    library.call(client, connection, url, method="POST", json=ASK)
    check_used(client, connection, used)


@pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
def test_reading_a_stored_answer_is_not_charged_its_usage(library, client, platform, name):
    connection = hourly(name, 5000, "tokens")
    platform.answers.append(Answer(body={"usage": USAGE}))
    library.call(client, connection, f"{platform.url}/v1/responses/1")
    check_used(client, connection, 0)


@pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
@pytest.mark.parametrize(
    ("count", "answer", "used"),
    [(5000, {"usage": USAGE}, 37), (5000, {}, ESTIMATE), (500, {}, 500)],
)
def test_a_limit_that_only_an_operator_has_set_is_counted(
    library, count, answer, used, shared_node, client, platform, name
):
    limit = ["--limit", f"{count}/3600s:tokens", "--node", shared_node.address]
    subprocess.run([BINARY, "limits", "set", f"test/{name}", *limit], check=True, timeout=PATIENCE)
    platform.answers += [Answer(body=answer), Answer(body={"usage": USAGE})]
    url = f"{platform.url}/v1/responses"
    library.call(client, hourly(name), url, method="POST", json=ASK)
    library.call(client, hourly(name), f"{url}/1")
    check_used(client, hourly(name, count, "tokens"), used)


@pytest.mark.parametrize(
    ("host", "options", "used"),
    [
        ("api.openai.com", {}, 800),
        ("eu.api.openai.com", {}, 800),
        ("acme.openai.azure.com", {}, ESTIMATE),
        ("api.anthropic.com", {}, 37),
        ("api.openai.com", {"tokens": "usage"}, 37),
    ],
)
def test_the_host_decides_how_tokens_count_by_default(host, options, used, name):
    fake, connection = FakeTurnstile(), hourly(name, 5000, "tokens")
    inner = httpx2.MockTransport(lambda _: httpx2.Response(200, json={"usage": USAGE}))
    with httpx2.Client(transport=ThrottlingTransport(fake, connection, inner, **options)) as http:
        http.post(f"https://{host}/v1/chat/completions", json=ASK)
    check_used(fake, connection, used)


@pytest.mark.parametrize(
    ("dimension", "refused", "accepted"),
    [
        ("tokens", {}, {"output_tokens": 5}),
        ("input_tokens", {"tokens": 5}, {"input_tokens": 5}),
        ("output_tokens", {"input_tokens": 5}, {"tokens": 0}),
    ],
)
def test_a_call_must_state_the_tokens_that_a_limit_counts(
    either, name, dimension, refused, accepted
):
    connection = hourly(name, 5000, dimension)
    forms = [
        partial(either.throttle, connection, list),
        partial(either.try_throttle, connection, list),
        lambda **options: asyncio.run(either.aio.throttle(connection, list, **options)),
        lambda **options: asyncio.run(either.aio.try_throttle(connection, list, **options)),
        lambda **options: wrap(connection, client=either, **options)(list)(),
    ]
    for call in forms:
        with pytest.raises(InvalidInput, match="state an estimate, or 0") as raised:
            call(**refused)
        assert raised.value.field == dimension
        assert call(**accepted) == []


class Sdk:
    def __init__(self):
        # Importing an SDK takes a second, which only the worker of these tests should spend.
        name = type(self).__name__
        self.module = import_module(name.lower())
        self.blocking = getattr(self.module, name)
        self.asynchronous = getattr(self.module, f"Async{name}")


class OpenAI(Sdk):
    answer, stream = {"usage": USAGE}, (*CHUNKS, "[DONE]")

    @staticmethod
    def create(sdk, **options):
        return sdk.chat.completions.create(**ASK, **options)


class Anthropic(Sdk):
    answer, stream = MESSAGE, MESSAGE_EVENTS

    @staticmethod
    def create(sdk, **options):
        return sdk.messages.create(**ASK, **options)


@pytest.fixture(params=[OpenAI, Anthropic])
def sdk(request):
    return request.param()


@pytest.mark.xdist_group("sdks")
@pytest.mark.parametrize("is_own_client", [False, True])
def test_an_sdk_is_charged_its_usage(sdk, is_own_client, client, platform, name):
    connection = hourly(name, 1000, "tokens")
    # The SDK retries the first answer. Each call needs the tokens that the one before returns.
    platform.answers += [Answer(429, {"retry-after-ms": "1"}), Answer(body=sdk.answer)]
    platform.answers.append(events(*sdk.stream))
    kind = sdk.module.DefaultHttpxClient if is_own_client else httpx2.Client
    http = kind(transport=ThrottlingTransport(client, connection, max_wait=PATIENCE))
    with sdk.blocking(api_key="none", base_url=platform.url, http_client=http) as api:
        assert sdk.create(api).usage is not None
        assert len(list(sdk.create(api, stream=True))) >= 2
    check_used(client, connection, 74)


@pytest.mark.xdist_group("sdks")
def test_an_sdk_for_asyncio_is_charged_its_usage(sdk, client, platform, name):
    async def call():
        transport = AsyncThrottlingTransport(client.aio, connection, max_wait=PATIENCE)
        http = sdk.module.DefaultAsyncHttpxClient(transport=transport)
        async with sdk.asynchronous(api_key="none", base_url=platform.url, http_client=http) as api:
            assert (await sdk.create(api)).usage is not None
            assert len([event async for event in await sdk.create(api, stream=True)]) >= 2

    connection = hourly(name, 1000, "tokens")
    platform.answers += [Answer(body=sdk.answer), events(*sdk.stream)]
    asyncio.run(call())
    check_used(client, connection, 74)


@pytest.mark.xdist_group("sdks")
def test_an_sdk_raises_its_own_errors(sdk, client, platform, name):
    platform.answers.append(Answer(429, body={"error": {"message": "Please try again in 5m."}}))
    http = httpx2.Client(transport=ThrottlingTransport(client, hourly(name)))
    settings = {"api_key": "none", "base_url": platform.url, "max_retries": 0}
    with (
        sdk.blocking(http_client=http, **settings) as api,
        pytest.raises(sdk.module.RateLimitError, match="try again in 5m"),
    ):
        sdk.create(api)
    assert pause_of(client, hourly(name)) > 200
    assert len(platform.seen) == 1
