/** Decides from the options of an activity how long its calls may wait in the worker. */
import { clock } from "../clock.js";
import type { ActivityContext } from "./heartbeats.js";

export const DEFERRED_TYPE = "TurnstileDeferred";

/** The time in Temporal's queue is free, so a lent slot leaves most of the time-out for work. */
const MIN_WORK_SHARE = 0.5;
const MAX_WORK_SHARE = 0.9;
/** An attempt that keeps its slot is deferred this much before its time-out. */
const LAST_MS = 1000;
const LAST_SHARE = 0.1;

export class Patience {
  /** When the attempt times out, by `clock.now`. */
  readonly endsAt: number;
  /** How many attempts could follow a deferral. None if the SDK does not report the policy. */
  readonly attemptsLeft: number;
  /** What the activity's options lack for a backlog to wait safely outside Temporal's queue. */
  readonly lacks: readonly string[];
  readonly #timeoutMs: number;
  readonly #hasTimeForRetry: boolean;

  constructor(info: ActivityContext["info"], isEager: boolean) {
    const { retryPolicy = isEager ? {} : undefined, heartbeatTimeoutMs = 0 } = info;
    const ageMs = Math.max(clock.date() - info.scheduledTimestampMs, 0);
    const totalMs = orInfinity(info.scheduleToCloseTimeoutMs) - ageMs;
    this.#timeoutMs = orInfinity(info.startToCloseTimeoutMs);
    this.#hasTimeForRetry = this.#timeoutMs < totalMs;
    this.endsAt = clock.now() + Math.min(this.#timeoutMs, totalMs);
    const isFinal = !retryPolicy || retryPolicy.nonRetryableErrorTypes?.includes(DEFERRED_TYPE);
    const attempts = isFinal ? 0 : orInfinity(retryPolicy.maximumAttempts ?? 0);
    this.attemptsLeft = Math.max(attempts - info.attempt, 0);
    this.lacks = [
      ...(heartbeatTimeoutMs > 0 ? [] : ["a heartbeatTimeout"]),
      ...(attempts === Infinity ? [] : ["a retry policy without maximumAttempts"]),
    ];
  }

  /** Until when a call can wait before its attempt would time out, if another one can follow. */
  get lastAt(): number {
    return this.#before(Math.min(LAST_MS, this.#timeoutMs * LAST_SHARE));
  }

  /** Until when a first call can wait with a lent slot, if the work then takes `workMs`. */
  beginsBy(workMs: number): number {
    const keptMs = Math.max(workMs, this.#timeoutMs * MIN_WORK_SHARE);
    return this.#before(Math.min(keptMs, this.#timeoutMs * MAX_WORK_SHARE));
  }

  #before(ms: number): number {
    return this.attemptsLeft > 0 && this.#hasTimeForRetry ? this.endsAt - ms : Infinity;
  }
}

/** Temporal writes 0 for a bound that is not set. */
function orInfinity(bound: number): number {
  return bound > 0 ? bound : Infinity;
}
