/** Clients in the workers of `node:cluster` and `worker_threads`, and in restarted processes. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";

import { AllocationClient, SupersededError } from "../src/index.js";
import { TURNSTILE, environment, run, startNode, until } from "./support/processes.js";
import type { Report } from "./support/shared_worker.js";

const WORKER = fileURLToPath(new URL("support/shared_worker.js", import.meta.url));

/** Starts a node on which no window ends during a test. Returns its address. */
async function nodeWithResource(t: TestContext, clientTimeout: string): Promise<string> {
  const { address } = await startNode(t, undefined, [`--client-timeout=${clientTimeout}`]);
  await run(TURNSTILE, ["allocations", "set", "api", "--limit=60000/10m", "--node", address]);
  return address;
}

/** All workers had one limit, and each got the whole share of the one before it. */
function check(reports: Report[]): void {
  const calls = reports.reduce((sum, report) => sum + report.calls, 0);
  assert.equal(calls, 3);
  assert.deepEqual(
    reports.map(({ rate }) => rate > 90),
    [true, true, true],
  );
}

test("a worker of a cluster gets the share of the killed one", async (t) => {
  const env = environment({ TURNSTILE_NODES: await nodeWithResource(t, "10m"), ID: randomUUID() });
  const { stdout } = await run(process.execPath, [WORKER], { env, timeout: 120_000 });
  check(JSON.parse(stdout) as Report[]);
});

test("a worker thread gets the share of the terminated one", { timeout: 120_000 }, async (t) => {
  const env = environment({ TURNSTILE_NODES: await nodeWithResource(t, "10m"), ID: randomUUID() });
  const reports: Report[] = [];
  while (reports.length < 3) {
    const worker = new Worker(WORKER, { env });
    t.after(() => worker.terminate());
    const [report] = (await once(worker, "message")) as [Report];
    reports.push(report);
    await worker.terminate();
  }
  check(reports);
});

test("a living former run keeps its share until its next heartbeat", async (t) => {
  const options = { nodes: [await nodeWithResource(t, "15s")], clientId: randomUUID() };
  const [older, newer] = [new AllocationClient(options), new AllocationClient(options)];
  t.after(() => Promise.all([older.stop(), newer.stop()]));
  const former = older.resource("api");
  await former.acquire();
  const { rate } = former;
  const later = newer.resource("api");
  await until("the share has moved", () => {
    assert.ok(former.rate + later.rate < rate + 1, `${former.rate} and ${later.rate}`);
    return later.rate === rate;
  });
  await assert.rejects(former.acquire(), SupersededError);
});
