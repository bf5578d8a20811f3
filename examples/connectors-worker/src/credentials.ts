/** Keeps the key of the current customer in async storage, so that no function passes it on. */
import { AsyncLocalStorage } from "node:async_hooks";

/** Stands for a store of secrets. */
const KEYS = JSON.parse(process.env["CUSTOMER_KEYS"] ?? "{}") as Record<string, string>;

const currentKey = new AsyncLocalStorage<string>();

/** Runs `fn` with the key of a customer. */
export function asCustomer<T>(customer: string, fn: () => T): T {
  const key = KEYS[customer];
  if (key === undefined) throw new Error(`the customer "${customer}" has no key in CUSTOMER_KEYS`);
  return currentKey.run(key, fn);
}

/** Sends a request with the key of the current customer. */
export async function fetchWithKey(url: string): Promise<Response> {
  const headers = {
    authorization: `Bearer ${currentKey.getStore() ?? ""}`,
    // Only the scenario's platform reads this header.
    "x-sent-at": String(process.hrtime.bigint()),
  };
  return await fetch(url, { headers });
}
