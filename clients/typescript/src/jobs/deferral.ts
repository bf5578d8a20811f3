/** Classifies the errors after which a job runs again, and finds such errors in cause chains. */
import { clock } from "../base/clock.js";
import {
  BoundReachedError,
  DeferredError,
  NotNowError,
  throttleError,
  UnavailableError,
  type ThrottleError,
  type ThrottleErrorDetails,
} from "../errors.js";
import type { PollTarget } from "./handover.js";

/** A job returns this much before its turn, and waits the rest in the queue. */
const EARLY_SECONDS = 1;
/** The minimum delay of a job without a ticket, and also the maximum jitter added to the delay. */
const NO_TICKET_RETRY_SECONDS = 2;
/** Bounds the search among the causes of an error, which may form a cycle. */
const MAX_CAUSES = 64;

/** The deferral of each error. Global, because jobs can share a promise, as for a token refresh. */
const deferrals = new WeakMap<object, Deferral>();

/** The reason to run a job again later. */
export class Deferral {
  private constructor(
    /** The error of the request. */
    readonly error: ThrottleError,
    /** When the job should run again, by `clock.now`: slightly before the job's turn. */
    private readonly dueAt: number,
    /** When the estimate goes stale, and a poll is due. Set only with the ticket of a node. */
    private readonly pollAt: number | undefined,
    /** The call for which the next run polls. Not set without `pollAt`. */
    readonly pollTarget: PollTarget | undefined,
  ) {
    deferrals.set(error, this);
  }

  /** Returns the deferral for the error of a request, unless that error is final. */
  static of(error: unknown, deferAfterSeconds = 0, pollTarget?: PollTarget): Deferral | undefined {
    const isTemporary =
      error instanceof NotNowError ||
      error instanceof BoundReachedError ||
      error instanceof UnavailableError;
    if (!isTemporary) return undefined;
    const estimate = error.retryAfterSeconds ?? 0;
    const seconds =
      error instanceof DeferredError
        ? estimate - Math.min(EARLY_SECONDS, deferAfterSeconds / 2)
        : jitteredSeconds(estimate);
    const now = clock.now();
    const lookAfter = error instanceof DeferredError ? error.lookAfterSeconds : undefined;
    const pollAt = lookAfter === undefined ? undefined : now + lookAfter * 1000;
    return new Deferral(
      error,
      now + seconds * 1000,
      pollAt,
      pollAt === undefined ? undefined : pollTarget,
    );
  }

  /** Returns a deferral that originates in the client, and so has no ticket. */
  static withoutTicket(message: string): Deferral {
    const error = throttleError(message, { code: "RESOURCE_EXHAUSTED", reason: "NOT_NOW" });
    return new Deferral(error, clock.now() + jitteredSeconds(0) * 1000, undefined, undefined);
  }

  /** Returns the deferral of `error`, or of any error in the cause chain. */
  static in(error: unknown): Deferral | undefined {
    return causesOf(error)
      .map((cause) => deferrals.get(cause))
      .find((deferral) => deferral !== undefined);
  }

  /** The time until shortly before the job's turn. */
  get turnSeconds(): number {
    return secondsUntil(this.dueAt);
  }

  /** The time until the job's turn or the next poll, whichever comes first. */
  get delaySeconds(): number {
    return Math.min(this.turnSeconds, secondsUntil(this.pollAt ?? this.dueAt));
  }

  /** Returns the same deferral with a copy of the error, because an SDK may modify errors. */
  echo(): Deferral {
    const { error } = this;
    const copy =
      error instanceof DeferredError
        ? new DeferredError(error.message, error)
        : throttleError(error.message, error as ThrottleErrorDetails);
    return new Deferral(copy, this.dueAt, this.pollAt, this.pollTarget);
  }
}

/** Adds jitter, because all jobs without a ticket would otherwise return together. */
function jitteredSeconds(estimate: number): number {
  return Math.max(estimate, NO_TICKET_RETRY_SECONDS) + Math.random() * NO_TICKET_RETRY_SECONDS;
}

function secondsUntil(at: number): number {
  return Math.max(at - clock.now(), 0) / 1000;
}

/** Returns an error and its causes. The clients of platforms wrap the errors of their `fetch`. */
export function causesOf(error: unknown): object[] {
  const found: object[] = [];
  const add = (value: unknown) => {
    if (typeof value === "object" && value !== null && found.length < MAX_CAUSES) found.push(value);
  };
  add(error);
  for (const one of found) {
    if ("cause" in one) add(one.cause);
    if (one instanceof AggregateError && Array.isArray(one.errors)) one.errors.forEach(add);
  }
  return found;
}
