/**
 * The context in which an integration runs a job. Every request of any client in this context gets
 * the options of the job that its caller has left out.
 *
 * Promises: a run that Turnstile has interrupted never ends as a success, whatever its code does
 * with the error.
 * Must not: know a framework. Only `dismissDeferral` is part of the public API.
 */
import { AsyncLocalStorage } from "node:async_hooks";

import { onAbort } from "./abort.js";
import { clock, nextTurn } from "./clock.js";
import type { AcquireOptions, AnyConnection, TryOptions } from "./connection.js";
import { ClosedError, InvalidRequestError, UnavailableError } from "./errors.js";
import { OwnHold, type Hold } from "./hold.js";
import type { CauseWatcher } from "./jobs/blocker.js";
import { Deferral } from "./jobs/deferral.js";
import { keyOf, parseHandover, type Handover, type UsedIds } from "./jobs/handover.js";
import { ECHO_MS, Interruptions } from "./jobs/interruptions.js";
import type { Member } from "./jobs/lane.js";
import { Standing, type Call, type WaitPolicy } from "./jobs/standing.js";
import type { Sender } from "./jobs/waiting_room.js";
import type { Permit } from "./permit.js";
import { parseRequest, type ParsedRequest } from "./request.js";
import type { ParsedJobScoping } from "./scoping.js";
import { snapshot, snapshotConnection } from "./snapshot.js";
import { cutToText } from "./values.js";

const JOB_HAS_ENDED = "its job has ended without ending it or handing it on";

/** What an integration sets for one run of a job. `P` is the progress that the job can save. */
export interface JobOptions<P = unknown> extends WaitPolicy {
  /** Applies to requests that have no niceness in their options or their connection. */
  readonly niceness?: number | undefined;
  /** The tenant of requests that have none, and the scopes that follow their own. */
  readonly scoping?: ParsedJobScoping | undefined;
  /** Applies to requests that have no label. If it is too long, it loses its end. */
  readonly label?: string | undefined;
  /** Ends the present waits of the job with its reason. Later calls, which clean up, are served. */
  readonly cancellation?: AbortSignal | undefined;
  /** Watches the calls that have the niceness of the job. */
  readonly causeWatcher?: CauseWatcher | undefined;
  readonly deferEagerly?: boolean | undefined;
  /** The handover of the former run, as it was stored. */
  readonly handover?: unknown;
  /** Returns the progress that the job has saved so far. It must not change afterwards. */
  readonly progress?: (() => P) | undefined;
  /** Whether an error reports that the job has left this run by a means of its framework. */
  readonly hasMoved?: ((error: unknown) => boolean) | undefined;
  /** Called when the number of waiting requests rises from 0 to 1. */
  readonly onWaitBegin?: ((member: Member) => void) | undefined;
  /** Called when that number is 0 again, before the function of the last request runs. */
  readonly onWaitEnd?: (() => void) | undefined;
}

/** How the code of a job has ended. */
type Ending<T> =
  | { readonly kind: "returned"; readonly value: T }
  | { readonly kind: "failed"; readonly error: unknown };

/** A run that was deferred, or whose wait was ended by a cancellation or by `stop`. */
export interface Interrupted<P> {
  readonly kind: "deferred" | "aborted";
  /** The error of the deferral, or the reason of the abort. */
  readonly error: unknown;
  /** Time after which the job should run again: shortly before its turn, or to look again. */
  readonly delaySeconds: number;
  /** The same for a job that does not look again. */
  readonly turnSeconds: number;
  readonly handover: Handover;
  /** Set if the code went on after the interruption. The next run must start from this progress. */
  readonly rollback: Rollback<P> | undefined;
}

/** The progress that a job had saved when it was interrupted. */
export interface Rollback<P> {
  readonly progress: P;
}

/** How a run has ended. */
export type Outcome<T, P> = Ending<T> | Interrupted<P>;

type Start<T> = (permit: Permit) => T;
type Enter<T, R> = (request: ParsedRequest, start: Start<T>) => Promise<R>;

const storage = new AsyncLocalStorage<Job>();

