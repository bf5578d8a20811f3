/**
 * Stores the handover of a deferred job in `job.data`, the only part of a job that BullMQ lets a
 * worker change without an event. The processor sees the data without the handover.
 */
import type { Handover } from "../jobs/handover.js";

const KEY = "__turnstile";

/** The part of a job in use here. BullMQ's class would not match across two installed copies. */
export interface QueueJob {
  data: unknown;
  readonly id?: string | undefined;
  readonly name?: string | undefined;
  readonly queueName?: string | undefined;
  readonly repeatJobKey?: string | undefined;
  readonly priority?: number | undefined;
  readonly opts: { readonly priority?: number | undefined };
  updateData(data: unknown): Promise<void>;
  moveToDelayed(timestamp: number, token?: string): Promise<void>;
}

type Fields = Record<string, unknown>;

/** The data of a job during one run. */
export class JobData {
  /**
   * The handover of the previous run. Any producer can write job data, so the shape is unchecked.
   */
  readonly previous: Fields | undefined;
  readonly #job: QueueJob;
  readonly #update: (data: unknown) => Promise<void>;
  /** The processor's stored data. `job.data` may also have changes that it has not stored. */
  #json: string;
  readonly #hasHandover: boolean = false;

  /** Takes the handover out of `job.data`. */
  constructor(job: QueueJob) {
    this.#job = job;
    this.#update = job.updateData.bind(job);
    const stored = job.data;
    if (isFields(stored) && isFields(stored[KEY])) {
      const { [KEY]: handover, ...rest } = stored;
      // A repeatable job, or a dashboard, copies the data into a new job.
      if ((handover["jobId"] ?? job.id) === job.id) this.previous = handover;
      job.data = "data" in handover ? handover["data"] : rest;
      this.#hasHandover = true;
    }
    this.#json = toJson(job.data);
  }

  /** Removes the stored handover, and follows the processor's own updates from now on. */
  async begin(): Promise<void> {
    if (this.#hasHandover) await this.#update(this.#job.data);
    const updateData = async (data: unknown) => {
      const json = toJson(data);
      await this.#update(data);
      this.#json = json;
    };
    // An enumerable function would end up in the job's JSON, and in copies of the job.
    Object.defineProperty(this.#job, "updateData", {
      value: updateData,
      configurable: true,
      writable: true,
    });
  }

  /** Stores a handover beside the processor's stored data. `job.data` does not change. */
  async handOver(handover: Handover): Promise<void> {
    const { data, id } = this.#job;
    try {
      await this.#update(wrap(JSON.parse(this.#json), { ...handover, jobId: id }));
    } finally {
      this.#job.data = data;
    }
  }
}

function toJson(data: unknown): string {
  return JSON.stringify(data === undefined ? {} : data);
}

function wrap(data: unknown, handover: Fields): Fields {
  return isFields(data) ? { ...data, [KEY]: handover } : { [KEY]: { ...handover, data } };
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
