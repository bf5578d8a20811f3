/** A worker process of BullMQ. */
import { closeClient, connectionOf, load, record, Refused, runJob, settings } from "./job.mjs";

const { Queue, Worker } = load("bullmq");
const { Redis } = load("ioredis");

const connection = new Redis(settings.server, { maxRetriesPerRequest: null });

function processorOf(name) {
  const processor = (job) => runJob(job.data);
  if (settings.mode === "plain") return processor;
  if (settings.mode === "integration") {
    const options = { connectionOf: (job) => connectionOf(job.data) };
    return load("@turnstile/client/bullmq").withTurnstile(processor, options);
  }
  // This is BullMQ's "manual rate limit": the queue rests, and the job uses no attempt.
  const queue = new Queue(name, { connection });
  return (job) =>
    processor(job).catch(async (error) => {
      if (!(error instanceof Refused)) throw error;
      await queue.rateLimit(1000 * error.retryAfterSeconds);
      throw Worker.RateLimitError();
    });
}

function start(name, concurrency) {
  return new Worker(name, processorOf(name), { connection, concurrency })
    .on("active", (job) => record("delivered", job.data.id))
    .on("error", console.error)
    .on("failed", (job, error) => {
      console.error(error);
      if (job?.finishedOn) record("failed", job.data.id);
    });
}

const workers = [
  start("jobs", settings.slots),
  ...Object.entries(settings.customerQueues).map(([name, { slots }]) => start(name, slots)),
];
process.once("SIGTERM", async () => {
  await Promise.all(workers.map((worker) => worker.close()));
  await closeClient();
  process.exit();
});
await Promise.all(workers.map((worker) => worker.waitUntilReady()));
record("ready", process.pid);
