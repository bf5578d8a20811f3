import assert from "node:assert/strict";
import { test } from "node:test";

import axios from "axios";
import OpenAI from "openai";

import {
  NestedCallError,
  NotNowError,
  throttledAdapter,
  throttledFetch,
  type AnyConnection,
  type Throttler,
} from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client } from "./support/client.js";
import { gate, places } from "./support/holds.js";
import { hourly, startPlatform } from "./support/http_platform.js";
import { TURNSTILE, run, startNode, until, waitersOf } from "./support/processes.js";

/** Without a verdict, a call fails by this timeout. The leases of `places` are far longer. */
const PATIENT = { timeoutSeconds: 60 };

function isNested(error: unknown): boolean {
  return error instanceof NestedCallError;
}

/** Runs outer calls that all have their places before they make their inner calls. */
async function together(
  throttler: Throttler,
  calls: (readonly [outer: AnyConnection, inner: AnyConnection])[],
): Promise<string[]> {
  const allStarted = gate();
  let started = 0;
  const outcomes = calls.map(async ([outer, inner]) => {
    const fn = async () => {
      if (++started === calls.length) allStarted.open();
      await allStarted.opened;
      return await throttler.throttle(inner, () => "ran", PATIENT);
    };
    return await throttler.throttle(outer, fn).catch((error: unknown) => (error as Error).name);
  });
  return (await Promise.all(outcomes)).sort();
}

function mailbox(name: string, of: AnyConnection): AnyConnection {
  return { ...of, scopes: [{ name, rateLimit: { maxConcurrent: 1, leaseSeconds: 3600 } }] };
}

/** The rules that a client and a fake share, by their names. */
function rulesOf(throttler: Throttler, url: string): Record<string, () => Promise<void>> {
  const inside = (one: AnyConnection, fn: () => unknown) => throttler.throttle(one, fn);
  const call = (one: AnyConnection) => throttler.throttle(one, () => "ran", PATIENT);
  return {
    "the error names the outer call, the limit and the remedy": async () => {
      const one = mailbox("ada", hourly());
      const options = { label: "nightly sync", requestId: "sync-7" };
      const syncMailbox = async () => await call(one);
      await assert.rejects(throttler.wrap(one, syncMailbox, options)(), {
        name: "NestedCallError",
        code: "FAILED_PRECONDITION",
        reason: "NESTED_CALL",
        scope: "ada",
        message: new RegExp(
          `connection "slack/${one.connection}", scope "ada", label "nightly sync", request id ` +
            `"sync-7", function syncMailbox.*1 concurrent call .*raise the limit`,
        ),
      });
      assert.equal(await call(one), "ran");
    },
    "one of the calls that block each other fails, and the others run": async () => {
      const three = places(3);
      const outcomes = await together(
        throttler,
        [1, 2, 3].map(() => [three, three]),
      );
      assert.deepEqual(outcomes, ["NestedCallError", "ran", "ran"]);
    },
    "so does one of two calls that wait for each other's scope": async () => {
      const one = hourly();
      const [ada, bob] = [mailbox("ada", one), mailbox("bob", one)];
      const outcomes = await together(throttler, [
        [ada, bob],
        [bob, ada],
      ]);
      assert.deepEqual(outcomes, ["NestedCallError", "ran"]);
    },
    "a call at the third level fails under a limit of two": async () => {
      const two = places(2);
      assert.equal(await inside(two, () => call(two)), "ran");
      await assert.rejects(
        inside(two, () => inside(two, () => call(two))),
        isNested,
      );
    },
    "the reserve counts only for urgent calls": async () => {
      const rateLimit = { maxConcurrent: 2, leaseSeconds: 3600, headroom: { reserve: 1 } };
      const urgent = { ...places(2), rateLimit } as AnyConnection;
      const patient = { ...urgent, niceness: 5 };
      assert.equal(await inside(patient, () => call(urgent)), "ran");
      await assert.rejects(
        inside(patient, () => call(patient)),
        /2 concurrent calls, less its reserve of 1/,
      );
    },
    "calls that are awaited together fail, and one that is not awaited runs": async () => {
      const one = places(1);
      let forgotten: Promise<string> | undefined;
      const outcomes = await throttler.throttle(one, async () => {
        forgotten = call(one);
        return await Promise.allSettled(Array.from({ length: 150 }, () => call(one)));
      });
      assert.ok(outcomes.every((it) => it.status === "rejected" && isNested(it.reason)));
      assert.equal(await forgotten, "ran");
    },
    "a call with a bound of its own, and a try, end as they do elsewhere": async () => {
      const one = places(1);
      await inside(one, async () => {
        assert.equal(await throttler.tryThrottle(one, () => 0), null);
        await assert.rejects(throttler.acquire(one, { maxWaitSeconds: 0 }), NotNowError);
      });
    },
    "the requests of adaptors and of an SDK fail too": async () => {
      const one = places(1);
      const byFetch = throttledFetch(throttler, one);
      const adapter = throttledAdapter(throttler, one, axios.getAdapter("http"));
      const sdk = new OpenAI({ apiKey: "a", baseURL: url, fetch: byFetch, maxRetries: 0 });
      const signal = AbortSignal.timeout(60_000);
      const requests = [
        () => byFetch(url, { signal }),
        () => axios.get(url, { adapter, signal, proxy: false }),
        () => throttledFetch(throttler, one, byFetch)(url, { signal }),
      ];
      for (const request of requests) await assert.rejects(inside(one, request), isNested);
      await assert.rejects(
        inside(one, async () => await sdk.models.retrieve("small", { signal })),
        (error: Error) => isNested(error.cause),
      );
    },
  };
}

