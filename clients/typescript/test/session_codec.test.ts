/** Checks that the generated code decodes the messages of `session_codec.ts`. */
import assert from "node:assert/strict";
import { test } from "node:test";

import { fromBinary } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";

import { fromDuration } from "../src/base/duration.js";
import {
  Algorithm,
  Dimension,
  JobCall,
  SessionRequestSchema,
  type SessionRequest,
} from "../src/gen/turnstile/v1/throttle_pb.js";
import { parseRequest } from "../src/arguments/request.js";
import type { PendingAcquire } from "../src/session/pending_acquire.js";
import { writeAcquire, writeStamp, type WriteMessage } from "../src/session/session_codec.js";

const SECOND = 1_000_000_000n;
const NOW = 5_000n * SECOND;
const id = "ü".repeat(128);

function decode(write: WriteMessage): SessionRequest["message"] {
  const writer = new BinaryWriter();
  writeStamp(writer, NOW);
  write(writer, NOW);
  const { stampNanos, message, $unknown } = fromBinary(SessionRequestSchema, writer.finish());
  assert.equal(stampNanos, NOW);
  assert.equal($unknown, undefined);
  return message;
}

function encodeAcquire(request: PendingAcquire["request"], more: Partial<PendingAcquire> = {}) {
  const pending: PendingAcquire = {
    request,
    mode: "wait",
    beganAt: NOW - 3n * SECOND,
    queuedAt: NOW - 3n * SECOND,
    listener: { granted: () => 0, throttled: () => 0, failed: () => 0 },
    id,
    attempt: Uint8Array.from([1, 2, 3, 4, 5, 6, 7, 8]),
    arrival: 0,
    isDelayed: false,
    deliveryBound: 0n,
    isSent: false,
    keepsPlace: false,
    failures: 0,
    isRenamed: false,
    ...more,
  };
  const message = decode((writer, now) => {
    writeAcquire(writer, pending, now);
  });
  assert.ok(message.case === "acquire" || message.case === "tryAcquire");
  assert.equal(message.case === "tryAcquire", pending.mode === "try");
  assert.equal(message.value.requestId, id);
  assert.equal(message.value.attempt, 0x0807060504030201n);
  return message.value;
}

test("an acquire is encoded with all arguments", () => {
  const rateLimits = [
    { requestCount: 4_000_000_000, windowSeconds: 900.25 },
    {
      requestCount: 1,
      windowSeconds: 0.001,
      dimension: "output_tokens" as const,
      algorithm: "gcra_virtual" as const,
      deliveryBoundSeconds: 0,
      guardSeconds: 0.5,
    },
  ];
  const connection = { platform: "slack", connection: "ü".repeat(100), niceness: 300, rateLimits };
  const options = { cost: 7, tokens: 0, outputTokens: 200, timeoutSeconds: 10, maxWaitSeconds: 2 };
  const written = encodeAcquire(parseRequest(connection, options), { keepsPlace: true });
  assert.deepEqual(
    [written.key?.platform, written.key?.connection, written.niceness, written.cost],
    ["slack", "ü".repeat(100), 300, 7],
  );
  assert.deepEqual(
    [written.tokens, written.inputTokens, written.outputTokens],
    [0, undefined, 200],
  );
  const durations = [written.timeout, written.maxWait, written.waited];
  assert.deepEqual(
    durations.map((duration) => duration && fromDuration(duration)),
    [7n * SECOND, 0n, 3n * SECOND],
  );
  const [plain, detailed] = written.limits;
  assert.ok(plain?.window !== undefined && detailed?.guard !== undefined);
  assert.equal(plain.requestCount, 4_000_000_000);
  assert.equal(fromDuration(plain.window), 900_250_000_000n);
  assert.deepEqual([plain.dimension, plain.algorithm], [Dimension.UNITS, Algorithm.SLIDING_WINDOW]);
  assert.deepEqual([plain.deliveryBound, plain.guard], [undefined, undefined]);
  assert.deepEqual(
    [detailed.dimension, detailed.algorithm],
    [Dimension.OUTPUT_TOKENS, Algorithm.GCRA_VIRTUAL],
  );
  assert.equal(detailed.deliveryBound && fromDuration(detailed.deliveryBound), 0n);
  assert.equal(fromDuration(detailed.guard), SECOND / 2n);
});

test("an acquire is encoded with headroom, its ticket and the rest of its time to defer", () => {
  const headroom = { reserve: 300, upToNiceness: 7, pace: true };
  const rateLimit = { requestCount: 1000, windowSeconds: 1, headroom };
  const connection = { platform: "slack", connection: "acme", rateLimit };
  const written = encodeAcquire(parseRequest(connection, { deferAfterSeconds: 5, ticket: "t-1" }));
  assert.deepEqual(written.limits[0]?.headroom, {
    $typeName: "turnstile.v1.Headroom",
    ...headroom,
  });
  assert.equal(written.ticket, "t-1");
  assert.equal(written.deferAfter && fromDuration(written.deferAfter), 2n * SECOND);
  const overdue = encodeAcquire(parseRequest(connection, { deferAfterSeconds: 1 }));
  assert.equal(overdue.deferAfter && fromDuration(overdue.deferAfter), 0n);
});

test("the look of a job is encoded", () => {
  const rateLimit = { requestCount: 1, windowSeconds: 1 };
  const request = parseRequest({ platform: "slack", connection: "acme", rateLimit });
  assert.equal(encodeAcquire(request).jobCall, JobCall.UNSPECIFIED);
  assert.equal(encodeAcquire({ ...request, isLook: true }).jobCall, JobCall.LOOK);
});
