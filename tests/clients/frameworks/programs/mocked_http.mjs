// A mock refuses the program's request, and forbids all others: `node mocked_http.mjs msw|nock`.
import assert from "node:assert/strict";

import { close, defaultTurnstile, throttle, throttledFetch } from "@turnstile/client";

const api = {
  platform: "crm",
  connection: "acme",
  rateLimit: { requestCount: 9, windowSeconds: 1 },
};
const fetch = throttledFetch(defaultTurnstile(), api);
// A request that passes the mock gets 404 from the test's node.
const origin = `http://${process.env.TURNSTILE_NODES}`;
const headers = { "retry-after": "600" };

if (process.argv[2] === "msw") {
  const [{ http }, { setupServer }] = [await import("msw"), await import("msw/node")];
  const refuse = http.get(`${origin}/items`, () => new Response("", { status: 429, headers }));
  setupServer(refuse).listen({ onUnhandledFrame: "error" });
} else {
  const { default: nock } = await import("nock");
  nock.disableNetConnect();
  nock(origin).get("/items").reply(429, "", headers);
}

assert.equal((await fetch(`${origin}/items`)).status, 429);
await assert.rejects(
  throttle(api, () => 1, { maxWaitSeconds: 60 }),
  /paused/,
);
await close();
