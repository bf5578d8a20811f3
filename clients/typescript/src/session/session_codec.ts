/**
 * Encodes the messages that a client sends in a session.
 *
 * This is ten times as fast as the generated code, which matters for a burst of thousands of
 * messages at the start of a process. The field numbers come from the generated code, and a test
 * decodes the messages with it.
 */
import type { DescMessage } from "@bufbuild/protobuf";
import { WireType, type BinaryWriter } from "@bufbuild/protobuf/wire";

import type { Algorithm, Dimension, Period } from "../connection.js";
import { nanosOf } from "../base/duration.js";
import type { ParsedFollow } from "../arguments/follow.js";
import {
  AcquireSchema,
  Algorithm as WireAlgorithm,
  ConnectionKeySchema,
  Dimension as WireDimension,
  DoneSchema,
  FollowSchema,
  HeadroomSchema,
  JobCall,
  ObserveRequestSchema,
  Period as WirePeriod,
  RateLimitSchema,
  ReadingSchema,
  ResponseHeaderSchema,
  ScopeSchema,
  SessionRequestSchema,
  StartedCallSchema,
  StartedSchema,
} from "../gen/turnstile/v1/throttle_pb.js";
import type { Reading, Report } from "../observation.js";
import type { ParsedLimit } from "../arguments/rate_limits.js";
import type { ParsedScoping } from "../arguments/scoping.js";
import type { PendingAcquire } from "./pending_acquire.js";

const { Varint, Bit64, LengthDelimited } = WireType;
const NANOS_PER_SECOND = 1_000_000_000n;

/** Shortest timeout that is sent. If less time is left, the client's own timer ends the request. */
const MIN_TIMEOUT_NANOS = 1_000_000n;

const DIMENSIONS: Readonly<Record<Dimension, WireDimension>> = {
  units: WireDimension.UNITS,
  tokens: WireDimension.TOKENS,
  input_tokens: WireDimension.INPUT_TOKENS,
  output_tokens: WireDimension.OUTPUT_TOKENS,
};

const ALGORITHMS: Readonly<Record<Algorithm, WireAlgorithm>> = {
  sliding_window: WireAlgorithm.SLIDING_WINDOW,
  token_bucket: WireAlgorithm.TOKEN_BUCKET,
  leaky_bucket: WireAlgorithm.LEAKY_BUCKET,
  gcra_virtual: WireAlgorithm.GCRA_VIRTUAL,
  gcra_continuous: WireAlgorithm.GCRA_CONTINUOUS,
};

const PERIODS: Readonly<Record<Period, WirePeriod>> = {
  hour: WirePeriod.HOUR,
  day: WirePeriod.DAY,
  month: WirePeriod.MONTH,
};

const REQUEST = fieldNumbers(SessionRequestSchema);
const ACQUIRE = fieldNumbers(AcquireSchema);
const KEY = fieldNumbers(ConnectionKeySchema);
const LIMIT = fieldNumbers(RateLimitSchema);
const SCOPE = fieldNumbers(ScopeSchema);
const HEADROOM = fieldNumbers(HeadroomSchema);
const FOLLOW = fieldNumbers(FollowSchema);
const OBSERVE = fieldNumbers(ObserveRequestSchema);
const HEADER = fieldNumbers(ResponseHeaderSchema);
const READING = fieldNumbers(ReadingSchema);
const DONE = fieldNumbers(DoneSchema);
const STARTED = fieldNumbers(StartedSchema);
const STARTED_CALL = fieldNumbers(StartedCallSchema);

/** Encodes a message. `now` is this process's monotonic clock when the message is sent. */
export type WriteMessage = (writer: BinaryWriter, now: bigint) => void;

/** A call that has started. `age` is an upper bound of its grant's age at that time. */
export interface StartedCall {
  readonly id: string;
  readonly age: bigint;
  /** Upper bound of the time from its start until it has returned, if the client sees that. */
  readonly duration?: bigint | undefined;
}

/** Encodes the timestamp, which any message of a session may have. */
export function writeStamp(writer: BinaryWriter, now: bigint): void {
  writer.tag(REQUEST.stampNanos, Varint).uint64(now);
}

/** What a session adds to an acquire. */
export interface AcquireAdditions {
  /** The time by which the request ranks. */
  readonly madeAt?: bigint | undefined;
  /** The longest wait of a request that asks, and has none of its own. */
  readonly maxWaitNanos?: bigint | undefined;
}

