import type { ThrottleError } from "../errors.js";
import { deliveryBoundOf } from "../arguments/rate_limits.js";
import { allLimits, type ParsedRequest } from "../arguments/request.js";
import type { SessionPermit } from "./session_permit.js";

/** The answer of a node that has no slot for a request. */
export interface Refusal {
  /** Time until a slot may be free, or until the turn of a deferred request. */
  readonly retryAfterNanos: bigint;
  /** Description of what blocks the request. It may be empty. */
  readonly blockedBy: string;
  /** Name of the scope that blocks the request, if one does. */
  readonly scope: string | undefined;
  /** Ticket for the place of a deferred request. It is empty for any other request. */
  readonly ticket: string;
  /** Time after which a deferred request should look again. Set with a ticket. */
  readonly lookAfterNanos: bigint | undefined;
}

/** Receives the one answer to an acquire. It gets none if the acquire is cancelled. */
export interface AcquireListener {
  /** A slot was granted. The call must start synchronously, because its age was just checked. */
  granted(permit: SessionPermit): void;
  throttled(refusal: Refusal): void;
  failed(error: ThrottleError): void;
  /** Calls `report`, which is about this acquire, in the context of its caller. */
  readonly asCaller?: (report: () => void) => void;
}

/** An acquire that has no answer yet. */
export interface PendingAcquire {
  readonly request: ParsedRequest;
  readonly mode: "wait" | "try";
  /** Start of the wait, by this process's monotonic clock in nanoseconds. */
  readonly beganAt: bigint;
  /** The time by which it has its place: `beganAt`, or that of the request that it follows. */
  readonly queuedAt: bigint;
  /** Its number in the order of `queuedAt`. Unlike a time, it is unique to its call. */
  readonly arrival: number;
  readonly listener: AcquireListener;
  /** Request id that is sent to the nodes. */
  id: string;
  /** Smallest known delivery bound of its limits, in nanoseconds; 0 if there is no bound. */
  deliveryBound: bigint;
  /**
   * 8 random bytes that stay the same when the acquire is sent again. They tell the node that this
   * is the same call, and not another one with the same id.
   */
  attempt: Uint8Array;
  /** Whether it was sent in the current session. */
  isSent: boolean;
  /** Whether it is queued by its age, because it has already waited at a node or for one. */
  keepsPlace: boolean;
  /** Whether this client has delayed it in the current session: by parking, or by a late grant. */
  isDelayed: boolean;
  /** Whether it has lost its place since it was last queued for a batch, which it then skips. */
  wasDisplaced?: boolean;
  /** Its age when it left the parked acquires. The node knows nothing of that wait. */
  parkedNanos?: bigint;
  /** Number of nodes that have failed since it began. */
  failures: number;
  /** Whether it got a new id since the last failure of a node. */
  isRenamed: boolean;
}

/** Orders acquires by niceness, and then by arrival. */
export function byTurn(one: PendingAcquire, other: PendingAcquire): number {
  return one.request.niceness - other.request.niceness || one.arrival - other.arrival;
}

/** Returns the smallest delivery bound of a request's limits; 0 if there is no bound. */
export function minDeliveryBound(request: ParsedRequest): bigint {
  const bounds = allLimits(request)
    .map(deliveryBoundOf)
    .filter((bound) => bound > 0n);
  return bounds.reduce((min, bound) => (min === 0n || bound < min ? bound : min), 0n);
}
