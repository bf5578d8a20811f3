/** Checks what a node learns about the duration of a call. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { fromDuration, secondsOf } from "../src/base/duration.js";
import { grant } from "./support/answers.js";
import { client, connection, keepSessionsOpen } from "./support/client.js";
import { stall } from "./support/clock.js";
import { until } from "./support/processes.js";
import { startScriptedNode } from "./support/scripted_node.js";

/** Longer than a session stays open without a waiting request. */
const SLOW_CALL_MS = 250;

interface Report {
  readonly kind: "started" | "done";
  readonly hasAge: boolean;
  readonly seconds: number | undefined;
}

/** Starts a node that grants every request. Returns its client, and the reports that it gets. */
async function reporting(t: TestContext, reportStart: boolean, reportWithinMs?: bigint) {
  const reports: Report[] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    const { message } = request;
    if (message.case === "done") {
      const { startedAge, duration } = message.value;
      const seconds = duration && secondsOf(fromDuration(duration));
      reports.push({ kind: "done", hasAge: startedAge !== undefined, seconds });
    } else if (message.case === "started") {
      for (const { age, duration } of message.value.calls) {
        const seconds = duration && secondsOf(fromDuration(duration));
        reports.push({ kind: "started", hasAge: age !== undefined, seconds });
      }
    } else {
      grant(respond, request, { deliveryMs: 0n, reportStart, reportWithinMs });
    }
  });
  const first = async () => {
    await until("the node has a report", () => reports.length > 0);
    return reports[0];
  };
  return { turnstile: client(t, address), first };
}

for (const [name, reportStart] of [
  ["other requests wait", true],
  ["no other request waits", false],
] as const) {
  test(`the end of a call is its first report and has its duration if ${name}`, async (t) => {
    const { turnstile, first } = await reporting(t, reportStart, 30_000n);
    const rateLimit = { requestCount: 1, windowSeconds: 3600, guardSeconds: 30 };
    const began = performance.now();
    await turnstile.throttle({ ...connection(1, 1), rateLimit }, () => sleep(SLOW_CALL_MS + 5));
    const atMost = (performance.now() - began) / 1000;
    const { kind, hasAge, seconds = 0 } = (await first()) ?? {};
    assert.deepEqual([kind, hasAge], ["done", true]);
    assert.ok(seconds >= SLOW_CALL_MS / 1000 && seconds <= atMost, String(seconds));
  });
}

test("the session stays open for as long as the node wants a call's duration", async (t) => {
  const { turnstile, first } = await reporting(t, false, 30_000n);
  await turnstile.throttle(connection(1, 0.1), () => sleep(SLOW_CALL_MS));
  const { kind, seconds = 60 } = (await first()) ?? {};
  assert.deepEqual([kind, seconds < 60], ["done", true]);
});

test("a call that computes for longer than an idle session lasts has its duration", async (t) => {
  const { turnstile, first } = await reporting(t, true, 30_000n);
  await turnstile.throttle(connection(1, 60), async () => {
    stall(SLOW_CALL_MS);
    await sleep(1);
  });
  assert.equal((await first())?.kind, "done");
});

test("a call that throws may still be on its way", async (t) => {
  const { turnstile, first } = await reporting(t, true, 30_000n);
  await assert.rejects(turnstile.throttle(connection(1, 60), () => Promise.reject(new Error())));
  assert.deepEqual(await first(), { kind: "done", hasAge: true, seconds: 60 });
});

test("a call that outlasts the time for its report is reported as running", async (t) => {
  keepSessionsOpen(t);
  for (const reportStart of [true, false]) {
    const { turnstile, first } = await reporting(t, reportStart, 20n);
    const report = await turnstile.throttle(connection(1, 60), first);
    assert.deepEqual(report, { kind: "started", hasAge: true, seconds: 60 });
  }
});

test("the start of a call that outlasts its session is reported", async (t) => {
  const { turnstile, first } = await reporting(t, false);
  const report = await turnstile.throttle(connection(1, 1), first);
  assert.deepEqual(report, { kind: "started", hasAge: true, seconds: undefined });
});

test("a node that allows no delay learns of the start immediately", async (t) => {
  const { turnstile, first } = await reporting(t, true);
  const report = await turnstile.throttle(connection(1, 60), first);
  assert.deepEqual(report, { kind: "started", hasAge: true, seconds: undefined });
});

test("the end of a permit's block reports that its call has returned", async (t) => {
  const { turnstile, first } = await reporting(t, true, 30_000n);
  {
    await using permit = await turnstile.acquire(connection(1, 60));
    permit.start();
    await sleep(SLOW_CALL_MS + 5);
  }
  const { kind, seconds = 0 } = (await first()) ?? {};
  assert.equal(kind, "done");
  assert.ok(seconds >= SLOW_CALL_MS / 1000 && seconds < 60, String(seconds));
});

test("a permit that is handed on reports no return", async (t) => {
  const { turnstile, first } = await reporting(t, true, 30_000n);
  const permit = await turnstile.acquire(connection(1, 60));
  permit.handOn(); // eslint-disable-line @typescript-eslint/no-unsafe-call
  assert.deepEqual(await first(), { kind: "done", hasAge: true, seconds: undefined });
});
