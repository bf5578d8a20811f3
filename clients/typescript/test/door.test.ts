/** The rule of the door, with scripted answers in place of a node. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";

import type { ParsedRequest } from "../src/arguments/request.js";
import { DeferredError, InvalidRequestError, type AnyConnection } from "../src/index.js";
import { Door, type DoorOptions, type NoWay, type Outcome, type Way } from "../src/jobs/door.js";
import type { JobOptions } from "../src/jobs/job.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { connection } from "./support/client.js";
import { stopClocks } from "./support/clock.js";
import { gate } from "./support/holds.js";
import { jobWith } from "./support/job.js";
import { until } from "./support/processes.js";

const HOUR = 3600;
const PATIENCE_SECONDS = 2;
const BAD_TICKET = {
  code: "INVALID_ARGUMENT",
  reason: "INVALID_REQUEST",
  field: "ticket",
} as const;

/** A client whose looks get the answers of a test. */
class ScriptedTurnstile extends FakeTurnstile {
  readonly looks: ParsedRequest[] = [];
  /** Returns the seconds until the job's turn, or throws the error of the look. */
  turnOf: (look: ParsedRequest) => number = () => 0;

  protected override look(request: ParsedRequest): Promise<never> {
    this.looks.push(request);
    return Promise.try(() => {
      const retryAfterSeconds = this.turnOf(request);
      const ticket = `ticket-${this.looks.length}`;
      throw new DeferredError("deferred", { ticket, retryAfterSeconds });
    });
  }
}

/** A job whose code runs until the test ends it. */
interface Visitor {
  hasBegun: boolean;
  readonly outcome: Promise<Outcome<void>>;
  readonly end: () => void;
}

/** Returns a door that knows its client. The clock moves only by `advance`. */
async function setUp(t: TestContext, options: Partial<DoorOptions> = {}) {
  const advance = stopClocks(t);
  const turnstile = new ScriptedTurnstile();
  const door = new Door({ slots: () => 4, ...options });
  await door.run(jobWith(), {}, () => turnstile.acquire(connection(1, HOUR)));

  /** Resolves when the door has decided what it can decide without a timer. */
  const arrive = async (way: Way | NoWay, job: Partial<JobOptions> = {}): Promise<Visitor> => {
    const { opened, open } = gate();
    const cancellation = new AbortController();
    const code = async () => {
      visitor.hasBegun = true;
      await opened;
    };
    const run = () => door.run(jobWith({ cancellation: cancellation.signal, ...job }), way, code);
    const visitor: Visitor = { hasBegun: false, outcome: Promise.resolve().then(run), end: open };
    t.after(() => {
      cancellation.abort();
      open();
    });
    await setImmediate();
    return visitor;
  };
  const arriveAll = async (count: number, way: Way | NoWay, job?: Partial<JobOptions>) => {
    const visitors: Visitor[] = [];
    while (visitors.length < count) visitors.push(await arrive(way, job));
    return visitors;
  };
  return { advance, turnstile, door, arrive, arriveAll };
}

function wayTo(one: AnyConnection = connection(1, HOUR)): Way {
  return { connection: one, patienceSeconds: PATIENCE_SECONDS };
}

function begun(visitors: Visitor[]): boolean[] {
  return visitors.map(({ hasBegun }) => hasBegun);
}

async function absenceOf(visitor: Visitor | undefined) {
  assert.equal(visitor?.hasBegun, false);
  const outcome = await visitor.outcome;
  assert.ok("absence" in outcome);
  return outcome.absence;
}

test("a job whose turn is far away makes way, and returns with its ticket", async (t) => {
  const { turnstile, arrive } = await setUp(t);
  const way = wayTo();
  turnstile.turnOf = () => 10;
  const { seconds, handover } = await absenceOf(await arrive(way));
  assert.ok(seconds >= 10 - PATIENCE_SECONDS && seconds < 10, String(seconds));
  assert.deepEqual(handover, { turnTicket: "ticket-1" });

  turnstile.turnOf = () => 0;
  assert.ok((await arrive(way, { handover })).hasBegun);
  const tickets = turnstile.looks.map(({ ticket }) => ticket);
  assert.deepEqual(tickets, [undefined, "ticket-1"]);
});

test("by default, the first jobs in line wait for a late turn in their slots", async (t) => {
  const { turnstile, arrive, arriveAll } = await setUp(t);
  const way = {
    connection: { ...connection(1, HOUR), niceness: undefined },
    patienceSeconds: undefined,
  };
  turnstile.turnOf = () => HOUR;
  const backlog = await arriveAll(3, way, { niceness: 10 });
  assert.deepEqual(begun(backlog), [true, true, false]);
  backlog[0]?.end();
  await backlog[0]?.outcome;
  // A new job must not pass the job that has made way, unless the new job is more urgent.
  await absenceOf(await arrive(way, { niceness: 10 }));
  assert.ok((await arrive(way, { niceness: 0 })).hasBegun);
});

test("a job returns within 15 minutes, because its limit may rise", async (t) => {
  const { turnstile, arrive } = await setUp(t);
  turnstile.turnOf = () => 24 * HOUR;
  const { seconds } = await absenceOf(await arrive(wayTo()));
  assert.ok(seconds > 60 && seconds <= 900, String(seconds));
});

