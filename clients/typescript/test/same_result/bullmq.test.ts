/**
 * Runs programs in real workers of BullMQ, without Turnstile and with it. The tight limit is for an
 * hour, so it holds jobs up on any machine. The test then lets that hour pass: it resets the
 * connection, and promotes the delayed jobs.
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { FlowProducer, Queue, Worker, type Job } from "bullmq";
import { Redis } from "ioredis";

import type { ConnectionWithLimit, Throttler } from "../../src/index.js";
import { HOUR } from "../support/backlog.js";
import { startJobs, WITH_REDIS } from "../support/bullmq.js";
import { client } from "../support/client.js";
import {
  IS_LONG,
  firstLine,
  kill,
  start,
  startNode,
  until,
  waitersOf,
} from "../support/processes.js";
import * as programs from "./bullmq_programs.js";
import type { WorkerPlan } from "./bullmq_worker.js";
import {
  assertSameResult,
  FAN_OUT,
  startMockPlatform,
  type Expected,
  type Outcome,
  type Route,
} from "./support.js";

const FILES = IS_LONG ? 1000 : 20;
const WORKER = fileURLToPath(new URL("bullmq_worker.js", import.meta.url));
const POLL_MS = 100;
const WITHIN_MS = 180_000;

/** The servers that all programs share. */
interface Servers {
  readonly redis: { readonly host: string; readonly port: number };
  readonly node: string;
  readonly throttler: Throttler;
}

/** One run of a program, with a queue of its own. */
interface Stage extends Servers {
  readonly t: TestContext;
  readonly queue: Queue;
  /** Not set for the run without Turnstile. */
  readonly tight: ConnectionWithLimit | undefined;
}

interface Scenario extends Expected {
  readonly callsPerHour: number;
  /** Adds the jobs. */
  readonly add: (stage: Stage) => Promise<unknown>;
  /** Starts the platform and the workers. */
  readonly serve: (stage: Stage) => Promise<Pick<Outcome, "calls">>;
  /** What the jobs must have returned or failed with, in the order of their names. */
  readonly endings: (endings: unknown[]) => void;
}

const cursor = { next: 1, items: [] };
const catchAll = {
  callsPerHour: 3,
  isSequential: true,
  add: jobs(["acme"], { done: [], skipped: [] }),
  endings: are("9 of 12"),
};

const SCENARIOS: Record<string, Scenario> = {
  "three customers paginate with checkpoints, each with its own key": {
    callsPerHour: 4,
    calls: 18,
    add: jobs(["acme", "globex", "initech"], cursor),
    serve: inProcess(programs.paginate),
    endings: are(12, 12, 12),
  },
  "a job fans out into hundreds of calls": {
    callsPerHour: FAN_OUT / 4,
    calls: FAN_OUT,
    add: jobs(["acme"], { count: FAN_OUT }),
    serve: inProcess(programs.fanOut),
    endings: ([users]) => {
      assert.equal((users as unknown[]).length, FAN_OUT);
    },
  },
  "parallel calls with request ids settle, and some of them fail": {
    callsPerHour: 2,
    calls: 10,
    add: jobs(["acme", "closed"], {}),
    serve: inProcess(programs.parallel),
    endings: ([acme, closed]) => {
      assert.equal((acme as unknown[])[3], "Error: status 404 for /missing/invoices");
      assert.equal(closed, "the account is closed");
    },
  },
  "a catch-all handler skips only the items that the platform lacks": {
    ...catchAll,
    calls: 12,
    serve: inProcess(programs.skipFailures),
  },
  "Octokit and Graph's client retry the platform's errors": {
    callsPerHour: 3,
    calls: 10,
    add: jobs(["graph", "octokit"], cursor),
    serve: inProcess(programs.throughSdk, ({ path }, repeats) => {
      const fails = path.includes("/pages/2") && repeats === 0;
      return fails ? { status: 504, headers: { "retry-after": "0" } } : undefined;
    }),
    endings: are("graph", "octokit"),
  },
  "the parent of a flow gets the values of all its children": {
    callsPerHour: Math.max(3, FILES / 20),
    calls: FILES + 4,
    add: addFlow,
    serve: inProcess(programs.flow),
    endings: (endings) => {
      assert.equal((endings.at(-1) as unknown[]).length, FILES);
    },
  },
  "a worker is closed in the middle of a job": {
    ...catchAll,
    calls: 12,
    serve: replacedBy("SIGTERM"),
  },
  "a worker is killed in the middle of a job": {
    ...catchAll,
    calls: 13,
    serve: replacedBy("SIGKILL"),
  },
};

