/** The labels of requests, as operators see them. */
import assert from "node:assert/strict";
import { test } from "node:test";

import { SupersededError, throttledFetch } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import { jobWith } from "./support/job.js";
import { labelsOf, startNode, until } from "./support/processes.js";

test("a waiter has the label of its call, its adaptor or its job", async (t) => {
  const [{ address }, one] = [await startNode(t), connection(1, 3600)];
  const turnstile = client(t, address);
  await turnstile.acquire(one);
  const longest = "ü".repeat(128);
  const fetch = () => Promise.resolve(new Response());
  // Programs pass their own objects as connections, so a property of that name means nothing.
  const own = { ...one, label: { color: "red" } };
  const replaced = turnstile.acquire(one, { label: "first", requestId: "retried" });
  const calls = [
    turnstile.acquire(one, { label: "second", requestId: "retried" }),
    turnstile.acquire(own),
    turnstile.throttle(one, () => 0, { label: longest }),
    throttledFetch(turnstile, one, { label: "crawler", fetch })(`http://${address}/`),
    ...[undefined, "call", ""].map((label) =>
      jobWith({ label: "job" }).run(() => turnstile.acquire(one, { label })),
    ),
  ];
  void Promise.allSettled(calls);
  await assert.rejects(replaced, SupersededError);
  await until("all wait", async () => (await labelsOf(address, one)).length === calls.length);
  assert.deepEqual(
    (await labelsOf(address, one)).sort(),
    ["second", "", longest, "crawler", "job", "call", ""].sort(),
  );
});

test("a label is checked, also by the fake", async () => {
  const [fake, one] = [new FakeTurnstile(), connection(9, 60)];
  const tooLong = /^RangeError: label is "xxx.* with 257 bytes of UTF-8: .* 256/;
  await assert.rejects(fake.acquire(one, { label: "x".repeat(257) }), tooLong);
  assert.throws(() => throttledFetch(fake, one, { label: "x".repeat(257) }), tooLong);
  await assert.rejects(fake.tryAcquire(one, { label: 7 as never }), /^TypeError: label is 7/);
});

test("the label of a job is cut between characters", async () => {
  const [fake, one] = [new FakeTurnstile(), connection(9, 60)];
  for (const label of ["ü".repeat(128), "ü".repeat(129), "a\ud800"])
    await jobWith({ label }).run(() => fake.tryAcquire(one));
  assert.deepEqual(
    fake.grants.map(({ label }) => label),
    ["ü".repeat(128), `${"ü".repeat(126)}…`, "a\ufffd"],
  );
});
