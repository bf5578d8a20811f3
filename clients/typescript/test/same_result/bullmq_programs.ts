/** The processors that run without Turnstile and with it. None of them knows which it is. */
import { AsyncLocalStorage } from "node:async_hooks";
import { Agent, get as httpGet } from "node:http";
import { json } from "node:stream/consumers";

import { UnrecoverableError, type Job, type Processor } from "bullmq";

import { withTurnstile } from "../../src/bullmq/index.js";
import { throttledFetch, type ConnectionWithLimit, type Throttler } from "../../src/index.js";
import { graphAt, octokitAt } from "../support/sdks.js";
import { getJson, type Page } from "./support.js";

/** How a program reaches its platform. */
export interface Access {
  readonly url: string;
  /** Makes a call under the tight limit, or under one that always has room. */
  readonly call: <T>(fn: () => Promise<T>, options?: CallOptions) => Promise<T>;
  /** A `fetch` under the tight limit. */
  readonly fetch: typeof fetch;
}

interface CallOptions {
  readonly hasRoom?: boolean;
  readonly requestId?: string;
}

export type Program = (access: Access) => (job: Job) => Promise<unknown>;

/** Returns the processor of a program: a plain one, or one under the limit of `tight`. */
export function processorOf(
  program: Program,
  url: string,
  limit?: { throttler: Throttler; tight: ConnectionWithLimit },
): Processor {
  if (limit === undefined) return program({ url, call: (fn) => fn(), fetch });
  const { throttler, tight } = limit;
  const rateLimit = { ...tight.rateLimit, requestCount: 10_000 };
  const roomy = { ...tight, platform: "roomy", rateLimit };
  const call: Access["call"] = (fn, { hasRoom = false, requestId } = {}) =>
    throttler.throttle(hasRoom ? roomy : tight, fn, { requestId });
  const processor = program({ url, call, fetch: throttledFetch(throttler, tight) });
  return withTurnstile(processor, { connectionOf: () => tight });
}

const currentKey = new AsyncLocalStorage<string>();

function get<T>(url: string): Promise<T> {
  return getJson<T>(url, currentKey.getStore() ?? "no key");
}

const agent = new Agent({ keepAlive: true, maxSockets: 20 });

/** As `get`, but through a pool. `fetch` would open a socket for each call of a fan-out. */
function getPooled(url: string): Promise<unknown> {
  const headers = { authorization: `Bearer ${currentKey.getStore() ?? "no key"}` };
  return new Promise((resolve, reject) => {
    httpGet(url, { agent, headers }, (response) => {
      resolve(json(response));
    }).on("error", reject);
  });
}

function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}

/** Reads the pages of the customer in the job's name, and saves its cursor after each. */
export const paginate: Program =
  ({ url, call }) =>
  (job: Job<{ next: number | null; items: string[] }>) =>
    currentKey.run(job.name, async () => {
      const cursor = job.data;
      while (cursor.next !== null) {
        const { items, next } = await call(() => get<Page>(`${url}/pages/${cursor.next}?of=6`));
        cursor.items.push(...items);
        cursor.next = next;
        await job.updateData(cursor);
      }
      return cursor.items.length;
    });

/** Makes all its calls together, and saves nothing. */
export const fanOut: Program =
  ({ url, call }) =>
  ({ name, data }: Job<{ count: number }>) =>
    currentKey.run(name, () =>
      Promise.all(numbers(data.count).map((id) => call(() => getPooled(`${url}/users/${id}`)))),
    );

/** Calls two platforms in parallel with request ids, and reports which calls have failed. */
export const parallel: Program =
  ({ url, call }) =>
  ({ name, queueName }) =>
    currentKey.run(name, async () => {
      const part = (path: string, hasRoom: boolean) =>
        call(() => get(`${url}${path}`), { hasRoom, requestId: `${queueName}/${name}${path}` });
      const account = await part("/account", true);
      const parts = await Promise.allSettled([
        part("/profile", true),
        ...["/orders", "/missing/invoices", "/tickets"].map((path) => part(path, false)),
      ]);
      if (name === "closed") throw new UnrecoverableError("the account is closed");
      return [account, ...parts.map((one) => ("value" in one ? one.value : String(one.reason)))];
    });

/** Skips each item that fails for any reason, and saves its place after each. */
export const skipFailures: Program =
  ({ url, call }) =>
  (job: Job<{ done: number[]; skipped: string[] }>) =>
    currentKey.run(job.name, async () => {
      const { done, skipped } = job.data;
      for (const id of numbers(12).slice(done.length + skipped.length)) {
        try {
          await call(() => get(`${url}/${id % 4 === 0 ? "missing" : "items"}/${id}`));
          done.push(id);
        } catch (error) {
          skipped.push(String(error));
        }
        await job.updateData({ done, skipped });
        await job.updateProgress(id);
      }
      return `${done.length} of 12`;
    });

/** Reads pages through the SDK in the job's name, which retries failed calls by itself. */
export const throughSdk: Program =
  ({ url, fetch }) =>
  async (job: Job<{ next: number | null; items: string[] }>) => {
    const sdk = (job.name === "octokit" ? octokitAt : graphAt)(url, job.name, fetch);
    for (let { next, items } = job.data; next !== null;) {
      const page: Page = await sdk(`/pages/${next}?of=4`);
      [next, items] = [page.next, [...items, ...page.items]];
      await job.updateData({ next, items });
    }
    return job.name;
  };

/** The children of a flow read one file each. Their parent then reports all of them. */
export const flow: Program =
  ({ url, call }) =>
  (job) =>
    currentKey.run("acme", async () => {
      if (job.name !== "report") return await call(() => get(`${url}/files/${job.name}`));
      const files = Object.values(await job.getChildrenValues<{ path: string }>());
      const paths = files.map(({ path }) => path).sort();
      for (const step of ["draft", "check", "sign", "publish"])
        await call(() => get(`${url}/reports/${step}?files=${paths.length}`));
      return paths;
    });
