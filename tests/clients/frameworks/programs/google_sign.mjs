// Signs the calls of Google's SDK with the option `sign`, which cannot know the user of a call.
import assert from "node:assert/strict";

import { drive } from "@googleapis/drive";
import { throttledFetch } from "@turnstile/client";
import { FakeTurnstile } from "@turnstile/client/testing";

import { user } from "./same_result/google.mjs";

const [alice, sent] = [user("alice"), []];
const connection = { platform: "drive", connection: "acme", rateLimit: { maxConcurrent: 1 } };
const fetchImplementation = throttledFetch(new FakeTurnstile(), connection, {
  sign: ({ url }) => alice.getRequestHeaders(url),
  async fetch(_url, { headers }) {
    sent.push(headers.authorization);
    return Response.json({});
  },
});
const { files } = drive({ version: "v3", auth: alice, fetchImplementation, retry: false });

for (const auth of [user("bob"), "key-of-bob"])
  await assert.rejects(files.list({ auth }), /wrap the client with throttledGoogle/);
await files.list();
assert.deepEqual(sent, ["Bearer alice-1"]);
console.log("all are refused");
