/** What a node reports about the limit that blocks a call. An operator may have set that limit. */
import type { Cause, RateLimit } from "../gen/turnstile/v1/throttle_pb.js";

/** The limit behind each deferral that a limit has caused. */
export const blockingLimits = new WeakMap<Error, RateLimit>();

/** Receives the cause of a long wait. */
export interface CauseWatcher {
  /** Whether to query the node for the cause now. Each query costs a request. */
  isDue(): boolean;
  explain(cause: Cause): void;
  /** Receives the limit of a deferred call, which has left the queue. */
  blockedBy(limit: RateLimit | undefined): void;
}
