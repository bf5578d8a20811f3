import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";

import { NotNowError, UnavailableError, type ConnectionWithLimit } from "../src/index.js";
import { client, connection, keepSessionsOpen } from "./support/client.js";
import { impatiently } from "./support/patience.js";
import { startPlatform } from "./support/platform.js";
import { startProxy } from "./support/proxy.js";
import {
  IS_LONG,
  TURNSTILE,
  acquiresOf,
  environment,
  folder,
  grantsOf,
  kill,
  operate,
  ownerOf,
  run,
  sessionsOf,
  start,
  startCluster,
  startNode,
  until,
  waitersOf,
  type TestNode,
} from "./support/processes.js";
import type { WorkerOptions } from "./support/worker.js";
import "./support/mockable_clock.js";

const WORKER = fileURLToPath(new URL("./support/worker.js", import.meta.url));
const NICENESS = [0, 10];

test("limit and order hold over four processes with two levels of niceness", async (t) => {
  const nodes = await startCluster(t);
  const one = saturatedConnection();
  const { lines } = await runWorkers(t, nodes, one, 20, () => Promise.resolve());
  await check(t, lines);
});

test("killing the owner delays calls and fails none", async (t) => {
  const nodes = await startCluster(t);
  const one = saturatedConnection();
  const owner = await ownerOf(nodes, one.platform, one.connection);
  const { lines } = await runWorkers(t, nodes, one, 20, async (history) => {
    await until(
      "a third of the calls are granted",
      () => history.filter((line) => line.includes('"grant"')).length > 50,
    );
    const at = process.hrtime.bigint();
    await kill(owner.child, "SIGKILL");
    history.push(`{"event":"fault","at_nanos":${at},"what":"kill owner"}`);
  });
  await check(t, lines);
  t.diagnostic(`the longest pause between two calls was ${longestPause(lines).toFixed(2)} s`);
});

test("requests keep their order and run once when their node is killed", async (t) => {
  const nodes = await startCluster(t);
  const one = connection(100, 3600);
  const owner = await ownerOf(nodes, one.platform, one.connection);
  // The session is with a node that does not own the connection. Killing that node ends the
  // session, but not the queue at the owner.
  const others = nodes.filter((node) => node !== owner);
  const [sessionNode] = others;
  assert.ok(sessionNode !== undefined);
  const turnstile = client(t, ...[...others, owner].map((node) => node.address));
  await turnstile.throttle(one, () => 0);
  await operate(owner.address, "pause", one);
  const order: number[] = [];
  const waits = [0, 1, 2, 3].map((index) => turnstile.throttle(one, () => order.push(index)));
  await until("all wait", async () => (await waitersOf(owner.address, one)) === 4);
  await kill(sessionNode.child, "SIGKILL");
  await operate(owner.address, "resume", one);
  await Promise.all(waits);
  assert.deepEqual(order, [0, 1, 2, 3]);
});

test("a busy client asks the owners themselves", async (t) => {
  const nodes = await startCluster(t);
  const turnstile = client(t, ...nodes.map((node) => node.address));
  const letSessionsEnd = keepSessionsOpen(t);
  // A client counts its detours for a second, and a busy machine makes few calls in that time.
  let now = performance.now();
  t.mock.method(performance, "now", () => now);
  const connections = Array.from({ length: 30 }, () => connection(1_000_000, 1));
  const useAll = () => Promise.all(connections.map((one) => turnstile.throttle(one, () => 0)));
  const grants = () => Promise.all(nodes.map((node) => grantsOf(node.address)));
  const asked = () => Promise.all(nodes.map((node) => acquiresOf(node.address)));
  const increase = (before: number[], after: number[]) =>
    after.map((count, index) => count - (before[index] ?? 0));
  // From then on, each node grants exactly what it is asked for.
  await until("no acquire takes a detour", async () => {
    // After this time, it replaces the sessions that have moved in an election.
    now += 10_000;
    await Promise.all([useAll(), useAll(), useAll(), useAll()]);
    const before = [await grants(), await asked()] as const;
    await useAll();
    const granted = increase(before[0], await grants());
    return granted.join() === increase(before[1], await asked()).join();
  });
  letSessionsEnd();
  const [, lost] = nodes;
  assert.ok(lost !== undefined);
  // The client still reaches this node, but the cluster does not.
  const others = nodes.filter((node) => node !== lost).map((node) => node.id);
  await run(TURNSTILE, ["fault", "partition", "--node", lost.address, ...others]);
  // The node may have spare slots for the first calls.
  await until("the isolated node has no session", async () => {
    await useAll();
    return (await sessionsOf(lost.address)) === 0;
  });
  await kill(lost.child, "SIGKILL");
  await useAll();
});

