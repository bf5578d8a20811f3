/** An adaptor sends with the current global `fetch`, and can itself become the global one. */
import assert from "node:assert/strict";
import { test } from "node:test";

import { throttledFetch } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";

type Fetch = typeof fetch;

const api = {
  platform: "crm",
  connection: "acme",
  rateLimit: { requestCount: 4, windowSeconds: 1 },
};
const wrapped =
  (inner: Fetch): Fetch =>
  async (input, init) =>
    await inner(await Promise.resolve(input), init);

const GLOBALS: Record<string, (adaptor: Fetch) => Fetch> = {
  "the adaptor": (adaptor) => adaptor,
  "a wrapper of the adaptor": wrapped,
  "a wrapper of two adaptors": (adaptor) => {
    globalThis.fetch = adaptor;
    return wrapped(throttledFetch(new FakeTurnstile(), api, { maxWaitSeconds: 0 }));
  },
};

for (const [name, globalOf] of Object.entries(GLOBALS)) {
  test(`each request takes one slot if the global is ${name}`, async (t) => {
    const { mock } = t.mock.method(globalThis, "fetch", () => Promise.resolve(new Response()));
    const fake = new FakeTurnstile();
    globalThis.fetch = globalOf(throttledFetch(fake, api, { maxWaitSeconds: 0 }));
    const send = () => fetch("http://127.0.0.1:1/");
    for (let round = 0; round < 2; round++) await Promise.all([send(), send()]);
    assert.equal(mock.callCount(), 4);
    await assert.rejects(send, { name: "NotNowError" });
  });
}
