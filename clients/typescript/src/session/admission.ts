/**
 * Admission control for one session: which acquires wait at the node, and which are parked here.
 *
 * The connections share the session's places equally, and each gives its share to its most urgent
 * and oldest acquires. A lane without a place asks whether it can be served soon. The part
 * "backlogs" of docs/reference/session-protocol.md has the details.
 *
 * Promises: the acquires of a lane leave in their order, and the session stays within the node's
 * bound.
 */
import { ChurnMap, ChurnSet } from "../base/churn.js";
import { clock } from "../base/clock.js";
import { detached } from "../base/context.js";
import { Lane, type LaneGroup } from "./lane.js";
import type { PendingAcquire } from "./pending_acquire.js";
import { Ranking } from "./ranking.js";
import type { SessionPermit } from "./session_permit.js";

/** For how long a lane's first acquire waits at the node when it asks. */
export const ASK_WAIT_MS = 500;

/**
 * A lane that is refused sleeps for half of the expected wait, within these bounds. Its slot can
 * come early, when a call is reported, a limit rises, or a pause ends.
 */
const SHORTEST_SLEEP_MS = 250;
const LONGEST_SLEEP_MS = 60_000;

/** Lanes that were refused ask at most so often, which bounds their CPU time. */
const REPEAT_PERIOD_MS = 100;
const REPEATS_PER_PERIOD = 200;

/** A bound outside this range counts as the highest one, which is the default of a node. */
const MIN_REQUESTS = 10;
const MAX_REQUESTS = 10_000;

/** Sends the messages that an `Admission` decides on. */
export interface AdmissionListener {
  /** Sends a parked acquire. If it asks, pass a refusal to `refused`. */
  send(pending: PendingAcquire, asks: boolean): void;
  /** Cancels an acquire that is parked now. */
  displace(pending: PendingAcquire): void;
  /** A held request must end in the session now, although its call may go on. */
  detach(permit: SessionPermit): void;
}

/** Divides the bound of a node. */
function boundsOf(stated = MAX_REQUESTS) {
  const max = stated >= MIN_REQUESTS && stated < MAX_REQUESTS ? stated : MAX_REQUESTS;
  return {
    places: Math.floor((max * 99) / 100),
    placesPerLane: Math.floor((max * 9) / 10),
    held: Math.floor((max * 2) / 5),
    asks: Math.ceil(max / 200),
  };
}

export class Admission {
  readonly #listener: AdmissionListener;
  readonly #groups = new ChurnMap<string, LaneGroup>();
  readonly #placed = new ChurnMap<PendingAcquire, Lane>();
  readonly #parked = new Map<PendingAcquire, Lane>();
  readonly #asking = new Map<PendingAcquire, Lane>();
  readonly #held = new ChurnSet<SessionPermit>();
  /** The lanes whose keys are outdated. They are updated only while acquires are parked. */
  readonly #changed = new ChurnSet<Lane>();
  /** The connections with a parked acquire that ranks before one that has a place. */
  readonly #misplaced = new Set<LaneGroup>();
  #growing = new Ranking<LaneGroup>();
  #shrinking = new Ranking<LaneGroup>();
  #askers = new Ranking<Lane>();
  #bounds = boundsOf();
  #isRefillDue = false;
  #askTimer: NodeJS.Timeout | undefined;
  #repeatPeriodEndsAt = 0;
  #repeatsLeft = 0;

  constructor(listener: AdmissionListener) {
    this.#listener = listener;
  }

