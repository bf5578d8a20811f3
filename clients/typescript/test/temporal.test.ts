import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { test, type TestContext } from "node:test";

import { activityInfo, Context, heartbeat } from "@temporalio/activity";
import { WorkflowFailedError } from "@temporalio/client";
import { CancelledFailure, type PayloadCodec } from "@temporalio/common";
import { Worker, type WorkerOptions } from "@temporalio/worker";

import {
  DeferredError,
  Turnstile,
  type Connection,
  type ConnectionWithLimit,
  type Permit,
} from "../src/index.js";
import type { ParsedRequest } from "../src/arguments/request.js";
import { withTurnstile, type TemporalOptions } from "../src/temporal/index.js";
import sdk from "../src/temporal/sdk.cjs";
import { FakeTurnstile } from "../src/testing/index.js";
import { freed, holdOf, isFull, places } from "./support/holds.js";
import { despiteLostTasks } from "./support/lost_tasks.js";
import { labelsOf, startNode, until, waitersOf } from "./support/processes.js";
import {
  bundlePath,
  heartbeatsOf,
  promoting,
  skip,
  startTemporal,
  workflowsPath,
} from "./support/temporal.js";

const HOUR = 3600;
const FAST = { heartbeatSeconds: 0.1 };

/** A codec that hides text, and refuses payloads that it has not encoded. */
const flipBits: PayloadCodec = {
  encode: (payloads) =>
    Promise.resolve(
      payloads.map(({ metadata, data }) => ({
        metadata: { ...metadata, flipped: Uint8Array.of(1) },
        data: flip(data),
      })),
    ),
  decode: (payloads) =>
    Promise.resolve(
      payloads.map(({ metadata, data }) => {
        const { flipped, ...rest } = metadata ?? {};
        assert.ok(flipped);
        return { metadata: rest, data: flip(data) };
      }),
    ),
};

