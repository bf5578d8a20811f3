/** An activity lends its slot when a limit holds it up, but not when its own worker lags. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { Lane } from "../src/jobs/lane.js";
import { AcquireSender, hasUnsentAcquires } from "../src/session/acquire_sender.js";
import { enqueue } from "../src/session/inbox.js";
import type { PendingAcquire } from "../src/session/pending_acquire.js";
import { ActivitySeat, Seats } from "../src/temporal/seats.js";
import { ActivitySlots } from "../src/temporal/slots.js";
import { stall } from "./support/clock.js";
import { until } from "./support/processes.js";

function waitingActivity(): ActivitySeat {
  const seat = new ActivitySeat(new Seats(new ActivitySlots({ count: 1, maxLent: 1000 })), 0);
  seat.beginWait(new Lane("customer"));
  return seat;
}

/** Keeps acquires unsent, by adding one for each that leaves. Returns a function that stops. */
function overloadSender(t: TestContext): () => void {
  const sender = new AcquireSender();
  const send = () => {
    sender.push({ request: { niceness: 0 }, arrival: 0 } as PendingAcquire, send);
    return true;
  };
  for (let call = 0; call < 1000; call++) send();
  const stop = sender.drop.bind(sender, send);
  t.after(stop);
  return stop;
}

test("only the activity without a grant in the inbox lends its slot", async () => {
  const [granted, limited] = [waitingActivity(), waitingActivity()];
  for (let call = 0; call < 10; call++) enqueue(() => stall.bind(undefined, 20));
  let wasLent: boolean | undefined;
  enqueue(() => () => {
    wasLent = granted.isLent;
    granted.endWait();
  });
  await until("the limited activity lends", () => limited.isLent && wasLent !== undefined);
  assert.deepEqual([wasLent, granted.isLent], [false, false]);
});

test("unsent requests delay lending, but not forever", async (t) => {
  overloadSender(t);
  const beganMs = performance.now();
  const seat = waitingActivity();
  await until("the activity lends", () => seat.isLent);
  assert.ok(performance.now() - beganMs >= 2000);
});

test("the requests of a lost session do not count as unsent", (t) => {
  const loseSession = overloadSender(t);
  assert.ok(hasUnsentAcquires());
  loseSession();
  assert.ok(!hasUnsentAcquires());
});
