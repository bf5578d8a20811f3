import { fromDuration, secondsOf } from "../base/duration.js";
import {
  Dimension,
  LimitOrigin,
  Period,
  type Blocker,
  type Follow,
  type RateLimit,
} from "../gen/turnstile/v1/throttle_pb.js";

const COUNTED: Partial<Record<Dimension, string>> = {
  [Dimension.TOKENS]: " tokens",
  [Dimension.INPUT_TOKENS]: " input tokens",
  [Dimension.OUTPUT_TOKENS]: " output tokens",
};

const ORIGINS: Partial<Record<LimitOrigin, string>> = {
  [LimitOrigin.OTHER_CALLER]: ", declared by an earlier run or another caller,",
  [LimitOrigin.OPERATOR]: ", set by an operator,",
};

const PERIODS: Partial<Record<Period, string>> = {
  [Period.HOUR]: "hour",
  [Period.DAY]: "day",
  [Period.MONTH]: "month",
};

/** Describes the limit or pause that blocks a request. */
export function describeBlocker(blockedBy: Blocker): string {
  const { limit, origin, isPaused, isColdStart, scope, countInForce } = blockedBy;
  if (isColdStart) return "the cluster is new, and a former one may have used the limit";
  const blocker = scope === "" ? "the connection" : `the scope ${JSON.stringify(scope)}`;
  if (isPaused) return `${blocker} is paused`;
  const where = scope === "" ? "" : ` in ${blocker}`;
  if (limit === undefined) return `other requests are served first${where}`;
  const requestCount = countInForce ?? limit.requestCount;
  const stated = countInForce === undefined ? "" : ` (stated as ${limit.requestCount})`;
  const described =
    describeLimit({ ...limit, requestCount }) + describeFollow(limit.follow) + stated;
  return `the limit of ${described}${ORIGINS[origin] ?? ""} has no room${where}`;
}

function describeFollow(follow: Follow | undefined): string {
  if (follow === undefined) return "";
  const { source, upTo, leavePercent } = follow;
  const bound = upTo === undefined ? "" : ` up to ${upTo}`;
  const left = leavePercent === undefined ? "" : ` and leaving ${leavePercent} %`;
  return ` (following ${source === "" ? "the platform" : source}${bound}${left})`;
}

function describeLimit(limit: RateLimit): string {
  const { maxConcurrent, requestCount, dimension, window, per, timeZone } = limit;
  if (maxConcurrent !== undefined)
    return `${maxConcurrent} concurrent call${maxConcurrent === 1 ? "" : "s"}`;
  const count = `${requestCount}${COUNTED[dimension] ?? ""}`;
  const period = PERIODS[per];
  if (period !== undefined)
    return `${count} per calendar ${period} in ${timeZone === "" ? "UTC" : timeZone}`;
  const seconds = window === undefined ? 0 : secondsOf(fromDuration(window));
  return `${count} per ${seconds} s`;
}
