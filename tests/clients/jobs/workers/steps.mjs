/** The code of a job in Node.js. `../service.py` describes its steps and its events. */
import { openSync, readFileSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";

export const settings = JSON.parse(readFileSync("settings.json", "utf8"));
export const load = createRequire(`${settings.clients}/typescript/package.json`);

const { throttle } = load("@turnstile/client");
const events = openSync("events.log", "a");
const waiters = [];
let free = settings.pool;

async function withLock(call) {
  if (free-- <= 0) await new Promise((resolve) => waiters.push(resolve));
  await call().finally(() => {
    free++;
    waiters.shift()?.();
  });
}

export function record(kind, job, step = 0) {
  writeSync(events, `${Number(process.hrtime.bigint()) / 1e9} ${kind} ${job} ${step}\n`);
}

export async function runJob({ id, steps }) {
  record("run", id, process.env.WORKER);
  try {
    for (const [index, { connection, seconds, locks }] of steps.entries()) {
      const call = () => {
        record("ask", id, index);
        return throttle(connection, () => {
          record("call", id, index);
          return setTimeout(seconds * 1000);
        });
      };
      await (locks ? withLock(call) : call());
    }
  } finally {
    record("end", id, process.env.WORKER);
  }
  record("done", id);
}
