/** How workers of Temporal work off a backlog, with the dev server and a node. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";

import { activityInfo, heartbeat, type Context } from "@temporalio/activity";
import type { WorkflowHandle } from "@temporalio/client";
import { CancelledFailure, defaultPayloadConverter } from "@temporalio/common";
import type { WorkerOptions } from "@temporalio/worker";

import { DeferredError } from "../src/index.js";
import { withTurnstile } from "../src/temporal/index.js";
import { limited, ObservedTurnstile, Operator, Pagination, withTokens } from "./support/backlog.js";
import { gate } from "./support/holds.js";
import { despiteLostTasks } from "./support/lost_tasks.js";
import { operate, PATIENCE_MS, startNode, until, waitersOf } from "./support/processes.js";
import { startProxy } from "./support/proxy.js";
import { skip, startTemporal, type TaskQueue } from "./support/temporal.js";

/** A wait of an hour does not fit into this time-out, and only a deferral is retried in time. */
const SHORT = { startToCloseTimeout: "30m", retry: { initialInterval: "1 hour" } } as const;

/** What the tests of one group share. */
interface Stage {
  readonly operator: Operator;
  readonly it: (name: string, body: (queue: TaskQueue, t: TestContext) => Promise<void>) => void;
}

test("the activities of a backlog", { skip, concurrency: 12 }, async (suite) => {
  const operator = new Operator(suite, (await startNode(suite)).address);
  const taskQueue = await startTemporal(suite);
  const shared = taskQueue(suite);
  const sharedWorker = await shared.work(() => Promise.resolve());
  const subtests: Promise<void>[] = [];
  const it: Stage["it"] = (name, body) => {
    const run = (t: TestContext) => body(taskQueue(t, { workflowQueue: shared.name }), t);
    subtests.push(suite.test(name, (t) => despiteLostTasks(t, run)));
  };
  for (const group of [waiting, looking, finishing, seating, sharing]) group({ operator, it });
  await Promise.all(subtests);
  paginating({ operator, it });
  await Promise.all(subtests);
  // Its connection cannot close before.
  sharedWorker.shutdown();
  await until("the worker has stopped", () => sharedWorker.getState() === "STOPPED");
});

/** These tests need real time, so they begin first. */
function waiting({ operator, it }: Stage): void {
  it("go on without a seat if the seated activities may await their result", async (queue) => {
    const [one, permit] = await operator.blocked();
    const occupy = await withTwoSlots(queue, operator, () =>
      operator.client.throttle(one, () => "token"),
    );
    const workflow = await queue.start(["a"]);
    await operator.waiters(one, 1);
    await occupy(async () => {
      await permit.giveBack();
      assert.deepEqual(await resultOf(workflow), ["token"]);
    });
  });

  it("sleep until their turn if a limited attempt would time out", async (queue) => {
    const [one] = await operator.blocked();
    await queue.work(() => operator.client.throttle(one, () => undefined));
    const activity = { startToCloseTimeout: "10s", retry: { maximumAttempts: 9 } } as const;
    const workflow = await queue.start(["a"], { activity });
    await until("the next attempt is far away", async () => {
      const [pending] = await pendingOf(workflow);
      return Number(pending?.nextAttemptScheduleTime?.seconds) > Date.now() / 1000 + 1800;
    });
  });

  it("use their grant while the borrowers of their slot await their result", async (queue, t) => {
    const [[one, permit], turnstile] = [await operator.blocked(), observed(t, operator)];
    let token: Promise<string> | undefined;
    let begun = 0;
    const work = () => {
      begun += 1;
      return (token ??= turnstile.throttle(one, () => "token"));
    };
    await queue.work(work, slots(2));
    const workflow = await queue.start(names(3));
    await until("all have begun", () => begun === 3);
    await operator.waiters(one, 1);
    await permit.giveBack();
    assert.deepEqual(await resultOf(workflow), ["token", "token", "token"]);
    assert.equal(turnstile.grants.length, 1);
  });

  it("send heartbeats at the SDK's own rate", async (queue) => {
    const [one, permit] = await operator.blocked();
    let handedOver = 0;
    const spy = (context: Context) => {
      const inner = context as unknown as { heartbeatFn: (details: unknown) => void };
      const send = inner.heartbeatFn;
      inner.heartbeatFn = (details) => {
        handedOver += 1;
        send(details);
      };
      return {};
    };
    const work = () => {
      heartbeat();
      return operator.client.throttle(one, () => undefined);
    };
    await queue.work(work, { interceptors: { activity: [spy] } });
    const workflow = await queue.start(["a"], { activity: { heartbeatTimeout: "5m" } });
    const lastAt = async () => (await pendingOf(workflow))[0]?.lastHeartbeatTime ?? undefined;
    const first = await until("the server has a heartbeat", lastAt);
    await until("the SDK has got two more", () => handedOver >= 3);
    assert.deepEqual(await lastAt(), first);
    await permit.giveBack();
    await resultOf(workflow);
  });
}

