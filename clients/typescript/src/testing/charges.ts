/** Computes when a fake connection has room, without the margins of a cluster. */
import type { Dimension, Usage } from "../connection.js";
import { withReconciledAliases } from "../deprecated.js";
import type { Reconciled } from "../permit.js";
import { reserveFor, type ParsedLimit } from "../rate_limits.js";
import type { ParsedCost, ParsedRequest } from "../request.js";
import type { Bounds, Calendar } from "./calendar.js";

/** The time at which a request has room if it waits for the end of a hold. No clock reaches it. */
const NEVER = 1n << 100n;

/** A request as one connection or scope counts it. */
export type Demand = Pick<ParsedRequest, "limits" | "niceness" | "cost">;

/** The cost of a granted request. */
export interface Charge {
  /** Time of the grant by the fake clock, in nanoseconds. */
  readonly at: bigint;
  readonly niceness: number;
  amounts: Record<Dimension, number>;
  /** The places that it takes in limits on concurrent calls. 0 after the end of its hold. */
  places: number;
}

/** Returns the cost of a request in each dimension. Token counts that are not set count as 1. */
export function amountsOf(cost: ParsedCost): Record<Dimension, number> {
  const { inputTokens, outputTokens } = cost;
  const isStated = inputTokens !== undefined || outputTokens !== undefined;
  const sum = isStated ? (inputTokens ?? 0) + (outputTokens ?? 0) : 1;
  return {
    units: cost.units,
    tokens: cost.tokens ?? sum,
    input_tokens: inputTokens ?? 1,
    output_tokens: outputTokens ?? 1,
  };
}

/**
 * Returns the time for which an estimate can be reconciled: the longest window of the limits that
 * count tokens, or 0 if there is none.
 */
export function estimateLifetime(limits: readonly ParsedLimit[]): bigint {
  const windows = limits
    .filter(({ dimension }) => dimension !== "units")
    .map((limit) => limit.windowNanos);
  return windows.reduce((a, b) => (a > b ? a : b), 0n);
}

/** Returns the charge of a request that is granted at the time `at`. */
export function chargeOf({ cost, niceness, limits }: Demand, at: bigint): Charge {
  const places = limits.some(({ concurrency }) => concurrency !== undefined) ? 1 : 0;
  return { at, niceness, amounts: amountsOf(cost), places };
}

/** Returns `now` if a request finds a place in each limit on concurrent calls, or else `NEVER`. */
export function placeAt(demand: Demand, charges: readonly Charge[], now: bigint): bigint {
  return fullLimitOf(demand, charges) === undefined ? now : NEVER;
}

/** Returns a limit on concurrent calls that has no place for a request. */
export function fullLimitOf(
  { limits, niceness }: Demand,
  charges: readonly Charge[],
): ParsedLimit | undefined {
  const taken = () => charges.reduce((sum, { places }) => sum + places, 0);
  const isFull = (limit: ParsedLimit) =>
    limit.concurrency !== undefined && taken() + reserveFor(limit, niceness) >= limit.count;
  return limits.find(isFull);
}

/** Returns the earliest time, from `now` on, at which all windows and quotas have room for it. */
export function readyAt(
  request: Demand,
  charges: readonly Charge[],
  now: bigint,
  calendar: Calendar,
): bigint {
  const { limits, niceness, cost } = request;
  const amounts = amountsOf(cost);
  // A limit with room keeps it while nothing is charged, so all have room at the latest time.
  return limits
    .flatMap((limit) => {
      if (limit.concurrency !== undefined) return [];
      const amount = amounts[limit.dimension] + reserveFor(limit, niceness);
      if (limit.calendar !== undefined) {
        const period = calendar.periodAt(limit.calendar, now);
        return [quotaReadyAt(limit, period, charges, amount, niceness)];
      }
      const roomAt = limit.algorithm === "sliding_window" ? windowReadyAt : bucketReadyAt;
      return [roomAt(limit, charges, amount, now), paceReadyAt(limit, charges, niceness)];
    })
    .reduce((a, b) => (a > b ? a : b), now);
}

/** Appends a charge, as a part of the last one if that has the same time and niceness. */
export function append(charges: Charge[], { at, niceness, amounts, places }: Charge): void {
  const last = charges.at(-1);
  if (last?.at !== at || last.niceness !== niceness) {
    charges.push({ at, niceness, amounts: { ...amounts }, places });
    return;
  }
  last.places += places;
  for (const dimension of Object.keys(amounts) as Dimension[])
    last.amounts[dimension] += amounts[dimension];
}

