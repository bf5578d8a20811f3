/**
 * Parses the arguments of callers. A wrong type throws a TypeError, and a wrong value a RangeError.
 * The message names the field. Nothing is sent to a node in either case.
 */
import { randomUUID } from "node:crypto";

import type {
  AcquireOptions,
  AnyConnection,
  OnUnreachable,
  TryOptions,
  Usage,
} from "../connection.js";
import { InvalidRequestError } from "../errors.js";
import { refuseNearMisses } from "./near_misses.js";
import { RANK, type Rank } from "./rank.js";
import type { CauseWatcher } from "../tracing/causes.js";
import type { OuterCall } from "../nesting/outer_call.js";
import { parseLimits, type ParsedLimit } from "./rate_limits.js";
import { parseScoping, type ParsedJobScoping, type ParsedScoping } from "./scoping.js";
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
  showMisplaced,
  text,
} from "./values.js";

const MAX_TICKET_BYTES = 128;
export const MAX_WAIT_SECONDS = 30 * 24 * 3600;
/** The longest pause of a connection that was refused. */
export const MAX_PAUSE_SECONDS = 7 * 24 * 3600;
const ON_UNREACHABLE: readonly OnUnreachable[] = ["closed", "open"];
const TRY_OPTIONS: readonly (keyof TryOptions)[] = [
  "signal",
  "niceness",
  "cost",
  "tokens",
  "inputTokens",
  "outputTokens",
  "requestId",
  "supersede",
  "scopes",
  "fairnessKey",
  "fairnessWeight",
  "label",
];
const ACQUIRE_OPTIONS: readonly (keyof AcquireOptions)[] = [
  ...TRY_OPTIONS,
  "timeoutSeconds",
  "maxWaitSeconds",
  "deferAfterSeconds",
  "ticket",
];

/** The cost of a request. Token counts that the caller leaves out are `undefined`. */
export interface ParsedCost {
  readonly units: number;
  readonly tokens: number | undefined;
  readonly inputTokens: number | undefined;
  readonly outputTokens: number | undefined;
}

/** A valid request for a slot. */
export interface ParsedRequest {
  readonly platform: string;
  readonly connection: string;
  readonly limits: readonly ParsedLimit[];
  readonly niceness: number;
  readonly cost: ParsedCost;
  /** Not set if it has neither scopes nor a fairness key. */
  readonly scoping: ParsedScoping | undefined;
  readonly timeoutNanos: bigint | undefined;
  readonly maxWaitNanos: bigint | undefined;
  readonly deferAfterNanos: bigint | undefined;
  readonly ticket: string | undefined;
  /** Whether it only asks for the turn of a job, and is never granted. */
  readonly isLook?: boolean;
  readonly causeWatcher?: CauseWatcher | undefined;
  readonly requestId: string;
  /** The id that the caller has chosen, if a job sends the request under another one. */
  readonly chosenId?: string;
  /** Whether the caller has set the id. Otherwise it is random. */
  readonly hasCallerId: boolean;
  /** Whether it may take the place of a waiting request of its client that has its id. */
  readonly supersedes: boolean;
  /** Empty if it has none. */
  readonly label: string;
  readonly signal: AbortSignal | undefined;
  readonly rank?: Rank | undefined;
  /** The calls with holds inside which it is made. They may have the places that it waits for. */
  readonly outerCalls?: readonly OuterCall[];
}

/** Parses the arguments of a request that waits in the queue. */
export function parseRequest(
  connection: AnyConnection,
  options: AcquireOptions = {},
  job?: ParsedJobScoping,
): ParsedRequest {
  return parse(connection, options, ACQUIRE_OPTIONS, job);
}

/** Parses the arguments of a request that never waits. */
export function parseTry(
  connection: AnyConnection,
  options: TryOptions = {},
  job?: ParsedJobScoping,
): ParsedRequest {
  return parse(connection, options, TRY_OPTIONS, job);
}

/** Parses an object of options. Throws a TypeError if it has an option that is not `known`. */
export function parseOptions(options: unknown, known: readonly string[]): Record<string, unknown> {
  const fields = object("options", options);
  refuseUnknown("options", fields, known);
  return fields;
}

function parse(
  connection: unknown,
  options: unknown,
  known: readonly string[],
  job: ParsedJobScoping | undefined,
): ParsedRequest {
  const fields = object("connection", connection);
  const extra = parseOptions(options, known);
  refuseNearMisses(fields, extra);
  if (extra["deferAfterSeconds"] !== undefined && extra["maxWaitSeconds"] !== undefined) {
    throw new TypeError(
      "deferAfterSeconds and maxWaitSeconds are both set: a request has only one of them",
    );
  }
  return {
    platform: name("platform", fields["platform"]),
    connection: name("connection", fields["connection"]),
    limits: parseLimits(fields),
    niceness: integer("niceness", extra["niceness"] ?? fields["niceness"] ?? 0, 0),
    cost: {
      units: integer("cost", extra["cost"] ?? 1, 1),
      tokens: optional(extra["tokens"], (value) => integer("tokens", value, 0)),
      inputTokens: optional(extra["inputTokens"], (value) => integer("inputTokens", value, 0)),
      outputTokens: optional(extra["outputTokens"], (value) => integer("outputTokens", value, 0)),
    },
    scoping: parseScoping(fields, extra, job),
    timeoutNanos: optional(extra["timeoutSeconds"], timeout),
    maxWaitNanos: optional(extra["maxWaitSeconds"], (value) =>
      duration("maxWaitSeconds", value, 0, MAX_WAIT_SECONDS),
    ),
    deferAfterNanos: optional(extra["deferAfterSeconds"], parseDeferAfter),
    ticket: optional(extra["ticket"], ticket),
    requestId: optional(extra["requestId"], (value) => text("requestId", value)) ?? randomUUID(),
    hasCallerId: extra["requestId"] !== undefined,
    supersedes: boolean("supersede", extra["supersede"] ?? true),
    label: optional(extra["label"], parseLabel) ?? "",
    signal: optional(extra["signal"], signal),
    rank: (extra as { [RANK]?: Rank })[RANK],
  };
}

