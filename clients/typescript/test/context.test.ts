import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";

import { client, connection } from "./support/client.js";
import { startNode } from "./support/processes.js";

const customer = new AsyncLocalStorage<string>();
const CUSTOMERS = ["a", "b", "c", "d", "e", "f"];

test("each function runs in the context of its own caller", async (t) => {
  const turnstile = client(t, (await startNode(t)).address);
  const one = connection(2, 0.1);
  const seen = CUSTOMERS.map((name) =>
    customer.run(name, () => turnstile.throttle(one, () => customer.getStore())),
  );
  assert.deepEqual(await Promise.all(seen), CUSTOMERS);
});
