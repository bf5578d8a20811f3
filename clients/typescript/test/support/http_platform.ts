/** A scripted platform on loopback, and one way to call it through each HTTP library. */
import assert from "node:assert/strict";
import { createServer, type IncomingHttpHeaders, type Server } from "node:http";
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import type { TestContext } from "node:test";

import axios, { type AxiosInstance, type AxiosResponse } from "axios";

import {
  NotNowError,
  throttledAdapter,
  throttledAxios,
  throttledFetch,
  type AdaptorOptions,
  type AnyConnection,
  type ConnectionWithLimit,
  type Throttler,
} from "../../src/index.js";
import { connection } from "./client.js";
import { listen } from "./listen.js";

export interface Answer {
  readonly status?: number;
  readonly headers?: Record<string, string>;
  /** An iterable is sent in chunks. */
  readonly body?: string | Buffer | Iterable<string> | AsyncIterable<string>;
}

export interface Seen {
  readonly method: string;
  readonly target: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly at: number;
}

/** Gives its answers in order, and then 200. As a proxy, it answers in the same way. */
export interface Platform {
  readonly url: string;
  readonly port: number;
  readonly server: Server;
  readonly answers: Answer[];
  readonly seen: Seen[];
}

export async function startPlatform(t: TestContext, ...answers: Answer[]): Promise<Platform> {
  const seen: Seen[] = [];
  const server = createServer((request, response) => {
    const at = performance.now();
    const { method = "", url: target = "" } = request;
    const answer = (sent: string) => {
      seen.push({ method, target, headers: request.headers, body: sent, at });
      const { status = 200, headers, body = "{}" } = answers.shift() ?? {};
      response.writeHead(status, { "content-type": "application/json", ...headers });
      if (typeof body === "string" || Buffer.isBuffer(body)) response.end(body);
      else Readable.from(body).pipe(response);
    };
    text(request).then(answer, () => response.destroy());
  });
  const port = await listen(t, server);
  return { url: `http://127.0.0.1:${port}`, port, server, answers, seen };
}

export function redirect(status: number, location: string): Answer {
  return { status, headers: { location } };
}

/** An answer with server-sent events. */
export function events(...data: (Record<string, unknown> | string)[]): Answer {
  const body = data.map((one) => {
    if (typeof one === "string") return `data: ${one}\n\n`;
    const name = typeof one["type"] === "string" ? `event: ${one["type"]}\n` : "";
    return `${name}data: ${JSON.stringify(one)}\n\n`;
  });
  return { headers: { "content-type": "text/event-stream" }, body };
}

/** Makes a GET, or a POST if there is a body. */
export type Call = (url: string, body?: string) => Promise<{ status: number; body: Buffer }>;

type Library = (throttler: Throttler, to: AnyConnection, options?: AdaptorOptions) => Call;

type Adapt = (throttler: Throttler, to: AnyConnection, options?: AdaptorOptions) => AxiosInstance;

const byInstance: Adapt = (throttler, to, options) =>
  throttledAxios(throttler, () => to, axios, options);

function byAdapter(name: string): Adapt {
  return (throttler, to, options) =>
    axios.create({
      adapter: throttledAdapter(throttler, () => to, axios.getAdapter(name), options),
    });
}

/** Each way to get an instance of axios with a limit. */
export const AXIOS_ADAPTORS = Object.entries({
  throttledAxios: byInstance,
  throttledAdapter: byAdapter("http"),
});

function byAxios(responseType: "text" | "arraybuffer" | "stream", adapt: Adapt): Library {
  return (throttler, to, options) => async (url, data) => {
    const method = data === undefined ? "get" : "post";
    const response = await adapt(throttler, to, options)
      .request({ url, method, data, responseType, proxy: false })
      .catch((error: unknown) => {
        if (axios.isAxiosError(error) && error.code?.startsWith("ERR_BAD") && error.response) {
          return error.response;
        }
        throw error;
      });
    const { status, data: body } = response as AxiosResponse<string & Readable>;
    return { status, body: responseType === "stream" ? await buffer(body) : Buffer.from(body) };
  };
}

const byFetch: Library = (throttler, to, options) => async (url, body) => {
  const init = body === undefined ? {} : { method: "POST", body };
  const response = await throttledFetch(throttler, () => to, options)(url, init);
  return { status: response.status, body: Buffer.from(await response.arrayBuffer()) };
};

export const LIBRARIES = Object.entries({
  fetch: byFetch,
  axios: byAxios("text", byInstance),
  "axios for bytes": byAxios("arraybuffer", byAdapter("http")),
  "axios for a stream": byAxios("stream", byInstance),
  "axios for a stream of the web": byAxios("stream", byAdapter("fetch")),
});

/** A new connection whose charges stay for the whole test. */
export function hourly(count = 10, dimension: "units" | "tokens" = "units"): ConnectionWithLimit {
  const one = connection(count, 3600);
  return { ...one, rateLimit: { ...one.rateLimit, dimension } };
}

/** Checks that exactly so many units or tokens are charged. It takes the rest. */
export async function checkUsed(throttler: Throttler, one: ConnectionWithLimit, used: number) {
  const { requestCount, dimension } = one.rateLimit;
  const rest = { [dimension === "tokens" ? "tokens" : "cost"]: requestCount - used };
  await throttler.throttle(one, () => 0, { ...rest, timeoutSeconds: 60 });
  assert.equal(await throttler.tryAcquire(one, { tokens: 1 }), null);
}

/** For how many more seconds a connection with room is paused. */
export async function pauseOf(
  throttler: Throttler,
  one: AnyConnection,
): Promise<number | undefined> {
  try {
    return await throttler.throttle(one, () => 0, { maxWaitSeconds: 0 });
  } catch (error) {
    assert.ok(error instanceof NotNowError);
    return error.retryAfterSeconds;
  }
}