test("nested calls at a node", { concurrency: true }, async (t) => {
  const { address } = await startNode(t);
  const turnstile = client(t, address);
  const rules = {
    ...rulesOf(turnstile, (await startPlatform(t)).url),
    "an operator's limit counts, also between two clients": async () => {
      const one = hourly();
      const name = `${one.platform}/${one.connection}`;
      const limit = ["--limit", "1:concurrent:lease=1h"];
      await run(TURNSTILE, ["limits", "set", name, ...limit, "--node", address]);
      const other = client(t, address);
      const outer = turnstile.throttle(one, () => other.acquire(one, PATIENT));
      await assert.rejects(outer, isNested);
      await until("the call has left", async () => (await waitersOf(address, one)) === 0);
    },
  };
  await Promise.all(Object.entries(rules).map(([name, rule]) => t.test(name, rule)));
});

test("nested calls at a fake", { concurrency: true }, async (t) => {
  const rules = rulesOf(new FakeTurnstile(), (await startPlatform(t)).url);
  await Promise.all(Object.entries(rules).map(([name, rule]) => t.test(name, rule)));
});

test("a nested call waits while any holder can still end", async () => {
  const fake = new FakeTurnstile();
  const two = places(2, 30);
  const other = await fake.acquire(two);
  const nested = fake.throttle(two, () => fake.throttle(two, () => "ran"));
  await fake.advance(3600);
  await other[Symbol.asyncDispose]();
  assert.equal(await nested, "ran");
});

test("a nested call waits for a holder that does not await its own inner call", async () => {
  const fake = new FakeTurnstile();
  const two = places(2, 30);
  const work = gate();
  const forgetful = fake.throttle(two, async () => {
    void fake.throttle(two, () => 0);
    await work.opened;
  });
  const nested = fake.throttle(two, () => fake.throttle(two, () => "ran"));
  await fake.advance(29);
  work.open();
  assert.deepEqual(await Promise.all([forgetful, nested]), [undefined, "ran"]);
});

test("a nested call that is awaited in a hidden way fails after one lease", async () => {
  const fake = new FakeTurnstile();
  const one = places(1, 30);
  const failedAt = fake.throttle(one, async () => {
    return await new Promise((resolve) => {
      fake.acquire(one).catch((error: unknown) => {
        resolve(isNested(error) && fake.nowSeconds);
      });
    });
  });
  await fake.advance(100);
  assert.equal(await Promise.race([failedAt, Promise.resolve("waits")]), 30);
});

test("a call is not nested in another connection, cluster or ended hold", async () => {
  const [fake, elsewhere] = [new FakeTurnstile(), new FakeTurnstile()];
  const [one, other] = [places(1, 30), places(1, 30)];
  const taken = [await fake.acquire(other), await elsewhere.acquire(one)];
  const outer = fake.throttle(one, async (permit) => {
    const all = await Promise.all([
      fake.throttle(other, () => "connection"),
      elsewhere.throttle(one, () => "cluster"),
    ]);
    await permit.hold?.end();
    return [...all, await fake.throttle(one, () => "ended")];
  });
  await Promise.all([fake.advance(100), elsewhere.advance(100)]);
  for (const permit of taken) await permit[Symbol.asyncDispose]();
  assert.deepEqual(await outer, ["connection", "cluster", "ended"]);
});
