/** The adaptors count tokens, also as the `fetch` of OpenAI's and Anthropic's clients. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";

import Anthropic from "@anthropic-ai/sdk";
import axios from "axios";
import OpenAI from "openai";

import {
  ACCOUNTINGS,
  Meter,
  estimate,
  usesTokens,
  type Accounting,
} from "../src/adaptors/tokens.js";
import { throttledAdapter, throttledFetch } from "../src/index.js";
import { parseRequest } from "../src/arguments/request.js";
import { tokenLimits } from "../src/arguments/token_limit.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client } from "./support/client.js";
import {
  LIBRARIES,
  checkUsed,
  events,
  hourly,
  pauseOf,
  redirect,
  startPlatform,
  type Answer,
} from "./support/http_platform.js";
import { TURNSTILE, startNode } from "./support/processes.js";

interface Shared {
  operations: { method: string; path: string; uses: string }[];
  requests: {
    name: string;
    path: string;
    body: unknown;
    input: number;
    tokens: Record<Accounting, number>;
  }[];
  responses: {
    name: string;
    status: number;
    contentType: string;
    body: string[];
    usage: object;
    openai: number;
  }[];
}

// `{{TEXT*N}}` stands for N times TEXT.
const FILE = readFileSync(
  new URL("../../../../tests/support/data/tokens/cases.json", import.meta.url),
  "utf8",
);
const SHARED = JSON.parse(
  FILE.replace(/{{([^{}*]+)\*(\d+)}}/g, (_, text: string, times) => text.repeat(Number(times))),
) as Shared;
/** For these responses, an adaptor keeps its estimate. */
const UNREAD = ["Ollama", "events that repeat the text"];

const ASK = { model: "m", messages: [{ role: "user" as const, content: "Hi" }], max_tokens: 800 };
const ESTIMATE = 802;
const usage = { prompt_tokens: 30, completion_tokens: 7 };
const COMPLETION = { body: JSON.stringify({ usage }) };
const CHUNKS = events(
  { choices: [{ delta: { content: "Hi" } }] },
  { choices: [], usage },
  "[DONE]",
);
const message = { role: "assistant", content: [], usage: { input_tokens: 30, output_tokens: 7 } };

test("every shared operation uses the tokens that it states", () => {
  for (const { method, path, uses } of SHARED.operations) {
    const kind = estimate(path, "", "usage", []).outputTokens > 0 ? "input and output" : "input";
    assert.equal(usesTokens(method, path) ? kind : "nothing", uses, path);
  }
});

test("every shared request is estimated as by the gateway, or slightly higher", () => {
  for (const { name, path, body, input, tokens } of SHARED.requests) {
    for (const accounting of ACCOUNTINGS) {
      const estimated = estimate(path, JSON.stringify(body), accounting, []);
      const excesses = [estimated.inputTokens - input, estimated.tokens - tokens[accounting]];
      assert.ok(
        excesses.every((excess) => excess >= 0 && excess <= 10),
        name,
      );
    }
  }
});

test("every shared response costs what it states", () => {
  for (const { name, status, contentType, body, usage, openai } of SHARED.responses) {
    const cost = (tokens: number, accounting: Accounting) => {
      const charged = { tokens, inputTokens: 100, outputTokens: 1000 };
      const meter = new Meter(charged, accounting);
      meter.begin({ status, header: () => contentType });
      for (const byte of Buffer.from(body.join(""))) meter.push(Uint8Array.of(byte));
      return meter.usage() ?? charged;
    };
    const { inputTokens: input, outputTokens: output } = cost(1100, "usage");
    const expected = UNREAD.includes(name) ? { input: 100, output: 1000 } : usage;
    assert.deepEqual([name, { input, output }], [name, expected]);
    assert.equal(cost(1000, "openai").tokens, openai, name);
  }
});

