/** Computes when a fake connection has room, without the margins of a cluster. */
import type { Dimension, Usage } from "../connection.js";
import type { Reconciled } from "../permit.js";
import { reserveFor, type ParsedLimit } from "../arguments/rate_limits.js";
import type { ParsedCost, ParsedRequest } from "../arguments/request.js";
import type { Bounds, Calendar } from "./calendar.js";

/** The time at which a request has room if it waits for the end of a hold. No clock reaches it. */
export const NEVER = 1n << 100n;

/** A request as one connection or scope counts it. */
export type Demand = Pick<ParsedRequest, "limits" | "niceness" | "cost">;

/** What a limit demands: that a request fits in its count, or that it keeps its pace. */
export type Rule = "count" | "pace";

/** The cost of a granted request. */
export interface Charge {
  /** Time of the grant by the fake clock, in nanoseconds. */
  readonly at: bigint;
  readonly niceness: number;
  amounts: Record<Dimension, number>;
  /** The places that it takes in limits on concurrent calls. 0 after the end of its hold. */
  places: number;
  /** If it corrects an earlier charge: the unused part of that. Its own amounts are the excess. */
  readonly corrects?: Pick<Charge, "at" | "amounts">;
}

/** Returns the cost of a request in each dimension. */
export function amountsOf(cost: ParsedCost): Record<Dimension, number> {
  const { inputTokens = 0, outputTokens = 0 } = cost;
  return {
    units: cost.units,
    tokens: cost.tokens ?? inputTokens + outputTokens,
    input_tokens: inputTokens,
    output_tokens: outputTokens,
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

/** A text that is equal for equal limits. */
export function textOf(limit: ParsedLimit): string {
  return JSON.stringify(limit, (_, it: unknown) => (typeof it === "bigint" ? String(it) : it));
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
  rules: readonly Rule[] = ["count", "pace"],
): bigint {
  const { limits, niceness, cost } = request;
  const amounts = amountsOf(cost);
  // A limit with room keeps it while nothing is charged, so all have room at the latest time.
  return limits
    .flatMap((limit) => {
      if (limit.concurrency !== undefined) return [];
      // A limit that follows admits a cost above its count, once nothing else counts.
      const amount = Math.min(amounts[limit.dimension] + reserveFor(limit, niceness), limit.count);
      if (limit.calendar !== undefined) {
        const period = calendar.periodAt(limit.calendar, now);
        const times = quotaReadyAt(limit, period, charges, amount, niceness);
        return rules.map((rule) => times[rule]);
      }
      const roomAt = limit.algorithm === "sliding_window" ? windowReadyAt : bucketReadyAt;
      return rules.map((rule) =>
        rule === "count"
          ? roomAt(limit, charges, amount, now)
          : paceReadyAt(limit, charges, niceness),
      );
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
  let [ready, lastAt] = [0n, 0n];
  for (const charge of charges.filter((it) => it.niceness > headroom.upToNiceness)) {
    // A charge that has left the window gets no refund.
    if (charge.corrects !== undefined && charge.corrects.at + windowNanos <= charge.at) continue;
    const from = charge.corrects !== undefined && ready > charge.at ? ready : charge.at;
    ready = from + (BigInt(pacedAmount(charge, dimension, lastAt)) * windowNanos) / BigInt(count);
    if (charge.corrects === undefined) lastAt = charge.at;
  }
  return ready;
}

/**
 * The amount by which a charge moves a pace. A refund of the last charge, that of `lastAt`, moves
 * nothing, because that charge is smaller already.
 */
function pacedAmount({ amounts, corrects }: Charge, dimension: Dimension, lastAt: bigint): number {
  const isRefund = corrects !== undefined && corrects.at < lastAt;
  return amounts[dimension] - (isRefund ? corrects.amounts[dimension] : 0);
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
): Record<Rule, bigint> {
  const isPaced = (other: number) => headroom?.pace === true && other > headroom.upToNiceness;
  let used = 0;
  let [pacedUntil, lastAt] = [start, start];
  for (const charge of charges.filter(({ at }) => at >= start)) {
    const own = charge.amounts[dimension];
    if (isPaced(charge.niceness) && (charge.corrects ?? charge).at >= start) {
      const left = Math.max(count - (headroom?.reserve ?? 0) - used, own, 1);
      const from = charge.corrects !== undefined && pacedUntil > charge.at ? pacedUntil : charge.at;
      const paced = BigInt(pacedAmount(charge, dimension, lastAt));
      pacedUntil = from + ((end - charge.at) * paced) / BigInt(left);
      if (charge.corrects === undefined) lastAt = charge.at;
    }
    used += own;
  }
  const pace = isPaced(niceness) ? pacedUntil : start;
  return { count: used + amount > count ? end : start, pace: pace < end ? pace : end };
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
export function bucketReadyAt(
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

/** Removes a charge, and notes that for the paces. */
export function giveBack(charges: Charge[], charge: Charge, now: bigint): void {
  charges.splice(charges.indexOf(charge), 1);
  const amounts = { units: 0, tokens: 0, input_tokens: 0, output_tokens: 0 };
  charges.push({ at: now, niceness: charge.niceness, amounts, places: 0, corrects: charge });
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
  const corrects = { at: charge.at, amounts: refunded };
  charges.push({ at: now, niceness: charge.niceness, amounts: overage, places: 0, corrects });
  return { refunded: toTokens(refunded), overage: toTokens(overage) };
}

function toTokens(amounts: Record<"tokens" | "input_tokens" | "output_tokens", number>) {
  return {
    tokens: amounts.tokens,
    inputTokens: amounts.input_tokens,
    outputTokens: amounts.output_tokens,
  };
}
