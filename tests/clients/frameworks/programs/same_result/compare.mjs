// Runs the programs of an SDK without Turnstile and with its recipe of docs/sdks.md, and compares
// what they get and what two origins receive: `node same_result/compare.mjs NAME`.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";

import { installFake } from "@turnstile/client/testing";

const name = process.argv[2];
const { plainClient, programs } = await import(`./${name.replace(/\d+$/, "")}.mjs`);
const { clientFor } = await import(`../${name}.mjs`);
const { fake } = installFake();

/** These describe the connection, and the timeout that a recipe lengthens. */
const IGNORED = /^(host|connection|x-stainless-timeout)$/;
const BOUNDARY = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;

/** `route` returns an answer, `undefined` for a success, or `null` for silence. */
async function startOrigins(route) {
  const [received, urls, counts] = [[], [], new Map()];
  const servers = [0, 1].map((origin) =>
    createServer(async (request, response) => {
      const { method, url: path, headers } = request;
      const body = await text(request).catch(() => "");
      const repeats = counts.get(path) ?? 0;
      counts.set(path, repeats + 1);
      const answer = route?.({ path, headers, body, repeats, other: urls[1] });
      // A request that times out may not arrive at all.
      if (answer === null) return;
      const lines = Object.entries(headers).filter(([header]) => !IGNORED.test(header));
      const line = JSON.stringify([origin, method, path, lines.sort(), body]);
      received.push(line.replaceAll(BOUNDARY, ""));
      const json = answer?.json ?? { ok: true, path, key: headers.authorization };
      const head = { "content-type": "application/json", ...answer?.headers };
      response.writeHead(answer?.status ?? 200, head).end(JSON.stringify(json));
    }),
  );
  for (const server of servers) {
    await once(server.listen(0, "127.0.0.1"), "listening");
    // For node-fetch, another port alone is no other origin.
    urls.push(`http://${urls.length === 0 ? "127.0.0.1" : "localhost"}:${server.address().port}`);
  }
  const close = () => servers.forEach((server) => server.close().closeAllConnections());
  return { url: urls[0], received, close };
}

/** Runs a program. Its `beforeSending` stands for what happens while its requests wait. */
async function outcomeOf(program, createClient, letPass) {
  const { url, received, close } = await startOrigins(program.route);
  const events = [];
  const beforeSending = async (event) => {
    if (letPass) events.push(event);
    else await event();
  };
  let isDone = false;
  const pass = async () => {
    while (letPass && !isDone) await letPass(events);
  };
  const finish = () => (isDone = true);
  const [result] = await Promise.all([
    program.run({ url, createClient, beforeSending }).finally(finish),
    pass(),
  ]);
  close();
  return { result, received: received.sort() };
}

for (const [title, program] of Object.entries(programs)) {
  const rateLimits = [{ requestCount: 1000, windowSeconds: 1 }, { maxConcurrent: 1 }];
  const connection = { platform: "api", connection: title, rateLimits };
  await fake.penalize(connection, 3600);
  const letPass = async (events) => {
    await nextTurn();
    if (fake.waiting.length === 0 || fake.inFlight > 0) return;
    await events.shift()?.();
    await fake.advance(3600);
  };
  const grants = fake.grants.length;
  const [plain, throttled] = [
    await outcomeOf(program, plainClient),
    await outcomeOf(program, (...auth) => clientFor(connection, ...auth), letPass),
  ];
  assert.ok(plain.received.length > 0, title);
  assert.deepEqual({ title, ...throttled }, { title, ...plain });
  assert.equal(fake.grants.length - grants, program.slots ?? plain.received.length, title);
}
console.log("all are the same");
