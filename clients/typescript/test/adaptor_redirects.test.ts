/** Each redirect takes a slot. The library without an adaptor shows what else must happen. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent } from "node:http";
import { Readable, type Duplex } from "node:stream";
import { test, type TestContext } from "node:test";

import axios, { type AxiosAdapter, type AxiosRequestConfig } from "axios";

import { throttledAdapter, throttledFetch, type Connection, type Throttler } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import {
  checkUsed,
  hourly,
  redirect,
  startPlatform,
  type Answer,
} from "./support/http_platform.js";
import { setVariables } from "./support/processes.js";

const http = axios.getAdapter("http");
const headers = { authorization: "a", cookie: "b=c", "x-key": "d", "content-language": "en" };

/** The answers of a platform, given the URL of another origin. */
const SCRIPTS: Record<string, (other: string) => Answer[]> = {
  ...Object.fromEntries(
    [300, 301, 302, 303, 307, 308].flatMap((status) => [
      [`${status} within the origin`, () => [redirect(status, "../b?c=d")]],
      [`${status} to another origin`, (other: string) => [redirect(status, `${other}/b`)]],
    ]),
  ),
  "a chain": (other) => [redirect(307, "/b"), redirect(303, "/c"), redirect(308, other)],
  "a loop": () => Array.from({ length: 30 }, () => redirect(302, "/a")),
  "no location": () => [{ status: 302 }],
  "another scheme": () => [redirect(302, "data:,text")],
  "a damaged location": () => [redirect(302, "http://[")],
  "credentials in the location": (other) => [redirect(302, other.replace("//", "//a:b@"))],
  "an error at the end": () => [redirect(302, "/b"), { status: 403, body: "Forbidden" }],
};

/** Makes a call without and with an adaptor, for each script. */
async function compare(
  t: TestContext,
  call: (url: string, limit?: [Throttler, Connection]) => Promise<unknown>,
) {
  const [platform, other] = [await startPlatform(t), await startPlatform(t)];
  for (const [name, script] of Object.entries(SCRIPTS)) {
    const observe = async (limit?: [Throttler, Connection]) => {
      platform.answers.splice(0, Infinity, ...script(other.url));
      const result = await call(`${platform.url}/a`, limit).catch((error: unknown) => {
        const { name, message, code } = error as Error & { code?: string };
        return { name, message, code };
      });
      const seen = [...platform.seen.splice(0), ...other.seen.splice(0)];
      return { result, seen: seen.map((request) => ({ ...request, at: 0 })) };
    };
    const [fake, one] = [new FakeTurnstile(), hourly(100)];
    const expected = await observe();
    assert.deepEqual({ name, ...(await observe([fake, one])) }, { name, ...expected });
    await checkUsed(fake, one, expected.seen.length);
  }
}

const stream = () => new Blob(["text"]).stream();

const FETCHES: Record<string, (url: string) => Parameters<typeof fetch>> = {
  GET: (url) => [new URL(url), { headers }],
  HEAD: (url) => [url, { method: "HEAD" }],
  POST: (url) => [url, { method: "post", headers, body: "text" }],
  PUT: (url) => [url, { method: "PUT", headers, body: new URLSearchParams({ a: "b" }) }],
  "a Request": (url) => [new Request(url, { method: "POST", headers, body: "text" })],
  "a Request with options": (url) => [new Request(url, { headers }), { method: "PUT", body: "a" }],
  "a Request as options": (url) => [url, new Request(url, { method: "DELETE", headers })],
  "a streamed body": (url) => [url, { method: "POST", body: stream(), duplex: "half" }],
  "manual redirects": (url) => [url, { redirect: "manual" }],
  "forbidden redirects": (url) => [new Request(url, { redirect: "error" })],
};

for (const [name, argumentsFor] of Object.entries(FETCHES)) {
  test(`fetch follows redirects as without a limit: ${name}`, async (t) => {
    await compare(t, async (to, limit) => {
      const response = await (limit ? throttledFetch(...limit) : fetch)(...argumentsFor(to));
      const shown = async (one: Response) => [
        one.status,
        one.url,
        one.redirected,
        await one.text(),
      ];
      return await Promise.all([response.clone(), response].map(shown));
    });
  });
}

const CONFIGS: Record<string, () => AxiosRequestConfig> = {
  GET: () => ({ headers, params: { a: 1 }, sensitiveHeaders: ["x-key"] }),
  POST: () => ({ method: "post", data: { a: 1 }, auth: { username: "a", password: "b" } }),
  "a streamed body": () => ({ method: "put", data: Readable.from(["a", "b"]) }),
  "an agent": () => ({ httpAgent: new Agent({ keepAlive: false }), maxRedirects: 2 }),
  "no redirects": () => ({ maxRedirects: 0 }),
  "a hook": () => ({ beforeRedirect: (options) => Object.assign(options, { path: "/hooked" }) }),
};

