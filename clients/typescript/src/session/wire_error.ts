/** Converts the errors of nodes to the errors that callers get. */
import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import type { Any } from "@bufbuild/protobuf/wkt";

import { refusingLimits, type TokenLimit } from "../arguments/token_limit.js";
import { MAX_U32 } from "../arguments/values.js";
import { fromDuration, secondsOf } from "../base/duration.js";
import {
  InvalidRequestError,
  throttleError,
  type ThrottleError,
  type ThrottleErrorCode,
  type ThrottleErrorDetails,
} from "../errors.js";
import { NodeFault } from "../wire/faults.js";
import {
  BadRequestSchema,
  ErrorInfoSchema,
  PreconditionFailureSchema,
  RetryInfoSchema,
  StatusSchema,
} from "../gen/error_details_pb.js";
import { Dimension, RateLimitSchema } from "../gen/turnstile/v1/throttle_pb.js";
import { GrpcError, STATUS_NAMES } from "../grpc/status.js";
import { decode } from "./decode.js";

const TOKEN_DIMENSIONS: Partial<Record<Dimension, TokenLimit["dimension"]>> = {
  [Dimension.TOKENS]: "tokens",
  [Dimension.INPUT_TOKENS]: "input_tokens",
  [Dimension.OUTPUT_TOKENS]: "output_tokens",
};

/** The names of arguments, by the protobuf field that has another name. */
const FIELD_NAMES: Readonly<Record<string, string>> = {
  limits: "rateLimits",
  request_count: "requestCount",
  window: "windowSeconds",
  max_concurrent: "maxConcurrent",
  lease: "leaseSeconds",
  time_zone: "timeZone",
  delivery_bound: "deliveryBoundSeconds",
  guard: "guardSeconds",
  timeout: "timeoutSeconds",
  max_wait: "maxWaitSeconds",
  defer_after: "deferAfterSeconds",
  up_to_niceness: "upToNiceness",
  leave_percent: "leavePercent",
  up_to: "upTo",
  request_id: "requestId",
  fairness_key: "fairnessKey",
  fairness_weight: "fairnessWeight",
  input_tokens: "inputTokens",
  output_tokens: "outputTokens",
};

/** Creates an error from a gRPC status code, its message and a serialized google.rpc.Status. */
export function errorOfStatus(
  code: number,
  message: string,
  statusDetails: Uint8Array,
): ThrottleError {
  const name = codeName(code);
  const details: ThrottleErrorDetails = { code: name, reason: name };
  // The code and the message are valid even if the details are malformed.
  const status = decode(StatusSchema, statusDetails);
  for (const detail of status?.details ?? []) addDetail(details, detail);
  const error = throttleError(message, details);
  const limit = status?.details.map(tokenLimitIn).find((it) => it !== undefined);
  if (limit !== undefined && error instanceof InvalidRequestError) refusingLimits.set(error, limit);
  return error;
}

function tokenLimitIn(detail: Any): TokenLimit | undefined {
  const limit = unpack(detail, "turnstile.v1.RateLimit", RateLimitSchema);
  const dimension = limit && TOKEN_DIMENSIONS[limit.dimension];
  if (limit === undefined || dimension === undefined) return undefined;
  const { requestCount, follow, headroom } = limit;
  const highest = follow === undefined ? requestCount : (follow.upTo ?? MAX_U32);
  const reserve = headroom?.reserve ?? 0;
  return { dimension, stated: requestCount - reserve, highest: highest - reserve };
}

/** Converts the error of a unary call. Throws an error that is not a `GrpcError` again. */
export function errorOfCall(error: unknown): ThrottleError {
  if (!(error instanceof GrpcError)) throw error;
  return errorOfStatus(error.code, error.message, error.details);
}

/** The failure of a node that runs, but has no contact with a majority. */
export class ClusterDown extends Error {}

/** Converts the end of a session that the client has not closed. `undefined` is the status OK. */
export function failureOfSession(end: GrpcError | NodeFault | undefined): Error {
  if (end instanceof NodeFault) return end;
  const { code, reason, message } =
    end === undefined
      ? errorOfStatus(0, "the node ended the session", new Uint8Array())
      : errorOfCall(end);
  const isLost = code === "UNAVAILABLE" || code === "CANCELLED" || code === "DEADLINE_EXCEEDED";
  if (isLost) return reason === "NO_QUORUM" ? new ClusterDown(message) : new Error(message);
  // Some proxies end the session of a lost node with these codes.
  return new NodeFault(message, code, reason, code !== "UNKNOWN" && code !== "INTERNAL");
}

function addDetail(details: ThrottleErrorDetails, detail: Any): void {
  const info = unpack(detail, "google.rpc.ErrorInfo", ErrorInfoSchema);
  if (info !== undefined) {
    details.reason = info.reason;
    const { bound, max, scope } = info.metadata;
    if (scope !== undefined) details.scope = scope;
    if (bound !== undefined) details.bound = bound;
    if (max !== undefined) details.max = Number(max);
  }
  const retry = unpack(detail, "google.rpc.RetryInfo", RetryInfoSchema)?.retryDelay;
  if (retry !== undefined) details.retryAfterSeconds = secondsOf(fromDuration(retry));
  const [violation] =
    unpack(detail, "google.rpc.BadRequest", BadRequestSchema)?.fieldViolations ?? [];
  if (violation !== undefined) {
    details.field = fieldName(violation.field);
    details.rule = violation.description;
  }
  const [failure] =
    unpack(detail, "google.rpc.PreconditionFailure", PreconditionFailureSchema)?.violations ?? [];
  if (failure !== undefined) {
    details.field = fieldName(failure.subject);
    details.rule = failure.description;
  }
}

/** Converts a field path: `acquire.limits[0].window` becomes `rateLimits[0].windowSeconds`. */
function fieldName(path: string): string {
  const parts = path
    .replace(/^(try_)?(acquire|reconcile\.usage|usage)\./, "")
    .replace(/^key\./, "")
    .split(".");
  return parts.map((part) => part.replace(/^\w+/, (name) => FIELD_NAMES[name] ?? name)).join(".");
}

function unpack<T extends DescMessage>(
  detail: Any,
  name: string,
  schema: T,
): MessageShape<T> | undefined {
  return detail.typeUrl.endsWith(`/${name}`) ? decode(schema, detail.value) : undefined;
}

function codeName(code: number): ThrottleErrorCode {
  const name = STATUS_NAMES[code];
  return name === undefined || name === "OK" ? "UNKNOWN" : name;
}
