/** A worker of BullMQ. It also adds the jobs that the test leaves in files. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

import { load, record, runJob, settings } from "./steps.mjs";

const { Queue, Worker } = load("bullmq");
const { withTurnstile } = load("@turnstile/client/bullmq");

const connection = { host: "127.0.0.1", port: Number(new URL(settings.server).port) };
const processor = (job) => runJob(job.data);
const worker = new Worker("jobs", settings.isPlain ? processor : withTurnstile(processor), {
  connection,
  concurrency: settings.slots,
  // By default, BullMQ needs a minute to find the jobs of a killed worker.
  ...(settings.kills && { lockDuration: 5000, stalledInterval: 1000 }),
});
worker.on("active", (job) => record("delivered", job.data.id));
worker.on("failed", (job) => job?.finishedOn && record("failed", job.data.id));
let isStopping = false;
process.once("SIGTERM", async () => {
  isStopping = true;
  await worker.close();
  process.exit();
});
await worker.waitUntilReady();
record("ready", process.pid);

const queue = new Queue("jobs", { connection });
const optionsOf = ({ steps }) => ({
  attempts: settings.attempts || 1000,
  priority: steps.at(-1).connection.niceness,
});
while (!isStopping) {
  await setTimeout(20);
  if (!existsSync("jobs.json")) continue;
  const jobs = JSON.parse(readFileSync("jobs.json", "utf8"));
  await queue.addBulk(jobs.map((data) => ({ name: "job", data, opts: optionsOf(data) })));
  rmSync("jobs.json");
}
