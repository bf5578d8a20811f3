/**
 * Admission control for one session: parks the acquires that its node would refuse because of
 * `max_session_requests`, and admits them when other requests end. The rules are those of "Long
 * backlogs" in docs/reference/session-protocol.md.
 *
 * Promises: the acquires of a lane leave in their order. One backlog does not block other lanes,
 * and running calls do not block any lane.
 */
import { clock } from "../clock.js";
import { detached } from "../context.js";
import { Heap } from "./heap.js";
import { byTurn, type PendingAcquire } from "./pending_acquire.js";
import type { SessionPermit } from "./session_permit.js";

// A node accepts any request below 10,000 open ones. Beyond that, a group may have a sixteenth of
// what is left of 20,000. Each bound here leaves some capacity to the next one.
const OPEN_FOR_ALL = 9000;
const OPEN_FOR_SHORT_LANES = 9900;
const OPEN_FOR_RESENDS = 9950;
const RESERVE_FOR_ALL = 16_000;
const RESERVE_FOR_IDLE_GROUPS = 19_000;
const RESERVE_FOR_RESENDS = 19_900;
const SHARES_OF_RESERVE = 16;

/** With this many requests each, about a hundred lanes can pass the backlog of their group. */
const SHORT_LANE = 8;

/** The requests that a node counts together: those of one connection, niceness and tenant. */
interface Group {
  readonly key: string;
  readonly niceness: number;
  readonly lanes: Map<string, Lane>;
  /** The lanes that have only parked acquires, so that no answer will refill them. */
  readonly starved: Set<Lane>;
  readonly held: Set<SessionPermit>;
  /** Number of admitted requests, waiting or held. */
  open: number;
  /** Its arrival number in the queue of starved groups, while it is there. */
  turn: number | undefined;
}

/** The acquires of a group that a node serves in the order of their arrival. */
interface Lane {
  readonly key: string;
  readonly group: Group;
  /** The parked acquires, and cancelled ones that have not been removed yet. */
  readonly queue: Heap<PendingAcquire>;
  parked: number;
  /** Number of admitted acquires without an answer. */
  waiting: number;
}

/** Sends the messages that an `Admission` decides on. */
export interface AdmissionListener {
  /** A parked acquire was admitted, and must be sent now. */
  send(pending: PendingAcquire): void;
  /** A held request must end in the session now, although its call may go on. */
  detach(permit: SessionPermit): void;
}

