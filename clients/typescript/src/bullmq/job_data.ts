/**
 * Keeps the tickets of a deferred job in its data, the only part of a job that BullMQ lets a worker
 * change without an event. The processor sees the data as it was added.
 */
import type { Handover as JobHandover } from "../jobs/handover.js";

const KEY = "__turnstile";

/** The parts of a job that are needed. The class of BullMQ would not match that of another copy. */
export interface QueueJob {
  data: unknown;
  readonly id?: string | undefined;
  readonly name?: string | undefined;
  readonly queueName?: string | undefined;
  readonly priority?: number | undefined;
  readonly opts: { readonly priority?: number | undefined };
  updateData(data: unknown): Promise<void>;
  moveToDelayed(timestamp: number, token?: string): Promise<void>;
}

/** What one run of a job leaves for the next. */
export interface Handover extends JobHandover {
  /** Whether the next run repeats calls that this one has made or withdrawn. */
  readonly repeatsCalls: boolean;
}

type Fields = Record<string, unknown>;

/** The data of a job during one run. */
export class JobData {
  /** The handover of the former run. Any producer can write it, so it may have any shape. */
  readonly former: Fields | undefined;
  readonly #job: QueueJob;
  readonly #update: (data: unknown) => Promise<void>;
  /** The data as it is stored. Changes in memory must not be stored: the next run starts anew. */
  #json: string;
  #hasHandover: boolean;

  /** Takes the handover out of `job.data`. `onUpdate` is called when the processor stores data. */
  constructor(job: QueueJob, onUpdate: () => void) {
    this.#job = job;
    this.#update = job.updateData.bind(job);
    if (isFields(job.data) && isFields(job.data[KEY])) {
      const { [KEY]: former, ...rest } = job.data;
      this.former = former;
      job.data = "data" in former ? former["data"] : rest;
    }
    this.#hasHandover = this.former !== undefined;
    this.#json = toJson(job.data);
    const value = async (data: unknown) => {
      const json = toJson(data);
      await this.#update(data);
      this.#json = json;
      this.#hasHandover = false;
      onUpdate();
    };
    // BullMQ serializes the enumerable properties of a job.
    Object.defineProperty(job, "updateData", { value, configurable: true, writable: true });
  }

  /** Stores a handover for the next run. */
  async hand(handover: Handover): Promise<void> {
    const data: unknown = JSON.parse(this.#json);
    await this.#store(
      isFields(data) ? { ...data, [KEY]: handover } : { [KEY]: { ...handover, data } },
    );
  }

  /** Removes the stored handover, if there is one. */
  async clear(): Promise<void> {
    if (this.#hasHandover) await this.#store(JSON.parse(this.#json));
  }

  async #store(stored: unknown): Promise<void> {
    const { data } = this.#job;
    try {
      await this.#update(stored);
    } finally {
      this.#job.data = data;
    }
  }
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function toJson(data: unknown): string {
  return JSON.stringify(data === undefined ? {} : data);
}
