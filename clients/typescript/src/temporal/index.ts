/** Makes the activities of a Temporal worker wait for their turn without blocking the worker. */
/// <reference types="node" preserve="true" />
import { defaultPayloadConverter, type PayloadConverter } from "@temporalio/common";
import type { TunerHolder, WorkerOptions, WorkerPlugin } from "@temporalio/worker";

import { requireOfBundle } from "../base/bundled.js";
import { parseStrictOrder } from "../jobs/strict_order.js";
import { clock } from "../base/clock.js";
import { WorkerLanes } from "../jobs/worker_lanes.js";
import { warnOnce } from "../base/process_warning.js";
import { parseOptions } from "../arguments/request.js";
import { boolean, optional } from "../arguments/values.js";
import { ReserveWatcher } from "./advice.js";
import { Attempt, type WorkerState } from "./attempt.js";
import { ClosedWorkflows } from "./closed_workflows.js";
import { amendCommands, avoidEagerDispatch, protectHeaders } from "./commands.js";
import { canIntercept } from "./heartbeats.js";
import { DEFAULT_NICENESS, isNiceness, MAX_NICENESS } from "./niceness.js";
import sdk from "./sdk.cjs";
import { Seats } from "./seats.js";
import { ActivitySlots } from "./slots.js";

/** The oldest supported minor version of the SDK 1.x. */
const MIN_SDK_MINOR = 12;
/**
 * The oldest minor version that can lend slots, which needs a plugin to turn eager dispatch off.
 */
const MIN_LENDING_MINOR = 14;
/** The oldest minor version with an option to turn eager dispatch off, without a private hook. */
const MIN_EAGER_OPTION_MINOR = 22;
const PLUGIN_NAME = "turnstile";
/** How often a waiting activity hands a heartbeat to the SDK, which sends them at its own rate. */
const HEARTBEAT_MS = 5000;

/** The options of `withTurnstile`. */
export interface TemporalOptions {
  /**
   * Number of activities that may wait without counting against
   * `maxConcurrentActivityTaskExecutions`. One connection may use half of the waiting capacity that
   * other connections leave free. Further activities are deferred. Default: 1000.
   */
  maxWaitingActivities?: number | undefined;
  /**
   * Longest time between two heartbeats of a waiting activity, 0.1 to 60 seconds. An activity
   * learns of its cancellation by a heartbeat. Default: the SDK's own rate.
   */
  heartbeatSeconds?: number | undefined;
  /**
   * Niceness of activities that have neither a priority key nor a niceness in the memo.
   * Default: 2, which matches Temporal's default key 3.
   */
  defaultNiceness?: number | undefined;
  /**
   * Whether every waiting activity lends its slot, also without a heartbeat timeout, with limited
   * attempts, and in a worker with one slot. Activities can then time out or repeat calls where
   * they would not with plain `throttle`. Default: false.
   */
  deferEagerly?: boolean | undefined;
  /**
   * Whether all calls of one niceness start in the order in which they were made. No activity then
   * lends its slot or goes first, so a backlog can fill the worker. Default: false.
   */
  strictOrder?: boolean | undefined;
}

/**
 * The module that passes a workflow's niceness on. `withTurnstile` adds it by itself, except to a
 * `workflowBundle`: list it in `workflowInterceptorModules` of `bundleWorkflowCode`.
 *
 * It is a path. In a bundled worker, it is the name by which Temporal finds the installed module.
 */
export const workflowInterceptorModule = sdk.workflowModulePath();

/**
 * Returns the options for one `Worker.create`. The activities of that worker call `throttle` as any
 * other code does. A waiting activity sends heartbeats, and leaves the queue when it is cancelled
 * or times out. With a heartbeat timeout and unlimited attempts, it also lends its slot to others.
 *
 * @throws TypeError or RangeError if an option is not valid.
 * @throws Error if the version of `@temporalio/worker` is not supported.
 */
