/**
 * Jobs of BullMQ whose code catches, wraps or retries what Turnstile throws. The fake client
 * decides when a slot is free, and the tests promote delayed jobs, so that nothing depends on time.
 */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";

import { DelayedError, UnrecoverableError, Worker, type Job } from "bullmq";

import { withTurnstile } from "../src/bullmq/index.js";
import { AlreadyGrantedError, dismissDeferral, throttledFetch } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { startJobs, WITH_REDIS } from "./support/bullmq.js";
import { gate } from "./support/holds.js";
import { startPlatform } from "./support/http_platform.js";
import { until } from "./support/processes.js";
import { graphAt, octokitAt } from "./support/sdks.js";

const HOUR = 3600;
const rateLimit = { requestCount: 1, windowSeconds: HOUR };
const github = { platform: "github", connection: "acme", rateLimit };

type Cursor = Job<{ next: number }>;

/** Returns a queue, and a fake in which `github` has room for one call an hour. */
async function hourly(t: TestContext) {
  const fake = new FakeTurnstile();
  const jobs = await startJobs(t);
  const stored = async ({ id = "" }: Job): Promise<Job<Record<string, unknown>, unknown>> => {
    const job = await jobs.queue.getJob(id);
    assert.ok(job !== undefined);
    return job;
  };
  /** Waits until a job has run, and returns its state then. */
  const rest = async (job: Job) => {
    let state = "";
    const rests = async () => /^(completed|failed|delayed)$/.test((state = await job.getState()));
    await until("the job has run", rests);
    return state;
  };
  /** Runs a job that must be delayed again, an hour later. */
  const rerun = async (job: Job) => {
    assert.equal(await rest(job), "delayed");
    await fake.advance(HOUR);
    await job.promote();
  };
  const waits = () => until("the job waits", () => fake.waiting.length === 1);
  return { ...jobs, fake, stored, rest, rerun, waits };
}

const ENDINGS: Record<string, (error: unknown) => unknown> = {
  returns: () => "skipped",
  "throws an error without a cause": () => assert.fail("the call has failed"),
  "throws an unrecoverable error": () => Promise.reject(new UnrecoverableError("gone")),
};
for (const [name, end] of Object.entries(ENDINGS)) {
  test(`a job that catches its deferral and ${name} runs again`, WITH_REDIS, async (t) => {
    const { fake, queue, work, stored, rest, rerun } = await hourly(t);
    await fake.acquire(github);
    work(withTurnstile(() => fake.throttle(github, () => "called").catch(end)));
    const job = await queue.add("page", {});
    await rerun(job);
    assert.equal(await rest(job), "completed");
    const { returnvalue, attemptsMade } = await stored(job);
    assert.deepEqual([returnvalue, attemptsMade], ["called", 1]);
  });
}

for (const [name, sdkAt] of Object.entries({ Octokit: octokitAt, "Graph's client": graphAt })) {
  test(`a job that is deferred inside ${name} keeps its place`, WITH_REDIS, async (t) => {
    const { fake, queue, work, stored, rest, waits } = await hourly(t);
    const platform = await startPlatform(t);
    await fake.acquire(github);
    const requests = t.mock.method(fake as unknown as { enter(): unknown }, "enter");
    work(withTurnstile(() => sdkAt(platform.url, "key", throttledFetch(fake, github))("/items")));
    const job = await queue.add("page", {});
    assert.equal(await rest(job), "delayed");
    // A retry that reached a node could make a call that the next run repeats.
    assert.equal(requests.mock.callCount(), 1);
    assert.equal(Math.round((await stored(job)).delay / 1000 / HOUR), 1);

    await fake.advance(HOUR - 1);
    void fake.acquire(github, { label: "newer" });
    await waits();
    await job.promote();
    await until("the job waits too", () => fake.waiting.length === 2);
    await fake.advance(1);
    assert.equal(await rest(job), "completed");
    assert.deepEqual(
      [platform.seen.length, fake.waiting.map(({ label }) => label)],
      [1, ["newer"]],
    );
  });
}

