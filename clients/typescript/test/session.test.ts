import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";

import { ClosedError } from "../src/index.js";
import { fromDuration, toDuration } from "../src/base/duration.js";
import type { SessionRequest } from "../src/gen/turnstile/v1/throttle_pb.js";
import { grant, MILLISECOND } from "./support/answers.js";
import { client, connection, keepSessionsOpen } from "./support/client.js";
import { stopClocks } from "./support/clock.js";
import { until } from "./support/processes.js";
import { startScriptedNode, type Respond } from "./support/scripted_node.js";

/** Keeps the event loop busy. */
function spin(ms: bigint): void {
  const end = process.hrtime.bigint() + ms * MILLISECOND;
  while (process.hrtime.bigint() < end);
}

test("a grant that expires while the process is busy is requested again", async (t) => {
  const advance = stopClocks(t);
  const sent: unknown[] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    if (request.message.case !== "done") sent.push(request.message.case);
    if (request.message.case === "acquire") grant(respond, request, { deliveryMs: 20n });
  });
  const turnstile = client(t, address);
  const one = connection(1, 1);
  // Both grants arrive together. The first call works for longer than the bound of the second.
  const left: number[] = [];
  await turnstile.throttle(one, () => 0);
  await Promise.all([
    turnstile.throttle(one, () => {
      advance(30);
    }),
    turnstile.throttle(one, (permit) => left.push(permit.startWithinSeconds)),
  ]);
  assert.deepEqual([sent, left], [Array(4).fill("acquire"), [0.02]]);
});

test("starts are reported together, with ages that include synchronous work", async (t) => {
  const advance = stopClocks(t);
  const unanswered: [SessionRequest, Respond][] = [];
  const reports: SessionRequest["message"][] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    if (request.message.case === "acquire") unanswered.push([request, respond]);
    else reports.push(request.message);
    if (unanswered.length < 8) return;
    for (const [acquire, reply] of unanswered.splice(0))
      grant(reply, acquire, { ageMs: 2n, reportStart: true });
  });
  const turnstile = client(t, address);
  const one = connection(8, 1);
  keepSessionsOpen(t);
  const batches = () =>
    reports.flatMap((report) => (report.case === "started" ? [report.value.calls] : []));
  const call = async (place: number) => {
    if (place === 0) advance(5);
    await until("the node has received all starts", () => batches().flat().length === 8);
  };
  await Promise.all(
    Array.from({ length: 8 }, (_, place) => turnstile.throttle(one, () => call(place))),
  );
  await until(
    "the node has received all ends",
    () => reports.filter((end) => end.case === "done").length === 8,
  );
  const started = batches();
  assert.equal(started.flat().length, 8);
  assert.ok(started.length < 8, `there were ${started.length} reports`);
  const age = started[0]?.[0]?.age;
  assert.ok(age !== undefined && fromDuration(age) >= 7n * MILLISECOND);
  for (const end of reports) if (end.case === "done") assert.equal(end.value.startedAge, undefined);
});

test("the end of a call reports its start if that was not reported before", async (t) => {
  const advance = stopClocks(t);
  const ages: bigint[] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    const { message } = request;
    if (message.case === "acquire") grant(respond, request, { ageMs: 1n, deliveryMs: 80n });
    if (message.case === "done")
      ages.push(fromDuration(message.value.startedAge ?? toDuration(-1n)));
  });
  const turnstile = client(t, address);
  const one = connection(3, 1);
  keepSessionsOpen(t);
  await turnstile.throttle(one, () => 0);
  // The client measures the age of a grant in the turn after the start.
  const work = (ms: number) => setImmediate(ms).then(advance);
  await turnstile.throttle(one, () => work(50));
  // A permit without `start` counts as started at the delivery bound of 80 ms.
  for (const isReported of [false, true]) {
    const permit = await turnstile.acquire(one);
    if (isReported) permit.start();
    await work(90);
    permit.done(); // eslint-disable-line @typescript-eslint/no-unsafe-call
  }
  await until("the node has received all ends", () => ages.length === 4);
  assert.deepEqual(ages, [MILLISECOND, MILLISECOND, 80n * MILLISECOND, MILLISECOND]);
});

test("calls that work for long before their requests leave start one by one", async (t) => {
  const unanswered: [SessionRequest, Respond][] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    if (request.message.case !== "acquire") return;
    // The four grants are sent together.
    if (unanswered.push([request, respond]) === 4)
      for (const [acquire, reply] of unanswered) grant(reply, acquire, { deliveryMs: 60_000n });
  });
  const turnstile = client(t, address);
  const one = connection(1, 1);
  // Like `fetch`, which connects and writes to its socket only after it has returned.
  const events: string[] = [];
  const call = async () => {
    events.push("start");
    await setImmediate();
    events.push("send");
    spin(12n);
  };
  await Promise.all([1, 2, 3, 4].map(() => turnstile.throttle(one, call)));
  assert.equal(events.join(" "), "start send start send start send start send");
});

test("a grant is returned if its caller aborts before the start", async (t) => {
  const unanswered: [SessionRequest, Respond][] = [];
  const returned: string[] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    const { message } = request;
    if (message.case === "acquire") unanswered.push([request, respond]);
    if (message.case === "giveBack" || message.case === "cancel") {
      returned.push(message.value.requestId);
    }
    // Both grants are sent together.
    if (unanswered.length === 2)
      for (const [acquire, reply] of unanswered.splice(0)) grant(reply, acquire);
  });
  const turnstile = client(t, address);
  const controller = new AbortController();
  const requestId = "order-1234/charge";
  const ran: string[] = [];
  const first = turnstile.throttle(connection(1, 1), () => {
    ran.push("first");
    controller.abort();
  });
  const second = turnstile.throttle(connection(1, 1), () => ran.push("second"), {
    requestId,
    signal: controller.signal,
  });
  await Promise.all([first, assert.rejects(second, { name: "AbortError" })]);
  assert.deepEqual(ran, ["first"]);
  await until("the slot is returned", () => returned.includes(requestId));
});

test("close cancels calls that have a slot and have not started", async (t) => {
  const unanswered: [SessionRequest, Respond][] = [];
  const returned: string[] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    const { message } = request;
    if (message.case === "acquire") unanswered.push([request, respond]);
    if (message.case === "cancel") returned.push(message.value.requestId);
    // Both grants are sent together.
    if (unanswered.length === 2)
      for (const [acquire, reply] of unanswered.splice(0)) grant(reply, acquire);
  });
  const turnstile = client(t, address);
  const requestId = "order-1234/charge";
  const ran: string[] = [];
  const first = turnstile.throttle(connection(1, 1), async () => {
    ran.push("first");
    await turnstile.close();
  });
  const second = turnstile.throttle(connection(1, 1), () => ran.push("second"), { requestId });
  await Promise.all([first, assert.rejects(second, ClosedError)]);
  assert.deepEqual(ran, ["first"]);
  await until("the slot is returned", () => returned.includes(requestId));
});
