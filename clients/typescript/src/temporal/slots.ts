import type {
  ActivitySlotInfo,
  CustomSlotSupplier,
  SlotPermit,
  SlotReleaseContext,
} from "@temporalio/worker";

import { onAbort } from "../abort.js";

/** This share of the slots goes on polling, so that urgent activities do not arrive one by one. */
const POLLING_SHARE = 0.25;

/** How many activities run, have lent their slots, have a seat, and have done either of these. */
export interface Usage {
  present: number;
  lent: number;
  seated: number;
  either: number;
}

/**
 * The activity slots of a worker. A waiting activity lends its slot to another one.
 *
 * The worker takes no new activity while `count` slots are in use and not lent, or while new
 * activities would find no seat. But it always goes on polling for a few, which may be urgent.
 */
export class ActivitySlots implements CustomSlotSupplier<ActivitySlotInfo> {
  readonly type = "custom";
  /** Call `servePollers` after a change. */
  readonly usage: Usage = { present: 0, lent: 0, seated: 0, either: 0 };
  readonly count: number;
  readonly #maxLent: number;
  /** The pollers that wait for a slot, in order of arrival. */
  readonly #pollers = new Set<() => void>();
  #issued = 0;
  /** The issued slots that are not for polls. One stays in use until its result is reported. */
  #used = 0;
  /** Whether an activity has ended whose slot the waiting activities would otherwise use up. */
  #owesPoll = false;

  constructor({ count, maxLent }: { count: number; maxLent: number }) {
    this.count = count;
    this.#maxLent = maxLent;
  }

  async reserveSlot(_context: unknown, signal: AbortSignal): Promise<SlotPermit> {
    signal.throwIfAborted();
    return await new Promise((resolve, reject) => {
      const serve = () => {
        removeCallback();
        resolve({});
      };
      const removeCallback = onAbort(signal, () => {
        this.#pollers.delete(serve);
        reject(signal.reason as Error);
      });
      this.#pollers.add(serve);
      this.servePollers();
    });
  }

  tryReserveSlot(): SlotPermit | null {
    return this.#take() ? {} : null;
  }

  markSlotUsed(): void {
    this.#used++;
  }

  releaseSlot({ slotInfo }: SlotReleaseContext<ActivitySlotInfo>): void {
    if (slotInfo) this.#used--;
    this.#issued--;
    this.#owesPoll = this.usage.lent > 0;
    this.servePollers();
  }

  #take(): boolean {
    const { present, lent, seated, either } = this.usage;
    const isFree = this.#issued < this.count + Math.min(lent, this.#maxLent);
    const arriving = this.#issued - this.#used + present - either;
    const isOwed = this.#owesPoll && arriving < this.count * POLLING_SHARE;
    if (!(isFree || isOwed) || (arriving > 0 && arriving + seated >= 2 * this.count)) return false;
    this.#owesPoll = false;
    this.#issued++;
    return true;
  }

  servePollers(): void {
    for (const serve of this.#pollers) {
      if (!this.#take()) return;
      this.#pollers.delete(serve);
      serve();
    }
  }
}
