/**
 * Admission control for a worker that lends its slots. An activity takes a **seat** with its first
 * call, and keeps the seat until it ends. A worker has twice as many seats as slots.
 *
 * Promises: an activity that has made a call never waits for its worker. Seats go by niceness, and
 * a backlog takes only half of the seats that other lanes leave.
 */
import { clock } from "../clock.js";
import type { Lane } from "../jobs/lane.js";
import { ROUND_TRIP_MS, type Seat } from "../jobs/wait.js";
import type { ActivitySlots } from "./slots.js";

/**
 * Seated activities that neither call nor end may need a lock or a pooled connection that an
 * activity without a seat holds. After this time, some of those are deferred, which frees what they
 * hold. The time doubles while the stall lasts, because the seated activities may just be at work.
 */
const EVICTION_MS = 200;
/** From this time on, an activity that cannot be deferred gets a further seat. */
const STALL_MS = 6000;
/** The longest time for which a seat is kept for a grant, even on a slow disk or in a failover. */
const MAX_KEPT_MS = 2000;

/** The numbers of the activities whose first call is in one lane. */
class Group {
  seated = 0;
  waiting = 0;
  /** The seated activities that wait. */
  stalled = 0;
  /** The activities that got a seat when the limit had no capacity left, and wait for it again. */
  requeued = 0;
}

export class Seats {
  /** The activities that wait for a seat, the next one first. */
  readonly queue: ActivitySeat[] = [];
  readonly #groups = new WeakMap<Lane, Group>();
  #stall: NodeJS.Timeout | undefined;

  constructor(readonly slots: ActivitySlots) {}

  groupOf(lane: Lane): Group {
    const group = this.#groups.get(lane) ?? new Group();
    this.#groups.set(lane, group);
    return group;
  }

  fits({ group, isLent }: ActivitySeat): boolean {
    const [{ present, seated, lent }, count] = [this.slots.usage, 2 * this.slots.count];
    const free = count - seated;
    if (free <= 0 || (isLent && present - lent >= count)) return false;
    // The only waiter of a lane is no backlog. The other activities may need its lock.
    return group.seated === 0 || group.waiting <= 1 || (group.seated <= free && free > 1);
  }

  /** Seats the activities that fit, and then lets the worker poll. */
  serve(): void {
    for (const seat of [...this.queue]) if (seat.mayFindCapacity && this.fits(seat)) seat.force();
    this.slots.servePollers();
  }

  /** Begins the time of a stall anew. */
  watch(ms = EVICTION_MS): void {
    clock.clearTimeout(this.#stall);
    if (this.queue.length === 0) return;
    const onStall = () => {
      const stuck = this.queue.filter((it) => it.group.stalled === 0);
      const mayBeBlocked = this.slots.usage.either > this.slots.usage.lent;
      // Other activities may await the very call of a lane's only waiter, and would get its error.
      const evictable = stuck.filter((it) => mayBeBlocked && it.mayEvict && it.group.waiting > 1);
      for (const seat of evictable.slice(-2 * this.slots.count)) seat.evict();
      if (ms >= STALL_MS && evictable.length === 0) stuck[0]?.keep();
      this.watch(stuck.length === 0 ? ms : 2 * ms);
    };
    this.#stall = clock.setTimeout(onStall, ms).unref();
  }
}

/** The slot and the seat of one attempt. */
export class ActivitySeat implements Seat {
  group = new Group();
  /** Whether its attempt should be deferred instead of waiting for a seat. */
  isEvicted = false;
  readonly #seats: Seats;
  readonly #niceness: number;
  readonly #requests = new Set<() => void>();
  readonly #state = { isWaiting: false, isLent: false, isSeated: false, isRequeued: false };
  #hasLane = false;
  #isKept = false;
  #hasEnded = false;
  /** How many grants it has given back for want of a seat, and when, unless it was seated since. */
  #misses = 0;
  #missedAt: number | undefined;
  #lendTimer: NodeJS.Timeout | undefined;

  constructor(seats: Seats, niceness: number) {
    this.#seats = seats;
    this.#niceness = niceness;
    seats.slots.usage.present += 1;
  }

  get isLent(): boolean {
    return this.#state.isLent;
  }

  get hasMissedGrant(): boolean {
    return this.#missedAt !== undefined;
  }

  get mayEvict(): boolean {
    return this.hasMissedGrant && !this.isEvicted;
  }

  get mayFindCapacity(): boolean {
    return !this.hasMissedGrant || this.group.requeued === 0;
  }