test(
  "BullMQ does the same with Turnstile as without it",
  { ...WITH_REDIS, concurrency: true },
  async (t) => {
    const { port } = await startJobs(t);
    const { address: node } = await startNode(t);
    const servers = { redis: { host: "127.0.0.1", port }, node, throttler: client(t, node) };
    const compare = (scenario: Scenario) => async (t: TestContext) => {
      const rateLimit = { requestCount: scenario.callsPerHour, windowSeconds: HOUR };
      const tight = { platform: "tight", connection: randomUUID(), rateLimit };
      const [without, throttled] = await Promise.all([
        run(t, servers, scenario, undefined),
        run(t, servers, scenario, tight),
      ]);
      scenario.endings(without.result.map(({ ending }) => ending));
      assertSameResult(without, throttled, scenario);
    };
    await Promise.all(Object.entries(SCENARIOS).map(([name, one]) => t.test(name, compare(one))));
  },
);

/** Runs a scenario until all its jobs have ended. */
async function run(t: TestContext, servers: Servers, scenario: Scenario, tight: Stage["tight"]) {
  const queue = new Queue(randomUUID(), { connection: servers.redis });
  t.after(() => queue.close());
  const stage = { ...servers, t, queue, tight };
  await scenario.add(stage);
  const total = await queue.getJobCountByTypes("wait", "waiting-children");
  const { calls } = await scenario.serve(stage);
  const haveEnded = async () => {
    await setTimeout(POLL_MS);
    if (tight !== undefined) await passHour(stage, tight);
    return (await queue.getJobCountByTypes("completed", "failed")) === total;
  };
  await until("all jobs have ended", haveEnded, WITHIN_MS);
  const ended = (await queue.getJobs(["completed", "failed"])) as Job<unknown, unknown>[];
  const result = ended
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, returnvalue, failedReason, data, progress, attemptsMade }) => {
      return { name, ending: returnvalue ?? failedReason, data, progress, attemptsMade };
    });
  return { result, calls };
}

/** Gives the jobs capacity if one of them has made way or waits. */
async function passHour({ queue, node }: Stage, tight: ConnectionWithLimit): Promise<void> {
  const delayed = await queue.getDelayed();
  if (delayed.length === 0 && (await waitersOf(node, tight)) === 0) return;
  const url = `http://${node}/v1/connections/${tight.platform}/${tight.connection}/reset`;
  assert.equal((await fetch(url, { method: "POST" })).status, 204);
  // A job with a short delay may have left by itself.
  await Promise.allSettled(delayed.map((job) => job.promote()));
}

function jobs(names: string[], data: object): Scenario["add"] {
  return ({ queue }) => queue.addBulk(names.map((name) => ({ name, data })));
}

async function addFlow({ redis, queue: { name: queueName } }: Stage): Promise<void> {
  const producer = new FlowProducer({ connection: redis });
  const children = Array.from({ length: FILES }, (_, id) => ({ name: `file-${id}`, queueName }));
  await producer.add({ name: "report", queueName, children });
  await producer.close();
}

function are(...expected: unknown[]): Scenario["endings"] {
  return (endings) => {
    assert.deepEqual(endings, expected);
  };
}

/** Runs a program in a worker of this process. */
function inProcess(program: programs.Program, route?: Route): Scenario["serve"] {
  return async ({ t, redis, throttler, queue, tight }) => {
    const platform = await startMockPlatform(t, route);
    const processor = programs.processorOf(program, platform.url, tight && { throttler, tight });
    const options = { connection: redis, concurrency: 10, lockDuration: WITHIN_MS };
    const worker = new Worker(queue.name, processor, options);
    t.after(() => worker.close(true));
    return platform;
  };
}

/** Sends a signal to the first worker while its fifth call is in flight, and starts a second one. */
function replacedBy(signal: "SIGTERM" | "SIGKILL"): Scenario["serve"] {
  return async ({ t, redis, node, queue, tight }) => {
    let isReplaced = false;
    const platform = await startMockPlatform(t, async ({ path }) => {
      if (path !== "/items/5" || isReplaced) return undefined;
      isReplaced = true;
      await (signal === "SIGTERM" ? close() : crash());
      return undefined;
    });
    const limit = tight && { node, tight };
    const plan: WorkerPlan = { redisPort: redis.port, queue: queue.name, url: platform.url, limit };
    const startWorker = () => start(t, process.execPath, [WORKER, JSON.stringify(plan)]);
    t.after(() => first.off("exit", startWorker));
    const first = startWorker();
    // As in a deploy that cannot overlap, the second worker needs the first one to end.
    first.once("exit", startWorker);
    const close = async () => {
      first.kill("SIGTERM");
      await firstLine(first);
    };
    const crash = async () => {
      await kill(first, "SIGKILL");
      // This stands for the expiry of the lock. A short lock could also expire on a busy machine.
      const connection = new Redis(redis);
      await connection.del(queue.toKey("1:lock"));
      connection.disconnect();
    };
    return platform;
  };
}
