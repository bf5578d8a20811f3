/** Runs one attempt of an activity as a job. */
import {
  ApplicationFailure,
  ApplicationFailureCategory,
  type Headers,
  type PayloadConverter,
} from "@temporalio/common";

import { onAbort } from "../abort.js";
import type { ThrottleError } from "../errors.js";
import { Job, type Interrupted } from "../job.js";
import { nicenessOf, scopingOf, type Codecs } from "./headers.js";
import { Heartbeats, type ActivityContext } from "./heartbeats.js";
import type { ActivitySlots } from "./slots.js";

/** A shorter wait is only the round trip to a node, so the activity keeps its slot. */
const LEND_AFTER_MS = 50;
/** The part of the start-to-close time-out that is kept for the work after a wait. */
const WORK_SHARE = 0.2;
/** How long an activity may wait if its worker is full of waiting ones, or has cancelled it. */
const BRIEF_WAIT_SECONDS = 2;
/** The longest delay that `setTimeout` accepts. It is also less than the longest wait. */
const MAX_TIMER_MS = 0x7fff_ffff;

/** The state that the attempts of one worker share. */
export interface WorkerState {
  /** Not set if the SDK cannot lend slots. */
  readonly slots: ActivitySlots | undefined;
  readonly maxWaiting: number;
  readonly heartbeatMs: number;
  readonly defaultNiceness: number;
  /** The attempts that have a waiting request, without local activities. */
  readonly waiting: Set<Attempt>;
  converter: PayloadConverter;
  codecs: Codecs;
}

export class Attempt {
  readonly #context: ActivityContext;
  readonly #worker: WorkerState;
  readonly #heartbeats: Heartbeats;
  readonly #cancellation = new AbortController();
  /** When the attempt and the whole activity time out, by `performance.now`. */
  readonly #attemptEndsAt: number;
  readonly #activityEndsAt: number;
  #lendTimer: NodeJS.Timeout | undefined;
  #endLoan: (() => void) | undefined;
  /** Whether the grace time of the worker is over, and another one can take the activity. */
  #mustLeaveWorker = false;
  #isFirstWait = true;

  constructor(context: ActivityContext, worker: WorkerState) {
    this.#context = context;
    this.#worker = worker;
    this.#heartbeats = new Heartbeats(context, worker.converter, worker.heartbeatMs);
    const { startToCloseTimeoutMs, scheduleToCloseTimeoutMs, scheduledTimestampMs } = context.info;
    const now = performance.now();
    const ageMs = Math.max(Date.now() - scheduledTimestampMs, 0);
    this.#attemptEndsAt = now + orInfinity(startToCloseTimeoutMs);
    this.#activityEndsAt = now + orInfinity(scheduleToCloseTimeoutMs) - ageMs;
  }

