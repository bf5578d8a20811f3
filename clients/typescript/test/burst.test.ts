import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";

import type { Burst, BurstResult } from "./support/burst_process.js";
import { connection } from "./support/client.js";
import { grantsOf, start, startNode, type Child } from "./support/processes.js";

const BURST_PROCESS = fileURLToPath(new URL("./support/burst_process.js", import.meta.url));

test("2,700 calls at 2,700 per 15 minutes start at once and in order", async (t) => {
  const { result } = await burst(t, 2700, 900);
  assert.ok(result.tookMs < 60_000, `a call has waited for the window: ${result.tookMs} ms`);
  assert.ok(result.cpuMs < 2000, `it took ${result.cpuMs} ms of CPU time`);
  assert.ok(result.isInOrder);
});

test("5,000 calls at 5,000 per second start at once, with few repeated grants", async (t) => {
  const { result, grants } = await burst(t, 5000, 1);
  assert.ok(result.cpuMs < 5000, `it took ${result.cpuMs} ms of CPU time`);
  assert.ok(grants < 7500, `there were ${grants} grants`);
});

test("500 calls at 500 per minute start at once on a quarter of a core", async (t) => {
  const { result } = await burst(t, 500, 60, limitToQuarterCore);
  assert.ok(result.tookMs < 60_000, `a call has waited for the window: ${result.tookMs} ms`);
});

/** Runs a process that makes as many calls at once as the limit allows. */
async function burst(
  t: TestContext,
  calls: number,
  windowSeconds: number,
  slowDown?: (t: TestContext, child: Child) => void,
): Promise<{ result: BurstResult; grants: number }> {
  const { address } = await startNode(t);
  const options: Burst = { node: address, connection: connection(calls, windowSeconds), calls };
  const child = start(t, process.execPath, [BURST_PROCESS, JSON.stringify(options)], {
    inheritStderr: true,
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  assert.equal((await lines.next()).value, "ready");
  slowDown?.(t, child);
  child.stdin.write("go\n");
  const result = JSON.parse(String((await lines.next()).value)) as BurstResult;
  const grants = await grantsOf(address);
  t.diagnostic(
    `${calls} calls took ${result.tookMs} ms, ${result.cpuMs} ms of CPU and ${grants} grants`,
  );
  return { result, grants };
}

/** Stops the process for 75 of each 100 ms. */
function limitToQuarterCore(t: TestContext, child: Child): void {
  const stop = () => {
    child.kill("SIGSTOP");
    setTimeout(() => child.kill("SIGCONT"), 75);
  };
  stop();
  const timer = setInterval(stop, 100);
  t.after(() => {
    clearInterval(timer);
  });
}
