/**
 * The context in which an integration runs a job. Every request of any client in this context gets
 * the options of the job that its caller has left out.
 *
 * The module knows no framework, and it is not part of the public API.
 */
import { AsyncLocalStorage } from "node:async_hooks";

import type { AcquireOptions, AnyConnection, TryOptions } from "./connection.js";
import { BoundReachedError, InvalidRequestError, NotNowError, UnavailableError } from "./errors.js";
import { OwnHold, type Hold } from "./hold.js";
import type { Permit } from "./permit.js";
import { parseRequest, type ConnectionKey, type ParsedRequest } from "./request.js";
import type { ParsedJobScoping } from "./scoping.js";
import { cutToText } from "./values.js";

const MAX_TICKET_BYTES = 128;
/** A job returns this much before its turn, and waits the rest in the queue. */
const EARLY_SECONDS = 1;
/** A job that got no estimate returns after this time, plus up to as much again. */
const BLIND_RETRY_SECONDS = 2;
/** Bounds the search in a chain of causes, which may be a cycle. */
const MAX_CAUSES = 8;
const JOB_HAS_ENDED = "its job has ended without ending it or handing it on";

/** One ticket for each connection. An integration stores this object as JSON between two runs. */
export type Tickets = Readonly<Record<string, string>>;

/** What an integration sets for one run of a job. */
export interface JobOptions {
  /** Applies to requests that have no niceness in their options or their connection. */
  readonly niceness?: number | undefined;
  /** The tenant of requests that have none, and the scopes that follow their own. */
  readonly scoping?: ParsedJobScoping | undefined;
  /** Applies to requests that have no label. If it is too long, it loses its end. */
  readonly label?: string | undefined;
  /** Ends all waits of the job with its reason. */
  readonly signal?: AbortSignal | undefined;
  /** The tickets of the former run, as they were stored. Anything but a ticket is ignored. */
  readonly tickets?: unknown;
  /** Returns how long a request that begins now may wait; `undefined` means without end. */
  readonly deferAfterSeconds?: (() => number | undefined) | undefined;
  /** Called when the number of waiting requests rises from 0 to 1. */
  readonly onWaitBegin?: (() => void) | undefined;
  /** Called when that number is 0 again, before the function of the last request runs. */
  readonly onWaitEnd?: (() => void) | undefined;
}

/** The reason to run a job again later. */
export interface Deferral {
  /** The error of the request. */
  readonly error: Error;
  /** Time after which the job should run again. It is slightly before the job's turn. */
  readonly delaySeconds: number;
}

type Start<T> = (permit: Permit) => T;

const storage = new AsyncLocalStorage<Job>();

/** Returns the running job of the caller. Work that outlives its job has none. */
export function currentJob(): Job | undefined {
  const job = storage.getStore();
  return job?.isRunning === true ? job : undefined;
}

/** One run of a job. */
export class Job {
  readonly #options: JobOptions;
  readonly #label: string;
  readonly #tickets: Map<string, string>;
  readonly #deferrals = new WeakMap<Error, Deferral>();
  readonly #holds: OwnHold[] = [];
  #waiting = 0;
  #isRunning = false;
  #calls = 0;