function looking({ operator, it }: Stage): void {
  const turnstile = operator.client;

  for (const [change, prepare] of Object.entries(operator.surprises)) {
    it(`look without their code until an operator ${change}`, async (queue) => {
      const [one, makeRoom] = await prepare();
      let runs = 0;
      await queue.work(() => (runs++, turnstile.throttle(one, () => undefined)));
      const workflow = await queue.start(names(2), { activity: SHORT });
      await haveLooked(workflow);
      assert.equal(runs, 2);
      await makeRoom();
      await resultOf(workflow);
      assert.equal(runs, 4);
    });
  }

  it("look without their code if a call's own bound has deferred them", async (queue) => {
    const [one] = await operator.blocked();
    let runs = 0;
    await queue.work(() => (runs++, turnstile.throttle(one, () => 0, { deferAfterSeconds: 5 })));
    await haveLooked(await queue.start(["a"]));
    assert.equal(runs, 1);
  });

  it("wait whatever the estimate is if their attempts are limited", async (queue, t) => {
    const [one, own] = [await operator.paused(limited(1000)), observed(t, operator)];
    await queue.work(() => own.throttle(one, () => activityInfo().attempt));
    const activity = { ...SHORT, retry: { ...SHORT.retry, maximumAttempts: 2 } };
    const workflow = await queue.start(["a"], { activity });
    await operator.waiters(one, 1);
    await operator.resume(one);
    assert.deepEqual(await resultOf(workflow), [1]);
  });

  it("end early if they use fewer tokens than they state", async (queue) => {
    const [one, answers] = [withTokens(20_000), gate()];
    const deferred = new Set<string>();
    const work = async (name: string) => {
      const permit = await turnstile.acquire(one, { tokens: 4000 }).catch((error: unknown) => {
        deferred.add(name);
        throw error;
      });
      await answers.opened;
      await permit.reconcile({ tokens: 300 });
    };
    await queue.work(work);
    const workflow = await queue.start(names(8), { activity: SHORT });
    await until("three are deferred", () => deferred.size === 3).finally(answers.open);
    await resultOf(workflow);
  });

  it("keep their place and their details with a stored handover without a look", async (queue) => {
    const [one, permit] = await operator.blocked();
    const deferral = await turnstile
      .acquire(one, { deferAfterSeconds: 0 })
      .catch((error: unknown) => error);
    assert.ok(deferral instanceof DeferredError);
    const newer = turnstile.acquire(one, { niceness: 2 });
    newer.catch(() => undefined);
    const work = async () => {
      if (activityInfo().attempt > 1)
        return await turnstile.throttle(one, () => activityInfo().heartbeatDetails as unknown);
      const { metadata, data } = defaultPayloadConverter.toPayload("page 7");
      heartbeat({
        turnstileDeferredAttempt: 1,
        tickets: { [JSON.stringify([one.platform, one.connection])]: deferral.ticket },
        metadata: { encoding: Buffer.from(metadata?.["encoding"] ?? []).toString("base64") },
        data: Buffer.from(data ?? []).toString("base64"),
      });
      throw new Error("deferred");
    };
    await queue.work(work, {}, afterFirstAttempt);
    const workflow = await queue.start(["a"], { activity: { retry: { initialInterval: 1 } } });
    await operator.waiters(one, 2);
    await permit.giveBack();
    assert.deepEqual(await resultOf(workflow), ["page 7"]);
  });
}

/** These run alone, because an activity that other tests slow down cannot use grants in time. */
function paginating({ operator, it }: Stage): void {
  for (const count of [4, 100]) {
    it(`finish their pages before others begin, with ${count} slots`, async (queue) => {
      const pagination = new Pagination(operator);
      const workflows: WorkflowHandle[] = [];
      await queue.work(pagination.read, slots(count));
      await pagination.check(async (all) => workflows.push(await queue.start(all)));
      await Promise.all(workflows.map(resultOf));
    });
  }
}

