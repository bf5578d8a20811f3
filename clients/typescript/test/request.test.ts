import assert from "node:assert/strict";
import { test } from "node:test";

import {
  Turnstile,
  throttle,
  tryAcquire,
  tryThrottle,
  wrap,
  close,
  type AcquireOptions,
  type Connection,
} from "../src/index.js";
import { parseRequest, parseUsage } from "../src/arguments/request.js";

const rateLimit = { requestCount: 3, windowSeconds: 1.5 };
const good: Connection = { platform: "slack", connection: "acme", niceness: 5, rateLimit };

test("a connection and its options are parsed", () => {
  const request = parseRequest(good);
  assert.deepEqual([request.platform, request.connection, request.niceness], ["slack", "acme", 5]);
  assert.equal(request.limits[0]?.windowNanos, 1_500_000_000n);
  assert.match(request.requestId, /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  assert.equal(parseRequest(good, { niceness: 0 }).niceness, 0);
  for (const requestId of ["42", "order-1234/charge", "ü".repeat(128)]) {
    assert.equal(parseRequest(good, { requestId }).requestId, requestId);
  }
});

test("an option in the wrong place, or a misspelt field, is refused with its remedy", () => {
  const plain = { platform: "slack", connection: "acme", rateLimit };
  const daily = { requestCount: 3, per: "day" };
  const cases: [fields: object, message: RegExp][] = [
    [{ timeoutSeconds: 5 }, /connection.timeoutSeconds is 5, .* options of the call/],
    [{ cost: 2 }, /connection.cost is 2, .* options of the call/],
    [{ tokens: 500 }, /connection.tokens is 500, .* options of the call/],
    [{ signal: AbortSignal.abort() }, /connection.signal .* options of the call/],
    [{ headroom: true }, /connection.headroom is true, .* into a limit/],
    [{ maxConcurrent: 2 }, /connection.maxConcurrent is 2, .* into a limit/],
    [{ dimension: "tokens" }, /connection.dimension is "tokens", .* into a limit/],
    [{ rateLimit: daily, timeZone: "Asia/Tokyo" }, /connection.timeZone .* into a limit/],
    [{ nicenes: 5 }, /connection.nicenes is 5, .* rename it to niceness/],
    [{ priority: 5 }, /connection.priority is 5, .* rename it to niceness/],
    [{ fairness_key: "acme" }, /rename it to fairnessKey/],
    [{ scope: [{ name: "a" }] }, /rename it to scopes/],
  ];
  for (const [fields, message] of cases) {
    // The second call is refused too.
    assert.throws(() => parseRequest({ ...plain, ...fields }), { name: "TypeError", message });
    assert.throws(() => parseRequest({ ...plain, ...fields }), message);
  }
});

test("a program's own object is a connection, whatever else it has", () => {
  const account = {
    platform: "slack",
    connection: "acme",
    rateLimit,
    ...rateLimit,
    label: "Acme",
    tokens: { access: "secret" },
    scope: ["read"],
    priority: "high",
    algorithm: "RS256",
    timeZone: "Asia/Tokyo",
    cost: 2,
  };
  assert.equal(parseRequest(account, { cost: account.cost }).cost.units, 2);
  const ranked = { ...good, priority: 1 };
  assert.equal(parseRequest(ranked).niceness, 5);
});

test("niceness is optional and 0 by default", () => {
  const { niceness, ...rest } = good;
  assert.equal(niceness, 5);
  assert.equal(parseRequest(rest).niceness, 0);
  assert.equal(parseRequest({ ...rest, niceness: undefined }).niceness, 0);
  assert.equal(parseRequest(rest, { niceness: 7 }).niceness, 7);
});

const withHeadroom = (headroom: unknown) => ({ ...good, rateLimit: { ...rateLimit, headroom } });

const invalidArguments: [string, unknown, unknown, typeof TypeError | typeof RangeError][] = [
  ["rateLimit.headroom", withHeadroom(1), {}, TypeError],
  ["rateLimit.headroom.reserved", withHeadroom({ reserved: 1 }), {}, TypeError],
  ["rateLimit.headroom.reserve", withHeadroom({ reserve: 3 }), {}, RangeError],
  ["rateLimit.headroom.reserve", withHeadroom({ reserve: 0.02 }), {}, RangeError],
  ["rateLimit.headroom.upToNiceness", withHeadroom({ upToNiceness: -1 }), {}, RangeError],
  ["rateLimit.headroom.pace", withHeadroom({ pace: "true" }), {}, TypeError],
  ["deferAfterSeconds", good, { deferAfterSeconds: -1 }, RangeError],
  ["deferAfterSeconds", good, { deferAfterSeconds: 1, maxWaitSeconds: 1 }, TypeError],
  ["ticket", good, { ticket: 1 }, TypeError],
  ["connection", undefined, {}, TypeError],
  ["platform", { ...good, platform: undefined }, {}, TypeError],
  ["platform", { ...good, platform: "" }, {}, RangeError],
  ["platform", { ...good, platform: "ü".repeat(129) }, {}, RangeError],
  ["connection", { ...good, connection: "a\0b" }, {}, RangeError],
  ["connection", { ...good, connection: "\ud800" }, {}, RangeError],
  ["niceness", { ...good, niceness: "0" }, {}, TypeError],
  ["niceness", { ...good, niceness: -1 }, {}, RangeError],
  ["niceness", { ...good, niceness: 1.5 }, {}, RangeError],
  ["rateLimit", { ...good, rateLimit: undefined }, {}, TypeError],
  [
    "rateLimit.requestCount",
    { ...good, rateLimit: { ...rateLimit, requestCount: 0 } },
    {},
    RangeError,
  ],
  [
    "rateLimit.requestCount",
    { ...good, rateLimit: { ...rateLimit, requestCount: "3" } },
    {},
    TypeError,
  ],
  [
    "rateLimit.windowSeconds",
    { ...good, rateLimit: { ...rateLimit, windowSeconds: NaN } },
    {},
    RangeError,
  ],
  [
    "rateLimit.windowSeconds",
    { ...good, rateLimit: { ...rateLimit, windowSeconds: 31_622_401 } },
    {},
    RangeError,
  ],
  [
    "rateLimit.algorithm",
    { ...good, rateLimit: { ...rateLimit, algorithm: "bucket" } },
    {},
    RangeError,
  ],
  ["rateLimits", { ...good, rateLimits: [rateLimit] }, {}, TypeError],
  ["rateLimits", { ...good, rateLimit: undefined, rateLimits: [] }, {}, RangeError],
  [
    "rateLimits[1].requestCount",
    { ...good, rateLimit: undefined, rateLimits: [rateLimit, {}] },
    {},
    TypeError,
  ],
  ["cost", good, { cost: 0 }, RangeError],
  ["tokens", good, { tokens: 2 ** 32 }, RangeError],
  ["timeoutSeconds", good, { timeoutSeconds: 0 }, RangeError],
  ["maxWaitSeconds", good, { maxWaitSeconds: -1 }, RangeError],
  ["requestId", good, { requestId: 42 }, TypeError],
  ["requestId", good, { requestId: "" }, RangeError],
  ["requestId", good, { requestId: "ü".repeat(129) }, RangeError],
  ["requestId", good, { requestId: "\udc00" }, RangeError],
  ["supersede", good, { supersede: 0 }, TypeError],
  ["signal", good, { signal: {} }, TypeError],
  ["options", good, null, TypeError],
  ["options.timeout", good, { timeout: 5 }, TypeError],
  ["rateLimit.guard", { ...good, rateLimit: { ...rateLimit, guard: 1 } }, {}, TypeError],
];

for (const [field, connection, options, kind] of invalidArguments) {
  test(`the error names a wrong ${field}: ${JSON.stringify([connection, options])}`, async () => {
    const calls: string[] = [];
    const call = throttle(
      connection as Connection,
      () => calls.push("ran"),
      options as AcquireOptions,
    );
    await assert.rejects(
      call,
      (error: Error) => error instanceof kind && error.message.startsWith(field),
    );
    assert.deepEqual(calls, []);
  });
}

test("a function can be wrapped before TURNSTILE_NODES is set", async (t) => {
  const before = process.env["TURNSTILE_NODES"];
  t.after(async () => {
    await close();
    if (before === undefined) delete process.env["TURNSTILE_NODES"];
    else process.env["TURNSTILE_NODES"] = before;
  });
  await close();
  process.env["TURNSTILE_NODES"] = "malformed";
  const wrapped = wrap(good, () => 1);
  await assert.rejects(wrapped(), /TURNSTILE_NODES/);
});

test("wrong functions, usages and node addresses are refused", async () => {
  await assert.rejects(throttle(good, undefined as never), TypeError);
  assert.throws(() => wrap(good, 1 as never), TypeError);
  assert.throws(() => parseUsage({}), TypeError);
  await assert.rejects(
    tryThrottle(good, () => 1, { onUnreachable: "ajar" as never }),
    /onUnreachable is "ajar"/,
  );
  for (const nodes of [[], ["localhost"], ["localhost:0"], ["ftp://localhost:7878"], ["a:1,b:2"]]) {
    assert.throws(() => new Turnstile({ nodes }), RangeError);
  }
  assert.throws(() => new Turnstile({ nodes: "127.0.0.1:7878" as never }), TypeError);
  assert.throws(() => new Turnstile(undefined as never), /^TypeError: options is undefined/);
});

test("a try refuses options that only apply to waiting requests", async () => {
  const wrong =
    /^TypeError: options.timeoutSeconds is unknown: it must be one of signal, niceness, cost,/;
  await assert.rejects(
    tryThrottle(good, () => 1, { timeoutSeconds: 1 } as never),
    wrong,
  );
  await assert.rejects(tryAcquire(good, { timeoutSeconds: 1 } as never), wrong);
  await assert.rejects(
    tryThrottle(good, () => 1, null as never),
    /^TypeError: options is null/,
  );
});
