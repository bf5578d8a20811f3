/**
 * A worker that goes on after SIGTERM: `node stopping_worker.js CASE`.
 *
 * After each case, it makes a call and runs until the test kills it.
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";

import { Turnstile } from "../../src/index.js";

let node: ChildProcess | undefined;
subscribe("child_process", (message) => (node = (message as { process: ChildProcess }).process));

const start = () => Turnstile.embedded({ memory: true, log: "error" });
const terminate = () => process.kill(process.pid, "SIGTERM");

const cases: Record<string, () => Promise<Turnstile>> = {
  async listenerBefore() {
    const handled = once(process, "SIGTERM");
    const client = await start();
    terminate();
    await handled;
    return client;
  },
  async listenerAfter() {
    const client = await start();
    const handled = once(process, "SIGTERM");
    terminate();
    await handled;
    return client;
  },
  async announced() {
    const client = await start();
    client.announceStop();
    client.announceStop();
    return client;
  },
  /** The final call starts the node again. */
  async endedNode() {
    const client = await start();
    assert.ok(node !== undefined);
    node.kill("SIGKILL");
    await once(node, "exit");
    client.announceStop();
    return client;
  },
  async firstProcess() {
    const client = await start();
    terminate();
    return client;
  },
};

setInterval(() => undefined, 1000);
const client = await cases[process.argv[2] ?? ""]?.();
const rateLimit = { requestCount: 100, windowSeconds: 1 };
await client?.throttle({ platform: "test", connection: "stop", rateLimit }, () => {
  console.log("called");
});
