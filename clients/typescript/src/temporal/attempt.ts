/** Runs one attempt of an activity as a job. */
import {
  ApplicationFailure,
  ApplicationFailureCategory,
  defaultPayloadConverter,
  type Headers,
  type PayloadConverter,
} from "@temporalio/common";

import { onAbort } from "../abort.js";
import { Job, type Interrupted } from "../job.js";
import { parseJobScoping, type ParsedJobScoping } from "../scoping.js";
import { Heartbeats, type ActivityContext } from "./heartbeats.js";
import { isNiceness, MAX_NICENESS, NICENESS_HEADER, nicenessOfPriority } from "./niceness.js";
import { SCOPING_HEADER, SCOPING_MEMO } from "./scoping.js";
import type { ActivitySlots } from "./slots.js";

/** A shorter wait is only the round trip to a node, so the activity keeps its slot. */
const LEND_AFTER_MS = 50;
/** The part of the start-to-close time-out that is kept for the work after a wait. */
const WORK_SHARE = 0.2;
/** How long an activity may wait in its own slot when the worker is full of waiting ones. */
const CROWDED_WAIT_SECONDS = 2;
/** The longest delay that `setTimeout` accepts. It is also less than the longest wait. */
const MAX_TIMER_MS = 0x7fff_ffff;

/** The state that the attempts of one worker share. */
export interface WorkerState {
  readonly slots: ActivitySlots;
  readonly maxWaiting: number;
  readonly heartbeatMs: number;
  /** Aborted when the worker begins to shut down. */
  readonly stopping: AbortSignal;
  /** The attempts that have a waiting request, without local activities. */
  readonly waiting: Set<Attempt>;
  converter: PayloadConverter;
}

export class Attempt {
  readonly #context: ActivityContext;
  readonly #worker: WorkerState;
  readonly #heartbeats: Heartbeats;
  readonly #abort = new AbortController();
  /** When the attempt and the whole activity time out, by `performance.now`. */
  readonly #attemptEndsAt: number;
  readonly #activityEndsAt: number;
  #lendTimer: NodeJS.Timeout | undefined;
  #endLoan: (() => void) | undefined;
  #hasLeftWorker = false;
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
    const job = new Job({
      niceness: this.#niceness(headers),
      scoping: scopingOf(headers),
      label: labelOf(this.#context.info),
      handover: { tickets: this.#heartbeats.tickets },
      // A local activity has slots of its own kind, and no heartbeats that could carry a ticket.
      ...(!this.#context.info.isLocal && {
        deferAfterSeconds: () => this.#deferAfterSeconds(),
        onWaitBegin: this.#beginWait.bind(this),
        onWaitEnd: this.#endWait.bind(this),
      }),
    });
    onAbort(this.#abort.signal, () => {
      job.stop(this.#abort.signal.reason);
    });
    const unwatch = this.#watchForEnd();
    try {
      const outcome = await job.settle(activity);
      if (outcome.kind === "returned") return outcome.value;
      // A request that still waits would make its call for an attempt that has failed.
      this.#abort.abort(new Error("the attempt of the activity has failed"));
      this.#heartbeats.stop();
      throw outcome.kind === "failed" ? outcome.error : this.#failure(outcome);
    } finally {
      unwatch();
      this.#endWait();
    }
  }

  #niceness(headers: Headers): number | undefined {
    const header = headers[NICENESS_HEADER];
    if (header === undefined) return nicenessOfPriority(this.#context.info.priority?.priorityKey);
    const niceness = defaultPayloadConverter.fromPayload(header);
    if (isNiceness(niceness)) return niceness;
    throw ApplicationFailure.nonRetryable(
      `niceness in the workflow's memo is ${JSON.stringify(niceness)}: ` +
        `it must be an integer from 0 to ${MAX_NICENESS}`,
      "TurnstileBadNiceness",
    );
  }

  /** Ends all waits when the attempt is cancelled or times out. The result stops watching. */
  #watchForEnd(): () => void {
    const { cancellationSignal } = this.#context;
    const cancel = () => {
      this.#abort.abort(cancellationSignal.reason);
    };
    if (cancellationSignal.aborted) cancel();
    const removeCallback = onAbort(cancellationSignal, cancel);
    // The server reports a time-out only in its answer to a later heartbeat.
    const timeOut = () => {
      const message = "the activity has timed out, so it makes no further call";
      this.#abort.abort(ApplicationFailure.retryable(message, "TurnstileTimedOut"));
    };
    const leftMs = Math.min(this.#attemptEndsAt, this.#activityEndsAt) - performance.now();
    const timer = leftMs > MAX_TIMER_MS ? undefined : setTimeout(timeOut, Math.max(leftMs, 0));
    return () => {
      removeCallback();
      clearTimeout(timer);
    };
  }