test("activities of Temporal", { skip, concurrency: 6 }, async (suite) => {
  const node = await startNode(suite);
  const turnstile = new Turnstile({ nodes: [node.address] });
  suite.after(() => turnstile.close());
  const queueWithWorkflows = await startTemporal(suite);
  const shared = queueWithWorkflows(suite);
  const sharedWorker = await shared.work(() => Promise.resolve());
  const taskQueue = (t: TestContext) => queueWithWorkflows(t, { workflowQueue: shared.name });

  /** Returns a connection whose only slot is taken, until the test gives the permit back. */
  const blocked = async (): Promise<[Connection, Permit]> => {
    const one = connection(1, HOUR);
    return [one, await turnstile.acquire(one)];
  };
  const waiters = (one: Connection, count: number) =>
    until(`${count} requests wait`, async () => (await waitersOf(node.address, one)) === count);
  /** Passes the slot on, so that a whole queue runs in order without a wait for windows. */
  const pass = (one: Connection, note: () => void) =>
    turnstile.throttle(one, async (permit) => {
      note();
      await permit.giveBack();
    });
  const subtests: Promise<void>[] = [];
  const it = (name: string, body: (t: TestContext) => Promise<void>) => {
    subtests.push(suite.test(name, (t) => despiteLostTasks(t, body)));
  };

  let runsWithLoss = 0;
  it("are tested anew if the server loses their task", async (t) => {
    const [queue, isLost] = [taskQueue(t), ++runsWithLoss === 1];
    await queue.work(() => Promise.resolve(0));
    // No worker polls the other queue, so this poll gets the task.
    const other = { name: randomUUID() };
    const workflow = await queue.start(["a"], {
      activity: isLost ? { taskQueue: other.name } : {},
    });
    const poll = { namespace: "default", taskQueue: other };
    if (isLost) await queue.client.workflowService.pollActivityTaskQueue(poll);
    assert.deepEqual(await workflow.result(), [0]);
  });

  it("wait with their label, in the order of their niceness", async (t) => {
    const [[busy, permit], queue] = [await blocked(), taskQueue(t)];
    const order: string[] = [];
    await queue.work((name) => pass(busy, () => order.push(name)));
    const garbage = Array<string>(3).fill("garbage");
    const slow = await queue.start(garbage, { memo: { niceness: 10 } });
    await waiters(busy, 3);
    const urgent = await queue.start(["urgent"]);
    await waiters(busy, 4);
    assert.deepEqual((await labelsOf(node.address, busy)).slice(0, 2), [
      `work in each/${urgent.workflowId}`,
      `work in each/${slow.workflowId}`,
    ]);
    await permit.giveBack();
    await Promise.all([slow.result(), urgent.result()]);
    assert.deepEqual(order, ["urgent", ...garbage]);
  });

  it("free their places when they are cancelled, and can hand them on", async (t) => {
    const [one, queue] = [places(1), taskQueue(t)];
    const work = async (name: string) => {
      if (name === "starts") return holdOf(await turnstile.acquire(one)).handOn();
      return await turnstile.throttle(one, async () => {
        for (;;) {
          heartbeat();
          await Context.current().sleep(50);
        }
      });
    };
    await queue.work(work, {}, { heartbeatSeconds: 0.1 });
    const running = await queue.start(["runs"]);
    await until("the activity has the place", () => isFull(turnstile, one));
    await running.cancel();
    await freed(turnstile, one);
    const [text = ""] = (await (await queue.start(["starts"])).result()) as string[];
    await using hold = await turnstile.takeOver(text);
    assert.ok(!hold.isLost && (await isFull(turnstile, one)));
  });

  it("have the tenant and the scopes of the memo", async (t) => {
    const [fake, one, queue] = [new FakeTurnstile(), connection(9, HOUR), queueWithWorkflows(t)];
    await queue.work(() => fake.throttle(one, () => 0));
    const turnstileScoping = {
      fairnessKey: "acme",
      scopes: { [one.platform]: [{ name: "site" }] },
    };
    for (const workflow of ["parent", "local"] as const)
      await (await queue.start(["a"], { workflow, memo: { turnstileScoping } })).result();
    const seen = fake.grants.map(({ fairnessKey, scopes }) => `${fairnessKey} ${String(scopes)}`);
    assert.deepEqual(seen, ["acme site", "acme site"]);
    const bad = await queue.start(["a"], { memo: { turnstileScoping: { fairnessWeight: 0 } } });
    assert.match(String(await rootCause(bad.result())), /turnstileScoping.fairnessWeight is 0/);
  });

  it("leave the queue when they are cancelled, without a heartbeat time-out too", async (t) => {
    const [[busy], queue] = [await blocked(), taskQueue(t)];
    let calls = 0;
    await queue.work(() => pass(busy, () => calls++), {}, { heartbeatSeconds: 0.2 });
    const activity = {
      cancellationType: "WAIT_CANCELLATION_COMPLETED",
      heartbeatTimeout: 0,
    } as const;
    const workflow = await queue.start(["a", "b"], { activity });
    await waiters(busy, 2);
    await workflow.cancel();
    assert.ok((await rootCause(workflow.result())) instanceof CancelledFailure);
    await waiters(busy, 0);
    assert.equal(calls, 0);
  });

  it("leave the queue when a heartbeat shows that they have timed out", async (t) => {
    const [[busy], queue] = [await blocked(), taskQueue(t)];
    const errors: unknown[] = [];
    await queue.work(() => pass(busy, () => undefined).catch(noteIn(errors)), {}, FAST);
    const activity = { startToCloseTimeout: 5000, retry: { maximumAttempts: 1 } };
    await assert.rejects((await queue.start(["a"], { activity })).result(), WorkflowFailedError);
    await until("the wait has ended", () => errors.length > 0);
    assert.ok(errors[0] instanceof CancelledFailure);
    await waiters(busy, 0);
  });

  it("send heartbeats with their own details, three for each time-out", async (t) => {
    const [[busy, permit], queue] = [await blocked(), taskQueue(t)];
    const beats: { at: number; details: unknown }[] = [];
    const spy = (context: Context) => {
      const inner = context as unknown as { heartbeatFn: (details: unknown) => void };
      const send = inner.heartbeatFn;
      inner.heartbeatFn = (details) => {
        beats.push({ at: performance.now(), details });
        send(details);
      };
      return {};
    };
    const work = async () => {
      heartbeat("page 7");
      // The context of the activity is also there in a call that has waited.
      return await turnstile.throttle(busy, () => activityInfo().attempt);
    };
    // By default, the SDK would hold heartbeats back for most of the time-out.
    const worker = { interceptors: { activity: [spy] }, maxHeartbeatThrottleInterval: 100 };
    await queue.work(work, worker, { heartbeatSeconds: 60 });
    const workflow = await queue.start(["a"], { activity: { heartbeatTimeout: 12_000 } });
    await until("the wait has outlasted the time-out", () => beats.length >= 5);
    await permit.giveBack();
    assert.deepEqual(await workflow.result(), [1]);
    assert.ok(beats.every(({ details }) => details === "page 7"));
    assert.ok((beats[4]?.at ?? 0) - (beats[0]?.at ?? 0) > 15_900);
  });

  it("send the details of their last heartbeat, however the code changes them", async (t) => {
    const [[busy, permit], queue] = [await blocked(), taskQueue(t)];
    const inherited: unknown[] = [];
    const stops: AbortController[] = [];
    const work = async () => {
      const { attempt } = activityInfo();
      const progress = (activityInfo().heartbeatDetails ?? { page: 1 }) as { page: number };
      inherited.push(progress.page);
      if (attempt === 3) return;
      if (attempt === 1) heartbeat(progress);
      progress.page += 1;
      const stop = (stops[attempt] = new AbortController());
      await turnstile.throttle(busy, () => undefined, { signal: stop.signal });
    };
    await queue.work(work, {}, FAST);
    const workflow = await queue.start(["a"], { activity: { retry: { initialInterval: 1 } } });
    for (const attempt of [1, 2]) {
      await until("the attempt waits", () => stops[attempt] !== undefined);
      await heartbeatsOf(workflow, 2);
      stops[attempt]?.abort(new Error("the attempt fails"));
    }
    await workflow.result();
    await permit.giveBack();
    assert.deepEqual(inherited, [1, 1, 1]);
  });

  it("end as their code does if they catch the cancellation of their wait", async (t) => {
    const [[busy], queue] = [await blocked(), taskQueue(t)];
    await queue.work(() => pass(busy, () => undefined).catch(() => "skipped"), {}, FAST);
    const activity = { cancellationType: "WAIT_CANCELLATION_COMPLETED" } as const;
    const workflow = await queue.start(["a"], { activity });
    await waiters(busy, 1);
    await workflow.cancel();
    assert.deepEqual(await workflow.result(), ["skipped"]);
  });

  it("leave no tenant in the history if there is a payload codec", async (t) => {
    const dataConverter = { payloadCodecs: [flipBits] };
    const [fake, one, queue] = [
      new FakeTurnstile(),
      connection(9, HOUR),
      queueWithWorkflows(t, { dataConverter }),
    ];
    const scopes = { [one.platform]: [{ name: "site/acme", rateLimit: one.rateLimit }] };
    await queue.work(async () => {
      await fake.acquire(one);
      if (!activityInfo().isLocal) await fake.acquire(one, { cost: 9, deferAfterSeconds: 0 });
    });
    const memo = { turnstileScoping: { fairnessKey: "acme", scopes } };
    const local = await queue.start(["a"], { memo, workflow: "local" });
    await local.result();
    const deferred = await queue.start(["a"], {
      memo,
      activity: { retry: { maximumAttempts: 1 } },
    });
    assert.equal(await typeOf(deferred.result()), "TurnstileDeferred");
    const bad = await queue.start(["a"], {
      memo: { turnstileScoping: { fairnessWeight: "acme" } },
    });
    assert.equal(await typeOf(bad.result()), "TurnstileBadScoping");
    const seen = fake.grants.map(({ fairnessKey, scopes }) => `${fairnessKey} ${String(scopes)}`);
    assert.deepEqual(seen, ["acme site/acme", "acme site/acme"]);
    for (const workflow of [local, deferred, bad])
      assert.doesNotMatch(textOf(await workflow.fetchHistory()), /acme/);
    const replay = { workflowBundle: { codePath: bundlePath }, dataConverter };
    await Worker.runReplayHistory(replay, await deferred.fetchHistory());
  });

  it("keep their position and their details when a call is deferred", async (t) => {
    const [[one, permit], queue] = [await blocked(), taskQueue(t)];
    const [details, errors]: [unknown[], unknown[]] = [[], []];
    const recorder = new RecordingTurnstile({ nodes: [node.address] });
    t.after(() => recorder.close());
    const work = async () => {
      details.push(activityInfo().heartbeatDetails);
      heartbeat(Uint8Array.of(7));
      // The client of a platform wraps the errors of its `fetch`.
      await recorder
        .throttle(one, () => undefined, { deferAfterSeconds: 60 })
        .catch((cause: unknown) => {
          errors.push(cause);
          throw new Error("connection error", { cause });
        });
    };
    const delays: number[] = [];
    await queue.work(work, {}, (options) =>
      promoting(withTurnstile(options), async (_, { nextRetryDelay }) => {
        delays.push(Number(nextRetryDelay));
        await permit.giveBack();
      }),
    );
    // Only the delay of the deferral can bring the activity back in time.
    const activity = { retry: { initialInterval: "1 hour" } } as const;
    await (await queue.start(["a"], { activity })).result();
    assert.ok(errors[0] instanceof DeferredError);
    assert.ok(delays.length === 1 && delays.every((ms) => ms > 3_500_000), String(delays));
    assert.deepEqual(recorder.tickets, [undefined, errors[0].ticket]);
    assert.deepEqual(details.slice(0, 2), [undefined, Uint8Array.of(7)]);
  });

  it("make a new request after a failed call", async (t) => {
    const [[one, held], queue] = [await blocked(), taskQueue(t)];
    const recorder = new RecordingTurnstile({ nodes: [node.address] });
    t.after(() => recorder.close());
    const calls: (string | undefined)[] = [];
    const work = async () => {
      const call = async (permit: Permit) => {
        calls.push(recorder.tickets.at(-1));
        await permit.giveBack();
        if (calls.length === 1) throw new Error("the platform has failed");
      };
      await recorder.throttle(one, call, { deferAfterSeconds: 60 });
    };
    await queue.work(work, {}, (options) =>
      promoting(withTurnstile(options), () => held.giveBack()),
    );
    await (await queue.start(["a"], { activity: { retry: { initialInterval: 1 } } })).result();
    assert.deepEqual(
      calls.map((ticket) => typeof ticket),
      ["string", "undefined"],
    );
  });

  it("keep their position and their details with an envelope of 0.5.0", async (t) => {
    const [[one, permit], queue] = [await blocked(), taskQueue(t)];
    const deferral = await turnstile
      .acquire(one, { deferAfterSeconds: 0 })
      .catch((error: unknown) => error);
    assert.ok(deferral instanceof DeferredError);
    turnstile.acquire(one, { niceness: 2 }).catch(() => undefined);
    const work = async () => {
      if (activityInfo().attempt > 1)
        return await turnstile.throttle(one, () => activityInfo().heartbeatDetails as unknown);
      heartbeat({
        turnstileDeferredAttempt: 1,
        tickets: { [JSON.stringify([one.platform, one.connection])]: deferral.ticket },
        repeatsCalls: false,
        metadata: { encoding: btoa("json/plain") },
        data: btoa('"page 7"'),
      });
      throw new Error("deferred");
    };
    await queue.work(work, {}, afterFirstAttempt);
    const workflow = await queue.start([one], { activity: { retry: { initialInterval: 1 } } });
    await waiters(one, 2);
    await permit.giveBack();
    assert.deepEqual(await workflow.result(), ["page 7"]);
  });

  it("rank without a priority as the default key does, unless an option differs", async (t) => {
    const seen = async (options: TemporalOptions) => {
      const [fake, queue] = [new FakeTurnstile(), taskQueue(t)];
      await queue.work(() => fake.throttle(connection(1, HOUR), () => 0), {}, options);
      for (const priority of [{}, { priorityKey: 1 }, { priorityKey: 3 }])
        await (await queue.start(["a"], { priority })).result();
      return fake.grants.map(({ niceness }) => niceness);
    };
    assert.deepEqual(await seen({}), [2, 0, 2]);
    assert.deepEqual(await seen({ defaultNiceness: 0 }), [0, 0, 2]);
  });

  await Promise.all(subtests);

  // This one runs alone, because its worker bundles the workflows, which blocks the process.
  it("get niceness from the memo or the priority, and pass it on", async (t) => {
    const [fake, queue] = [new FakeTurnstile(), queueWithWorkflows(t)];
    await queue.work(
      async (name) => {
        const one = { ...connection(1, 1), connection: name };
        await fake.throttle(name === "own" ? { ...one, niceness: 9 } : one, () => undefined);
        const { niceness } = fake.grants.find((grant) => grant.connection === name) ?? {};
        return [niceness, activityInfo().priority?.priorityKey ?? 0];
      },
      { workflowsPath },
    );
    const run = async (name: string, options: Parameters<typeof queue.start>[1]) =>
      ((await (await queue.start([name], options)).result()) as number[][])[0];
    const memo = { niceness: 2 };
    assert.deepEqual(await run("plain", {}), [2, 0]);
    assert.deepEqual(await run("memo", { memo }), [2, 3]);
    assert.deepEqual(await run("high", { memo: { niceness: 10 } }), [10, 5]);
    assert.deepEqual(await run("own", { memo }), [9, 3]);
    assert.deepEqual(await run("key", { priority: { priorityKey: 4 } }), [3, 4]);
    const activity = { priority: { priorityKey: 1 } };
    assert.deepEqual(await run("both", { memo, activity }), [2, 1]);
    assert.deepEqual(await run("child", { memo: { niceness: 7 }, workflow: "parent" }), [7, 5]);
    assert.equal((await run("local", { memo, workflow: "local" }))?.[0], 2);
    const { message } = await rootCause(run("bad", { memo: { niceness: "high" } }));
    assert.match(message, /^niceness in the workflow's memo is "high": it must be an integer/);
  });
  await Promise.all(subtests);
  // Its connection cannot close before.
  sharedWorker.shutdown();
  await until("the worker has stopped", () => sharedWorker.getState() === "STOPPED");
});

test("withTurnstile refuses what it cannot work with", (t) => {
  const worker: WorkerOptions = { taskQueue: "imports" };
  const cases: [WorkerOptions, object, RegExp][] = [
    [worker, { maxWaiting: 1 }, /options.maxWaiting is unknown/],
    [worker, { maxWaitingActivities: -1 }, /maxWaitingActivities is -1: it must be an integer/],
    [worker, { heartbeatSeconds: "5s" }, /heartbeatSeconds is "5s": it must be a number/],
    [worker, { heartbeatSeconds: 0 }, /heartbeatSeconds is 0: it must be 0.1 to 60/],
    [worker, { deferEagerly: true }, /options.deferEagerly is unknown/],
    [worker, { strictOrder: 1 }, /strictOrder is 1/],
    [worker, { connectionOf: "first" }, /connectionOf is "first": it must be a function/],
    [worker, { defaultNiceness: -1 }, /defaultNiceness is -1: it must be an integer from 0/],
    [withTurnstile(worker), {}, /call it only once/],
  ];
  for (const [one, options, error] of cases)
    assert.throws(() => withTurnstile(one, options), error);
  const { mock } = t.mock.method(sdk, "sdkVersion");
  for (const version of ["1.11.8", "2.0.0"]) {
    mock.mockImplementation(() => version);
    assert.throws(() => withTurnstile(worker), new RegExp(`${version}: withTurnstile needs 1.12`));
  }
});

test("withTurnstile leaves the slots of a worker as they are", () => {
  const tuner = { tunerOptions: { targetCpuUsage: 0.8, targetMemoryUsage: 0.8 } };
  const fixed = withTurnstile({ taskQueue: "a", maxConcurrentActivityTaskExecutions: 3 });
  assert.deepEqual([fixed.maxConcurrentActivityTaskExecutions, fixed.tuner], [3, undefined]);
  assert.equal(withTurnstile({ taskQueue: "b", tuner }).tuner, tuner);
});

test("the code on the page about Temporal is a part of the example, which runs", async () => {
  const read = async (path: string) => {
    const text = await readFile(new URL(`../../../../${path}`, import.meta.url), "utf8");
    return text.replaceAll(/^ +/gm, "");
  };
  const files = ["src/worker", "src/activities", "src/bundle", "src/connections", "src/workflows"];
  const sources = await Promise.all(
    files.map((file) => read(`examples/connectors-worker/${file}.ts`)),
  );
  const page = await read("docs/job-systems/temporal-typescript.md");
  const blocks = [...page.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code = ""]) => code);
  assert.ok(blocks.length > 0);
  for (const part of blocks.flatMap((code) => code.trim().split("\n\n")))
    assert.ok(
      sources.some((source) => source.includes(part)),
      part,
    );
});

