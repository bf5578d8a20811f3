/**
 * The way of waiting requests through the scopes of one fake connection.
 *
 * A request passes its scopes from narrow to wide. It keeps the room of each scope that it has
 * passed, and holds up only the requests behind it at the first one without room.
 */
import { throttleError } from "../errors.js";
import type { FullLimit } from "../nesting/deadlock.js";
import { reserveFor } from "../rate_limits.js";
import { allLimits, type ParsedRequest } from "../request.js";
import { Account } from "./account.js";
import type { Calendar } from "./calendar.js";
import { amountsOf, append, chargeOf, fullLimitOf, type Charge } from "./charges.js";
import type { Place } from "./tickets.js";

const ORDER_LASTS = 10_000_000_000n;

/** The requests that wait at one scope or at the connection, in their order. */
export interface Line<P> {
  readonly account: Account;
  /** The charges of the account, and the room that other requests keep. */
  readonly charges: readonly Charge[];
  readonly places: readonly P[];
}

/** A lower bound of the time of a grant, and the scope that causes it. */
export interface Estimate {
  readonly at: bigint;
  readonly scope: string | undefined;
}

export class FakeConnection {
  readonly whole: Account;
  /** Whether it had a request with scopes or a tenant. It then keeps no room for tickets. */
  isScoped = false;
  /** Whether it had a request with a limit on concurrent calls. Some waits are then unknown. */
  hasPlaces = false;
  readonly #scopes = new Map<string, Account>();
  /** The recent requests with several scopes. */
  #recent: { readonly request: ParsedRequest; readonly at: bigint }[] = [];

  constructor(calendar: Calendar) {
    this.whole = new Account(calendar);
  }

  accountOf(scope: string | undefined): Account {
    if (scope === undefined) return this.whole;
    const account = this.#scopes.get(scope) ?? new Account(this.whole.calendar, scope);
    this.#scopes.set(scope, account);
    return account;
  }

  /** The scopes of a request from narrow to wide, and then the connection. */
  pathOf({ scoping }: ParsedRequest): Account[] {
    return [...(scoping?.scopes ?? []).map(({ name }) => this.accountOf(name)), this.whole];
  }

  /**
   * @throws InvalidRequestError if the request can never fit, has an unknown time zone, or has its
   * scopes out of order.
   */
  admit(request: ParsedRequest, waiting: readonly Place[], now: bigint): void {
    const path = this.pathOf(request);
    for (const [index, account] of path.entries()) {
      checkZones(account === this.whole ? "" : `scopes[${index}].`, account, request, now);
      checkCost(account, request);
    }
    if (path.length > 2) {
      this.#recent = this.#recent.filter(({ at }) => now < at + ORDER_LASTS);
      if (this.#narrowToWide([{ request }, ...this.#recent, ...waiting]).hasCycle)
        throw badOrder(request);
      this.#recent.push({ request, at: now });
    }
    this.isScoped ||= request.scoping !== undefined;
    this.hasPlaces ||= allLimits(request).some(({ concurrency }) => concurrency !== undefined);
  }

  /** Returns the narrowest limit on concurrent calls that has no place for a request. */
  fullLimit(request: ParsedRequest): FullLimit | undefined {
    for (const account of this.pathOf(request)) {
      const limit = fullLimitOf(account.demandOf(request), account.charges);
      if (limit === undefined) continue;
      const reserve = reserveFor(limit, request.niceness);
      return { scope: account.scope, maxConcurrent: limit.count, reserve };
    }
    return undefined;
  }

  /** Returns the lines at the scopes without room, and then the line at the connection. */
  lineUp<P extends Place>(places: readonly P[], now: bigint): { scopes: Line<P>[]; last: Line<P> } {
    const users = new Map<Account, P[]>();
    for (const place of places) {
      for (const account of this.pathOf(place.request)) {
        if (!users.has(account)) users.set(account, []);
        users.get(account)?.push(place);
      }
    }
    const stopped = new Set<P>();
    const lineAt = (account: Account) =>
      account.inOrder((users.get(account) ?? []).filter((place) => !stopped.has(place)));
    const scopes: Line<P>[] = [];
    for (const account of this.#narrowToWide(places).accounts) {
      if (account === this.whole) continue;
      const line = pass(account, lineAt(account), now);
      for (const place of line.places) stopped.add(place);
      if (line.places.length > 0) scopes.push(line);
    }
    const { whole } = this;
    return { scopes, last: { account: whole, charges: whole.charges, places: lineAt(whole) } };
  }

  /** Simulates each line without new requests: each request passes as soon as it fits. */
  estimate(places: readonly Place[], now: bigint): Map<Place, Estimate> {
    const { scopes, last } = this.lineUp(places, now);
    const estimates = new Map<Place, Estimate>();
    for (const { account, ...line } of [...scopes, last]) {
      const charges = [...line.charges];
      let at = now;
      for (const place of line.places) {
        at = account.earliestAt(place.request, at, charges);
        charges.push(chargeOf(account.demandOf(place.request), at));
        const others = this.pathOf(place.request)
          .filter((other) => other !== account)
          .map((other) => ({ at: other.earliestAt(place.request, now), scope: other.scope }));
        const own = { at, scope: account.scope };
        estimates.set(
          place,
          others.reduce((a, b) => (b.at > a.at ? b : a), own),
        );
      }
    }
    return estimates;
  }

  /** Sorts the accounts of requests so that each follows all that are narrower. */
  #narrowToWide(requests: readonly Pick<Place, "request">[]) {
    const narrower = new Map<Account, Set<Account>>();
    for (const { request } of requests) {
      this.pathOf(request).reduce((before, account) => {
        narrower.set(account, (narrower.get(account) ?? new Set<Account>()).add(before));
        return account;
      });
    }
    const result = { accounts: new Set<Account>(), hasCycle: false };
    const entered = new Set<Account>();
    const visit = (account: Account) => {
      if (entered.has(account)) {
        result.hasCycle ||= !result.accounts.has(account);
        return;
      }
      entered.add(account);
      narrower.get(account)?.forEach(visit);
      result.accounts.add(account);
    };
    visit(this.whole);
    return result;
  }
}

