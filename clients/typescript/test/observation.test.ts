/** What `follow` and `observe` accept, and what the adaptors report. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { PassThrough } from "node:stream";
import { test } from "node:test";

import axios from "axios";

import { estimate } from "../src/adaptors/tokens.js";
import { throttledFetch, type AnyLimit, type Permit } from "../src/index.js";
import { reportFor } from "../src/observation.js";
import { parseRequest } from "../src/arguments/request.js";
import { parseJobScoping } from "../src/arguments/scoping.js";
import { tokenLimits } from "../src/arguments/token_limit.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { budget, following, having, observe } from "./support/budgets.js";
import { hourly, LIBRARIES, startPlatform } from "./support/http_platform.js";
import { jobWith } from "./support/job.js";

const WANTED = { wantsReadings: true };

const WRONG: [unknown, RegExp][] = [
  [true, /^TypeError: rateLimits\[0\].follow is true: it must be an object. Pass {} to follow/],
  ["openai", /^TypeError: rateLimits\[0\].follow is a string: it must be an object/],
  [{ leave: 5 }, /follow.leave is unknown: it must be one of leavePercent, upTo, source/],
  [{ leavePercent: 100 }, /^RangeError: .*leavePercent is 100: it must be an integer from 0 to 99/],
  [{ leavePercent: 0.05 }, /leavePercent is 0.05: it must be an integer/],
  [{ upTo: 9 }, /upTo is 9: it must be at least requestCount, which is 10. Lower requestCount/],
  [{ source: "github" }, /source is "github": it must be one of openai, anthropic, common/],
];

test("a wrong follow is refused with its field and its rule", () => {
  for (const [follow, error] of WRONG) {
    assert.throws(() => parseRequest(having({ ...following(10), follow } as AnyLimit)), error);
  }
  // @ts-expect-error -- Places have no budget.
  const places = having({ maxConcurrent: 1, follow: {} });
  assert.throws(() => parseRequest(places), /follow is not allowed with maxConcurrent/);
});

test("limits that follow different budgets in one dimension must name their sources", () => {
  const daily = { requestCount: 9, per: "day", follow: { source: "hubspot-daily" } } as const;
  assert.throws(
    () => parseRequest(having(daily, following(5))),
    /^TypeError: rateLimits\[1\].follow.source is not set, .*: name the source of each/,
  );
  const accepted: AnyLimit[][] = [
    [daily, following(5, { source: "hubspot" })],
    [daily, { ...following(5), dimension: "tokens" as const }],
    [{ requestCount: 9, per: "day" }, following(5)],
    [following(9), following(5)],
  ];
  for (const limits of accepted) assert.equal(parseRequest(having(...limits)).limits.length, 2);
});

test("the responses of fetch, axios and node:http give the same report", async (t) => {
  const date = "Tue, 15 Nov 1994 08:12:31 GMT";
  const answer = { status: 429, headers: { Date: date, "X-RateLimit-Limit": "60", Cookie: "a" } };
  const { url } = await startPlatform(t, answer, answer, answer);
  const [message] = (await once(get(url), "response")) as [IncomingMessage];
  const responses = [
    await fetch(url),
    await axios.get(url, { proxy: false, validateStatus: null }),
    message.resume(),
    { status: 429, headers: message.headersDistinct },
    { status: "429", headers: new Map(Object.entries(answer.headers)) },
    { ...answer, headers: { ...answer.headers, "X-RateLimit-Limit": 60 } },
  ];
  const fake = new FakeTurnstile();
  const permit = await fake.acquire(having(following(1)));
  for (const response of responses) observe(permit, response as Response);
  assert.deepEqual(
    fake.observations.map(({ status, headers }) => ({ status, headers })),
    responses.map(() => ({ status: 429, headers: { date, "x-ratelimit-limit": "60" } })),
  );
});

test("the bound on headers counts bytes, and a header after a large one may still fit", () => {
  const headers = { "a-limit": "ü".repeat(1000), "b-limit": "x".repeat(35), "c-limit": ["1", "2"] };
  assert.deepEqual(reportFor(WANTED, { headers })?.headers, [
    ["a-limit", headers["a-limit"]],
    ["c-limit", "1"],
    ["c-limit", "2"],
  ]);
});

test("no value of a platform throws, and none becomes a figure that it is not", () => {
  for (const odd of [undefined, null, "", " ", "many", true, [], {}, [[]], NaN, Symbol()]) {
    const readings = [{ limit: odd, remaining: odd, used: odd }, odd];
    const report = reportFor(WANTED, { status: odd, headers: { age: odd }, readings });
    assert.equal(report?.status, 0);
    assert.ok(report.readings.length > 0);
    assert.ok(report.readings.every(({ remaining = NaN }) => Number.isNaN(remaining)));
    assert.deepEqual(reportFor(WANTED, { headers: odd })?.headers, []);
  }
  for (const status of [-1, 200.5, 2 ** 32]) assert.equal(reportFor(WANTED, { status })?.status, 0);
  const readings = Array.from({ length: 17 }, () => ({ limit: "60", remaining: 5n }));
  const expected = Array.from({ length: 16 }, () => ({ limit: 60, remaining: 5 }));
  assert.deepEqual(reportFor(WANTED, undefined, { readings })?.readings, expected);
});

test("a mistake of the program throws, also if no limit follows", () => {
  const mistakes: [unknown, unknown, RegExp][] = [
    [200, {}, /^TypeError: observation is 200: it must be an object/],
    [
      new Headers(budget(60, 1)),
      {},
      /^TypeError: observation has no status, .*: pass the response/,
    ],
    [{ limit: 60, remaining: 1 }, {}, /^TypeError: observation has no status/],
    [{ reading: [] }, {}, /^TypeError: observation has no status/],
    [{}, { maxPause: 1 }, /^TypeError: options.maxPause is unknown/],
    [{ maxPauseSeconds: -1 }, {}, /^RangeError: maxPauseSeconds is -1: it must be 0 to 604800/],
    [{ readings: {} }, {}, /^TypeError: readings is an object: it must be an array/],
    [{}, { readings: [{ dimension: "points" }] }, /readings\[0\].dimension is "points"/],
    [{}, { readings: [{ source: "github" }] }, /readings\[0\].source is "github"/],
  ];
  for (const [observation, options, error] of mistakes)
    assert.throws(() => reportFor({ wantsReadings: false }, observation, options), error);
});

for (const [name, library] of LIBRARIES) {
  test(`${name} reports each head with its longest pause, if a limit follows`, async (t) => {
    const refusal = { status: 429, headers: budget(60, 0) };
    const { url } = await startPlatform(t, { headers: budget(60, 1) }, refusal, refusal);
    const fake = new FakeTurnstile();
    const call = library(fake, having(following(10)), { maxPauseSeconds: 7 });
    await call(url);
    await call(url);
    await library(fake, hourly())(url);
    const reports = fake.observations.map(({ status, headers, maxPauseSeconds }) => [
      status,
      headers["x-ratelimit-remaining"],
      maxPauseSeconds,
    ]);
    assert.deepEqual(reports, [
      [200, "1", 7],
      [429, "0", 7],
    ]);
  });
}

for (const [name, library] of LIBRARIES.slice(0, 2)) {
  test(`${name} reports a redirect with the permit of its own slot`, async (t) => {
    const moved = { status: 302, headers: { location: "/b", ...budget(60, 9) } };
    const { url } = await startPlatform(t, moved, { headers: budget(60, 8) });
    const fake = new FakeTurnstile();
    await library(fake, having(following(10)))(url);
    const [first, second] = fake.grants.map(({ requestId }) => requestId);
    assert.deepEqual(
      fake.observations.map((it) => [it.requestId, it.status, it.headers["x-ratelimit-remaining"]]),
      [
        [first, 302, "9"],
        [second, 200, "8"],
      ],
    );
  });
}

test("fetch reports a head before its body has ended", async (t) => {
  const body = new PassThrough();
  body.write("data: 1\n\n");
  const { url } = await startPlatform(t, {
    headers: { "content-type": "text/event-stream" },
    body,
  });
  const fake = new FakeTurnstile();
  const response = await throttledFetch(fake, having(following(10)))(url);
  assert.equal(fake.observations.length, 1);
  body.end();
  await response.text();
});

test("an estimate may exceed the stated count, unless the body cannot be read", () => {
  const tokensFor = (body: string | undefined, upTo?: number) => {
    const { limits } = parseRequest(
      having({ ...following(100, { upTo }), dimension: "tokens" as const }),
    );
    return estimate("/", body, "openai", tokenLimits(limits)).tokens;
  };
  const body = JSON.stringify({ max_tokens: 5000 });
  assert.deepEqual([tokensFor(body), tokensFor(body, 900), tokensFor(undefined)], [5000, 900, 100]);
});

test("the scope of a job follows after its way through JSON", async () => {
  const stored = JSON.stringify({ scopes: { slack: [{ name: "a", rateLimit: following(5) }] } });
  const scoping = parseJobScoping("scoping", JSON.parse(stored));
  const fake = new FakeTurnstile();
  const wants = () => fake.throttle(hourly(), (permit) => permit.wantsReadings);
  assert.deepEqual([await wants(), await jobWith({ scoping }).run(wants)], [false, true]);
});

test("a permit that a program implements needs neither observe nor wantsReadings", async () => {
  const own: Omit<Permit, "observe" | "wantsReadings"> = await new FakeTurnstile().acquire(
    hourly(),
  );
  const permit: Permit = own;
  assert.equal(permit.waitedSeconds, 0);
});
