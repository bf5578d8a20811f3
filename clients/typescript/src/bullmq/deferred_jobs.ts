/**
 * Tracks the jobs that a worker has deferred, to wake the next job early when a limit has capacity.
 *
 * Promises: only a job that is still delayed by Turnstile is woken. Waking is best effort, because
 * every job also returns when the delay ends.
 */
import type { Lane } from "../jobs/lane.js";
import { laneOf, type QueueJob } from "./job_data.js";

/** Only the oldest jobs of a lane are tracked. Other jobs are added again after a poll. */
const MAX_PER_LANE = 1000;
const MAX_IN_ALL = 50_000;

interface DeferredJob {
  readonly id: string;
  /** When the job was added to its queue. */
  readonly timestamp: number;
}

interface JobClass {
  fromId(queue: unknown, id: string): Promise<StoredJob | undefined>;
}

interface StoredJob {
  readonly data: unknown;
  promote(): Promise<void>;
}

export class DeferredJobs {
  /** The jobs of each lane, oldest first. The list is garbage-collected with the lane. */
  readonly #byLane = new WeakMap<Lane, DeferredJob[]>();
  readonly #forgotten = new FinalizationRegistry<DeferredJob[]>(
    (all) => (this.#count -= all.length),
  );
  #count = 0;

  add(lane: Lane, { id, timestamp = 0 }: QueueJob): void {
    if (id === undefined || this.#count >= MAX_IN_ALL) return;
    let all = this.#byLane.get(lane);
    if (all === undefined) {
      this.#byLane.set(lane, (all = []));
      this.#forgotten.register(lane, all);
    }
    const next = all.findIndex((other) => isBefore({ id, timestamp }, other));
    all.splice(next < 0 ? all.length : next, 0, { id, timestamp });
    this.#count += 1 - all.splice(MAX_PER_LANE).length;
  }

  remove(lane: Lane, { id }: QueueJob): void {
    const all = this.#byLane.get(lane) ?? [];
    const index = all.findIndex((deferred) => deferred.id === id);
    if (index >= 0) this.#count -= all.splice(index, 1).length;
  }

  /** Wakes the first job of a lane. `sibling` is any job of the same worker. Never rejects. */
  async wake(lane: Lane, sibling: QueueJob): Promise<void> {
    const all = this.#byLane.get(lane) ?? [];
    const queue: unknown = Reflect.get(sibling, "queue");
    if (queue === undefined) return;
    for (let next = all.shift(); next !== undefined; next = all.shift()) {
      this.#count -= 1;
      try {
        const job = await (sibling.constructor as unknown as JobClass).fromId(queue, next.id);
        // Another worker may have run the job meanwhile.
        if (job === undefined || laneOf(job.data) !== lane.id) continue;
        await job.promote();
      } catch {
        // The job is no longer delayed, or the worker has closed.
      }
      return;
    }
  }
}

/** The jobs of one `addBulk` have the same time, and numbers as their ids. */
function isBefore(one: DeferredJob, other: DeferredJob): boolean {
  if (one.timestamp !== other.timestamp) return one.timestamp < other.timestamp;
  return Number(one.id) < Number(other.id);
}