function finishing({ operator, it }: Stage): void {
  it("repeat no call during a pause without an end", async (queue, t) => {
    const [one, turnstile] = [limited(1000), observed(t, operator)];
    const pages: number[] = [];
    await queue.work(async () => {
      await turnstile.throttle(one, () => pages.push(1));
      if (pages.length === 1) await operate(operator.address, "pause", one);
      await turnstile.throttle(one, () => pages.push(2));
      return activityInfo().attempt;
    });
    const workflow = await queue.start(["a"]);
    await until("the activity has begun", () => turnstile.requests.length >= 2);
    const hasWaited = async () =>
      turnstile.requests.length > 2 || (await waitersOf(operator.address, one)) > 0;
    await until("it waits, or has asked again", hasWaited);
    await operator.resume(one);
    assert.deepEqual([await resultOf(workflow), pages], [[1], [1, 2]]);
  });

  it("need one attempt if their calls fill most of the time-out", async (queue) => {
    const one = limited(1);
    const pages: number[] = [];
    await queue.work(async () => {
      for (const page of [1, 2]) await operator.client.throttle(one, () => pages.push(page));
      return activityInfo().attempt;
    });
    const workflow = await queue.start(["a"], { activity: { startToCloseTimeout: "70m" } });
    await until("the activity has begun", () => pages.length === 1);
    await operator.waiters(one, 1);
    await operator.reset(one);
    assert.deepEqual([await resultOf(workflow), pages], [[1], [1, 2]]);
  });
}

function seating({ operator, it }: Stage): void {
  /** Its window is short, so an activity without a seat keeps its grant only briefly. */
  const paused = () => operator.paused(limited(1000, 10));

  for (const [where, delayMs] of [
    ["near", 0],
    ["far away", 120],
  ] as const) {
    it(`work in at most twice the slots of their worker if the node is ${where}`, async (queue, t) => {
      const { address } = await startProxy(t, operator.address, delayMs);
      const [one, turnstile, ends] = [await paused(), new ObservedTurnstile(t, address), gate()];
      let [working, most] = [0, 0];
      const work = async () => {
        await turnstile.throttle(one, () => undefined);
        most = Math.max(most, ++working);
        await ends.opened;
        working -= 1;
      };
      await queue.work(work, slots(4));
      const workflow = await queue.start(names(16));
      await operator.waiters(one, 16);
      await operator.resume(one);
      const areSettled = () => turnstile.endedGrants >= 16 && working >= 4;
      await until("each grant is used or given back", areSettled).finally(ends.open);
      await resultOf(workflow);
      assert.ok(most <= 8, `${most} have worked at the same time`);
      assert.ok(turnstile.grants.length <= 5 * 16, `they took ${turnstile.grants.length} grants`);
    });
  }

  it("take a free seat in the order of their niceness, even if a grant is slow", async (queue, t) => {
    const [slow, urgent] = [await paused(), await paused()];
    const { address } = await startProxy(t, operator.address, 120);
    const [near, far] = [observed(t, operator), new ObservedTurnstile(t, address)];
    const order: string[] = [];
    const occupy = await withTwoSlots(queue, operator, (name) =>
      name === "urgent"
        ? far.throttle(urgent, () => order.push(name))
        : near.throttle(slow, () => order.push(name)),
    );
    const garbage = await queue.start(names(3), { memo: { niceness: 10 } });
    await operator.waiters(slow, 3);
    const workflow = await queue.start(["urgent"]);
    await operator.waiters(urgent, 1);
    await occupy(async (freeOne) => {
      await operator.resume(slow);
      await until("three grants are given back", () => near.endedGrants >= 3);
      await operator.resume(urgent);
      await until("the urgent grant is given back", () => far.endedGrants >= 1);
      assert.deepEqual(order, []);
      await freeOne();
      await until("an activity has called", () => order.length > 0);
    });
    await Promise.all([garbage, workflow].map(resultOf));
    assert.equal(order[0], "urgent");
  });

  it("keep their own request id if they give a grant back for want of a seat", async (queue, t) => {
    const [one, turnstile] = [await paused(), observed(t, operator)];
    const call = () =>
      turnstile.throttle(one, ({ requestId }) => [requestId, activityInfo().attempt], {
        requestId: "invoice 7",
      });
    const occupy = await withTwoSlots(queue, operator, call);
    const workflow = await queue.start(["a"]);
    await operator.waiters(one, 1);
    await occupy(async () => {
      await operator.resume(one);
      await until("the grant is given back", () => turnstile.endedGrants >= 1);
    });
    assert.deepEqual(await resultOf(workflow), [["invoice 7", 1]]);
    assert.ok(turnstile.grants.length >= 2);
    const again = turnstile.acquire(one, { requestId: "invoice 7", niceness: 2 });
    await assert.rejects(again, { reason: "ALREADY_GRANTED" });
  });

  for (const state of ["keep a grant", "await a seat"]) {
    it(`cost no slot of the limit if they are cancelled while they ${state}`, async (queue, t) => {
      const [[one, permit], turnstile] = [await operator.blocked(), observed(t, operator)];
      const endings: unknown[] = [];
      const occupy = await withTwoSlots(queue, operator, async () => {
        endings.push(await turnstile.throttle(one, () => "called").catch((it: unknown) => it));
      });
      const activity = { cancellationType: "WAIT_CANCELLATION_COMPLETED" } as const;
      const workflow = await queue.start(["a"], { activity });
      await operator.waiters(one, 1);
      await occupy(async () => {
        await permit.giveBack();
        await until("it has a grant", () => turnstile.grants.length === 1);
        if (state === "await a seat")
          await until("the grant is given back", () => turnstile.endedGrants === 1);
        await workflow.cancel();
        await until("the wait has ended", () => endings.length === 1);
      });
      assert.ok(endings[0] instanceof CancelledFailure, String(endings[0]));
      await operator.client.acquire(one, { deferAfterSeconds: 60 });
      // Its seat is free again, too.
      await occupy(() => Promise.resolve());
    });
  }
}