  constructor(options: JobOptions) {
    this.#options = options;
    this.#label = cutToText(options.label ?? "");
    this.#tickets = parseTickets(options.tickets);
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  get scoping(): ParsedJobScoping | undefined {
    return this.#options.scoping;
  }

  /** Whether a request of the job waits for a slot. */
  get isWaiting(): boolean {
    return this.#waiting > 0;
  }

  /** Number of waiting requests that got their slot in this run. */
  get calls(): number {
    return this.#calls;
  }

  /** The newest ticket of each connection, for the run after a deferral. */
  get tickets(): Tickets {
    return Object.fromEntries(this.#tickets);
  }

  /** Runs the code of the job. */
  async run<T>(fn: () => T): Promise<Awaited<T>> {
    this.#isRunning = true;
    try {
      return await storage.run(this, fn);
    } finally {
      this.#isRunning = false;
      for (const hold of this.#holds.splice(0)) hold.lose(JOB_HAS_ENDED);
    }
  }

  /**
   * Adds a hold that the job's code must end or hand on. Otherwise it is lost when the job ends.
   * Its places are not freed before its end or that of its lease, because its call may still run.
   */
  own(hold: Hold): void {
    if (!(hold instanceof OwnHold)) return;
    if (this.#isRunning) this.#holds.push(hold);
    else hold.lose(JOB_HAS_ENDED);
  }

  /**
   * Returns the deferral that made the job throw `error`, or `undefined` if the job has failed.
   * Causes count too, because the clients of platforms wrap the errors of their `fetch`.
   */
  deferralOf(error: unknown): Deferral | undefined {
    for (let depth = 0; depth < MAX_CAUSES && error instanceof Error; depth++) {
      const deferral = this.#deferrals.get(error);
      if (deferral !== undefined) return deferral;
      error = error.cause;
    }
    return undefined;
  }

  /** Sends a waiting request of the job through `enter`, the method of a client. */
  async wait<T>(
    connection: AnyConnection,
    options: AcquireOptions,
    start: Start<T>,
    enter: (request: ParsedRequest, start: Start<T>) => Promise<Awaited<T>>,
  ): Promise<Awaited<T>> {
    const key = ticketKey(parseRequest(connection, options, this.scoping));
    const ticket = ticketOf(options) === undefined ? this.#tickets.get(key) : undefined;
    const filled = this.#fill(connection, options, ticket);
    const request = parseRequest(connection, filled, this.scoping);
    const wait = { isOver: false };
    const end = () => {
      wait.isOver = true;
      if (--this.#waiting === 0) this.#options.onWaitEnd?.();
    };
    if (this.#waiting++ === 0) this.#options.onWaitBegin?.();
    try {
      return await enter(request, (permit) => {
        end();
        this.#calls += 1;
        return start(permit);
      });
    } catch (error) {
      if (wait.isOver) throw error;
      end();
      if (
        ticket !== undefined &&
        error instanceof InvalidRequestError &&
        error.field === "ticket"
      ) {
        if (this.#tickets.get(key) === ticket) this.#tickets.delete(key);
        return await this.wait(connection, options, start, enter);
      }
      this.#noteDeferral(key, error, filled.deferAfterSeconds);
      throw error;
    }
  }

  /** Returns the niceness of the call, or else of its connection, or else of the job. */
  nicenessOf(connection: AnyConnection, options: TryOptions): number | undefined {
    return options.niceness ?? connection.niceness ?? this.#options.niceness;
  }

  /** Returns the label of the call, or else of the job. */
  labelOf(options: TryOptions): string {
    return options.label ?? this.#label;
  }

  #fill(connection: AnyConnection, options: AcquireOptions, ticket: string | undefined) {
    const own: AcquireOptions & { deferAfterSeconds?: number | undefined } = options;
    const { signal, deferAfterSeconds } = this.#options;
    const mayDefer = own.maxWaitSeconds === undefined && own.deferAfterSeconds === undefined;
    const seconds = mayDefer ? deferAfterSeconds?.() : undefined;
    return {
      ...own,
      niceness: this.nicenessOf(connection, own),
      label: this.labelOf(own),
      signal: own.signal && signal ? AbortSignal.any([own.signal, signal]) : (own.signal ?? signal),
      ...(seconds !== undefined && { deferAfterSeconds: seconds }),
      ...(ticket !== undefined && { ticket }),
    };
  }

  #noteDeferral(key: string, error: unknown, deferAfterSeconds: number | undefined): void {
    const isTemporary =
      error instanceof NotNowError ||
      error instanceof BoundReachedError ||
      error instanceof UnavailableError;
    if (!isTemporary) return;
    const ticket = ticketOf(error);
    const estimate = error.retryAfterSeconds ?? 0;
    if (ticket === undefined) {
      // Without a place in the queue, all jobs would return at the same moment.
      const delaySeconds =
        Math.max(estimate, BLIND_RETRY_SECONDS) + Math.random() * BLIND_RETRY_SECONDS;
      this.#deferrals.set(error, { error, delaySeconds });
      return;
    }
    this.#tickets.set(key, ticket);
    const early = Math.min(EARLY_SECONDS, (deferAfterSeconds ?? 0) / 2);
    this.#deferrals.set(error, { error, delaySeconds: Math.max(estimate - early, 0) });
  }
}

function ticketOf(holder: object): string | undefined {
  return "ticket" in holder && typeof holder.ticket === "string" ? holder.ticket : undefined;
}

function ticketKey({ platform, connection }: ConnectionKey): string {
  return JSON.stringify([platform, connection]);
}

function parseTickets(stored: unknown): Map<string, string> {
  const entries = typeof stored === "object" && stored !== null ? Object.entries(stored) : [];
  return new Map(entries.filter((entry): entry is [string, string] => isTicket(entry[1])));
}

function isTicket(value: unknown): boolean {
  return typeof value === "string" && value.length <= MAX_TICKET_BYTES && /^[!-~]+$/.test(value);
}
