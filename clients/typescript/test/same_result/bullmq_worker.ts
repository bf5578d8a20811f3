/** A worker of BullMQ in a process of its own. It closes on SIGTERM, and prints when it begins to. */
import { Worker } from "bullmq";

import { Turnstile, type ConnectionWithLimit } from "../../src/index.js";
import { processorOf, skipFailures } from "./bullmq_programs.js";

/** The argument of the program, as JSON. */
export interface WorkerPlan {
  readonly redisPort: number;
  readonly queue: string;
  readonly url: string;
  /** Not set for the run without Turnstile. */
  readonly limit: { readonly node: string; readonly tight: ConnectionWithLimit } | undefined;
}

const { redisPort, queue, url, limit } = JSON.parse(process.argv[2] ?? "") as WorkerPlan;
const throttled = limit && { ...limit, throttler: new Turnstile({ nodes: [limit.node] }) };
const worker = new Worker(queue, processorOf(skipFailures, url, throttled), {
  connection: { host: "127.0.0.1", port: redisPort },
  lockDuration: 600_000,
  stalledInterval: 100,
});

process.once("SIGTERM", () => {
  void worker.close().then(() => process.exit());
  console.log("closing");
});
// The worker ends with its test, even if the test is killed.
process.stdin.resume().on("end", () => process.exit(1));