test("slots of lost grants go to the same requests again", async (t) => {
  // On a busy machine, the owner in a cluster can change, and its successor knows no request.
  const { address } = await startNode(t);
  // A call that loses its slot would wait for an hour.
  const one = connection(10, 3600);
  const proxy = await startProxy(t, address);
  const turnstile = client(t, proxy.address, address);
  // This request keeps the session open.
  const other = connection(1, 3600);
  await turnstile.acquire(other);
  turnstile.acquire(other).catch(() => undefined);
  const before = await grantsOf(address);
  proxy.mute();
  let runs = 0;
  const waits = Array.from({ length: 10 }, (_, index) =>
    turnstile.throttle(one, () => (runs += 1), {
      requestId: index < 5 ? randomUUID() : undefined,
    }),
  );
  await until("all are granted", async () => (await grantsOf(address)) - before === 10);
  proxy.cut();
  await Promise.all(waits);
  assert.equal(runs, 10);
});

test("tries and bounded waits end without a majority", async (t) => {
  const nodes = await startCluster(t);
  const one = connection(1, 3600);
  const turnstile = client(t, ...nodes.map((node) => node.address));
  await turnstile.throttle(one, () => 0);
  await Promise.all(
    nodes.slice(0, 2).map(async (node) => {
      await kill(node.child, "SIGKILL");
    }),
  );
  assert.equal(await impatiently(() => turnstile.tryThrottle(one, () => "ran")), null);
  // The owner may be down, or it may refuse the request because no slot is free that soon.
  await assert.rejects(
    impatiently(() => turnstile.acquire(connection(1, 60), { maxWaitSeconds: 1 })),
    (error) => error instanceof UnavailableError || error instanceof NotNowError,
  );
});

/** Creates a connection for more calls than its limit allows. */
function saturatedConnection(): ConnectionWithLimit {
  return connection(30, 1);
}

/** Runs four worker processes. Fails if the platform refuses a call. */
async function runWorkers(
  t: TestContext,
  nodes: TestNode[],
  one: ConnectionWithLimit,
  calls: number,
  meanwhile: (history: string[]) => Promise<void>,
): Promise<{ lines: string[] }> {
  const platform = await startPlatform(t, one);
  const lines: string[] = [];
  const workers = ["w1", "w2", "w3", "w4"].map((name, index) => {
    const options: WorkerOptions = {
      name,
      connection: one,
      url: platform.url(one),
      calls,
      niceness: NICENESS,
    };
    // Each worker has another order of the nodes.
    const addresses = nodes.map(
      (_, offset) => nodes[(index + offset) % nodes.length]?.address ?? "",
    );
    const env = environment({ TURNSTILE_NODES: addresses.join(",") });
    const child = start(t, process.execPath, [WORKER, JSON.stringify(options)], {
      env,
      inheritStderr: true,
    });
    createInterface({ input: child.stdout }).on("line", (line) => lines.push(line));
    return child;
  });
  const ended = workers.map(async (child) => {
    await once(child, "close");
    return child.exitCode;
  });
  await meanwhile(lines);
  assert.deepEqual(await Promise.all(ended), [0, 0, 0, 0]);
  const { accepted, refused, duplicates } = await platform.report();
  t.diagnostic(`the platform accepted ${accepted} calls and refused ${refused}`);
  const all = workers.length * NICENESS.length * calls;
  assert.deepEqual({ accepted, refused, duplicates }, { accepted: all, refused: 0, duplicates: 0 });
  return { lines };
}

/** Checks the history with `turnstile check`. */
async function check(t: TestContext, lines: string[]): Promise<void> {
  const file = join(await folder(t), "run.jsonl");
  const end = `{"event":"end","at_nanos":${process.hrtime.bigint()}}`;
  await writeFile(file, [...lines, end, ""].join("\n"));
  const { stdout } = await run(TURNSTILE, ["check", "--json", file]).catch(
    (error: unknown) => error as { stdout: string },
  );
  const found = JSON.parse(stdout) as Record<string, unknown>;
  assert.equal(found["granted"], 160, stdout);
  const faults = [
    "overTheLimit",
    "priorityInversions",
    "fifoInversions",
    "unanswered",
    "duplicates",
  ];
  for (const fault of faults) assert.equal(found[fault], 0, stdout);
  // A busy machine causes pauses between grants, so only the long form counts them.
  if (IS_LONG) assert.ok(found["wasted"] === 0 && longestPause(lines) < 5, stdout);
}

/** Returns the longest time between two successive grants, in seconds. */
function longestPause(lines: string[]): number {
  const events = lines.map((line) => JSON.parse(line) as { event: string; at_nanos: number });
  const times = events
    .filter(({ event }) => event === "grant")
    .map((grant) => grant.at_nanos / 1e9);
  times.sort((a, b) => a - b);
  return Math.max(...times.slice(1).map((time, index) => time - (times[index] ?? time)));
}
