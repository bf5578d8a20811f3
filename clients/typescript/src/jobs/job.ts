/**
 * One run of a job's code, which the BullMQ and Temporal integrations share. `door.ts` decides when
 * that code begins.
 *
 * Promises: a job's calls are plain requests with the job's defaults. They fail only as they would
 * outside a job, or with the reason of the job system's own cancellation.
 * Must not: depend on a job framework.
 */
import { AsyncLocalStorage } from "node:async_hooks";

import { parseRequest, type ParsedRequest } from "../arguments/request.js";
import type { ParsedJobScoping } from "../arguments/scoping.js";
import { cutToText } from "../arguments/values.js";
import { clock } from "../base/clock.js";
import type { AcquireOptions, AnyConnection, TryOptions } from "../connection.js";
import { DeferredError } from "../errors.js";
import type { CauseWatcher } from "../tracing/causes.js";
import { keyOf, parseHandover, type Absence, type Handover, type UsedIds } from "./handover.js";
import { isBadTicket, type Look } from "./turn.js";

/** A deferred job returns this much before its turn, and waits the rest in the queue. */
const EARLY_SECONDS = 1;
/** Bounds the search among the causes of an error, which may form a cycle. */
const MAX_CAUSES = 64;

/** What an integration sets for one run of a job. */
export interface JobOptions {
  /** The default for requests where neither the call nor the connection sets a niceness. */
  readonly niceness: number | undefined;
  /** The default tenant of requests, and the scopes to append to each request's scopes. */
  readonly scoping: ParsedJobScoping | undefined;
  /** The default label of requests. A label that is too long is truncated. */
  readonly label: string;
  /** Aborts the job's current waits. Later calls are served, so that the job can clean up. */
  readonly cancellation: AbortSignal | undefined;
  /** The stored handover of the previous run. */
  readonly handover: unknown;
  /** Watches the calls that have the niceness of the job. */
  readonly causeWatcher?: CauseWatcher | undefined;
}

/** Is called when a call begins to wait. May return a function to call when the wait ends. */
export type WaitListener = (request: ParsedRequest, look: Look) => (() => void) | undefined;

/** Sends a request, and calls `onGrant` just before the function of the call. */
type Send<R> = (request: ParsedRequest, onGrant: () => void) => Promise<R>;

const storage = new AsyncLocalStorage<Job>();

/** When each deferred call is due. Global, because jobs can share a promise, as for a token. */
const dueTimes = new WeakMap<object, number>();

/** Returns the caller's job. Background work that outlives a run has none. */
export function currentJob(): Job | undefined {
  const job = storage.getStore();
  return job?.isRunning === true ? job : undefined;
}

export class Job {
  readonly label: string;
  readonly scoping: ParsedJobScoping | undefined;
  readonly cancellation: AbortSignal | undefined;
  readonly waitListeners: WaitListener[] = [];
  /** The job's position in the line of its connection, if it has made way. */
  turnTicket: string | undefined;
  isRunning = false;
  readonly #options: JobOptions;
  /** The tickets of calls that their own `deferAfterSeconds` has deferred, by connection. */
  readonly #tickets: Map<string, string>;
  readonly #usedIds: UsedIds;

  constructor(options: JobOptions) {
    const { tickets, usedIds, turnTicket } = parseHandover(options.handover);
    this.label = cutToText(options.label);
    this.scoping = options.scoping;
    this.cancellation = options.cancellation;
    this.turnTicket = turnTicket;
    this.#options = options;
    this.#tickets = tickets;
    this.#usedIds = usedIds;
  }

  /** Whether the job has come back for a deferred call. */
  get resumesCall(): boolean {
    return this.#tickets.size > 0;
  }