/** Returns the job of the caller. Work that outlives its job has none, unless it is retried. */
export function currentJob(): Job | undefined {
  const job = storage.getStore();
  return job?.isInCharge === true ? job : undefined;
}

/**
 * Lets the running job complete without a call that its integration has deferred. Otherwise the job
 * runs again, even if it catches the error. Once the errors of all deferred calls of a connection
 * are dismissed, its later calls are sent again.
 *
 * @param error The error of the call, or an error that has it among its causes.
 * @returns Whether the error is such a deferral. Outside a job, it is always `false`.
 */
export function dismissDeferral(error: unknown): boolean {
  return currentJob()?.dismiss(error) ?? false;
}

/** One run of a job. */
export class Job<P = unknown> {
  /** Whether this run should wait in its worker, because the former one ignored its deferral. */
  readonly mustWait: boolean;
  /** Whether a former run has made calls that this one repeats. */
  readonly repeatsCalls: boolean;
  readonly #options: JobOptions<P>;
  readonly #standing: Standing;
  readonly #label: string;
  readonly #usedIds: UsedIds;
  readonly #interruptions: Interruptions<P>;
  readonly #holds: OwnHold[] = [];
  readonly #waiting = new Map<ParsedRequest, Call>();
  /** Ends the present waits. Later ones get a new controller. */
  #abort = new AbortController();
  /** Set once the run may make no further call. Returns the error of such a call. */
  #refusal: (() => unknown) | undefined;
  /** When that ends, so that code which retries forever can finish. */
  #refusesUntil = 0;
  #isHandedBack = false;
  #isRunning = false;

