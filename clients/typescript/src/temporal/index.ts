/** Makes the activities of a Temporal worker wait for their turn without blocking the worker. */
/// <reference types="node" preserve="true" />
import { defaultPayloadConverter, type PayloadConverter } from "@temporalio/common";
import type { WorkerOptions, WorkerPlugin } from "@temporalio/worker";

import { requireOfBundle } from "../base/bundled.js";
import { Door } from "../jobs/door.js";
import { checkFunction } from "../jobs/options.js";
import { parseOptions } from "../arguments/request.js";
import { boolean, optional } from "../arguments/values.js";
import { ReserveWatcher } from "./advice.js";
import { Attempt, type ConnectionOf, type WorkerState } from "./attempt.js";
import { protectHeaders } from "./commands.js";
import { canIntercept } from "./heartbeats.js";
import { DEFAULT_NICENESS, isNiceness, MAX_NICENESS } from "./niceness.js";
import sdk from "./sdk.cjs";

/** The oldest supported minor version of the SDK 1.x. */
const MIN_SDK_MINOR = 12;
/** The oldest minor version that has plugins. */
const MIN_PLUGIN_MINOR = 14;
/** The number of activity slots that the SDK gives a worker by default. */
const DEFAULT_SLOTS = 100;
const PLUGIN_NAME = "turnstile";
/** How often a waiting activity hands a heartbeat to the SDK, which sends them at its own rate. */
const HEARTBEAT_MS = 5000;

/** The options of `withTurnstile`. */
export interface TemporalOptions {
  /**
   * Returns the connection of an activity, which lets the activity make way before its code begins.
   * Default: its first argument, or a field of that, if it is a connection.
   */
  connectionOf?: ConnectionOf | undefined;
  /**
   * Number of activities of one connection that may wait for its limit in their slots. With 0, an
   * activity begins only at its turn. Default: half of the slots that other activities leave.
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
  /** Whether no activity makes way, so that a backlog can fill the worker. Default: false. */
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
 * or times out. One that names its connection and has unlimited attempts makes way for others until
 * its turn, before its code begins.
 *
 * @throws TypeError or RangeError if an option is not valid.
 * @throws Error if the version of `@temporalio/worker` is not supported.
 */
export function withTurnstile(worker: WorkerOptions, options: TemporalOptions = {}): WorkerOptions {
  const version = sdk.sdkVersion(requireOfBundle());
  const minor = parseMinor(version);
  const { connectionOf, maxWaiting, heartbeatMs, defaultNiceness, strictOrder } =
    parseTemporalOptions(options);
  if (worker.plugins?.some(({ name }) => name === PLUGIN_NAME) === true) {
    throw new TypeError("the options are a result of withTurnstile: call it only once");
  }
  const slots = slotsOf(worker);
  const { payloadConverterPath, payloadCodecs = [] } = worker.dataConverter ?? {};
  const state: WorkerState = {
    doors: {
      regular: new Door({ slots: () => slots, maxShare: maxWaiting }),
      local: new Door({ slots: () => Infinity }),
    },
    // The activities of a worker with one slot may rely on running one after the other.
    makesWay: !strictOrder && slots > 1,
    patienceSeconds: maxWaiting === 0 ? 0 : undefined,
    connectionOf,
    reserves: options.defaultNiceness === undefined ? new ReserveWatcher() : undefined,
    heartbeatMs: heartbeatMs ?? HEARTBEAT_MS,
    defaultNiceness,
    // An SDK that has plugins reports the final converter and codecs when the worker starts.
    converter:
      payloadConverterPath === undefined || minor >= MIN_PLUGIN_MINOR
        ? defaultPayloadConverter
        : (sdk.payloadConverterAt(payloadConverterPath, requireOfBundle()) as PayloadConverter),
    codecs: { list: payloadCodecs, coverHeaders: worker.codecHeaders === true },
  };
  protectHeaders(state.codecs);
  const { activity = [], workflowModules = [] } = worker.interceptors ?? {};
  const ownModules = worker.workflowBundle === undefined ? [workflowInterceptorModule] : [];
  return {
    ...worker,
    // By default, the SDK holds heartbeats back for up to a minute, and with them cancellations.
    ...(heartbeatMs !== undefined && {
      maxHeartbeatThrottleInterval: worker.maxHeartbeatThrottleInterval ?? heartbeatMs,
      defaultHeartbeatThrottleInterval: worker.defaultHeartbeatThrottleInterval ?? heartbeatMs,
    }),
    plugins: [...(worker.plugins ?? []), followWorker(state)],
    interceptors: {
      ...worker.interceptors,
      activity: [
        (context) => {
          // The SDK shows a context only now. Without its job, an activity would have no scopes.
          if (!canIntercept(context)) {
            throw new Error(
              `@temporalio/worker has version ${version}, whose activities withTurnstile cannot ` +
                "throttle: upgrade @turnstile/client from Turnstile's repository",
            );
          }
          const attempt = new Attempt(context, state);
          return {
            inbound: {
              execute: (input, next) => attempt.run(input.headers, input.args, () => next(input)),
            },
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
    connectionOf,
    maxWaitingActivities,
    heartbeatSeconds,
    defaultNiceness = DEFAULT_NICENESS,
    strictOrder = false,
  } = parseOptions(options, [
    "connectionOf",
    "maxWaitingActivities",
    "heartbeatSeconds",
    "defaultNiceness",
    "strictOrder",
  ]);
  checkFunction("connectionOf", connectionOf, "(args) => connections[args[0]]");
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
  const maxWaiting = optional(maxWaitingActivities, (it) => count("maxWaitingActivities", it));
  const heartbeatMs = seconds && Math.round(seconds * 1000);
  return {
    connectionOf: connectionOf as ConnectionOf | undefined,
    maxWaiting,
    heartbeatMs,
    defaultNiceness: niceness,
    strictOrder: boolean("strictOrder", strictOrder),
  };
}

/** A tuner that has no fixed number of slots adds some when waiting activities take them. */
function slotsOf({ tuner, maxConcurrentActivityTaskExecutions }: WorkerOptions): number {
  if (tuner === undefined) return maxConcurrentActivityTaskExecutions ?? DEFAULT_SLOTS;
  const supplier = "activityTaskSlotSupplier" in tuner ? tuner.activityTaskSlotSupplier : undefined;
  return supplier?.type === "fixed-size" ? supplier.numSlots : Infinity;
}

/** Returns a plugin that reads the worker's final options, after all other plugins. */
function followWorker(state: WorkerState): WorkerPlugin {
  let hasRun = false;
  return {
    name: PLUGIN_NAME,
    async runWorker(worker, next) {
      if (hasRun)
        throw new Error("a worker has run with these options: call withTurnstile for each");
      hasRun = true;
      const { loadedDataConverter, codecHeaders } = worker.options;
      state.converter = loadedDataConverter.payloadConverter;
      state.codecs = {
        list: loadedDataConverter.payloadCodecs,
        coverHeaders: codecHeaders === true,
      };
      protectHeaders(state.codecs);
      await next(worker);
    },
  };
}

function count(field: string, value: unknown): number {
  const parsed = number(field, value);
  if (Number.isSafeInteger(parsed) && parsed >= 0) return parsed;
  throw new RangeError(`${field} is ${parsed}: it must be an integer of at least 0`);
}

function number(field: string, value: unknown): number {
  if (typeof value === "number") return value;
  throw new TypeError(`${field} is ${JSON.stringify(value)}: it must be a number`);
}
