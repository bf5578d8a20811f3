import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { startLocalNode } from "@turnstile/client/dev";
import { Queue } from "bullmq";
import { Redis } from "ioredis";

const PAGES = 6;
const hasRedis = spawnSync("redis-server", ["--version"]).status === 0;

test("jobs of BullMQ", { skip: !hasRedis && "redis-server is not installed" }, async (t) => {
  const node = await startLocalNode();
  t.after(() => node.close());
  const address = await startRedis(t);
  const redis = new Redis(address);
  const queue = new Queue("imports", { connection: redis });
  t.after(async () => {
    await queue.close();
    redis.disconnect();
  });
  const jobs = await queue.addBulk(
    Array.from({ length: PAGES }, (_, page) => ({ name: "page", data: { page } })),
  );

  const operate = async (command: string) => {
    const url = `http://${node.address}/v1/connections/github/acme/${command}`;
    assert.equal((await fetch(url, { method: "POST" })).status, 204);
  };
  await operate("pause");

  const program = fileURLToPath(new URL("../bullmq_worker.js", import.meta.url));
  const worker = spawn(process.execPath, [program], {
    stdio: ["ignore", "pipe", "inherit"],
    env: {
      ...process.env,
      TURNSTILE_NODES: node.address,
      REDIS_URL: address,
    },
  });
  const ended = once(worker, "exit");
  t.after(() => worker.kill("SIGKILL"));
  while ((await queue.getDelayedCount()) === 0) {
    assert.equal(worker.exitCode, null);
    await setTimeout(20);
  }
  const resumedAt = performance.now();
  await operate("resume");
  const printed: string[] = [];
  for await (const line of createInterface({ input: worker.stdout })) {
    printed.push(line);
    if (printed.length === PAGES) worker.kill("SIGTERM");
  }
  assert.deepEqual(await ended, [0, null]);
  assert.deepEqual(
    printed.sort(),
    [0, 1, 2, 3, 4, 5].map((page) => `page ${page}`),
  );
  assert.ok(performance.now() - resumedAt >= 2000, "more than two calls were made per second");

  let starts = 0;
  for (const { id = "" } of jobs) starts += (await queue.getJob(id))?.attemptsStarted ?? 0;
  assert.ok(starts > PAGES, "no job returned to the queue");
});

/** Starts Redis in memory until the end of the test, and returns the path of its socket. */
async function startRedis(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "turnstile-redis-"));
  const socket = join(folder, "redis.sock");
  const args = ["--port", "0", "--unixsocket", socket, "--save", ""];
  const redis = spawn("redis-server", args, { stdio: ["ignore", "pipe", "inherit"] });
  t.after(async () => {
    redis.kill("SIGKILL");
    await rm(folder, { recursive: true });
  });
  for await (const line of createInterface({ input: redis.stdout })) {
    if (line.includes("ready to accept connections")) {
      redis.stdout.resume();
      return socket;
    }
  }
  throw new Error("redis-server has ended");
}