test("a job that dismisses its deferral completes with its progress", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, rest } = await hourly(t);
  await fake.acquire(github);
  const [throttle, fetchAvatar] = [fake.throttle.bind(fake), () => "avatar.png"];
  work(
    withTurnstile(async (job) => {
      const avatar = await throttle(github, fetchAvatar).catch((error: unknown) => {
        if (!dismissDeferral(error)) throw error;
      });
      await job.updateData({ avatar: avatar ?? "skipped" });
      await job.updateProgress(100);
    }),
  );
  const job = await queue.add("profile", {});
  assert.equal(await rest(job), "completed");
  const { data, progress } = await stored(job);
  assert.deepEqual([data, progress], [{ avatar: "skipped" }, 100]);
});

test("progress between a deferral and its dismissal counts", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, rest } = await hourly(t);
  await fake.acquire(github);
  work(
    withTurnstile(async (job) => {
      const error = await fake.acquire(github).catch((cause: unknown) => new Error("", { cause }));
      await job.updateData({ avatar: "skipped" });
      await job.updateProgress(100);
      return dismissDeferral(error);
    }),
  );
  const job = await queue.add("profile", {});
  assert.equal(await rest(job), "completed");
  const { returnvalue, data, progress } = await stored(job);
  assert.deepEqual([returnvalue, data, progress], [true, { avatar: "skipped" }, 100]);
});

test("a deferral that a call has asked for is handled when it is caught", WITH_REDIS, async (t) => {
  const { fake, queue, work, rest } = await hourly(t);
  await fake.acquire(github);
  const call = () => fake.acquire(github, { deferAfterSeconds: 1 });
  work(withTurnstile(({ name }) => (name === "catches" ? call().catch(() => 0) : call())));
  assert.equal(await rest(await queue.add("catches", {})), "completed");
  assert.equal(await rest(await queue.add("throws", {})), "delayed");
});

test("progress past a swallowed deferral is never stored", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, rest, rerun } = await hourly(t);
  const called: number[] = [];
  const afterLoops: unknown[] = [];
  work(
    withTurnstile(
      async (job: Cursor) => {
        while (job.data.next <= 3) {
          await fake.throttle(github, () => called.push(job.data.next)).catch(() => 0);
          await job.updateProgress(job.data.next);
          await job.updateData({ next: job.data.next + 1 });
        }
        // A worker that is killed here leaves this for the next run.
        const { data, progress } = await stored(job);
        afterLoops.push([data["next"], progress]);
      },
      { deferEagerly: true },
    ),
  );
  const job = await queue.add("items", { next: 1 });
  await rerun(job);
  await rerun(job);
  assert.equal(await rest(job), "completed");
  assert.deepEqual(called, [1, 2, 3]);
  assert.deepEqual(
    afterLoops,
    [2, 3, 4].map((next) => [next, next - 1]),
  );
});

test("progress that is saved while a deferral propagates counts", WITH_REDIS, async (t) => {
  const { fake, queue, work, rest, rerun, waits } = await hourly(t);
  const [called, slack] = [[] as number[], { ...github, platform: "slack" }];
  work(
    withTurnstile(
      async (job: Cursor) => {
        if (job.name === "other") await fake.acquire(slack, { maxWaitSeconds: 9 * HOUR });
        let { next } = job.data;
        try {
          for (; next <= 3; next++) await fake.throttle(github, () => called.push(next));
        } finally {
          await job.updateData({ next });
        }
      },
      { deferEagerly: true },
    ),
    { concurrency: 2 },
  );
  // Only a worker without room for waiting jobs defers one that has begun.
  await fake.penalize(slack, 8 * HOUR);
  await queue.add("other", {});
  await waits();
  const job = await queue.add("items", { next: 1 });
  await rerun(job);
  await rerun(job);
  assert.equal(await rest(job), "completed");
  assert.deepEqual(called, [1, 2, 3]);
});

