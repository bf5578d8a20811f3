/**
 * What the jobs of one worker share: their lanes, and the bound on how many of them wait.
 *
 * Promises: a lane may have half of the room that the others leave, so no backlog takes all of it.
 */
import type { Permit } from "../permit.js";
import type { ParsedRequest } from "../request.js";
import { Lane, laneKeyOf, Member } from "./lane.js";

/** The number of lanes in which deferred jobs can look again without their code. */
const MAX_PROBES = 10_000;

/** A client, and the method by which it sends a request. */
export interface Sender {
  readonly client: object;
  readonly send: <T>(request: ParsedRequest, start: (permit: Permit) => T) => Promise<Awaited<T>>;
}

/**
 * A request of a lane, and its client. Only a job's code knows these. They are not stored with the
 * job, because limits from before a deploy would then stay in force.
 */
export interface Probe {
  readonly request: ParsedRequest;
  readonly sender: Sender;
}

export class WaitingRoom {
  readonly #lanes = new Map<string, Lane>();
  /** The lanes that have deferred jobs, by their ids. The latest comes last. */
  readonly #probes = new Map<string, Probe & { readonly lane: Lane }>();
  readonly #probed = new Set<Lane>();
  readonly #staying = new Set<Member>();

  /** The number of other jobs that wait. One that waits in two lanes counts twice. */
  waitingBeside(member: Member): number {
    return this.#staying.size - Number(this.#staying.has(member));
  }

  waitingIn(laneKey: string): number {
    return this.#lanes.get(laneKey)?.staying.size ?? 0;
  }

  /** Whether the wait of a member leaves room for other lanes, if `size` jobs may wait. */
  hasRoomFor(member: Member, size: number): boolean {
    const { staying } = member.lane;
    return staying.size - Number(staying.has(member)) < size - this.waitingBeside(member);
  }

  /** Adds a job to the lane of a request. */
  join(request: ParsedRequest): Member {
    const key = laneKeyOf(request);
    const lane = this.#lanes.get(key) ?? new Lane(key);
    const member = new Member(lane);
    lane.members.add(member);
    this.#lanes.set(key, lane);
    return member;
  }

  leave(member: Member): void {
    const { lane } = member;
    lane.leave(member);
    this.#forgetIfUnused(lane);
  }

  /** Counts a member as waiting. One that is granted or deferred at once takes no room. */
  stay(member: Member): void {
    member.lane.staying.add(member);
    this.#staying.add(member);
  }

  endWait(member: Member): void {
    member.lane.endWait(member);
    if (member.waits > 0) return;
    member.lane.staying.delete(member);
    this.#staying.delete(member);
  }

  hasProbe(lane: Lane): boolean {
    return this.#probed.has(lane);
  }

  probeOf(id: string): Probe | undefined {
    return this.#probes.get(id);
  }

  /** Remembers how the deferred jobs of a lane can look again. */
  remember(lane: Lane, probe: Probe): void {
    this.#probes.delete(lane.id);
    this.#probes.set(lane.id, { ...probe, lane });
    this.#probed.add(lane);
    for (const [id, oldest] of this.#probes) {
      if (this.#probes.size <= MAX_PROBES) break;
      this.#probes.delete(id);
      this.#probed.delete(oldest.lane);
      this.#forgetIfUnused(oldest.lane);
    }
  }

  #forgetIfUnused(lane: Lane): void {
    const isUsed = lane.members.size > 0 || this.#probed.has(lane);
    if (!isUsed && this.#lanes.get(lane.key) === lane) this.#lanes.delete(lane.key);
  }
}
