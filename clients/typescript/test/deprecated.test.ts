/** The names of former releases. */
/* eslint-disable @typescript-eslint/no-deprecated -- they are the subject */
import assert from "node:assert/strict";
import { test } from "node:test";

import { NotOpenError, type Reconciled } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client } from "./support/client.js";
import { startNode } from "./support/processes.js";

const rateLimit = { requestCount: 1000, windowSeconds: 60, dimension: "tokens" } as const;
const model = { platform: "model", connection: "acme", rateLimit };

test("permits of nodes and of the fake have their former names, which warn once", async (t) => {
  const node = await startNode(t);
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  for (const throttler of [client(t, node.address), new FakeTurnstile()]) {
    const permit = await throttler.acquire(model, { tokens: 10 });
    const { ownerGeneration, arrival, requeuedAt, grantNumber } = permit.order;
    assert.deepEqual(
      [permit.order.tenure, permit.order.waitsSince, permit.order.release],
      [ownerGeneration, requeuedAt, grantNumber],
    );
    assert.deepEqual(permit.order, { ownerGeneration, arrival, requeuedAt, grantNumber });

    const none = { tokens: 0, inputTokens: 0, outputTokens: 0 };
    const expected: Reconciled = { refunded: none, overage: { ...none, tokens: 5 } };
    const reconciled = await permit.reconcile({ tokens: 15 });
    assert.deepEqual(reconciled, expected);
    assert.deepEqual(reconciled.owed, expected.overage);
  }
  assert.deepEqual(
    warn.mock.calls.map((call) => call.arguments[0]),
    [
      "PermitOrder.tenure is deprecated: use ownerGeneration",
      "PermitOrder.waitsSince is deprecated: use requeuedAt",
      "PermitOrder.release is deprecated: use grantNumber",
      "Reconciled.owed is deprecated: use overage",
    ],
  );
});

test("release ends a permit as done does, and only release warns", async (t) => {
  const node = await startNode(t);
  const throttlers = [client(t, node.address), new FakeTurnstile()];
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const warnings = () => warn.mock.calls.map((call) => call.arguments[0]);
  for (const throttler of throttlers) {
    await throttler.throttle(model, () => undefined);
    const permit = await throttler.acquire(model);
    permit.done(); // eslint-disable-line @typescript-eslint/no-unsafe-call
    await assert.rejects(permit.giveBack(), NotOpenError);
  }
  assert.deepEqual(warnings(), []);
  for (const throttler of throttlers) {
    const permit = await throttler.acquire(model);
    permit.release();
    await assert.rejects(permit.giveBack(), NotOpenError);
  }
  assert.deepEqual(warnings(), ["Permit.release is deprecated: use done"]);
});
