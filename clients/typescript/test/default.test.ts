/** Which node the plain functions use. */
import assert from "node:assert/strict";
import { beforeEach, test, type TestContext } from "node:test";

import * as plain from "../src/index.js";
import { ClosedError, Turnstile } from "../src/index.js";
import { SharedTurnstile } from "../src/calls/shared_turnstile.js";
import { installFake } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import { TURNSTILE, freeAddresses, setVariables, startNode } from "./support/processes.js";

const called = () => "called";

beforeEach(async () => {
  await plain.close();
  delete process.env["TURNSTILE_NODES"];
});

async function embedded(t: TestContext): Promise<Turnstile> {
  setVariables(t, { TURNSTILE_BIN: TURNSTILE });
  const turnstile = await Turnstile.embedded({ memory: true, log: "error" });
  t.after(() => turnstile.close());
  return turnstile;
}

test("a shared client that was made before uses the embedded node", async (t) => {
  const early = plain.defaultTurnstile();
  const node = await embedded(t);
  const hourly = () => connection(1, 3600);
  const all = [hourly(), hourly(), hourly(), hourly()] as const;
  assert.equal(await plain.throttle(all[0], called, { timeoutSeconds: 60 }), "called");
  assert.equal(await plain.wrap(all[1], called)(), "called");
  assert.equal(await early.tryThrottle(all[2], called), "called");
  await early.penalize(all[3], 60);
  for (const one of all) assert.equal(await node.tryAcquire(one), null);

  // Neither a second node nor the end of the shared client replaces the first node.
  await embedded(t);
  await plain.close();
  const options = { maxWaitSeconds: 1 };
  await assert.rejects(plain.acquire(all[0], options), plain.NotNowError);

  const waiting = assert.rejects(plain.throttle(all[0], called), ClosedError);
  await node.close();
  await waiting;
});

test("the plain functions use the options of the embedded node's client", async (t) => {
  setVariables(t, { TURNSTILE_BIN: TURNSTILE });
  await using node = await Turnstile.embedded({ memory: true, log: "error" }, { maxWaiting: 2 });
  const one = connection(1, 3600);
  const permit = await node.acquire(one);
  const own = node.throttle(one, called);
  const shared = assert.rejects(plain.throttle(one, called), ClosedError);
  await assert.rejects(plain.throttle(one, called), plain.BoundReachedError);

  // The end of the shared client ends only its own calls.
  await plain.close();
  await shared;
  await permit.giveBack();
  assert.equal(await own, "called");
});

test("a call that waits for the default address moves to the embedded node", async (t) => {
  const nodes = await freeAddresses(1);
  await using shared = new SharedTurnstile({
    nodes,
    prefersEmbedded: true,
    installed: () => undefined,
  });
  const one = connection(1, 3600);
  const waiting = shared.throttle(one, called, { timeoutSeconds: 60 });
  const node = await embedded(t);
  assert.equal(await waiting, "called");
  assert.equal(await node.tryAcquire(one), null);
});

test("nodes in the environment go before the embedded node", async (t) => {
  const { address } = await startNode(t);
  setVariables(t, { TURNSTILE_NODES: address });
  const node = await embedded(t);
  const one = connection(1, 3600);
  await plain.throttle(one, called);
  assert.equal(await client(t, address).tryThrottle(one, called), null);
  assert.equal(await node.tryThrottle(one, called), "called");
});

test("an installed fake goes before all nodes until it is restored", async (t) => {
  const node = await embedded(t);
  const one = connection(1, 60);
  const wrapped = plain.wrap(one, called);
  {
    using installed = installFake();
    const calls = Promise.all([wrapped(), plain.defaultTurnstile().throttle(one, called)]);
    await installed.fake.advance(60);
    await calls;
    assert.deepEqual(
      installed.fake.grants.map((grant) => grant.atSeconds),
      [0, 60],
    );
  }
  assert.equal(await plain.tryThrottle(one, called), "called");
  assert.equal(await node.tryAcquire(one), null);
});