function sharing({ operator, it }: Stage): void {
  const turnstile = operator.client;

  it("leave room for another customer if they have called another connection", async (queue) => {
    const [[busy], roomy] = [await operator.blocked(), limited(1000)];
    const begun = new Set<string>();
    let tickets = 0;
    const work = async (name: string) => {
      begun.add(name);
      if (name !== "urgent") await turnstile.throttle(roomy, () => tickets++);
      await turnstile.throttle(name === "urgent" ? limited(1) : busy, () => undefined);
    };
    await queue.work(work, slots(2));
    await queue.start(names(8));
    await until("all have begun", () => begun.size === 8);
    await resultOf(await queue.start(["urgent"]));
    await operator.waiters(busy, 3);
    assert.equal(tickets, 3);
  });

  it("leave room for another customer if their waits are short", async (queue) => {
    const busy = { ...limited(1), rateLimit: { requestCount: 1, windowSeconds: 1 } };
    const [count, called] = [20, new Set<string>()];
    const work = async (name: string) => {
      if (name === "urgent") return await turnstile.throttle(limited(1), () => called.size);
      return await turnstile.throttle(busy, () => called.add(name).size);
    };
    await queue.work(work, slots(2), { maxWaitingActivities: 0 });
    const backlog = await queue.start(names(count));
    await until("the backlog has begun", () => called.size > 0);
    const [before = count] = (await resultOf(await queue.start(["urgent"]))) as number[];
    await backlog.terminate().catch(() => undefined);
    assert.ok(before < count - 1, `${before} activities went first`);
  });
}

function observed(t: TestContext, { address }: Operator): ObservedTurnstile {
  return new ObservedTurnstile(t, address);
}

function names(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `activity ${index}`);
}

function slots(count: number): Partial<WorkerOptions> {
  return { maxConcurrentActivityTaskExecutions: count };
}

/**
 * Starts a worker. The result runs a function while other activities have all seats. That function
 * can free one of the seats.
 */
async function withTwoSlots(
  queue: TaskQueue,
  operator: Operator,
  work: (name: string) => Promise<unknown>,
) {
  let gated = limited(1);
  const orOccupy = async (name: string) => {
    if (name !== "occupant") return await work(name);
    for (const one of [limited(1), gated]) await operator.client.throttle(one, () => undefined);
    return undefined;
  };
  await queue.work(orOccupy, slots(2), { heartbeatSeconds: 0.1 });
  return async (meanwhile: (freeOne: () => Promise<void>) => Promise<void>) => {
    [gated] = await operator.blocked();
    const occupants = await queue.start(Array<string>(4).fill("occupant"));
    await operator.waiters(gated, 4);
    await meanwhile(() => operator.reset(gated)).finally(() => operator.raise(gated));
    await resultOf(occupants);
  };
}

/** Leaves the first attempt to the activity's own code, which can store any handover. */
function afterFirstAttempt(plain: WorkerOptions): WorkerOptions {
  const worker = withTurnstile(plain);
  const activity = (worker.interceptors?.activity ?? []).map(
    (create) => (context: Context) => (context.info.attempt === 1 ? {} : create(context)),
  );
  return { ...worker, interceptors: { ...worker.interceptors, activity } };
}

async function pendingOf(workflow: WorkflowHandle) {
  return (await workflow.describe()).raw.pendingActivities ?? [];
}

/** Waits until the second attempt of each activity has ended. */
async function haveLooked(workflow: WorkflowHandle): Promise<void> {
  await until("all activities have looked", async () => {
    await setTimeout(200);
    const pending = await pendingOf(workflow);
    return pending.length > 0 && pending.every(({ attempt }) => (attempt ?? 0) > 2);
  });
}

/** An activity that sleeps for an hour must fail its own test, and not the whole file. */
async function resultOf(workflow: WorkflowHandle): Promise<unknown> {
  const tooLate = setTimeout(PATIENCE_MS, undefined, { ref: false }).then(async () => {
    await workflow.terminate();
    throw new Error(`not within ${PATIENCE_MS} ms: the workflow has ended`);
  });
  return await Promise.race([workflow.result() as Promise<unknown>, tooLate]);
}
