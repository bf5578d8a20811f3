/** The errors after which a job runs again later, and the search for them in other errors. */
import { clock } from "../clock.js";
import {
  BoundReachedError,
  DeferredError,
  NotNowError,
  throttleError,
  UnavailableError,
  type ThrottleError,
  type ThrottleErrorDetails,
} from "../errors.js";
import type { Look } from "./handover.js";

/** A job returns this much before its turn, and waits the rest in the queue. */
const EARLY_SECONDS = 1;
/** A job that got no estimate returns after this time, plus up to as much again. */
const BLIND_RETRY_SECONDS = 2;
/** Bounds the search among the causes of an error, which may form a cycle. */
const MAX_CAUSES = 64;

/** It serves all jobs, because they can share a promise, such as that of a new access token. */
const deferrals = new WeakMap<object, Deferral>();

/** The reason to run a job again later. */
export class Deferral {
  private constructor(
    /** The error of the request. */
    readonly error: ThrottleError,
    /** When the job should run again, by `clock.now`. It is slightly before its turn. */
    private readonly dueAt: number,
    /** When it should look again, if that is earlier. Not set if the node has no looks. */
    private readonly lookAt: number | undefined,
    /** What it looks for. */
    readonly look: Look | undefined,
  ) {
    deferrals.set(error, this);
  }

  /** Returns the deferral for the error of a request, unless that error is final. */
  static of(error: unknown, deferAfterSeconds = 0, look?: Look): Deferral | undefined {
    const isTemporary =
      error instanceof NotNowError ||
      error instanceof BoundReachedError ||
      error instanceof UnavailableError;
    if (!isTemporary) return undefined;
    const estimate = error.retryAfterSeconds ?? 0;
    const seconds =
      error instanceof DeferredError
        ? estimate - Math.min(EARLY_SECONDS, deferAfterSeconds / 2)
        : blindSeconds(estimate);
    const now = clock.now();
    const lookAfter = error instanceof DeferredError ? error.lookAfterSeconds : undefined;
    const lookAt = lookAfter === undefined ? undefined : now + lookAfter * 1000;
    return new Deferral(
      error,
      now + seconds * 1000,
      lookAt,
      lookAt === undefined ? undefined : look,
    );
  }

  /** Returns a deferral that no node has made. */
  static blind(message: string): Deferral {
    const error = throttleError(message, { code: "RESOURCE_EXHAUSTED", reason: "NOT_NOW" });
    return new Deferral(error, clock.now() + blindSeconds(0) * 1000, undefined, undefined);
  }

  /** Returns the deferral that `error` is, or that has caused it. */
  static in(error: unknown): Deferral | undefined {
    return causesOf(error)
      .map((cause) => deferrals.get(cause))
      .find((deferral) => deferral !== undefined);
  }

  /** The time until shortly before the job's turn. */
  get turnSeconds(): number {
    return secondsUntil(this.dueAt);
  }

  /** The time until then, or until the estimate is too old to sleep on. */
  get delaySeconds(): number {
    return Math.min(this.turnSeconds, secondsUntil(this.lookAt ?? this.dueAt));
  }

  /** Returns the same deferral with an error of its own, which an SDK is free to change. */
  echo(): Deferral {
    const { error } = this;
    const copy =
      error instanceof DeferredError
        ? new DeferredError(error.message, error)
        : throttleError(error.message, error as ThrottleErrorDetails);
    return new Deferral(copy, this.dueAt, this.lookAt, this.look);
  }
}

/** Without a place in the queue, all jobs would otherwise return at the same moment. */
function blindSeconds(estimate: number): number {
  return Math.max(estimate, BLIND_RETRY_SECONDS) + Math.random() * BLIND_RETRY_SECONDS;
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
