import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { AllocationClient, ClosedError } from "../src/index.js";
import { startNode, type TestNode } from "./support/processes.js";

function start(t: TestContext, node: TestNode, clientId: string): AllocationClient {
  const client = new AllocationClient({ nodes: [node.address], clientId });
  t.after(() => client.stop());
  return client;
}

async function setRate(node: TestNode, rate: number): Promise<void> {
  const response = await fetch(`http://${node.address}/v1/resources/resource/api`, {
    method: "PUT",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ rate }),
  });
  assert.equal(response.status, 200);
}

test("a client spends its share in order", async (t) => {
  const node = await startNode(t);
  await setRate(node, 100);
  const began = performance.now();
  const client = start(t, node, "worker");
  const api = client.resource("api");
  await api.acquire();
  const order: number[] = [];
  const calls = [0, 1, 2, 3, 4].map(async (number) => {
    await api.acquire(40);
    order.push(number);
  });
  assert.equal(api.tryAcquire(), false, "others wait");
  await Promise.all(calls);
  assert.deepEqual(order, [0, 1, 2, 3, 4]);
  assert.ok(performance.now() - began > 1000, "200 calls at 100 per second, and 100 saved up");
  assert.equal(api.rate, 100);
  await assert.rejects(api.acquire(101), /can save up 100 calls/);
  const waiting = assert.rejects(api.acquire(100), ClosedError);
  await client.stop();
  await waiting;
});

test("an id that is too long is refused", () => {
  assert.throws(
    () => new AllocationClient({ nodes: ["a:1"], clientId: "x".repeat(257) }),
    /257 bytes/,
  );
});
