/**
 * Runs one attempt of an activity as a job. An activity makes way by failing its attempt with the
 * delay of the next one.
 */
import {
  ApplicationFailure,
  ApplicationFailureCategory,
  type Headers,
  type PayloadConverter,
} from "@temporalio/common";

import { onAbort } from "../base/abort.js";
import { clock } from "../base/clock.js";
import type { AnyConnection } from "../connection.js";
import type { Door, NoWay, Way } from "../jobs/door.js";
import { Job } from "../jobs/job.js";
import { namedConnection, type StatedConnection } from "../jobs/options.js";
import type { ReserveWatcher } from "./advice.js";
import { nicenessOf, scopingOf, type Codecs } from "./headers.js";
import { Heartbeats, type ActivityContext } from "./heartbeats.js";
import { nicenessOfPriority } from "./niceness.js";

const DEFERRED_TYPE = "TurnstileDeferred";

/** The part of its timeout that an activity may spend at the door. */
const STAY_SHARE = 0.1;
/** With less of its schedule-to-close timeout left, another attempt might come too late. */
const MIN_SECONDS_FOR_RETRY = 10;

type Info = ActivityContext["info"];

/** Returns the connection of an activity, or nothing if the activity should never make way. */
export type ConnectionOf = (args: unknown[], info: Info) => StatedConnection;

/** The state that the attempts of one worker share. */
export interface WorkerState {
  /** Local activities have slots of their own. */
  readonly doors: { readonly regular: Door; readonly local: Door };
  readonly makesWay: boolean;
  readonly patienceSeconds: number | undefined;
  readonly connectionOf: ConnectionOf | undefined;
  /** Not set if the user has chosen the default niceness. */
  readonly reserves: ReserveWatcher | undefined;
  readonly heartbeatMs: number;
  readonly defaultNiceness: number;
  converter: PayloadConverter;
  codecs: Codecs;
}

export class Attempt {
  readonly #context: ActivityContext;
  readonly #worker: WorkerState;
  readonly #heartbeats: Heartbeats;

  constructor(context: ActivityContext, worker: WorkerState) {
    this.#context = context;
    this.#worker = worker;
    this.#heartbeats = new Heartbeats(context, worker.converter, worker.heartbeatMs);
  }

  async run(headers: Headers, args: unknown[], activity: () => Promise<unknown>): Promise<unknown> {
    const context = this.#context;
    const { info } = context;
    const { codecs, connectionOf, defaultNiceness, doors, reserves } = this.#worker;
    const connection = await namedConnection(connectionOf?.bind(undefined, args, info), args[0]);
    const stated =
      (await nicenessOf(headers, context, codecs)) ??
      connection?.niceness ??
      nicenessOfPriority(info.priority?.priorityKey);
    const job = new Job({
      niceness: stated ?? defaultNiceness,
      scoping: await scopingOf(headers, context, codecs),
      label: labelOf(info),
      cancellation: cancellationOf(context),
      handover: this.#heartbeats.handover,
      causeWatcher: stated === undefined ? reserves : undefined,
    });
    if (info.isLocal) {
      const outcome = await doors.local.run(job, {}, activity);
      if ("value" in outcome) return outcome.value;
      throw deferredFailure(outcome.absence.seconds);
    }
    job.waitListeners.push(() => this.#heartbeats.beginWait());
    const outcome = await doors.regular
      .run(job, this.#wayOf(connection), activity)
      .finally(() => {
        this.#heartbeats.stop();
      })
      .catch((error: unknown) => {
        this.#heartbeats.restoreEnvelope();
        throw error;
      });
    if ("value" in outcome) return outcome.value;
    this.#heartbeats.handOver(outcome.absence.handover);
    // Temporal would fail the activity now if the next attempt were due after its deadline.
    throw deferredFailure(Math.min(outcome.absence.seconds, secondsLeft(info) / 2));
  }

  #wayOf(connection: AnyConnection | undefined): Way | NoWay {
    const { info } = this.#context;
    const { makesWay, patienceSeconds } = this.#worker;
    if (!makesWay || secondsLeft(info) < MIN_SECONDS_FOR_RETRY) return {};
    if (connection === undefined)
      return { remedy: "pass its connection as the first argument, or set connectionOf" };
    if (!hasUnlimitedAttempts(info))
      return { remedy: "give it unlimited attempts. That needs the server 1.28 or later" };
    return {
      connection,
      patienceSeconds,
      maxStayMs: orInfinity(info.startToCloseTimeoutMs) * STAY_SHARE,
      onStay: () => this.#heartbeats.beginWait(),
    };
  }
}

/** The message names no connection, because Temporal stores it without the codec. */
function deferredFailure(seconds: number): ApplicationFailure {
  return ApplicationFailure.create({
    message: "the activity waits for its turn under a rate limit",
    type: DEFERRED_TYPE,
    // A delay of 0 would select the delay of the retry policy.
    nextRetryDelay: Math.max(Math.round(seconds * 1000), 1),
    category: ApplicationFailureCategory.BENIGN,
  });
}

/** Leaves out the shutdown of the worker, which an activity can ignore in order to finish. */
function cancellationOf({ cancellationSignal }: ActivityContext): AbortSignal {
  const cancellation = new AbortController();
  const cancel = () => {
    const reason: unknown = cancellationSignal.reason;
    const isShutdown = reason instanceof Error && reason.message === "WORKER_SHUTDOWN";
    if (!isShutdown) cancellation.abort(reason);
  };
  if (cancellationSignal.aborted) cancel();
  else onAbort(cancellationSignal, cancel);
  return cancellation.signal;
}

/** Old SDKs and servers do not report the retry policy, nor does eager dispatch. */
function hasUnlimitedAttempts({ retryPolicy }: Info): boolean {
  if (retryPolicy === undefined) return false;
  const isFinal = retryPolicy.nonRetryableErrorTypes?.includes(DEFERRED_TYPE) === true;
  return !isFinal && orInfinity(retryPolicy.maximumAttempts ?? 0) === Infinity;
}

/** The rest of the schedule-to-close timeout. */
function secondsLeft({ scheduleToCloseTimeoutMs, scheduledTimestampMs }: Info): number {
  return (scheduledTimestampMs + orInfinity(scheduleToCloseTimeoutMs) - clock.date()) / 1000;
}

/** Temporal writes 0 for a bound that is not set. */
function orInfinity(bound: number): number {
  return bound > 0 ? bound : Infinity;
}

/** Returns the attempt's label. The id comes last, because a long label is truncated. */
function labelOf(info: Info): string {
  const { activityType, activityId, workflowType = "", workflowExecution } = info;
  const workflowId = workflowExecution?.workflowId ?? "";
  if (workflowId === "") return `${activityType}/${activityId}`;
  return `${activityType} in ${workflowType}/${workflowId}`;
}
