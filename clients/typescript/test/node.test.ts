import assert from "node:assert/strict";
import { getEventListeners, once } from "node:events";
import { networkInterfaces } from "node:os";
import { test } from "node:test";

import {
  AlreadyGrantedError,
  ClosedError,
  DeadlineExceededError,
  InvalidRequestError,
  NotNowError,
  NotOpenError,
  RequestIdReusedError,
} from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import { freePorts, sessionsOf, startNode, until, waitersOf } from "./support/processes.js";

test("a single node", async (t) => {
  const node = await startNode(t);
  const turnstile = client(t, node.address);

  await t.test("throttle runs the function once and returns its result or error", async () => {
    const one = connection(10, 60);
    assert.equal(await turnstile.throttle(one, () => 42), 42);
    assert.equal(
      await turnstile.throttle(one, async () => await Promise.resolve("later")),
      "later",
    );
    assert.equal(await turnstile.throttle<unknown>(one, () => undefined), undefined);
    let runs = 0;
    const failing = () => {
      runs += 1;
      throw new Error("refused by the platform");
    };
    await assert.rejects(turnstile.throttle(one, failing), /^Error: refused by the platform$/);
    await assert.rejects(
      turnstile.throttle(one, () => Promise.reject(new Error("refused later"))),
      /^Error: refused later$/,
    );
    assert.equal(runs, 1);
  });

  await t.test(
    "wrap keeps arguments and results, and can derive the connection from them",
    async () => {
      const one = connection(1, 3600);
      const add = turnstile.wrap(
        (a: number, b: number) => ({ ...one, connection: `${one.connection}-${a}-${b}` }),
        (a, b) => a + b,
      );
      assert.deepEqual(await Promise.all([add(1, 2), add(3, 4)]), [3, 7]);
    },
  );

  await t.test("a wrapped method keeps its `this`", async () => {
    class Reader {
      readonly name = "the reader";
      readonly read = turnstile.wrap(
        connection(1, 3600),
        async function (this: Reader, page: number) {
          return await Promise.resolve(`${this.name} has page ${page}`);
        },
      );
    }
    assert.equal(await new Reader().read(7), "the reader has page 7");
  });

  await t.test("a permit can be given back, done or disposed", async () => {
    const one = connection(1, 3600);
    const permit = await turnstile.acquire(one);
    assert.ok(permit.startWithinSeconds > 0 && permit.startWithinSeconds <= 5);
    assert.match(permit.requestId, /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
    await permit.giveBack();
    await permit.giveBack();
    await assert.rejects(permit.reconcile({ tokens: 1 }), NotOpenError);
    const second = await turnstile.acquire(one, { timeoutSeconds: 60 });
    second.done(); // eslint-disable-line @typescript-eslint/no-unsafe-call
    second.done(); // eslint-disable-line @typescript-eslint/no-unsafe-call
    await assert.rejects(second.giveBack(), NotOpenError);
    const other = connection(1, 3600);
    {
      await using held = await turnstile.acquire(other);
      assert.equal(held.order.ownerGeneration.length, 16);
    }
    assert.equal(await turnstile.tryAcquire(other), null);
  });

  await t.test("a call can give its unused slot to the next request", async () => {
    const one = connection(1, 3600);
    const unused = turnstile.throttle(one, async (permit) => {
      await until("another request waits", async () => (await waitersOf(node.address, one)) === 1);
      await permit.giveBack();
    });
    assert.equal(await turnstile.throttle(one, () => "ran", { timeoutSeconds: 60 }), "ran");
    await unused;
  });

  await t.test("a permit can be given back after its session has ended", async () => {
    const one = connection(1, 3600);
    const [permit, passed] = await Promise.all([
      turnstile.acquire(one),
      turnstile.acquire(connection(1, 0.001)),
    ]);
    // The session ends soon because no request waits. The try opens a new one.
    await until("the session has ended", () =>
      sessionsOf(node.address).then((sessions) => sessions === 0),
    );
    assert.equal(await turnstile.tryAcquire(one), null);
    await permit.giveBack();
    assert.ok(await turnstile.acquire(one, { timeoutSeconds: 60 }));
    // The window of this slot has passed, so there is nothing to return.
    await passed.giveBack();
  });

  await t.test("errors have a code, a reason, a field and the time until a retry", async () => {
    const one = connection(1, 3600);
    await assert.rejects(
      turnstile.acquire(one, { cost: 2 }),
      (error) =>
        error instanceof InvalidRequestError &&
        error.reason === "COST_OVER_LIMIT" &&
        error.field === "cost",
    );
    const requestId = "order-1234/ü";
    const granted = await turnstile.acquire(one, { requestId });
    assert.equal(granted.requestId, requestId);
    granted.done(); // eslint-disable-line @typescript-eslint/no-unsafe-call
    await assert.rejects(turnstile.acquire(one, { requestId }), AlreadyGrantedError);
    // The id is also refused while its call is running.
    const held = { requestId: "held" };
    const two = connection(2, 60);
    const again = async () => await turnstile.throttle(two, () => "ran twice", held);
    await assert.rejects(turnstile.throttle(two, again, held), AlreadyGrantedError);
    await assert.rejects(
      turnstile.acquire(one, { maxWaitSeconds: 1 }),
      (error) => error instanceof NotNowError && (error.retryAfterSeconds ?? 0) > 3000,
    );
    await assert.rejects(
      turnstile.acquire(one, { timeoutSeconds: 0.05 }),
      (error) => error instanceof DeadlineExceededError && error.code === "DEADLINE_EXCEEDED",
    );
    const controller = new AbortController();
    const other = { requestId: "waiting", signal: controller.signal };
    const waiting = turnstile.acquire(one, other);
    await assert.rejects(
      turnstile.acquire(one, { requestId: other.requestId, niceness: 7 }),
      RequestIdReusedError,
    );
    controller.abort();
    await assert.rejects(waiting, { name: "AbortError" });
  });

  await t.test("without supersede, the waiting call keeps its id, also in a fake", async () => {
    for (const throttler of [turnstile, new FakeTurnstile()]) {
      const [one, options] = [connection(1, 3600), { requestId: "once", supersede: false }];
      const held = await throttler.acquire(one);
      const first = throttler.throttle(one, () => "first", options);
      const inUse = { name: "RequestIdReusedError", reason: "REQUEST_ID_IN_USE" };
      await assert.rejects(throttler.acquire(one, options), inUse);
      await held.giveBack();
      assert.equal(await first, "first");
    }
  });

  await t.test("999 of 1,000 requests on one stream are cancelled, and one is served", async () => {
    const one = connection(1, 3600);
    const held = await turnstile.acquire(one);
    const controller = new AbortController();
    const runs: number[] = [];
    const waits = Array.from({ length: 1000 }, (_, index) =>
      turnstile.throttle(
        one,
        () => runs.push(index),
        index === 500 ? {} : { signal: controller.signal },
      ),
    );
    const all = Promise.allSettled(waits);
    await until(
      "all requests wait at the node",
      async () => (await waitersOf(node.address, one)) === 1000,
    );
    await until("there is one session", async () => (await sessionsOf(node.address)) === 1);
    assert.equal(getEventListeners(controller.signal, "abort").length, 1);
    const reason = new Error("no longer wanted");
    controller.abort(reason);
    await until("one is left", async () => (await waitersOf(node.address, one)) === 1);
    await held.giveBack();
    const ended = await all;
    assert.deepEqual(runs, [500]);
    assert.equal(
      ended.filter((end) => end.status === "rejected" && end.reason === reason).length,
      999,
    );
    assert.equal(await waitersOf(node.address, one), 0);
    assert.equal(getEventListeners(controller.signal, "abort").length, 0);
  });

  await t.test("an aborted signal ends the wait, but not a running function", async () => {
    const one = connection(1, 3600);
    await assert.rejects(turnstile.acquire(one, { signal: AbortSignal.abort() }), {
      name: "AbortError",
    });
    const late = new AbortController();
    const result = await turnstile.throttle(
      one,
      () => {
        late.abort();
        return "ran to its end";
      },
      { signal: late.signal },
    );
    assert.equal(result, "ran to its end");
    assert.equal(await turnstile.tryAcquire(one), null);
  });

  await t.test("close ends waiting requests", async () => {
    const closing = client(t, node.address);
    const one = connection(1, 3600);
    await closing.throttle(one, () => 0);
    const waiting = closing.acquire(one);
    await until(
      "the request waits at the node",
      async () => (await waitersOf(node.address, one)) === 1,
    );
    await Promise.all([assert.rejects(waiting, ClosedError), closing.close()]);
    await assert.rejects(closing.acquire(one), ClosedError);
    await until(
      "the request has left the queue",
      async () => (await waitersOf(node.address, one)) === 0,
    );
  });
});

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === "::1");

test(
  "a client connects to an IPv6 address",
  { skip: !hasIpv6 && "there is no IPv6 on loopback" },
  async (t) => {
    const node = await startNode(t, `[::1]:${String(await freePorts(1))}`);
    assert.equal(await client(t, node.address).throttle(connection(1, 3600), () => "ran"), "ran");
  },
);

test("a client reports a node that is down, and waits for it", async (t) => {
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const turnstile = client(t, address);
  const one = connection(1, 3600);
  const isRefused = (error: Error) =>
    error.message.includes(`${address}: `) && error.message.includes("ECONNREFUSED");
  const warned = once(process, "warning") as Promise<[Error & { code?: string }]>;
  const waiting = turnstile.throttle(one, () => "at last");
  const [warning] = await warned;
  assert.equal(warning.code, "TURNSTILE_UNREACHABLE");
  assert.ok(isRefused(warning));
  await startNode(t, address);
  assert.equal(await waiting, "at last");
});
