// What happens to the calls of Google's SDK only because they wait: `node google_waits.mjs`.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { PassThrough } from "node:stream";
import { after, beforeEach, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";

import { auth } from "@googleapis/drive";
import { installFake } from "@turnstile/client/testing";

import { clientFor } from "./google.mjs";
import { SWITCHES, callAsEach, oauthClient, passAnHour, user } from "./same_result/google.mjs";

const { fake } = installFake();
const connection = { platform: "drive", connection: "acme", rateLimit: { maxConcurrent: 1 } };

/** Answers with the token of a request. It rejects old tokens, and all for the file `closed`. */
const server = createServer(({ url, headers }, response) => {
  const token = headers.authorization.replace("Bearer ", "");
  const status = token.startsWith("old") || url.includes("closed") ? 401 : 200;
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify({ token }));
}).listen(0, "127.0.0.1");
await once(server, "listening");
const rootUrl = `http://127.0.0.1:${server.address().port}/`;

after(() => server.close().closeAllConnections());
beforeEach(() => fake.penalize(connection, 3600));

/** Resolves to the token that the platform has got, or to the message of the error. */
const get = (client, fileId) =>
  clientFor(connection, client)
    .files.get({ fileId }, { rootUrl })
    .then(
      ({ data }) => data.token,
      (error) => error.response?.data.token ?? error.message,
    );

async function untilWaiting(count) {
  while (fake.waiting.length < count) await nextTurn();
}

async function afterAnHour(calls) {
  await untilWaiting(calls.length);
  passAnHour();
  await fake.advance(3600);
  return await Promise.all(calls);
}

for (const [way, { create, switchTo }] of Object.entries(SWITCHES)) {
  test(`an expired token is renewed for no other user, who is set by ${way}`, async () => {
    const shared = create();
    const calls = await callAsEach(shared, switchTo, (name) => get(shared, name));
    const before = { ...shared.credentials };
    const listener = test.mock.fn();
    shared.on("tokens", listener);
    const tokens = await afterAnHour(calls);
    if (way === "the token of another service account") {
      for (const message of tokens) assert.match(message, /cannot be renewed: its JWT client/);
    } else {
      assert.match(tokens.join(), /^alice-[3-6],bob-[3-6],carol-[3-6]$/);
      assert.ok(!tokens.includes(before.access_token));
    }
    assert.deepEqual([shared.credentials, listener.mock.callCount()], [before, 0]);
  });
}

const WRAPPERS = {
  "its client": (client) => client,
  GoogleAuth: (authClient) => new auth.GoogleAuth({ authClient, projectId: "acme" }),
};

for (const [name, wrap] of Object.entries(WRAPPERS)) {
  test(`a backlog that is signed by ${name} renews its token once`, async () => {
    const alice = oauthClient();
    alice.setCredentials({ refresh_token: "alice" });
    const client = wrap(alice);
    const calls = ["a", "b", "c"].map((fileId) => get(client, fileId));
    assert.deepEqual(await afterAnHour(calls), Array(3).fill("alice-2"));
  });
}

test("a token with a short life is not renewed while it is new", async () => {
  const alice = oauthClient();
  let tokens = 0;
  alice.refreshHandler = async () => ({
    access_token: `alice-${++tokens}`,
    expiry_date: Date.now() + 60_000,
  });
  await fake.advance(3600);
  assert.equal(await get(alice, "a"), "alice-1");
});

test("a rejected call is repeated once, and for its own user", async () => {
  const shared = oauthClient();
  const switchTo = (client, name) =>
    client.setCredentials({ access_token: `old-${name}`, refresh_token: name });
  const call = (name) => get(shared, name === "bob" ? "closed" : name);
  const calls = await callAsEach(shared, switchTo, call);
  const grants = fake.grants.length;
  assert.match((await afterAnHour(calls)).join(), /^alice-\d,bob-\d,carol-\d$/);
  assert.equal(fake.grants.length - grants, 6);
  assert.match(shared.credentials.access_token, /^carol/);
});

test("an upload whose stream fails leaves the queue with that error", async () => {
  for (const client of [user("alice"), "key"]) {
    const body = new PassThrough();
    const upload = clientFor(connection, client).files.create({ media: { body } }, { rootUrl });
    await untilWaiting(1);
    body.destroy(Object.assign(new Error("the disk is broken"), { code: "EIO" }));
    await assert.rejects(upload, { code: "EIO" });
    assert.deepEqual(fake.waiting, []);
  }
});
