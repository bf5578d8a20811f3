import { isInboxEmpty } from "./inbox.js";
import type { PendingAcquire } from "./pending_acquire.js";

const MAX_BATCH = 128;

/** Delay before the next batch if no answers arrive. */
const PAUSE_MS = 5;

/** Sends an acquire in one session. */
export type SendAcquire = (pending: PendingAcquire) => void;

/**
 * Sends acquires in batches that are small enough for the process to start their calls in time.
 * All sessions of a client share one, so that acquires leave in the order in which they were made.
 *
 * If thousands of acquires were sent together, they would be granted together, and the last grants
 * would be too old before their calls could start. So the next batch follows when at most half a
 * batch is unanswered. If no answer arrives for a moment, the limit has no room, and the next batch
 * follows as well.
 */
export class AcquireSender {
  #queue: { pending: PendingAcquire; send: SendAcquire }[] = [];
  /** Whether the queue is sorted by niceness. */
  #isSorted = true;
  #batchSize = MAX_BATCH;
  /** Set while the next batch waits. */
  #timer: NodeJS.Timeout | undefined;
  /** Number of acquires that were sent and may be answered soon. */
  #inFlight = 0;
  /** Number of answers since the last batch was sent. */
  #answered = 0;
  #hasExpiredGrant = false;

  /** Queues an acquire. Those with lower niceness are sent first. */
  push(pending: PendingAcquire, send: SendAcquire): void {
    const last = this.#queue.at(-1)?.pending;
    if (last !== undefined && last.request.niceness > pending.request.niceness)
      this.#isSorted = false;
    this.#queue.push({ pending, send });
    if (this.#queue.length > 1 || this.#timer !== undefined) return;
    process.nextTick(() => {
      if (this.#timer === undefined) this.#sendBatch();
    });
  }

  /** Drops the acquires of a session that is lost. */
  drop(send: SendAcquire): void {
    this.#queue = this.#queue.filter((queued) => queued.send !== send);
    if (this.#queue.length > 0) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#inFlight = 0;
  }

  /** An acquire was answered. */
  onAnswer(): void {
    this.#answered += 1;
    this.#inFlight = Math.max(0, this.#inFlight - 1);
    if (this.#timer === undefined) return;
    if (this.#inFlight <= this.#batchSize / 2) this.#continue();
    else this.#timer.refresh();
  }

  /** A grant was too old for its call: the process has more calls to start than it can. */
  onExpiredGrant(): void {
    this.#hasExpiredGrant = true;
    this.#timer?.refresh();
  }

  #continue(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#sendBatch();
  }

  #sendBatch(): void {
    if (this.#queue.length === 0) return;
    this.#batchSize = this.#hasExpiredGrant
      ? Math.max(1, Math.floor(this.#answered / 2))
      : Math.min(MAX_BATCH, this.#batchSize * 2);
    this.#hasExpiredGrant = false;
    this.#answered = 0;
    if (!this.#isSorted) {
      this.#queue.sort((a, b) => a.pending.request.niceness - b.pending.request.niceness);
      this.#isSorted = true;
    }
    const batch = this.#queue.splice(0, this.#batchSize);
    for (const { pending, send } of batch) send(pending);
    if (batch.length < this.#batchSize) return;
    this.#inFlight += batch.length;
    const timer = setTimeout(() => {
      // If the process was paused, the answers may have arrived without being read.
      setImmediate(() => {
        if (this.#timer !== timer) return;
        if (!isInboxEmpty()) {
          timer.refresh();
          return;
        }
        this.#inFlight = 0;
        this.#continue();
      });
    }, PAUSE_MS);
    this.#timer = timer;
  }
}
