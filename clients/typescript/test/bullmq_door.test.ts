/** Which jobs of BullMQ make way, and what that leaves unchanged. With Redis and a node. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import type { Job } from "bullmq";

import { withTurnstile, type ProcessorOptions } from "../src/bullmq/index.js";
import type { AnyConnection } from "../src/index.js";
import { HOUR, limited, Operator } from "./support/backlog.js";
import { startJobs, WITH_REDIS } from "./support/bullmq.js";
import { gate, places } from "./support/holds.js";
import { startNode, until } from "./support/processes.js";

/** Starts a worker that has made a call. Before that, a worker has no client to ask for turns. */
async function startWorker(
  t: TestContext,
  operator: Operator,
  processor: (job: Job) => Promise<unknown>,
  { concurrency = 2, ...options }: ProcessorOptions & { concurrency?: number } = {},
) {
  const jobs = await startJobs(t);
  const { queue } = jobs;
  const warmUp = () => operator.client.acquire(limited(1)).then(() => undefined);
  const { connectionOf } = options;
  const wrapped = withTurnstile((job) => (job.name === "warm-up" ? warmUp() : processor(job)), {
    ...options,
    connectionOf: connectionOf && ((job) => (job.name === "warm-up" ? null : connectionOf(job))),
  });
  jobs.work(wrapped, { concurrency });
  const first = await queue.add("warm-up", {});
  await jobs.reach("completed", 1);
  await first.remove();
  const add = (count: number, data: object, priority = 0) =>
    queue.addBulk(
      Array.from({ length: count }, () => ({ name: "page", data, opts: { priority } })),
    );
  return { ...jobs, add };
}

