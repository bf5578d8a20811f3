/** Holds against real nodes. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";

import { RenewalOutcome } from "../src/gen/turnstile/v1/throttle_pb.js";
import { HoldLostError, NotNowError, NotOpenError, type Permit } from "../src/index.js";
import { NodeChannel } from "../src/session/node_channel.js";
import { client, connection } from "./support/client.js";
import { freed, holdOf, isFull, lossOf, places } from "./support/holds.js";
import { PATIENTLY } from "./support/patience.js";
import {
  IS_LONG,
  kill,
  ownerOf,
  run,
  startCluster,
  startNode,
  until,
} from "./support/processes.js";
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

  await t.test("no more calls run than there are places, and all places are used", async () => {
    const one = places(3);
    let [running, most] = [0, 0];
    const call = async () => {
      most = Math.max(most, ++running);
      await until("all places were used", () => most >= 3);
      await nextTurn();
      running -= 1;
    };
    const clients = Array.from({ length: 60 }, (_, index) => (index % 2 ? turnstile : other));
    await Promise.all(clients.map((each) => each.throttle(one, call, { cost: 7 })));
    assert.equal(most, 3);
  });

  await t.test("a call without a hold gets no signal", async () => {
    const args = await turnstile.throttle(connection(1, 60), (...args) => args);
    assert.deepEqual([args.length, args[0].hold], [1, undefined]);
  });

  await t.test("a call that throws or is aborted frees its place", async () => {
    const one = places(1);
    const failing = () => Promise.reject(new Error("refused"));
    await assert.rejects(turnstile.throttle(one, failing), /refused/);
    await freed(other, one);
    const controller = new AbortController();
    const aborted = turnstile.acquire(one, { signal: controller.signal });
    controller.abort();
    await assert.rejects(aborted, { name: "AbortError" });
    await freed(other, one);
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

  await t.test("a hold that is handed on and not taken over ends with its lease", async () => {
    const one = places(1, 1);
    await turnstile.throttle(one, (permit) => holdOf(permit).handOn());
    await freed(other, one);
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

test("a hold survives the death of its owner, and ends at another node", async (t) => {
  const nodes = await startCluster(t);
  const one = places(1, 30);
  const owner = await ownerOf(nodes, one.platform, one.connection);
  const rest = nodes.filter((node) => node !== owner).map(({ address }) => address);
  const [turnstile, other] = [client(t, owner.address, ...rest), client(t, ...rest)];
  const hold = holdOf(await turnstile.acquire(one));
  await kill(owner.child, "SIGKILL");
  const { mock } = t.mock.method(NodeChannel.prototype, "renew");
  let hasRun = false;
  const next = other.throttle(one, () => (hasRun = true));
  await until("another node has renewed the hold", async () => {
    const [renewal] = (await mock.calls.at(-1)?.result?.catch(() => undefined)) ?? [];
    return renewal?.outcome === RenewalOutcome.RENEWED;
  });
  assert.deepEqual([hold.isLost, hasRun], [false, false]);
  await hold.end();
  await next;
});
