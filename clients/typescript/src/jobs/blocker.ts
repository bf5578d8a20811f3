/** What a node reports about the limit that blocks a call. An operator may have set that limit. */
import type { Cause, RateLimit } from "../gen/turnstile/v1/throttle_pb.js";

/** The limit behind each deferral that a limit has caused. */
export const blockingLimits = new WeakMap<Error, RateLimit>();

/** Receives the cause of a wait that lasts. */
export interface CauseWatcher {
  /** Whether to ask the node now. Each question is a further request. */
  isDue(): boolean;
  explain(cause: Cause): void;
  /** Receives the limit of a deferred call, which has left the queue. */
  blockedBy(limit: RateLimit | undefined): void;
}
