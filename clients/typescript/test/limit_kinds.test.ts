/** How limits on concurrent calls and calendar quotas are parsed, and what a node makes of them. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";

import { InvalidRequestError, type AnyLimit, type Connection } from "../src/index.js";
import { parseRequest } from "../src/arguments/request.js";
import { client } from "./support/client.js";
import { startNode } from "./support/processes.js";

const having = (rateLimit: AnyLimit) => ({ platform: "crm", connection: randomUUID(), rateLimit });

const WRONG: [object, RegExp][] = [
  [{ maxConcurrent: 0 }, /^RangeError: rateLimit.maxConcurrent is 0: it must be an integer from 1/],
  [{ maxConcurrent: "5" }, /^TypeError: rateLimit.maxConcurrent is "5"/],
  [{ maxConcurrent: 1, leaseSeconds: 0.5 }, /leaseSeconds is 0.5: it must be 1 to 3600 seconds/],
  [{ maxConcurrent: 1, leaseSeconds: 3601 }, /^RangeError: rateLimit.leaseSeconds is 3601/],
  [{ maxConcurrent: 1, requestCount: 5 }, /requestCount is not allowed with maxConcurrent/],
  [{ maxConcurrent: 1, dimension: "tokens" }, /dimension is not allowed with maxConcurrent/],
  [{ maxConcurrent: 1, per: "day" }, /per is not allowed with maxConcurrent/],
  [{ maxConcurrent: 2, headroom: { pace: true } }, /pace is not allowed with maxConcurrent/],
  [{ maxConcurrent: 2, headroom: { reserve: 2 } }, /less than maxConcurrent, which is 2/],
  [{ maxConcurrency: 2 }, /maxConcurrency is unknown: .*maxConcurrent/],
  [{ leaseSeconds: 5 }, /leaseSeconds is set, but maxConcurrent is not/],
  [{ per: "day" }, /^TypeError: rateLimit.requestCount is undefined/],
  [{ requestCount: 1, per: "week" }, /per is "week": it must be one of hour, day, month/],
  [{ requestCount: 1, per: "day", windowSeconds: 1 }, /windowSeconds is not allowed with per/],
  [{ requestCount: 1, per: "day", algorithm: "token_bucket" }, /algorithm is not allowed with per/],
  [{ requestCount: 1, per: "day", timeZone: "" }, /^RangeError: rateLimit.timeZone is ""/],
  [{ requestCount: 1, windowSeconds: 1, timeZone: "UTC" }, /timeZone is set, but per is not/],
];

test("a wrong limit is refused with its field and its rule", () => {
  for (const [limit, error] of WRONG) {
    assert.throws(() => parseRequest(having(limit as AnyLimit)), error);
  }
  const scopes = [{ name: "mailbox", rateLimits: [{ maxConcurrent: 0 }] }];
  assert.throws(
    () => parseRequest(having({ maxConcurrent: 1 }), { scopes }),
    /scopes\[0\].rateLimits\[0\].maxConcurrent is 0/,
  );
});

test("the limit of a Connection still has a window", () => {
  const rateLimit = { requestCount: 1, windowSeconds: 2 };
  const one: Connection = { platform: "crm", connection: "acme", rateLimit };
  const read = (it: Connection): number => (it.rateLimit ?? it.rateLimits[0])?.windowSeconds ?? 0;
  assert.equal(read(one) + (one.rateLimit.windowSeconds satisfies number), 4);
});

test("each kind of limit at a node", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);

  const blockers: [AnyLimit, RegExp][] = [
    [{ maxConcurrent: 1 }, /the limit of 1 concurrent call has no room/],
    [{ requestCount: 1, per: "month" }, /the limit of 1 per calendar month in UTC has no room/],
    [
      { requestCount: 1, per: "month", timeZone: "asia/tokyo", dimension: "tokens" },
      /1 tokens per calendar month in Asia\/Tokyo/,
    ],
    [{ requestCount: 1, windowSeconds: 366 * 86_400 }, /1 per 31622400 s/],
  ];
  for (const [limit, message] of blockers) {
    await t.test(`a refusal describes ${JSON.stringify(limit)}`, async () => {
      const one = having(limit);
      await using permit = await turnstile.acquire(one, { tokens: 1 });
      assert.equal(permit.hold !== undefined, "maxConcurrent" in limit);
      const refused = turnstile.acquire(one, { tokens: 1, maxWaitSeconds: 0 });
      await assert.rejects(refused, { name: "NotNowError", message });
    });
  }

  await t.test("an unknown zone is refused", async () => {
    const one = having({ requestCount: 1, per: "day", timeZone: "Mars/Olympus" });
    const error = await turnstile.acquire(one).catch((error: unknown) => error);
    assert.ok(error instanceof InvalidRequestError);
    assert.equal(error.field, "rateLimits[0].timeZone");
  });
});
