import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { describe, test, type TestContext } from "node:test";

import axios from "axios";

import { startLocalNode } from "../src/dev/index.js";
import {
  AllocationClient,
  Turnstile,
  throttledAdapter,
  throttledFetch,
  type Hold,
} from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import { collectUntil } from "./support/garbage.js";
import { holdOf, places } from "./support/holds.js";
import { hourly, startPlatform } from "./support/http_platform.js";
import { TURNSTILE, kill, run, startNode, until } from "./support/processes.js";

const customer = new AsyncLocalStorage<string>();
const CUSTOMERS = ["a", "b", "c", "d", "e", "f"];
const current = () => customer.getStore();

async function forEachCustomer<T>(fn: () => Promise<T>): Promise<T[]> {
  return await Promise.all(CUSTOMERS.map((name) => customer.run(name, fn)));
}

/** Resolves with the customer in whose context the listeners of a hold run. */
function customerAtLoss({ signal }: Hold): Promise<string | undefined> {
  return new Promise((resolve) => {
    signal.addEventListener("abort", () => {
      resolve(current());
    });
  });
}

describe("the context of its caller reaches", { concurrency: true }, () => {
  test("the functions of throttle, wrap and tryThrottle", async (t) => {
    const turnstile = client(t, (await startNode(t)).address);
    const one = connection(2, 0.1);
    assert.deepEqual(await forEachCustomer(() => turnstile.throttle(one, current)), CUSTOMERS);
    assert.deepEqual(await forEachCustomer(turnstile.wrap(places(1), current)), CUSTOMERS);
    const tried = await forEachCustomer(() => turnstile.tryThrottle(hourly(), current));
    assert.deepEqual(tried, CUSTOMERS);
  });

  test("the functions that adaptors call, also after a redirect", async (t) => {
    const turnstile = client(t, (await startNode(t)).address);
    const { url, answers } = await startPlatform(t);
    const one = places(1);
    const seen: (string | undefined)[] = [];
    const noting =
      <A extends unknown[], R>(fn: (...args: A) => R) =>
      (...args: A) => {
        seen.push(current());
        return fn(...args);
      };
    const connectionOf = noting(() => one);
    const byFetch = throttledFetch(turnstile, connectionOf, noting(fetch));
    const adapter = throttledAdapter(turnstile, connectionOf, noting(axios.getAdapter("http")));
    const beforeRedirect = noting(() => undefined);
    const byAxios = (to: string) => axios.get(to, { adapter, beforeRedirect, proxy: false });
    for (const get of [byFetch, byAxios]) {
      answers.push(...CUSTOMERS.map(() => ({ status: 302, headers: { location: "/moved" } })));
      await forEachCustomer<unknown>(() => get(url));
      assert.deepEqual(
        seen.splice(0).sort(),
        CUSTOMERS.flatMap((name) => [name, name, name, name]),
      );
    }
  });

  test("the listeners of a lost hold", async (t) => {
    const node = await startNode(t);
    const turnstile = client(t, node.address);
    const one = places(6, 3);
    const losses: Promise<string | undefined>[] = [];
    for (const name of CUSTOMERS) {
      const hold = holdOf(await turnstile.acquire(one));
      losses.push(customer.run(name, customerAtLoss, hold));
    }
    await kill(node.child, "SIGKILL");
    let seen: unknown;
    void Promise.all(losses).then((all) => (seen = all));
    await until("the holds are lost", () => seen !== undefined);
    assert.deepEqual(seen, CUSTOMERS);
  });

  test("the functions and listeners of a fake", async () => {
    const fake = new FakeTurnstile();
    const one = connection(2, 60);
    const seen = forEachCustomer(() => fake.throttle(one, current));
    const holds = await forEachCustomer(async () => {
      return { loss: customerAtLoss(holdOf(await fake.acquire(places(1, 30)))) };
    });
    await customer.run("the test", () => fake.advance(120));
    assert.deepEqual(await seen, CUSTOMERS);
    fake.setReachable(false);
    await customer.run("the test", () => fake.advance(30));
    assert.deepEqual(await Promise.all(holds.map(({ loss }) => loss)), CUSTOMERS);
  });

  test("the logger that reports its long wait", async (t) => {
    const seen: unknown[] = [];
    const warn = (message: string) => message.includes("has waited") && seen.push(current());
    const nodes = [(await startNode(t)).address];
    const turnstile = new Turnstile({ nodes, logger: { warn, info: warn } });
    t.after(() => turnstile.close());
    const one = hourly(1);
    await customer.run("first", () => turnstile.acquire(one));
    customer.run("waiting", () => turnstile.acquire(one)).catch(() => undefined);
    await until("the wait is reported", () => seen.length > 0);
    assert.deepEqual(seen, ["waiting"]);
  });
});

