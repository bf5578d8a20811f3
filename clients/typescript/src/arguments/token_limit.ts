/** What an estimate of tokens needs to know about a limit, which only a node may know. */
import type { Dimension } from "../connection.js";
import { highestCount } from "./follow.js";
import type { ParsedLimit } from "./rate_limits.js";

/** The counts of a limit on tokens, each less its reserve. */
export interface TokenLimit {
  readonly dimension: Exclude<Dimension, "units">;
  readonly stated: number;
  /** Above `stated` if the limit follows its platform. */
  readonly highest: number;
}

/** The limit behind each error by which a node has refused the tokens of a request. */
export const refusingLimits = new WeakMap<object, TokenLimit>();

/** Returns those of the limits that count tokens. */
export function tokenLimits(limits: readonly ParsedLimit[]): TokenLimit[] {
  return limits.flatMap((limit) => {
    const { dimension, count, headroom } = limit;
    if (dimension === "units") return [];
    const reserve = headroom?.reserve ?? 0;
    return { dimension, stated: count - reserve, highest: highestCount(limit) - reserve };
  });
}
