/** A request whose stream fails during its wait is rejected, as it is without Turnstile. */
import assert from "node:assert/strict";
import { PassThrough, type Readable } from "node:stream";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";

import axios, { type AxiosInstance } from "axios";

import { throttledAxios, throttledFetch } from "../../src/index.js";
import { FakeTurnstile } from "../../src/testing/index.js";
import { AXIOS_ADAPTORS, checkUsed, hourly, startPlatform } from "../support/http_platform.js";
import { until } from "../support/processes.js";

type Upload = (url: string, body: Readable) => Promise<unknown>;
type Limited = [FakeTurnstile, ReturnType<typeof hourly>];

const BROKEN = Object.assign(new Error("the disk is broken"), { code: "EIO" });

const byAxios =
  (api: AxiosInstance): Upload =>
  (url, body) =>
    api.put(url, body, { proxy: false });

const asForm =
  (api: AxiosInstance): Upload =>
  (url, file) =>
    api.putForm(url, { file }, { proxy: false });

const byFetch =
  (send: typeof fetch): Upload =>
  (url, body) =>
    send(url, { method: "PUT", body, duplex: "half" });

/** What a program can tell from the error of an upload. */
async function failureOf(upload: Promise<unknown>) {
  const error = await upload.then(
    () => assert.fail("it is sent"),
    (it: unknown) => it as Error & { code?: string },
  );
  return [error.name, error.message, error.code, error.cause, axios.isAxiosError(error)];
}

async function checkSame(url: string, plain: Upload, adapt: (...to: Limited) => Upload) {
  const [fake, one] = [new FakeTurnstile(), hourly()];
  const [first, second] = [new PassThrough(), new PassThrough()];
  await fake.penalize(one, 3600);
  const failures = Promise.all([plain(url, first), adapt(fake, one)(url, second)].map(failureOf));
  await until("it waits", () => fake.waiting.length === 1);
  await until("the other one is read", () => first.listenerCount("error") > 0);
  for (const body of [first, second]) body.destroy(BROKEN);
  const [expected, actual] = await failures;
  assert.deepEqual(actual, expected);
  assert.deepEqual([fake.waiting, fake.grants], [[], []]);
}

for (const [way, adapt] of AXIOS_ADAPTORS) {
  test(`${way} reports the error of a stream, which leaves the queue`, async (t) => {
    const { url } = await startPlatform(t);
    await checkSame(url, byAxios(axios), (...to) => byAxios(adapt(...to)));
  });

  test(`${way} rejects a stream that is destroyed without an error`, async () => {
    const [fake, one, body] = [new FakeTurnstile(), hourly(), new PassThrough()];
    await fake.penalize(one, 3600);
    const response = adapt(fake, one).put("http://127.0.0.1/", body);
    await until("it waits", () => fake.waiting.length === 1);
    body.destroy();
    await assert.rejects(response, /was destroyed/);
  });
}

test("throttledAxios reports the error of a stream in a form", async (t) => {
  const { url } = await startPlatform(t);
  await checkSame(url, asForm(axios), (...to) => asForm(throttledAxios(...to, axios)));
});

test("throttledFetch reports the error of a stream, which leaves the queue", async (t) => {
  const { url } = await startPlatform(t);
  await checkSame(url, byFetch(fetch), (...to) => byFetch(throttledFetch(...to)));
});

test("a stream that fails during the interceptors costs no slot", async (t) => {
  const { url } = await startPlatform(t);
  const [fake, one, body] = [new FakeTurnstile(), hourly(), new PassThrough()];
  const api = throttledAxios(fake, one, axios);
  api.interceptors.request.use(async (config) => {
    body.destroy(BROKEN);
    await nextTurn();
    return config;
  });
  await assert.rejects(api.put(url, body, { proxy: false }), { code: "EIO" });
  await checkUsed(fake, one, 0);
});
