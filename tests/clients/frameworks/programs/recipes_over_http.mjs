// Tries a recipe of docs/sdks.md whose SDK has its own HTTP stack:
// `node recipes_over_http.mjs NAME`.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { mock } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";

import { defaultTurnstile } from "@turnstile/client";
import { installFake } from "@turnstile/client/testing";

// More than any of the SDKs sends together by default.
const BACKLOG = 120;

const name = process.argv[2];
const { clientFor } = await import(`./${name}.mjs`);
const { fake } = installFake();
const limited = (connection, ...more) => ({
  platform: "api",
  connection,
  rateLimits: [{ requestCount: 1000, windowSeconds: 1 }, ...more],
});

/** The platform gives these answers in order, and then succeeds. */
const answers = [];
const seen = [];
const server = createServer(async (request, response) => {
  seen.push({ headers: request.headers, body: await text(request) });
  const { status = 200, headers = {}, body = { ok: true } } = answers.shift() ?? {};
  response.writeHead(status, { "content-type": "application/json", ...headers });
  response.end(JSON.stringify(body));
}).listen(0, "127.0.0.1");
await once(server, "listening");
const rootUrl = `http://127.0.0.1:${server.address().port}/`;

function call(sdk) {
  if (name === "google") return sdk.files.list({}, { rootUrl });
  sdk.axios.defaults.baseURL = sdk.slackApiUrl = rootUrl;
  return sdk.users.info({ user: "U1" });
}

async function until(isDone) {
  while (!isDone()) await nextTurn();
}

async function checkRetry() {
  answers.push({ status: 429, headers: { "retry-after": "1" }, body: { error: "rate limit" } });
  const clock = setInterval(() => fake.advance(1), 50);
  await call(clientFor(limited("refused"), "token"));
  clearInterval(clock);
  assert.deepEqual([fake.grants.length, seen.length], [2, 2]);
}

async function checkBacklog() {
  await defaultTurnstile().penalize(limited("busy"), 3600);
  const busy = clientFor(limited("busy"), "token");
  const backlog = Array.from({ length: BACKLOG }, () => call(busy));
  await until(() => fake.waiting.length === BACKLOG);
  await call(clientFor(limited("idle"), "token"));
  await fake.advance(3600);
  await Promise.all(backlog);
}

async function checkStreams() {
  // Under a limit on concurrent calls, the adaptor reads the body too.
  for (const more of [[], [{ maxConcurrent: 1 }]]) {
    const { files } = clientFor(limited(`streams-${more.length}`, ...more), "token");
    const options = { rootUrl, responseType: "stream" };
    const { data } = await files.get({ fileId: "a", alt: "media" }, options);
    assert.ok(data instanceof Readable);
    assert.equal(await text(data), '{"ok":true}');
    await files.create({ media: { body: Readable.from(["content"]) } }, { rootUrl });
    assert.match(seen.at(-1).body, /content/);
  }
}

/** Google refuses with 403, and names the reason only in the body. */
async function checkRefusalInBody() {
  const message = "User rate limit exceeded.";
  const errors = [{ domain: "usageLimits", reason: "userRateLimitExceeded", message }];
  const error = { code: 403, message, errors };
  answers.push({ status: 403, headers: { "retry-after": "600" }, body: { error } });
  await assert.rejects(call(clientFor(limited("exceeded"), "token")), /User rate limit/);
  assert.equal(await defaultTurnstile().tryAcquire(limited("exceeded")), null);
}

/** The token and all timeouts expire while a request waits, and again while its retry waits. */
async function checkExpiryDuringWaits() {
  const { passAnHour, user } = await import("./same_result/google.mjs");
  const timeouts = [];
  mock.method(
    AbortSignal,
    "timeout",
    () => timeouts[timeouts.push(new AbortController()) - 1].signal,
  );
  for (const auth of [user("bob"), "key"]) {
    const connection = limited(`expiring-${typeof auth}`);
    await defaultTurnstile().penalize(connection, 3600);
    answers.push({ status: 429, headers: { "retry-after": "3600" } });
    const { files } = clientFor(connection, user("alice"));
    const before = seen.length;
    const answered = files.list({ auth }, { rootUrl, timeout: 600_000 });
    for (const sent of [0, 1]) {
      await until(() => seen.length === before + sent && fake.waiting.length === 1);
      passAnHour();
      for (const timeout of timeouts) timeout.abort();
      await fake.advance(3600);
    }
    await answered;
    assert.deepEqual(
      seen.slice(before).map(({ headers }) => headers.authorization),
      auth === "key" ? [undefined, undefined] : ["Bearer bob-2", "Bearer bob-3"],
    );
  }
}

await checkRetry();
await checkBacklog();
if (name === "google") {
  await checkStreams();
  await checkRefusalInBody();
  await checkExpiryDuringWaits();
}
server.close().closeAllConnections();
console.log("all are answered");
