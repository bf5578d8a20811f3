/**
 * The integration with BullMQ. A job makes way by moving to the delayed jobs. `jobs/door.ts` has
 * the rule.
 */
import { DelayedError, type Job as BullJob } from "bullmq";

import { parseLimits } from "../arguments/rate_limits.js";
import { parseDeferAfter, parseOptions } from "../arguments/request.js";
import { parseJobScoping } from "../arguments/scoping.js";
import { boolean, integer, optional } from "../arguments/values.js";
import { requireOfBundle } from "../base/bundled.js";
import { clock } from "../base/clock.js";
import type { AnyConnection, JobScoping } from "../connection.js";
import { Door, type NoWay, type Way } from "../jobs/door.js";
import { Job } from "../jobs/job.js";
import { checkFunction, namedConnection, type StatedConnection } from "../jobs/options.js";
import { JobData, type QueueJob } from "./job_data.js";
import bullmq from "./version.cjs";

/** Before this version, a job that moves itself to the delayed jobs uses an attempt. */
const MIN_MAJOR_VERSION = 5;

/** The parts of BullMQ's worker that are needed. */
interface QueueWorker {
  readonly concurrency?: number;
  readonly opts?: { readonly concurrency?: number };
}

/** Stands for the worker of a sandboxed processor, whose jobs do not know it. */
const SANDBOX: QueueWorker = {};
const doors = new WeakMap<QueueWorker, Door>();

/** A processor of BullMQ. */
export type Processor<J, R> = (job: J, token?: string, signal?: AbortSignal) => Promise<R>;

/** The options of `withTurnstile`. */
export interface ProcessorOptions<J = BullJob> {
  /**
   * Returns the connection of a job, which lets the job make way before its code begins. Default:
   * the job's data, or a field of it, if that is a connection.
   */
  connectionOf?: ((job: J) => StatedConnection) | undefined;
  /**
   * A job whose turn is further away makes way, in seconds, 0 to 2,592,000 (30 days). Default: 2,
   * but no bound if the worker or the limit has a concurrency of 1, so that jobs keep their order.
   */
  deferAfterSeconds?: number | undefined;
  /** Whether no job makes way, so that a backlog can fill the worker. Default: false. */
  strictOrder?: boolean | undefined;
  /**
   * Returns the niceness of a job's calls, unless a call or its connection has one. Default, also
   * for `undefined`: the job's `priority`, or else the niceness of the job's connection, or 0.
   */
  niceness?: ((job: J) => number | undefined) | undefined;
  /** Returns the tenant and the scopes of a job's calls, such as `{ fairnessKey: job.name }`. */
  scoping?: ((job: J) => JobScoping | undefined) | undefined;
}

/**
 * Wraps a processor whose jobs call `throttle`: `new Worker(name, withTurnstile(processor))`. A
 * job that names its connection is delayed until its turn, before its code begins. That uses no
 * attempt.
 *
 * @throws TypeError or RangeError if an argument is wrong.
 * @throws Error if the installed BullMQ is older than version 5.
 */
export function withTurnstile<J extends QueueJob = BullJob, R = unknown>(
  processor: Processor<J, R>,
  options: ProcessorOptions<J> = {},
): Processor<J, R> {
  checkArguments(processor, options);
  checkVersion(bullmq.installedVersion(requireOfBundle()));
  const { connectionOf, niceness, scoping } = options;
  // BullMQ creates a signal only for a processor with three parameters.
  return async function (this: unknown, queued, token, signal) {
    // Remove the handover from the job's data before the callbacks in the options see the job.
    const data = new JobData(queued);
    const connection = await namedConnection(connectionOf?.bind(undefined, queued), queued.data);
    const stated = optional(niceness?.(queued), (it) => integer("niceness", it, 0));
    const job = new Job({
      niceness: stated ?? priorityOf(queued) ?? connection?.niceness,
      scoping: parseJobScoping("scoping", scoping?.(queued)),
      label: labelOf(queued),
      cancellation: signal,
      handover: data.previous,
    });
    const way = wayOf(queued, connection, options);
    const outcome = await doorOf(workerOf(queued)).run(job, way, async () => {
      await data.begin();
      return await processor.call(this, queued, token, signal);
    });
    if ("value" in outcome) return outcome.value;
    const dueAt = clock.date() + Math.ceil(outcome.absence.seconds * 1000);
    await data.handOver(outcome.absence.handover);
    await queued.moveToDelayed(dueAt, token);
    throw new DelayedError();
  };
}

