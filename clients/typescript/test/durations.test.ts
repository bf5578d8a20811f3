/** Checks what a node learns about the duration of a call. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { fromDuration, secondsOf } from "../src/base/duration.js";
import { grant } from "./support/answers.js";
import { client, connection } from "./support/client.js";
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

test("a call that computes for longer than an idle session lasts has its duration", async (t) => {
  const { turnstile, first } = await reporting(t, true, 30_000n);
  await turnstile.throttle(connection(1, 60), async () => {
    stall(SLOW_CALL_MS);
    await sleep(1);
  });
  assert.equal((await first())?.kind, "done");
});

test("the start of a call that outlasts its session is reported", async (t) => {
  const { turnstile, first } = await reporting(t, false);
  const report = await turnstile.throttle(connection(1, 1), first);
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