  async run(headers: Headers, activity: () => Promise<unknown>): Promise<unknown> {
    const [context, heartbeats] = [this.#context, this.#heartbeats];
    const { codecs, defaultNiceness } = this.#worker;
    const job: Job = new Job({
      niceness: (await nicenessOf(headers, context, codecs)) ?? defaultNiceness,
      scoping: await scopingOf(headers, context, codecs),
      label: labelOf(context.info),
      cancellation: this.#cancellation.signal,
      handover: heartbeats.handover,
      progress: () => heartbeats.details,
      hasMoved: completesLater,
      // A local activity has slots of its own kind, and no heartbeats that could carry a ticket.
      ...(!context.info.isLocal && {
        deferAfterSeconds: () => this.#deferAfterSeconds(job),
        onWaitBegin: this.#beginWait.bind(this),
        onWaitEnd: this.#endWait.bind(this),
      }),
    });
    heartbeats.rollback = () => job.rollback;
    const unwatch = this.#watchForEnd(job);
    const outcome = await job.settle(activity);
    unwatch();
    // A wait that ends later must not send a heartbeat after the last details.
    this.#stopWaiting();
    if (outcome.kind === "returned") return outcome.value;
    if (outcome.kind !== "failed") throw this.#handBack(job, outcome);
    // A request that still waits would make its call for an attempt that has failed.
    if (!completesLater(outcome.error))
      job.stop(new Error("the attempt of the activity has failed"));
    heartbeats.leave(undefined);
    throw outcome.error;
  }

  /** Ends the waits when the attempt is cancelled or times out. The result stops watching. */
  #watchForEnd(job: Job): () => void {
    const { cancellationSignal } = this.#context;
    const cancel = () => {
      const reason: unknown = cancellationSignal.reason;
      if (reason instanceof Error && reason.message === "WORKER_SHUTDOWN") {
        // The last attempt cannot move to another worker, so its calls are made here or never.
        if (this.#attemptsLeft() === 0) return;
        this.#mustLeaveWorker = true;
      }
      this.#cancellation.abort(reason);
    };
    if (cancellationSignal.aborted) cancel();
    const removeCallback = onAbort(cancellationSignal, cancel);
    // The server reports a time-out only in its answer to a later heartbeat.
    const timeOut = () => {
      const message = "the activity has timed out, so it makes no further call";
      job.stop(ApplicationFailure.retryable(message, "TurnstileTimedOut"));
    };
    const leftMs = Math.min(this.#attemptEndsAt, this.#activityEndsAt) - performance.now();
    const timer = leftMs > MAX_TIMER_MS ? undefined : setTimeout(timeOut, Math.max(leftMs, 0));
    return () => {
      removeCallback();
      clearTimeout(timer);
    };
  }

  #deferAfterSeconds({ mustWait }: Job): number | undefined {
    if (this.#attemptsLeft() === 0 || (mustWait && !this.#mustLeaveWorker)) return undefined;
    const { waiting, maxWaiting } = this.#worker;
    // Making room is not worth a limited attempt, or calls that the next attempt would repeat.
    const isFreeToDefer = this.#isFirstWait && this.#attemptsLeft() === Infinity;
    const isBrief = this.#mustLeaveWorker || (isFreeToDefer && waiting.size >= maxWaiting);
    const seconds = Math.min(this.#secondsToWait(), isBrief ? BRIEF_WAIT_SECONDS : Infinity);
    return seconds * 1000 > MAX_TIMER_MS ? undefined : seconds;
  }

  /** Returns how long a request can wait before another attempt is the better chance. */
  #secondsToWait(): number {
    if (this.#activityEndsAt <= this.#attemptEndsAt) return Infinity;
    const workMs = this.#context.info.startToCloseTimeoutMs * WORK_SHARE;
    return Math.max(this.#attemptEndsAt - workMs - performance.now(), 0) / 1000;
  }

  /** Returns `undefined` if the SDK does not report the retry policy. */
  #attemptsLeft(): number | undefined {
    const { retryPolicy, attempt } = this.#context.info;
    return retryPolicy && Math.max(orInfinity(retryPolicy.maximumAttempts ?? 0) - attempt, 0);
  }

  #beginWait(): void {
    this.#isFirstWait = false;
    this.#worker.waiting.add(this);
    this.#heartbeats.start();
    const lend = () => {
      this.#endLoan = this.#worker.slots?.lend() ?? (() => undefined);
    };
    this.#lendTimer = setTimeout(lend, LEND_AFTER_MS);
  }

  #endWait(): void {
    const wasLong = this.#endLoan !== undefined;
    this.#stopWaiting();
    if (wasLong) this.#heartbeats.renew();
  }

  #stopWaiting(): void {
    this.#worker.waiting.delete(this);
    this.#heartbeats.stop();
    clearTimeout(this.#lendTimer);
    this.#endLoan?.();
    this.#endLoan = undefined;
  }

  /** Returns the failure of an interrupted attempt. Temporal retries a deferral at its turn. */
  #handBack(job: Job, outcome: Interrupted<unknown>): unknown {
    const { kind, error, delaySeconds, rollback } = outcome;
    const isDeferred = kind === "deferred" || this.#mustLeaveWorker;
    // Parallel calls end after the deferral of their siblings, so every attempt would repeat them.
    const isFutile = kind === "deferred" && job.calls > 0 && this.#heartbeats.losesAll(rollback);
    const handover = isFutile ? { ...outcome.handover, mustWait: true as const } : outcome.handover;
    const canHandOver = isDeferred && !this.#context.info.isLocal;
    this.#heartbeats.leave(rollback, canHandOver ? handover : undefined);
    if (!isDeferred) return error;
    return ApplicationFailure.create({
      message: this.#mustLeaveWorker ? "the worker is shutting down" : this.#messageOf(error),
      type: "TurnstileDeferred",
      // A delay of 0 would select the delay of the retry policy.
      nextRetryDelay: Math.max(Math.round(delaySeconds * 1000), 1),
      category: ApplicationFailureCategory.BENIGN,
    });
  }

  /** A deferral names its connection and scope, and Temporal stores messages without the codec. */
  #messageOf(deferral: unknown): string {
    const { message, reason } = deferral as ThrottleError;
    return this.#worker.codecs.list.length === 0 ? message : `a call is deferred (${reason})`;
  }
}

/** Another process completes such an activity, so Temporal would not run it again. */
function completesLater(error: unknown): boolean {
  return error instanceof Error && error.name === "CompleteAsyncError";
}

/** The id comes last, because a long label loses its end. */
function labelOf(info: ActivityContext["info"]): string {
  const { activityType, activityId, workflowType = "", workflowExecution } = info;
  const workflowId = workflowExecution?.workflowId ?? "";
  if (workflowId === "") return `${activityType}/${activityId}`;
  return `${activityType} in ${workflowType}/${workflowId}`;
}

/** Temporal writes 0 for a bound that is not set. */
function orInfinity(bound: number): number {
  return bound > 0 ? bound : Infinity;
}
