/**
 * The calls of jobs in real workers of BullMQ. The fake client decides when a slot is free, and the
 * tests promote delayed jobs, so that nothing depends on time.
 */
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";

import { Worker, type Job } from "bullmq";

import { AlreadyGrantedError, DeferredError } from "../src/index.js";
import { withTurnstile } from "../src/bullmq/index.js";
import bullmq from "../src/bullmq/version.cjs";
import { FakeTurnstile } from "../src/testing/index.js";
import { startJobs, WITH_REDIS } from "./support/bullmq.js";
import { client } from "./support/client.js";
import { places } from "./support/holds.js";
import { startPlatform } from "./support/http_platform.js";
import { labelsOf, startNode, until } from "./support/processes.js";
import { octokitAt } from "./support/sdks.js";

const HOUR = 3600;
const rateLimit = { requestCount: 1, windowSeconds: HOUR };
const github = { platform: "github", connection: "acme", rateLimit };
/** The options of a call that is deferred if it must wait for the next window. */
const IMPATIENT = { deferAfterSeconds: 2 };

/** Returns a queue, and a fake in which `github` has no room for an hour. */
async function exhausted(t: TestContext) {
  const fake = new FakeTurnstile();
  await fake.acquire(github);
  return { ...(await startJobs(t)), fake };
}

test(
  "a job with a deferred call frees its worker, keeps its place and uses no attempt",
  WITH_REDIS,
  async (t) => {
    const { fake, queue, work, reach, stored } = await exhausted(t);
    const order: string[] = [];
    work(
      withTurnstile(
        async (job) => await fake.throttle(github, () => order.push(job.name), IMPATIENT),
      ),
    );
    const first = await queue.add("first", { page: 1 });
    const second = await queue.add("second", { page: 2 });
    await reach("delayed", 2);
    const delays = [await stored(first), await stored(second)].map(({ delay }) => delay / 1000);
    assert.deepEqual(
      delays.map((seconds) => Math.round(seconds / HOUR)),
      [1, 2],
    );

    await fake.advance(HOUR - 1);
    void fake.throttle(github, () => order.push("newer"));
    await first.promote();
    await until("the job waits", () => fake.waiting.length === 2);
    await fake.advance(1);
    await reach("completed", 1);
    assert.deepEqual(order, ["first"]);
    const { attemptsMade, attemptsStarted, data } = await stored(first);
    assert.deepEqual([attemptsMade, attemptsStarted, data], [1, 2, { page: 1 }]);
  },
);

test("a waiting job is labelled with its name, its queue and its id", WITH_REDIS, async (t) => {
  const [{ address }, { queue, work, reach }] = await Promise.all([startNode(t), startJobs(t)]);
  const turnstile = client(t, address);
  const permit = await turnstile.acquire(github);
  work(withTurnstile(() => turnstile.throttle(github, () => 0)));
  await queue.add("export", {}, { jobId: "may" });
  await until("the job waits", async () => (await labelsOf(address, github)).length > 0);
  assert.deepEqual(await labelsOf(address, github), ["export in imports/may"]);
  await permit.giveBack();
  await reach("completed", 1);
});

test("a job that its scope defers holds up no other tenant", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach } = await exhausted(t);
  const app = { ...github, connection: "app", rateLimit: { ...rateLimit, requestCount: 9 } };
  const scoping = ({ name }: Job) => ({
    fairnessKey: name,
    scopes: { github: [{ name, rateLimit }] },
  });
  work(withTurnstile(async () => await fake.throttle(app, () => 0, IMPATIENT), { scoping }));
  for (const name of ["a", "a", "b"]) await queue.add(name, {});
  await reach("completed", 2);
  await reach("delayed", 1);
  assert.deepEqual(
    fake.grants.map(({ fairnessKey }) => fairnessKey),
    [undefined, "a", "b"],
  );
});

test("each run sees the data of its job as it was stored", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach, stored } = await exhausted(t);
  const all = [{ pages: [1, 2] }, [1, 2], "text", 0];
  // With two slots, BullMQ itself starts jobs in either order.
  const seen: { id: string | undefined; data: unknown }[] = [];
  work(
    withTurnstile(async (job: Job<unknown>) => {
      seen.push({ id: job.id, data: structuredClone(job.data) });
      if (Array.isArray(job.data)) job.data.pop();
      if (job.attemptsStarted === 1) await fake.acquire(github, IMPATIENT);
    }),
  );
  const jobs = await queue.addBulk(all.map((data) => ({ name: "page", data })));
  await reach("delayed", all.length);
  for (const job of jobs) await job.promote();
  await reach("completed", all.length);
  assert.deepEqual(
    jobs.map((job) => seen.filter(({ id }) => id === job.id).map(({ data }) => data)),
    all.map((data) => [data, data]),
  );
  assert.deepEqual(await Promise.all(jobs.map(async (job) => (await stored(job)).data)), all);
});

