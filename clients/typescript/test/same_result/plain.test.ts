import { test } from "node:test";

import { client } from "../support/client.js";
import { startNode } from "../support/processes.js";
import { PROGRAMS, unlimited } from "./programs.js";
import { assertSameResult } from "./support.js";
import { runAtNode, runFreely } from "./tight_limit.js";

test("a program does the same with a client", async (t) => {
  const { address } = await startNode(t);
  const turnstile = client(t, address);
  for (const program of PROGRAMS) {
    await t.test(program.name, async (t) => {
      const without = await runFreely(t, program.route, (url) => program.run(url, unlimited));
      const throttled = await runAtNode(t, { address, turnstile }, program, (url, connection) =>
        program.run(url, (fn, signal) => turnstile.throttle(connection, fn, { signal })),
      );
      assertSameResult(without, throttled, program);
    });
  }
});
