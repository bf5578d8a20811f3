/** A slot that is taken before the interceptors serves one request, or is given back. */
import assert from "node:assert/strict";
import { test } from "node:test";

import axios, { type AxiosRequestConfig, type InternalAxiosRequestConfig } from "axios";

import { NotNowError, throttledAxios, throttledFetch } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { startMockPlatform } from "./same_result/support.js";
import { client } from "./support/client.js";
import { gate, places } from "./support/holds.js";
import { checkUsed, hourly, startPlatform } from "./support/http_platform.js";
import { startNode, until, waitersOf } from "./support/processes.js";
import "./support/mockable_clock.js";

test("each request inside withSlot has a slot, and an unused slot is given back", async (t) => {
  const { url } = await startPlatform(t);
  const turnstile = client(t, (await startNode(t)).address);
  for (const count of [0, 1, 3]) {
    const one = hourly();
    const fetch = throttledFetch(turnstile, one);
    await fetch.withSlot({ url }, () =>
      Promise.all(Array.from({ length: count }, () => fetch(url))),
    );
    await checkUsed(turnstile, one, count);
  }
});

test("an interceptor that throws costs no slot", async () => {
  const [fake, one] = [new FakeTurnstile(), hourly()];
  const api = throttledAxios(fake, one, axios);
  api.interceptors.request.use(() => Promise.reject(new RangeError("no token")));
  await assert.rejects(api.get("/"), RangeError);
  await checkUsed(fake, one, 0);
});

test("a request counts for the connection that it has after its interceptors", async (t) => {
  const { url } = await startPlatform(t);
  for (const isKnownEarly of [false, true]) {
    const [fake, early, late] = [new FakeTurnstile(), hourly(), hourly()];
    const connectionOf = ({ baseURL }: AxiosRequestConfig) => {
      if (baseURL !== undefined) return late;
      return isKnownEarly ? early : assert.fail("no customer yet");
    };
    const api = throttledAxios(fake, connectionOf, axios);
    api.interceptors.request.use((config) => ({ ...config, baseURL: url }));
    await api.get("/", { proxy: false });
    await checkUsed(fake, early, 0);
    await checkUsed(fake, late, 1);
  }
});

test("a call's own adapter and a retry by another instance are throttled", async (t) => {
  const { url } = await startPlatform(t);
  const [fake, one] = [new FakeTurnstile(), hourly()];
  const api = throttledAxios(fake, one, axios).create({ proxy: false });
  const { config } = await api.get(url, { adapter: "http" });
  await api(config);
  await axios(config);
  await checkUsed(fake, one, 3);
});

test("an adapter that an interceptor sets, wraps or removes takes one slot", async (t) => {
  const { url } = await startPlatform(t);
  type Config = InternalAxiosRequestConfig;
  const wrapping =
    ({ adapter }: Config) =>
    (last: Config) =>
      axios.getAdapter(adapter)(last);
  const interceptors: ((config: Config) => Config | Promise<Config>)[] = [
    (config) => Object.assign(config, { adapter: "http" }),
    (config) => Promise.resolve({ ...config, adapter: "http" }),
    (config) => ({ ...config, adapter: wrapping(config) }),
    (config) => ({ ...config, adapter: undefined as never }),
  ];
  for (const interceptor of interceptors) {
    const [fake, one] = [new FakeTurnstile(), hourly()];
    const api = throttledAxios(fake, one, axios);
    api.interceptors.request.use(interceptor);
    await api.get(url, { proxy: false });
    await checkUsed(fake, one, 1);
  }
});

test("the interceptors of responses see a wait that has failed", async () => {
  const [fake, one] = [new FakeTurnstile(), hourly()];
  await fake.penalize(one, 60);
  const api = throttledAxios(fake, one, axios, { maxWaitSeconds: 1 });
  api.interceptors.response.use(undefined, (error: unknown) => ({ data: error }));
  assert.ok((await api.get<unknown>("/")).data instanceof NotNowError);
});

test("the tokens of a request are estimated before axios serializes it", async (t) => {
  const { url } = await startPlatform(t);
  const [fake, one] = [new FakeTurnstile(), hourly(10_000, "tokens")];
  const data = { messages: [], max_tokens: 500 };
  await throttledAxios(fake, one, axios).post(`${url}/v1/messages`, data, { proxy: false });
  assert.equal(fake.grants.length, 1);
  assert.equal(await fake.tryAcquire(one, { tokens: 9501 }), null);
  assert.notEqual(await fake.tryAcquire(one, { tokens: 9000 }), null);
});

test("an interceptor that stalls frees its place, and its request waits again", async (t) => {
  const { url, seen } = await startPlatform(t);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const [fake, one, entered, stalled] = [new FakeTurnstile(), places(1), gate(), gate()];
  const api = throttledAxios(fake, one, axios);
  api.interceptors.request.use(async (config) => {
    entered.open();
    await stalled.opened;
    return config;
  });
  const response = api.get(url, { proxy: false });
  await entered.opened;
  t.mock.timers.tick(5000);
  const other = await fake.acquire(one);
  const later = fake.throttle(one, () => seen.length);
  stalled.open();
  await until("it waits again", () => fake.waiting.length === 2);
  await other.giveBack();
  assert.equal((await response).status, 200);
  assert.equal(await later, 1, "it is ahead of a later call");
});

for (const hook of ["request", "response"] as const) {
  test(`a login in an interceptor of the ${hook} has the position of its call`, async (t) => {
    const { address } = await startNode(t);
    const [turnstile, one] = [client(t, address), places(1)];
    // The second call may get the place first. It keeps it until the first one waits again.
    const { url, calls } = await startMockPlatform(t, async ({ path }) => {
      const isReady = async () => calls.length > 2 || (await waitersOf(address, one)) === 3;
      if (path === "/1") await until("the first call waits again", isReady);
      return undefined;
    });
    const api = throttledAxios(turnstile, one, axios).create({ baseURL: url, proxy: false });
    const logIn = async (config: AxiosRequestConfig) => {
      if (config.url === "/0") await api.post("/login");
    };
    api.interceptors.request.use(async (config) => {
      if (hook === "request") await logIn(config);
      return config;
    });
    api.interceptors.response.use(async (response) => {
      if (hook === "response") await logIn(response.config);
      return response;
    });
    await Promise.all(["/0", "/1", "/2", "/3"].map((path) => api.get(path)));
    assert.deepEqual(calls.map(({ path }) => path).slice(-2), ["/2", "/3"]);
  });
}

test("a request that outlives its call has a position of its own", async (t) => {
  const { url, seen } = await startPlatform(t);
  const [fake, one, ended] = [new FakeTurnstile(), places(1), gate()];
  const fetch = throttledFetch(fake, one);
  const { outliving } = await fetch.withSlot({ url }, () => ({
    outliving: ended.opened.then(() => fetch(url)),
  }));
  const other = await fake.acquire(one);
  const earlier = fake.throttle(one, () => seen.length);
  ended.open();
  await until("both wait", () => fake.waiting.length === 2);
  await other.giveBack();
  await outliving;
  assert.equal(await earlier, 0);
});
