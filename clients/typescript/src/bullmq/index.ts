/**
 * The integration with BullMQ: a job that would wait for long gives its worker back, and keeps its
 * place in the queue of its connection.
 */
import { DelayedError, type Job as BullJob } from "bullmq";

import type { JobScoping } from "../connection.js";
import { Job } from "../job.js";
import { parseDeferAfter, parseOptions } from "../request.js";
import { parseJobScoping } from "../scoping.js";
import { JobData, type QueueJob } from "./job_data.js";
import bullmq from "./version.cjs";

/** Before this version, a job that moves itself to the delayed jobs uses an attempt. */
const MIN_MAJOR_VERSION = 5;

const DEFAULT_DEFER_AFTER_SECONDS = 2;

/** Errors by which a processor reports that it has moved its job. Another worker may have it. */
const MOVED = new Set(["DelayedError", "WaitingError", "WaitingChildrenError"]);

/** A processor of BullMQ. */
export type Processor<J, R> = (job: J, token?: string, signal?: AbortSignal) => Promise<R>;

/** The options of `withTurnstile`. */
export interface ProcessorOptions<J = BullJob> {
  /**
   * Longest time for which a call waits in its worker, in seconds, 0 to 2,592,000 (30 days). If the
   * wait is longer, the job is delayed until its turn. Default: 2.
   */
  deferAfterSeconds?: number | undefined;
  /**
   * Returns the niceness of a job's calls, unless a call or its connection has one. Default, also
   * for `undefined`: the job's `priority`, or 0 if it has none.
   */
  niceness?: ((job: J) => number | undefined) | undefined;
  /** Returns the tenant and the scopes of a job's calls, such as `{ fairnessKey: job.name }`. */
  scoping?: ((job: J) => JobScoping | undefined) | undefined;
}

/**
 * Wraps a processor whose jobs call `throttle`: `new Worker(name, withTurnstile(processor))`. A
 * deferred job runs again from its beginning, and has used no attempt.
 *
 * @throws TypeError or RangeError if an argument is wrong.
 * @throws Error if the installed BullMQ is older than version 5.
 */
export function withTurnstile<J extends QueueJob = BullJob, R = unknown>(
  processor: Processor<J, R>,
  options: ProcessorOptions<J> = {},
): Processor<J, R> {
  checkArguments(processor, options);
  checkVersion(bullmq.installedVersion());
  const { deferAfterSeconds = DEFAULT_DEFER_AFTER_SECONDS, niceness, scoping } = options;
  // BullMQ creates a signal only for a processor with three parameters.
  return async (job, token, signal) => {
    let savedCalls = 0;
    const data = new JobData(job, () => {
      savedCalls = run.calls;
    });
    // Otherwise a job whose calls never fit into one run would repeat its first calls forever.
    const mustFinish = data.former?.["repeatsCalls"] === true;
    const run: Job = new Job({
      niceness: niceness?.(job) ?? priorityOf(job),
      scoping: parseJobScoping("scoping", scoping?.(job)),
      label: labelOf(job),
      cancellation: signal,
      handover: data.former,
      hasMoved,
      deferAfterSeconds: () => (mustFinish ? undefined : deferAfterSeconds),
    });
    const outcome = await run.settle(() => processor(job, token, signal));
    if (outcome.kind === "returned") {
      await forgetTickets(data);
      return outcome.value;
    }
    if (outcome.kind !== "deferred") {
      if (!hasMoved(outcome.error)) await forgetTickets(data);
      throw outcome.error;
    }
    const dueAt = Date.now() + Math.ceil(outcome.delaySeconds * 1000);
    // The job's other waiting calls belong to its next run. Their grants may be on their way.
    const repeatsCalls = mustFinish || run.calls > savedCalls || outcome.withdrewCalls;
    await data.hand({ ...outcome.handover, repeatsCalls });
    await job.moveToDelayed(dueAt, token);
    throw new DelayedError();
  };
}

function hasMoved(error: unknown): boolean {
  return error instanceof Error && MOVED.has(error.name);
}

/** `priority` follows `changePriority`. The job of a sandboxed processor may lack it. */
function priorityOf(job: QueueJob): number | undefined {
  return job.priority ?? job.opts.priority;
}

/** The id comes last, because a long label loses its end. */
function labelOf({ name = "job", queueName = "", id = "" }: QueueJob): string {
  return `${name} in ${queueName}/${id}`;
}

/** A retry is a new request. The result of the job counts even if its data cannot be stored. */
async function forgetTickets(data: JobData): Promise<void> {
  try {
    await data.clear();
  } catch (error) {
    const message = `cannot remove the tickets from the data of a job: ${String(error)}`;
    process.emitWarning(message, { type: "TurnstileWarning", code: "TURNSTILE_JOB_DATA" });
  }
}

function checkArguments(processor: unknown, options: unknown): void {
  if (typeof processor !== "function") {
    throw new TypeError(
      "processor must be a function: for a sandboxed processor, call withTurnstile in its file",
    );
  }
  const { deferAfterSeconds, niceness, scoping } = parseOptions(options, [
    "deferAfterSeconds",
    "niceness",
    "scoping",
  ]);
  if (deferAfterSeconds !== undefined) parseDeferAfter(deferAfterSeconds);
  if (niceness !== undefined && typeof niceness !== "function") {
    throw new TypeError("niceness must be a function of the job, such as (job) => 10");
  }
  if (scoping !== undefined && typeof scoping !== "function") {
    throw new TypeError(
      "scoping must be a function of the job, such as (job) => ({ fairnessKey })",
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
