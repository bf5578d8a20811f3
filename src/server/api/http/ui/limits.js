/** The kinds of limits, and their descriptions. */
import { number, span } from "./format.js";

/** @import { LimitUse, RateLimit } from "./types.js" */

/** The names of the algorithms that are buckets. */
export const BUCKETS = new Map([
  ["token_bucket", "token bucket"],
  ["leaky_bucket", "leaky bucket"],
  ["gcra_virtual", "virtual GCRA"],
  ["gcra_continuous", "continuous GCRA"],
]);

/** @param {RateLimit} limit */
export function kindOf(limit) {
  if (limit.maxConcurrent !== undefined) return "concurrent";
  if (limit.per !== undefined) return "calendar";
  return BUCKETS.has(limit.algorithm ?? "") ? "bucket" : "window";
}

/** @param {RateLimit} limit */
export function capacityOf(limit) {
  return limit.maxConcurrent ?? limit.requestCount ?? 1;
}

/** @param {LimitUse} use */
export function isFull({ rateLimit, used }) {
  return used >= capacityOf(rateLimit);
}

/**
 * An upstream or a scope without limits declares one that no rate can reach.
 * @param {RateLimit} limit
 */
export function isUnlimited({ requestCount, windowSeconds, guardSeconds }) {
  return requestCount === 2 ** 32 - 1 && windowSeconds === 1 && guardSeconds === 0;
}

/**
 * The limits that can make a request wait.
 * @template {{rateLimit: RateLimit}} Use
 * @param {Use[]} uses
 */
export function inForce(uses) {
  return uses.filter(({ rateLimit }) => !isUnlimited(rateLimit));
}

/** @param {RateLimit} limit */
export function reserveOf(limit) {
  return limit.headroom?.reserve ?? 0;
}

/**
 * Writes an amount of what a limit counts, such as "5" or "900 input tokens".
 * @param {RateLimit} limit
 * @param {number} amount
 */
export function amountOf({ dimension = "units" }, amount) {
  return number(amount) + (dimension === "units" ? "" : ` ${dimension.replace("_", " ")}`);
}

/**
 * Describes a limit without its headroom, such as "5 per 1 s".
 * @param {RateLimit} limit
 */
export function describe(limit) {
  const amount = amountOf(limit, capacityOf(limit));
  if (limit.maxConcurrent !== undefined) return `${amount} at once`;
  if (limit.per !== undefined) {
    return `${amount} per calendar ${limit.per} in ${limit.timeZone ?? "UTC"}`;
  }
  const bucket = BUCKETS.get(limit.algorithm ?? "");
  return `${amount} per ${span(limit.windowSeconds ?? 0)}${bucket ? ` (${bucket})` : ""}`;
}

/**
 * Explains the headroom of a limit. The text is empty if it has none.
 * @param {RateLimit} limit
 */
export function describeHeadroom(limit) {
  const { reserve = 0, upToNiceness = 0, pace = false } = limit.headroom ?? {};
  const rules = [
    reserve > 0 && `leave a reserve of ${amountOf(limit, reserve)} free`,
    pace && "are spread evenly over time",
  ].filter(Boolean);
  if (rules.length === 0) return "";
  return `Requests with a niceness above ${upToNiceness} ${rules.join(" and ")}.`;
}
