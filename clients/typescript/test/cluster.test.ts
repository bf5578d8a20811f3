import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";

import type { ConnectionWithLimit } from "../src/index.js";
import { connection } from "./support/client.js";
import { startPlatform } from "./support/platform.js";
import {
  IS_LONG,
  TURNSTILE,
  environment,
  folder,
  kill,
  ownerOf,
  run,
  start,
  startCluster,
  until,
  type TestNode,
} from "./support/processes.js";
import type { WorkerOptions } from "./support/worker.js";
import "./support/mockable_clock.js";

const WORKER = fileURLToPath(new URL("./support/worker.js", import.meta.url));
const NICENESS = [0, 10];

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
