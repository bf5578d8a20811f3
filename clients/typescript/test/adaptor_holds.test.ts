/** The adaptors keep a hold until the body of the response has ended. */
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import type { Readable } from "node:stream";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import axios from "axios";

import { HoldLostError, throttledAdapter, throttledFetch } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client } from "./support/client.js";
import { freed, gate, isFull, places } from "./support/holds.js";
import { LIBRARIES, redirect, startPlatform } from "./support/http_platform.js";
import { freePorts, startNode, until } from "./support/processes.js";

/** An answer whose body goes on when the test opens its gate. */
function slow(first = "first", status = 200) {
  const { opened, open } = gate();
  async function* body() {
    yield first;
    await opened;
    yield "last";
  }
  return { status, headers: { "content-type": "text/event-stream" }, body: body(), open };
}

const ended = (fake: FakeTurnstile) => until("the hold has ended", () => fake.inFlight === 0);

for (const [name, library] of LIBRARIES) {
  test(`${name} holds until the last byte, and through a redirect`, async (t) => {
    const turnstile = client(t, (await startNode(t)).address);
    const [one, answer] = [places(1), slow()];
    const platform = await startPlatform(t, redirect(307, "/"), answer);
    const call = library(turnstile, one)(platform.url);
    await until("the platform has answered", () => platform.seen.length === 2);
    await assert.rejects(turnstile.acquire(one, { maxWaitSeconds: 0.3 }), { reason: "NOT_NOW" });
    answer.open();
    assert.equal(String((await call).body), "firstlast");
    await freed(turnstile, one);
  });

  test(`${name} frees the place after a failure, and pauses before that`, async (t) => {
    const [fake, one] = [new FakeTurnstile(), places(1)];
    const [port = 0] = await freePorts(1);
    await assert.rejects(library(fake, one)(`http://127.0.0.1:${port}`));
    await ended(fake);
    const platform = await startPlatform(t, { status: 429, headers: { "retry-after": "60" } });
    const [refused, next] = [1, 2].map(() => library(fake, one)(platform.url));
    assert.equal((await refused)?.status, 429);
    await ended(fake);
    assert.equal(fake.grants.length, 2);
    await fake.advance(60);
    await next;
  });

  for (const redirects of [0, 1]) {
    test(`${name} stops a request whose hold is lost, after ${redirects} redirects`, async (t) => {
      const fake = new FakeTurnstile();
      const answers = [redirect(307, "/"), slow()].slice(1 - redirects);
      const platform = await startPlatform(t, ...answers);
      let closed = 0;
      platform.server.on("request", (_request, response) => response.on("close", () => closed++));
      const lost = assert.rejects(library(fake, places(1, 10))(platform.url), HoldLostError);
      await until("the platform has answered", () => platform.seen.length > redirects);
      fake.setReachable(false);
      await fake.advance(9);
      await lost;
      await until("the request has stopped", () => closed > redirects);
      await ended(fake);
    });
  }
}

test("a short body that is never read frees its place", async (t) => {
  const [fake, one] = [new FakeTurnstile(), places(1)];
  const platform = await startPlatform(t, { status: 999 }, { status: 204 });
  const { signal } = new AbortController();
  const response = await throttledFetch(fake, one)(platform.url, { signal });
  await throttledFetch(fake, one)(platform.url, { signal });
  await ended(fake);
  assert.deepEqual([response.status, await response.text()], [999, "{}"]);
  assert.equal(getEventListeners(signal, "abort").length, 0);
});

test("a long body frees its place when it is cancelled, aborted or dropped", async (t) => {
  const [fake, one] = [new FakeTurnstile(), places(1)];
  const long = "x".repeat(4 << 20);
  const platform = await startPlatform(t, slow(long), slow(long), slow(long), slow(long));
  const fetch = throttledFetch(fake, one);

  const cancelled = await fetch(platform.url);
  assert.ok(await isFull(fake, one));
  await cancelled.body?.cancel();
  await ended(fake);

  const controller = new AbortController();
  const aborted = await fetch(platform.url, { signal: controller.signal });
  controller.abort();
  await ended(fake);
  await assert.rejects(aborted.text(), { name: "AbortError" });

  const adapter = throttledAdapter(fake, one, axios.getAdapter("http"));
  const options = { adapter, responseType: "stream", proxy: false } as const;
  (await axios.get<Readable>(platform.url, options)).data.destroy();
  await ended(fake);

  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  await fetch(platform.url).then(() => undefined);
  await until("the response is collected", () => {
    collect();
    return fake.inFlight === 0;
  });
});

test("the refund of a failed call does not end its hold before its body", async (t) => {
  const [fake, answer] = [new FakeTurnstile(), slow("first", 400)];
  const rateLimits = [
    { maxConcurrent: 1 },
    { requestCount: 1000, windowSeconds: 60, dimension: "tokens" as const },
  ];
  const one = { platform: "openai", connection: "acme", rateLimits };
  const platform = await startPlatform(t, answer);
  const init = { method: "POST", body: JSON.stringify({ messages: [], max_tokens: 900 }) };
  const fetch = throttledFetch(fake, one, { tokens: "usage" });
  const response = await fetch(`${platform.url}/v1/messages`, init);
  assert.equal(fake.inFlight, 1);
  answer.open();
  await response.text();
  assert.notEqual(await fake.tryAcquire(one, { tokens: 500 }), null);
});