function wayOf(
  job: QueueJob,
  connection: AnyConnection | undefined,
  { deferAfterSeconds, strictOrder }: Pick<ProcessorOptions, "deferAfterSeconds" | "strictOrder">,
): Way | NoWay {
  // A scheduler adds its next job whenever one is delivered, so delayed ones would pile up.
  if (strictOrder === true || job.repeatJobKey !== undefined) return {};
  const keepsOrder = deferAfterSeconds === undefined;
  if (keepsOrder && concurrencyOf(workerOf(job)) === 1) return {};
  if (connection === undefined)
    return { remedy: "put its connection into the job's data, or set connectionOf" };
  if (keepsOrder && isSerial(connection))
    return { remedy: "set deferAfterSeconds, unless the jobs must keep their order" };
  return { connection, patienceSeconds: deferAfterSeconds };
}

function isSerial(connection: AnyConnection): boolean {
  const limits = parseLimits(connection as unknown as Record<string, unknown>);
  return limits.some(({ concurrency, count }) => concurrency !== undefined && count === 1);
}

function workerOf(job: QueueJob): QueueWorker {
  return (Reflect.get(job, "queue") as QueueWorker | undefined) ?? SANDBOX;
}

function concurrencyOf(worker: QueueWorker): number {
  return worker.concurrency ?? worker.opts?.concurrency ?? 1;
}

function doorOf(worker: QueueWorker): Door {
  const door = doors.get(worker) ?? new Door({ slots: () => concurrencyOf(worker) });
  doors.set(worker, door);
  return door;
}

/** `job.priority` reflects `changePriority`, but may be missing in a sandboxed processor. */
function priorityOf(job: QueueJob): number | undefined {
  const priority = job.priority ?? job.opts.priority;
  return priority === 0 ? undefined : priority;
}

/** Returns the job's label. The id comes last, because a long label is truncated. */
function labelOf({ name = "job", queueName = "", id = "" }: QueueJob): string {
  return `${name} in ${queueName}/${id}`;
}

function checkArguments(processor: unknown, options: unknown): void {
  if (typeof processor !== "function") {
    throw new TypeError(
      "processor must be a function: for a sandboxed processor, call withTurnstile in its file",
    );
  }
  const { connectionOf, deferAfterSeconds, strictOrder, niceness, scoping } = parseOptions(
    options,
    ["connectionOf", "deferAfterSeconds", "niceness", "scoping", "strictOrder"],
  );
  checkFunction("connectionOf", connectionOf, "(job) => connections[job.data.customer]");
  checkFunction("niceness", niceness, "(job) => 10");
  checkFunction("scoping", scoping, "(job) => ({ fairnessKey })");
  if (deferAfterSeconds !== undefined) parseDeferAfter(deferAfterSeconds);
  if (boolean("strictOrder", strictOrder ?? false) && deferAfterSeconds !== undefined) {
    throw new TypeError(
      "strictOrder is set together with deferAfterSeconds, which lets jobs make way: set one of them",
    );
  }
}

function checkVersion(version: string): void {
  if (Number.parseInt(version) >= MIN_MAJOR_VERSION) return;
  throw new Error(
    `BullMQ ${version} is not supported, because a deferral would use an attempt of its job: ` +
      `install bullmq ${MIN_MAJOR_VERSION} or later`,
  );
}