export function writeAcquire(
  writer: BinaryWriter,
  pending: PendingAcquire,
  now: bigint,
  { madeAt, maxWaitNanos }: AcquireAdditions = {},
): void {
  const { request, id, mode, beganAt, queuedAt } = pending;
  writer.tag(mode === "wait" ? REQUEST.acquire : REQUEST.tryAcquire, LengthDelimited).fork();
  writer.tag(ACQUIRE.requestId, LengthDelimited).string(id);
  writer.tag(ACQUIRE.key, LengthDelimited).fork();
  writer.tag(KEY.platform, LengthDelimited).string(request.platform);
  writer.tag(KEY.connection, LengthDelimited).string(request.connection).join();
  for (const limit of request.limits) writeLimit(writer, ACQUIRE.limits, limit);
  if (request.scoping !== undefined) writeScoping(writer, request.scoping);
  writer.tag(ACQUIRE.niceness, Varint).uint32(request.niceness);
  const { units, tokens, inputTokens, outputTokens } = request.cost;
  writer.tag(ACQUIRE.cost, Varint).uint32(units);
  if (tokens !== undefined) writer.tag(ACQUIRE.tokens, Varint).uint32(tokens);
  if (inputTokens !== undefined) writer.tag(ACQUIRE.inputTokens, Varint).uint32(inputTokens);
  if (outputTokens !== undefined) writer.tag(ACQUIRE.outputTokens, Varint).uint32(outputTokens);
  writer.tag(ACQUIRE.attempt, Bit64).raw(pending.attempt);
  const waited = now > beganAt ? now - beganAt : 0n;
  if (request.timeoutNanos !== undefined) {
    const left = request.timeoutNanos - waited;
    writeDuration(writer, ACQUIRE.timeout, left > MIN_TIMEOUT_NANOS ? left : MIN_TIMEOUT_NANOS);
  }
  if (request.maxWaitNanos !== undefined) {
    const left = request.maxWaitNanos - waited;
    writeDuration(writer, ACQUIRE.maxWait, left > 0n ? left : 0n);
  }
  if (maxWaitNanos !== undefined) writeDuration(writer, ACQUIRE.maxWait, maxWaitNanos);
  if (madeAt !== undefined) writer.tag(ACQUIRE.madeAtNanos, Bit64).fixed64(madeAt);
  if (request.deferAfterNanos !== undefined) {
    const left = request.deferAfterNanos - waited;
    writeDuration(writer, ACQUIRE.deferAfter, left > 0n ? left : 0n);
  }
  if (request.ticket !== undefined)
    writer.tag(ACQUIRE.ticket, LengthDelimited).string(request.ticket);
  if (request.isLook === true) writer.tag(ACQUIRE.jobCall, Varint).int32(JobCall.LOOK);
  if (request.label !== "") writer.tag(ACQUIRE.label, LengthDelimited).string(request.label);
  const isReturning = mode === "wait" && pending.keepsPlace && now > queuedAt;
  if (isReturning) writeDuration(writer, ACQUIRE.waited, now - queuedAt);
  writer.join();
}

/** Encodes a `cancel` or `giveBack`. */
export function writeEnd(writer: BinaryWriter, end: "cancel" | "giveBack", id: string): void {
  // Both messages have only the request id, in field 1.
  writer.tag(REQUEST[end], LengthDelimited).fork().tag(1, LengthDelimited).string(id).join();
}

/** Encodes the end of a call. `started` is needed if its start was not reported. */
export function writeDone(
  writer: BinaryWriter,
  id: string,
  started?: StartedCall,
  { keepsHold = false } = {},
): void {
  writer.tag(REQUEST.done, LengthDelimited).fork();
  writer.tag(DONE.requestId, LengthDelimited).string(id);
  if (started !== undefined) writeDuration(writer, DONE.startedAge, started.age);
  if (started?.duration !== undefined) writeDuration(writer, DONE.duration, started.duration);
  if (keepsHold) writer.tag(DONE.keepsHold, Varint).bool(true);
  writer.join();
}

export function writeStarted(writer: BinaryWriter, calls: readonly StartedCall[]): void {
  writer.tag(REQUEST.started, LengthDelimited).fork();
  for (const { id, age, duration } of calls) {
    writer.tag(STARTED.calls, LengthDelimited).fork();
    writer.tag(STARTED_CALL.requestId, LengthDelimited).string(id);
    writeDuration(writer, STARTED_CALL.age, age);
    if (duration !== undefined) writeDuration(writer, STARTED_CALL.duration, duration);
    writer.join();
  }
  writer.join();
}

export function writeObserve(writer: BinaryWriter, permit: Uint8Array, report: Report): void {
  writer.tag(REQUEST.observe, LengthDelimited).fork();
  writeReport(writer, permit, report);
  writer.join();
}

/** Encodes the fields of an `ObserveRequest`, which is also the request of a unary call. */
export function writeReport(writer: BinaryWriter, permit: Uint8Array, report: Report): void {
  writer.tag(OBSERVE.permit, LengthDelimited).bytes(permit);
  writer.tag(OBSERVE.status, Varint).uint32(report.status);
  for (const [name, value] of report.headers) {
    writer.tag(OBSERVE.headers, LengthDelimited).fork();
    writer.tag(HEADER.name, LengthDelimited).string(name);
    writer.tag(HEADER.value, LengthDelimited).string(value).join();
  }
  for (const reading of report.readings) writeReading(writer, reading);
  if (report.maxPauseSeconds !== undefined)
    writeDuration(writer, OBSERVE.maxPause, nanosOf(report.maxPauseSeconds));
}

