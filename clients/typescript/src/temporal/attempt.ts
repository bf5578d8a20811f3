/** Runs one attempt of an activity as a job. */
import {
  ApplicationFailure,
  ApplicationFailureCategory,
  CancelledFailure,
  type Headers,
  type PayloadConverter,
} from "@temporalio/common";

import { onAbort } from "../abort.js";
import { clock } from "../clock.js";
import type { ThrottleError } from "../errors.js";
import { Job, type Interrupted } from "../job.js";
import { MAX_TIMER_MS } from "../jobs/alarm.js";
import type { Member } from "../jobs/lane.js";
import { ROUND_TRIP_MS } from "../jobs/wait.js";
import type { WaitingRoom } from "../jobs/waiting_room.js";
import { warnOnce, type ReserveWatcher } from "./advice.js";
import type { ClosedWorkflows } from "./closed_workflows.js";
import { nicenessOf, scopingOf, type Codecs } from "./headers.js";
import { Heartbeats, type ActivityContext } from "./heartbeats.js";
import { DEFERRED_TYPE, Patience } from "./patience.js";
import { ActivitySeat, type Seats } from "./seats.js";

/** An activity begins only if it has this many times as long as recent ones of its type took. */
const DURATION_MARGIN = 1.25;
/** The weight that the longest duration of a type keeps with each shorter one. */
const DURATION_DECAY = 0.9;
/** How long an activity may wait if its worker has cancelled it. */
const BRIEF_WAIT_SECONDS = 2;
/** A shorter wait in a slot is not worth a warning. */
const NOTABLE_WAIT_MS = 1000;
/** The bounds of the time after which an activity returns to a worker that had no room for it. */
const MIN_RETURN_SECONDS = 2;
const MAX_RETURN_SECONDS = 900;

/** The state that the attempts of one worker share. */
export interface WorkerState {
  /** Not set if the worker lends no slots. */
  readonly lending: { readonly seats: Seats; readonly workflows: ClosedWorkflows } | undefined;
  readonly deferEagerly: boolean;
  /** Not set if the user has chosen the default niceness. */
  readonly reserves: ReserveWatcher | undefined;
  readonly maxWaiting: number;
  readonly heartbeatMs: number;
  readonly defaultNiceness: number;
  /** It has no local activities. */
  readonly room: WaitingRoom;
  /** About the longest recent time from a first call to the end, by the type of the activity. */
  readonly durationsMs: Map<string, number>;
  /** Returns the rest of the grace time. It is endless until the worker begins to shut down. */
  graceMs: () => number;
  converter: PayloadConverter;
  codecs: Codecs;
}

export class Attempt {
  readonly #context: ActivityContext;
  readonly #worker: WorkerState;
  readonly #heartbeats: Heartbeats;
  readonly #cancellation = new AbortController();
  readonly #patience: Patience;
  /** Whether the attempt makes room for other activities, by lending its slot or by a deferral. */
  readonly #yields: boolean;
  #seat: ActivitySeat | undefined;
  #waitBeganAt: number | undefined;
  #unwatchWait: (() => void) | undefined;
  /** Whether it has found neither a seat nor room to wait for one. */
  #isTurnedAway = false;
  #firstCallAt: number | undefined;
  /** Whether the grace time of the worker is over, and another one can take the activity. */
  #mustLeaveWorker = false;

  constructor(context: ActivityContext, worker: WorkerState) {
    this.#context = context;
    this.#worker = worker;
    this.#heartbeats = new Heartbeats(context, worker.converter, worker.heartbeatMs);
    const { deferEagerly, lending } = worker;
    this.#patience = new Patience(context.info, deferEagerly);
    const isSafe = lending !== undefined && this.#patience.lacks.length === 0;
    this.#yields = !context.info.isLocal && (isSafe || deferEagerly);
  }