  get isScarce(): boolean {
    return this.queueMs > 0;
  }

  /** How long the first activity of its lane has waited for a seat without a grant. */
  get queueMs(): number {
    const first = this.#seats.queue.find((it) => it.group === this.group && it.hasMissedGrant);
    return first === undefined ? 0 : clock.now() - (first.#missedAt ?? 0);
  }

  beginWait(lane: Lane): void {
    if (!this.#hasLane && !this.#state.isSeated) this.group = this.#seats.groupOf(lane);
    this.#hasLane = true;
    this.#set({ isWaiting: true });
    this.#lendSoon();
  }

  endWait(): void {
    clock.clearTimeout(this.#lendTimer);
    this.#set({ isWaiting: false, isLent: false, isRequeued: false });
    if (this.#state.isSeated) this.#seats.watch();
    if (!this.#isKept) this.#seats.serve();
  }

  tryTake(): boolean {
    if (this.#seats.fits(this)) this.force();
    return this.#state.isSeated || this.#hasEnded;
  }

  force(): void {
    if (this.#state.isSeated || this.#hasEnded) return;
    this.#missedAt = undefined;
    this.#set({ isSeated: true, isLent: false, isRequeued: false });
    this.#leaveQueue();
    if (this.#state.isWaiting) this.#lendSoon();
  }

  /** Takes the seat until the end of the attempt. */
  keep(): void {
    [this.#isKept, this.#misses] = [true, 0];
    this.force();
  }

  request(onTaken: () => void): () => void {
    if (this.tryTake()) return () => undefined;
    const { queue } = this.#seats;
    if (this.#requests.add(onTaken).size === 1) {
      this.#set({ isRequeued: false });
      const next = queue.findIndex((other) => other.#niceness > this.#niceness);
      queue.splice(next < 0 ? queue.length : next, 0, this);
      if (queue.length === 1) this.#seats.watch();
    }
    return () => {
      if (this.#requests.delete(onTaken) && this.#requests.size === 0)
        queue.splice(queue.indexOf(this), 1);
    };
  }

  missGrant(): void {
    this.#missedAt ??= clock.now();
    this.#misses += 1;
  }

  evict(): void {
    this.isEvicted = true;
    this.#leaveQueue();
  }

  end(): void {
    if (this.#state.isSeated) this.#seats.watch();
    clock.clearTimeout(this.#lendTimer);
    this.#set({ isWaiting: false, isLent: false, isSeated: false, isRequeued: false });
    this.#hasEnded = true;
    this.#seats.slots.usage.present -= 1;
    this.#leaveQueue();
    this.#seats.serve();
  }

  /**
   * The time doubles with each missed grant, because slow grants would always come too late. A slow
   * grant must not pass the seat to a less urgent activity.
   */
  #lendSoon(): void {
    const lend = () => {
      const givesUpSeat = this.#state.isSeated && !this.#isKept;
      this.#set({ isLent: true, ...(givesUpSeat && { isSeated: false, isRequeued: true }) });
      this.#seats.serve();
    };
    clock.clearTimeout(this.#lendTimer);
    const last = this.#misses > 0 ? this.#seats.queue.at(-1) : undefined;
    const outranks = last !== undefined && last.#niceness > this.#niceness;
    const ms = outranks ? Infinity : ROUND_TRIP_MS * 2 ** this.#misses;
    this.#lendTimer = clock.setTimeout(lend, Math.min(ms, MAX_KEPT_MS));
  }

  #leaveQueue(): void {
    if (this.#requests.size === 0) return;
    this.#seats.queue.splice(this.#seats.queue.indexOf(this), 1);
    for (const onTaken of this.#requests) onTaken();
    this.#requests.clear();
  }

  #set(change: Partial<Record<"isWaiting" | "isLent" | "isSeated" | "isRequeued", boolean>>): void {
    if (this.#hasEnded) return;
    this.#count(-1);
    Object.assign(this.#state, change);
    this.#count(1);
  }

  #count(sign: number): void {
    const [{ group }, { usage }] = [this, this.#seats.slots];
    const { isWaiting, isLent, isSeated, isRequeued } = this.#state;
    usage.lent += sign * Number(isLent);
    usage.seated += sign * Number(isSeated);
    usage.either += sign * Number(isLent || isSeated);
    group.seated += sign * Number(isSeated);
    group.waiting += sign * Number(isWaiting);
    group.stalled += sign * Number(isWaiting && isSeated);
    group.requeued += sign * Number(isRequeued);
  }
}