test("the retry of a failed call is a new request", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach, stored } = await exhausted(t);
  const fail = () => Promise.reject(new Error("500"));
  work(withTurnstile(async () => await fake.throttle(github, fail, IMPATIENT)));
  const job = await queue.add("page", {}, { attempts: 2 });
  await reach("delayed", 1);
  await fake.advance(HOUR);
  void fake.acquire(github);
  await job.promote();
  await until("the call has failed", async () => (await stored(job)).attemptsMade === 1);
  await reach("delayed", 1);
  assert.equal(Math.round((await stored(job)).delay / 1000 / HOUR), 2);
});

test("a job with a damaged ticket makes a new request", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach } = await exhausted(t);
  await fake.advance(HOUR);
  work(withTurnstile(async () => await fake.throttle(github, () => "called")));
  await queue.add("page", { __turnstile: { tickets: { '["github","acme"]': "damaged" } } });
  await reach("completed", 1);
  assert.equal(fake.grants.length, 2);
});

test(
  "niceness is that of the call, the option, the job or its connection",
  WITH_REDIS,
  async (t) => {
    const { fake, queue, work, reach } = await exhausted(t);
    const processor = async ({ name }: Job) => {
      await fake.acquire({ ...github, connection: name }, name === "call" ? { niceness: 1 } : {});
    };
    work(withTurnstile(processor, { niceness: ({ name }) => (name === "option" ? 2 : undefined) }));
    for (const name of ["call", "option", "job"]) await queue.add(name, {}, { priority: 3 });
    await queue.add("none", {});
    await queue.add("named", { connection: { ...github, niceness: 4 } });
    await reach("completed", 5);
    assert.deepEqual(
      Object.fromEntries(fake.grants.slice(1).map((grant) => [grant.connection, grant.niceness])),
      { call: 1, option: 2, job: 3, none: 0, named: 4 },
    );
  },
);

test("a job that catches the deferral of its call completes", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach, stored } = await exhausted(t);
  work(withTurnstile(() => fake.acquire(github, IMPATIENT).catch(() => "skipped")));
  const job = await queue.add("page", { page: 1 });
  await reach("completed", 1);
  const { returnvalue, data } = await stored(job);
  assert.deepEqual([returnvalue, data], ["skipped", { page: 1 }]);
});

test("a job is delayed if an SDK wraps the deferral of its call", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach } = await exhausted(t);
  const platform = await startPlatform(t);
  const get = octokitAt(platform.url, "key", (input, init) =>
    fake.throttle(github, () => fetch(input, init), IMPATIENT),
  );
  work(withTurnstile(() => get("/items")));
  const job = await queue.add("page", {}, { attempts: 1 });
  await reach("delayed", 1);
  await fake.advance(HOUR);
  await job.promote();
  await reach("completed", 1);
  assert.equal(platform.seen.length, 1);
});

test("a job with a deferred call goes on from the data that it stored", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach, stored } = await exhausted(t);
  const pages: number[] = [];
  work(
    withTurnstile(async (job: Job<{ page: number }>) => {
      for (let { page } = job.data; page <= 3; page++) {
        await fake.throttle(github, () => pages.push(page), IMPATIENT);
        await job.updateData({ page: page + 1 });
      }
    }),
  );
  const job = await queue.add("pages", { page: 1 });
  for (let run = 0; run < 3; run++) {
    await reach("delayed", 1);
    await fake.advance(HOUR);
    await job.promote();
  }
  await reach("completed", 1);
  assert.deepEqual([pages, (await stored(job)).data], [[1, 2, 3], { page: 4 }]);
});

test("a deferred job repeats its request ids, and a failed one does not", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach } = await exhausted(t);
  const daily = { ...github, platform: "jira", rateLimit: { requestCount: 9, windowSeconds: 9e4 } };
  const worker = work(
    withTurnstile(async ({ name }) => {
      await fake.acquire(daily, { requestId: `${name}/1` });
      if (name === "fails") throw new Error("500");
      await fake.acquire(github, { requestId: `${name}/2`, ...IMPATIENT });
    }),
  );
  const errors: Error[] = [];
  worker.on("failed", (_, error) => errors.push(error));
  const job = await queue.add("waits", {});
  await reach("delayed", 1);
  await fake.advance(HOUR);
  await job.promote();
  await reach("completed", 1);
  await queue.add("fails", {}, { attempts: 2 });
  await until("both attempts have failed", () => errors.length === 2);
  assert.ok(errors[1] instanceof AlreadyGrantedError);
});

test("a job that 0.5.0 has deferred keeps its data and its position", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach, stored } = await exhausted(t);
  const deferral = await fake.acquire(github, IMPATIENT).catch((error: unknown) => error);
  assert.ok(deferral instanceof DeferredError);
  void fake.acquire(github);
  await fake.advance(HOUR - 1);
  work(withTurnstile(async (job: Job<unknown>) => await fake.throttle(github, () => job.data)));
  const tickets = { '["github","acme"]': deferral.ticket };
  const __turnstile = { tickets, repeatsCalls: true, look: { lane: 7 }, jobId: "old", data: [1] };
  const job = await queue.add("page", { __turnstile }, { jobId: "old" });
  await until("the job waits", () => fake.waiting.length === 2);
  await fake.advance(1);
  await reach("completed", 1);
  const { returnvalue, data } = await stored(job);
  assert.deepEqual([returnvalue, data], [[1], [1]]);
});

