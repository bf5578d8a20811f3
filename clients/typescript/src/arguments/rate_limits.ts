/** Parses the limits of connections and scopes. */
import type {
  Algorithm,
  CalendarQuota,
  ConcurrencyLimit,
  Dimension,
  Headroom,
  Period,
  RateLimit,
} from "../connection.js";
import { nanosOf } from "../base/duration.js";
import { checkSources, parseFollow, type ParsedFollow } from "./follow.js";
import {
  boolean,
  duration,
  integer,
  name,
  object,
  oneOf,
  optional,
  refuseUnknown,
  show,
} from "./values.js";

const MAX_LIMITS = 8;
const MAX_MARGIN_SECONDS = 60;
const MAX_WINDOW_SECONDS = 366 * 24 * 3600;
const DEFAULT_LEASE_SECONDS = 30;
const MAX_LEASE_SECONDS = 3600;
const MILLISECOND = 1_000_000n;

export const DIMENSIONS: readonly Dimension[] = [
  "units",
  "tokens",
  "input_tokens",
  "output_tokens",
];
export const ALGORITHMS: readonly Algorithm[] = [
  "sliding_window",
  "token_bucket",
  "leaky_bucket",
  "gcra_virtual",
  "gcra_continuous",
];

export const PERIODS: readonly Period[] = ["hour", "day", "month"];
const PERIOD_SECONDS: Readonly<Record<Period, number>> = {
  hour: 3600,
  day: 24 * 3600,
  month: 31 * 24 * 3600,
};

const WINDOW_FIELDS: readonly (keyof RateLimit)[] = [
  "requestCount",
  "windowSeconds",
  "dimension",
  "algorithm",
  "deliveryBoundSeconds",
  "guardSeconds",
  "headroom",
  "follow",
];
const CALENDAR_FIELDS: readonly (keyof CalendarQuota)[] = [
  "requestCount",
  "per",
  "timeZone",
  "dimension",
  "deliveryBoundSeconds",
  "guardSeconds",
  "headroom",
  "follow",
];
const CONCURRENCY_FIELDS: readonly (keyof ConcurrencyLimit)[] = [
  "maxConcurrent",
  "leaseSeconds",
  "headroom",
];
const LIMIT_FIELDS = [...new Set([...WINDOW_FIELDS, ...CALENDAR_FIELDS, ...CONCURRENCY_FIELDS])];
const HEADROOM_FIELDS: readonly (keyof Headroom)[] = ["reserve", "upToNiceness", "pace"];

type Fields = Record<string, unknown>;

/** A valid limit. */
export interface ParsedLimit {
  readonly count: number;
  /** The window, the usual length of the calendar period, or the lease. */
  readonly windowNanos: bigint;
  readonly dimension: Dimension;
  readonly algorithm: Algorithm;
  readonly deliveryBoundNanos: bigint | undefined;
  readonly guardNanos: bigint | undefined;
  readonly headroom: ParsedHeadroom | undefined;
  readonly follow: ParsedFollow | undefined;
  /** Set for a calendar quota. */
  readonly calendar?: ParsedCalendar;
  /** Set for a limit on concurrent calls. It has the lease if the caller has stated one. */
  readonly concurrency?: { readonly leaseNanos: bigint | undefined };
}

/** The period of a calendar quota. Only a node knows whether the zone exists. */
export interface ParsedCalendar {
  readonly per: Period;
  readonly timeZone: string | undefined;
}

/** Valid headroom: its reserve is less than the count of its limit. */
export interface ParsedHeadroom {
  readonly reserve: number;
  readonly upToNiceness: number;
  readonly pace: boolean;
}

/**
 * Returns the maximum age of a grant when its call starts: the caller's value, or the same default
 * as the nodes have. 0 means no bound.
 */
export function deliveryBoundOf(limit: ParsedLimit): bigint {
  const part = limit.windowNanos / 20n;
  const min = 100n * MILLISECOND;
  const max = (limit.calendar === undefined ? 5000n : 1000n) * MILLISECOND;
  return limit.deliveryBoundNanos ?? (part < min ? min : part > max ? max : part);
}

/** Parses `rateLimit` or `rateLimits` of a connection, or of the scope whose field is `scope`. */
export function parseLimits(fields: Fields, scope?: string): ParsedLimit[] {
  const { rateLimit: one, rateLimits: several } = fields;
  const path = scope === undefined ? "" : `${scope}.`;
  const min = scope === undefined ? 1 : 0;
  if (one !== undefined && several !== undefined) {
    const kind = scope === undefined ? "connection" : "scope";
    throw new TypeError(
      `${path}rateLimits and rateLimit are both set: a ${kind} has only one of them`,
    );
  }
  if (several === undefined)
    return one === undefined && min === 0 ? [] : [limit(`${path}rateLimit`, one)];
  if (!Array.isArray(several))
    throw new TypeError(`${path}rateLimits is ${show(several)}: it must be an array`);
  if (several.length < min || several.length > MAX_LIMITS) {
    throw new RangeError(
      `${path}rateLimits has ${several.length} limits: it must have ${min} to ${MAX_LIMITS}`,
    );
  }
  const limits = several.map((each: unknown, index) => limit(`${path}rateLimits[${index}]`, each));
  if (limits.length > 1) checkSources(`${path}rateLimits`, limits);
  return limits;
}