test("an interaction of Gemini counts tools as input and thoughts as output", () => {
  const usage = {
    total_input_tokens: 700,
    total_tool_use_tokens: 40,
    total_output_tokens: 6,
    total_thought_tokens: 20,
    total_tokens: 766,
  };
  const last = { event_type: "interaction.completed", interaction: { usage } };
  const request = { input: "Go on", generation_config: { max_output_tokens: 50 } };
  const estimated = estimate("/v1beta/interactions", JSON.stringify(request), "usage", []);
  assert.equal(estimated.outputTokens, 50);
  for (const [type, body] of [
    ["application/json", JSON.stringify({ usage })],
    ["text/event-stream", `data: ${JSON.stringify(last)}\n\n`],
  ] as const) {
    const meter = new Meter(estimated, "usage");
    meter.begin({ status: 200, header: () => type });
    meter.push(Buffer.from(body));
    assert.deepEqual(meter.usage(), { tokens: 766, inputTokens: 740, outputTokens: 26 });
  }
});

test("an unreadable body takes all that a request may take", () => {
  const one = hourly(30_000, "tokens");
  const rateLimit = { ...one.rateLimit, headroom: { reserve: 100 } };
  const { limits } = parseRequest({ ...one, rateLimit });
  for (const body of [undefined, "\u001f"]) {
    const estimated = estimate("/", body, "usage", tokenLimits(limits));
    const meter = new Meter(estimated, "usage");
    meter.begin({ status: 500, header: () => undefined });
    assert.deepEqual([estimated.tokens, meter.usage()?.tokens], [29_900, 29_900]);
  }
});

const ANSWERS: [Answer[], used: number][] = [
  [[COMPLETION], 37],
  [[CHUNKS], 37],
  [[{}], ESTIMATE],
  [[{ status: 400 }], 0],
  [[{ status: 429 }], 0],
  [[redirect(307, "/v2/completions"), COMPLETION], 37],
];

for (const [name, library] of LIBRARIES) {
  test(`${name}: a call is charged what it used`, async (t) => {
    const platform = await startPlatform(t);
    for (const [answers, used] of ANSWERS) {
      const [fake, one] = [new FakeTurnstile(), hourly(5000, "tokens")];
      platform.answers.push(...answers, COMPLETION);
      const call = library(fake, one);
      await call(`${platform.url}/v1/chat/completions?a=b`, JSON.stringify(ASK));
      await call(`${platform.url}/v1/responses/stored`);
      await checkUsed(fake, one, used);
    }
  });
}

test("the body of a Request is estimated, and still sent", async (t) => {
  const [{ url, seen }, fake, one] = [
    await startPlatform(t),
    new FakeTurnstile(),
    hourly(5000, "tokens"),
  ];
  const body = JSON.stringify(ASK);
  const request = new Request(`${url}/v1/messages`, { method: "POST", body });
  await (await throttledFetch(fake, one)(request)).text();
  assert.equal(seen[0]?.body, body);
  await checkUsed(fake, one, ESTIMATE);
});

test("a limit that only an operator has set is counted", async (t) => {
  const [node, platform] = [await startNode(t), await startPlatform(t)];
  const turnstile = client(t, node.address);
  const cases: [count: number, Answer, used: number][] = [
    [5000, COMPLETION, 37],
    [500, {}, 500],
  ];
  for (const [, library] of LIBRARIES) {
    for (const [count, answer, used] of cases) {
      const one = hourly();
      const { rateLimit } = hourly(count, "tokens");
      const key = `${one.platform}/${one.connection}`;
      const limit = ["--limit", `${count}/3600s:tokens`, "--node", node.address];
      await promisify(execFile)(TURNSTILE, ["limits", "set", key, ...limit]);
      platform.answers.push(answer, COMPLETION);
      const call = library(turnstile, one);
      await call(`${platform.url}/v1/responses`, JSON.stringify(ASK));
      await call(`${platform.url}/v1/responses/stored`);
      await checkUsed(turnstile, { ...one, rateLimit }, used);
    }
  }
});

test("the host decides how tokens count by default", async () => {
  const cases: [host: string, tokens: Accounting | undefined, used: number][] = [
    ["api.openai.com", undefined, 800],
    ["acme.openai.azure.com", undefined, ESTIMATE],
    ["api.anthropic.com", undefined, 37],
    ["api.openai.com", "usage", 37],
  ];
  const fetch = () => Promise.resolve(Response.json({ usage }));
  for (const [host, tokens, used] of cases) {
    const [fake, one] = [new FakeTurnstile(), hourly(5000, "tokens")];
    const send = throttledFetch(fake, one, { fetch, tokens });
    const init = { method: "POST", body: JSON.stringify(ASK) };
    await (await send(`https://${host}/v1/chat/completions`, init)).text();
    await checkUsed(fake, one, used);
  }
});

