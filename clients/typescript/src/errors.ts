/** A gRPC status code with which a request can fail. */
export type ThrottleErrorCode =
  | "CANCELLED"
  | "UNKNOWN"
  | "INVALID_ARGUMENT"
  | "DEADLINE_EXCEEDED"
  | "NOT_FOUND"
  | "ALREADY_EXISTS"
  | "PERMISSION_DENIED"
  | "RESOURCE_EXHAUSTED"
  | "FAILED_PRECONDITION"
  | "ABORTED"
  | "OUT_OF_RANGE"
  | "UNIMPLEMENTED"
  | "INTERNAL"
  | "UNAVAILABLE"
  | "DATA_LOSS"
  | "UNAUTHENTICATED";

/** The details of an error. */
export interface ThrottleErrorDetails {
  /** The gRPC status code. */
  code: ThrottleErrorCode;
  /** Reason for programs, such as `"COST_OVER_LIMIT"`. */
  reason: string;
  /** Seconds until a retry can succeed; a lower bound. */
  retryAfterSeconds?: number;
  /** Name of the argument that breaks a rule. */
  field?: string;
  /** The rule that `field` breaks. */
  rule?: string;
  /** Name of the scope that blocks or refuses the request. */
  scope?: string | undefined;
  /** Name of the bound that was reached, such as `max_waiters_per_connection`. */
  bound?: string;
  /** Value of the bound. */
  max?: number;
}

/** A request that got no slot, or a permit that could not be returned or reconciled. */
export class ThrottleError extends Error {
  /** The gRPC status code. */
  readonly code: ThrottleErrorCode;
  /** Reason for programs, such as `"COST_OVER_LIMIT"`. */
  readonly reason: string;
  /** Seconds until a retry can succeed; a lower bound. */
  readonly retryAfterSeconds: number | undefined;
  /** Name of the argument that breaks a rule. */
  readonly field: string | undefined;
  /** The rule that `field` breaks. */
  readonly rule: string | undefined;
  /** Name of the scope that blocks or refuses the request. Not set if the connection does. */
  declare readonly scope?: string;

  constructor(message: string, details: ThrottleErrorDetails) {
    super(message);
    this.name = new.target.name;
    this.code = details.code;
    this.reason = details.reason;
    this.retryAfterSeconds = details.retryAfterSeconds;
    this.field = details.field;
    this.rule = details.rule;
    if (details.scope !== undefined) this.scope = details.scope;
  }
}

/**
 * An argument breaks a rule (`BAD_INPUT`), or the request costs more than a whole window allows
 * (`COST_OVER_LIMIT`).
 */
export class InvalidRequestError extends ThrottleError {}

/** The wait is longer than `maxWaitSeconds`. Retry after `retryAfterSeconds`. */
export class NotNowError extends ThrottleError {}

/**
 * The wait is longer than `deferAfterSeconds`. Send the request again after `retryAfterSeconds`,
 * with `ticket`, and it has its former place in the queue.
 */
export class DeferredError extends NotNowError {
  /** Text that stands for the request's place. Any process can use it, at any node. */
  readonly ticket: string;
  /** Estimated seconds until the request's turn. */
  declare readonly retryAfterSeconds: number;
  /**
   * Seconds after which that estimate is too old to sleep on, because a pause may end or a limit
   * may rise. Not set by the fake.
   */
  readonly lookAfterSeconds: number | undefined;

  constructor(
    message: string,
    details: {
      ticket: string;
      retryAfterSeconds: number;
      lookAfterSeconds?: number | undefined;
      scope?: string | undefined;
    },
  ) {
    const { ticket, retryAfterSeconds, scope } = details;
    super(message, { code: "RESOURCE_EXHAUSTED", reason: "DEFERRED", retryAfterSeconds, scope });
    this.ticket = ticket;
    this.lookAfterSeconds = details.lookAfterSeconds;
  }
}

/** `timeoutSeconds` passed before a slot was free. Nothing was charged. */
export class DeadlineExceededError extends ThrottleError {}

/** A bound of the node or the client was reached. Shed load, or raise the bound. */
export class BoundReachedError extends ThrottleError {
  /** Name of the bound, such as `max_waiters_per_connection`. */
  readonly bound: string | undefined;
  /** Value of the bound. */
  readonly max: number | undefined;

  constructor(message: string, details: ThrottleErrorDetails) {
    super(message, details);
    this.bound = details.bound;
    this.max = details.max;
  }
}

/** The nodes use `strict_limits`, and callers declare different limits for the connection. */
export class LimitsDifferError extends ThrottleError {}

/**
 * The request with this `requestId` already got its slot. Repeat the call only if you know that it
 * never started.
 */
export class AlreadyGrantedError extends ThrottleError {}

/** The `requestId` belongs to a request with other arguments. */
export class RequestIdReusedError extends ThrottleError {}

/** A retry with the same `requestId` took the place of this call, and gets the answer. */
export class SupersededError extends ThrottleError {}

/**
 * The permit has ended. Or a strict reconcile finds that the window has passed, or that no limit
 * counts tokens. With the reason `NOT_HELD`, the permit has no hold to hand on or take over.
 */
export class NotOpenError extends ThrottleError {}

/**
 * No node answered in time (`NO_NODE`), or the connection's owner did not (`OWNER_UNAVAILABLE`).
 */
export class UnavailableError extends ThrottleError {}

/** The hold of a running call is lost, so another call may get its places. */
export class HoldLostError extends ThrottleError {
  constructor(why = "it was not renewed") {
    super(`the hold is lost: ${why}`, { code: "ABORTED", reason: "HOLD_LOST" });
  }
}

/**
 * The call is made inside another call, and can never get a place: all places of a limit on
 * concurrent calls belong to calls that wait for calls inside them.
 */
export class NestedCallError extends ThrottleError {}

/** The client is closed. */
export class ClosedError extends ThrottleError {
  constructor() {
    super("the client is closed", { code: "CANCELLED", reason: "CLIENT_CLOSED" });
  }
}

// A bundler may rename a class, but not a key. The name of an error is that of its class.
for (const [name, kind] of Object.entries({
  AlreadyGrantedError,
  BoundReachedError,
  ClosedError,
  DeadlineExceededError,
  DeferredError,
  HoldLostError,
  InvalidRequestError,
  LimitsDifferError,
  NestedCallError,
  NotNowError,
  NotOpenError,
  RequestIdReusedError,
  SupersededError,
  ThrottleError,
  UnavailableError,
})) {
  Object.defineProperty(kind, "name", { value: name });
}

/** Creates an error of the class that matches its code and reason. */
export function throttleError(message: string, details: ThrottleErrorDetails): ThrottleError {
  return new (classOf(details))(message, details);
}

function classOf({ code, reason }: ThrottleErrorDetails): typeof ThrottleError {
  switch (code) {
    case "INVALID_ARGUMENT":
      return InvalidRequestError;
    case "RESOURCE_EXHAUSTED":
      return reason === "NOT_NOW" ? NotNowError : BoundReachedError;
    case "DEADLINE_EXCEEDED":
      return DeadlineExceededError;
    case "FAILED_PRECONDITION":
      return reason === "UPGRADE_NEEDED" ? ThrottleError : LimitsDifferError;
    case "ALREADY_EXISTS":
      return reason === "ALREADY_GRANTED" ? AlreadyGrantedError : RequestIdReusedError;
    case "ABORTED":
      return SupersededError;
    case "NOT_FOUND":
      return NotOpenError;
    case "UNAVAILABLE":
      return UnavailableError;
    default:
      return ThrottleError;
  }
}
