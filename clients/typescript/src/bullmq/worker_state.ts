/** What the jobs of one worker share, and how many of its slots they may occupy while they wait. */
import { clock } from "../clock.js";
import type { Job } from "../job.js";
import { Admission } from "../jobs/admission.js";
import type { Member } from "../jobs/lane.js";
import { WaitingRoom } from "../jobs/waiting_room.js";
import type { QueueJob } from "./job_data.js";
import { Sleepers } from "./sleepers.js";

/** The part of the slots that `keeps` allows. */
const BEGUN_SHARE = 0.75;
/** How long a job that has begun still waits in a worker that closes. Kubernetes allows 30 s. */
const CLOSING_SECONDS = 20;

/** The parts of BullMQ's worker that are needed. The job of a sandboxed processor has none. */
interface QueueWorker {
  readonly concurrency?: number;
  readonly opts?: { readonly concurrency?: number };
  readonly once?: (event: "closing", listener: () => void) => unknown;
}

const states = new WeakMap<object, WorkerState>();
const SANDBOX = {};

export class WorkerState {
  readonly room = new WaitingRoom();
  readonly admission = new Admission(() => this.concurrency);
  readonly sleepers = new Sleepers();
  readonly jobs = new Set<Pick<Job, "reconsider">>();
  readonly #worker: QueueWorker;
  #closingAt = Infinity;

  static of(job: QueueJob): WorkerState {
    const worker = (Reflect.get(job, "queue") as QueueWorker | undefined) ?? SANDBOX;
    const state = states.get(worker) ?? new WorkerState(worker);
    states.set(worker, state);
    return state;
  }

  private constructor(worker: QueueWorker) {
    this.#worker = worker;
    worker.once?.("closing", () => {
      this.#closingAt = clock.now();
      for (const job of this.jobs) job.reconsider();
    });
  }

  /** The longest time for which a job may still wait here. */
  get secondsLeft(): number {
    return Math.max(CLOSING_SECONDS - (clock.now() - this.#closingAt) / 1000, 0);
  }

  /** Whether a job may wait briefly. The last slot stays free, unless it is the only one. */
  hasRoomFor(member: Member): boolean {
    return this.room.hasRoomFor(member, Math.max(this.concurrency - 1, 1));
  }

  /** With `deferEagerly`: whether a job may stay between two calls of one lane. */
  keeps(member: Member): boolean {
    return this.room.waitingBeside(member) < Math.floor(this.concurrency * BEGUN_SHARE);
  }

  get concurrency(): number {
    return this.#worker.concurrency ?? this.#worker.opts?.concurrency ?? 1;
  }
}