  async run(headers: Headers, activity: () => Promise<unknown>): Promise<unknown> {
    const [context, heartbeats] = [this.#context, this.#heartbeats];
    const { codecs, defaultNiceness, deferEagerly, lending, reserves, room } = this.#worker;
    const stated = await nicenessOf(headers, context, codecs);
    const [niceness, scoping] = [
      stated ?? defaultNiceness,
      await scopingOf(headers, context, codecs),
    ];
    if (lending && !context.info.isLocal) this.#seat = new ActivitySeat(lending.seats, niceness);
    // Another order of the calls could make an attempt time out that cannot be spared.
    const isPlain = this.#savesAttempts && !deferEagerly;
    const job: Job = new Job({
      ...{ niceness, scoping, deferEagerly, isPlain },
      label: labelOf(context.info),
      causeWatcher: stated === undefined ? reserves : undefined,
      cancellation: this.#cancellation.signal,
      handover: heartbeats.handover,
      progress: () => heartbeats.details,
      hasMoved: completesLater,
      // A local activity has slots of its own kind, and no heartbeats that could carry a ticket.
      ...(!context.info.isLocal && {
        room: isPlain ? undefined : room,
        seat: this.#yields ? this.#seat : undefined,
        deferAfterSeconds: (member) => this.#deferAfterSeconds(job, member),
        holdsBack: (member) => this.#holdsBack(job, member),
        // The lent slots of that backlog have started the time-out of this attempt early.
        passesBacklog: ({ lane }) =>
          !this.#yields && room.waitingIn(lane.key) > (lending?.seats.slots.count ?? Infinity),
        onAnswer: (_member, _seconds, error) => {
          if (error === undefined) this.#begin();
        },
        onWaitBegin: this.#beginWait.bind(this),
        onWaitEnd: this.#endWait.bind(this),
      }),
    });
    heartbeats.rollback = () => job.rollback;
    const unwatch = this.#watchForEnd(job);
    const outcome = await job.settle(activity);
    unwatch();
    this.#seat?.end();
    this.#noteDuration();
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
        if (this.#patience.attemptsLeft === 0) return;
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
    const timers = [
      timerAt(this.#patience.endsAt, timeOut),
      timerAt(this.#savesAttempts ? this.#patience.lastAt : Infinity, job.reconsider.bind(job)),
    ];
    return () => {
      removeCallback();
      timers.forEach(clock.clearTimeout);
    };
  }

  /** Whether attempts are limited. An attempt then uses all its time, whatever a node estimates. */
  get #savesAttempts(): boolean {
    return this.#patience.attemptsLeft < Infinity;
  }

  #deferAfterSeconds(job: Job, member: Member): number | undefined {
    const now = clock.now();
    if (this.#mustLeaveWorker) return BRIEF_WAIT_SECONDS;
    if (job.mustWait) return undefined;
    if (this.#savesAttempts) return now + ROUND_TRIP_MS < this.#patience.lastAt ? undefined : 0;
    const mayRepeat = this.#worker.deferEagerly && !member.hasBegun && !job.repeatsCalls;
    if (this.#yields && (job.calls === 0 || mayRepeat) && !this.#hasRoomFor(member)) return 0;
    const latestAt = this.#yields && job.calls === 0 ? this.#beginsBy : this.#patience.lastAt;
    return latestAt - now > MAX_TIMER_MS ? undefined : Math.max(latestAt - now, 0) / 1000;
  }

  /** Whether another attempt must make the first call, although the limit may have capacity. */
  #holdsBack(job: Job, member: Member): boolean {
    // A call that cleans up is served.
    if (!this.#yields || job.calls > 0 || this.#cancellation.signal.aborted) return false;
    const now = clock.now();
    const waitedMs = now - (this.#waitBeganAt ?? now);
    if (this.#savesAttempts || job.mustWait || waitedMs < ROUND_TRIP_MS) return false;
    const hasNoSeat = this.#seat?.hasMissedGrant === true;
    this.#isTurnedAway = hasNoSeat && !this.#hasRoomFor(member);
    // Until one activity of its type has ended, it may need nearly all of its time.
    const beginsBy = this.#usualDurationMs > 0 ? this.#beginsBy : this.#patience.beginsBy(Infinity);
    const isLate = now >= beginsBy && (hasNoSeat || waitedMs > NOTABLE_WAIT_MS);
    const isEvicted = hasNoSeat && this.#seat?.isEvicted === true;
    return this.#isTurnedAway || isEvicted || isLate || this.#mayOutlastWorker;
  }

  /** Without lending, a worker that stops would not have more activities than slots. */
  get #mayOutlastWorker(): boolean {
    const { seats } = this.#worker.lending ?? {};
    const isExtra = seats !== undefined && seats.slots.usage.present > seats.slots.count;
    return this.#worker.graceMs() < (isExtra ? Infinity : this.#usualDurationMs * DURATION_MARGIN);
  }

  #hasRoomFor(member: Member): boolean {
    return this.#worker.room.hasRoomFor(member, this.#worker.maxWaiting);
  }

  get #beginsBy(): number {
    return this.#patience.beginsBy(this.#usualDurationMs * DURATION_MARGIN);
  }

  get #usualDurationMs(): number {
    return this.#worker.durationsMs.get(this.#context.info.activityType) ?? 0;
  }

  #noteDuration(): void {
    if (this.#firstCallAt === undefined) return;
    const ms = Math.max(clock.now() - this.#firstCallAt, this.#usualDurationMs * DURATION_DECAY);
    this.#worker.durationsMs.set(this.#context.info.activityType, ms);
  }

  #begin(): void {
    this.#firstCallAt ??= clock.now();
    if (!this.#yields) return;
    this.#seat?.keep();
    this.#unwatchWait?.();
  }

  #beginWait({ lane }: Member): void {
    this.#waitBeganAt = clock.now();
    this.#heartbeats.start();
    if (this.#seat === undefined) return;
    if (!this.#yields) {
      const timer = clock.setTimeout(this.#warnOfKeptSlot.bind(this), NOTABLE_WAIT_MS);
      this.#unwatchWait = clock.clearTimeout.bind(undefined, timer);
      return;
    }
    this.#seat.beginWait(lane);
    // A cancelled attempt must be able to clean up.
    if (this.#cancellation.signal.aborted) this.#seat.keep();
    if (this.#firstCallAt !== undefined) return;
    this.#unwatchWait = this.#worker.lending?.workflows.watch(this.#context, () => {
      this.#cancellation.abort(new CancelledFailure("NOT_FOUND"));
    });
  }

  #warnOfKeptSlot(): void {
    warnOnce(
      "TURNSTILE_KEPT_SLOT",
      `the activity ${this.#context.info.activityType} keeps its slot of the worker while it ` +
        `waits. To let other activities use the slot, give it ` +
        this.#patience.lacks.join(" and "),
    );
  }

  #endWait(): void {
    const waitedMs = clock.now() - (this.#waitBeganAt ?? Infinity);
    this.#stopWaiting();
    if (this.#yields) this.#seat?.endWait();
    if (waitedMs >= ROUND_TRIP_MS) this.#heartbeats.renew();
  }

  #stopWaiting(): void {
    this.#waitBeganAt = undefined;
    this.#heartbeats.stop();
    this.#unwatchWait?.();
  }

  #delaySeconds({ delaySeconds, turnSeconds }: Interrupted<unknown>): number {
    if (this.#savesAttempts) return turnSeconds;
    if (!this.#isTurnedAway) return delaySeconds;
    // A node knows nothing of seats. The activity returns before their queue has run empty.
    const seconds = Math.min((this.#seat?.queueMs ?? 0) / 1000, MAX_RETURN_SECONDS);
    return Math.max(delaySeconds, MIN_RETURN_SECONDS + seconds * Math.random());
  }

  /** Returns the failure of an interrupted attempt. Temporal retries a deferral at its turn. */
  #handBack(job: Job, outcome: Interrupted<unknown>): unknown {
    const { kind, error, rollback } = outcome;
    const isDeferred = kind === "deferred" || this.#mustLeaveWorker;
    // Parallel calls end after the deferral of their siblings, so every attempt would repeat them.
    const isFutile = kind === "deferred" && job.calls > 0 && this.#heartbeats.losesAll(rollback);
    const handover = {
      ...outcome.handover,
      ...(isFutile && { mustWait: true as const }),
      ...((job.calls > 0 || job.repeatsCalls) && { repeatsCalls: true }),
    };
    const canHandOver = isDeferred && !this.#context.info.isLocal;
    this.#heartbeats.leave(rollback, canHandOver ? handover : undefined);
    if (!isDeferred) return error;
    return ApplicationFailure.create({
      message: this.#mustLeaveWorker ? "the worker is shutting down" : this.#messageOf(error),
      type: DEFERRED_TYPE,
      // A delay of 0 would select the delay of the retry policy.
      nextRetryDelay: Math.max(Math.round(this.#delaySeconds(outcome) * 1000), 1),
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

/** `at` is by `clock.now`. */
function timerAt(at: number, callback: () => void): NodeJS.Timeout | undefined {
  const ms = at - clock.now();
  return ms > MAX_TIMER_MS ? undefined : clock.setTimeout(callback, Math.max(ms, 0));
}