  constructor(options: JobOptions<P>) {
    const { tickets, usedIds, mustWait, repeatsCalls, look } = parseHandover(options.handover);
    this.mustWait = mustWait;
    this.repeatsCalls = repeatsCalls;
    const run = {
      isRunning: () => this.#isRunning,
      mayDefer: () => this.#isRunning && !this.#interruptions.wasOutlasted,
      hasOpenCall: () => [...this.#waiting.values()].some(({ wait }) => !wait.isDeferred),
    };
    this.#standing = new Standing(options, run, { tickets, look });
    this.#options = options;
    this.#label = cutToText(options.label ?? "");
    this.#usedIds = usedIds;
    this.#interruptions = new Interruptions(options.progress);
  }

  /**
   * Whether calls in the context of this run belong to it. That ends some time after it is handed
   * back, because a timer or a pool that it has started may serve the whole process.
   */
  get isInCharge(): boolean {
    return this.#isRunning || (this.#isHandedBack && clock.now() < this.#refusesUntil);
  }

  get scoping(): ParsedJobScoping | undefined {
    return this.#options.scoping;
  }

  /** Number of requests that got their slot in this run. */
  get calls(): number {
    return this.#standing.calls;
  }

  /** The lanes in which it has asked or looked. */
  get members(): Iterable<Member> {
    return this.#standing.members.values();
  }

  /** Set while the run is interrupted. Later progress may skip work, so it is not safe to store. */
  get rollback(): Rollback<P> | undefined {
    const { first } = this.#interruptions;
    return first && { progress: first.progress as P };
  }

  /** What the next run needs if this one ends now. */
  get handover(): Handover {
    const usedIds = this.#usedIds.toString();
    return {
      tickets: Object.fromEntries(this.#standing.tickets),
      ...(usedIds !== "" && { usedIds }),
      ...(this.#interruptions.wasOutlasted && { mustWait: true }),
      ...(this.mustWait && this.calls === 0 && { mustWait: true }),
    };
  }

  /** Runs `fn` in the context of the job. */
  async run<T>(fn: () => T): Promise<Awaited<T>> {
    const { cancellation } = this.#options;
    const unwatch =
      cancellation &&
      onAbort(cancellation, () => {
        this.#endWaits(cancellation.reason);
      });
    this.#isRunning = true;
    try {
      return await storage.run(this, fn);
    } finally {
      this.#isRunning = false;
      unwatch?.();
      this.#standing.leave();
      for (const hold of this.#holds.splice(0)) hold.lose(JOB_HAS_ENDED);
    }
  }

  /** Runs the code of the job, and returns what the integration must report. It never rejects. */
  settle<T>(fn: () => T): Promise<Outcome<Awaited<T>, P>> {
    return this.run(async () => {
      let ending: Ending<Awaited<T>>;
      try {
        if (this.#standing.looks) await this.#lookAgain();
        ending = { kind: "returned", value: await fn() };
      } catch (error) {
        ending = { kind: "failed", error };
      }
      return this.#handBack(ending) ?? ending;
    });
  }

  /** Ends the present waits with `reason`, and later calls too for `ECHO_MS`. */
  stop(reason: unknown): void {
    this.#endCalls(reason, () => reason);
  }

  /** Lets the waiting calls ask again, because their patience has changed. */
  reconsider(): void {
    for (const { wait } of this.#waiting.values()) wait.reconsider();
  }

  /** Forgets an imposed deferral. Returns whether `error` is one, or was caused by one. */
  dismiss(error: unknown): boolean {
    return this.#isRunning && this.#interruptions.dismiss(error);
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

  /** Sends a waiting request of the job through the client of `sender`. */
  async wait<T>(
    connection: AnyConnection,
    options: AcquireOptions,
    start: Start<T>,
    sender: Sender,
  ): Promise<Awaited<T>> {
    const asked = parseRequest(connection, options, this.scoping);
    // The call may have to ask again after its wait.
    connection = snapshotConnection(connection);
    options = snapshot(options);
    const key = keyOf(asked);
    const refusal =
      this.#refuse() ?? this.#interruptions.echo(this.#defersAllCalls ? undefined : key);
    if (refusal !== undefined) return await failSoon(refusal, asked);
    const ticket = asked.ticket === undefined ? this.#standing.tickets.get(key) : undefined;
    const filled = this.#fill(connection, options, ticket);
    let request = this.#usedIds.renew(parseRequest(connection, filled, this.scoping));
    const { causeWatcher } = this.#options;
    if (causeWatcher && (options.niceness ?? connection.niceness) === undefined)
      request = { ...request, causeWatcher };
    const isPatient = asked.maxWaitNanos === undefined && asked.deferAfterNanos === undefined;
    const holding = isPatient ? this.#standing.holdBack(request, sender) : undefined;
    const held = holding && (await holding);
    if (held !== undefined && this.#isRunning) {
      this.#interruptions.addDeferral(key, held);
      throw held.error;
    }
    const call = this.#standing.call(request, options, sender);
    const end = this.#beginWait(asked, call);
    try {
      return await call.wait.run((permit) => {
        end();
        call.granted();
        this.#usedIds.add(asked);
        return start(permit);
      });
    } catch (error) {
      if (!this.#waiting.has(asked)) throw error;
      end();
      if (error instanceof InvalidRequestError && error.field === "ticket" && call.dropTicket())
        return await this.wait(connection, options, start, sender);
      // A process that shuts down may close its client before its jobs have ended.
      if (error instanceof ClosedError) this.#interruptions.addAbort(error);
      if (error instanceof UnavailableError) this.#usedIds.add(asked);
      if (options.signal?.aborted === true && call.hasStayed())
        this.#interruptions.addDeferral(key, Deferral.blind("the call was aborted in its wait"));
      const deferral = call.deferralOf(error);
      if (deferral === undefined || !isPatient) throw error;
      // The job has ended without this call, so no later run would make it.
      if (!this.#isRunning && call.wait.patience !== undefined)
        return await this.wait(connection, options, start, sender);
      this.#interruptions.addDeferral(key, deferral);
      throw error;
    }
  }

  /** Sends a request of the job that never waits through `enter`, the method of a client. */
  async try<T, R>(
    asked: ParsedRequest,
    connection: AnyConnection,
    options: TryOptions,
    start: Start<T>,
    enter: Enter<T, R>,
  ): Promise<R> {
    const refusal =
      this.#refuse() ?? (this.#defersAllCalls ? this.#interruptions.echo() : undefined);
    if (refusal !== undefined) return await failSoon(refusal, asked);
    const niceness = this.#nicenessOf(connection, options) ?? asked.niceness;
    const request = this.#usedIds.renew({
      ...asked,
      niceness,
      label: options.label ?? this.#label,
    });
    return await enter(request, (permit) => {
      this.#standing.calls += 1;
      this.#usedIds.add(asked);
      return start(permit);
    });
  }

  /** Whether a deferral stops all calls. Before its first call, a job has nothing to clean up. */
  get #defersAllCalls(): boolean {
    return this.calls === 0 && this.#options.deferEagerly !== true;
  }

  #nicenessOf(connection: AnyConnection, options: TryOptions): number | undefined {
    return options.niceness ?? connection.niceness ?? this.#options.niceness;
  }

  #fill(connection: AnyConnection, own: AcquireOptions, ticket: string | undefined) {
    const { signal } = this.#abort;
    return {
      ...own,
      niceness: this.#nicenessOf(connection, own),
      label: own.label ?? this.#label,
      signal: own.signal ? AbortSignal.any([own.signal, signal]) : signal,
      ...(ticket !== undefined && { ticket }),
    };
  }

  async #lookAgain(): Promise<void> {
    const found = await this.#standing.lookAgain(this.#abort.signal);
    if (found === undefined) return;
    this.#interruptions.addDeferral(...found);
    throw found[1].error;
  }

  /** Returns the error for a call after the end of all calls, and records it. */
  #refuse(): unknown {
    if (this.#refusal === undefined || clock.now() >= this.#refusesUntil) return undefined;
    const error = this.#refusal();
    this.#interruptions.addAbort(error);
    return error;
  }

  #endCalls(reason: unknown, refusal: () => unknown): void {
    this.#refusal = refusal;
    this.#refusesUntil = clock.now() + ECHO_MS;
    this.#endWaits(reason);
  }

  /** The result ends the wait. */
  #beginWait(request: ParsedRequest, call: Call): () => void {
    this.#waiting.set(request, call);
    if (this.#waiting.size === 1 && this.#isRunning) this.#options.onWaitBegin?.(call.member);
    return () => {
      this.#waiting.delete(request);
      call.end();
      if (this.#waiting.size === 0) this.#options.onWaitEnd?.();
    };
  }

  #endWaits(reason: unknown): void {
    if (this.#waiting.size === 0) return;
    this.#interruptions.addAbort(reason);
    // Their grants may be on their way.
    for (const request of this.#waiting.keys()) this.#usedIds.add(request);
    const abort = this.#abort;
    this.#abort = new AbortController();
    abort.abort(reason);
  }

  /** Ends the calls of a run that has been interrupted. Returns `undefined` for any other run. */
  #handBack(ending: Ending<unknown>): Interrupted<P> | undefined {
    const thrown = ending.kind === "failed" ? ending.error : undefined;
    const { cancellation, hasMoved } = this.#options;
    const record = this.#interruptions;
    if (ending.kind === "failed" && hasMoved?.(thrown) === true) return undefined;
    if (record.first !== undefined && cancellation?.aborted === true)
      record.addAbort(cancellation.reason);
    const deferral = record.abort ? undefined : (record.first?.deferral ?? Deferral.in(thrown));
    if (record.first === undefined && deferral === undefined) return undefined;
    const error = deferral?.error ?? record.abort?.error;
    const rollback = record.hasPropagated(thrown) ? undefined : this.rollback;
    this.#isHandedBack = true;
    this.#endCalls(error, () => deferral?.echo().error ?? error);
    const { delaySeconds = 0, turnSeconds = 0, look } = deferral ?? {};
    return {
      kind: deferral === undefined ? "aborted" : "deferred",
      error,
      delaySeconds,
      turnSeconds,
      handover: { ...this.handover, ...(look && { look }) },
      rollback,
    };
  }
}

/** Fails a request without a node. A loop that retries it must not starve the event loop. */
async function failSoon(error: unknown, { signal }: ParsedRequest): Promise<never> {
  await nextTurn();
  signal?.throwIfAborted();
  throw error;
}
