/**
 * The state that one run of a job passes to the next run. Integrations store the state as JSON, so
 * the field names of `Handover` must not change.
 *
 * Promises: parsing never throws, because a producer or another release may have stored any value.
 */
import { createHash, randomUUID } from "node:crypto";

import type { ConnectionKey, ParsedRequest } from "../arguments/request.js";

const MAX_TICKET_BYTES = 128;
const HASH_LENGTH = 8;
const MAX_HASHES = 1000;
/** Stands for more ids than a handover holds. Every chosen id then counts as used. */
const ALL_IDS = "*";

/** The state that a job keeps between two runs. */
export interface Handover {
  /** The job's position in the line of its connection. */
  readonly turnTicket?: string;
  /** The ticket of each connection on which a call was deferred. */
  readonly tickets?: Readonly<Record<string, string>>;
  /** The hashes of the request ids that previous runs have used, without separators. */
  readonly usedIds?: string;
}

/** A job goes back to its job system for this long. */
export interface Absence {
  readonly seconds: number;
  readonly handover: Handover;
}

/** The request ids that the code of a job has chosen. A node grants each id only once. */
export class UsedIds {
  readonly #previous: ReadonlySet<string>;
  readonly #all: Set<string>;
  /** The prefix of this run's ids. Random, because a crashed run repeats with the same handover. */
  #run: string | undefined;

  constructor(stored: unknown) {
    const text = typeof stored === "string" ? stored.slice(0, MAX_HASHES * HASH_LENGTH) : "";
    this.#previous = new Set(text.match(new RegExp(`.{1,${HASH_LENGTH}}`, "g")));
    this.#all = new Set(this.#previous);
  }

  /** Returns the request to send, with a new id if a previous run has used the caller's id. */
  renew(request: ParsedRequest): ParsedRequest {
    if (!request.hasCallerId || this.#previous.size === 0) return request;
    const hash = hashOf(request);
    if (!this.#previous.has(hash.slice(0, HASH_LENGTH)) && !this.#previous.has(ALL_IDS))
      return request;
    this.#run ??= randomUUID();
    return { ...request, requestId: `${this.#run}/${hash}`, chosenId: request.requestId };
  }

  /** Records the id of a request that was granted. */
  add(request: ParsedRequest): void {
    if (!request.hasCallerId) return;
    this.#all.add(this.#all.size < MAX_HASHES ? hashOf(request).slice(0, HASH_LENGTH) : ALL_IDS);
  }

  toString(): string {
    return this.#all.has(ALL_IDS) ? ALL_IDS : [...this.#all].join("");
  }
}

/** Reads a stored handover. Whatever is not valid is left out. */
export function parseHandover(stored: unknown) {
  const { turnTicket, tickets, usedIds } = fieldsOf(stored);
  const entries = Object.entries(fieldsOf(tickets));
  return {
    tickets: new Map(entries.filter((entry): entry is [string, string] => isTicket(entry[1]))),
    usedIds: new UsedIds(usedIds),
    turnTicket: isTicket(turnTicket) ? turnTicket : undefined,
  };
}

/** Returns the name of a connection in `Handover.tickets`. */
export function keyOf({ platform, connection }: ConnectionKey): string {
  return JSON.stringify([platform, connection]);
}

function hashOf(request: ParsedRequest): string {
  return createHash("sha256").update(keyOf(request)).update(request.requestId).digest("base64url");
}

function fieldsOf(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}

function isTicket(value: unknown): value is string {
  return typeof value === "string" && value.length <= MAX_TICKET_BYTES && /^[!-~]+$/.test(value);
}
