import type { IncomingHttpHeaders } from "node:http2";

/** The names of the gRPC status codes, indexed by code. */
export const STATUS_NAMES = [
  "OK",
  "CANCELLED",
  "UNKNOWN",
  "INVALID_ARGUMENT",
  "DEADLINE_EXCEEDED",
  "NOT_FOUND",
  "ALREADY_EXISTS",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "FAILED_PRECONDITION",
  "ABORTED",
  "OUT_OF_RANGE",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
  "UNAUTHENTICATED",
] as const;

const UNKNOWN = STATUS_NAMES.indexOf("UNKNOWN");
const DEADLINE_EXCEEDED = STATUS_NAMES.indexOf("DEADLINE_EXCEEDED");
const UNAVAILABLE = STATUS_NAMES.indexOf("UNAVAILABLE");

/** The gRPC status with which a call failed. */
export class GrpcError extends Error {
  constructor(
    readonly code: number,
    message: string,
    /** A serialized google.rpc.Status; empty if the server sent none. */
    readonly details: Uint8Array = new Uint8Array(),
  ) {
    super(message);
    this.name = "GrpcError";
  }

  /** Creates the error for a server that did not answer, or a connection that was lost. */
  static unavailable(message: string): GrpcError {
    return new GrpcError(UNAVAILABLE, message);
  }

  /** Creates the error for a stream that the server ended in order, but without a status. */
  static noStatus(): GrpcError {
    return new GrpcError(UNKNOWN, "the node ended the call without a status");
  }

  static deadlineExceeded(withinMs: number): GrpcError {
    return new GrpcError(DEADLINE_EXCEEDED, `no answer within ${withinMs} ms`);
  }
}

/**
 * Reads the status from the trailers, or from the headers of a response without a body. Returns
 * `"none"` if there is no status, and `undefined` for OK.
 */
export function statusIn(headers: IncomingHttpHeaders): GrpcError | "none" | undefined {
  const status = headers["grpc-status"];
  if (typeof status !== "string") return "none";
  if (status === "0") return undefined;
  const code = /^\d+$/.test(status) ? Number(status) : UNKNOWN;
  const details = textOf(headers["grpc-status-details-bin"]);
  return new GrpcError(
    code,
    decode(textOf(headers["grpc-message"])),
    Buffer.from(details, "base64"),
  );
}

function textOf(header: string | string[] | undefined): string {
  return typeof header === "string" ? header : "";
}

/** Decodes a percent-encoded message. Returns a malformed one unchanged. */
function decode(message: string): string {
  try {
    return decodeURIComponent(message);
  } catch {
    return message;
  }
}
