/**
 * What the differential programs share: a platform that records its calls, and the comparison.
 *
 * Each program runs without Turnstile, and with it under a tight limit. Its result and its effects
 * must be equal.
 */
import assert from "node:assert/strict";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";

import { listen } from "../support/listen.js";
import { IS_LONG } from "../support/processes.js";

/** The number of calls of a fan-out. */
export const FAN_OUT = IS_LONG ? 1000 : 200;

/** A request that has reached the platform. */
export interface Call {
  /** The bearer token, or `""`. */
  readonly key: string;
  readonly method: string;
  /** With the query. */
  readonly path: string;
  readonly body: string;
}

export interface Reply {
  readonly status?: number;
  readonly headers?: Record<string, string>;
  readonly json?: unknown;
  /** Sent one by one, in place of `json`. */
  readonly chunks?: Iterable<string> | AsyncIterable<string>;
}

/**
 * Answers a call, or returns `undefined` for the default answer. `repeats` is the number of equal
 * calls before this one.
 */
export type Route = (
  call: Call,
  repeats: number,
  headers: IncomingHttpHeaders,
) => Reply | undefined | Promise<Reply | undefined>;

/** The default answer to `/pages/2?of=5`. Pages count from 1. */
export interface Page {
  readonly items: string[];
  readonly next: number | null;
}

export interface MockPlatform {
  readonly url: string;
  /** In order of arrival. */
  readonly calls: readonly Call[];
  /** The largest number of calls that were unanswered together. */
  readonly peak: number;
}

/** What a run of a program has returned, stored or failed with, and what its platform has seen. */
export interface Outcome<R = unknown> {
  readonly result: R;
  readonly calls: readonly Call[];
}

export interface Expected {
  /** Number of calls without Turnstile. It keeps two runs that do nothing from being equal. */
  readonly calls: number;
  /** Whether the program makes its calls one after the other, so that their order counts. */
  readonly isSequential?: boolean;
}

/**
 * Starts a platform on loopback. Unless `route` answers, `/pages/N?of=M` returns a `Page`,
 * `/missing/…` has the status 404, and any other path returns `{ key, path }`.
 */
export async function startMockPlatform(t: TestContext, route?: Route): Promise<MockPlatform> {
  const calls: Call[] = [];
  const counts = new Map<string, number>();
  const load = { now: 0, peak: 0 };
  const answer = async (call: Call, response: ServerResponse) => {
    const repeats = counts.get(lineOf(call)) ?? 0;
    counts.set(lineOf(call), repeats + 1);
    calls.push(call);
    load.peak = Math.max(load.peak, ++load.now);
    const {
      status = 200,
      headers,
      json,
      chunks,
    } = (await route?.(call, repeats, response.req.headers)) ?? usual(call);
    load.now -= 1;
    response.writeHead(status, { "content-type": "application/json", ...headers });
    if (chunks === undefined) response.end(JSON.stringify(json ?? {}));
    else Readable.from(chunks).pipe(response);
  };
  const server = createServer((request, response) => {
    const { method = "", url: path = "", headers } = request;
    const key = headers.authorization?.replace(/^Bearer /, "") ?? "";
    text(request)
      .then((body) => answer({ key, method, path, body }, response))
      .catch(() => response.destroy());
  });
  return {
    url: `http://127.0.0.1:${await listen(t, server)}`,
    calls,
    get peak() {
      return load.peak;
    },
  };
}

/** Makes a GET as a connector would. Throws if the status is not 2xx. */
export async function getJson<T = unknown>(
  url: string,
  key: string,
  signal?: AbortSignal,
): Promise<T> {
  const headers = { authorization: `Bearer ${key}` };
  const response = await fetch(url, { headers, signal: signal ?? null });
  const body = (await response.json()) as T;
  if (!response.ok) throw new Error(`status ${response.status} for ${new URL(url).pathname}`);
  return body;
}

/** Checks that a run with Turnstile has done what the run without it has. */
export function assertSameResult<R>(
  without: Outcome<R>,
  throttled: Outcome<R>,
  { calls, isSequential = false }: Expected,
): void {
  assert.ok(calls > 0, "a program must call its platform");
  assert.equal(without.calls.length, calls, "the calls without Turnstile");
  assert.notEqual(without.result, undefined, "a program must have a result");
  assert.deepEqual(throttled.result, without.result);
  const effectsOf = (outcome: Outcome<R>) => {
    const all = outcome.calls.map(lineOf);
    return isSequential ? all : all.sort();
  };
  assert.deepEqual(effectsOf(throttled), effectsOf(without));
}

function lineOf({ key, method, path, body }: Call): string {
  return `${key} ${method} ${path} ${body}`;
}

function usual({ key, path }: Call): Reply {
  if (path.startsWith("/missing/")) return { status: 404 };
  const [, number, last] = /\/pages\/(\d+)\?of=(\d+)/.exec(path)?.map(Number) ?? [];
  if (number === undefined || last === undefined) return { json: { key, path } };
  const items = ["a", "b"].map((item) => `${key}/${number}${item}`);
  return { json: { items, next: number < last ? number + 1 : null } satisfies Page };
}
