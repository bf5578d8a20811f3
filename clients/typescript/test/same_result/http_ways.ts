/**
 * Runs a program that uses HTTP libraries without Turnstile, with each adaptor and through the
 * gateway, and compares what it gets and what two origins receive.
 */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";

import axios, { type AxiosInstance, type CreateAxiosDefaults } from "axios";

import {
  throttledAdapter,
  throttledAxios,
  throttledFetch,
  type AnyConnection,
  type Throttler,
} from "../../src/index.js";
import { client } from "../support/client.js";
import { TURNSTILE, run, startNode, until, waitersOf } from "../support/processes.js";
import { startMockPlatform, type Call, type Reply, type Route } from "./support.js";

interface Libraries {
  readonly fetch: typeof fetch;
  readonly createAxios: (config?: CreateAxiosDefaults) => AxiosInstance;
}

/** What a program works with. */
export interface World extends Libraries {
  readonly url: string;
  /** An access token, which is replaced while the first request waits. */
  readonly token: () => string;
}

type Way = "instance" | "adapter" | "gateway";

export interface Program {
  readonly name: string;
  /** Number of calls without Turnstile. It keeps two runs that do nothing from being equal. */
  readonly calls: number;
  /** Answers at both origins. `other` is the URL of the second one. */
  readonly route?: (call: Call, repeats: number, other: string) => ReturnType<Route>;
  /** By `throttledAxios`, by `throttledAdapter` and through the gateway. Default: all. */
  readonly ways?: readonly Way[];
  run(world: World): Promise<unknown>;
}

/** The ways of a program whose libraries `throttledAxios` does not concern. */
export const WITHOUT_AXIOS: readonly Way[] = ["instance", "gateway"];

/** A request for this path gets no answer. It is not compared, as it may not arrive. */
export const SILENT = "/silent";

/** These describe one hop, and not a request. The body itself is compared. */
const HOP_HEADERS = ["host", "connection", "content-length", "transfer-encoding", "turnstile-hop"];

const PLAIN: Libraries = {
  fetch,
  createAxios: (config) => axios.create({ proxy: false, ...config }),
};

export const customer = new AsyncLocalStorage<string>();

export async function forCustomers<T>(fn: (key: string) => Promise<T>): Promise<T[]> {
  return await Promise.all(["a", "b", "c", "d"].map((key) => customer.run(key, fn, key)));
}

/** What a program sees of a response or an error of axios. */
export async function outcomeOf(request: Promise<{ status: number; data: unknown }>) {
  return await request.then(
    ({ status, data }) => [status, data],
    (error: unknown) => {
      assert.ok(axios.isAxiosError(error), String(error));
      return [error.name, error.code, error.message, error.response?.data as unknown];
    },
  );
}

export function testPrograms(subject: string, programs: readonly Program[]): void {
  test(`${subject} are the same with Turnstile`, async (t) => {
    const { address } = await startNode(t, undefined, ["--gateway-allow-hosts", "127.0.0.1"]);
    const turnstile = client(t, address);
    for (const program of programs) {
      const origins = await startOrigins(t, program);
      const result = await program.run({ ...PLAIN, url: origins.url, token: () => "new" });
      assert.equal(origins.received.length, program.calls, program.name);
      assert.notEqual(result, undefined, "a program must have a result");
      for (const way of program.ways ?? (["instance", "adapter", "gateway"] as const)) {
        await t.test(`${program.name}: ${way}`, async (t) => {
          const { url, received } = await startOrigins(t, program);
          const throttled = await (way === "gateway"
            ? runAtGateway(address, program, url)
            : runWithAdaptors({ address, turnstile }, program, url, way, received));
          assert.deepEqual(throttled, result);
          assert.deepEqual(received.toSorted(), origins.received.toSorted());
        });
      }
    }
  });
}

async function startOrigins(t: TestContext, { route }: Program) {
  const received: string[] = [];
  const recording =
    (origin: string): Route =>
    (call, repeats, headers) => {
      if (call.path === SILENT) return new Promise<Reply>(() => undefined);
      const lines = Object.entries(headers).filter(([name]) => !HOP_HEADERS.includes(name));
      received.push(JSON.stringify([origin, call.method, call.path, lines.sort(), call.body]));
      return route?.(call, repeats, other.url);
    };
  const other = await startMockPlatform(t, recording("other"));
  const { url } = await startMockPlatform(t, recording("platform"));
  return { url, received };
}

/** Another caller has the only place until the program waits, so it waits on any machine. */
async function runWithAdaptors(
  { address, turnstile }: { address: string; turnstile: Throttler },
  program: Program,
  url: string,
  way: Way,
  received: readonly string[],
): Promise<unknown> {
  const rateLimits = [
    { maxConcurrent: 1, leaseSeconds: 3600 },
    { requestCount: 10, windowSeconds: 0.1 },
  ];
  const connection: AnyConnection = { platform: "crm", connection: randomUUID(), rateLimits };
  const adapter = throttledAdapter(turnstile, connection, axios.getAdapter("http"));
  const base =
    way === "adapter" ? axios.create({ adapter }) : throttledAxios(turnstile, connection, axios);
  let token = "expired";
  const world: World = {
    url,
    token: () => token,
    fetch: throttledFetch(turnstile, connection),
    createAxios: (config) => base.create({ proxy: false, ...config }),
  };
  const other = await turnstile.acquire(connection);
  const holdBack = async () => {
    await until("it waits", async () => (await waitersOf(address, connection)) > 0);
    assert.deepEqual(received, []);
    token = "new";
    await other.giveBack();
  };
  const [result] = await Promise.all([program.run(world), holdBack()]);
  return result;
}

async function runAtGateway(address: string, program: Program, url: string): Promise<unknown> {
  const name = `crm-${randomUUID()}`;
  const upstream = [name, "--url", url, "--limit", "10/100ms"];
  await run(TURNSTILE, ["upstreams", "set", ...upstream, "--node", address]);
  const proxied = `http://${address}/proxy/${name}`;
  return await program.run({ ...PLAIN, url: proxied, token: () => "new" });
}
