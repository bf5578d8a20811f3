/** Clocks that only the test moves, so that the load of the machine changes no measured time. */
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { useRealTimeouts } from "./patience.js";
import "./mockable_clock.js";

const MAX_SIMULATED_MS = 30_000;

/** Stops the monotonic clocks, but not the timers. The returned function advances the clocks. */
export function stopClocks(t: TestContext): (ms: number) => void {
  const [nanos, millis] = [process.hrtime.bigint(), Math.ceil(performance.now())];
  let elapsedMs = 0;
  t.mock.method(process.hrtime, "bigint", () => nanos + BigInt(elapsedMs) * 1_000_000n);
  t.mock.method(performance, "now", () => millis + elapsedMs);
  return (ms) => (elapsedMs += ms);
}

/**
 * Stops the clocks and the timers, and gives clients their real timeouts. Call it before the test
 * starts anything. The returned function runs the time until a promise is fulfilled, and returns
 * the simulated milliseconds. Servers in this process get a turn after each millisecond.
 */
export function simulateTime(t: TestContext): (until: Promise<unknown>) => Promise<number> {
  useRealTimeouts(t);
  const advance = stopClocks(t);
  const fireTimers = replaceTimers(t);
  // The later hooks close clients, and need real timers for that.
  t.after(() => {
    t.mock.reset();
  });
  return async (until) => {
    const isOver = until.then(() => true);
    for (let elapsedMs = 0; elapsedMs < MAX_SIMULATED_MS; elapsedMs++) {
      if (await Promise.race([isOver, sleep(1, false)])) return elapsedMs;
      advance(1);
      fireTimers();
    }
    throw new Error(`not within ${MAX_SIMULATED_MS} simulated ms`);
  };
}

/**
 * Makes the global timers follow `performance.now`, and returns a function that fires those that
 * are due. The mock timers of Node 20 lose another timer when one is cleared twice.
 */
function replaceTimers(t: TestContext): () => void {
  const timers = new Map<unknown, { dueAt: number; fire: () => void }>();
  const setter = (repeats: boolean) => (callback: () => void, ms: number) => {
    const set = () => {
      timers.set(timer, { dueAt: performance.now() + ms, fire });
      return timer;
    };
    const fire = () => {
      if (repeats) set();
      else timers.delete(timer);
      callback();
    };
    const timer: object = { ref: () => timer, unref: () => timer, refresh: set };
    return set();
  };
  t.mock.method(globalThis, "setTimeout", setter(false));
  t.mock.method(globalThis, "setInterval", setter(true));
  for (const name of ["clearTimeout", "clearInterval"] as const)
    t.mock.method(globalThis, name, (timer: unknown) => timers.delete(timer));
  return () => {
    for (const [timer, { dueAt, fire }] of [...timers])
      if (timers.has(timer) && dueAt <= performance.now()) fire();
  };
}

/** Blocks the event loop as a computation would, but without using a core. */
export function stall(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
