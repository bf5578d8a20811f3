/**
 * The progress that a processor saves during one run, by `updateData` and `updateProgress`.
 *
 * Promises: progress saved after an interruption is buffered in memory until known to be safe. Code
 * that has swallowed a deferral would otherwise record a skipped call as done.
 */
import type { Handover } from "../jobs/handover.js";
import { toJson, type JobData, type QueueJob } from "./job_data.js";

/** A snapshot of the data that the processor has saved. */
export interface Checkpoint {
  readonly json: string;
  /** Number of calls that the run had made by then. */
  readonly calls: number;
}

/** The part of `Job` that decides whether progress is safe to store. */
export interface RunState {
  readonly calls: number;
  readonly rollback: { readonly progress: Checkpoint } | undefined;
}

/** The state to store for a job that must run again. */
export interface Rerun {
  readonly handover: Handover;
  /** Whether the next run must wait in the worker, regardless of the saved progress. */
  readonly mustWait: boolean;
}

type Method = (...args: unknown[]) => Promise<unknown>;

export class Progress {
  readonly #data: JobData;
  readonly #run: RunState;
  #latest: Checkpoint;
  /** Performs the newest buffered call of `updateProgress`. */
  #report: (() => Promise<unknown>) | undefined;
  #isHandedBack = false;

  constructor(job: QueueJob, data: JobData, run: RunState) {
    this.#data = data;
    this.#run = run;
    this.#latest = { json: data.firstJson, calls: 0 };
    intercept(job, "updateData", async (_, value) => {
      const previous = this.#latest;
      const latest = (this.#latest = { json: toJson(value), calls: run.calls });
      job.data = value;
      if (this.#isBuffering) return;
      try {
        await data.update(value);
      } catch (error) {
        if (this.#latest === latest) this.#latest = previous;
        throw error;
      }
    });
    intercept(job, "updateProgress", async (update, value) => {
      this.#report = undefined;
      if (!this.#isBuffering) return await update(value);
      const copy: unknown = JSON.parse(toJson(value));
      this.#report = () => update(copy);
      Object.assign(job, { progress: value });
      return undefined;
    });
  }

  get latest(): Checkpoint {
    return this.#latest;
  }

  get isHandedBack(): boolean {
    return this.#isHandedBack;
  }

  get #isBuffering(): boolean {
    return this.#isHandedBack || this.#run.rollback !== undefined;
  }

  /** Whether resuming from a checkpoint would repeat calls of the current run. */
  repeatsCallsFrom({ json, calls }: Checkpoint): boolean {
    // Unchanged data is not progress: the next run would start at the same point.
    return this.#run.calls > (json === this.#data.firstJson ? 0 : calls);
  }

  /** Ignores what is saved from now on. Code that outlives this run must not disturb the next. */
  handBack(): void {
    this.#isHandedBack = true;
  }

  /**
   * Stores the progress of `rollback`, or else the latest progress. Without `rerun`, the handover
   * is removed, so that a retry makes new requests.
   */
  async store(rollback: RunState["rollback"], rerun?: Rerun): Promise<void> {
    const checkpoint = rollback?.progress ?? this.#latest;
    const handover = rerun && {
      ...rerun.handover,
      repeatsCalls: rerun.mustWait || this.repeatsCallsFrom(checkpoint),
    };
    const report = rollback === undefined ? this.#report : undefined;
    this.#report = undefined;
    await this.#data.store(checkpoint.json, handover);
    await report?.();
  }
}

/** Replaces a method of a job, if the method exists. `replacement` gets the original method. */
export function intercept(
  job: QueueJob,
  name: string,
  replacement: (original: Method, ...args: unknown[]) => Promise<unknown>,
): void {
  const original: unknown = Reflect.get(job, name);
  if (typeof original !== "function") return;
  const value: Method = (...args) => replacement((original as Method).bind(job), ...args);
  // BullMQ serializes the enumerable properties of a job.
  Object.defineProperty(job, name, { value, configurable: true, writable: true });
}
