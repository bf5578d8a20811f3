/** Polls a node for a deferred job's turn, without running user code or taking a slot. */
import { randomUUID } from "node:crypto";

import { DeferredError } from "../errors.js";
import type { ParsedRequest } from "../arguments/request.js";
import type { PollTarget } from "./handover.js";
import type { PollTemplate } from "./worker_lanes.js";

/** Returns a poll request with only the fields that all jobs of the lane have in common. */
export function pollRequestOf(request: ParsedRequest): ParsedRequest {
  const { platform, connection, limits, niceness, cost, scoping } = request;
  return {
    platform,
    connection,
    limits,
    niceness,
    cost,
    scoping,
    timeoutNanos: undefined,
    maxWaitNanos: undefined,
    deferAfterNanos: 0n,
    requestId: "",
    hasCallerId: false,
    supersedes: true,
    label: "",
    jobCall: "look",
    ticket: undefined,
    signal: undefined,
  };
}

/** Returns a deferral with a new estimate, or `undefined` if the poll gave no estimate. */
export async function sendPoll(
  { request, sender }: PollTemplate,
  { cost }: PollTarget,
  ticket: string | undefined,
  signal: AbortSignal | undefined,
): Promise<DeferredError | undefined> {
  try {
    const sent = { ...request, requestId: randomUUID(), cost, ticket, signal };
    // Nodes defer every poll. The fake grants it if the limit has capacity.
    await sender.send(sent, (permit) => permit.giveBack());
    return undefined;
  } catch (error) {
    return error instanceof DeferredError ? error : undefined;
  }
}
