/** Runs the activities of a service on Temporal's server, without Turnstile and with it. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import type { WorkflowHandle } from "@temporalio/client";
import type { WorkerOptions } from "@temporalio/worker";
import type { ActivityOptions } from "@temporalio/workflow";

import { Turnstile, type AnyConnection } from "../../src/index.js";
import { withTurnstile } from "../../src/temporal/index.js";
import { gate } from "../support/holds.js";
import {
  firstLine,
  kill,
  start,
  startNode,
  until,
  waitersOf,
  type Child,
} from "../support/processes.js";
import {
  bundlePath,
  heartbeatsOf,
  promoting,
  skip,
  startTemporal,
  type TaskQueue,
} from "../support/temporal.js";
import {
  assertSameResult,
  FAN_OUT,
  startMockPlatform,
  type Expected,
  type Outcome,
  type Route,
} from "./support.js";
import { activity, range, type Task } from "./temporal_activities.js";
import type { Settings } from "./temporal_worker.js";

const HOUR = 3600;
const PATIENCE_MS = 240_000;
const WORKER = fileURLToPath(new URL("temporal_worker.js", import.meta.url));
/** An overloaded server can lose a task that it has started. Only a time-out brings that back. */
const RETRIED = {
  heartbeatTimeout: "90s",
  retry: { initialInterval: 100, backoffCoefficient: 1 },
} as const;

/** One of the two runs of a program. */
interface Side {
  /** Not set for the run without Turnstile. */
  readonly turnstile: Turnstile | undefined;
  /** Has a worker in this process. */
  readonly queue: TaskQueue;
}

