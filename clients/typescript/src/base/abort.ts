import { ChurnSet } from "./churn.js";

/**
 * The callbacks of each signal. They share one listener, because Node warns of a leak when a signal
 * has many listeners.
 */
const callbacks = new WeakMap<AbortSignal, ChurnSet<() => void>>();

/** Calls `callback` when the signal is aborted. The returned function removes the callback. */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const all = callbacks.get(signal) ?? new ChurnSet();
  callbacks.set(signal, all);
  if (all.size === 0) signal.addEventListener("abort", runCallbacks);
  all.add(callback);
  return () => {
    all.delete(callback);
    if (all.size === 0) signal.removeEventListener("abort", runCallbacks);
  };
}

function runCallbacks(this: AbortSignal): void {
  for (const callback of [...(callbacks.get(this) ?? [])]) callback();
}
