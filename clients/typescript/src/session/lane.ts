/** The acquires that a node answers in their order, and their claim to a session's places. */
import { ChurnSet, type ChurnMap } from "../base/churn.js";
import { Heap } from "./heap.js";
import { byTurn, type PendingAcquire } from "./pending_acquire.js";
import type { Key, Ranking } from "./ranking.js";

/** How many acquires of a lane may ask together after the node has served one. */
const ASKS_WHILE_SERVED = 32;

const MAX_EXTRA_ENTRIES = 8;

/** The lanes of one connection. */
export interface LaneGroup {
  readonly key: string;
  readonly lanes: ChurnMap<string, Lane>;
  placed: number;
  /** Not set until the session has parked an acquire. */
  rankings?: { readonly growing: Ranking<Lane>; readonly shrinking: Ranking<Lane> };
}

/** Acquires with the same connection, niceness, tenant, scopes and kind. */
export class Lane {
  readonly key: string;
  readonly group: LaneGroup;
  readonly niceness: number;
  /** Whether its acquires need no answer before their turn. */
  readonly isPlain: boolean;
  readonly placed = new ChurnSet<PendingAcquire>();
  readonly parked = new Set<PendingAcquire>();
  asking = 0;
  /** Whether its last ask has ended an acquire. */
  isServed = false;
  /** When it asks next, by `clock.now`. 0 unless its last ask was refused. */
  dueAt = 0;
  /** Both may also contain acquires that have left. */
  #placedOrder: PendingAcquire[] = [];
  #parkedHeap = new Heap(byTurn);

  constructor(key: string, group: LaneGroup, niceness: number, isPlain: boolean) {
    this.key = key;
    this.group = group;
    this.niceness = niceness;
    this.isPlain = isPlain;
  }

  get isEmpty(): boolean {
    return this.placed.size === 0 && this.parked.size === 0 && this.asking === 0;
  }

  get firstParked(): PendingAcquire | undefined {
    const heap = this.#parkedHeap;
    while (heap.first !== undefined && !this.parked.has(heap.first)) heap.pop();
    return heap.first;
  }

  get lastPlaced(): PendingAcquire | undefined {
    for (;;) {
      const last = this.#placedOrder.at(-1);
      if (last === undefined || this.placed.has(last)) return last;
      this.#placedOrder.pop();
    }
  }

  /** Whether a parked acquire is older than a placed one, because its grant came too late. */
  get isInverted(): boolean {
    return (this.firstParked?.arrival ?? Infinity) < (this.lastPlaced?.arrival ?? -1);
  }

  /** Whether a new acquire may take a free place. */
  mayPlace({ arrival }: PendingAcquire, most: number): boolean {
    if (this.asking > 0 || (this.firstParked?.arrival ?? Infinity) < arrival) return false;
    return this.placed.size < most || arrival < (this.lastPlaced?.arrival ?? -1);
  }

  place(pending: PendingAcquire): void {
    if (this.#placedOrder.length > 2 * this.placed.size + MAX_EXTRA_ENTRIES)
      this.#placedOrder = [...this.placed].sort(byTurn);
    const order = this.#placedOrder;
    if ((order.at(-1)?.arrival ?? -1) <= pending.arrival) {
      order.push(pending);
    } else {
      const index = order.findIndex((other) => other.arrival > pending.arrival);
      order.splice(index, 0, pending);
    }
    this.placed.add(pending);
    this.isServed = false;
    this.dueAt = 0;
  }

  park(pending: PendingAcquire): void {
    if (this.#parkedHeap.size > 2 * this.parked.size + MAX_EXTRA_ENTRIES) {
      this.#parkedHeap = new Heap(byTurn);
      for (const other of this.parked) this.#parkedHeap.push(other);
    }
    this.#parkedHeap.push(pending);
    this.parked.add(pending);
  }

  /**
   * The lane with the lowest key gets the next place of its connection. A lane that asks gets no
   * place, because an acquire that is refused would then be passed.
   */
  growKey(most: number): Key | undefined {
    const first = this.asking === 0 && this.placed.size < most ? this.firstParked : undefined;
    return first && [this.niceness, this.placed.size, first.arrival];
  }

  /** The lane with the lowest key loses the next place of its connection. */
  shrinkKey(): Key | undefined {
    const last = this.lastPlaced;
    return last && [-Number(this.isInverted), -this.niceness, -this.placed.size, -last.arrival];
  }

  /** The lane with the lowest key asks next. */
  askKey(): Key | undefined {
    const mayAsk = this.placed.size === 0 && this.asking < (this.isServed ? ASKS_WHILE_SERVED : 1);
    const first = mayAsk ? this.firstParked : undefined;
    return first && [this.dueAt, this.asking, this.niceness, first.arrival];
  }
}
