/** Asks the owner of a connection when a job's turn is. Such a *look* takes no slot. */
import { randomUUID } from "node:crypto";

import { MAX_WAIT_SECONDS, type ParsedRequest } from "../arguments/request.js";
import { nanosOf } from "../base/duration.js";
import { DeferredError, InvalidRequestError } from "../errors.js";

/** Without an answer in this time, a job goes on as if there were room. */
const TIMEOUT_SECONDS = 2;

/** Sends a look through one client. A node answers with a deferral, and a fake with nothing. */
export type Look = (request: ParsedRequest) => Promise<unknown>;

export interface Turn {
  /** The estimated wait behind all calls and jobs ahead. It is 0 if the limits have room now. */
  readonly seconds: number;
  /** Keeps the job's position for its next look. */
  readonly ticket: string | undefined;
  /** Whether the owner already counts the job as begun. */
  readonly hasLeftLine: boolean;
}

/** Never rejects: what is wrong with a connection or a cluster shows in the job's own calls. */
export async function askTurn(
  look: Look | undefined,
  request: ParsedRequest,
  ticket: string | undefined,
): Promise<Turn> {
  try {
    await look?.({ ...lookOf(request, ticket, 0), timeoutNanos: nanosOf(TIMEOUT_SECONDS) });
  } catch (error) {
    if (error instanceof DeferredError) {
      const seconds = error.retryAfterSeconds;
      return { seconds, ticket: error.ticket, hasLeftLine: seconds === 0 };
    }
    if (ticket !== undefined && isBadTicket(error)) return await askTurn(look, request, undefined);
  }
  return { seconds: 0, ticket, hasLeftLine: false };
}

/**
 * Tells the owner that a job has begun. The owner would otherwise count the job twice, and take its
 * calls for those of other jobs. The look has no timeout, which would shorten its patience.
 */
export function leaveLine(look: Look, request: ParsedRequest, ticket: string | undefined): void {
  look(lookOf(request, ticket, MAX_WAIT_SECONDS)).catch(() => undefined);
}

/** Whether a node has refused a ticket as damaged or overdue. */
export function isBadTicket(error: unknown): boolean {
  return error instanceof InvalidRequestError && error.field === "ticket";
}

/** The owner takes a job out of the line if its turn is at most `seconds` away. */
function lookOf(
  request: ParsedRequest,
  ticket: string | undefined,
  seconds: number,
): ParsedRequest {
  return {
    ...request,
    isLook: true,
    requestId: randomUUID(),
    ticket,
    deferAfterNanos: nanosOf(seconds),
    causeWatcher: undefined,
  };
}
