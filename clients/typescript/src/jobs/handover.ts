/**
 * What one run of a job leaves for the next. An integration stores it as JSON.
 *
 * Promises: a stored value of any shape is read without an error, because a producer or another
 * release may have written it.
 */
import { createHash, randomUUID } from "node:crypto";

import type { ConnectionKey, ParsedCost, ParsedRequest } from "../request.js";

const MAX_TICKET_BYTES = 128;
const HASH_LENGTH = 8;
const MAX_HASHES = 1000;
/** Stands for more ids than a handover holds. Every chosen id then counts as used. */
const ALL_IDS = "*";

/** One ticket for each connection. */
export type Tickets = Readonly<Record<string, string>>;

/**
 * The call at which a job was deferred. The next run asks for its turn before the job's code runs.
 */
export interface Look {
  /** The id of its lane. */
  readonly lane: string;
  readonly cost: ParsedCost;
  /** Set if the call has its own `deferAfterSeconds`. */
  readonly patience?: number | undefined;
  /** The id of the lane of the job's first call, if that is another lane. */
  readonly origin?: string | undefined;
}

/** The state that a job keeps between two runs. */
export interface Handover {
  readonly tickets: Tickets;
  /** The hashes of the request ids that former runs have used, without separators. */
  readonly usedIds?: string;
  /** Set if another deferral would be futile: the job's code ignores it, or loses all progress. */
  readonly mustWait?: true;
  /** Whether the next run repeats calls that a former one has made or withdrawn. */
  readonly repeatsCalls?: boolean;
  readonly look?: Look;
}

/** The request ids that the code of a job has chosen. A node grants each id only once. */
export class UsedIds {
  readonly #former: ReadonlySet<string>;
  readonly #all: Set<string>;
  /** It is random, because a run whose worker dies is repeated with the same handover. */
  #run: string | undefined;

  constructor(stored: unknown) {
    const text = typeof stored === "string" ? stored.slice(0, MAX_HASHES * HASH_LENGTH) : "";
    this.#former = new Set(text.match(new RegExp(`.{1,${HASH_LENGTH}}`, "g")));
    this.#all = new Set(this.#former);
  }

  /** Returns the request to send. If a former run has used its id, it gets one for this run. */
  renew(request: ParsedRequest): ParsedRequest {
    if (!request.hasCallerId || this.#former.size === 0) return request;
    const hash = hashOf(request);
    if (!this.#former.has(hash.slice(0, HASH_LENGTH)) && !this.#former.has(ALL_IDS)) return request;
    this.#run ??= randomUUID();
    return { ...request, requestId: `${this.#run}/${hash}`, chosenId: request.requestId };
  }

  /** Notes a request that got its slot, or whose grant may be on its way. */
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
  const { tickets, usedIds, mustWait, repeatsCalls, look } = fieldsOf(stored);
  const entries = Object.entries(fieldsOf(tickets));
  return {
    tickets: new Map(entries.filter((entry): entry is [string, string] => isTicket(entry[1]))),
    usedIds: new UsedIds(usedIds),
    mustWait: mustWait === true,
    repeatsCalls: repeatsCalls === true,
    look: parseLook(look),
  };
}

function parseLook(stored: unknown): Look | undefined {
  const { lane, cost, patience, origin } = fieldsOf(stored);
  const count = (name: keyof ParsedCost) => {
    const value = fieldsOf(cost)[name];
    return typeof value === "number" && value >>> 0 === value ? value : undefined;
  };
  const [units, tokens] = [count("units"), count("tokens")];
  if (typeof lane !== "string" || units === undefined) return undefined;
  const [inputTokens, outputTokens] = [count("inputTokens"), count("outputTokens")];
  return {
    lane,
    cost: { units, tokens, inputTokens, outputTokens },
    ...(typeof patience === "number" && patience >= 0 && { patience }),
    ...(typeof origin === "string" && { origin }),
  };
}

/** Returns the name of a connection in `Tickets`. */
export function keyOf({ platform, connection }: ConnectionKey): string {
  return JSON.stringify([platform, connection]);
}

function hashOf(request: ParsedRequest): string {
  return createHash("sha256").update(keyOf(request)).update(request.requestId).digest("base64url");
}

function fieldsOf(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}

function isTicket(value: unknown): boolean {
  return typeof value === "string" && value.length <= MAX_TICKET_BYTES && /^[!-~]+$/.test(value);
}
