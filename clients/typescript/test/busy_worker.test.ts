/** A worker whose event loop is busy or stalls is served with default settings. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { NotNowError } from "../src/index.js";
import { enqueue } from "../src/session/inbox.js";
import { NodeLink } from "../src/session/node_link.js";
import { grant } from "./support/answers.js";
import { client, connection } from "./support/client.js";
import { stall } from "./support/clock.js";
import { impatiently, useRealTimeouts } from "./support/patience.js";
import { IS_LONG, operate, startNode, until, waitersOf } from "./support/processes.js";
import { startScriptedNode } from "./support/scripted_node.js";

/** Computes in slices until the end of the test. Returns a function that counts the slices. */
function compute(t: TestContext, sliceMs: number): () => number {
  let slices = 0;
  const slice = () => {
    stall(sliceMs);
    slices += 1;
    next = setImmediate(slice);
  };
  let next = setImmediate(slice);
  t.after(() => {
    clearImmediate(next);
  });
  return () => slices;
}

test("a slow worker", async (t) => {
  const { address } = await startNode(t);

  for (const sliceMs of IS_LONG ? [60, 150, 600] : [60]) {
    await t.test(`makes its calls between slices of ${sliceMs} ms`, async (t) => {
      compute(t, sliceMs);
      const [turnstile, one] = [client(t, address), connection(10, 1)];
      for (let call = 0; call < 5; call++)
        await turnstile.throttle(one, () => 0, { timeoutSeconds: 30 });
    });
  }

  await t.test("keeps the order of its calls through a stall of several windows", async (t) => {
    const windowSeconds = IS_LONG ? 1 : 0.25;
    const [turnstile, one] = [client(t, address), connection(2, windowSeconds)];
    const order: number[] = [];
    await turnstile.penalize(one, 3600);
    const call = (number: number) => {
      if (order.push(number) === 2) setImmediate(stall, 5000 * windowSeconds);
    };
    for (let number = 0; number < 100; number++)
      turnstile.throttle(one, call.bind(undefined, number)).catch(() => undefined);
    await until("all calls wait", async () => (await waitersOf(address, one)) === 100);
    await operate(address, "resume", one);
    // The grants of calls 2 and 3 expire in the stall. Only grants that are still valid may pass.
    await until("the late calls have run", () => [0, 1, 2, 3].every((it) => order.includes(it)));
    assert.ok(order.length < 20, order.join());
  });

  await t.test("does not take its own stall for an outage", async (t) => {
    const [full, other] = [connection(1, 3600), connection(1, 3600)];
    await client(t, address).acquire(full);
    useRealTimeouts(t);
    const turnstile = client(t, address);
    const failOver = t.mock.method(NodeLink.prototype, "failOver");
    const calls = Promise.all([
      assert.rejects(turnstile.acquire(full, { maxWaitSeconds: 0 }), NotNowError),
      turnstile.acquire(other),
    ]);
    stall(1100);
    await calls;
    assert.equal(failOver.mock.callCount(), 0);
  });
});

test("a try whose grants all come too late does not fail open", async (t) => {
  const address = await startScriptedNode(t, (request, respond) => {
    const { case: kind } = request.message;
    if (kind === "acquire") grant(respond, request);
    if (kind === "tryAcquire") grant(respond, request, { ageMs: 200n, deliveryMs: 100n });
  });
  const [turnstile, one] = [client(t, address), connection(10, 1)];
  await turnstile.acquire(one);
  const options = { onUnreachable: "open" } as const;
  assert.equal(await impatiently(() => turnstile.tryThrottle(one, () => "ran", options)), null);
});

test("a busy event loop starts many quick calls in each turn", async (t) => {
  const slices = compute(t, 20);
  const start = () =>
    new Promise<void>((resolve) => {
      enqueue(() => resolve);
    });
  await Promise.all(Array.from({ length: 200 }, start));
  assert.ok(slices() < 100, `200 calls took ${slices()} turns`);
});