function limit(field: string, value: unknown): ParsedLimit {
  const fields = object(field, value);
  refuseUnknown(field, fields, LIMIT_FIELDS);
  if (fields["maxConcurrent"] !== undefined) return concurrencyLimit(field, fields);
  if (fields["per"] !== undefined) return calendarQuota(field, fields);
  refuseWithout(field, fields, "leaseSeconds", "maxConcurrent");
  refuseWithout(field, fields, "timeZone", "per");
  const count = integer(`${field}.requestCount`, fields["requestCount"], 1);
  const window = duration(
    `${field}.windowSeconds`,
    fields["windowSeconds"],
    0.001,
    MAX_WINDOW_SECONDS,
  );
  return counting(field, fields, count, window);
}

function concurrencyLimit(field: string, fields: Fields): ParsedLimit {
  refuseBeside(field, fields, "maxConcurrent", CONCURRENCY_FIELDS);
  const count = integer(`${field}.maxConcurrent`, fields["maxConcurrent"], 1);
  const leaseNanos = optional(fields["leaseSeconds"], (value) =>
    duration(`${field}.leaseSeconds`, value, 1, MAX_LEASE_SECONDS),
  );
  const parsed = counting(field, fields, count, leaseNanos ?? nanosOf(DEFAULT_LEASE_SECONDS));
  if (parsed.headroom?.pace === true) {
    throw new TypeError(
      `${field}.headroom.pace is not allowed with maxConcurrent: places have no rate to spread`,
    );
  }
  return { ...parsed, concurrency: { leaseNanos } };
}

function calendarQuota(field: string, fields: Fields): ParsedLimit {
  refuseBeside(field, fields, "per", CALENDAR_FIELDS);
  const count = integer(`${field}.requestCount`, fields["requestCount"], 1);
  const per = oneOf(`${field}.per`, fields["per"], PERIODS);
  const timeZone = optional(fields["timeZone"], (value) => name(`${field}.timeZone`, value));
  const parsed = counting(field, fields, count, nanosOf(PERIOD_SECONDS[per]));
  return { ...parsed, calendar: { per, timeZone } };
}

/** Parses the fields that have a default in each kind of limit. */
function counting(field: string, fields: Fields, count: number, windowNanos: bigint): ParsedLimit {
  const path = (part: keyof RateLimit) => `${field}.${part}`;
  const margin = (part: "deliveryBoundSeconds" | "guardSeconds") =>
    optional(fields[part], (value) => duration(path(part), value, 0, MAX_MARGIN_SECONDS));
  const countField = fields["maxConcurrent"] === undefined ? "requestCount" : "maxConcurrent";
  return {
    count,
    windowNanos,
    dimension: oneOf(path("dimension"), fields["dimension"] ?? "units", DIMENSIONS),
    algorithm: oneOf(path("algorithm"), fields["algorithm"] ?? "sliding_window", ALGORITHMS),
    deliveryBoundNanos: margin("deliveryBoundSeconds"),
    guardNanos: margin("guardSeconds"),
    headroom: optional(fields["headroom"], (value) =>
      headroom(path("headroom"), value, countField, count),
    ),
    follow: optional(fields["follow"], (value) => parseFollow(path("follow"), value, count)),
  };
}

/** Refuses the fields of the other kinds of limit. `kind` is the field that selects this kind. */
function refuseBeside(
  field: string,
  fields: Fields,
  kind: string,
  allowed: readonly string[],
): void {
  const other = LIMIT_FIELDS.find((it) => fields[it] !== undefined && !allowed.includes(it));
  if (other === undefined) return;
  throw new TypeError(
    `${field}.${other} is not allowed with ${kind}: such a limit has only ${allowed.join(", ")}. ` +
      "To combine limits, list them in rateLimits",
  );
}

function refuseWithout(field: string, fields: Fields, part: string, needed: string): void {
  if (fields[part] === undefined) return;
  throw new TypeError(`${field}.${part} is set, but ${needed} is not: it needs ${needed}`);
}

function headroom(
  field: string,
  value: unknown,
  countField: string,
  count: number,
): ParsedHeadroom | undefined {
  if (value === false) return undefined;
  if (value === true) {
    const reserve = count === 1 ? 0 : Math.max(1, Math.floor(count / 10));
    return { reserve, upToNiceness: 0, pace: countField !== "maxConcurrent" };
  }
  const fields = object(field, value);
  refuseUnknown(field, fields, HEADROOM_FIELDS);
  const reserve = integer(`${field}.reserve`, fields["reserve"] ?? 0, 0);
  if (reserve >= count) {
    throw new RangeError(
      `${field}.reserve is ${reserve}: it must be less than ${countField}, which is ${count}`,
    );
  }
  const upToNiceness = integer(`${field}.upToNiceness`, fields["upToNiceness"] ?? 0, 0);
  const pace = boolean(`${field}.pace`, fields["pace"] ?? false);
  return { reserve, upToNiceness, pace };
}

/** Returns the part of a limit that a request of this niceness must leave free. */
export function reserveFor(
  { headroom }: { readonly headroom?: Omit<ParsedHeadroom, "pace"> | undefined },
  niceness: number,
): number {
  return headroom !== undefined && niceness > headroom.upToNiceness ? headroom.reserve : 0;
}