test("programs on Temporal", { skip, concurrency: true }, async (suite) => {
  const [node, taskQueue] = await Promise.all([startNode(suite), startTemporal(suite)]);
  const client = new Turnstile({ nodes: [node.address] });
  suite.after(() => client.close());
  const work = async (queue: TaskQueue, turnstile: Turnstile | undefined) => {
    await queue.work(activity(turnstile), { maxHeartbeatThrottleInterval: 100 }, (plain) => {
      if (turnstile === undefined) return plain;
      return promoting(withTurnstile(plain, { heartbeatSeconds: 0.1 }));
    });
  };
  const spawn = (t: TestContext, { turnstile, queue }: Side, options: WorkerOptions): Child => {
    const settings: Settings = { address: queue.address, node: turnstile && node.address, options };
    return start(t, process.execPath, [WORKER, JSON.stringify(settings)]);
  };
  const waits = (one: AnyConnection) =>
    until(
      "a call waits",
      async () => (await setTimeout(50).then(() => waitersOf(node.address, one))) > 0,
      PATIENCE_MS,
    );

  // The workers end with this subtest, before their connection does.
  await suite.test("do the same with Turnstile", { concurrency: true }, async (all) => {
    const sides: Side[] = [undefined, client].map((turnstile) => ({
      turnstile,
      queue: taskQueue(all),
    }));
    for (const { queue, turnstile } of sides) await work(queue, turnstile);
    const programs: Promise<void>[] = [];
    const compare = (
      name: string,
      expected: Expected,
      run: (t: TestContext, side: Side) => Promise<Outcome>,
    ) => {
      const body = async (t: TestContext) => {
        const [without, throttled] = await Promise.all(sides.map((side) => run(t, side)));
        assert.ok(without && throttled);
        assertSameResult(without, throttled, expected);
      };
      programs.push(all.test(name, body));
    };

    /** The limit has capacity for three calls, until the program waits for the fourth. */
    const heldUpMidway =
      (program: Task["program"], route?: Route) =>
      async (t: TestContext, { turnstile, queue }: Side) => {
        const { url, calls } = await startMockPlatform(t, route);
        const connection = limit(100, HOUR);
        const permit = await turnstile?.acquire(connection, { cost: 97 });
        const task = taskOf({ program, url, size: 5, connection });
        const workflow = await queue.start([task], { activity: RETRIED });
        if (permit) {
          await until("three calls are made", () => calls.length === 3, PATIENCE_MS);
          await waits(connection);
          await permit.giveBack();
        }
        return { result: (await workflow.result()) as unknown, calls };
      };
    const inOrder = { calls: 5, isSequential: true };
    compare("pagination with checkpoints", inOrder, heldUpMidway("paginate"));
    compare("a handler that skips all failures", inOrder, heldUpMidway("skipFailures"));
    compare(
      "an SDK that retries and wraps errors",
      { ...inOrder, calls: 6 },
      heldUpMidway("retryingSdk", ({ path }, repeats) =>
        path === "/items/1" && repeats === 0 ? { status: 503 } : undefined,
      ),
    );
    compare("parallel calls", { calls: 5 }, heldUpMidway("parallel"));

    compare("a cancellation with clean-up", { calls: 3, isSequential: true }, async (t, side) => {
      const never = gate().opened;
      const { url, calls } = await startMockPlatform(t, async ({ path }) => {
        if (path === "/export/result") await never;
        return undefined;
      });
      const connection = limit(3, HOUR);
      const permit = await side.turnstile?.acquire(connection);
      const task = taskOf({ program: "exportAll", url, size: 0, connection });
      const options = { ...RETRIED, cancellationType: "WAIT_CANCELLATION_COMPLETED" } as const;
      const workflow = await side.queue.start([task], { activity: options });
      await until("the export runs", () => calls.length === 2, PATIENCE_MS);
      await workflow.cancel();
      if (permit) await waits(connection).then(() => permit.giveBack());
      await assert.rejects(workflow.result());
      return { result: (await workflow.describe()).status.name, calls };
    });

    /** Starts a program on a worker process, and resolves when its third call is held up. */
    const untilThirdCall = async (
      t: TestContext,
      side: Side,
      program: Task["program"],
      options: ActivityOptions,
    ) => {
      const { open, opened } = gate();
      const platform = await startMockPlatform(t, async () => {
        if (!side.turnstile && platform.calls.length === 3) await opened;
        return undefined;
      });
      const [queue, connection] = [taskQueue(t), limit(100, HOUR)];
      const permit = await side.turnstile?.acquire(connection, { cost: 98 });
      const worker = spawn(t, side, { taskQueue: queue.name, shutdownGraceTime: "10m" });
      const task = taskOf({ program, url: platform.url, size: 12, connection });
      const workflow = await side.queue.start([task], {
        activity: { ...RETRIED, ...options, taskQueue: queue.name },
      });
      const reached = permit ? 2 : 3;
      await until("the calls are made", () => platform.calls.length >= reached, PATIENCE_MS);
      if (permit) await waits(connection).then(() => heartbeatsOf(workflow, 2));
      const finish = async () => {
        await work(queue, side.turnstile);
        open();
        await permit?.giveBack();
        return { result: (await workflow.result()) as unknown, calls: platform.calls };
      };
      return { worker, finish };
    };

    compare("a deploy", { calls: 12, isSequential: true }, async (t, side) => {
      const { worker, finish } = await untilThirdCall(t, side, "skipFailures", {});
      worker.kill("SIGTERM");
      await firstLine(worker);
      const outcome = await finish();
      await hasEnded(worker);
      return outcome;
    });

    compare("a kill midway", { ...inOrder, calls: 12 }, async (t, side) => {
      const { worker, finish } = await untilThirdCall(t, side, "paginate", {
        heartbeatTimeout: "8s",
      });
      await kill(worker, "SIGKILL");
      const { result, calls } = await finish();
      // The kill repeats calls without Turnstile, too.
      return { result, calls: [...new Map(calls.map((call) => [call.path, call])).values()] };
    });

    await Promise.all(programs);

    // This one runs alone, because it saturates the server.
    compare(
      "a fan-out that begins while no slot is free",
      { calls: 8 + FAN_OUT },
      async (t, side) => {
        const { open, opened } = gate();
        const { url, calls } = await startMockPlatform(t, () => opened.then(() => undefined));
        const queue = taskQueue(t);
        const options = { taskQueue: queue.name, workflowBundle: { codePath: bundlePath } };
        const worker = spawn(t, side, { ...options, maxConcurrentActivityTaskExecutions: 8 });
        const connection = limit(0.4 * FAN_OUT, 1);
        const tasks = (name: string, count: number) =>
          range(count).map((at) =>
            taskOf({ program: "batch", url, size: 1, connection }, name + String(at)),
          );
        const blockers = await queue.start(tasks("blocker", 8), { activity: RETRIED });
        await until("all slots are in use", () => calls.length === 8, PATIENCE_MS);
        const fanOut = await queue.start(tasks("customer", FAN_OUT), {
          activity: RETRIED,
        });
        await hasScheduled(fanOut);
        open();
        const result: unknown = await Promise.all([blockers.result(), fanOut.result()]);
        worker.kill("SIGTERM");
        await hasEnded(worker);
        return { result, calls };
      },
    );

    await Promise.all(programs);
  });
});

function limit(requestCount: number, windowSeconds: number): AnyConnection {
  const rateLimit = { requestCount, windowSeconds };
  return { platform: "crm", connection: randomUUID(), rateLimit };
}

function taskOf(task: Omit<Task, "key">, key = "acme"): Task {
  return { ...task, key };
}

async function hasScheduled(workflow: WorkflowHandle): Promise<void> {
  const hasActivities = async () => {
    await setTimeout(100);
    return ((await workflow.describe()).raw.pendingActivities ?? []).length > 0;
  };
  await until("the workflow has scheduled its activities", hasActivities, PATIENCE_MS);
}

async function hasEnded(worker: Child): Promise<void> {
  await until("the worker has ended by itself", () => worker.exitCode !== null, PATIENCE_MS);
  assert.equal(worker.exitCode, 0);
}