test("waiting jobs get half of the slots that other jobs leave", async (t) => {
  const { turnstile, arriveAll } = await setUp(t, { slots: () => 8 });
  await arriveAll(4, {});
  turnstile.turnOf = () => 1;
  const backlog = await arriveAll(3, wayTo());
  assert.deepEqual(begun(backlog), [true, true, false]);
  await absenceOf(backlog.at(-1));
});

test("maxShare bounds the share, but one job always begins", async (t) => {
  const { turnstile, arriveAll } = await setUp(t, { slots: () => 100, maxShare: 0 });
  turnstile.turnOf = () => 1;
  assert.deepEqual(begun(await arriveAll(2, wayTo())), [true, false]);
});

test("a full lane keeps out neither an urgent job nor another connection", async (t) => {
  const { turnstile, arrive, arriveAll } = await setUp(t);
  const unranked = { ...connection(1, HOUR), niceness: undefined };
  turnstile.turnOf = () => 1;
  const backlog = await arriveAll(3, wayTo(unranked), { niceness: 10 });
  assert.deepEqual(begun(backlog), [true, true, false]);
  assert.ok((await arrive(wayTo(unranked), { niceness: 0 })).hasBegun);
  assert.ok((await arrive(wayTo())).hasBegun);
});

test("jobs whose turn has come stay at the door, and begin in order", async (t) => {
  const { arriveAll } = await setUp(t);
  const visitors = await arriveAll(4, wayTo());
  assert.deepEqual(begun(visitors), [true, true, false, false]);
  visitors[0]?.end();
  await until("the third job begins", () => visitors[2]?.hasBegun);
  assert.equal(visitors[3]?.hasBegun, false);
});

test("a lane whose limit has capacity gets every slot", async (t) => {
  const { advance, arriveAll } = await setUp(t);
  const visitors = await arriveAll(4, wayTo());
  advance(1000);
  await until("all jobs begin", () => begun(visitors).every(Boolean));
});

test("after a long pause, a lane has its share for only one window", async (t) => {
  const { advance, turnstile, door, arriveAll } = await setUp(t);
  const paused = connection(1000, 10);
  await turnstile.penalize(paused, HOUR);
  await door.run(jobWith(), wayTo(paused), async () => {
    const waiting = turnstile.acquire(paused);
    advance(HOUR * 1000);
    await turnstile.advance(HOUR);
    await waiting;
  });

  const visitors = await arriveAll(4, wayTo(paused));
  advance(9000);
  await setImmediate();
  assert.deepEqual(begun(visitors), [true, true, false, false]);
  advance(1000);
  await until("all jobs begin", () => begun(visitors).every(Boolean));
});

test("a job that begins before its worker knows a client leaves the line at its first call", async () => {
  const [turnstile, one] = [new ScriptedTurnstile(), connection(10, HOUR)];
  const job = jobWith({ handover: { turnTicket: "stored" } });
  await new Door({ slots: () => 4 }).run(job, wayTo(one), async () => {
    await turnstile.acquire(one);
    await turnstile.acquire(one);
  });
  const looks = turnstile.looks.map((it) => [
    it.ticket,
    it.deferAfterNanos !== 0n,
    it.timeoutNanos,
  ]);
  assert.deepEqual(looks, [["stored", true, undefined]]);
});

test("a job makes way when its stay has lasted too long", async (t) => {
  const { advance, arrive, arriveAll } = await setUp(t);
  const way = wayTo();
  await arriveAll(2, way);
  const events: string[] = [];
  const onStay = () => {
    events.push("stays");
    return () => events.push("leaves");
  };
  const late = await arrive({ ...way, maxStayMs: 100, onStay });
  advance(100);
  await absenceOf(late);
  assert.deepEqual(events, ["stays", "leaves"]);
});

test("a job that is cancelled at the door begins, so that its code can react", async (t) => {
  const { arrive, arriveAll } = await setUp(t);
  const way = wayTo();
  await arriveAll(2, way);
  const cancellation = new AbortController();
  const visitor = await arrive(way, { cancellation: cancellation.signal });
  assert.equal(visitor.hasBegun, false);
  cancellation.abort();
  await until("the job begins", () => visitor.hasBegun);
});

test("a job begins if its look fails", async (t) => {
  const { turnstile, arrive } = await setUp(t);
  turnstile.turnOf = () => assert.fail("no node answers");
  assert.ok((await arrive(wayTo())).hasBegun);
});

test("a job with a damaged ticket asks for a new turn", async (t) => {
  const { turnstile, arrive } = await setUp(t);
  turnstile.turnOf = ({ ticket }) => {
    if (ticket !== undefined) throw new InvalidRequestError("damaged", BAD_TICKET);
    return 10;
  };
  const visitor = await arrive(wayTo(), { handover: { turnTicket: "damaged" } });
  assert.deepEqual((await absenceOf(visitor)).handover, { turnTicket: "ticket-2" });
});

test("a job that names nothing, or returns for a deferred call, asks for no turn", async (t) => {
  const { turnstile, arrive, arriveAll } = await setUp(t);
  turnstile.turnOf = () => HOUR;
  const visitors = await arriveAll(3, {});
  visitors.push(await arrive(wayTo(), { handover: { tickets: { connection: "ticket" } } }));
  assert.ok(begun(visitors).every(Boolean));
  assert.deepEqual(turnstile.looks, []);
});
