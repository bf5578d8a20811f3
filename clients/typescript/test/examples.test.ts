/** Runs the programs in `examples`, which are compiled against the built package. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { startJobs, WITH_REDIS } from "./support/bullmq.js";
import { environment, operate, start, startNode, until } from "./support/processes.js";

const WORKER = fileURLToPath(new URL("../../examples/build/bullmq_worker.js", import.meta.url));
const PAGES = [0, 1, 2, 3, 4, 5];
const github = { platform: "github", connection: "acme" };

test("the worker of BullMQ defers its jobs, and keeps the limit", WITH_REDIS, async (t) => {
  const [{ address }, { queue, port }] = await Promise.all([startNode(t), startJobs(t)]);
  const jobs = await queue.addBulk(PAGES.map((page) => ({ name: "page", data: { page } })));
  await operate(address, "pause", github);
  const env = environment({ TURNSTILE_NODES: address, REDIS_URL: `redis://127.0.0.1:${port}` });
  const worker = start(t, process.execPath, [WORKER], { env, inheritStderr: true });
  const ended = once(worker, "exit");
  await until("a job is deferred", async () => {
    assert.equal(worker.exitCode, null);
    return (await queue.getDelayedCount()) > 0;
  });
  const resumedAt = performance.now();
  await operate(address, "resume", github);
  await queue.promoteJobs();

  const printed: string[] = [];
  for await (const line of createInterface({ input: worker.stdout })) {
    if (printed.push(line) === PAGES.length) worker.kill("SIGTERM");
  }
  assert.deepEqual(await ended, [0, null]);
  assert.deepEqual(
    printed.sort(),
    PAGES.map((page) => `page ${page}`),
  );
  assert.ok(performance.now() - resumedAt >= 2000, "more than two calls were made per second");
  let starts = 0;
  for (const { id = "" } of jobs) starts += (await queue.getJob(id))?.attemptsStarted ?? 0;
  assert.ok(starts > PAGES.length, "no job returned to the queue");
});