  /** The acquires that wait at the node. */
  get waiting(): Iterable<PendingAcquire> {
    return [...this.#placed.keys(), ...this.#asking.keys()];
  }

  /** Begins a session with a node that has stated this bound. */
  open(maxRequests: number | undefined): void {
    this.#bounds = boundsOf(maxRequests);
  }

  /** Returns `true` if the acquire must be sent now. Otherwise it is parked. */
  admit(pending: PendingAcquire): boolean {
    // It replaces its late grant.
    if (this.#placed.has(pending)) return true;
    const lane = this.#take(pending) ?? this.#laneOf(pending);
    const { places, placesPerLane } = this.#bounds;
    const fits = this.#open < places && lane.mayPlace(pending, placesPerLane);
    if (fits) this.#place(pending, lane);
    else this.#park(pending, lane);
    this.#scheduleRefill();
    return fits;
  }

  /** Counts a granted request as held, until `release`. */
  hold(pending: PendingAcquire, permit: SessionPermit): void {
    if (!this.#placed.has(pending) && !this.#asking.has(pending)) return;
    this.#held.add(permit);
    this.remove(pending);
  }

  /** Removes a held request that has ended in the session. */
  release(permit: SessionPermit): void {
    if (this.#held.delete(permit)) this.#scheduleRefill();
  }

  /** Removes an acquire that was answered or cancelled. */
  remove(pending: PendingAcquire): void {
    const lane = this.#take(pending);
    if (lane === undefined) return;
    if (lane.isEmpty) this.#removeLane(lane);
    this.#scheduleRefill();
  }

  /** Parks an acquire again if it was asking, and returns whether it was. */
  refused(pending: PendingAcquire, retryAfterMs: number): boolean {
    const lane = this.#asking.get(pending);
    if (lane?.isPlain !== true) return false;
    this.#take(pending);
    this.#park(pending, lane);
    lane.isServed = false;
    lane.dueAt =
      clock.now() + Math.min(Math.max(retryAfterMs / 2, SHORTEST_SLEEP_MS), LONGEST_SLEEP_MS);
    this.#scheduleRefill();
    return true;
  }

  /** Forgets all requests, because the session has ended. */
  clear(): void {
    for (const all of [this.#groups, this.#placed, this.#parked, this.#asking]) all.clear();
    for (const all of [this.#held, this.#changed, this.#misplaced]) all.clear();
    this.#growing = new Ranking();
    this.#shrinking = new Ranking();
    this.#askers = new Ranking();
    clock.clearTimeout(this.#askTimer);
  }

  get #open(): number {
    return this.#placed.size + this.#held.size;
  }

  get #isCrowded(): boolean {
    return this.#parked.size > 0 || this.#open > this.#bounds.places;
  }

  #scheduleRefill(): void {
    if (this.#isRefillDue || !this.#isCrowded) return;
    this.#isRefillDue = true;
    // The refill is deferred, because the same signal may be about to abort the parked calls.
    detached(() => {
      clock.nextTick(this.#refill);
    });
  }

  readonly #refill = (): void => {
    this.#isRefillDue = true;
    while (this.#isCrowded && this.#step());
    this.#isRefillDue = false;
    clock.clearTimeout(this.#askTimer);
    const waitMs = this.#nextAskAt() - clock.now();
    // The waiting calls keep the process alive.
    if (waitMs < Infinity) this.#askTimer = clock.setTimeout(this.#refill, waitMs).unref();
  };

  /** Sends the next message that the changes so far require. Returns whether there was one. */
  #step(): boolean {
    for (const lane of this.#changed) this.#rank(lane);
    this.#changed.clear();
    return this.#fillPlace() || this.#detachHeld() || this.#displace() || this.#ask();
  }

  #fillPlace(): boolean {
    const lane = this.#growing.first?.item.rankings?.growing.first?.item;
    const pending = lane?.firstParked;
    if (!lane || !pending || this.#open >= this.#bounds.places) return false;
    this.#take(pending);
    this.#place(pending, lane);
    this.#listener.send(pending, false);
    return true;
  }

  /** Without this, running calls that wait for parked calls would be in a deadlock. */
  #detachHeld(): boolean {
    if (this.#open < this.#bounds.places || this.#held.size <= this.#bounds.held) return false;
    const [oldest] = this.#held;
    if (oldest !== undefined) this.#listener.detach(oldest);
    return oldest !== undefined;
  }

  #displace(): boolean {
    const fullest = this.#shrinking.first?.item;
    const fewest = this.#growing.first?.item.placed ?? Infinity;
    const isTooFull = this.#open > this.#bounds.places || fewest + 1 < (fullest?.placed ?? 0);
    const [group] = isTooFull ? [fullest] : this.#misplaced;
    const lane = group?.rankings?.shrinking.first?.item;
    const pending = lane?.lastPlaced;
    if (!lane || !pending) return false;
    this.#take(pending);
    this.#park(pending, lane);
    this.#listener.displace(pending);
    return true;
  }

  #ask(): boolean {
    const now = clock.now();
    const lane = this.#askers.first?.item;
    const pending = lane?.firstParked;
    if (!lane || !pending || this.#nextAskAt() > now) return false;
    if (lane.dueAt > 0) {
      if (now >= this.#repeatPeriodEndsAt) {
        this.#repeatPeriodEndsAt = now + REPEAT_PERIOD_MS;
        this.#repeatsLeft = REPEATS_PER_PERIOD;
      }
      this.#repeatsLeft -= 1;
    }
    this.#take(pending);
    this.#asking.set(pending, lane);
    lane.asking += 1;
    this.#listener.send(pending, lane.isPlain);
    return true;
  }

  #nextAskAt(): number {
    const mayAsk = this.#parked.size > 0 && this.#asking.size < this.#bounds.asks;
    const dueAt = (mayAsk ? this.#askers.first?.item.dueAt : undefined) ?? Infinity;
    const isExhausted = dueAt > 0 && this.#repeatsLeft === 0;
    return isExhausted ? Math.max(dueAt, this.#repeatPeriodEndsAt) : dueAt;
  }

  #laneOf(pending: PendingAcquire): Lane {
    const { platform, connection, niceness, scoping } = pending.request;
    const groupKey = `${platform}\0${connection}`;
    let group = this.#groups.get(groupKey);
    if (group === undefined) {
      group = { key: groupKey, lanes: new ChurnMap(), placed: 0 };
      this.#groups.set(groupKey, group);
    }
    const kind = kindOf(pending);
    let key = `${kind}\0${niceness}\0${scoping?.tenant?.key ?? ""}`;
    for (const { name } of scoping?.scopes ?? []) key += `\0${name}`;
    let lane = group.lanes.get(key);
    if (lane === undefined) {
      lane = new Lane(key, group, niceness, kind === "plain");
      group.lanes.set(key, lane);
    }
    return lane;
  }

  #place(pending: PendingAcquire, lane: Lane): void {
    this.#placed.set(pending, lane);
    lane.place(pending);
    lane.group.placed += 1;
    this.#changed.add(lane);
  }

  #park(pending: PendingAcquire, lane: Lane): void {
    this.#parked.set(pending, lane);
    lane.park(pending);
    this.#changed.add(lane);
  }

  /** Takes an acquire out of its stage, and returns its lane. */
  #take(pending: PendingAcquire): Lane | undefined {
    const lane =
      this.#placed.get(pending) ?? this.#parked.get(pending) ?? this.#asking.get(pending);
    if (lane === undefined) return undefined;
    if (this.#placed.delete(pending)) {
      lane.placed.delete(pending);
      lane.group.placed -= 1;
    } else if (this.#parked.delete(pending)) {
      lane.parked.delete(pending);
    } else {
      this.#asking.delete(pending);
      lane.asking -= 1;
      lane.isServed = true;
      lane.dueAt = 0;
    }
    this.#changed.add(lane);
    return lane;
  }

  #removeLane(lane: Lane): void {
    const { group } = lane;
    group.lanes.delete(lane.key);
    if (group.lanes.size === 0) this.#groups.delete(group.key);
    this.#changed.delete(lane);
    if (group.rankings !== undefined) this.#rank(lane);
  }

  #rank(lane: Lane): void {
    const { group } = lane;
    const { growing, shrinking } = (group.rankings ??= {
      growing: new Ranking(),
      shrinking: new Ranking(),
    });
    growing.set(lane, lane.growKey(this.#bounds.placesPerLane));
    shrinking.set(lane, lane.shrinkKey());
    this.#askers.set(lane, lane.askKey());
    const { first } = growing;
    const last = shrinking.first;
    this.#growing.set(group, first && [group.placed, ...first.key]);
    this.#shrinking.set(group, last && [-group.placed, ...last.key]);
    if (last && isMisplaced(first?.item, last.item)) this.#misplaced.add(group);
    else this.#misplaced.delete(group);
  }
}

/** Whether a parked acquire of the lane `first` ranks before a placed one of `last`. */
function isMisplaced(first: Lane | undefined, last: Lane): boolean {
  if (last.isInverted) return true;
  if (first === undefined) return false;
  return (first.niceness - last.niceness || first.placed.size + 1 - last.placed.size) < 0;
}

/** Requests of different kinds have different lanes, because a node may answer them out of turn. */
function kindOf({ mode, request }: PendingAcquire): string {
  if (mode === "try" || request.maxWaitNanos === 0n) return "try";
  // Only the node can report that a nested call is in a deadlock.
  if (request.outerCalls !== undefined) return "nested";
  if (request.ticket !== undefined) return "ticket";
  return (request.maxWaitNanos ?? request.deferAfterNanos) === undefined ? "plain" : "bounded";
}
