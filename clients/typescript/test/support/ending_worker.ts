/**
 * A worker with an embedded node: `node ending_worker.js CASE`. Each case is a way to end.
 *
 * Before its end, the worker freezes its node and prints the node's process id. The test then sees
 * whether the worker waits, however fast a node is.
 */
import assert from "node:assert/strict";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { readFileSync, writeSync } from "node:fs";
import type { ChildProcess } from "node:child_process";
import { Worker } from "node:worker_threads";

import { Turnstile } from "../../src/index.js";

let node: ChildProcess | undefined;
subscribe("child_process", (message) => (node = (message as { process: ChildProcess }).process));

const say = (text: string) => writeSync(1, `${text}\n`);
const start = () => Turnstile.embedded({ memory: true, log: "error" });
const terminate = () => process.kill(process.pid, "SIGTERM");

async function call(client: Turnstile): Promise<void> {
  const rateLimit = { requestCount: 100, windowSeconds: 1 };
  await client.throttle({ platform: "test", connection: "end", rateLimit }, () => say("called"));
}

function freeze(): void {
  assert.ok(node?.pid !== undefined);
  node.kill("SIGSTOP");
  while (!readFileSync(`/proc/${node.pid}/status`, "utf8").includes("State:\tT"));
  say(`node ${node.pid}`);
}

/** Has the test send SIGTERM, and waits for `handled`. Without it, waits for ever. */
async function signalled(handled = new Promise<unknown>(() => undefined)): Promise<void> {
  const alive = setInterval(() => undefined, 1000);
  say("signal me");
  await handled;
  clearInterval(alive);
}

/** Listens as the package signal-exit does, which leaves the signal to any other listener. */
function raiseAgainIfAlone(): void {
  process.on("SIGTERM", function listener() {
    if (process.listenerCount("SIGTERM") !== 1) return;
    process.off("SIGTERM", listener);
    say("cleaned up");
    terminate();
    say("survived");
  });
}

function exitIfUnheard(): void {
  if (process.listenerCount("SIGTERM") === 0) process.exit(3);
}

const cases: Record<string, () => Promise<unknown>> = {
  async noListener() {
    await start();
    freeze();
    await signalled();
  },
  async listenerBefore() {
    const handled = new Promise((resolve) => process.on("SIGTERM", resolve));
    const client = await start();
    await signalled(handled);
    await call(client);
    freeze();
    process.exit(3);
  },
  async chainingListener() {
    const client = await start();
    const former = process.listeners("SIGTERM");
    process.removeAllListeners("SIGTERM");
    process.once("SIGTERM", (signal) => {
      for (const listener of former) listener(signal);
    });
    await signalled(once(process, "SIGTERM"));
    await call(client);
    freeze();
  },
  async secondSignal() {
    const client = await start();
    await signalled(once(process, "SIGTERM"));
    await call(client);
    freeze();
    await signalled();
  },
  async raisedAgainBefore() {
    raiseAgainIfAlone();
    await start();
    freeze();
    await signalled();
  },
  async raisedAgainAfter() {
    await start();
    raiseAgainIfAlone();
    freeze();
    await signalled();
  },
  async raisedAgainWithoutListeners() {
    process.once("SIGTERM", () => {
      if (process.listenerCount("SIGTERM") === 0) terminate();
    });
    await start();
    freeze();
    await signalled();
  },
  async countingInFront() {
    await start();
    process.prependOnceListener("SIGTERM", exitIfUnheard);
    freeze();
    await signalled();
  },
  async countingLater() {
    await start();
    process.once("SIGTERM", () => setImmediate(exitIfUnheard));
    freeze();
    await signalled();
  },
  async removedListeners() {
    process.on("SIGTERM", () => say("handled"));
    await start();
    process.removeAllListeners("SIGTERM");
    await Promise.resolve();
    freeze();
    await signalled();
  },
  async exitingListener() {
    process.on("SIGTERM", () => process.exit(143));
    await start();
    freeze();
    await signalled();
  },
  async exitWhileClosing() {
    const client = await start();
    freeze();
    void client.close();
    process.exit(3);
  },
  async exception() {
    await start();
    freeze();
    throw new Error("uncaught");
  },
  async thread() {
    await once(new Worker(new URL(import.meta.url), { argv: ["inThread"] }), "exit");
  },
  async inThread() {
    await start();
    freeze();
  },
  async firstProcess() {
    const client = await start();
    terminate();
    await call(client);
  },
  async closed() {
    const state = () => [
      Reflect.get(process, "kill") as unknown,
      ...["SIGTERM", "exit", "newListener", "removeListener"].map((it) =>
        process.listenerCount(it),
      ),
    ];
    const before = state();
    const client = await start();
    assert.equal(state()[0], before[0]);
    await client.close();
    assert.deepEqual(state(), before);
  },
};

process.on("exit", () => say("exit"));
await cases[process.argv[2] ?? ""]?.();