export function withTurnstile(worker: WorkerOptions, options: TemporalOptions = {}): WorkerOptions {
  const version = sdk.sdkVersion(requireOfBundle());
  const minor = parseMinor(version);
  const canLend =
    minor >= MIN_EAGER_OPTION_MINOR || (minor >= MIN_LENDING_MINOR && amendCommands());
  const { maxWaiting, heartbeatMs, defaultNiceness, deferEagerly, strictOrder } =
    parseTemporalOptions(options);
  if (worker.plugins?.some(({ name }) => name === PLUGIN_NAME) === true) {
    throw new TypeError("the options are a result of withTurnstile: call it only once");
  }
  const { lending, rest = worker } =
    (canLend && !strictOrder ? withLending(worker, maxWaiting, deferEagerly) : undefined) ?? {};
  if (!canLend && !strictOrder) {
    warnOnce(
      "TURNSTILE_NO_LENDING",
      `with @temporalio/worker ${version}, a waiting activity keeps its slot and can hold up ` +
        `urgent ones: install 1.${MIN_EAGER_OPTION_MINOR} or later, which lends that slot`,
    );
  }
  const { payloadConverterPath, payloadCodecs = [] } = worker.dataConverter ?? {};
  const state: WorkerState = {
    lending,
    deferEagerly,
    strictOrder,
    reserves: options.defaultNiceness === undefined ? new ReserveWatcher() : undefined,
    maxWaiting,
    heartbeatMs: heartbeatMs ?? HEARTBEAT_MS,
    defaultNiceness,
    workerLanes: new WorkerLanes(),
    durationsMs: new Map(),
    graceMs: () => Infinity,
    // An SDK that has plugins reports the final converter and codecs when the worker starts.
    converter:
      payloadConverterPath === undefined || canLend
        ? defaultPayloadConverter
        : (sdk.payloadConverterAt(payloadConverterPath, requireOfBundle()) as PayloadConverter),
    codecs: { list: payloadCodecs, coverHeaders: worker.codecHeaders === true },
  };
  protectHeaders(state.codecs);
  const { activity = [], workflowModules = [] } = worker.interceptors ?? {};
  const ownModules = worker.workflowBundle === undefined ? [workflowInterceptorModule] : [];
  return {
    ...rest,
    // By default, the SDK holds heartbeats back for up to a minute, and with them cancellations.
    ...(heartbeatMs !== undefined && {
      maxHeartbeatThrottleInterval: worker.maxHeartbeatThrottleInterval ?? heartbeatMs,
      defaultHeartbeatThrottleInterval: worker.defaultHeartbeatThrottleInterval ?? heartbeatMs,
    }),
    plugins: [...(worker.plugins ?? []), followWorker(state, minor)],
    interceptors: {
      ...worker.interceptors,
      activity: [
        (context) => {
          if (!canIntercept(context)) {
            warnOnce(
              "TURNSTILE_NO_HEARTBEATS",
              `with @temporalio/worker ${version}, activities wait as without withTurnstile, and ` +
                "send no heartbeats meanwhile: upgrade @turnstile/client from Turnstile's " +
                "repository",
            );
            return {};
          }
          const attempt = new Attempt(context, state);
          return {
            inbound: { execute: (input, next) => attempt.run(input.headers, () => next(input)) },
          };
        },
        ...activity,
      ],
      workflowModules: [...workflowModules, ...ownModules],
    },
  };
}

function parseMinor(version: string): number {
  const [major, minor = 0] = version.split(".").map(Number);
  if (major === 1 && minor >= MIN_SDK_MINOR) return minor;
  throw new Error(
    `@temporalio/worker has version ${version}: withTurnstile needs 1.${MIN_SDK_MINOR} or a ` +
      "later 1.x. Install such a version of all @temporalio packages",
  );
}

function parseTemporalOptions(options: unknown) {
  const {
    maxWaitingActivities = 1000,
    heartbeatSeconds,
    defaultNiceness = DEFAULT_NICENESS,
    deferEagerly = false,
    strictOrder = false,
  } = parseOptions(options, [
    "maxWaitingActivities",
    "heartbeatSeconds",
    "defaultNiceness",
    "deferEagerly",
    "strictOrder",
  ]);
  const niceness = number("defaultNiceness", defaultNiceness);
  if (!isNiceness(niceness)) {
    throw new RangeError(
      `defaultNiceness is ${String(niceness)}: it must be an integer from 0 to ${MAX_NICENESS}`,
    );
  }
  const seconds = optional(heartbeatSeconds, (value) => number("heartbeatSeconds", value));
  if (seconds !== undefined && !(seconds >= 0.1 && seconds <= 60)) {
    throw new RangeError(`heartbeatSeconds is ${seconds}: it must be 0.1 to 60 seconds`);
  }
  const maxWaiting = count("maxWaitingActivities", maxWaitingActivities, 0);
  const heartbeatMs = seconds && Math.round(seconds * 1000);
  return {
    maxWaiting,
    heartbeatMs,
    defaultNiceness: niceness,
    deferEagerly: boolean("deferEagerly", deferEagerly),
    strictOrder: parseStrictOrder(strictOrder, { deferEagerly }),
  };
}

