import assert from "node:assert/strict";
import { once } from "node:events";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";

import { ClosedError, type ConnectionWithLimit } from "../src/index.js";
import { client, connection } from "./support/client.js";
import type { Closing } from "./support/closing_process.js";
import { start, startNode, until } from "./support/processes.js";

const CLOSING_PROCESS = fileURLToPath(new URL("./support/closing_process.js", import.meta.url));

test("close waits until the node has received all messages", async (t) => {
  const node = await startNode(t);
  for (const action of ["give-back", "give-back-late", "abort"] as const) {
    await t.test(action, async () => {
      const one = connection(1, 3600);
      await runClosingProcess(t, node.address, one, action);
      const other = client(t, node.address);
      await until("the slot is free", async () => (await other.tryAcquire(one)) !== null);
    });
  }
});

test("giveBack fails again after a failure", async (t) => {
  const node = await startNode(t);
  const turnstile = client(t, node.address);
  const permit = await turnstile.acquire(connection(1, 60));
  await turnstile.close();
  await assert.rejects(permit.giveBack(), ClosedError);
  await assert.rejects(permit.giveBack(), ClosedError);
});

/** Runs a process that takes the slot, gives it back, and exits at once. */
async function runClosingProcess(
  t: TestContext,
  node: string,
  one: ConnectionWithLimit,
  action: Closing["action"],
): Promise<void> {
  const options: Closing = { node, connection: one, action };
  const child = start(t, process.execPath, [CLOSING_PROCESS, JSON.stringify(options)], {
    inheritStderr: true,
  });
  await once(child, "exit");
  assert.equal(child.exitCode, 0);
}
