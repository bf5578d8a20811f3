/** Connectors that wrap their calls themselves. They run with a client and with a fake. */
import { AsyncLocalStorage } from "node:async_hooks";

import { gate } from "../support/holds.js";
import { FAN_OUT, getJson, type Expected, type Page, type Route } from "./support.js";

/** `throttle` for one connection, or a function that only calls `fn`. */
export type Limited = <T>(fn: () => T, signal?: AbortSignal) => Promise<Awaited<T>>;

export const unlimited: Limited = (fn) =>
  new Promise((resolve) => {
    resolve(fn() as never);
  });

export interface Program extends Expected {
  readonly name: string;
  readonly route?: Route;
  run(url: string, limited: Limited): Promise<unknown>;
}

const customer = new AsyncLocalStorage<string>();
const keyOfCustomer = () => customer.getStore() ?? "none";

function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}

async function forCustomers<T>(count: number, fn: () => Promise<T>): Promise<T[]> {
  return await Promise.all(numbers(count).map((number) => customer.run(`key-${number}`, fn)));
}

export const PROGRAMS: readonly Program[] = [
  {
    name: "customers page with their own keys, and resume at their checkpoints",
    calls: 6 * 5,
    route: ({ path }, repeats) =>
      path.startsWith("/pages/3") && repeats === 0 ? { status: 500 } : undefined,
    run: (url, limited) =>
      forCustomers(6, async () => {
        const saved = { next: 1 as number | null, items: [] as string[], errors: [] as string[] };
        const sync = async () => {
          while (saved.next !== null) {
            const path = `/pages/${saved.next}?of=4`;
            const page = await limited(() => getJson<Page>(url + path, keyOfCustomer()));
            saved.items.push(...page.items);
            saved.next = page.next;
          }
        };
        await sync().catch(async (error: unknown) => {
          saved.errors.push(String(error));
          await sync();
        });
        return saved;
      }),
  },
  {
    name: `a fan-out of ${FAN_OUT} calls of ten customers`,
    calls: FAN_OUT,
    run: async (url, limited) => {
      // As the pool of an HTTP library does, lanes bound the number of sockets.
      const lanes: Promise<unknown>[] = [];
      const get = (id: number) => {
        const key = keyOfCustomer();
        const lane = lanes[id % 25] ?? Promise.resolve();
        return (lanes[id % 25] = lane.then(() => getJson(`${url}/items/${id}`, key)));
      };
      return await forCustomers(10, () =>
        Promise.all(numbers(FAN_OUT / 10).map((id) => limited(() => get(id)))),
      );
    },
  },
  {
    name: "a catch-all handler skips the items that fail",
    calls: 9,
    isSequential: true,
    run: async (url, limited) => {
      const report = { stored: [] as unknown[], skipped: [] as string[] };
      for (const id of numbers(12)) {
        try {
          const item = await limited(() => {
            if (id % 4 === 0) throw new RangeError(`item ${id} has no address`);
            return getJson(`${url}/${id % 3 === 0 ? "missing" : "items"}/${id}`, "key");
          });
          report.stored.push(item);
        } catch (error) {
          report.skipped.push(String(error));
        }
      }
      return report;
    },
  },
  {
    name: "generators stream exports, and their readers stop early",
    calls: 6,
    route: ({ key }) =>
      key === "key-6" ? { status: 403 } : { chunks: numbers(5).map((row) => `${key}/${row}\n`) },
    run: (url, limited) =>
      forCustomers(6, async () => {
        const log: string[] = [];
        async function* rows() {
          try {
            const headers = { authorization: `Bearer ${keyOfCustomer()}` };
            const response = await fetch(`${url}/export`, { headers });
            if (!response.ok) throw new Error(`status ${response.status}`);
            yield* (await response.text()).split("\n");
          } finally {
            log.push(`closed for ${keyOfCustomer()}`);
          }
        }
        const stream = await limited(rows);
        try {
          for await (const row of stream) if (log.push(row) === 3) break;
        } catch (error) {
          log.push(String(error));
        }
        return log;
      }),
  },
  {
    name: "a cancelled import stops, and cleans up",
    calls: 4,
    isSequential: true,
    route: ({ path }) =>
      path === "/items/3"
        ? {
            chunks: (async function* () {
              yield "[";
              await gate().opened;
            })(),
          }
        : undefined,
    run: async (url, limited) => {
      const cancellation = new AbortController();
      const { signal } = cancellation;
      const download = async (id: number) => {
        const response = await fetch(`${url}/items/${id}`, { signal });
        if (id === 3) cancellation.abort();
        return await response.text();
      };
      const log: unknown[] = [];
      for (const id of numbers(5)) {
        const downloaded = limited(() => download(id), signal);
        log.push(await downloaded.catch((error: unknown) => (error as Error).name));
      }
      return [...log, await limited(() => getJson(`${url}/unlock`, "key"))];
    },
  },
  {
    name: "parallel calls start further calls that they do not wait for",
    calls: 4 * 6,
    run: (url, limited) =>
      forCustomers(4, async () => {
        const audits: Promise<unknown>[] = [];
        const get = (path: string) =>
          limited(async () => {
            audits.push(limited(() => getJson(`${url}/audit${path}`, keyOfCustomer())));
            return await getJson(url + path, keyOfCustomer());
          });
        const parts = await Promise.allSettled(["/user", "/missing/photo", "/teams"].map(get));
        const audited = (await Promise.all(audits)).map((audit) => JSON.stringify(audit)).sort();
        return {
          audited,
          parts: parts.map((it) => ("value" in it ? it.value : String(it.reason))),
        };
      }),
  },
];
