/**
 * Sends with the global `fetch` of the moment, so that a test's mock gets the request.
 *
 * A program may also make an adaptor the global `fetch`, or a wrapper of an adaptor. The adaptor
 * must then send with the `fetch` that was replaced, or it would call itself. The call stack shows
 * such a wrapper, unless the wrapper has passed the request through a queue of callbacks. That case
 * looks like a mock until the request comes back.
 */
import { AsyncLocalStorage } from "node:async_hooks";

import { clock } from "../base/clock.js";
import { warnOnce } from "../base/process_warning.js";

export type Fetch = typeof globalThis.fetch;

/** A new global that has not answered for so long may be a wrapper that waits for itself. */
const SUSPECT_AFTER_MS = 5000;

const REMEDY =
  "pass the option `fetch` to throttledFetch, with the function that should send the requests";

/** Adaptors, and the global functions that were seen to call one. */
const leadToAdaptors = new WeakSet<Fetch>();

/** The global functions that have answered a request of an adaptor. */
const answering = new WeakSet<Fetch>();

/** A request that an adaptor has passed to a later global `fetch`. */
interface Passed {
  readonly by: Fetch;
  readonly to: Fetch;
  readonly args: Parameters<Fetch>;
  isOpen: boolean;
}

/** Unused while the global stays the same. */
const passed = new AsyncLocalStorage<Passed>();

/** Creates an adaptor by `adapt`, which gets the function that sends. */
export function withGlobalFetch(adapt: (send: Fetch) => Fetch): Fetch {
  const original = globalThis.fetch;
  let wasGlobal = false;
  const checkGlobal = () => (wasGlobal ||= globalThis.fetch === adaptor);
  const isBypassed = (current: Fetch) =>
    checkGlobal() || current === original || leadToAdaptors.has(current);

  const throttled = adapt(async (input, init) => {
    const current = globalThis.fetch;
    if (isBypassed(current)) return await original(input, init);
    return await pass({ by: adaptor, to: current, args: [input, init], isOpen: true });
  });

  const adaptor: Fetch = (input, init) => {
    const request = passed.getStore();
    if (request?.by === adaptor && request.isOpen) return sendReturned(request, original);
    const current = globalThis.fetch;
    if (!isBypassed(current) && !answering.has(current) && isCalling(current))
      leadToAdaptors.add(current);
    return throttled(input, init);
  };
  leadToAdaptors.add(adaptor);
  void Promise.resolve().then(checkGlobal);
  return adaptor;
}

async function pass(request: Passed): Promise<Response> {
  const timer = answering.has(request.to)
    ? undefined
    : clock.setTimeout(warnOfSilence, SUSPECT_AFTER_MS).unref();
  try {
    return await passed.run(request, request.to, ...request.args);
  } finally {
    clock.clearTimeout(timer);
    answering.add(request.to);
    request.isOpen = false;
  }
}

/** Sends a request that has its slot already, without what the wrapper has changed again. */
function sendReturned(request: Passed, original: Fetch): Promise<Response> {
  // A retry of the wrapper needs another slot.
  request.isOpen = false;
  leadToAdaptors.add(request.to);
  const problem = "the global fetch wraps throttledFetch, and has run twice for a request";
  warnOnce("TURNSTILE_GLOBAL_FETCH", `${problem}: ${REMEDY}`);
  return original(...request.args);
}

function warnOfSilence(): void {
  const problem =
    "the global fetch was replaced, and has not answered a request of throttledFetch. If it " +
    "wraps throttledFetch, it may be waiting for itself";
  warnOnce("TURNSTILE_GLOBAL_FETCH", `${problem}: ${REMEDY}`);
}

/** Whether a function is on the call stack, or awaits the running one. */
function isCalling(fn: Fetch): boolean {
  // A trace begins below the given function, and is empty if that is not found. It is complete if
  // the engine cannot search for the function, such as a proxy.
  const [below, empty, complete] = [fn, warnOfSilence, undefined].map((top) => {
    const holder: { stack?: unknown } = {};
    Error.captureStackTrace(holder, top);
    return String(holder.stack);
  });
  return below !== empty && below !== complete;
}
