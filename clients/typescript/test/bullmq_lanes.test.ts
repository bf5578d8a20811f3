/** How workers of BullMQ work off a backlog, with Redis and a node. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";

import type { Job, Queue } from "bullmq";

import { withTurnstile } from "../src/bullmq/index.js";
import { DeferredError } from "../src/index.js";
import { HOUR, limited, Operator, Pagination, withTokens } from "./support/backlog.js";
import { startJobs, WITH_REDIS, type Jobs } from "./support/bullmq.js";
import { gate } from "./support/holds.js";
import { startNode, until, waitersOf } from "./support/processes.js";

/** With this option, all waits of the tests are short ones. */
const PATIENT = { deferAfterSeconds: 100 * HOUR };
const EAGER = { deferEagerly: true };

test("the jobs of a backlog in BullMQ", { ...WITH_REDIS, concurrency: true }, async (suite) => {
  const operator = new Operator(suite, (await startNode(suite)).address);
  const turnstile = operator.client;
  const subtests: Promise<void>[] = [];
  const it = (name: string, body: (jobs: Jobs) => Promise<void>) => {
    subtests.push(
      suite.test(name, async (t) => {
        await body(await startJobs(t));
      }),
    );
  };

  it("end early if they use fewer tokens than they state", async ({ queue, work, reach }) => {
    const [one, answers] = [withTokens(20_000), gate()];
    const ask = () =>
      turnstile.throttle(
        one,
        async (permit) => {
          await answers.opened;
          await permit.reconcile({ tokens: 300 });
        },
        { tokens: 4000 },
      );
    work(withTurnstile(ask), { concurrency: 10 });
    await add(queue, "ask", 20);
    await reach("delayed", 15);
    answers.open();
    await reach("completed", 20);
  });

  for (const [change, prepare] of Object.entries(operator.surprises)) {
    it(`look without code or attempts until an operator ${change}`, async (jobs) => {
      const { queue, work, reach } = jobs;
      const [one, makeRoom] = await prepare();
      let runs = 0;
      const processor = async () => {
        runs += 1;
        await turnstile.throttle(one, () => undefined);
      };
      work(withTurnstile(processor));
      const added = await add(queue, "page", 3);
      await reach("delayed", 3);
      await queue.promoteJobs();
      const haveLooked = async () =>
        (await queue.getDelayed()).filter((job) => job.attemptsStarted > 1).length === 3;
      await until("all jobs have looked", haveLooked);
      assert.equal(runs, 3);
      await makeRoom();
      await reach("completed", 3);
      assert.equal(runs, 6);
      for (const job of added) {
        const { attemptsMade, data } = await stored(queue, job);
        assert.deepEqual([attemptsMade, data], [1, {}]);
      }
    });
  }

  it("take turns in their slots with strictOrder", async ({ queue, work, reach }) => {
    const rateLimit = { requestCount: 1, windowSeconds: 1 };
    const one = await operator.paused({ ...limited(1), rateLimit });
    const order: unknown[] = [];
    const processor = async ({ id }: Job) => {
      for (let page = 0; page < 2; page++) await turnstile.throttle(one, () => order.push(id));
    };
    work(withTurnstile(processor, { strictOrder: true }), { concurrency: 3 });
    await add(queue, "page", 3);
    await operator.waiters(one, 3);
    await operator.resume(one);
    await reach("completed", 3);
    assert.equal(new Set(order.slice(0, 3)).size, 3);
    assert.deepEqual(order.slice(3), order.slice(0, 3));
    const both = { strictOrder: true, deferAfterSeconds: 1 };
    assert.throws(() => withTurnstile(processor, both), /together with deferAfterSeconds/);
  });

  it("are woken, oldest first, when another one finds room", async ({ queue, work, reach }) => {
    const one = await operator.paused(limited(1000));
    const order: unknown[] = [];
    work(
      withTurnstile(({ id }) => turnstile.throttle(one, () => order.push(id)), EAGER),
      { concurrency: 1 },
    );
    const added = await add(queue, "page", 6);
    await until("no job returns by itself", async () => {
      await reach("delayed", added.length);
      // This fails for a job that has just returned to look.
      const changes = await Promise.allSettled(added.map((job) => job.changeDelay(HOUR * 1000)));
      return changes.every(({ status }) => status === "fulfilled");
    });
    await operator.resume(one);
    await added[0]?.promote();
    await reach("completed", added.length);
    assert.deepEqual(
      order,
      added.map(({ id }) => id),
    );
  });

  for (const [kind, options] of [
    ["their waits are short", PATIENT],
    ["they have called another connection, with deferEagerly", EAGER],
  ] as const) {
    it(`leave slots to another customer if ${kind}`, async ({ queue, work, reach }) => {
      const [[busy], roomy, idle] = [await operator.blocked(), limited(1000), limited(1)];
      const processor = async ({ name }: Job) => {
        if (options !== PATIENT) await turnstile.throttle(roomy, () => undefined);
        await turnstile.throttle(name === "urgent" ? idle : busy, () => undefined);
      };
      work(withTurnstile(processor, options), { concurrency: 5 });
      await add(queue, "garbage", 10);
      await reach("delayed", 8);
      // The deferred ones return early, and must not stay.
      await queue.promoteJobs();
      await queue.add("urgent", {});
      await reach("completed", 1);
      assert.ok((await waitersOf(operator.address, busy)) <= 2);
    });
  }

  it("begin in only half of the slots while they wait for a second platform", async (jobs) => {
    const { queue, work, reach } = jobs;
    const [[chat], tracker] = [await operator.blocked(), limited(1000)];
    const tickets: unknown[] = [];
    const processor = async ({ name, id }: Job) => {
      if (name !== "idle") await turnstile.throttle(tracker, () => tickets.push(id));
      await turnstile.throttle(name === "idle" ? limited(1) : chat, () => undefined);
    };
    work(withTurnstile(processor), { concurrency: 4 });
    await add(queue, "early", 2);
    await operator.waiters(chat, 2);
    const since = performance.now();
    await until("their wait counts as long", () => performance.now() > since + 1000);
    await add(queue, "late", 4);
    await queue.add("idle", {});
    await Promise.all([reach("completed", 1), reach("delayed", 4)]);
    assert.equal(tickets.length, 2);
    await operator.raise(chat);
    await reach("completed", 7);
    assert.deepEqual([tickets.length, new Set(tickets).size], [6, 6]);
  });

  for (const where of ["the same", "another"]) {
    it(`leave a worker that closes, after a call of ${where} connection`, async (jobs) => {
      const { queue, work, reach } = jobs;
      const one = limited(1);
      const first = where === "the same" ? one : limited(9);
      if (first !== one) await turnstile.acquire(one);
      const calls: string[] = [];
      const processor = withTurnstile(async () => {
        await turnstile.throttle(first, () => calls.push("first"));
        await turnstile.throttle(one, () => calls.push("second"));
      });
      const worker = work(processor, { concurrency: 4 });
      const job = await queue.add("pages", {});
      await until("the job has begun", () => calls.length === 1);
      await operator.waiters(one, 1);
      const closed = worker.close();
      await reach("delayed", 1).finally(() => operator.raise(one));
      await closed;
      work(processor);
      await queue.promoteJobs();
      await reach("completed", 1);
      assert.deepEqual(calls, ["first", "first", "second"]);
      assert.equal((await stored(queue, job)).attemptsMade, 1);
    });
  }

  for (const bound of ["timeout", "signal"]) {
    it(`run again if a call's ${bound} would end their stay in the worker`, async (jobs) => {
      const { queue, work, reach } = jobs;
      const [one, stop] = [limited(1), new AbortController()];
      let hasBegun = false;
      const processor = async ({ attemptsStarted }: Job) => {
        const signal = attemptsStarted === 1 ? stop.signal : undefined;
        const options = bound === "signal" ? { signal } : { timeoutSeconds: HOUR / 2 };
        await turnstile.throttle(one, () => (hasBegun = true));
        return await turnstile.throttle(one, () => "called", options).catch(() => "skipped");
      };
      work(withTurnstile(processor, { deferAfterSeconds: 0, ...EAGER }), { concurrency: 4 });
      const job = await queue.add("pages", {});
      if (bound === "signal") {
        await until("the job has begun", () => hasBegun);
        await operator.waiters(one, 1);
        // A node tolerates a wait that is slightly longer than `deferAfterSeconds`.
        await setTimeout(400);
        stop.abort();
      }
      await reach("delayed", 1);
      await operator.raise(one);
      await queue.promoteJobs();
      await reach("completed", 1);
      const { returnvalue, attemptsMade } = await stored(queue, job);
      assert.deepEqual([returnvalue, attemptsMade], ["called", 1]);
    });
  }

  for (const [which, more] of [
    ["without a look", {}],
    ["with a damaged look", { look: { lane: 7, cost: { units: -1 }, isEarly: "yes" } }],
  ] as const) {
    it(`keep their place with a handover ${which}`, async ({ queue, work, reach }) => {
      const [one, permit] = await operator.blocked();
      const deferral = await turnstile
        .acquire(one, { deferAfterSeconds: 0 })
        .catch((error: unknown) => error);
      assert.ok(deferral instanceof DeferredError);
      const order: string[] = [];
      const pass = (name: string) =>
        turnstile.throttle(one, async (own) => {
          order.push(name);
          await own.giveBack();
        });
      const newer = pass("newer");
      await operator.waiters(one, 1);
      const tickets = { [JSON.stringify([one.platform, one.connection])]: deferral.ticket };
      const __turnstile = { tickets, repeatsCalls: true, jobId: "old", ...more };
      work(withTurnstile(() => pass("job"), PATIENT));
      const job = await queue.add("page", { page: 1, __turnstile }, { jobId: "old" });
      await operator.waiters(one, 2);
      await permit.giveBack();
      await Promise.all([newer, reach("completed", 1)]);
      assert.deepEqual([order, (await stored(queue, job)).data], [["job", "newer"], { page: 1 }]);
    });
  }

  await Promise.all(subtests);

  // These run alone, because a job that the other tests slow down cannot use the grants in time.
  for (const callMs of [0, 5]) {
    it(`finish their pages before others begin, with calls of ${callMs} ms`, async ({
      queue,
      work,
      reach,
    }) => {
      const pagination = new Pagination(operator, callMs);
      work(
        withTurnstile(({ name }) => pagination.read(name), PATIENT),
        { concurrency: 100 },
      );
      await pagination.check((names) => queue.addBulk(names.map((name) => ({ name, data: {} }))));
      await reach("completed", Pagination.JOBS);
    });
  }
  await Promise.all(subtests);
});

function add(queue: Queue, name: string, count: number): Promise<Job[]> {
  return queue.addBulk(Array.from({ length: count }, () => ({ name, data: {} })));
}

async function stored(queue: Queue, { id = "" }: Job): Promise<Job<unknown, unknown>> {
  const job = await queue.getJob(id);
  assert.ok(job !== undefined);
  return job;
}
