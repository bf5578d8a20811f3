import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import type { AnyConnection, Hold, Throttler } from "../src/index.js";
import { client } from "./support/client.js";
import { collectUntil } from "./support/garbage.js";
import { holdOf, isFull, places } from "./support/holds.js";
import { startPlatform } from "./support/http_platform.js";
import { kill, run, start, startNode, until } from "./support/processes.js";

const FROZEN = fileURLToPath(new URL("support/frozen_process.js", import.meta.url));

const WAYS = [
  ...["returns", "throws", "gives back", "gives back before the start", "reconciles", "disposes"],
  ...["reads a body", "reads only a status", "uses axios"],
];

test("a process that is frozen right after a call has freed its place", async (t) => {
  const { address } = await startNode(t);
  const turnstile = client(t, address);
  const rateLimits = [
    { maxConcurrent: 1, leaseSeconds: 3600 },
    { requestCount: 100, windowSeconds: 3600, dimension: "tokens" },
  ] as const;
  const ways = WAYS.map(
    (way) => [way, { platform: "crm", connection: randomUUID(), rateLimits }] as const,
  );
  const { url } = await startPlatform(t);
  const child = start(t, process.execPath, [FROZEN, address, url, JSON.stringify(ways)]);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const isStopped = async () =>
    (await run("ps", ["-o", "stat=", "-p", String(child.pid)])).stdout.trim().startsWith("T");
  for (const [way, one] of ways) {
    await t.test(way, async () => {
      assert.equal((await lines.next()).value, way);
      await until("the process is stopped", isStopped);
      const next = turnstile.throttle(one, () => "ran", { tokens: 0, timeoutSeconds: 60 });
      assert.equal(await next.finally(() => child.kill("SIGCONT")), "ran");
    });
  }
});

test("a call returns its result although no node gets the end of its hold", async (t) => {
  const node = await startNode(t);
  const result = client(t, node.address).throttle(places(1), async () => {
    await kill(node.child, "SIGKILL");
    return "ran";
  });
  assert.equal(await result, "ran");
});

test("garbage collection ends the permits and holds that are dropped, and no others", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  const kept: Hold[] = [];
  const listener = () => undefined;
  const drops: ((one: AnyConnection) => Promise<unknown>)[] = [
    (one) => turnstile.acquire(one),
    async (one) => {
      (await turnstile.acquire(one)).start();
    },
    async (one) => await turnstile.takeOver(holdOf(await turnstile.acquire(one)).handOn()),
  ];
  let signal: AbortSignal | undefined;
  const keeps: typeof drops = [
    async (one) => kept.push(holdOf(await turnstile.acquire(one))),
    async (one) => {
      ({ signal } = holdOf(await turnstile.acquire(one)));
      signal.addEventListener("abort", listener);
    },
    async (one) => holdOf(await turnstile.acquire(one)).handOn(),
  ];
  const take = async (way: (typeof drops)[number]) => {
    const one = places(1);
    await way(one);
    return one;
  };
  const taken = await Promise.all(keeps.map(take));
  const dropped = await Promise.all(drops.map(take));
  await collectUntil("the dropped places are free", () => areFree(turnstile, dropped));
  for (const one of taken) assert.ok(await isFull(turnstile, one));
  signal?.removeEventListener("abort", listener);
  kept.length = 0;
  await collectUntil("the others are free", () => areFree(turnstile, taken.slice(0, 2)));
});

async function areFree(throttler: Throttler, all: AnyConnection[]): Promise<boolean> {
  return !(await Promise.all(all.map((one) => isFull(throttler, one)))).includes(true);
}
