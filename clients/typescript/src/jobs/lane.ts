/**
 * The jobs of one worker that compete for the same slots: those with the same connection, scopes,
 * tenant and niceness.
 *
 * A window can free a hundred slots at once. If each began another job, all of these would need a
 * window for every further call. So a grant is on offer for a moment, and a job that has begun
 * earlier takes it for its next call.
 *
 * Promises: an offered grant stays in its lane, so other priorities and tenants gain nothing.
 */
import { createHash } from "node:crypto";

import { clock } from "../clock.js";
import type { Permit } from "../permit.js";
import type { ParsedRequest } from "../request.js";

/** The weight of a new sample in the usual time between two calls of a job. */
const SAMPLE_WEIGHT = 0.125;
/**
 * A job that is silent for twice the usual time and this much more has probably made all calls. A
 * CPU limit pauses a pod for up to 100 ms at a time.
 */
const JITTER_MS = 250;

/** One run of a job in one lane. */
export class Member {
  /** Its rank among the jobs that have begun. Before that, it is behind all of them. */
  rank = Infinity;
  /** The ticket for its later calls. */
  ticket: string | undefined;
  /** The number of its calls that wait. */
  waits = 0;
  /** Whether a limit allows only one concurrent call, so that the order of the calls matters. */
  isSerial = false;
  /** When its last call began, by `clock.now`, and what that has cost. */
  calledAt = 0;
  cost = "";

  constructor(readonly lane: Lane) {}

  get hasBegun(): boolean {
    return this.rank < Infinity;
  }
}

/** A later call that waits at a node, and can leave that queue for an offer. */
export interface Taker {
  readonly member: Member;
  readonly cost: string;
  readonly client: object;
  readonly recall: () => void;
}

/** A grant whose job has not used it yet. */
export interface Offer {
  readonly member: Member;
  readonly permit: Permit;
  readonly cost: string;
  /** Another client may belong to another cluster. */
  readonly client: object;
  /** When it is used or given back at the latest, by `clock.now`. */
  readonly until: number;
  /** It is `due` if the jobs before it have no use for it. They may still take it then. */
  state: "kept" | "due" | "taken";
  readonly onChange: () => void;
}

export class Lane {
  readonly members = new Set<Member>();
  /** The number of members with a waiting call. */
  waiting = 0;
  /** Those of them that may wait for longer than a round trip. */
  readonly staying = new Set<Member>();
  /** The number of members that have begun. */
  begun = 0;
  readonly takers = new Set<Taker>();
  /** In the order of their grants. */
  readonly #offers: Offer[] = [];
  #cycleMs: number | undefined;
  #ranks = 0;
  #id: string | undefined;

  constructor(readonly key: string) {}

  /** Names the lane in a handover, without its tenant and scopes. */
  get id(): string {
    return (this.#id ??= createHash("sha256").update(this.key).digest("base64url").slice(0, 16));
  }

  /** Notes that a member asks for a slot. */
  ask(member: Member): void {
    if (member.waits++ > 0) return;
    this.waiting += 1;
    if (!member.hasBegun) return;
    const sample = clock.now() - member.calledAt;
    const usual = this.#cycleMs ?? sample;
    this.#cycleMs = usual + (sample - usual) * SAMPLE_WEIGHT;
  }

  endWait(member: Member): void {
    if (--member.waits === 0) this.waiting -= 1;
  }

  /** Notes that a call of a member begins. */
  call(member: Member, request: ParsedRequest): void {
    if (!member.hasBegun && this.members.has(member)) {
      member.rank = this.#ranks++;
      this.begun += 1;
    }
    member.calledAt = clock.now();
    member.cost = costOf(request);
  }

  leave(member: Member): void {
    if (this.members.delete(member) && member.hasBegun) this.begun -= 1;
    this.#release();
  }

  /** Offers a grant to the jobs before its own. The caller must `withdraw` the result. */
  offer(grant: Omit<Offer, "state">): Offer {
    const offer: Offer = { ...grant, state: "kept" };
    this.#offers.push(offer);
    // A quick job asks again before the other grants of its window have arrived.
    const taker = [...this.takers].find((it) => suits(offer, it));
    if (taker === undefined) {
      this.#release();
    } else {
      this.takers.delete(taker);
      taker.recall();
    }
    return offer;
  }

  withdraw(offer: Offer): void {
    const index = this.#offers.indexOf(offer);
    if (index >= 0) this.#offers.splice(index, 1);
  }

  /** Takes the newest grant that a later job has for the same cost. */
  take(member: Member, request: ParsedRequest, client: object): Permit | undefined {
    if (this.#offers.length === 0) return undefined;
    const [cost, now] = [costOf(request), clock.now()];
    const offer = this.#offers
      .filter((it) => suits(it, { member, cost, client }) && it.until > now)
      .at(-1);
    if (offer === undefined) return undefined;
    this.withdraw(offer);
    offer.state = "taken";
    offer.onChange();
    return offer.permit;
  }

  /** Lets so many jobs go on that they use all offers in time, together with those that call. */
  #release(): void {
    const kept = this.#offers.filter((offer) => offer.state === "kept");
    if (kept.length === 0) return;
    const [now, cycleMs] = [clock.now(), this.#cycleMs ?? Infinity];
    const calling = [...this.members].filter(
      (it) => it.hasBegun && now - it.calledAt < 2 * cycleMs + JITTER_MS,
    );
    let goingOn = this.#offers.length - kept.length;
    for (const [index, offer] of kept.entries()) {
      const takers = calling.filter((it) => it.rank < offer.member.rank && it.cost === offer.cost);
      const calls = ((takers.length + goingOn) * (offer.until - now)) / cycleMs;
      if (calls >= kept.length - index) return;
      offer.state = "due";
      offer.onChange();
      goingOn += 1;
    }
  }
}

function suits(offer: Offer, { member, cost, client }: Omit<Taker, "recall">): boolean {
  return offer.member.rank > member.rank && offer.cost === cost && offer.client === client;
}

export function laneKeyOf({ platform, connection, niceness, scoping }: ParsedRequest): string {
  const scopes = scoping?.scopes.map((scope) => scope.name);
  return JSON.stringify([platform, connection, niceness, scoping?.tenant?.key, scopes]);
}

/** A text that is equal for two requests of a lane if the grant of one serves the other. */
export function costOf({ cost, scoping }: ParsedRequest): string {
  const ofScopes = scoping?.scopes.map((scope) => scope.cost) ?? [];
  return [cost.units, cost.tokens, cost.inputTokens, cost.outputTokens, ...ofScopes].join();
}
