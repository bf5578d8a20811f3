/** The adaptors wait for their slots, and stop waiting as their library does. */
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { PassThrough } from "node:stream";
import { test, type TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";

import axios, { CanceledError, type AxiosRequestConfig } from "axios";

import { NotNowError, throttledAdapter, throttledAxios, throttledFetch } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import {
  AXIOS_ADAPTORS,
  LIBRARIES,
  hourly,
  redirect,
  startPlatform,
} from "./support/http_platform.js";
import { startNode, until, waitersOf } from "./support/processes.js";
import "./support/mockable_clock.js";

const http = axios.getAdapter("http");
const TIMEOUT_MS = 600_000;

/** A signal of a polyfill. */
function foreignSignal() {
  const signal = Object.assign(new EventTarget(), { aborted: false });
  const abort = () => Object.assign(signal, { aborted: true }).dispatchEvent(new Event("abort"));
  return { signal: signal as AbortSignal, abort };
}

/** Each returns the options of a request, a function that ends its wait, and the error. */
const ENDS_OF_AXIOS: Record<string, () => [AxiosRequestConfig, () => unknown, object]> = {
  signal() {
    const controller = new AbortController();
    return [{ signal: controller.signal }, controller.abort.bind(controller), CanceledError];
  },
  "a polyfill's signal"() {
    const { signal, abort } = foreignSignal();
    return [{ signal }, abort, CanceledError];
  },
  cancelToken() {
    const { token, cancel } = axios.CancelToken.source();
    const error = { name: "CanceledError", message: "enough" };
    return [{ cancelToken: token }, cancel.bind(undefined, "enough"), error];
  },
};

test("adaptors of HTTP libraries", async (t) => {
  const node = await startNode(t);
  const turnstile = client(t, node.address);

  /** Ends the wait of a request or of its redirect, and checks that it is never sent. */
  async function checkEnd(
    redirects: number,
    call: (url: string, one: ReturnType<typeof hourly>) => Promise<unknown>,
    end: (() => unknown) | undefined,
    error: object,
  ) {
    const platform = await startPlatform(t, redirect(307, "/"));
    const one = hourly(1 + redirects);
    const held = await turnstile.acquire(one);
    const rejected = assert.rejects(call(platform.url, one), error);
    if (end !== undefined) {
      const waits = async () =>
        platform.seen.length === redirects && (await waitersOf(node.address, one)) === 1;
      await until("the request waits", waits);
      end();
    }
    await rejected;
    await held.giveBack();
    await turnstile.throttle(one, () => 0, { timeoutSeconds: 60 });
    assert.ok(platform.seen.length <= redirects);
  }

  for (const [name, library] of LIBRARIES.slice(0, 2)) {
    await t.test(`${name} waits for the limit`, async (t) => {
      const platform = await startPlatform(t);
      const rateLimit = { requestCount: 2, windowSeconds: 0.5 };
      const call = library(turnstile, { ...hourly(), rateLimit });
      await Promise.all([1, 2, 3, 4].map(() => call(platform.url)));
      const [first = 0, second = 0, third = 0, fourth = 0] = platform.seen.map(({ at }) => at);
      assert.ok(third - first >= 500 && fourth - second >= 500);
    });

    await t.test(`${name} fails immediately above the longest wait`, async () => {
      for (const redirects of [0, 1]) {
        const call = (url: string, one: ReturnType<typeof hourly>) =>
          library(turnstile, one, { maxWaitSeconds: 600 })(url);
        await checkEnd(redirects, call, undefined, NotNowError);
      }
    });
  }

  for (const [redirects, what] of ["request", "redirect"].entries()) {
    for (const [way, adapt] of AXIOS_ADAPTORS) {
      for (const [name, create] of Object.entries(ENDS_OF_AXIOS)) {
        await t.test(`${way}: ${name} ends the wait of a ${what}`, async () => {
          const [config, end, error] = create();
          const call = (url: string, one: ReturnType<typeof hourly>) =>
            adapt(turnstile, one).post(url, {}, { proxy: false, ...config });
          await checkEnd(redirects, call, end, error);
        });
      }
    }

    await t.test(`fetch: each kind of signal ends the wait of a ${what}`, async () => {
      const byFetch = (signal: AbortSignal) => (url: string, one: ReturnType<typeof hourly>) =>
        throttledFetch(turnstile, one)(url, { method: "POST", body: "{}", signal });
      await checkEnd(redirects, byFetch(AbortSignal.timeout(50)), undefined, {
        name: "TimeoutError",
      });
      const { signal, abort } = foreignSignal();
      // Since Node 24, `fetch` itself rejects the signal of a polyfill.
      await checkEnd(0, byFetch(signal), abort, { name: "AbortError" });
      const controller = new AbortController();
      const byRequest = (url: string, one: ReturnType<typeof hourly>) =>
        throttledFetch(turnstile, one)(new Request(url, { signal: controller.signal }));
      const end = controller.abort.bind(controller, new RangeError("enough"));
      await checkEnd(redirects, byRequest, end, RangeError);
    });
  }
});

const WAITS = AXIOS_ADAPTORS.flatMap(([way, adapt]) =>
  ["request", "redirect"].map((kind, redirects) => ({
    what: `${kind} of ${way}`,
    adapt,
    redirects,
  })),
);

for (const { what, adapt, redirects } of WAITS) {
  /** Lets a request or its redirect wait for longer than its timeout. */
  const afterLongWait = async (t: TestContext, url: string) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const [fake, one] = [new FakeTurnstile(), connection(1, 3600)];
    if (redirects === 0) await fake.acquire(one);
    const response = adapt(fake, one).get(url, { timeout: TIMEOUT_MS, proxy: false });
    await until("it waits", () => fake.waiting.length === 1);
    t.mock.timers.tick(2 * TIMEOUT_MS);
    await fake.advance(3600);
    return { response };
  };

  test(`a ${what} waits for longer than its timeout`, async (t) => {
    const { url } = await startPlatform(t, ...[redirect(302, "/b")].slice(0, redirects));
    const { status, config } = await (await afterLongWait(t, url)).response;
    assert.deepEqual([status, config.timeout], [200, TIMEOUT_MS]);
  });

  test(`a ${what} has its whole timeout after the wait`, async (t) => {
    // The headers leave with the first part of the body, which never comes.
    const answers = [redirect(302, "/b"), { body: new PassThrough() }].slice(1 - redirects);
    const { url, seen } = await startPlatform(t, ...answers);
    const { response } = await afterLongWait(t, url);
    await until("it has arrived", () => seen.length > redirects);
    t.mock.timers.tick(TIMEOUT_MS - 1);
    assert.equal(await Promise.race([response, setImmediate("runs")]), "runs");
    t.mock.timers.tick(1);
    const message = `timeout of ${TIMEOUT_MS}ms exceeded`;
    await assert.rejects(response, { code: "ECONNABORTED", message });
  });
}

