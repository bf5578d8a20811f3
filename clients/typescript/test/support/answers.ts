/** The answers of a scripted node. */
import { create, toBinary } from "@bufbuild/protobuf";

import { toDuration } from "../../src/base/duration.js";
import { ErrorInfoSchema, StatusSchema } from "../../src/gen/error_details_pb.js";
import type { Acquire, SessionRequest } from "../../src/gen/turnstile/v1/throttle_pb.js";
import type { Respond } from "./scripted_node.js";

export const MILLISECOND = 1_000_000n;

interface GrantOptions {
  ageMs?: bigint;
  deliveryMs?: bigint;
  reportStart?: boolean;
  reportWithinMs?: bigint | undefined;
  ownerNode?: bigint;
  leaseMs?: bigint;
}

export function grant(respond: Respond, request: SessionRequest, options: GrantOptions = {}): void {
  const { ageMs = 0n, deliveryMs = 60_000n, reportStart = false } = options;
  const { requestId } = acquireOf(request);
  const margin = { delivery: toDuration(deliveryMs * MILLISECOND), guard: toDuration(0n) };
  const lease = options.leaseMs !== undefined && {
    lease: toDuration(options.leaseMs * MILLISECOND),
  };
  const granted = {
    grant: { requestId, margin, ...lease },
    age: toDuration(ageMs * MILLISECOND),
    reportStart,
    ...(options.reportWithinMs !== undefined && {
      reportWithin: toDuration(options.reportWithinMs * MILLISECOND),
    }),
    ownerNode: options.ownerNode ?? 0n,
    stampNanos: request.stampNanos ?? 0n,
  };
  respond({ requestId, message: { case: "granted", value: granted } });
}

export function acquireOf({ message }: SessionRequest): Acquire {
  if (message.case === "acquire" || message.case === "tryAcquire") return message.value;
  throw new Error(`${String(message.case)} is not an acquire`);
}

export function fail(respond: Respond, { requestId }: Acquire, code: number, reason = ""): void {
  const value = toBinary(ErrorInfoSchema, create(ErrorInfoSchema, { reason }));
  const details =
    reason === "" ? [] : [{ typeUrl: "type.googleapis.com/google.rpc.ErrorInfo", value }];
  const statusDetails = toBinary(StatusSchema, create(StatusSchema, { details }));
  respond({
    requestId,
    message: { case: "failed", value: { code, message: "scripted", statusDetails } },
  });
}
