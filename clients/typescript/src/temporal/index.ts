/** Makes the activities of a Temporal worker wait for their turn without blocking the worker. */
/// <reference types="node" preserve="true" />
import { defaultPayloadConverter } from "@temporalio/common";
import type { TunerHolder, WorkerOptions, WorkerPlugin } from "@temporalio/worker";

import { parseOptions } from "../request.js";
import { Attempt, type WorkerState } from "./attempt.js";
import sdk from "./sdk.cjs";
import { ActivitySlots } from "./slots.js";

/** The oldest supported minor version of the SDK 1.x. */
const MIN_SDK_MINOR = 14;
const PLUGIN_NAME = "turnstile";

/** The options of `withTurnstile`. */
export interface TemporalOptions {
  /**
   * Number of activities that may wait without counting against
   * `maxConcurrentActivityTaskExecutions`. Further ones are deferred. Default: 1000.
   */
  maxWaitingActivities?: number | undefined;
  /**
   * Longest time between two heartbeats of a waiting activity, 0.1 to 60 seconds. An activity
   * learns of its cancellation by a heartbeat. Default: 5.
   */
  heartbeatSeconds?: number | undefined;
}

/**
 * The module that passes a workflow's niceness on. `withTurnstile` adds it by itself, except to a
 * `workflowBundle`: list it in `workflowInterceptorModules` of `bundleWorkflowCode`.
 */
export const workflowInterceptorModule: string = sdk.workflowModulePath();

/**
 * Returns the options for one `Worker.create`. The activities of that worker call `throttle` as any
 * other code does. While an activity waits, it leaves its slot to others and sends heartbeats. It
 * leaves the queue when it is cancelled or times out, or when the worker stops. If the wait would
 * outlast its time-out, a later attempt takes its place in the queue.
 *
 * @throws TypeError or RangeError if an option is not valid.
 * @throws Error if the version of `@temporalio/worker` is not supported.
 */
export function withTurnstile(worker: WorkerOptions, options: TemporalOptions = {}): WorkerOptions {
  checkSdk(sdk.sdkVersion());
  const { maxWaiting, heartbeatMs } = parseTemporalOptions(options);
  if (worker.plugins?.some(({ name }) => name === PLUGIN_NAME) === true) {
    throw new TypeError("the options are a result of withTurnstile: call it only once");
  }
  const { tuner, maxRunning, rest } = splitSlotOptions(worker);
  const stop = new AbortController();
  const state: WorkerState = {
    slots: new ActivitySlots({ maxRunning, maxLent: maxWaiting }),
    maxWaiting,
    heartbeatMs,
    stopping: stop.signal,
    waiting: new Set(),
    converter: defaultPayloadConverter,
  };
  const { activity = [], workflowModules = [] } = worker.interceptors ?? {};
  const ownModules = worker.workflowBundle === undefined ? [workflowInterceptorModule] : [];
  return {
    ...rest,
    // By default, the SDK holds heartbeats back for up to a minute, and with them cancellations.
    maxHeartbeatThrottleInterval: worker.maxHeartbeatThrottleInterval ?? heartbeatMs,
    defaultHeartbeatThrottleInterval: worker.defaultHeartbeatThrottleInterval ?? heartbeatMs,
    tuner: { ...tuner, activityTaskSlotSupplier: state.slots },
    plugins: [...(worker.plugins ?? []), followWorker(state, stop)],
    interceptors: {
      ...worker.interceptors,
      activity: [
        (context) => {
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

function checkSdk(version: string): void {
  const [major, minor = 0] = version.split(".").map(Number);
  if (major === 1 && minor >= MIN_SDK_MINOR) return;
  throw new Error(
    `@temporalio/worker has version ${version}: withTurnstile needs 1.${MIN_SDK_MINOR} or a ` +
      "later 1.x. Install such a version of all @temporalio packages",
  );
}

function parseTemporalOptions(options: unknown): { maxWaiting: number; heartbeatMs: number } {
  const { maxWaitingActivities = 1000, heartbeatSeconds = 5 } = parseOptions(options, [
    "maxWaitingActivities",
    "heartbeatSeconds",
  ]);
  const seconds = number("heartbeatSeconds", heartbeatSeconds);
  if (!(seconds >= 0.1 && seconds <= 60)) {
    throw new RangeError(`heartbeatSeconds is ${seconds}: it must be 0.1 to 60 seconds`);
  }
  const maxWaiting = count("maxWaitingActivities", maxWaitingActivities, 0);
  return { maxWaiting, heartbeatMs: Math.round(seconds * 1000) };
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

/** Returns a plugin that learns the worker's payload converter and the start of its shutdown. */
function followWorker(state: WorkerState, stop: AbortController): WorkerPlugin {
  let hasRun = false;
  return {
    name: PLUGIN_NAME,
    async runWorker(worker, next) {
      if (hasRun)
        throw new Error("a worker has run with these options: call withTurnstile for each");
      hasRun = true;
      state.converter = worker.options.loadedDataConverter.payloadConverter;
      // The SDK informs activities only after `shutdownGraceTime`, and has no event for the start.
      const shutdown = worker.shutdown.bind(worker);
      worker.shutdown = () => {
        shutdown();
        stop.abort();
      };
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