/** Returns activity slots that can be lent, and the options of a worker that uses them. */
function withLending(worker: WorkerOptions, maxLent: number, isEager: boolean) {
  const { tuner, maxRunning, rest } = splitSlotOptions(worker);
  // The activities of such a worker may rely on running one after the other.
  if (maxRunning === 1 && !isEager) return undefined;
  const slots = new ActivitySlots({ count: maxRunning, maxLent });
  return {
    lending: { seats: new Seats(slots), workflows: new ClosedWorkflows(maxRunning) },
    rest: {
      ...rest,
      tuner: { ...tuner, activityTaskSlotSupplier: slots },
      // Only recent SDKs know this option. `avoidEagerDispatch` has the reason.
      maxEagerActivityReservationsPerWorkflowTask: 0,
    },
  };
}

/** Moves the numbers of slots into a tuner, because the SDK refuses options that have both. */
function splitSlotOptions(worker: WorkerOptions) {
  const {
    maxConcurrentActivityTaskExecutions: activities,
    maxConcurrentLocalActivityExecutions: localActivities,
    maxConcurrentWorkflowTaskExecutions: workflowTasks,
    maxConcurrentNexusTaskExecutions: nexusTasks,
    ...rest
  } = worker;
  if (
    worker.tuner !== undefined &&
    (activities ?? localActivities ?? workflowTasks) !== undefined
  ) {
    throw new TypeError("tuner and a maxConcurrent…Executions option are both set: remove one");
  }
  // The defaults are those of the SDK.
  const tuner = worker.tuner ?? {
    activityTaskSlotSupplier: fixedSize(activities ?? 100),
    localActivityTaskSlotSupplier: fixedSize(localActivities ?? 100),
    workflowTaskSlotSupplier: fixedSize(workflowTasks ?? 40),
    nexusTaskSlotSupplier: fixedSize(nexusTasks ?? 100),
  };
  if (
    !("activityTaskSlotSupplier" in tuner) ||
    tuner.activityTaskSlotSupplier.type !== "fixed-size"
  ) {
    throw new TypeError(
      "tuner has no fixed number of activity slots: withTurnstile needs an " +
        'activityTaskSlotSupplier of the type "fixed-size", or no tuner',
    );
  }
  const field = worker.tuner === undefined ? "maxConcurrentActivityTaskExecutions" : "numSlots";
  const maxRunning = count(field, tuner.activityTaskSlotSupplier.numSlots, 1);
  return { tuner: tuner satisfies TunerHolder, maxRunning, rest };
}

/** Returns a plugin that reads the worker's final options, after all other plugins. */
function followWorker(state: WorkerState, minor: number): WorkerPlugin {
  let hasRun = false;
  return {
    name: PLUGIN_NAME,
    async runWorker(worker, next) {
      if (hasRun)
        throw new Error("a worker has run with these options: call withTurnstile for each");
      hasRun = true;
      const { loadedDataConverter, codecHeaders, taskQueue, shutdownGraceTimeMs } = worker.options;
      let endsAt = Infinity;
      state.graceMs = () => {
        // The SDK has no event for the beginning of a shutdown.
        if (worker.getState() !== "RUNNING")
          endsAt = Math.min(endsAt, clock.now() + shutdownGraceTimeMs);
        return endsAt - clock.now();
      };
      state.converter = loadedDataConverter.payloadConverter;
      state.codecs = {
        list: loadedDataConverter.payloadCodecs,
        coverHeaders: codecHeaders === true,
      };
      protectHeaders(state.codecs);
      if (state.lending && minor < MIN_EAGER_OPTION_MINOR) avoidEagerDispatch(taskQueue);
      await next(worker);
    },
  };
}

function fixedSize(numSlots: number) {
  return { type: "fixed-size", numSlots } as const;
}

function count(field: string, value: unknown, min: number): number {
  const parsed = number(field, value);
  if (Number.isSafeInteger(parsed) && parsed >= min) return parsed;
  throw new RangeError(`${field} is ${parsed}: it must be an integer of at least ${min}`);
}

function number(field: string, value: unknown): number {
  if (typeof value === "number") return value;
  throw new TypeError(`${field} is ${JSON.stringify(value)}: it must be a number`);
}
