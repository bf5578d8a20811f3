import assert from "node:assert/strict";
import { test } from "node:test";

import { HoldLostError, NestedCallError } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import { freed, gate, isFull, places } from "./support/holds.js";
import { startNode } from "./support/processes.js";

test("generators make their first calls in their slots", async () => {
  const fake = new FakeTurnstile();
  const one = connection(3, 60);
  const calledAt: number[] = [];
  function* pages() {
    yield calledAt.push(fake.nowSeconds);
    yield -1;
  }
  async function* asyncPages() {
    yield* await Promise.resolve(pages());
  }
  const kinds = [pages, asyncPages, () => pages(), async () => await Promise.resolve(asyncPages())];
  const generators = [...kinds, ...kinds].map((kind) => fake.throttle(one, () => kind()));
  await fake.advance(120);
  const items = [];
  for (const generator of generators) for await (const item of await generator) items.push(item);
  assert.deepEqual(calledAt, [0, 0, 0, 60, 60, 60, 120, 120]);
  assert.deepEqual(items.filter((item) => item > 0).sort(), [1, 2, 3, 4, 5, 6, 7, 8]);
  assert.equal(items.length, 16);
});

test("a started generator takes values, errors and its end as any other does", async () => {
  const fake = new FakeTurnstile();
  const one = connection(100, 60);
  type Echo = Generator<string, string, string> | AsyncGenerator<string, string, string>;
  const converse = async (start: (make: () => Echo) => Echo | Promise<Echo>) => {
    const log: unknown[] = [];
    function* echo(): Generator<string, string, string> {
      try {
        return yield `got ${yield "ready"}`;
      } catch (error) {
        return `caught ${String(error)}`;
      } finally {
        log.push("cleaned up");
      }
    }
    async function* asyncEcho(): AsyncGenerator<string, string, string> {
      return yield* await Promise.resolve(echo());
    }
    for (const make of [echo, asyncEcho]) {
      for (const end of ["next", "throw", "return"] as const) {
        const generator = await start(make);
        log.push(await generator.next(), await generator.next("a"), await generator[end]("b"));
        log.push(await generator.next(), Object.keys(generator));
      }
    }
    return log;
  };
  assert.deepEqual(
    await converse((make) => fake.throttle(one, make)),
    await converse((make) => make()),
  );
});

test("the first next throws the error of the first step, and return drops the first item", async () => {
  const fake = new FakeTurnstile();
  const one = places(1);
  const log: string[] = [];
  function* pages(error?: Error) {
    try {
      if (error) throw error;
      yield 1;
    } finally {
      log.push("closed");
    }
  }
  async function* asyncPages(error?: Error) {
    yield* await Promise.resolve(pages(error));
  }
  for (const make of [pages, asyncPages]) {
    const failing = await fake.throttle(one, () => make(new RangeError("refused")));
    const unread = await fake.throttle(one, () => make());
    await assert.rejects(async () => await failing.next(), RangeError);
    await unread.return();
    assert.deepEqual(await unread.next(), { done: true, value: undefined });
  }
  assert.deepEqual([log.length, fake.inFlight], [4, 0]);
});

test("a generator that several calls return keeps its identity and its items", async () => {
  const fake = new FakeTurnstile();
  const shared = (function* () {
    yield* [1, 2, 3];
  })();
  for (let call = 0; call < 2; call++)
    assert.equal(await fake.tryThrottle(places(1), () => shared), shared);
  assert.deepEqual([...shared], [1, 2, 3]);
});

test("the hold of a generator ends with its first item, which the caller may cause", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  const one = places(1);
  const message = gate();
  const subscription = await turnstile.throttle(one, async function* () {
    yield await message.opened.then(() => "first");
    yield "second";
  });
  assert.ok(await isFull(turnstile, one));
  message.open();
  await freed(turnstile, one);
  assert.equal((await subscription.next()).value, "first");
});

test("the first step of a generator fails as a function does", async () => {
  const fake = new FakeTurnstile();
  const one = places(1, 30);
  const nested = await fake.throttle(one, async function* () {
    yield await fake.throttle(one, () => 0);
  });
  await assert.rejects(nested.next(), NestedCallError);
  const lost = await fake.throttle(one, async function* () {
    yield await gate().opened.then(() => 0);
  });
  fake.setReachable(false);
  await fake.advance(30);
  await assert.rejects(lost.next(), HoldLostError);
});
