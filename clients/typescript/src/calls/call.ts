/** Runs the function of a granted request, and ends its permit. */
import { onAbort } from "../base/abort.js";
import { isLazy, startGenerator } from "./lazy.js";
import { OuterCall } from "../nesting/outer_call.js";
import { OwnPermit } from "./own_permit.js";
import type { Permit } from "../permit.js";
import { SessionPermit } from "../session/session_permit.js";

/**
 * Makes the call of a permit, and rejects as soon as its hold is lost. `name` stands for the call
 * in errors.
 */
export function run<T>(
  permit: Permit,
  fn: (permit: Permit, signal?: AbortSignal) => T,
  name = fn.name,
): Promise<Awaited<T>> {
  const signal = permit.hold?.signal;
  if (signal === undefined) return call(permit, fn, name);
  const outer = permit instanceof OwnPermit ? OuterCall.of(permit, name) : undefined;
  const held = () => fn(permit, signal);
  return new Promise((resolve, reject) => {
    const removeCallback = onAbort(signal, () => {
      reject(signal.reason as Error);
    });
    // A function that ignores the signal keeps its places for as long as the nodes allow.
    call<T | Promise<Awaited<T>>>(permit, outer === undefined ? held : () => outer.run(held), name)
      .finally(removeCallback)
      .then(resolve, reject);
  });
}

/** Calls `fn` and ends its permit. A permit of a node also learns how long the call takes. */
async function call<T>(
  permit: Permit,
  fn: (permit: Permit) => T,
  name: string,
): Promise<Awaited<T>> {
  const timed = permit instanceof SessionPermit ? permit : undefined;
  let outcome: SessionPermit["outcome"] | "goes on" = "failed";
  try {
    permit.start();
    const result = await fn(permit);
    if (isLazy(result)) {
      outcome = "goes on";
      await startGenerator(result, (step) => run(permit, step, name));
    } else {
      outcome = "returned";
    }
    return result;
  } finally {
    if (outcome !== "goes on") {
      if (timed !== undefined) timed.outcome = outcome;
      permit.done(); // eslint-disable-line @typescript-eslint/no-unsafe-call
      // The process may be frozen as soon as the call has returned, as a cloud function is.
      if (timed?.hold !== undefined) await timed.hold.endSent();
    }
  }
}