/** Parses the option `deferAfterSeconds`, and returns it in nanoseconds. */
export function parseDeferAfter(value: unknown): bigint {
  return duration("deferAfterSeconds", value, 0, MAX_WAIT_SECONDS);
}

/** Parses the option `label`, which may be empty. */
export function parseLabel(value: unknown): string {
  return value === "" ? value : text("label", value);
}

/** Parses the arguments of `tryThrottle`. */
export function parseTryThrottle(
  connection: AnyConnection,
  options: unknown,
  job?: ParsedJobScoping,
): { request: ParsedRequest; onUnreachable: OnUnreachable } {
  const fields = object("options", options);
  return {
    request: parse(connection, fields, [...TRY_OPTIONS, "onUnreachable"], job),
    onUnreachable: oneOf("onUnreachable", fields["onUnreachable"] ?? "closed", ON_UNREACHABLE),
  };
}

/** Parses the numbers of tokens that a call has used. */
export function parseUsage(usage: Usage): Usage {
  const fields = object("usage", usage);
  const parsed: Usage = {};
  for (const field of ["tokens", "inputTokens", "outputTokens"] as const) {
    if (fields[field] !== undefined) parsed[field] = integer(field, fields[field], 0);
  }
  if (Object.keys(parsed).length === 0) {
    throw new TypeError("usage is empty: it must have tokens, inputTokens or outputTokens");
  }
  return parsed;
}

/** The limits of a request's connection and of its scopes. */
export function allLimits({ limits, scoping }: ParsedRequest): readonly ParsedLimit[] {
  return scoping === undefined ? limits : [...limits, ...scoping.scopes.flatMap((it) => it.limits)];
}

/** A connection without its limits. */
export interface ConnectionKey {
  readonly platform: string;
  readonly connection: string;
  /** Set if a pause concerns only this scope of the connection. */
  readonly scope?: string;
}

/** Parses the arguments of `penalize`. */
export function parsePenalty(
  connection: AnyConnection,
  seconds: number,
  options: unknown = {},
  job?: ParsedJobScoping,
): { key: ConnectionKey; seconds: number } {
  const fields = object("connection", connection);
  duration("seconds", seconds, 0, MAX_PAUSE_SECONDS);
  const key = {
    platform: name("platform", fields["platform"]),
    connection: name("connection", fields["connection"]),
  };
  const extra = parseOptions(options, ["scope", "wholeConnection"]);
  const { wholeConnection: stated = false } = extra;
  const wholeConnection = boolean("wholeConnection", stated);
  const named = optional(extra["scope"], (value) => name("scope", value));
  if (wholeConnection && named !== undefined)
    throw new TypeError("scope and wholeConnection are both set: a pause has only one of them");
  const scope = wholeConnection
    ? undefined
    : (named ?? parseScoping(fields, {}, job)?.scopes[0]?.name);
  return { key: scope === undefined ? key : { ...key, scope }, seconds };
}

/** Throws a TypeError if `fn` is not a function. */
export function parseFunction(fn: unknown): void {
  if (typeof fn !== "function")
    throw new TypeError(`fn is ${showMisplaced(fn)}: it must be a function`);
}

/** The name of the option after which a node refuses a request. */
export function patienceOption({ deferAfterNanos }: ParsedRequest): string {
  return deferAfterNanos === undefined ? "maxWaitSeconds" : "deferAfterSeconds";
}

/** Only a node can read a ticket. A damaged one gets the same error here as it would there. */
function ticket(value: unknown): string {
  if (typeof value !== "string")
    throw new TypeError(`ticket is ${show(value)}: it must be a string`);
  const bytes = Buffer.byteLength(value);
  if (bytes >= 1 && bytes <= MAX_TICKET_BYTES) return value;
  const rule = `must be the unchanged ticket of a DeferredError, with 1 to ${MAX_TICKET_BYTES} bytes`;
  throw new InvalidRequestError(`ticket has ${bytes} bytes: it ${rule}`, {
    code: "INVALID_ARGUMENT",
    reason: "BAD_INPUT",
    field: "ticket",
    rule,
  });
}

function timeout(value: unknown): bigint {
  const nanos = duration("timeoutSeconds", value, 0, MAX_WAIT_SECONDS);
  if (nanos === 0n)
    throw new RangeError(`timeoutSeconds is ${show(value)}: it must be more than 0 seconds`);
  return nanos;
}

function signal(value: unknown): AbortSignal {
  if (!(value instanceof AbortSignal))
    throw new TypeError(`signal is ${show(value)}: it must be an AbortSignal`);
  return value;
}