describe("no context is kept alive by", () => {
  const request = new AsyncLocalStorage<object>();

  /** Runs `fn` in a context, and waits until nothing refers to that any more. */
  async function checkCollected(fn: () => Promise<unknown>): Promise<void> {
    const context = await new Promise<WeakRef<object>>((resolve, reject) => {
      const store = {};
      const weak = new WeakRef(store);
      request.run(store, fn).then(resolve.bind(undefined, weak), reject);
    });
    await collectUntil("the context is collected", () => context.deref() === undefined);
  }

  /** Calls to make after the test. A hook that is added within a context would keep that. */
  function cleanUps(t: TestContext): (() => Promise<void>)[] {
    const all: (() => Promise<void>)[] = [];
    t.after(() => Promise.all(all.map((cleanUp) => cleanUp())));
    return all;
  }

  test("the session that its call has opened", async (t) => {
    const turnstile = client(t, (await startNode(t)).address);
    const full = hourly(1);
    // The wait of another caller keeps the session open.
    const keepWaiting = AsyncLocalStorage.bind(() => {
      turnstile.acquire(full).catch(() => undefined);
    });
    await checkCollected(() => turnstile.throttle(full, keepWaiting));
  });

  test("the sockets and timers of holds, returns and pauses", async (t) => {
    const turnstile = client(t, (await startNode(t)).address);
    await checkCollected(async () => {
      await turnstile.throttle(places(1), () => 0);
      const text = holdOf(await turnstile.acquire(places(1))).handOn();
      await (await turnstile.takeOver(text)).end();
      const permit = await turnstile.acquire(hourly(10, "tokens"), { tokens: 5 });
      await permit.reconcile({ tokens: 1 });
      await turnstile.penalize(hourly(), 1);
    });
  });

  test("the heartbeats of an allocation", async (t) => {
    const started = cleanUps(t);
    const nodes = [(await startNode(t)).address];
    await checkCollected(async () => {
      const allocations = new AllocationClient({ nodes, clientId: "context" });
      started.push(() => allocations.stop());
      allocations.resource("slack/acme");
      await Promise.resolve();
    });
  });

  test("a node that it has started", async (t) => {
    const started = cleanUps(t);
    await checkCollected(async () => {
      const node = await startLocalNode({ binary: TURNSTILE, timeoutSeconds: 60 });
      started.push(() => node.close());
      const embedded = await Turnstile.embedded({ memory: true, log: "error" });
      started.push(() => embedded.close());
    });
  });

  test("the package, if a caller loads it on demand", async () => {
    const program = `import { AsyncLocalStorage } from "node:async_hooks";
      const storage = new AsyncLocalStorage();
      const url = ${JSON.stringify(new URL("../src/base/context.js", import.meta.url))};
      storage.enterWith("the first caller");
      const { detached } = await import(url);
      console.log(detached(() => storage.getStore()));`;
    const { stdout } = await run(process.execPath, ["--input-type=module", "-e", program]);
    assert.equal(stdout, "undefined\n");
  });
});
