/** A worker of BullMQ whose jobs make one call each. It prints a line for each delivery and each call. */
import { Worker } from "bullmq";

import { withTurnstile } from "../../src/bullmq/index.js";
import { Turnstile, type Connection } from "../../src/index.js";

/** The argument of the program, as JSON. */
export interface WorkerPlan {
  readonly redisPort: number;
  readonly nodes: string[];
  readonly connection: Connection;
  readonly deferAfterSeconds: number | undefined;
}

/** A line of the output, as JSON. The time is by the monotonic clock of the machine. */
export interface JobEvent {
  readonly kind: "delivery" | "call";
  readonly job: string;
  readonly atSeconds: number;
}

const plan = JSON.parse(process.argv[2] ?? "") as WorkerPlan;
const turnstile = new Turnstile({ nodes: plan.nodes });

function print(kind: JobEvent["kind"], job: string): void {
  console.log(JSON.stringify({ kind, job, atSeconds: Number(process.hrtime.bigint()) / 1e9 }));
}

const processor = withTurnstile(
  async ({ name }) => {
    await turnstile.throttle(plan.connection, () => {
      print("call", name);
    });
  },
  { connectionOf: () => plan.connection, deferAfterSeconds: plan.deferAfterSeconds },
);
const deliver: typeof processor = (job, token, signal) => {
  print("delivery", job.name);
  return processor(job, token, signal);
};
new Worker("imports", deliver, {
  connection: { host: "127.0.0.1", port: plan.redisPort },
  concurrency: 25,
});

// The worker ends with its test, even if the test is killed.
process.stdin.resume().on("end", () => process.exit());
