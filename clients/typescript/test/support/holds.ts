import { randomUUID } from "node:crypto";

import type { AnyConnection, Hold, Throttler } from "../../src/index.js";
import { until } from "./processes.js";

/** A new connection with so many places. By default, no lease runs out during a test. */
export function places(maxConcurrent: number, leaseSeconds = 3600): AnyConnection {
  const rateLimit = { maxConcurrent, leaseSeconds };
  return { platform: "outlook", connection: randomUUID(), rateLimit };
}

/** Whether no place is free. */
export async function isFull(throttler: Throttler, one: AnyConnection): Promise<boolean> {
  return (await throttler.tryThrottle(one, () => 0, { tokens: 0 })) === null;
}

/** Waits until a place is free. */
export async function freed(throttler: Throttler, one: AnyConnection): Promise<void> {
  await throttler.throttle(one, () => 0, { tokens: 0, timeoutSeconds: 60 });
}

/** Returns the hold of a permit that must have one. */
export function holdOf({ hold }: { readonly hold?: Hold | undefined }): Hold {
  if (hold === undefined) throw new Error("the permit has no hold");
  return hold;
}

/** Waits for the loss of a hold. The timers of holds do not keep the process alive. */
export async function lossOf(hold: Hold): Promise<unknown> {
  await until("the hold is lost", () => hold.signal.aborted);
  return hold.signal.reason;
}

/** A promise that the test resolves. */
export function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open: () => void = () => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}
