/**
 * A backlog of BullMQ jobs in a cluster whose owner is killed midway. TURNSTILE_TEST_LONG=1 runs
 * 2,000 jobs, and also checks the figures that depend on the speed of the machine.
 */
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";

import { startJobs, WITH_REDIS } from "./support/bullmq.js";
import type { JobEvent, WorkerPlan } from "./support/bullmq_worker.js";
import { client } from "./support/client.js";
import { IS_LONG, kill, ownerOf, start, startCluster, until } from "./support/processes.js";

const { count, requestCount, windowSeconds, pauseSeconds, deferAfterSeconds } = IS_LONG
  ? { count: 2000, requestCount: 100, windowSeconds: 3, pauseSeconds: 20 }
  : { count: 120, requestCount: 20, windowSeconds: 1, pauseSeconds: 2, deferAfterSeconds: 1 };
const WORKERS = IS_LONG ? 4 : 2;
const WORKER = fileURLToPath(new URL("support/bullmq_worker.js", import.meta.url));

const limit = { requestCount, windowSeconds };

for (const pace of IS_LONG ? [false, true] : [false]) {
  const name = `deferred jobs survive the death of their owner, pace: ${String(pace)}`;
  test(name, WITH_REDIS, (t) => runBacklog(t, pace));
}

async function runBacklog(t: TestContext, pace: boolean): Promise<void> {
  const rateLimit = { ...limit, headroom: { pace } };
  const github = { platform: "github", connection: "acme", rateLimit, niceness: 1 };
  const cluster = await startCluster(t);
  const nodes = cluster.map(({ address }) => address);
  const { queue, port, reach } = await startJobs(t);
  const producer = client(t, ...nodes);
  await producer.throttle({ ...github, connection: "other" }, () => 0);
  const owner = await ownerOf(cluster, github.platform, github.connection);

  const events = { delivery: [] as JobEvent[], call: [] as JobEvent[] };
  const plan: WorkerPlan = { redisPort: port, nodes, connection: github, deferAfterSeconds };
  for (let index = 0; index < WORKERS; index++) {
    const { stdout } = start(t, process.execPath, [WORKER, JSON.stringify(plan)]);
    createInterface({ input: stdout }).on("line", (line) => {
      const event = JSON.parse(line) as JobEvent;
      events[event.kind].push(event);
    });
  }
  const areReady = async () => (await queue.getWorkersCount()) >= WORKERS;
  await until("the workers are ready", areReady);

  // BullMQ puts a job that is due behind all jobs that have never run. So all are deferred first.
  await producer.penalize(github, pauseSeconds);
  const names = Array.from({ length: count }, (_, page) => `page ${page}`);
  await queue.addBulk(names.map((name) => ({ name, data: {} })));
  await until("a job is deferred", async () => {
    if ((await queue.getDelayedCount()) > 0) return true;
    // On a busy machine, the pause could end before any job has run.
    await producer.penalize(github, pauseSeconds);
    return false;
  });
  await until("half of the calls are made", () => events.call.length >= count / 2);
  await kill(owner.child, "SIGKILL");
  await until("all calls are made", () => events.call.length >= count);
  await reach("completed", count);

  const deliveries = events.delivery.length / count;
  const { windows, places } = distanceFromTurns(events.delivery, events.call);
  t.diagnostic(
    `${count} jobs, ${deliveries.toFixed(2)} deliveries per job, at most ${windows.toFixed(2)} windows or ` +
      `${places} places from their turns, ` +
      `${count - new Set(events.call.map(({ job }) => job)).size} lost`,
  );
  assert.deepEqual(events.call.map(({ job }) => job).sort(), names.sort());
  assert.ok(deliveries > 1, "no job was deferred");
  if (!IS_LONG) return;
  assert.ok(deliveries <= 4);
  // Without a pace, a whole window's jobs are due at once. The workers start some of them late,
  // and any job that arrives meanwhile gets their capacity.
  if (!pace) return;
  assert.ok(places <= requestCount);
  assert.ok(windows <= 1);
}

/** The largest distance of a call from its turn. The nth job to arrive has that of the nth call. */
function distanceFromTurns(deliveries: JobEvent[], calls: JobEvent[]) {
  const byTime = (a: JobEvent, b: JobEvent) => a.atSeconds - b.atSeconds;
  const turns = [...new Set(deliveries.sort(byTime).map(({ job }) => job))];
  let [seconds, places] = [0, 0];
  for (const [rank, { job, atSeconds }] of calls.sort(byTime).entries()) {
    const turn = turns.indexOf(job);
    seconds = Math.max(seconds, Math.abs(atSeconds - (calls[turn]?.atSeconds ?? atSeconds)));
    places = Math.max(places, Math.abs(rank - turn));
  }
  return { windows: seconds / windowSeconds, places };
}