function writeReading(writer: BinaryWriter, reading: Reading): void {
  const { dimension = "units", source } = reading;
  writer.tag(OBSERVE.readings, LengthDelimited).fork();
  writer.tag(READING.dimension, Varint).int32(DIMENSIONS[dimension]);
  for (const field of ["limit", "remaining", "refillPerSecond", "resetSeconds"] as const) {
    const figure = reading[field];
    if (figure !== undefined) writer.tag(READING[field], Bit64).double(figure);
  }
  if (source !== undefined) writer.tag(READING.source, LengthDelimited).string(source);
  writer.join();
}

function writeScoping(writer: BinaryWriter, { scopes, tenant }: ParsedScoping): void {
  for (const { name, limits, cost } of scopes) {
    writer.tag(ACQUIRE.scopes, LengthDelimited).fork();
    writer.tag(SCOPE.name, LengthDelimited).string(name);
    for (const limit of limits) writeLimit(writer, SCOPE.limits, limit);
    if (cost !== undefined) writer.tag(SCOPE.cost, Varint).uint32(cost);
    writer.join();
  }
  if (tenant === undefined) return;
  writer.tag(ACQUIRE.fairnessKey, LengthDelimited).string(tenant.key);
  writer.tag(ACQUIRE.fairnessWeight, Varint).uint32(tenant.weight);
}

function writeLimit(writer: BinaryWriter, field: number, limit: ParsedLimit): void {
  writer.tag(field, LengthDelimited).fork();
  writeKind(writer, limit);
  if (limit.deliveryBoundNanos !== undefined) {
    writeDuration(writer, LIMIT.deliveryBound, limit.deliveryBoundNanos);
  }
  if (limit.guardNanos !== undefined) writeDuration(writer, LIMIT.guard, limit.guardNanos);
  if (limit.headroom !== undefined) {
    const { reserve, upToNiceness, pace } = limit.headroom;
    writer.tag(LIMIT.headroom, LengthDelimited).fork();
    writer.tag(HEADROOM.reserve, Varint).uint32(reserve);
    writer.tag(HEADROOM.upToNiceness, Varint).uint32(upToNiceness);
    writer.tag(HEADROOM.pace, Varint).bool(pace).join();
  }
  if (limit.follow !== undefined) writeFollow(writer, limit.follow);
  writer.join();
}

function writeFollow(writer: BinaryWriter, { leavePercent, upTo, source }: ParsedFollow): void {
  writer.tag(LIMIT.follow, LengthDelimited).fork();
  if (leavePercent !== undefined) writer.tag(FOLLOW.leavePercent, Varint).uint32(leavePercent);
  if (upTo !== undefined) writer.tag(FOLLOW.upTo, Varint).uint32(upTo);
  if (source !== undefined) writer.tag(FOLLOW.source, LengthDelimited).string(source);
  writer.join();
}

/** Encodes the fields of the limit's kind. Those of the other kinds must stay unset. */
function writeKind(writer: BinaryWriter, limit: ParsedLimit): void {
  const { concurrency, calendar } = limit;
  if (concurrency !== undefined) {
    writer.tag(LIMIT.maxConcurrent, Varint).uint32(limit.count);
    if (concurrency.leaseNanos !== undefined)
      writeDuration(writer, LIMIT.lease, concurrency.leaseNanos);
    return;
  }
  writer.tag(LIMIT.requestCount, Varint).uint32(limit.count);
  writer.tag(LIMIT.dimension, Varint).int32(DIMENSIONS[limit.dimension]);
  if (calendar === undefined) {
    writeDuration(writer, LIMIT.window, limit.windowNanos);
    writer.tag(LIMIT.algorithm, Varint).int32(ALGORITHMS[limit.algorithm]);
    return;
  }
  writer.tag(LIMIT.per, Varint).int32(PERIODS[calendar.per]);
  if (calendar.timeZone !== undefined)
    writer.tag(LIMIT.timeZone, LengthDelimited).string(calendar.timeZone);
}

/** Encodes a `google.protobuf.Duration`: seconds in field 1, nanoseconds in field 2. */
function writeDuration(writer: BinaryWriter, field: number, nanos: bigint): void {
  const seconds = nanos < NANOS_PER_SECOND ? 0 : Number(nanos / NANOS_PER_SECOND);
  const rest = Number(seconds === 0 ? nanos : nanos % NANOS_PER_SECOND);
  // Each call has several durations, and computing their lengths is cheaper than `fork`.
  writer.tag(field, LengthDelimited).uint32(2 + varintBytes(seconds) + varintBytes(rest));
  writer.tag(1, Varint).uint32(seconds);
  writer.tag(2, Varint).uint32(rest);
}

/** The length of a 32-bit number as a varint, which has 7 bits in each byte. */
function varintBytes(value: number): number {
  return Math.ceil((32 - Math.clz32(value | 1)) / 7);
}

/** Returns the field numbers of a message by field name. */
function fieldNumbers<Desc extends DescMessage>(schema: Desc): Record<keyof Desc["field"], number> {
  const entries = schema.fields.map((field) => [field.localName, field.number]);
  return Object.fromEntries(entries) as Record<keyof Desc["field"], number>;
}
