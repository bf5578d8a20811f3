import type { Duration } from "@bufbuild/protobuf/wkt";

import { fromDuration } from "../base/duration.js";
import type { Granted } from "../gen/turnstile/v1/throttle_pb.js";
import { msOf, type Lease } from "../holds/leased_hold.js";
import type { PermitOrder } from "../permit.js";

/** A grant of a node. Times are in nanoseconds, by this process's monotonic clock. */
export interface ParsedGrant {
  /** Token to give back or reconcile the slot at any node. */
  readonly token: Uint8Array;
  readonly order: PermitOrder;
  readonly waitedNanos: bigint;
  /** Earliest time at which the grant can have been made. The time since then bounds its age. */
  readonly earliestAt: bigint;
  /** Maximum age of the grant when its call starts; 0 means no bound. */
  readonly deliveryBound: bigint;
  /** Whether the start of the call must be reported at once. */
  readonly reportsStart: boolean;
  /** Time for which that report may wait for the end of the call. Not set if it may not wait. */
  readonly reportWithin: bigint | undefined;
  /** Whether a limit of the request follows its platform. */
  readonly wantsReadings: boolean;
  /** Id of the node that owns the connection; 0 if it is the node of the session. */
  readonly ownerNode: bigint;
  /** Set if the grant has a hold. */
  readonly lease: Lease | undefined;
}

/** Returns nanoseconds, or `undefined` if the duration is missing or negative. */
export function parseDuration(duration: Duration | undefined): bigint | undefined {
  const nanos = duration === undefined ? -1n : fromDuration(duration);
  return nanos < 0n ? undefined : nanos;
}

/** Parses a grant. Returns `undefined` if a required field is missing or negative. */
export function parseGranted(message: Granted): ParsedGrant | undefined {
  const { grant, stampNanos, reportStart, reportWithin, ownerNode } = message;
  const [age, delivery] = [parseDuration(message.age), parseDuration(grant?.margin?.delivery)];
  const isComplete = grant !== undefined && delivery !== undefined && age !== undefined;
  if (!isComplete || stampNanos === undefined) return undefined;
  const lease = parseDuration(grant.lease);
  if (lease === undefined && grant.lease !== undefined) return undefined;
  const earliestAt = stampNanos - age;
  return {
    token: grant.permit,
    order: {
      ownerGeneration: grant.ownerGeneration.toString(16).padStart(16, "0"),
      arrival: grant.arrival,
      requeuedAt: grant.requeuedAt,
      grantNumber: grant.grantNumber,
    },
    waitedNanos: grant.waited === undefined ? 0n : fromDuration(grant.waited),
    earliestAt,
    deliveryBound: delivery,
    reportsStart: reportStart,
    reportWithin: parseDuration(reportWithin),
    wantsReadings: grant.wantsReadings,
    ownerNode,
    lease: lease === undefined ? undefined : { fromMs: msOf(earliestAt), lengthMs: msOf(lease) },
  };
}

/**
 * Whether no call may start with this grant: it is older than its delivery bound, or its hold could
 * be lost before its first renewal.
 */
export function isExpired(grant: ParsedGrant, now: bigint): boolean {
  const { lease } = grant;
  if (lease !== undefined && msOf(now) > lease.fromMs + lease.lengthMs / 2) return true;
  return (timeToStart(grant, now) ?? 0n) < 0n;
}

/**
 * Returns the time left to start a call with this grant; negative if the grant has expired, and
 * `undefined` if it never expires.
 */
export function timeToStart(grant: ParsedGrant, now: bigint): bigint | undefined {
  if (grant.deliveryBound === 0n) return undefined;
  return grant.earliestAt + grant.deliveryBound - now;
}

/**
 * Returns an upper bound of the grant's age when its call started, if that was at `now` or earlier.
 * It is at most the delivery bound, because no call starts with an older grant.
 */
export function ageAt(grant: ParsedGrant, now: bigint): bigint {
  const age = now - grant.earliestAt;
  return grant.deliveryBound > 0n && age > grant.deliveryBound ? grant.deliveryBound : age;
}