/** A client that notes the ticket of each request. */
class RecordingTurnstile extends Turnstile {
  readonly tickets: (string | undefined)[] = [];

  protected override async enter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<Awaited<T>> {
    this.tickets.push(request.ticket);
    return await super.enter(request, start);
  }
}

/** Leaves the first attempt to the activity's own code, which can then store any envelope. */
function afterFirstAttempt(plain: WorkerOptions): WorkerOptions {
  const worker = withTurnstile(plain);
  const activity = (worker.interceptors?.activity ?? []).map(
    (create) => (context: Context) => (context.info.attempt === 1 ? {} : create(context)),
  );
  return { ...worker, interceptors: { ...worker.interceptors, activity } };
}

function flip(data: Uint8Array | null | undefined): Uint8Array {
  return Uint8Array.from(data ?? [], (byte) => ~byte);
}

/** Returns all texts and bytes of a history. */
function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (typeof value !== "object" || value === null) return String(value);
  return Object.values(value).map(textOf).join();
}

function connection(requestCount: number, windowSeconds: number): ConnectionWithLimit {
  const rateLimit = { requestCount, windowSeconds };
  return { platform: "slack", connection: randomUUID(), rateLimit };
}

/** Returns a handler that notes an error and throws it again. */
function noteIn(errors: unknown[]): (error: unknown) => never {
  return (error) => {
    errors.push(error);
    throw error;
  };
}

/** Returns the innermost cause of the error of a workflow. */
async function rootCause(result: Promise<unknown>): Promise<Error> {
  let error = await result.then(
    () => assert.fail("the workflow has succeeded"),
    (error: unknown) => error as Error,
  );
  while (error.cause instanceof Error) error = error.cause;
  return error;
}

async function typeOf(result: Promise<unknown>): Promise<unknown> {
  return Reflect.get(await rootCause(result), "type") as unknown;
}
