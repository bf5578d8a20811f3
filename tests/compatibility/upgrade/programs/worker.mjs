/** The same program as `worker.py`. */
import { setTimeout as sleep } from "node:timers/promises";

import { Turnstile } from "@turnstile/client";

const [nodes, callers, ...connections] = process.argv.slice(2);
const turnstile = new Turnstile({ nodes: nodes.split(",") });

async function keepCalling(connection) {
  async function call() {
    const start = Date.now() / 1000;
    await sleep(100);
    console.log(`${connection.connection} ${start} ${Date.now() / 1000}`);
  }

  for (;;) await turnstile.throttle(connection, call);
}

const each = Array.from({ length: Number(callers) }, () => connections).flat();
await Promise.all(each.map((text) => keepCalling(JSON.parse(text))));
