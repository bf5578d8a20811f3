/** The tickets of a fake client, and the deferred requests that are away. */
import { throttleError } from "../errors.js";
import type { ParsedRequest } from "../request.js";

const SECOND = 1_000_000_000n;
const MAX_OVERDUE = 3600n * SECOND;
const MAX_KEPT = 5n * SECOND;

/** A request and its position among those of the same niceness. */
export interface Place {
  readonly request: ParsedRequest;
  readonly arrival: bigint;
}

/** A deferred request. Times are by the fake clock, in nanoseconds. */
export interface Absent extends Place {
  readonly key: string;
  /** Estimated time of its turn. */
  readonly dueAt: bigint;
  /** From `dueAt` until this time, the requests behind it leave room for it. */
  readonly keptUntil: bigint;
}

/** Orders requests as they are served. */
export function byPlace(a: Place, b: Place): number {
  return a.request.niceness - b.request.niceness || Number(a.arrival - b.arrival);
}

export class FakeTickets {
  readonly #issued = new Map<string, Absent>();
  #absent: Absent[] = [];

  /** Returns the ticket of a request that leaves its queue until `dueAt`. */
  issue(key: string, { request, arrival }: Place, dueAt: bigint): string {
    const parts = request.limits.map(({ windowNanos }) => windowNanos / 20n);
    const kept = parts.reduce((a, b) => (a < b ? a : b), MAX_KEPT);
    const absent = { key, request, arrival, dueAt, keptUntil: dueAt + kept };
    const ticket = `fake-ticket-${this.#issued.size + 1}.`;
    this.#issued.set(ticket, absent);
    this.#absent.push(absent);
    return ticket;
  }

  /**
   * Returns the arrival for which a ticket stands. Its holder is no longer away.
   *
   * @throws InvalidRequestError if the ticket is not valid for this connection at this time.
   */
  redeem(key: string, ticket: string, now: bigint): bigint {
    const issued = this.#issued.get(ticket);
    if (issued === undefined) throw badTicket("is damaged");
    if (issued.key !== key) throw badTicket("is for another connection");
    if (now > issued.dueAt + MAX_OVERDUE) throw badTicket("is more than an hour overdue");
    this.#absent = this.#absent.filter(({ arrival }) => arrival !== issued.arrival);
    return issued.arrival;
  }

  /** The deferred requests of a connection that are still expected. */
  absent(key: string, now: bigint): Absent[] {
    return this.#absent.filter((absent) => absent.key === key && now < absent.keptUntil);
  }

  /** The deferred requests for which the request at `place` must leave room now. */
  dueBefore(key: string, place: Place, now: bigint): Absent[] {
    return this.absent(key, now).filter((each) => each.dueAt <= now && byPlace(each, place) < 0);
  }
}

function badTicket(problem: string): Error {
  const rule = `${problem}: send the request without it`;
  const details = { code: "INVALID_ARGUMENT", reason: "BAD_INPUT", field: "ticket", rule } as const;
  return throttleError(`ticket ${rule}`, details);
}
