/** Asks for the turn of a deferred job, without running its code and without taking a slot. */
import { randomUUID } from "node:crypto";

import { DeferredError } from "../errors.js";
import type { ParsedRequest } from "../request.js";
import type { Look } from "./handover.js";
import type { Probe } from "./waiting_room.js";

/** Returns the part of a request that all jobs of its lane have in common. */
export function probeRequestOf(request: ParsedRequest): ParsedRequest {
  const { platform, connection, limits, niceness, cost, scoping } = request;
  return {
    ...{ platform, connection, limits, niceness, cost, scoping },
    ...{ timeoutNanos: undefined, maxWaitNanos: undefined, deferAfterNanos: 0n },
    ...{ requestId: "", hasCallerId: false, supersedes: true, label: "" },
    ...{ jobCall: "look", ticket: undefined, signal: undefined },
  };
}

/** Returns a new deferral of the job, or `undefined` if only its code can find out. */
export async function lookAgain(
  { request, sender }: Probe,
  { cost }: Look,
  ticket: string | undefined,
  signal: AbortSignal | undefined,
): Promise<DeferredError | undefined> {
  try {
    // A node of a former release grants the request if there is room.
    const sent = { ...request, requestId: randomUUID(), cost, ticket, signal };
    await sender.send(sent, (permit) => permit.giveBack());
    return undefined;
  } catch (error) {
    return error instanceof DeferredError ? error : undefined;
  }
}
