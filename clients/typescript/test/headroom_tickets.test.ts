/** Checks headroom and tickets with a real node. No window passes during these tests. */
import assert from "node:assert/strict";
import { test } from "node:test";

import {
  DeferredError,
  NotNowError,
  type Connection,
  type RateLimit,
  type Turnstile,
} from "../src/index.js";
import { client, connection } from "./support/client.js";
import { startNode } from "./support/processes.js";

const HOUR = 3600;

async function defer(turnstile: Turnstile, slack: Connection): Promise<DeferredError> {
  const error = await turnstile
    .acquire(slack, { deferAfterSeconds: 10 })
    .catch((error: unknown) => error);
  assert.ok(error instanceof DeferredError && error instanceof NotNowError, String(error));
  return error;
}

test("only urgent requests use the reserve, and ignore the pace", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  for (const headroom of [{ reserve: 2 }, { pace: true }]) {
    const rateLimit = {
      requestCount: 3,
      windowSeconds: HOUR,
      headroom: { ...headroom, upToNiceness: 5 },
    };
    const slack = { ...connection(1, 1), rateLimit };
    await turnstile.acquire(slack, { niceness: 6 });
    await assert.rejects(
      turnstile.acquire(slack, { niceness: 6, maxWaitSeconds: 10 }),
      NotNowError,
    );
    await turnstile.acquire(slack, { niceness: 5, cost: 2 });
  }
});

test("the word headroom keeps a tenth for urgent requests", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  const rateLimit: RateLimit = { requestCount: 50, windowSeconds: HOUR, headroom: true };
  assert.equal(rateLimit.headroom?.reserve, undefined, "programs can still read its fields");
  const slack = { ...connection(1, 1), rateLimit };
  const tooLarge = turnstile.acquire(slack, { niceness: 1, cost: 46 });
  await assert.rejects(tooLarge, { reason: "COST_OVER_LIMIT" });
  await turnstile.acquire(slack, { niceness: 1, cost: 44 });
  const paced = turnstile.acquire(slack, { niceness: 1, maxWaitSeconds: 10 });
  await assert.rejects(paced, NotNowError);
  await turnstile.acquire(slack, { cost: 6 });
});

test("a ticket that is damaged or for another connection is refused", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  const slack = connection(1, HOUR);
  await turnstile.acquire(slack);
  const { ticket } = await defer(turnstile, slack);
  const refusal = { name: "InvalidRequestError", field: "ticket" };
  await assert.rejects(turnstile.acquire(slack, { ticket: ticket.slice(1) }), refusal);
  await assert.rejects(turnstile.acquire(connection(1, HOUR), { ticket }), refusal);
});