test("a copy of a deferred job does not get its position", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach, stored } = await exhausted(t);
  work(withTurnstile(() => fake.acquire(github, IMPATIENT)));
  const job = await queue.add("page", {});
  await reach("delayed", 1);
  const copy = await queue.add("page", (await stored(job)).data);
  await reach("delayed", 2);
  assert.equal(Math.round((await stored(copy)).delay / 1000 / HOUR), 2);
});

test("a processor gets the `this` that BullMQ gives it", WITH_REDIS, async (t) => {
  const { queue, work, reach, stored } = await startJobs(t);
  work(
    withTurnstile(function (this: unknown) {
      return Promise.resolve(this instanceof Worker);
    }),
  );
  const job = await queue.add("page", {});
  await reach("completed", 1);
  assert.equal((await stored(job)).returnvalue, true);
});

test("a cancelled job leaves the queue of its connection", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach } = await exhausted(t);
  const processor = async () => await fake.acquire(github);
  const worker = work(withTurnstile(processor));
  const { id = "" } = await queue.add("page", {});
  await until("the job waits", () => fake.waiting.length === 1);
  worker.cancelJob(id);
  await reach("failed", 1);
  assert.deepEqual(fake.waiting, []);
});

for (const useWorkerThreads of [false, true]) {
  const sandbox = useWorkerThreads ? "thread" : "process";
  test(`a processor in a ${sandbox} delays a job with a deferred call`, WITH_REDIS, async (t) => {
    const { queue, work, reach, stored } = await startJobs(t);
    const file = fileURLToPath(new URL("support/sandboxed_processor.js", import.meta.url));
    work(file, { useWorkerThreads });
    const job = await queue.add("page", { page: 1 });
    await reach("delayed", 1);
    await job.promote();
    await reach("completed", 1);
    const { attemptsMade, data, returnvalue } = await stored(job);
    assert.deepEqual([attemptsMade, data, returnvalue], [1, { page: 1 }, { page: 1 }]);
  });
}

test("a call that waits outlasts the closing of its worker", WITH_REDIS, async (t) => {
  const { fake, queue, work, stored } = await exhausted(t);
  const worker = work(withTurnstile(() => fake.throttle(github, () => "called")));
  const job = await queue.add("page", {});
  await until("the job waits", () => fake.waiting.length === 1);
  const closed = worker.close();
  await fake.advance(HOUR);
  await closed;
  const { returnvalue, attemptsStarted } = await stored(job);
  assert.deepEqual([returnvalue, attemptsStarted], ["called", 1]);
});

test("a job that does not show its worker waits as with plain throttle", WITH_REDIS, async (t) => {
  const { fake, queue, work, reach } = await exhausted(t);
  const processor = withTurnstile(() => fake.throttle(github, () => 0));
  const hidden = { queue: { value: undefined }, queueName: { value: "imports" } };
  work((job) => processor(Object.create(job, hidden) as Job));
  await queue.add("page", github);
  await until("the job waits", () => fake.waiting.length === 1);
  await fake.advance(HOUR);
  await reach("completed", 1);
});

test("wrong arguments and an unsupported BullMQ are refused at the start", (t) => {
  const processor = () => Promise.resolve();
  const refused = (options: object, message: RegExp) => {
    assert.throws(() => withTurnstile(processor, options), message);
  };
  assert.throws(() => withTurnstile("processor.js" as never), /processor must be a function/);
  refused({ deferAfter: 1 }, /options.deferAfter is unknown/);
  refused({ deferAfterSeconds: -1 }, /deferAfterSeconds is -1: it must be 0 to/);
  refused({ deferEagerly: true }, /options.deferEagerly is unknown/);
  refused({ strictOrder: true, deferAfterSeconds: 1 }, /together with deferAfterSeconds/);
  refused({ connectionOf: github }, /connectionOf is .*: it must be a function/);
  refused({ niceness: 1 }, /niceness is 1: it must be a function/);
  t.mock.method(bullmq, "installedVersion", () => "4.18.2");
  refused({}, /BullMQ 4.18.2 is not supported.*install bullmq 5 or later/);
});

test("the code on the page about BullMQ is from the example", async () => {
  const read = async (path: string) =>
    (await readFile(new URL(path, import.meta.url), "utf8")).replaceAll(/^ +/gm, "");
  const page = await read("../../../../docs/job-systems/bullmq.md");
  const example = await read("../../examples/bullmq_worker.ts");
  const blocks = [...page.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code = ""]) => code);
  assert.ok(blocks.length > 0);
  for (const part of blocks.flatMap((code) => code.trim().split("\n\n")))
    assert.ok(example.includes(part), part);
});

test("a job frees its concurrency slot when it fails", WITH_REDIS, async (t) => {
  const fake = new FakeTurnstile();
  const { queue, work, reach } = await startJobs(t);
  work(withTurnstile(() => fake.throttle(places(1), () => assert.fail("refused"))));
  await queue.add("fails", {});
  await reach("failed", 1);
  assert.deepEqual([fake.grants.length, fake.inFlight], [1, 0]);
});