test("a response has the program's configuration, and no listener stays", async (t) => {
  const { url } = await startPlatform(t);
  const { signal } = new AbortController();
  const adapter = throttledAdapter(new FakeTurnstile(), hourly(), http);
  const { config } = await axios.get(url, { adapter, signal, timeout: 60_000, proxy: false });
  assert.deepEqual([config.timeout, config.beforeRedirect], [60_000, undefined]);
  const send = () => Promise.resolve(new Response("own"));
  const response = await throttledFetch(new FakeTurnstile(), hourly(), send)("/path", { signal });
  assert.equal(await response.text(), "own");
  assert.deepEqual(getEventListeners(signal, "abort"), []);
});

test("only null exempts a request from the limit", async (t) => {
  const { url } = await startPlatform(t, { status: 429, headers: { "retry-after": "9" } });
  const fake = new FakeTurnstile();
  await fake.close();
  assert.equal((await throttledFetch(fake, () => null)(url)).status, 429);
  await assert.rejects(throttledFetch(fake, () => undefined as never)(url), /is undefined/);
});

test("a wrong option is named", () => {
  const [fake, one] = [new FakeTurnstile(), hourly()];
  for (const [name, value] of Object.entries({
    maxWaitSeconds: -1,
    maxPauseSeconds: "1h",
    tokens: true,
    throttleRedirects: 0,
    maxWait: 1,
  })) {
    const named = new RegExp(`${name} is `);
    assert.throws(() => throttledFetch(fake, one, { [name]: value }), named);
    assert.throws(() => throttledAdapter(fake, one, http, { [name]: value }), named);
    assert.throws(() => throttledAxios(fake, one, axios, { [name]: value }), named);
  }
  assert.throws(() => throttledAxios(fake, one, {} as never), /pass the default export of axios/);
});

test("an option that axios does not need is refused with its remedy", () => {
  const create = (options: object) =>
    throttledAdapter(new FakeTurnstile(), hourly(), http, options);
  assert.throws(() => create({ timeoutEndsWait: true }), /maxWaitSeconds bounds the wait/);
  assert.throws(() => create({ sign: () => ({}) }), /an interceptor of throttledAxios/);
});

test("a fake connection can be paused", async () => {
  const fake = new FakeTurnstile();
  const one = connection(10, 1);
  await fake.penalize(one, 30);
  assert.equal(await fake.tryAcquire(one), null);
  const waiting = fake.throttle(one, () => fake.nowSeconds);
  await fake.advance(60);
  assert.equal(await waiting, 30);
  await assert.rejects(fake.penalize(one, -1), RangeError);
});
