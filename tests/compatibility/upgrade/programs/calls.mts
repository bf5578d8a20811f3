/** Makes the basic calls of the TypeScript client, at the node in `argv[2]`. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";

import { AlreadyGrantedError, NotNowError, Turnstile } from "@turnstile/client";
import type { Connection, Dimension } from "@turnstile/client";

const node = process.argv[2] ?? "";
const turnstile = new Turnstile({ nodes: [node] });
const soon = { timeoutSeconds: 10 };

function connection(requestCount: number, dimension: Dimension = "units"): Connection {
  // The delivery bound is long, so that no grant expires on a busy machine.
  const rateLimit = { requestCount, windowSeconds: 60, dimension, deliveryBoundSeconds: 5 };
  return { platform: "upgrade", connection: randomUUID(), niceness: 0, rateLimit };
}

async function callsWaitForTheWindow() {
  const rateLimit = { requestCount: 2, windowSeconds: 0.3 };
  const paced = { platform: "upgrade", connection: randomUUID(), niceness: 0, rateLimit };
  const began = performance.now();
  const call = () => turnstile.throttle(paced, () => performance.now(), soon);
  assert.ok(Math.max(...(await Promise.all([call(), call(), call()]))) - began >= 300);
}

async function theLimitHoldsAlthoughTriesFailOpen() {
  const once = connection(1);
  let calls = 0;
  for (let tries = 0; tries < 10; tries += 1) {
    await turnstile.tryThrottle(once, () => (calls += 1), { onUnreachable: "open" });
  }
  assert.equal(calls, 1);
  await assert.rejects(turnstile.acquire(once, { maxWaitSeconds: 1 }), NotNowError);
}

async function aReturnedSlotIsFreeAgain() {
  const once = connection(1);
  await (await turnstile.acquire(once, soon)).giveBack();
  (await turnstile.acquire(once, soon)).done();
  assert.equal(await turnstile.tryAcquire(once), null);
}

async function unusedTokensAreRefunded() {
  const model = connection(100, "tokens");
  const permit = await turnstile.acquire(model, { tokens: 100, ...soon });
  assert.equal((await permit.reconcile({ tokens: 40 })).refunded.tokens, 60);
  (await turnstile.acquire(model, { tokens: 60, ...soon })).done();
  assert.equal(await turnstile.tryAcquire(model, { tokens: 1 }), null);
}

async function aChosenIdIsGrantedOnce() {
  const roomy = connection(10);
  const options = { requestId: randomUUID().replaceAll("-", ""), ...soon };
  const granted = await turnstile.throttle(roomy, (permit) => permit.requestId, options);
  assert.equal(granted, options.requestId);
  await assert.rejects(turnstile.acquire(roomy, options), AlreadyGrantedError);
}

async function aRequestIsExplainedUntilItIsCancelled() {
  const once = connection(1);
  const requestId = randomUUID();
  // The clients have no method for it.
  const query = `platform=upgrade&connection=${once.connection}&requestId=${requestId}`;
  const reaches = async (expected: number | undefined) => {
    const signal = AbortSignal.timeout(10_000);
    for (;;) {
      const answer = await fetch(`http://${node}/v1/explain?${query}`, { signal });
      assert.ok(answer.ok || answer.status === 404, `status ${answer.status}`);
      if (((await answer.json()) as { position?: number }).position === expected) return;
    }
  };
  const held = await turnstile.acquire(once, soon);
  const cancel = new AbortController();
  const waiting = turnstile.acquire(once, { requestId, signal: cancel.signal });
  const cancelled = assert.rejects(waiting, { name: "AbortError" });
  await reaches(1);
  cancel.abort();
  await cancelled;
  await reaches(undefined);
  await held.giveBack();
  (await turnstile.acquire(once, soon)).done();
}

await callsWaitForTheWindow();
await theLimitHoldsAlthoughTriesFailOpen();
await aReturnedSlotIsFreeAgain();
await unusedTokensAreRefunded();
await aChosenIdIsGrantedOnce();
await aRequestIsExplainedUntilItIsCancelled();
await turnstile.close();
