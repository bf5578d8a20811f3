/**
 * Keeps the async contexts of callers apart: their `AsyncLocalStorage`, their spans and their jobs.
 *
 * A socket or timer inherits the context in which it is created, keeps it in memory, and runs its
 * callbacks in it. So whatever callers share is created `detached`, and each function of a caller
 * is bound to that caller.
 */
import { AsyncResource } from "node:async_hooks";

/** The property in which Node.js keeps the stores of a resource. */
const STORES = "context_frame";

const NO_CALLER = new AsyncResource("Turnstile");
// A caller may load this package on demand, and Node.js has no API for an empty context.
for (const symbol of Object.getOwnPropertySymbols(NO_CALLER)) {
  if (symbol.description === STORES) Reflect.set(NO_CALLER, symbol, undefined);
}

/** Calls `fn` outside the context of any caller. */
export function detached<R>(fn: () => R): R {
  return NO_CALLER.runInAsyncScope(fn);
}

/** Calls a function in the context of one caller. */
export type AsCaller = <A extends unknown[], R>(fn: (...args: A) => R, ...args: A) => R;

/** Captures the current context. */
export function currentCaller(): AsCaller {
  // `AsyncLocalStorage.snapshot` takes microseconds to define the properties of its result.
  const caller = new AsyncResource("Turnstile");
  return (fn, ...args) => caller.runInAsyncScope(fn, undefined, ...args);
}

/** Returns a function that calls `fn` in the current context, wherever it is called. */
export function bindToCaller<A extends unknown[], R>(fn: (...args: A) => R): (...args: A) => R {
  const asCaller = currentCaller();
  return (...args) => asCaller(fn, ...args);
}
