/** No report about a finished call rejects because it is late, needless, or finds no node. */
import assert from "node:assert/strict";
import { test } from "node:test";

import { ThrottleError, type Permit, type Throttler } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { budget, following, having, observe } from "./support/budgets.js";
import { client, connection } from "./support/client.js";
import { holdOf } from "./support/holds.js";
import { impatiently } from "./support/patience.js";
import { IS_LONG, kill, startNode } from "./support/processes.js";

const NONE = { tokens: 0, inputTokens: 0, outputTokens: 0 };
const tokens = (windowSeconds: number) =>
  ({ requestCount: 100, windowSeconds, dimension: "tokens" }) as const;

async function checkUnchanged(permit: Permit): Promise<void> {
  const { refunded, overage } = await impatiently(() => permit.reconcile({ tokens: 5 }));
  assert.deepEqual([refunded, overage], [NONE, NONE]);
  const strict = impatiently(() => permit.reconcile({ tokens: 5 }, { strict: true }));
  await assert.rejects(strict, ThrottleError);
}

for (const kind of ["a node", "the fake"]) {
  test(`a late or needless reconcile changes nothing at ${kind}`, async (t) => {
    const fake = new FakeTurnstile();
    const throttler: Throttler = kind === "a node" ? client(t, (await startNode(t)).address) : fake;
    const brief = having(tokens(0.05));
    const late = await throttler.acquire(brief, { tokens: 100 });
    const next = throttler.acquire(brief, { tokens: 100 });
    await fake.advance(1);
    await next;
    await checkUnchanged(late);
    await checkUnchanged(await throttler.acquire(connection(1, 3600), { tokens: 50 }));
  });
}

// A client looks for another node for 10 s.
for (const loss of ["its client is closed", ...(IS_LONG ? ["its node is killed"] : [])]) {
  test(`a permit takes all reports when ${loss}`, async (t) => {
    const node = await startNode(t);
    const turnstile = client(t, node.address);
    const permit = await turnstile.acquire(
      having(tokens(3600), following(9), { maxConcurrent: 5 }),
      { tokens: 1 },
    );
    await (loss === "its node is killed" ? kill(node.child, "SIGKILL") : turnstile.close());
    observe(permit, { status: 200, headers: budget(9, 8) });
    await checkUnchanged(permit);
    await holdOf(permit).end();
    await permit[Symbol.asyncDispose]();
  });
}