  #deferAfterSeconds(): number | undefined {
    if (this.#attemptsLeft() === 0) return undefined;
    const { waiting, maxWaiting } = this.#worker;
    // Making room is not worth a limited attempt, or calls that the next attempt would repeat.
    const isFreeToDefer = this.#isFirstWait && this.#attemptsLeft() === Infinity;
    const isCrowded = isFreeToDefer && waiting.size >= maxWaiting;
    const seconds = Math.min(this.#secondsToWait(), isCrowded ? CROWDED_WAIT_SECONDS : Infinity);
    return seconds * 1000 > MAX_TIMER_MS ? undefined : seconds;
  }

  /** Returns how long a request can wait before another attempt is the better chance. */
  #secondsToWait(): number {
    if (this.#activityEndsAt <= this.#attemptEndsAt) return Infinity;
    const workMs = this.#context.info.startToCloseTimeoutMs * WORK_SHARE;
    return Math.max(this.#attemptEndsAt - workMs - performance.now(), 0) / 1000;
  }

  #attemptsLeft(): number {
    const { retryPolicy, attempt } = this.#context.info;
    return Math.max(orInfinity(retryPolicy?.maximumAttempts ?? 0) - attempt, 0);
  }

  #beginWait(): void {
    this.#isFirstWait = false;
    this.#worker.waiting.add(this);
    this.#heartbeats.start();
    this.#lendTimer = setTimeout(this.#lendSlot.bind(this), LEND_AFTER_MS);
  }

  #lendSlot(): void {
    const { slots, stopping } = this.#worker;
    const leave = () => {
      // The last attempt cannot move to another worker, so it uses the grace time of this one.
      if (this.#attemptsLeft() === 0 || this.#abort.signal.aborted) return;
      this.#hasLeftWorker = true;
      this.#abort.abort(new Error("the worker is shutting down"));
    };
    const takeBack = slots.lend();
    const removeCallback = onAbort(stopping, leave);
    this.#endLoan = () => {
      takeBack();
      removeCallback();
    };
    if (stopping.aborted) leave();
  }

  #endWait(): void {
    this.#worker.waiting.delete(this);
    this.#heartbeats.stop();
    clearTimeout(this.#lendTimer);
    if (this.#endLoan === undefined) return;
    this.#endLoan();
    this.#endLoan = undefined;
    if (!this.#abort.signal.aborted) this.#heartbeats.renew();
  }

  /** Turns a deferral into a failure that Temporal retries at the job's turn. */
  #failure(deferral: Interrupted<unknown>): unknown {
    if (deferral.kind === "aborted" && !this.#hasLeftWorker) return deferral.error;
    if (!this.#context.info.isLocal) this.#heartbeats.leave(deferral.handover.tickets);
    return ApplicationFailure.create({
      message: (deferral.error as Error).message,
      type: "TurnstileDeferred",
      // A delay of 0 would select the delay of the retry policy.
      nextRetryDelay: Math.max(Math.round(deferral.delaySeconds * 1000), 1),
      category: ApplicationFailureCategory.BENIGN,
    });
  }
}

/** The id comes last, because a long label loses its end. */
function labelOf(info: ActivityContext["info"]): string {
  const { activityType, activityId, workflowType = "", workflowExecution } = info;
  const workflowId = workflowExecution?.workflowId ?? "";
  if (workflowId === "") return `${activityType}/${activityId}`;
  return `${activityType} in ${workflowType}/${workflowId}`;
}

function scopingOf(headers: Headers): ParsedJobScoping | undefined {
  const header = headers[SCOPING_HEADER];
  if (header === undefined) return undefined;
  try {
    return parseJobScoping(`memo.${SCOPING_MEMO}`, defaultPayloadConverter.fromPayload(header));
  } catch (error) {
    throw ApplicationFailure.nonRetryable((error as Error).message, "TurnstileBadScoping");
  }
}

/** Temporal writes 0 for a bound that is not set. */
function orInfinity(bound: number): number {
  return bound > 0 ? bound : Infinity;
}