test("jobs at the door of a BullMQ worker", WITH_REDIS, async (suite) => {
  const operator = new Operator(suite, (await startNode(suite)).address);
  const turnstile = operator.client;
  const call = (one: AnyConnection) => turnstile.throttle(one, () => "called");

  // This test comes first, because a process emits the warning only once.
  await suite.test("cause one warning if they name nothing and fill the worker", async (t) => {
    const { mock } = t.mock.method(process, "emitWarning", () => undefined);
    const warnings = () => mock.calls.map((it) => String(it.arguments[0])).filter(isAboutSlots);
    const [busy] = await operator.blocked();
    const workers = [
      await startWorker(t, operator, () => call(busy)),
      await startWorker(t, operator, () => call(busy)),
    ];
    await Promise.all(workers.map(({ add }) => add(3, {})));
    await until("a worker warns", () => warnings().length > 0);
    await operator.raise(busy);
    await Promise.all(workers.map(({ reach }) => reach("completed", 3)));
    assert.equal(warnings().length, 1);
    assert.match(warnings().join(), /all 2 slots.*page in imports.*set connectionOf/);
  });

  const namings: Record<string, (one: AnyConnection) => [object, ProcessorOptions]> = {
    "their data": (one) => [one, {}],
    "a field of their data": (one) => [{ page: 1, account: one }, {}],
    connectionOf: (one) => [{ page: 1 }, { connectionOf: () => one }],
  };
  for (const [where, naming] of Object.entries(namings)) {
    await suite.test(`make way before their code if ${where} names the connection`, async (t) => {
      const [busy] = await operator.blocked();
      const [data, options] = naming(busy);
      const seen: unknown[] = [];
      const processor = (job: Job) => {
        seen.push(structuredClone(job.data));
        return call(busy);
      };
      const { queue, add, reach, stored } = await startWorker(t, operator, processor, options);
      const jobs = await add(3, data);
      // The first job in line waits in its slot.
      await Promise.all([reach("delayed", 2), operator.waiters(busy, 1)]);
      assert.deepEqual(seen, [data]);

      await operator.raise(busy);
      await queue.promoteJobs();
      await reach("completed", 3);
      assert.deepEqual(seen, [data, data, data]);
      for (const job of jobs) {
        const completed = await stored(job);
        assert.deepEqual([completed.attemptsMade, completed.data], [1, data]);
      }
    });
  }

  await suite.test("leave the worker to another customer", async (t) => {
    const [busy] = await operator.blocked();
    const { add, reach } = await startWorker(t, operator, (job) => call(job.data as AnyConnection));
    await add(10, busy);
    await add(1, limited(1));
    await Promise.all([reach("completed", 1), reach("delayed", 9)]);
  });

  await suite.test("fail without their code if connectionOf is wrong", async (t) => {
    const connectionOf = ({ name }: Job) => {
      if (name === "throws") throw new Error("no such customer");
      return name === "none" ? undefined : limited(0);
    };
    const processor = () => Promise.resolve("ran");
    const { queue, reach, stored } = await startWorker(t, operator, processor, { connectionOf });
    const throws = await queue.add("throws", {});
    const invalid = await queue.add("invalid", {});
    const unnamed = await queue.add("none", {});
    await Promise.all([reach("failed", 2), reach("completed", 1)]);
    assert.equal((await stored(throws)).failedReason, "no such customer");
    assert.match((await stored(invalid)).failedReason, /requestCount is 0/);
    assert.equal((await stored(unnamed)).returnvalue, "ran");
  });

  await suite.test("run if their data only resembles a connection", async (t) => {
    const { add, reach } = await startWorker(t, operator, () => Promise.resolve());
    await add(1, limited(0));
    await reach("completed", 1);
  });

  for (const [when, options] of [
    ["with strictOrder", { strictOrder: true }],
    ["in a worker with one slot", { concurrency: 1 }],
  ] as const) {
    await suite.test(`wait in their slots ${when}`, async (t) => {
      const [busy] = await operator.blocked();
      const { add, reach } = await startWorker(t, operator, () => call(busy), options);
      await add(1, busy);
      await operator.waiters(busy, 1);
      await operator.raise(busy);
      await reach("completed", 1);
    });
  }

  await suite.test("wait in their slots if the limit allows one call at a time", async (t) => {
    const serial = places(1, HOUR);
    const permit = await turnstile.acquire(serial);
    const { add, reach } = await startWorker(t, operator, () => call(serial));
    await add(2, serial);
    await operator.waiters(serial, 2);
    await permit.giveBack();
    await reach("completed", 2);
  });

  for (const isNamed of [true, false]) {
    const it = (name: string, body: (t: TestContext) => Promise<void>) =>
      suite.test(`${name}, ${isNamed ? "with" : "without"} a named connection`, body);
    const dataOf = (connection: AnyConnection) => (isNamed ? { connection } : {});
    /** The number of jobs that a backlog keeps in the two slots of a worker. */
    const inSlots = isNamed ? 1 : 2;

    await it("pay once if their second call times out", async (t) => {
      const one = limited(1);
      let payments = 0;
      const { queue, reach, stored } = await startWorker(t, operator, async (job) => {
        await turnstile.throttle(one, () => (payments += 1));
        await job.updateData({ ...dataOf(one), isPaid: true });
        await turnstile.throttle(one, () => "receipt", { timeoutSeconds: 0.3 });
      });
      const job = await queue.add("invoice", dataOf(one));
      await reach("failed", 1);
      const { attemptsStarted, data } = await stored(job);
      assert.deepEqual([payments, attemptsStarted], [1, 1]);
      assert.deepEqual(data, { ...dataOf(one), isPaid: true });
    });

    await it("end with a drain", async (t) => {
      const [busy] = await operator.blocked();
      const { queue, add, reach } = await startWorker(t, operator, () => call(busy));
      await add(20, dataOf(busy));
      await Promise.all([operator.waiters(busy, inSlots), reach("delayed", isNamed ? 19 : 0)]);
      await queue.drain(isNamed);
      await operator.raise(busy);
      await reach("completed", inSlots);
      assert.equal(await queue.getJobCountByTypes(), inSlots);
    });

    await it("go first after changePriority", async (t) => {
      const busy = limited(1);
      const permit = await turnstile.acquire(busy);
      const order: unknown[] = [];
      const passSlotOn = ({ id }: Job) =>
        turnstile.throttle(busy, async (own) => {
          order.push(id);
          await own.giveBack();
        });
      // Only a job whose turn is the next one begins.
      const options = { deferAfterSeconds: 1.5 * HOUR };
      const { add, reach } = await startWorker(t, operator, passSlotOn, options);
      const last = (await add(8, dataOf(busy), 10)).at(-1);
      assert.ok(last !== undefined);
      await Promise.all([operator.waiters(busy, inSlots), reach("delayed", isNamed ? 7 : 0)]);
      await last.changePriority({ priority: 1 });
      if (isNamed) await last.promote();
      await operator.waiters(busy, 2);
      await permit.giveBack();
      await until("the job has made its call", () => order.includes(last.id));
      // In the slot of the first job that ends, it may also pass the job in the other slot.
      assert.ok(order.indexOf(last.id) <= (isNamed ? 0 : inSlots), order.join());
    });

    await it("of a fast scheduler do not pile up", async (t) => {
      const [busy] = await operator.blocked();
      const { queue } = await startWorker(t, operator, () => call(busy));
      await queue.upsertJobScheduler("sync", { every: 10 }, { data: dataOf(busy) });
      await operator.waiters(busy, 2);
      assert.equal(await queue.getJobCountByTypes("active", "delayed", "waiting"), 3);
      await queue.removeJobScheduler("sync");
      await operator.raise(busy);
    });

    await it("use every slot and are never delayed under an ample limit", async (t) => {
      const ample = limited(1000);
      const { opened, open } = gate();
      let working = 0;
      const processor = async () => {
        await call(ample);
        working += 1;
        await opened;
      };
      const { add, reach, stored } = await startWorker(t, operator, processor, { concurrency: 8 });
      const jobs = await add(24, dataOf(ample));
      await until("all slots are in use", () => working === 8).finally(open);
      await reach("completed", jobs.length);
      for (const job of jobs) assert.equal((await stored(job)).attemptsStarted, 1);
    });
  }
});

function isAboutSlots(warning: string): boolean {
  return warning.includes("slots of a worker");
}
