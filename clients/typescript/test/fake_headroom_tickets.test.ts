/** Checks that the fake treats headroom and tickets as a cluster does. */
import assert from "node:assert/strict";
import { test } from "node:test";

import {
  DeadlineExceededError,
  DeferredError,
  NotNowError,
  UnavailableError,
  type AcquireOptions,
  type Connection,
  type RateLimit,
} from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";

function slack(rateLimit: RateLimit): Connection {
  return { platform: "slack", connection: "acme", rateLimit };
}

const perMinute = slack({ requestCount: 1, windowSeconds: 60 });

function times(fake: FakeTurnstile): string[] {
  return fake.grants.map(({ requestId, atSeconds }) => `${requestId} ${atSeconds}`);
}

async function defer(fake: FakeTurnstile, options: AcquireOptions = {}): Promise<DeferredError> {
  const error = await fake
    .acquire(perMinute, { deferAfterSeconds: 1, ...options })
    .catch((error: unknown) => error);
  assert.ok(error instanceof DeferredError && error instanceof NotNowError);
  return error;
}

/** Returns a fake in which `perMinute` has no room for a minute. */
async function exhausted(): Promise<FakeTurnstile> {
  const fake = new FakeTurnstile();
  await fake.acquire(perMinute, { requestId: "first" });
  return fake;
}

for (const [algorithm, freeAt] of [
  ["sliding_window", 60],
  ["token_bucket", 40],
] as const) {
  test(`only urgent requests use the reserve of a ${algorithm}`, async () => {
    const fake = new FakeTurnstile();
    const headroom = { reserve: 1, upToNiceness: 2 };
    const limited = slack({ requestCount: 3, windowSeconds: 60, algorithm, headroom });
    for (const requestId of ["a", "b", "c"]) void fake.acquire(limited, { requestId, niceness: 3 });
    await fake.acquire(limited, { requestId: "urgent", niceness: 2 });
    await fake.advance(60);
    assert.deepEqual(times(fake), ["a 0", "b 0", "urgent 0", `c ${freeAt}`]);
  });
}

test("pace spreads requests by their cost, and urgent ones ignore it", async () => {
  const fake = new FakeTurnstile();
  const paced = slack({ requestCount: 6, windowSeconds: 60, headroom: { pace: true } });
  void fake.acquire(paced, { requestId: "a", niceness: 1, cost: 2 });
  for (const requestId of ["b", "c"]) void fake.acquire(paced, { requestId, niceness: 1 });
  await fake.advance(5);
  await fake.acquire(paced, { requestId: "urgent" });
  await fake.advance(55);
  assert.deepEqual(times(fake), ["a 0", "urgent 5", "b 20", "c 30"]);
});

test("a cost that only fits in the reserve is refused", async () => {
  const fake = new FakeTurnstile();
  const limited = slack({ requestCount: 3, windowSeconds: 60, headroom: { reserve: 1 } });
  const refusal = { reason: "COST_OVER_LIMIT", message: /reserve of 1/ };
  await assert.rejects(fake.acquire(limited, { cost: 3, niceness: 1 }), refusal);
  await fake.acquire(limited, { cost: 3 });
});

test("each deferred request gets its own time, and a ticket for its place", async () => {
  const fake = await exhausted();
  const [a, b] = [await defer(fake), await defer(fake)];
  assert.deepEqual([a.retryAfterSeconds, b.retryAfterSeconds, a.reason], [60, 120, "DEFERRED"]);
  assert.equal((await defer(fake, { ticket: a.ticket })).retryAfterSeconds, 60);
  void fake.acquire(perMinute, { requestId: "new" });
  void fake.acquire(perMinute, { requestId: "b", ticket: b.ticket });
  void fake.acquire(perMinute, { requestId: "a", ticket: a.ticket });
  await fake.advance(180);
  assert.deepEqual(times(fake), ["first 0", "a 60", "b 120", "new 180"]);
});

test("an absent holder keeps its room for 5 % of the window, and its place after that", async () => {
  const fake = await exhausted();
  const { ticket } = await defer(fake);
  for (const requestId of ["b", "c"]) void fake.acquire(perMinute, { requestId });
  await fake.advance(70);
  void fake.acquire(perMinute, { requestId: "late", ticket });
  await fake.advance(120);
  assert.deepEqual(times(fake), ["first 0", "b 63", "late 123", "c 183"]);
});

test("a ticket that is damaged, foreign or long overdue is refused", async () => {
  const fake = await exhausted();
  const { ticket } = await defer(fake);
  const refused = async (connection: Connection, ticket: string, message: RegExp) => {
    const expected = { name: "InvalidRequestError", field: "ticket", message };
    await assert.rejects(fake.acquire(connection, { ticket }), expected);
  };
  await refused(perMinute, ticket.slice(0, -1), /damaged/);
  await refused(perMinute, "", /0 bytes/);
  await refused(perMinute, ticket.repeat(20), /1 to 128 bytes/);
  await refused({ ...perMinute, connection: "other" }, ticket, /another connection/);
  await fake.advance(3661);
  await refused(perMinute, ticket, /overdue/);
});

test("a shorter timeout, or a cluster that is down, ends a wait without a ticket", async () => {
  const fake = await exhausted();
  const timed = fake.acquire(perMinute, { deferAfterSeconds: 5, timeoutSeconds: 2 });
  await Promise.all([assert.rejects(timed, DeadlineExceededError), fake.advance(2)]);
  fake.setReachable(false);
  const lost = fake.acquire(perMinute, { deferAfterSeconds: 5 });
  await Promise.all([assert.rejects(lost, UnavailableError), fake.advance(5)]);
});