  /** The state that the next run needs if this one ends now. */
  get handover(): Handover {
    const { turnTicket } = this;
    const usedIds = this.#usedIds.toString();
    return {
      ...(turnTicket !== undefined && { turnTicket }),
      ...(this.resumesCall && { tickets: Object.fromEntries(this.#tickets) }),
      ...(usedIds !== "" && { usedIds }),
    };
  }

  /** Runs the job's code in its context. */
  async run<T>(code: () => T): Promise<Awaited<T>> {
    this.isRunning = true;
    try {
      return await storage.run(this, code);
    } finally {
      this.isRunning = false;
    }
  }

  /** Returns when to run again, if a call's own `deferAfterSeconds` has caused the job's error. */
  absenceAfter(error: unknown): Absence | undefined {
    const dueAt = causesOf(error)
      .map((cause) => dueTimes.get(cause))
      .find((it) => it !== undefined);
    if (dueAt === undefined) return undefined;
    return { seconds: Math.max(dueAt - clock.now(), 0) / 1000, handover: this.handover };
  }

  /** Parses a request that waits, with the job's defaults. */
  requestOf(connection: AnyConnection, options: AcquireOptions = {}): ParsedRequest {
    return this.#withDefaults(parseRequest(connection, options, this.scoping), connection, options);
  }

  /** Sends a request that waits. */
  async wait<R>(
    connection: AnyConnection,
    options: AcquireOptions,
    look: Look,
    send: Send<R>,
  ): Promise<R> {
    const request = this.requestOf(connection, options);
    const key = keyOf(request);
    const stored = request.ticket === undefined ? this.#tickets.get(key) : undefined;
    const sent = { ...this.#usedIds.renew(request), signal: this.#signalOf(request) };
    const listeners = this.waitListeners.map((listener) => listener(request, look));
    let isGranted = false as boolean;
    const endWait = () => {
      for (const onEnd of listeners.splice(0)) onEnd?.();
    };
    const onGrant = () => {
      isGranted = true;
      this.#usedIds.add(request);
      endWait();
    };
    try {
      if (stored === undefined) return await send(sent, onGrant);
      return await send({ ...sent, ticket: stored }, onGrant).catch(async (error: unknown) => {
        if (isGranted || !isBadTicket(error)) throw error;
        this.#tickets.delete(key);
        return await send(sent, onGrant);
      });
    } catch (error) {
      if (!isGranted && error instanceof DeferredError) this.#noteDeferral(key, error, options);
      throw error;
    } finally {
      endWait();
    }
  }

  /** Sends a request that never waits. `asked` is parsed with the job's scoping. */
  async try<R>(
    asked: ParsedRequest,
    connection: AnyConnection,
    options: TryOptions,
    send: Send<R>,
  ): Promise<R> {
    const request = this.#withDefaults(asked, connection, options);
    return await send({ ...this.#usedIds.renew(request), causeWatcher: undefined }, () => {
      this.#usedIds.add(request);
    });
  }

  #withDefaults(
    request: ParsedRequest,
    connection: AnyConnection,
    options: TryOptions,
  ): ParsedRequest {
    const label = options.label === undefined ? this.label : request.label;
    const hasNiceness = typeof (options.niceness ?? connection.niceness) === "number";
    if (hasNiceness) return { ...request, label };
    const { niceness = request.niceness, causeWatcher } = this.#options;
    return { ...request, label, niceness, causeWatcher };
  }

  #signalOf({ signal }: ParsedRequest): AbortSignal | undefined {
    const { cancellation } = this;
    if (cancellation === undefined || cancellation.aborted) return signal;
    return signal === undefined ? cancellation : AbortSignal.any([signal, cancellation]);
  }

  #noteDeferral(key: string, error: DeferredError, options: AcquireOptions): void {
    // The job must not return so early that the call is deferred again.
    const early = Math.min(EARLY_SECONDS, (options.deferAfterSeconds ?? 0) / 2);
    dueTimes.set(error, clock.now() + (error.retryAfterSeconds - early) * 1000);
    this.#tickets.set(key, error.ticket);
  }
}

/** Returns an error and its causes. The clients of platforms wrap the errors of their `fetch`. */
function causesOf(error: unknown): object[] {
  const found: object[] = [];
  const add = (value: unknown) => {
    if (typeof value === "object" && value !== null && found.length < MAX_CAUSES) found.push(value);
  };
  add(error);
  for (const one of found) {
    if ("cause" in one) add(one.cause);
    if (one instanceof AggregateError && Array.isArray(one.errors)) one.errors.forEach(add);
  }
  return found;
}