/** With `pace`, each request that is not urgent delays the next by its share of the window. */
function paceReadyAt(limit: ParsedLimit, charges: readonly Charge[], niceness: number): bigint {
  const { headroom, dimension, windowNanos, count } = limit;
  if (headroom?.pace !== true || niceness <= headroom.upToNiceness) return 0n;
  const last = charges.filter((charge) => charge.niceness > headroom.upToNiceness).at(-1);
  if (last === undefined) return 0n;
  return last.at + (BigInt(last.amounts[dimension]) * windowNanos) / BigInt(count);
}

/**
 * A quota has room again when its period ends. With `pace`, each request that is not urgent delays
 * the next by its share of what was left of the quota, and of the period.
 */
function quotaReadyAt(
  { count, dimension, headroom }: ParsedLimit,
  { start, end }: Bounds,
  charges: readonly Charge[],
  amount: number,
  niceness: number,
): bigint {
  const isPaced = (other: number) => headroom?.pace === true && other > headroom.upToNiceness;
  let used = 0;
  let pacedUntil = start;
  for (const charge of charges.filter(({ at }) => at >= start)) {
    const own = charge.amounts[dimension];
    if (isPaced(charge.niceness)) {
      const left = Math.max(count - (headroom?.reserve ?? 0) - used, own, 1);
      pacedUntil = charge.at + ((end - charge.at) * BigInt(own)) / BigInt(left);
    }
    used += own;
  }
  if (used + amount > count) return end;
  return isPaced(niceness) ? pacedUntil : start;
}

/** The window is half-open: a charge that is exactly one window old does not count. */
function windowReadyAt(
  limit: ParsedLimit,
  charges: readonly Charge[],
  amount: number,
  now: bigint,
): bigint {
  const inside = charges.filter((charge) => charge.at + limit.windowNanos > now);
  let sum = inside.reduce((total, charge) => total + charge.amounts[limit.dimension], 0);
  let ready = now;
  for (const charge of inside) {
    if (sum + amount <= limit.count) break;
    sum -= charge.amounts[limit.dimension];
    ready = charge.at + limit.windowNanos;
  }
  return ready;
}

/**
 * The level of the bucket drains by `count` per window. It is measured in units times nanoseconds,
 * so that nothing is rounded.
 */
function bucketReadyAt(
  limit: ParsedLimit,
  charges: readonly Charge[],
  amount: number,
  now: bigint,
): bigint {
  const { windowNanos } = limit;
  const rate = BigInt(limit.count);
  let level = 0n;
  let at = 0n;
  const drain = (until: bigint) => {
    const drained = (until - at) * rate;
    level = level > drained ? level - drained : 0n;
    at = until;
  };
  for (const charge of charges) {
    drain(charge.at);
    level += BigInt(charge.amounts[limit.dimension]) * windowNanos;
  }
  drain(now);
  const over = level + BigInt(amount) * windowNanos - rate * windowNanos;
  return over <= 0n ? now : now + (over + rate - 1n) / rate;
}

/** Replaces the estimate of a charge by the used tokens. Excess tokens count from `now`. */
export function reconcile(
  charges: Charge[],
  charge: Charge,
  usage: Usage,
  now: bigint,
): Reconciled {
  const { tokens, inputTokens, outputTokens } = usage;
  const sum =
    inputTokens !== undefined && outputTokens !== undefined
      ? inputTokens + outputTokens
      : undefined;
  const used = { tokens: tokens ?? sum, input_tokens: inputTokens, output_tokens: outputTokens };
  const refunded = { units: 0, tokens: 0, input_tokens: 0, output_tokens: 0 };
  const overage = { ...refunded };
  for (const dimension of ["tokens", "input_tokens", "output_tokens"] as const) {
    const estimated = charge.amounts[dimension];
    const actual = used[dimension] ?? estimated;
    overage[dimension] = Math.max(0, actual - estimated);
    refunded[dimension] = Math.max(0, estimated - actual);
    charge.amounts[dimension] = Math.min(estimated, actual);
  }
  charges.push({ at: now, niceness: 0, amounts: overage, places: 0 });
  return withReconciledAliases({ refunded: toTokens(refunded), overage: toTokens(overage) });
}

function toTokens(amounts: Record<"tokens" | "input_tokens" | "output_tokens", number>) {
  return {
    tokens: amounts.tokens,
    inputTokens: amounts.input_tokens,
    outputTokens: amounts.output_tokens,
  };
}
