/** Which activities make way, and what that leaves unchanged. With the dev server and a node. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { activityInfo, Context, heartbeat } from "@temporalio/activity";
import type { WorkflowHandle } from "@temporalio/client";
import type { WorkerOptions } from "@temporalio/worker";

import type { AnyConnection } from "../src/index.js";
import { withTurnstile, type TemporalOptions } from "../src/temporal/index.js";
import { limited, Operator } from "./support/backlog.js";
import { gate } from "./support/holds.js";
import { despiteLostTasks } from "./support/lost_tasks.js";
import { startNode, until } from "./support/processes.js";
import { promoting, skip, startTemporal, type TaskQueue } from "./support/temporal.js";

const WARM_UP = "warm-up";
const TWO_SLOTS = { maxConcurrentActivityTaskExecutions: 2 };

interface Setup extends TemporalOptions {
  readonly worker?: Partial<WorkerOptions>;
  /** Is awaited when an activity makes way. The activity then returns immediately. */
  readonly onDeferral?: () => unknown;
}

test("activities at the door of a worker", { skip, concurrency: 4 }, async (suite) => {
  const operator = new Operator(suite, (await startNode(suite)).address);
  const turnstile = operator.client;
  const taskQueue = await startTemporal(suite);
  const shared = taskQueue(suite);
  const sharedWorker = await shared.work(() => Promise.resolve());
  const subtests: Promise<void>[] = [];
  const it = (name: string, body: (queue: TaskQueue, t: TestContext) => Promise<void>) => {
    const run = (t: TestContext) => body(taskQueue(t, { workflowQueue: shared.name }), t);
    subtests.push(suite.test(name, (t) => despiteLostTasks(t, run)));
  };
  const call = (one: AnyConnection) => turnstile.throttle(one, () => activityInfo().attempt);

  /** Starts a worker that has made a call. Before that, it has no client to ask for turns. */
  const startWorker = async (
    queue: TaskQueue,
    work: (input: unknown) => Promise<unknown>,
    { worker = TWO_SLOTS, onDeferral, ...options }: Setup = {},
  ) => {
    const orWarmUp = (input: unknown) => (input === WARM_UP ? call(limited(1)) : work(input));
    const started = await queue.work(orWarmUp, worker, (plain) => {
      const own = withTurnstile(plain, options);
      return onDeferral === undefined ? own : promoting(own, onDeferral);
    });
    await (await queue.start([WARM_UP])).result();
    return started;
  };

  // This test runs alone and first, because a process emits the warning only once.
  it("cause one warning if they name nothing and fill the worker", async (queue, t) => {
    const { mock } = t.mock.method(process, "emitWarning", () => undefined);
    const [busy] = await operator.blocked();
    await startWorker(queue, () => call(busy));
    const workflow = await queue.start(["a", "b", "c"]);
    await until("the worker warns", () => mock.callCount() > 0);
    await operator.raise(busy);
    assert.deepEqual(await workflow.result(), [1, 1, 1]);
    assert.equal(mock.callCount(), 1);
    assert.match(String(mock.calls[0]?.arguments[0]), /all 2 slots.*work in each.*connectionOf/);
  });
  await Promise.all(subtests);

  const namings: Record<string, (one: AnyConnection) => [unknown, TemporalOptions]> = {
    "their first argument": (one) => [one, {}],
    "a field of their first argument": (one) => [{ page: 1, account: one }, {}],
    connectionOf: (one) => ["acme", { connectionOf: ([name]) => (name === "acme" ? one : null) }],
  };
  for (const [where, naming] of Object.entries(namings)) {
    it(`make way before their code if ${where} names the connection`, async (queue) => {
      const [busy] = await operator.blocked();
      const [input, options] = naming(busy);
      let runs = 0;
      const work = (own: unknown) => {
        if (own === "idle") return call(limited(1));
        runs += 1;
        return call(busy);
      };
      await startWorker(queue, work, options);
      const backlog = await queue.start([input, input, input]);
      // The first activity in line waits in its slot.
      await Promise.all([haveMadeWay(backlog, 2), operator.waiters(busy, 1)]);
      await (await queue.start(["idle"])).result();
      assert.equal(runs, 1);
      await operator.raise(busy);
    });
  }

  it("see their own details, and no attempt that has made way", async (queue) => {
    const one = limited(1);
    const seen: unknown[] = [];
    let deferrals = 0;
    const work = async () => {
      const { attempt } = activityInfo();
      seen.push([attempt, activityInfo().heartbeatDetails]);
      await call(one);
      heartbeat({ page: 7 });
      if (seen.length === 1) throw new Error("the platform has failed");
    };
    // Each run of the code follows two deferrals.
    const onDeferral = () => (++deferrals % 2 === 0 ? operator.reset(one) : undefined);
    await turnstile.acquire(one);
    await startWorker(queue, work, { onDeferral, maxWaitingActivities: 0 });
    await (await queue.start([one], { activity: { retry: { initialInterval: 1 } } })).result();
    assert.equal(deferrals, 4);
    assert.deepEqual(seen, [
      [1, undefined],
      [2, { page: 7 }],
    ]);
  });

  for (const [when, setup, activity] of [
    ["with limited attempts", {}, { retry: { maximumAttempts: 9 } }],
    [
      "if a deferral is not retried",
      {},
      { retry: { nonRetryableErrorTypes: ["TurnstileDeferred"] } },
    ],
    ["with strictOrder", { strictOrder: true }, {}],
    ["in a worker with one slot", { worker: { maxConcurrentActivityTaskExecutions: 1 } }, {}],
  ] satisfies [string, Setup, object][]) {
    it(`wait in their slots ${when}`, async (queue) => {
      const [busy] = await operator.blocked();
      await startWorker(queue, () => call(busy), { ...setup, maxWaitingActivities: 0 });
      const workflow = await queue.start([busy], { activity });
      await operator.waiters(busy, 1);
      await operator.raise(busy);
      assert.deepEqual(await workflow.result(), [1]);
    });
  }

  it("fail without their code if connectionOf is wrong", async (queue) => {
    const connectionOf = ([name]: unknown[]) => {
      if (name === "throws") throw new Error("no such customer");
      return name === "invalid" ? limited(0) : undefined;
    };
    await startWorker(queue, () => Promise.resolve("ran"), { connectionOf });
    const activity = { retry: { maximumAttempts: 1 } };
    const endingOf = async (name: string) => {
      const workflow = await queue.start([name], { activity });
      return await workflow.result().then(String, messageOf);
    };
    assert.equal(await endingOf("throws"), "no such customer");
    assert.match(await endingOf("invalid"), /requestCount is 0/);
    assert.equal(await endingOf("none"), "ran");
  });

  it("get their priority key from the niceness of their connection", async (queue) => {
    await queue.work(() => Promise.resolve(activityInfo().priority?.priorityKey ?? 0));
    const withNiceness = (niceness: number) => ({ ...limited(9), niceness });
    const inputs = [withNiceness(0), { account: withNiceness(1) }, withNiceness(10), limited(9)];
    assert.deepEqual(await (await queue.start(inputs)).result(), [1, 2, 5, 0]);
    const memo = { niceness: 3 };
    assert.deepEqual(await (await queue.start(inputs, { memo })).result(), [1, 2, 5, 4]);
    const activity = { priority: { priorityKey: 3 } };
    assert.deepEqual(await (await queue.start(inputs, { activity })).result(), [3, 3, 3, 3]);
  });

  for (const isNamed of [true, false]) {
    const naming = `${isNamed ? "with" : "without"} a named connection`;
    const inputOf = (one: AnyConnection) => (isNamed ? one : "acme");

    it(`pay once if their second call times out, ${naming}`, async (queue) => {
      const one = limited(1);
      let payments = 0;
      await startWorker(queue, async () => {
        await turnstile.throttle(one, () => (payments += 1));
        heartbeat("paid");
        const receipt = turnstile.throttle(one, () => "receipt", { timeoutSeconds: 0.3 });
        return await receipt.catch(() => "no receipt");
      });
      assert.deepEqual(await (await queue.start([inputOf(one)])).result(), ["no receipt"]);
      assert.equal(payments, 1);
    });

    it(`go on waiting when their worker shuts down, ${naming}`, async (queue) => {
      const one = limited(1);
      const signals: AbortSignal[] = [];
      const worker = await startWorker(queue, async () => {
        signals.push(Context.current().cancellationSignal);
        return [await call(one), await call(one)];
      });
      const workflow = await queue.start([inputOf(one)]);
      await until("the activity has begun", () => signals.length > 0);
      await operator.waiters(one, 1);
      worker.shutdown();
      await until("the grace time is over", () => signals[0]?.aborted);
      await operator.raise(one);
      assert.deepEqual(await workflow.result(), [[1, 1]]);
    });

    it(`use every slot and never make way under an ample limit, ${naming}`, async (queue) => {
      const ample = limited(1000);
      const { opened, open } = gate();
      let working = 0;
      let deferrals = 0;
      const work = async () => {
        await call(ample);
        working += 1;
        await opened;
      };
      const worker = { maxConcurrentActivityTaskExecutions: 8 };
      await startWorker(queue, work, { worker, onDeferral: () => (deferrals += 1) });
      const workflow = await queue.start(Array<unknown>(16).fill(inputOf(ample)));
      await until("all slots are in use", () => working === 8).finally(open);
      await workflow.result();
      assert.equal(deferrals, 0);
    });
  }

  await Promise.all(subtests);
  // Its connection cannot close before.
  sharedWorker.shutdown();
  await until("the worker has stopped", () => sharedWorker.getState() === "STOPPED");
});

/** Waits until Temporal has recorded a deferral for so many activities of a workflow. */
async function haveMadeWay(workflow: WorkflowHandle, count: number): Promise<void> {
  await until(`${count} activities have made way`, async () => {
    const pending = (await workflow.describe()).raw.pendingActivities ?? [];
    const types = pending.map(({ lastFailure }) => lastFailure?.applicationFailureInfo?.type);
    return types.filter((type) => type === "TurnstileDeferred").length === count;
  });
}

/** Returns the message of the innermost cause. */
function messageOf(error: Error): string {
  return error.cause instanceof Error ? messageOf(error.cause) : error.message;
}
