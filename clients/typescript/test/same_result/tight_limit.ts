/** Runs a program under limits at a node, and checks that they have held it back. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { TestContext } from "node:test";

import type { AnyConnection, Throttler } from "../../src/index.js";
import { until, waitersOf } from "../support/processes.js";
import { startMockPlatform, type Outcome, type Route } from "./support.js";

/** Two places and five calls in a window, or more for a large program. */
export function tightLimit(calls: number, windowSeconds: number) {
  const maxConcurrent = Math.max(2, Math.floor(calls / 50));
  const requestCount = Math.max(5, Math.floor(calls / 5));
  const rateLimits = [
    { maxConcurrent, leaseSeconds: 3600 },
    { requestCount, windowSeconds },
  ];
  const connection: AnyConnection = { platform: "crm", connection: randomUUID(), rateLimits };
  return { connection, maxConcurrent, requestCount };
}

/** Runs a program without Turnstile. */
export async function runFreely(
  t: TestContext,
  route: Route | undefined,
  run: (url: string) => Promise<unknown>,
): Promise<Outcome> {
  const { url, calls } = await startMockPlatform(t, route);
  return { result: await run(url), calls };
}

/** Another caller has all places until the program waits, so it waits on any machine. */
export async function runAtNode(
  t: TestContext,
  { address, turnstile }: { address: string; turnstile: Throttler },
  program: { readonly calls: number; readonly route?: Route },
  run: (url: string, connection: AnyConnection) => Promise<unknown>,
): Promise<Outcome> {
  const { connection, maxConcurrent } = tightLimit(program.calls, 0.1);
  const platform = await startMockPlatform(t, program.route);
  const others = await Promise.all(
    Array.from({ length: maxConcurrent }, () => turnstile.acquire(connection)),
  );
  const holdBack = async () => {
    await until("it waits", async () => (await waitersOf(address, connection)) > 0);
    assert.deepEqual(platform.calls, []);
    for (const permit of others) await permit.giveBack();
  };
  const [result] = await Promise.all([run(platform.url, connection), holdBack()]);
  assert.ok(platform.peak <= maxConcurrent, `${platform.peak} calls were in flight`);
  return { result, calls: platform.calls };
}
