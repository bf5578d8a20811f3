/** The calls of a job whose code has begun, without a framework. */
import assert from "node:assert/strict";
import { test } from "node:test";

import { AlreadyGrantedError, DeferredError } from "../src/index.js";
import type { Absence } from "../src/jobs/handover.js";
import type { Job } from "../src/jobs/job.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import { gate } from "./support/holds.js";
import { jobWith } from "./support/job.js";
import { startNode, until } from "./support/processes.js";

const HOUR = 3600;
const IMPATIENT = { deferAfterSeconds: 0 };

/** Returns a fake in which `busy` has no capacity for an hour. */
async function setUp() {
  const fake = new FakeTurnstile();
  const busy = connection(1, HOUR);
  await fake.acquire(busy);
  return { fake, busy, idle: connection(9, HOUR) };
}

/** Runs code that must fail. Returns the absence that the failure causes. */
async function absenceOf(job: Job, code: () => Promise<unknown>): Promise<Absence | undefined> {
  return await job.run(code).then(
    () => assert.fail("the job has succeeded"),
    (error: unknown) => job.absenceAfter(error),
  );
}

test("a call's own deferral makes its job return at its turn, with the ticket", async () => {
  const { fake, busy } = await setUp();
  const wrappers = [
    (error: unknown) => error,
    (cause: unknown) => new Error("connection error", { cause }),
    (error: unknown) => new AggregateError([new Error("other"), error]),
  ];
  for (const wrap of wrappers) {
    let ticket: string | undefined;
    const absence = await absenceOf(jobWith(), () =>
      fake.acquire(busy, IMPATIENT).catch((error: unknown) => {
        assert.ok(error instanceof DeferredError);
        ticket = error.ticket;
        throw wrap(error);
      }),
    );
    assert.ok(absence !== undefined && absence.seconds > HOUR / 2);
    assert.deepEqual(Object.values(absence.handover.tickets ?? {}), [ticket]);
  }
});

test("a job that handles a deferral ends as its code does", async () => {
  const { fake, busy } = await setUp();
  const call = () => fake.acquire(busy, IMPATIENT);
  assert.equal(await jobWith().run(() => call().catch(() => "skipped")), "skipped");
  const cyclic = new Error("without the deferral as its cause");
  cyclic.cause = cyclic;
  assert.equal(
    await absenceOf(jobWith(), () => call().catch(() => Promise.reject(cyclic))),
    undefined,
  );
});

test("a call uses the ticket of a deferred call, but not the job's turn ticket", async () => {
  for (const [field, expected] of [
    ["tickets", ["job"]],
    ["turnTicket", ["newer"]],
  ] as const) {
    const { fake, busy } = await setUp();
    const absence = await absenceOf(jobWith(), () => fake.acquire(busy, IMPATIENT));
    const { tickets = {} } = absence?.handover ?? {};
    const handover = field === "tickets" ? { tickets } : { turnTicket: Object.values(tickets)[0] };
    const order: string[] = [];
    await fake.advance(HOUR - 1);
    void fake.throttle(busy, () => order.push("newer"));
    void jobWith({ handover }).run(() => fake.throttle(busy, () => order.push("job")));
    await until("both calls wait", () => fake.waiting.length === 2);
    await fake.advance(HOUR / 2);
    assert.deepEqual(order, expected);
  }
});

test("a handover that is not valid is ignored", () => {
  const stored = [
    7,
    "text",
    null,
    { tickets: 7, usedIds: [] },
    { tickets: { a: "" }, turnTicket: 1 },
  ];
  for (const handover of stored) assert.deepEqual(jobWith({ handover }).handover, {});
});

test("a cancellation ends the current waits, and later calls are served", async () => {
  const { fake, busy, idle } = await setUp();
  const cancellation = new AbortController();
  const result = jobWith({ cancellation: cancellation.signal }).run(async () => {
    const reason = await fake.acquire(busy).catch((error: unknown) => error);
    return [reason, await fake.throttle(idle, () => "cleaned up")];
  });
  await until("the call waits", () => fake.waiting.length === 1);
  cancellation.abort("cancelled");
  assert.deepEqual(await result, ["cancelled", "cleaned up"]);
  assert.deepEqual(fake.waiting, []);
});

test("work that outlives its job makes plain calls", async () => {
  const { fake, idle } = await setUp();
  const { opened, open } = gate();
  let leftover: Promise<unknown> | undefined;
  await jobWith({ label: "job" }).run(async () => {
    await fake.acquire(idle);
    leftover = opened.then(() => fake.acquire(idle));
  });
  open();
  await leftover;
  const labels = fake.grants.slice(1).map(({ label }) => label ?? "");
  assert.deepEqual(labels, ["job", ""]);
});

test("a run repeats the request ids of previous runs, but not its own", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  const [busy, idle] = [connection(1, HOUR), connection(5000, HOUR)];
  await turnstile.acquire(busy);
  for (const count of [2, 1100]) {
    const ids = Array.from({ length: count }, (_, index) => `${count}/${index}`);
    const call = (requestId: string) =>
      turnstile.throttle(idle, (permit) => permit.requestId, { requestId });
    const code = async () => {
      assert.deepEqual(await Promise.all(ids.map(call)), ids);
      await assert.rejects(call(`${count}/0`), AlreadyGrantedError);
      await turnstile.acquire(busy, IMPATIENT);
    };
    const absence = await absenceOf(jobWith(), code);
    assert.ok(absence !== undefined);
    const { handover } = absence;
    assert.ok(JSON.stringify(handover).length < 10_000);
    // The second run stands for one whose worker dies, so the third has the same handover.
    for (let run = 2; run <= (count === 2 ? 3 : 2); run++)
      assert.notEqual(await absenceOf(jobWith({ handover }), code), undefined);
  }
});