test("a call must state the tokens that a limit counts", async (t) => {
  const cases = [
    ["tokens", "tokens", {}, { outputTokens: 5 }],
    ["input_tokens", "inputTokens", { tokens: 5 }, { inputTokens: 5 }],
    ["output_tokens", "outputTokens", { inputTokens: 5 }, { tokens: 0 }],
  ] as const;
  for (const throttler of [new FakeTurnstile(), client(t, (await startNode(t)).address)]) {
    for (const [dimension, field, refused, accepted] of cases) {
      const one = { ...hourly(), rateLimit: { requestCount: 5000, windowSeconds: 60, dimension } };
      const error = { reason: "BAD_INPUT", field, message: /state an estimate, or 0/ };
      await assert.rejects(throttler.acquire(one, refused), error);
      assert.equal(await throttler.throttle(one, () => "sent", accepted), "sent");
    }
  }
});

interface Settings {
  apiKey: string;
  baseURL: string;
  fetch: typeof fetch;
  maxRetries?: number;
}

interface Options {
  timeout?: number;
  signal?: AbortSignal;
}

const SDKS = [
  {
    sdk: OpenAI,
    answers: [COMPLETION, CHUNKS],
    create: (settings: Settings, stream: boolean, options?: Options) =>
      new OpenAI(settings).chat.completions.create({ ...ASK, stream }, options),
  },
  {
    sdk: Anthropic,
    answers: [
      { body: JSON.stringify(message) },
      events(
        { type: "message_start", message },
        { type: "message_delta", delta: { stop_reason: "end_turn" }, usage: { output_tokens: 7 } },
      ),
    ],
    create: (settings: Settings, stream: boolean, options?: Options) =>
      new Anthropic(settings).messages.create({ ...ASK, stream }, options),
  },
];

test("the clients of platforms", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  for (const { sdk, answers, create } of SDKS) {
    await t.test(`${sdk.name} is charged its usage`, async (t) => {
      // The SDK retries the first answer. Each call needs the tokens that the one before returns.
      const refusal = { status: 429, headers: { "retry-after-ms": "1" } };
      const { url } = await startPlatform(t, refusal, ...answers);
      const one = hourly(1000, "tokens");
      const fetch = throttledFetch(turnstile, one);
      const settings = { apiKey: "none", baseURL: url, fetch };
      assert.ok("usage" in (await create(settings, false)));
      const received = [];
      for await (const event of (await create(settings, true)) as AsyncIterable<unknown>) {
        received.push(event);
      }
      assert.equal(received.length, 2);
      await checkUsed(turnstile, one, 74);
    });

    await t.test(`${sdk.name} throws its own errors`, async (t) => {
      const body = JSON.stringify({ error: { message: "Please try again in 5m." } });
      const [{ url, seen }, one] = [await startPlatform(t, { status: 429, body }), hourly()];
      const fetch = throttledFetch(turnstile, one);
      const settings = { apiKey: "none", baseURL: url, fetch, maxRetries: 0 };
      await assert.rejects(create(settings, false), sdk.RateLimitError);
      await assert.rejects(create(settings, false, { timeout: 50 }), sdk.APIConnectionTimeoutError);
      const signal = AbortSignal.timeout(50);
      await assert.rejects(create(settings, false, { signal }), sdk.APIUserAbortError);
      assert.ok(Number(await pauseOf(turnstile, one)) > 0);
      assert.equal(seen.length, 1);
    });
  }
});

test("axios counts tokens however its URL is split", async (t) => {
  const { url } = await startPlatform(t);
  for (const [base, path] of [
    ["/v1", "messages"],
    ["/v1/messages", ""],
  ] as const) {
    const [fake, one] = [new FakeTurnstile(), hourly(5000, "tokens")];
    const adapter = throttledAdapter(fake, one, axios.getAdapter("http"));
    await axios.post(path, ASK, { adapter, baseURL: url + base, proxy: false });
    await checkUsed(fake, one, ESTIMATE);
  }
});
