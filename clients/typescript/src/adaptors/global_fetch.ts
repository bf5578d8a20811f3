/**
 * Sends with the global `fetch` of the moment, so that a test's mock gets the request.
 *
 * A program may also make an adaptor the global `fetch`, or a wrapper of an adaptor. The adaptor
 * must then send with the `fetch` that was replaced, or it would call itself.
 */
import { AsyncLocalStorage } from "node:async_hooks";

export type Fetch = typeof globalThis.fetch;

/** Adaptors, and the global functions that were seen to call one. */
const leadToAdaptors = new WeakSet<Fetch>();

/** A request that an adaptor has passed to a later global `fetch`. */
interface Passed {
  readonly by: Fetch;
  readonly to: Fetch;
  isOpen: boolean;
}

/** Unused while the global stays the same, because it slows all promises before Node.js 24. */
const passed = new AsyncLocalStorage<Passed>();

/** Creates an adaptor by `adapt`, which gets the function that sends. */
export function withGlobalFetch(adapt: (send: Fetch) => Fetch): Fetch {
  const original = globalThis.fetch;
  let wasGlobal = false;
  const checkGlobal = () => (wasGlobal ||= globalThis.fetch === adaptor);

  const throttled = adapt(async (input, init) => {
    const current = globalThis.fetch;
    if (checkGlobal() || current === original || leadToAdaptors.has(current))
      return await original(input, init);
    const request = { by: adaptor, to: current, isOpen: true };
    try {
      return await passed.run(request, current, input, init);
    } finally {
      request.isOpen = false;
    }
  });

  const adaptor: Fetch = (input, init) => {
    const request = passed.getStore();
    if (request?.by !== adaptor || !request.isOpen) return throttled(input, init);
    // The request has come back, and has its slot already. A retry of the wrapper needs another.
    request.isOpen = false;
    leadToAdaptors.add(request.to);
    return original(input, init);
  };
  leadToAdaptors.add(adaptor);
  void Promise.resolve().then(checkGlobal);
  return adaptor;
}
