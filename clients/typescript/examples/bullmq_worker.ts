/**
 * A BullMQ worker that calls a rate-limited API. A job that would wait for long is delayed until
 * its turn, before its code begins, so that the worker can do others.
 *
 *     npx tsc && node build/bullmq_worker.js
 */
import { Worker, type Job } from "bullmq";
import { Redis } from "ioredis";

import { throttle } from "@turnstile/client";
import { withTurnstile } from "@turnstile/client/bullmq";

const rateLimit = { requestCount: 2, windowSeconds: 1 };
const github = { platform: "github", connection: "acme", rateLimit };

async function importPage(job: Job<{ page: number }>): Promise<void> {
  await throttle(github, () => {
    console.log(`page ${job.data.page}`);
  });
}

const redis = new Redis(process.env["REDIS_URL"] ?? "redis://127.0.0.1:6379", {
  maxRetriesPerRequest: null,
});
const processor = withTurnstile(importPage, { connectionOf: () => github });
const worker = new Worker("imports", processor, { connection: redis, concurrency: 10 });

process.once("SIGTERM", () => {
  void worker.close().then(() => {
    redis.disconnect();
  });
});
