/**
 * A worker of `node:cluster` or `worker_threads`. It makes calls, gets the share of its allocation
 * id, reports both, and then waits until it is killed. The primary of a cluster only forks.
 */
import cluster from "node:cluster";
import { isMainThread, parentPort } from "node:worker_threads";

import { AllocationClient, tryThrottle } from "../../src/index.js";
import "./patience.js";

export interface Report {
  readonly calls: number;
  readonly rate: number;
}

async function work(): Promise<void> {
  const rateLimit = { requestCount: 3, windowSeconds: 3600 };
  const hourly = { platform: "test", connection: "hourly", rateLimit };
  let calls = 0;
  for (let left = 2; left > 0; left -= 1) calls += (await tryThrottle(hourly, () => 1)) ?? 0;
  const nodes = [process.env["TURNSTILE_NODES"] ?? ""];
  const api = new AllocationClient({ nodes, clientId: process.env["ID"] ?? "" }).resource("api");
  await api.acquire();
  const report: Report = { calls, rate: api.rate };
  if (isMainThread) process.send?.(report);
  else parentPort?.postMessage(report);
}

/** Starts three workers, each after the one before was killed, and prints their reports. */
function replaceWorkers(reports: Report[] = []): void {
  if (reports.length === 3) {
    console.log(JSON.stringify(reports));
    return;
  }
  const worker = cluster.fork();
  worker.on("message", (report: Report) => {
    worker.on("exit", () => {
      replaceWorkers([...reports, report]);
    });
    worker.process.kill("SIGKILL");
  });
}

if (isMainThread && cluster.isPrimary) replaceWorkers();
else void work();
