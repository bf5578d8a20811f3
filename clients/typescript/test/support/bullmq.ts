/** Starts Redis, and the queues and workers of BullMQ. Each ends with its test. */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";

import { Queue, Worker, type Job, type Processor, type WorkerOptions } from "bullmq";

import { freePorts, kill, until } from "./processes.js";

/** The options of a test that needs Redis. */
export const WITH_REDIS = {
  skip: spawnSync("redis-server", ["--version"]).status !== 0 && "redis-server is not installed",
};

export interface Jobs {
  readonly port: number;
  readonly queue: Queue;
  /** Starts a worker of the queue. It has two slots, because with one no job makes way. */
  readonly work: (processor: Processor | string, options?: Partial<WorkerOptions>) => Worker;
  /** Waits until so many jobs are in a state. */
  readonly reach: (state: "completed" | "failed" | "delayed", count: number) => Promise<void>;
  /** Returns a job as Redis has it now. */
  readonly stored: (job: Job) => Promise<Job<unknown, unknown>>;
}

/** A sandbox would inherit the flags of Node's test runner, with which it cannot start. */
const SANDBOX = { workerForkOptions: { execArgv: [] }, workerThreadsOptions: { execArgv: [] } };

/** Starts Redis in memory, and returns a queue in it. */
export async function startJobs(t: TestContext): Promise<Jobs> {
  const [port = 0] = await freePorts(1);
  const args = ["--bind", "127.0.0.1", "--port", String(port), "--save", ""];
  const redis = spawn("redis-server", args, { stdio: ["pipe", "pipe", "inherit"] });
  const workers: Worker[] = [];
  const queues: Queue[] = [];
  t.after(async () => {
    await Promise.all(workers.map((worker) => worker.close(true)));
    await Promise.all(queues.map((queue) => queue.close()));
    await kill(redis, "SIGKILL");
  });
  for await (const line of createInterface({ input: redis.stdout })) {
    if (/ready to accept connections/i.test(line)) break;
  }
  redis.stdout.resume();
  const connection = { host: "127.0.0.1", port };
  const queue = new Queue("imports", { connection });
  queues.push(queue);
  return {
    port,
    queue,
    work: (processor, options = {}) => {
      const settings = { connection, concurrency: 2, ...SANDBOX, ...options };
      const worker = new Worker("imports", processor, settings);
      workers.push(worker);
      return worker;
    },
    reach: async (state, count) => {
      const hasReached = async () => (await queue.getJobCountByTypes(state)) >= count;
      await until(`${count} jobs are ${state}`, hasReached);
    },
    stored: async ({ id = "" }) => {
      const job = await queue.getJob(id);
      assert.ok(job !== undefined);
      return job;
    },
  };
}
