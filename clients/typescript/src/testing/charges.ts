/** Computes when a fake connection has room, without the margins of a cluster. */
import type { Dimension, Usage } from "../connection.js";
import { withReconciledAliases } from "../deprecated.js";
import type { Reconciled } from "../permit.js";
import type { ParsedCost, ParsedLimit } from "../request.js";

/** The cost of a granted request. */
export interface Charge {
  /** Time of the grant by the fake clock, in nanoseconds. */
  readonly at: bigint;
  amounts: Record<Dimension, number>;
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

/** Returns the earliest time, from `now` on, at which all limits have room. */
export function readyAt(
  limits: readonly ParsedLimit[],
  charges: readonly Charge[],
  amounts: Record<Dimension, number>,
  now: bigint,
): bigint {
  // A limit with room keeps it while nothing is charged, so all have room at the latest time.
  return limits
    .map((limit) => limitReadyAt(limit, charges, amounts[limit.dimension], now))
    .reduce((a, b) => (a > b ? a : b));
}

function limitReadyAt(
  limit: ParsedLimit,
  charges: readonly Charge[],
  amount: number,
  now: bigint,
): bigint {
  return limit.algorithm === "sliding_window"
    ? windowReadyAt(limit, charges, amount, now)
    : bucketReadyAt(limit, charges, amount, now);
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
  charges.push({ at: now, amounts: overage });
  return withReconciledAliases({ refunded: toTokens(refunded), overage: toTokens(overage) });
}

function toTokens(amounts: Record<"tokens" | "input_tokens" | "output_tokens", number>) {
  return {
    tokens: amounts.tokens,
    inputTokens: amounts.input_tokens,
    outputTokens: amounts.output_tokens,
  };
}
