/** An adaptor sends what its library would, although the program reuses its objects. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";

import axios, { type AxiosInstance, type AxiosRequestConfig } from "axios";

import { throttledAxios, throttledFetch } from "../../src/index.js";
import { client } from "../support/client.js";
import {
  AXIOS_ADAPTORS,
  hourly,
  pauseOf,
  redirect,
  startPlatform,
} from "../support/http_platform.js";
import { operate, startNode } from "../support/processes.js";

class Credentials {
  key = "";
}

/** A copy of it has no key. */
class Secret {
  #key = "";

  set key(key: string) {
    this.#key = key;
  }

  toJSON() {
    return { key: this.#key };
  }
}

/** The objects that a program fills anew for each customer. */
class Reused {
  readonly record = { key: "" };
  readonly instance = new Credentials();
  readonly secret = new Secret();
  readonly pair = ["key", ""];
  readonly headers = new Headers();
  readonly map = new Map<string, string>();
  readonly query = new URLSearchParams();
  readonly form = new FormData();
  readonly bytes = new Uint8Array(3);
  readonly date = new Date();
  readonly url: URL;
  readonly request: Request;

  constructor(readonly base: string) {
    this.url = new URL(base);
    this.request = new Request(base);
  }

  fill(key: string): void {
    this.record.key = this.instance.key = this.pair[1] = this.url.pathname = key;
    this.secret.key = key;
    for (const one of [this.headers, this.map, this.query, this.form, this.request.headers])
      one.set("key", key);
    this.bytes.fill(key.charCodeAt(0));
    this.date.setTime(key.charCodeAt(0));
  }
}

const method = "POST";

const FETCH_CALLS: Record<string, (it: Reused) => Parameters<typeof fetch>> = {
  "a record of headers": (it) => [it.base, { headers: it.record }],
  "headers of an own class": (it) => [it.base, { headers: it.instance as never }],
  "pairs of headers": (it) => [it.base, { headers: [it.pair] as never }],
  "a map of headers": (it) => [it.base, { headers: it.map as never }],
  Headers: (it) => [it.base, { headers: it.headers }],
  "inherited options": (it) => [it.base, Object.create({ method, body: it.query }) as RequestInit],
  URLSearchParams: (it) => [it.base, { method, body: it.query }],
  FormData: (it) => [it.base, { method, body: it.form }],
  "a typed array": (it) => [it.base, { method, body: it.bytes.subarray(1) }],
  Buffer: (it) => [it.base, { method, body: Buffer.from(it.bytes.buffer, 1) }],
  ArrayBuffer: (it) => [it.base, { method, body: it.bytes.buffer }],
  DataView: (it) => [it.base, { method, body: new DataView(it.bytes.buffer, 1, 1) }],
  URL: (it) => [it.url],
  Request: (it) => [it.request],
  "a Request without redirects": (it) => [it.request, { redirect: "error" }],
};

const AXIOS_CALLS: Record<string, (it: Reused) => AxiosRequestConfig> = {
  "headers and JSON": (it) => ({ method, headers: it.record, data: it.record }),
  URLSearchParams: (it) => ({ params: it.query }),
  "an instance of a class": (it) => ({ method, data: it.instance }),
  "an instance with private fields": (it) => ({ method, data: it.secret }),
  "nested instances": (it) => ({ method, data: { all: [it.instance, it.secret] } }),
  "parameters of an own class": (it) => ({ params: it.instance }),
  // The oldest version does not accept them.
  ...(axios.VERSION !== "1.6.0" && { Headers: (it) => ({ headers: it.headers as never }) }),
  "nested parameters": (it) => ({ params: { since: it.date, of: [it.record] } }),
  FormData: (it) => ({ method, data: it.form }),
  Buffer: (it) => ({ method, data: Buffer.from(it.bytes.buffer) }),
  "a typed array": (it) => ({ method, data: it.bytes }),
};

/** Returns the requests that a program sends, without the random boundaries of forms. */
async function sentBy(t: TestContext, program: (it: Reused) => Promise<unknown>) {
  const { url, seen } = await startPlatform(t);
  await program(new Reused(url));
  const texts = seen.map(({ method, target, headers, body }) => {
    const [type, boundary = "\0"] = headers["content-type"]?.split("boundary=") ?? [];
    return [method, target, headers["key"], type, body.replaceAll(boundary, "")].join(" ");
  });
  return texts.sort();
}

test("a program may change its objects while a request waits", async (t) => {
  const { address } = await startNode(t);
  const turnstile = client(t, address);

  for (const [name, argumentsOf] of Object.entries(FETCH_CALLS)) {
    await t.test(`fetch with ${name}`, async (t) => {
      const program = (send: typeof fetch) => (it: Reused) =>
        Promise.all(
          ["a", "b"].map((key) => {
            it.fill(key);
            return send(...argumentsOf(it));
          }),
        );
      const plain = await sentBy(t, program(fetch));
      assert.equal(new Set(plain).size, 2);
      assert.deepEqual(await sentBy(t, program(throttledFetch(turnstile, hourly()))), plain);
    });
  }

  for (const [way, adapt] of AXIOS_ADAPTORS) {
    for (const [name, configOf] of Object.entries(AXIOS_CALLS)) {
      await t.test(`${way} with ${name}`, async (t) => {
        const one = hourly();
        const call = (it: Reused, api: AxiosInstance) => {
          it.fill("a");
          return api.request({ url: it.base, proxy: false, ...configOf(it) });
        };
        await turnstile.penalize(one, 3600);
        const throttled = await sentBy(t, async (it) => {
          const response = call(it, adapt(turnstile, one));
          await setImmediate();
          it.fill("b");
          await Promise.all([response, operate(address, "resume", one)]);
        });
        assert.deepEqual(throttled, await sentBy(t, (it) => call(it, axios)));
      });
    }
  }

  await t.test("an interceptor gets the very instance if that has not changed", async (t) => {
    const { url } = await startPlatform(t);
    const [api, data] = [throttledAxios(turnstile, hourly(), axios), new Secret()];
    api.interceptors.request.use((config) => {
      assert.equal(config.data, data);
      return config;
    });
    await api.post(url, data, { proxy: false });
  });

  await t.test("a redirect and a pause belong to the customer of the call", async (t) => {
    const refusal = { status: 429, headers: { "retry-after": "3000" } };
    const { url, seen } = await startPlatform(t, redirect(307, "/moved"), refusal);
    const [first, second] = [hourly(), hourly()];
    const [reused, request] = [{ ...first }, new Request(url, { headers: { key: "a" } })];
    const response = throttledFetch(turnstile, reused)(request);
    reused.connection = second.connection;
    request.headers.set("key", "b");
    await response;
    assert.equal(await pauseOf(turnstile, second), 0);
    assert.notEqual(await pauseOf(turnstile, first), 0);
    assert.equal(seen.map(({ headers }) => headers["key"]).join(), "a,a");
  });
});