/** Lets the first requests pass while they have room, and returns the line of the others. */
export function pass<P extends Place>(
  account: Account,
  places: readonly P[],
  now: bigint,
): Line<P> {
  const charges: Charge[] = [];
  for (const charge of account.charges) append(charges, charge);
  for (const [index, { request }] of places.entries()) {
    if (account.readyAt(request, now, charges) > now)
      return { account, charges, places: places.slice(index) };
    append(charges, chargeOf(account.demandOf(request), now));
  }
  return { account, charges, places: [] };
}

function checkZones(path: string, account: Account, request: ParsedRequest, now: bigint): void {
  for (const [index, { calendar }] of account.demandOf(request).limits.entries()) {
    if (calendar !== undefined)
      account.calendar.check(`${path}rateLimits[${index}]`, calendar, now);
  }
}

function checkCost(account: Account, request: ParsedRequest): void {
  const { limits, niceness, cost } = account.demandOf(request);
  const amounts = amountsOf(cost);
  const limit = limits.find(
    (it) =>
      it.concurrency === undefined && amounts[it.dimension] + reserveFor(it, niceness) > it.count,
  );
  if (limit === undefined) return;
  const { dimension, count } = limit;
  const { scope } = account;
  const reserve = reserveFor(limit, niceness);
  const less = reserve === 0 ? "" : `, less its reserve of ${reserve} for urgent requests`;
  const where = scope === undefined ? "" : ` in the scope ${JSON.stringify(scope)}`;
  const rule = `${amounts[dimension]} ${dimension} exceed the limit of ${count}${where}${less}`;
  const field = dimension !== "units" ? "tokens" : scope === undefined ? "cost" : "scopes";
  throw throttleError(rule, {
    code: "INVALID_ARGUMENT",
    reason: "COST_OVER_LIMIT",
    field,
    rule,
    scope,
  });
}

function badOrder({ scoping }: ParsedRequest): Error {
  const names = JSON.stringify(scoping?.scopes.map(({ name }) => name));
  const rule =
    `are ${names}, but other callers list them in another order: ` +
    "all must list scopes from narrow to wide";
  return throttleError(`scopes ${rule}`, {
    code: "INVALID_ARGUMENT",
    reason: "BAD_INPUT",
    field: "scopes",
    rule,
  });
}