export class Admission {
  readonly #listener: AdmissionListener;
  readonly #groups = new Map<string, Group>();
  readonly #waiting = new Map<PendingAcquire, Lane>();
  readonly #parked = new Map<PendingAcquire, Lane>();
  readonly #held = new Map<SessionPermit, Lane>();
  readonly #starved = new Heap<Group>(
    (one, other) => one.niceness - other.niceness || (one.turn ?? 0) - (other.turn ?? 0),
  );
  /** The lanes that have changed since the last refill. */
  readonly #dirty = new Set<Lane>();
  #turns = 0;

  constructor(listener: AdmissionListener) {
    this.#listener = listener;
  }

  /** The acquires that wait at the node. */
  get waiting(): Iterable<PendingAcquire> {
    return this.#waiting.keys();
  }

  /** Returns `true` if the acquire must be sent now. Otherwise it is parked. */
  admit(pending: PendingAcquire): boolean {
    const former = this.#waiting.get(pending);
    if (former !== undefined) {
      if (this.#open < OPEN_FOR_RESENDS || this.#hasShare(former.group, RESERVE_FOR_RESENDS))
        return true;
      this.remove(pending);
    }
    const lane = this.#laneOf(pending);
    // Before a refill, free capacity belongs to the acquires that are already parked. A returning
    // acquire does not wait for that, because parking would cost it its queue position.
    const hasTurn = this.#dirty.size === 0 || pending.keepsPlace;
    if (lane.parked === 0 && hasTurn && this.#fits(lane)) {
      this.#count(pending, lane);
      return true;
    }
    this.#parked.set(pending, lane);
    lane.queue.push(pending);
    lane.parked += 1;
    if (lane.parked === 1) this.#changed(lane);
    return false;
  }

  /** Counts a granted request as held, until `release`. */
  hold(pending: PendingAcquire, permit: SessionPermit): void {
    const lane = this.#waiting.get(pending);
    if (lane === undefined) return;
    this.#held.set(permit, lane);
    lane.group.held.add(permit);
    lane.group.open += 1;
    this.remove(pending);
  }

  /** Removes a held request that has ended in the session. */
  release(permit: SessionPermit): void {
    const lane = this.#held.get(permit);
    if (lane === undefined) return;
    this.#held.delete(permit);
    lane.group.held.delete(permit);
    lane.group.open -= 1;
    this.#changed(lane.group.lanes.get(lane.key) ?? lane);
  }

  /** Removes an acquire that was answered or cancelled. */
  remove(pending: PendingAcquire): void {
    const lane = this.#waiting.get(pending) ?? this.#parked.get(pending);
    if (lane === undefined) return;
    if (this.#waiting.delete(pending)) {
      lane.waiting -= 1;
      lane.group.open -= 1;
    } else {
      this.#parked.delete(pending);
      lane.parked -= 1;
      if (lane.queue.size > 2 * lane.parked) lane.queue.retain((it) => this.#parked.has(it));
    }
    this.#changed(lane);
  }

  /** Forgets all requests, because the session has ended. */
  clear(): void {
    for (const all of [this.#groups, this.#waiting, this.#parked, this.#held, this.#dirty])
      all.clear();
    this.#starved.retain(() => false);
  }

  get #open(): number {
    return this.#waiting.size + this.#held.size;
  }

  #fits({ group, waiting }: Lane): boolean {
    return (
      this.#open < (waiting < SHORT_LANE ? OPEN_FOR_SHORT_LANES : OPEN_FOR_ALL) ||
      this.#hasShare(group, group.open === 0 ? RESERVE_FOR_IDLE_GROUPS : RESERVE_FOR_ALL)
    );
  }

  #hasShare(group: Group, reserve: number): boolean {
    return group.open * SHARES_OF_RESERVE < reserve - this.#open;
  }

  #count(pending: PendingAcquire, lane: Lane): void {
    this.#waiting.set(pending, lane);
    lane.waiting += 1;
    lane.group.open += 1;
    lane.group.starved.delete(lane);
  }

  #laneOf(pending: PendingAcquire): Lane {
    const { platform, connection, niceness, scoping } = pending.request;
    const key = `${platform}\0${connection}\0${niceness}\0${scoping?.tenant?.key ?? ""}`;
    const group: Group = this.#groups.get(key) ?? {
      key,
      niceness,
      lanes: new Map(),
      starved: new Set(),
      held: new Set(),
      open: 0,
      turn: undefined,
    };
    this.#groups.set(key, group);
    let laneKey = kindOf(pending);
    for (const { name } of scoping?.scopes ?? []) laneKey += `\0${name}`;
    let lane = group.lanes.get(laneKey);
    if (lane === undefined) {
      lane = { key: laneKey, group, queue: new Heap(byTurn), parked: 0, waiting: 0 };
      group.lanes.set(laneKey, lane);
    }
    return lane;
  }

  /** Updates the indexes of a lane, and schedules a refill. */
  #changed(lane: Lane): void {
    const { group } = lane;
    if (lane.waiting === 0 && lane.parked === 0) {
      group.starved.delete(lane);
      group.lanes.delete(lane.key);
      if (group.open === 0 && group.lanes.size === 0) this.#groups.delete(group.key);
    } else if (lane.waiting === 0) {
      group.starved.add(lane);
      if (group.turn === undefined) {
        group.turn = this.#turns++;
        this.#starved.push(group);
      }
    }
    if (this.#parked.size === 0) return;
    // The refill is deferred, because the same signal may be about to abort the parked calls.
    if (this.#dirty.size === 0) {
      detached(() => {
        clock.nextTick(this.#refill);
      });
    }
    this.#dirty.add(lane);
  }

  readonly #refill = (): void => {
    const unserved: Group[] = [];
    while (this.#starved.size > 0) {
      if (this.#open >= RESERVE_FOR_IDLE_GROUPS) this.#detach(this.#held.keys());
      const group = this.#open < RESERVE_FOR_IDLE_GROUPS ? this.#starved.pop() : undefined;
      if (group === undefined) break;
      for (const lane of group.starved) {
        // A running call may wait for a parked one, which would be a deadlock.
        if (!this.#fits(lane)) this.#detach(group.held);
        if (!this.#admitNext(lane)) break;
        this.#dirty.add(lane);
      }
      if (group.starved.size > 0) unserved.push(group);
      else group.turn = undefined;
    }
    for (const group of unserved) this.#starved.push(group);
    const lanes = [...this.#dirty].sort((a, b) => a.group.niceness - b.group.niceness);
    this.#dirty.clear();
    for (const lane of lanes) while (this.#admitNext(lane));
  };

  #admitNext(lane: Lane): boolean {
    if (!this.#fits(lane)) return false;
    for (let pending = lane.queue.pop(); pending !== undefined; pending = lane.queue.pop()) {
      if (!this.#parked.delete(pending)) continue;
      lane.parked -= 1;
      this.#count(pending, lane);
      this.#listener.send(pending);
      return true;
    }
    return false;
  }

  #detach(permits: Iterable<SessionPermit>): void {
    for (const permit of permits) this.#listener.detach(permit);
  }
}

/** Requests of different kinds have different lanes, because a node may answer them out of turn. */
function kindOf({ mode, request }: PendingAcquire): string {
  if (mode === "try" || request.maxWaitNanos === 0n) return "try";
  // Only the node can report that a nested call is in a deadlock.
  if (request.outerCalls !== undefined) return "nested";
  if (request.ticket !== undefined) return "ticket";
  return (request.maxWaitNanos ?? request.deferAfterNanos) === undefined ? "plain" : "bounded";
}
