import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import type { ConnectionWithLimit } from "../src/index.js";
import { AcquireSender } from "../src/session/acquire_sender.js";
import type { PendingAcquire } from "../src/session/pending_acquire.js";
import type { Burst, BurstResult } from "./support/burst_process.js";
import { connection } from "./support/client.js";
import { IS_LONG, grantsOf, start, startNode, type Child } from "./support/processes.js";
import "./support/mockable_clock.js";

const BURST_PROCESS = fileURLToPath(new URL("./support/burst_process.js", import.meta.url));

const HOUR = 3600;

// In these tests, a call that lost its slot would wait for an hour.
test("2,700 calls that fit into a window start in order, with one grant each", async (t) => {
  const { result, grants } = await burst(t, connection(2700, HOUR));
  assert.ok(result.isInOrder);
  // One more call has opened the session.
  assert.equal(grants, 2700 + 1);
});

test("500 calls that fit into a window all start on a quarter of a core", async (t) => {
  await burst(t, connection(500, HOUR), limitToQuarterCore);
});

test("acquires leave in batches, which shrink after a grant has expired", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const [sender, send] = [new AcquireSender(), t.mock.fn(() => true)];
  for (let call = 0; call < 5000; call++)
    sender.push({ request: { niceness: 0 }, arrival: call } as PendingAcquire, send);
  await setImmediate();
  const sentAfter = (answers: number) => {
    const before = send.mock.callCount();
    for (let answer = 0; answer < answers; answer++) sender.onAnswer();
    return send.mock.callCount() - before;
  };
  assert.deepEqual([send.mock.callCount(), sentAfter(63), sentAfter(1)], [128, 0, 128]);
  sender.onExpiredGrant();
  assert.deepEqual([sentAfter(127), sentAfter(1)], [0, 64]);
});

test("the next batch has a resent acquire first, and includes other connections", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const sender = new AcquireSender();
  const sent: number[] = [];
  const push = (connection: string, niceness: number, arrival: number) => {
    const pending = { request: { connection, niceness }, arrival } as PendingAcquire;
    sender.push(pending, () => sent.push(arrival) > 0);
  };
  for (let call = 1; call < 5000; call++) push("backlog", 0, call);
  push("other", 5, 5000);
  push("backlog", 0, 0);
  await setImmediate();
  assert.deepEqual(sent, [...Array(127).keys(), 5000]);
});

// These bounds hold only on a machine that is otherwise idle.
if (IS_LONG) {
  test("2,700 calls at 2,700 per 15 minutes need little processor time", async (t) => {
    const { result } = await burst(t, connection(2700, 900));
    assert.ok(result.cpuMs < 2000, `it took ${result.cpuMs} ms of CPU time`);
  });

  test("5,000 calls at 5,000 per second start at once, with few repeated grants", async (t) => {
    const { result, grants } = await burst(t, connection(5000, 1));
    assert.ok(result.cpuMs < 5000, `it took ${result.cpuMs} ms of CPU time`);
    assert.ok(grants < 7500, `there were ${grants} grants`);
  });
}

/** Runs a process that makes as many calls at once as the limit allows. */
async function burst(
  t: TestContext,
  one: ConnectionWithLimit,
  slowDown?: (t: TestContext, child: Child) => void,
): Promise<{ result: BurstResult; grants: number }> {
  const { address } = await startNode(t);
  const calls = one.rateLimit.requestCount;
  const options: Burst = { node: address, connection: one, calls };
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
