/** Holds against real nodes. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { HoldLostError, NotNowError, NotOpenError, type Permit } from "../src/index.js";
import { NodeChannel } from "../src/session/node_channel.js";
import { client, connection } from "./support/client.js";
import { freed, holdOf, isFull, lossOf, places } from "./support/holds.js";
import { PATIENTLY } from "./support/patience.js";
import { IS_LONG, run, startNode, until } from "./support/processes.js";
import "./support/mockable_clock.js";

const INDEX = new URL("../src/index.js", import.meta.url).href;

/** Records the permits of each renewal. */
function watchRenewals(t: TestContext): () => Uint8Array[][] {
  const { mock } = t.mock.method(NodeChannel.prototype, "renew");
  return () => mock.calls.map((call) => call.arguments[0]);
}

test("holds", async (t) => {
  const node = await startNode(t);
  const [turnstile, other] = [client(t, node.address), client(t, node.address)];

  await t.test("a call without a hold gets no signal", async () => {
    const args = await turnstile.throttle(connection(1, 60), (...args) => args);
    assert.deepEqual([args.length, args[0].hold], [1, undefined]);
  });

  const ends: Record<string, (permit: Permit) => unknown> = {
    dispose: (permit) => permit[Symbol.asyncDispose](),
    "the end of the hold": (permit) => holdOf(permit).end(),
    giveBack: (permit) => permit.giveBack(),
    reconcile: (permit) => permit.reconcile({ tokens: 1 }),
  };
  for (const [name, end] of Object.entries(ends)) {
    await t.test(`${name} frees the place of a scope`, async () => {
      const { rateLimit, ...key } = connection(100, 60);
      const one = {
        ...key,
        rateLimit: { ...rateLimit, dimension: "tokens" as const },
        scopes: [{ name: "mailbox", rateLimit: { maxConcurrent: 1, leaseSeconds: 3600 } }],
      };
      const permit = await turnstile.acquire(one, { tokens: 1 });
      assert.ok(await isFull(other, one));
      await end(permit);
      await freed(other, one);
      assert.equal(holdOf(permit).signal.aborted, false);
    });
  }

  await t.test(
    "a slow call keeps its place for longer than its lease, also after close",
    async (t) => {
      const [one, own] = [places(1, 10), client(t, node.address)];
      const permit = await own.acquire(one);
      await own.close();
      await assert.rejects(other.acquire(one, { maxWaitSeconds: 11 }), NotNowError);
      assert.equal(holdOf(permit).isLost, false);
      await holdOf(permit).end();
      assert.equal(await isFull(other, one), false);
    },
  );

  await t.test("a hold is handed on, taken over and ended", async () => {
    const one = places(1);
    const permit = await turnstile.acquire(one);
    const text = (permit.handOn as () => string)();
    assert.match(text, /^[\w-]+$/);
    await permit[Symbol.asyncDispose]();
    await assert.rejects(permit.giveBack(), NotOpenError);
    await assert.rejects(permit.reconcile({ tokens: 1 }), NotOpenError);
    const hold = await other.takeOver(text);
    assert.ok(await isFull(turnstile, one));
    await hold.end();
    assert.equal(await isFull(turnstile, one), false);
    assert.throws(() => hold.handOn(), NotOpenError);
    await assert.rejects(other.takeOver(text), { name: "NotOpenError", reason: "NOT_HELD" });
  });

  await t.test("a text that is not a permit is refused", async () => {
    await assert.rejects(other.takeOver(undefined as never), /^TypeError: permit is undefined/);
    await assert.rejects(other.takeOver("not a permit"), /^RangeError: permit is malformed/);
    await assert.rejects(other.takeOver("AAAA"), /NotOpenError|InvalidRequestError/);
  });

  await t.test("throttle rejects when a node no longer knows the hold", async () => {
    const one = places(1, 12);
    let seen: AbortSignal | undefined;
    const call = turnstile.throttle(one, async (permit, signal) => {
      seen = signal;
      const { token } = holdOf(permit) as unknown as { token: Uint8Array };
      await (await other.takeOver(Buffer.from(token).toString("base64url"))).end();
      await lossOf(holdOf(permit));
    });
    await assert.rejects(call, { name: "HoldLostError", message: /ended at the nodes/ });
    assert.ok(seen?.reason instanceof HoldLostError);
  });

  await t.test("thousands of holds have one timer, and few messages renew them", async (t) => {
    const count = IS_LONG ? 10_000 : 2000;
    const [own, one] = [client(t, node.address), places(count, 30)];
    const permits: Permit[] = [];
    while (permits.length < count)
      permits.push(...(await Promise.all(Array.from({ length: 500 }, () => own.acquire(one)))));
    const renewals = watchRenewals(t);
    const timers = t.mock.method(globalThis, "setTimeout");
    await until("all are renewed", () => new Set(renewals().flat()).size === count);
    const bytes = renewals().map((all) => all.reduce((sum, { length }) => sum + length + 3, 0));
    assert.ok(Math.max(...bytes) <= 60_000);
    assert.ok(bytes.length < 100, `${bytes.length} messages`);
    assert.ok(timers.mock.callCount() < 300);
    t.mock.reset();
    assert.ok(permits.every((permit) => !holdOf(permit).isLost));
    await Promise.all(permits.map((permit) => holdOf(permit).end()));
    await Promise.all(Array.from({ length: 100 }, () => freed(other, one)));
  });

  for (const last of ["", "await close(); process.exit();"]) {
    await t.test(`a script frees its place before it exits: ${last || "by itself"}`, async () => {
      const one = places(1);
      const script = `import { close, throttle } from "${INDEX}";
        await throttle(${JSON.stringify(one)}, () => 0); ${last}`;
      const options = { env: { TURNSTILE_NODES: node.address }, timeout: 120_000 };
      await run(process.execPath, [...PATIENTLY, "--input-type=module", "-e", script], options);
      await freed(other, one);
    });
  }
});

test("a script whose node has died exits long before its lease ends", async (t) => {
  const node = await startNode(t);
  const script = `import { acquire } from "${INDEX}";
    const one = ${JSON.stringify(places(2))};
    const [ended] = await Promise.all([acquire(one), acquire(one)]);
    process.kill(${String(node.child.pid)}, "SIGKILL");
    await ended.hold.end();
    console.log("over");`;
  const options = { env: { TURNSTILE_NODES: node.address }, timeout: 120_000 };
  const { stdout } = await run(process.execPath, ["--input-type=module", "-e", script], options);
  assert.equal(stdout, "over\n");
});
