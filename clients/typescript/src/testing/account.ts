/** The charges, the pause and the turns of one fake connection, or of one of its scopes. */
import type { ParsedRequest } from "../request.js";
import type { Calendar } from "./calendar.js";
import { chargeOf, placeAt, readyAt, type Charge, type Demand } from "./charges.js";
import type { Place } from "./tickets.js";

/** The turns of the tenants of one niceness. Time counts in units over weight. */
interface Turns {
  now: number;
  /** When the last turn of each tenant ends. */
  readonly ends: Map<string | undefined, number>;
}

export class Account {
  readonly charges: Charge[] = [];
  #pausedUntil = 0n;
  readonly #turns = new Map<number, Turns>();

  constructor(
    readonly calendar: Calendar,
    readonly scope?: string,
  ) {}

  /** Returns the limits and the cost that a request has here. */
  demandOf(request: ParsedRequest): Demand {
    const scope = request.scoping?.scopes.find(({ name }) => name === this.scope);
    if (scope === undefined) return request;
    const { niceness, cost } = request;
    return { limits: scope.limits, niceness, cost: { ...cost, units: scope.cost ?? cost.units } };
  }

  pause(until: bigint): void {
    if (until > this.#pausedUntil) this.#pausedUntil = until;
  }

  /** The earliest time, from `now` on, without a pause. */
  openFrom(now: bigint): bigint {
    return this.#pausedUntil > now ? this.#pausedUntil : now;
  }

  /** The earliest time, from `now` on, at which a request has room beside `charges`. */
  readyAt(request: ParsedRequest, now: bigint, charges: readonly Charge[] = this.charges): bigint {
    return placeAt(this.demandOf(request), charges, this.earliestAt(request, now, charges));
  }

  /** As `readyAt`, if the holds end in time. A hold can end at any moment. */
  earliestAt(
    request: ParsedRequest,
    now: bigint,
    charges: readonly Charge[] = this.charges,
  ): bigint {
    return readyAt(this.demandOf(request), charges, this.openFrom(now), this.calendar);
  }

  /** Sorts requests by niceness, by the turns of their tenants, and by arrival. */
  inOrder<P extends Place>(places: readonly P[]): P[] {
    const planned = new Map<number, Turns["ends"]>();
    return [...places]
      .sort((a, b) => Number(a.arrival - b.arrival))
      .map((place) => {
        const { niceness } = place.request;
        const ends = planned.get(niceness) ?? new Map<string | undefined, number>();
        planned.set(niceness, ends);
        return { place, niceness, start: this.#addTurn(place.request, ends) };
      })
      .sort((a, b) => a.niceness - b.niceness || a.start - b.start)
      .map(({ place }) => place);
  }

  /** Charges a request, and counts the turn of its tenant. */
  charge(request: ParsedRequest, now: bigint): Charge {
    const turns: Turns = this.#turns.get(request.niceness) ?? { now: 0, ends: new Map() };
    this.#turns.set(request.niceness, turns);
    turns.now = this.#addTurn(request, turns.ends);
    const charge = chargeOf(this.demandOf(request), now);
    this.charges.push(charge);
    return charge;
  }

  /** Adds the turn of a request to `ends`, and returns its start. */
  #addTurn(request: ParsedRequest, ends: Turns["ends"]): number {
    const turns = this.#turns.get(request.niceness);
    const { key, weight = 1 } = request.scoping?.tenant ?? {};
    // An idle tenant saves no credit.
    const start = Math.max(turns?.now ?? 0, ends.get(key) ?? turns?.ends.get(key) ?? 0);
    ends.set(key, start + this.demandOf(request).cost.units / weight);
    return start;
  }
}
