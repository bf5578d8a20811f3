/** Each redirect takes a slot of its connection, also behind a proxy. */
import assert from "node:assert/strict";
import { once } from "node:events";
import type { Duplex } from "node:stream";
import { test } from "node:test";

import axios, { type AxiosAdapter } from "axios";

import { throttledAdapter, throttledFetch, type Connection } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { checkUsed, hourly, redirect, startPlatform } from "./support/http_platform.js";
import { setVariables } from "./support/processes.js";

const http = axios.getAdapter("http");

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