test("a job that saves data but always begins anew comes to an end", WITH_REDIS, async (t) => {
  const { fake, queue, work, rest, rerun, waits } = await hourly(t);
  work(
    withTurnstile(
      async (job) => {
        for (const page of [1, 2])
          await job.updateData(await fake.throttle(github, () => ({ page })));
      },
      { deferEagerly: true },
    ),
  );
  const job = await queue.add("pages", {});
  await rerun(job);
  await waits();
  await fake.advance(HOUR);
  assert.equal(await rest(job), "completed");
});

test("code that outlives a deferred run changes nothing for the next", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, rest } = await hourly(t);
  await fake.acquire(github);
  const { opened, open } = gate();
  let leftover: Promise<unknown> | undefined;
  work(
    withTurnstile(async (job) => {
      leftover = opened.then(async () => {
        await job.updateData({ late: true });
        await fake.acquire({ ...github, connection: "other" });
      });
      await Promise.all([leftover, fake.acquire(github, { deferAfterSeconds: 1 })]);
    }),
  );
  const job = await queue.add("both", {});
  assert.equal(await rest(job), "delayed");
  const { data } = await stored(job);
  open();
  await leftover?.catch(() => 0);
  assert.deepEqual([(await stored(job)).data, fake.grants.length], [data, 1]);
});

test("a job that moves itself after a swallowed deferral skips no step", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, rest, rerun } = await hourly(t);
  await fake.acquire(github);
  const called: number[] = [];
  work(
    withTurnstile(async (job: Cursor, token) => {
      const { next } = job.data;
      if (next === 2) return;
      await fake.throttle(github, () => called.push(next)).catch(() => 0);
      await job.moveToDelayed(Date.now() + 5 * HOUR * 1000, token);
      await job.updateData({ next: next + 1 });
      throw new DelayedError();
    }),
  );
  const job = await queue.add("steps", { next: 1 });
  assert.equal(await rest(job), "delayed");
  const { delay, data } = await stored(job);
  assert.equal(Math.round(delay / 1000 / HOUR), 5);
  assert.match(JSON.stringify(data), /^{"next":1,"__turnstile":{"tickets":{".+/);
  await rerun(job);
  await until("the step is saved", async () => (await stored(job)).data["next"] === 2);
  await rerun(job);
  assert.equal(await rest(job), "completed");
  assert.deepEqual(called, [1]);
});

test("a deferred job repeats its request ids, and a failed one does not", WITH_REDIS, async (t) => {
  const { fake, queue, work, rest, rerun } = await hourly(t);
  const daily = { ...github, platform: "jira", rateLimit: { requestCount: 9, windowSeconds: 9e4 } };
  await fake.acquire(github);
  const worker = work(
    withTurnstile(async ({ name }) => {
      await fake.acquire(daily, { requestId: `${name}/1` });
      if (name === "fails") throw new Error("500");
      // Without a bound of its own, the call of a job that has begun would wait in the worker.
      await fake.acquire(github, { requestId: `${name}/2`, deferAfterSeconds: 2 });
    }),
  );
  const errors: Error[] = [];
  worker.on("failed", (_, error) => errors.push(error));
  const job = await queue.add("waits", {});
  await rerun(job);
  assert.equal(await rest(job), "completed");
  await queue.add("fails", {}, { attempts: 2 });
  await until("both attempts have failed", () => errors.length === 2);
  assert.ok(errors[1] instanceof AlreadyGrantedError);
});

test(
  "a cancellation that ends a wait fails the job, and clean-up goes on",
  WITH_REDIS,
  async (t) => {
    const { fake, queue, work, stored, rest, waits } = await hourly(t);
    await fake.acquire(github);
    const processor = async (job: Job) => {
      await fake.acquire(github).catch(() => 0);
      await job.updateData({ isDone: true });
      await fake.acquire({ ...github, connection: job.name });
      if (job.name === "throws") throw new UnrecoverableError("given up");
    };
    const worker = work(withTurnstile(processor, { deferAfterSeconds: 2 * HOUR }));
    const cancelled = async (name: string, attempts: number) => {
      const job = await queue.add(name, {}, { attempts });
      await waits();
      worker.cancelJob(job.id ?? "", "not needed");
      assert.equal(await rest(job), "failed");
      const { failedReason, data } = await stored(job);
      return [failedReason, data, fake.grants.at(-1)?.connection];
    };
    assert.deepEqual(await cancelled("returns", 1), ["not needed", {}, "returns"]);
    assert.deepEqual(await cancelled("throws", 2), ["given up", {}, "throws"]);
  },
);

test("a closed client delays a job, unless the worker goes on with it", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, reach, waits } = await hourly(t);
  await fake.acquire(github);
  const processor = () => fake.acquire(github).catch(() => "skipped");
  work(withTurnstile(processor, { deferAfterSeconds: 2 * HOUR }));
  const job = await queue.add("page", {});
  await waits();
  await fake.close();
  await reach("failed", 1);
  const { failedReason, attemptsMade, attemptsStarted } = await stored(job);
  assert.deepEqual([failedReason, attemptsMade], ["the client is closed", 1]);
  assert.ok(attemptsStarted > 1, "the job was not delayed");
});

