/** Each redirect takes a slot. The library without an adaptor shows what else must happen. */
import assert from "node:assert/strict";
import { Agent } from "node:http";
import { Readable } from "node:stream";
import { test, type TestContext } from "node:test";

import axios, { type AxiosRequestConfig } from "axios";

import { throttledFetch, type Connection, type Throttler } from "../../src/index.js";
import { FakeTurnstile } from "../../src/testing/index.js";
import {
  AXIOS_ADAPTORS,
  checkUsed,
  hourly,
  redirect,
  startPlatform,
  type Answer,
} from "../support/http_platform.js";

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

for (const [way, adapt] of AXIOS_ADAPTORS) {
  for (const [name, config] of Object.entries(CONFIGS)) {
    test(`${way} follows redirects as without a limit: ${name}`, async (t) => {
      await compare(t, async (url, limit) => {
        const api = limit ? adapt(...limit) : axios;
        const response = await api.request<unknown>({ url, proxy: false, ...config() });
        const { res } = response.request as { res: { responseUrl: string } };
        return [response.status, response.data, res.responseUrl];
      });
    });
  }
}
