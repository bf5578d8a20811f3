/**
 * An emulated platform that serves lists in pages. It answers 401 to a call without its customer's
 * key, and 429 to a call beyond its customer's limit. It prints its address, and then each call.
 */
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";

import { crm } from "../src/connections.js";
import { pageOf } from "./lists.js";

/** The argument of the program, as JSON. */
export interface PlatformPlan {
  readonly keys: Record<string, string>;
  /** The time at which a call counts. A busy machine can delay its arrival by seconds. */
  readonly countsAt: "arrival" | "sending";
}

/** A line of the output, as JSON. */
export interface Call {
  readonly customer: string;
  readonly list: string;
  readonly page: number;
  readonly status: 200 | 401 | 429;
  /** In seconds, by the monotonic clock of the machine. */
  readonly at: number;
  /** Seconds from its sending to its arrival. Beyond the guard, it can cause a refusal. */
  readonly latency: number;
}

const { keys, countsAt } = JSON.parse(process.argv[2] ?? "") as PlatformPlan;
/** The times of each customer's accepted calls, in order. */
const accepted = new Map<string, number[]>();

const server = createServer((request, response) => {
  const call = judge(request);
  console.log(JSON.stringify(call));
  const { customer, list, page, status } = call;
  response.writeHead(status, { "content-type": "application/json" });
  response.end(JSON.stringify(status === 200 ? pageOf(customer, list, page) : {}));
}).listen(0, "127.0.0.1");
await once(server, "listening");
console.log(JSON.stringify({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }));

function judge({ url = "", headers }: IncomingMessage): Call {
  const sending = Number(headers["x-sent-at"]) / 1e9;
  const arrival = Number(process.hrtime.bigint()) / 1e9;
  const times = { at: { sending, arrival }[countsAt], latency: arrival - sending };
  const { pathname, searchParams } = new URL(url, "http://127.0.0.1");
  const [, customer = "", list = ""] = pathname.split("/");
  const call = { customer, list, page: Number(searchParams.get("page")), ...times };
  if (headers.authorization !== `Bearer ${keys[customer]}`) return { ...call, status: 401 };
  return { ...call, status: admit(customer, call.at) ? 200 : 429 };
}

/** Counts a call, unless some window would then have too many. */
function admit(customer: string, at: number): boolean {
  const { requestCount, windowSeconds } = crm(customer).rateLimit;
  const times = [...(accepted.get(customer) ?? []), at].sort((a, b) => a - b);
  const fits = times.every((time, index) => {
    return time - (times[index - requestCount] ?? -Infinity) >= windowSeconds;
  });
  if (fits) accepted.set(customer, times);
  return fits;
}