test("stored handovers are read, and new ones keep their fields", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, rest, waits } = await hourly(t);
  await fake.acquire(github);
  const deferred = await fake.acquire(github, { deferAfterSeconds: 0 }).catch((e: unknown) => e);
  const tickets = { '["github","acme"]': (deferred as { ticket: string }).ticket };
  void fake.acquire(github);
  await waits();
  await fake.advance(HOUR - 1);
  work(withTurnstile(async (job: Job<unknown>) => await fake.throttle(github, () => job.data)));
  const job = await queue.add("old", { __turnstile: { tickets, repeatsCalls: true, data: [1] } });
  await until("the job waits too", () => fake.waiting.length === 2);
  await fake.advance(1);
  assert.equal(await rest(job), "completed");
  assert.deepEqual((await stored(job)).returnvalue, [1]);

  const ours = await queue.add("new", [2]);
  assert.equal(await rest(ours), "delayed");
  const handover = (await stored(ours)).data["__turnstile"] as Record<string, object>;
  assert.deepEqual(
    [Object.keys(handover["tickets"] ?? {}), handover["repeatsCalls"], handover["data"]],
    [Object.keys(tickets), false, [2]],
  );
});

test("a copy of a deferred job does not get its place", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored, rest } = await hourly(t);
  await fake.acquire(github);
  work(withTurnstile(() => fake.acquire(github)));
  const job = await queue.add("page", {});
  await rest(job);
  const copy = await queue.add("page", (await stored(job)).data);
  await rest(copy);
  assert.equal(Math.round((await stored(copy)).delay / 1000 / HOUR), 2);
});

test("a processor gets the `this` that BullMQ gives it", WITH_REDIS, async (t) => {
  const { queue, work, stored, rest } = await hourly(t);
  work(
    withTurnstile(function (this: unknown) {
      return Promise.resolve(this instanceof Worker);
    }),
  );
  const job = await queue.add("page", {});
  await rest(job);
  assert.equal((await stored(job)).returnvalue, true);
});

for (const useWorkerThreads of [false, true]) {
  const sandbox = useWorkerThreads ? "thread" : "process";
  test(`a processor in a ${sandbox} skips nothing that it has swallowed`, WITH_REDIS, async (t) => {
    const { queue, work, stored, rest } = await hourly(t);
    const file = fileURLToPath(new URL("support/sandboxed_catch_all.js", import.meta.url));
    work(file, { useWorkerThreads });
    const job = await queue.add("items", { next: 1, done: [] });
    assert.equal(await rest(job), "delayed");
    await job.promote();
    assert.equal(await rest(job), "completed");
    assert.deepEqual((await stored(job)).data, { next: 3, done: [1, 2] });
  });
}
