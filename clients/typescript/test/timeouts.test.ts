/** The client's real timeouts, in simulated time and with nodes in this process. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { UnconfirmedSends } from "../src/session/unconfirmed_sends.js";
import { grant } from "./support/answers.js";
import { client, connection, keepSessionsOpen } from "./support/client.js";
import { simulateTime } from "./support/clock.js";
import { gate, places } from "./support/holds.js";
import { impatiently, useRealTimeouts } from "./support/patience.js";
import { startProxy, type Proxy } from "./support/proxy.js";
import { deadAddress } from "./support/raw_servers.js";
import { startScriptedNode } from "./support/scripted_node.js";

const ran = () => "ran";

/** Starts a node that grants every request, behind a proxy that can make it silent. */
async function startGranting(t: TestContext, options?: { leaseMs: bigint }): Promise<Proxy> {
  const address = await startScriptedNode(t, (request, respond) => {
    const { case: kind } = request.message;
    if (kind === "acquire" || kind === "tryAcquire") grant(respond, request, options);
  });
  return await startProxy(t, address);
}

function assertBetween(ms: number, least: number, most: number): void {
  assert.ok(ms >= least && ms <= most, `it took ${ms} ms`);
}

test("without a node, a try and a bounded wait end after a second more", async (t) => {
  const runTime = simulateTime(t);
  const address = await deadAddress();
  const [turnstile, one] = [client(t, address), connection(1, 60)];
  const message = new RegExp(`${address}: .*ECONNREFUSED`);
  const timed = turnstile.acquire(one, { timeoutSeconds: 0.3 });
  assert.equal(
    await runTime(assert.rejects(timed, { name: "DeadlineExceededError", message })),
    300,
  );
  const bounded = turnstile.acquire(one, { maxWaitSeconds: 0.2 });
  assert.equal(await runTime(assert.rejects(bounded, { name: "UnavailableError", message })), 1200);
  const tries = Promise.all([
    turnstile.tryThrottle(one, ran),
    turnstile.tryThrottle(one, ran, { onUnreachable: "open" }),
  ]);
  assert.deepEqual([await runTime(tries), await tries], [1000, [null, "ran"]]);
});

for (const isOpen of [false, true]) {
  const when = isOpen ? "in a session" : "before it has accepted a session";
  test(`a client leaves a node that is silent for a second ${when}`, async (t) => {
    const runTime = simulateTime(t);
    const [silent, other] = [await startGranting(t), await startGranting(t)];
    const turnstile = client(t, silent.address, other.address);
    if (isOpen) await turnstile.throttle(connection(1, 60), ran);
    silent.mute();
    assertBetween(await runTime(turnstile.throttle(connection(1, 60), ran)), 1000, 1500);
  });
}

test("a client leaves a node whose connection breaks without a timeout", async (t) => {
  const runTime = simulateTime(t);
  const [lost, other] = [await startGranting(t), await startGranting(t)];
  const turnstile = client(t, lost.address, other.address);
  await turnstile.throttle(connection(1, 60), ran);
  lost.cut();
  assertBetween(await runTime(turnstile.throttle(connection(1, 60), ran)), 0, 500);
});

test("close waits for a silent node for one second", async (t) => {
  // Its timer is not a global one, so the simulation cannot run it.
  const { mock } = t.mock.method(UnconfirmedSends.prototype, "settled");
  const node = await startGranting(t);
  const turnstile = client(t, node.address);
  keepSessionsOpen(t);
  const permit = await turnstile.acquire(connection(1, 60));
  node.mute();
  await permit.giveBack();
  const began = performance.now();
  await impatiently(() => Promise.all([turnstile.close(), turnstile.close()]));
  assert.ok(performance.now() - began > 500);
  assert.deepEqual(mock.calls[0]?.arguments, [1000]);
});

test("a holder learns of the loss before the lease ends, if its node is silent", async (t) => {
  const runTime = simulateTime(t);
  const node = await startGranting(t, { leaseMs: 2000n });
  const [started, never] = [gate(), gate()];
  const call = client(t, node.address).throttle(places(1, 2), async () => {
    started.open();
    await never.opened;
  });
  await started.opened;
  node.mute();
  const lost = { reason: "HOLD_LOST", message: /2 s was not renewed in time/ };
  assertBetween(await runTime(assert.rejects(call, lost)), 1800, 1810);
});

test("a busy process does not mistake its node for a silent one", async (t) => {
  useRealTimeouts(t);
  const turnstile = client(t, (await startGranting(t)).address);
  await turnstile.throttle(connection(1, 60), ran);
  const tried = turnstile.tryThrottle(connection(1, 60), ran);
  // It blocks the event loop, as a computation would.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1200);
  assert.equal(await tried, "ran");
});
