/** A process that makes many calls at once after a line of input, and prints a `BurstResult`. */
import { once } from "node:events";

import { Turnstile, type ConnectionWithLimit } from "../../src/index.js";
import "./patience.js";

/** The arguments of the process. */
export interface Burst {
  readonly node: string;
  readonly connection: ConnectionWithLimit;
  readonly calls: number;
}

export interface BurstResult {
  readonly tookMs: number;
  /** Unlike `tookMs`, it does not grow on a busy machine. */
  readonly cpuMs: number;
  /** Whether the calls started in the order in which they were made. */
  readonly isInOrder: boolean;
}

const { node, connection, calls } = JSON.parse(process.argv[2] ?? "") as Burst;
const turnstile = new Turnstile({ nodes: [node] });
// This call opens the session.
await turnstile.throttle({ ...connection, connection: `${connection.connection}-first` }, () => 0);
console.log("ready");
await once(process.stdin, "data");

const began = performance.now();
const cpuBefore = process.cpuUsage();
const order: number[] = [];
const numbers = Array.from({ length: calls }, (_, number) => number);
await Promise.all(
  numbers.map((number) => turnstile.throttle(connection, () => order.push(number))),
);
const { user, system } = process.cpuUsage(cpuBefore);
const result: BurstResult = {
  tookMs: Math.round(performance.now() - began),
  cpuMs: Math.round((user + system) / 1000),
  isInOrder: order.every((number, index) => number === index),
};
console.log(JSON.stringify(result));
await turnstile.close();
process.exit(0);
