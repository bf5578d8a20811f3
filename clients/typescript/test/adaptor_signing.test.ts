/** `sign` and `withSlot` of the adaptor for fetch authenticate a request after its wait. */
import assert from "node:assert/strict";
import { test } from "node:test";

import OpenAI from "openai";

import { throttledFetch, type RequestToSign } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { checkUsed, hourly, redirect, startPlatform } from "./support/http_platform.js";
import { until } from "./support/processes.js";

/** Lets an hour pass while a request waits. */
async function afterAnHour<T>(fake: FakeTurnstile, response: Promise<T>): Promise<T> {
  await until("the request waits", () => fake.waiting.length === 1);
  await fake.advance(3600);
  return await response;
}

test("fetch signs after the wait, also a redirect, but not for another origin", async (t) => {
  const other = await startPlatform(t, redirect(307, "/again"));
  const platform = await startPlatform(t, redirect(307, "/moved"), redirect(307, other.url));
  const [fake, one] = [new FakeTurnstile(), hourly()];
  await fake.penalize(one, 3600);
  const sign = ({ method, url, headers, body }: RequestToSign) => {
    const parts = [fake.grants.at(-1)?.atSeconds, method, new URL(url).pathname, headers.get("a")];
    return Promise.resolve({ "x-signature": `${parts.join(" ")} ${body as string}` });
  };
  const init = { method: "PUT", headers: { a: "1" }, body: "text" };
  await afterAnHour(fake, throttledFetch(fake, one, { sign })(platform.url, init));
  assert.deepEqual(
    [...platform.seen, ...other.seen].map(({ headers }) => headers["x-signature"]),
    ["3600 PUT / 1 text", "3600 PUT /moved 1 text", undefined, undefined],
  );
});

test("fetch signs a Request without consuming its body or its headers", async (t) => {
  const platform = await startPlatform(t);
  const sign = ({ body }: RequestToSign) => ({ "x-bytes": `${(body as ArrayBuffer).byteLength}` });
  const request = new Request(platform.url, { method: "POST", headers: { a: "1" }, body: "text" });
  await throttledFetch(new FakeTurnstile(), hourly(), { sign, throttleRedirects: false })(request);
  const [{ headers, body } = assert.fail()] = platform.seen;
  assert.deepEqual([headers["x-bytes"], headers["a"], body], ["4", "1", "text"]);
});

test("sign never replaces the credential of a call, and its error shows neither", async (t) => {
  const { url, seen } = await startPlatform(t);
  for (const name of ["authorization", "cookie", "x-api-key"]) {
    const sign = () => ({ [name]: "of-alice" });
    const fetch = throttledFetch(new FakeTurnstile(), hourly(), { sign });
    await assert.rejects(fetch(url, { headers: { [name]: "of-bob" } }), (error: Error) => {
      assert.doesNotMatch(error.message, /alice|bob/);
      return error.message.startsWith(`sign would replace the header ${name}`);
    });
    await fetch(url, { headers: { [name]: "of-alice" } });
    assert.equal(
      seen
        .splice(0)
        .map(({ headers }) => headers[name])
        .join(),
      "of-alice",
    );
  }
});

test("inside withSlot, an SDK gets its token after the wait, and takes one slot", async (t) => {
  const { url, seen } = await startPlatform(t);
  const [fake, one] = [new FakeTurnstile(), hourly()];
  await fake.penalize(one, 3600);
  const fetch = throttledFetch(fake, one);
  const apiKey = () => Promise.resolve(`at ${String(fake.grants.at(-1)?.atSeconds)}`);
  const sdk = new OpenAI({ baseURL: url, apiKey, fetch });
  await afterAnHour(
    fake,
    fetch.withSlot({ url }, () => sdk.models.retrieve("small")),
  );
  assert.equal(seen[0]?.headers.authorization, "Bearer at 3600");
  await checkUsed(fake, one, 1);
});
