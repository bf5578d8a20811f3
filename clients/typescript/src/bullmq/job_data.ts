/**
 * Stores the handover of a deferred job in `job.data`, the only part of a job that BullMQ lets a
 * worker change without an event. The processor sees the data without the handover.
 */
import { parseHandover, type Handover } from "../jobs/handover.js";

const KEY = "__turnstile";

/** The part of a job in use here. BullMQ's class would not match across two installed copies. */
export interface QueueJob {
  data: unknown;
  readonly id?: string | undefined;
  readonly name?: string | undefined;
  readonly queueName?: string | undefined;
  readonly timestamp?: number | undefined;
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
  /** The data at the beginning of the run. */
  readonly firstJson: string;
  readonly #job: QueueJob;
  readonly #update: (data: unknown) => Promise<void>;
  /** The stored JSON, or `undefined` if the stored data includes a handover. */
  #stored: string | undefined;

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
    }
    this.firstJson = toJson(job.data);
    if (job.data === stored) this.#stored = this.firstJson;
  }

  /** Stores data for the processor, as `job.updateData` does. */
  async update(data: unknown): Promise<void> {
    const json = toJson(data);
    await this.#update(data);
    this.#stored = json;
  }

  /** Makes `json` the stored data, with or without a handover. `job.data` does not change. */
  async store(json: string, handover?: Handover): Promise<void> {
    if (handover === undefined && json === this.#stored) return;
    const own: unknown = JSON.parse(json);
    const { data, id } = this.#job;
    try {
      await this.#update(handover === undefined ? own : wrap(own, { ...handover, jobId: id }));
      this.#stored = handover === undefined ? json : undefined;
    } finally {
      this.#job.data = data;
    }
  }
}

/** Returns the id of the lane in which the job with this stored data is deferred. */
export function laneOf(data: unknown): string | undefined {
  return isFields(data) ? parseHandover(data[KEY]).pollTarget?.lane : undefined;
}

export function toJson(data: unknown): string {
  return JSON.stringify(data === undefined ? {} : data);
}

function wrap(data: unknown, handover: Fields): Fields {
  return isFields(data) ? { ...data, [KEY]: handover } : { [KEY]: { ...handover, data } };
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