for (const [name, config] of Object.entries(CONFIGS)) {
  test(`axios follows redirects as without a limit: ${name}`, async (t) => {
    await compare(t, async (url, limit) => {
      const adapter = limit ? throttledAdapter(...limit, http) : http;
      const response = await axios.request<unknown>({ url, adapter, proxy: false, ...config() });
      const { res } = response.request as { res: { responseUrl: string } };
      return [response.status, response.data, res.responseUrl];
    });
  });
}

test("axios' adapter for fetch follows redirects through a throttled fetch", async (t) => {
  const { url } = await startPlatform(t, redirect(302, "/b"));
  const [fake, one] = [new FakeTurnstile(), hourly()];
  await axios.get(url, { adapter: "fetch", env: { fetch: throttledFetch(fake, one) } });
  await checkUsed(fake, one, 2);
});

test("a redirect has its own connection, or else that of its request", async (t) => {
  for (const library of ["fetch", "axios"]) {
    const { url } = await startPlatform(t, ...["/b", "/c", "/d"].map((to) => redirect(302, to)));
    const [fake, first, second] = [new FakeTurnstile(), hourly(), hourly()];
    const byPath: Record<string, Connection | null> = { "/a": first, "/b": second, "/c": null };
    const of = (to = "") => byPath[new URL(to).pathname] as Connection | null;
    const adapter: AxiosAdapter = throttledAdapter(fake, (config) => of(config.url), http);
    if (library === "fetch") await throttledFetch(fake, of)(`${url}/a`);
    else await axios.get(`${url}/a`, { adapter, proxy: false });
    await checkUsed(fake, first, 2);
    await checkUsed(fake, second, 1);
  }
});

test("without throttleRedirects, a request and its redirects have one slot", async (t) => {
  for (const library of ["fetch", "axios"]) {
    const { url, seen } = await startPlatform(t, redirect(302, "/b"), redirect(307, "/c"));
    const [fake, one, options] = [new FakeTurnstile(), hourly(1), { throttleRedirects: false }];
    const of = t.mock.fn(() => one);
    const adapter = throttledAdapter(fake, of, http, options);
    if (library === "fetch") await throttledFetch(fake, of, options)(url);
    else await axios.get(url, { adapter, proxy: false });
    assert.deepEqual([seen.length, of.mock.callCount(), fake.grants.length], [3, 1, 1]);
  }
});

test("axios keeps its proxy and the limit, also for redirects", async (t) => {
  const [platform, proxy] = [await startPlatform(t), await startPlatform(t)];
  setVariables(t, { http_proxy: proxy.url, no_proxy: "", NO_PROXY: "" });
  for (const config of [{}, { proxy: { protocol: "http", host: "127.0.0.1", port: proxy.port } }]) {
    const [fake, one] = [new FakeTurnstile(), hourly()];
    proxy.answers.push(redirect(302, "/b"));
    await axios.get(`${platform.url}/a`, { adapter: throttledAdapter(fake, one, http), ...config });
    const targets = proxy.seen.splice(0).map(({ target }) => target);
    assert.deepEqual(targets, [`${platform.url}/a`, `${platform.url}/b`]);
    await checkUsed(fake, one, 2);
  }
});

test("a redirect of axios to HTTPS uses TLS in the tunnel of a proxy", async (t) => {
  const { url, port, server, answers } = await startPlatform(t);
  // axios passes the host to TLS as a name, which must not be an IP address.
  answers.push(redirect(302, `https://localhost:${port}`));
  const adapter = throttledAdapter(new FakeTurnstile(), hourly(), http);
  const proxy = { protocol: "http", host: "127.0.0.1", port };
  const rejected = assert.rejects(axios.get(url, { adapter, proxy }));
  const [, tunnel] = (await once(server, "connect")) as [unknown, Duplex];
  tunnel.write("HTTP/1.1 200 OK\r\n\r\n");
  const [first] = (await once(tunnel, "data")) as [Buffer];
  tunnel.destroy();
  await rejected;
  const TLS_HANDSHAKE = 22;
  assert.equal(first[0], TLS_HANDSHAKE);
});

test("fetch keeps the dispatcher of a proxy for redirects", async () => {
  const dispatcher = Symbol("dispatcher") as unknown as NonNullable<RequestInit["dispatcher"]>;
  const used: unknown[] = [];
  const send: typeof fetch = (_, init) => {
    const isFirst = used.push(init?.dispatcher) === 1;
    return Promise.resolve(isFirst ? Response.redirect("http://127.0.0.1/b", 302) : new Response());
  };
  await throttledFetch(new FakeTurnstile(), hourly(), send)("http://127.0.0.1/a", { dispatcher });
  assert.deepEqual(
    used.map((one) => one === dispatcher),
    [true, true],
  );
});
