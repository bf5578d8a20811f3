/**
 * Gets the causes of traced waits from a node.
 *
 * Promises: at most one `Explain` for each wait, and at most 8 in flight.
 * Must not: delay or fail a request.
 */
import { clock } from "../base/clock.js";
import type { Cause } from "../gen/turnstile/v1/throttle_pb.js";
import type { WaitSpan } from "./wait_span.js";

/** A shorter wait gets no cause. */
const DELAY_MS = 100;
/** The longest time between two checks of a request that has not been sent yet. */
const MAX_DELAY_MS = 1600;
const TIMEOUT_MS = 1000;
const MAX_IN_FLIGHT = 8;

/** Receives the cause of a long wait. */
export interface CauseWatcher {
  /** Whether to query the node for the cause now. Each query costs a request. */
  isDue(): boolean;
  explain(cause: Cause): void;
}

let inFlight = 0;

/** Calls `Explain`. It returns `undefined` while no node has the request. */
type Explain = (withinMs: number) => Promise<Cause | undefined> | undefined;

/** Looks up the cause of a wait if it lasts long enough. The result cancels that. */
export function lookUpCause(span: Pick<WaitSpan, "explain">, explain: Explain): () => void {
  let delayMs = DELAY_MS;
  const lookUp = () => {
    if (inFlight >= MAX_IN_FLIGHT) return;
    const answer = explain(TIMEOUT_MS);
    if (answer === undefined) {
      delayMs = Math.min(delayMs * 2, MAX_DELAY_MS);
      timer = clock.setTimeout(lookUp, delayMs).unref();
      return;
    }
    inFlight += 1;
    void answer
      .catch(() => undefined)
      .then((cause) => {
        inFlight -= 1;
        if (cause !== undefined) span.explain(cause);
      });
  };
  let timer = clock.setTimeout(lookUp, delayMs).unref();
  return () => {
    clock.clearTimeout(timer);
  };
}
