/** The scopes of one fake connection, and what its requests need of them. */
import { throttleError } from "../errors.js";
import { highestCount } from "../arguments/follow.js";
import type { FullLimit } from "../nesting/deadlock.js";
import { reserveFor } from "../arguments/rate_limits.js";
import { allLimits, type ParsedRequest } from "../arguments/request.js";
import { Account, byWindow, type Gate } from "./account.js";
import type { Calendar } from "./calendar.js";
import { amountsOf, fullLimitOf } from "./charges.js";
import { tenantOf } from "./turns.js";

/** The way of one request to its grant. */
export interface Route {
  /** Equal for requests with the same niceness, tenant and scopes. */
  readonly lane: string;
  /** Its scopes, and then the connection. */
  readonly path: readonly Account[];
  /** The gates of its scopes, from the longest window to the shortest. */
  readonly gates: readonly Gate[];
  /** The gates at which it keeps room. */
  readonly joined: Set<Gate>;
}

export class FakeConnection {
  readonly whole: Account;
  /** Whether it had a request with a limit on concurrent calls. Some waits are then unknown. */
  hasPlaces = false;
  readonly #scopes = new Map<string, Account>();
  readonly #routes = new WeakMap<ParsedRequest, Route>();

  constructor(calendar: Calendar) {
    this.whole = new Account(calendar);
  }

  accountOf(scope: string | undefined): Account {
    if (scope === undefined) return this.whole;
    const account = this.#scopes.get(scope) ?? new Account(this.whole.calendar, scope);
    this.#scopes.set(scope, account);
    return account;
  }

  routeOf(request: ParsedRequest): Route {
    const known = this.#routes.get(request);
    if (known !== undefined) return known;
    const names = request.scoping?.scopes.map(({ name }) => name) ?? [];
    const scopes = names.map((name) => this.accountOf(name));
    const route = {
      lane: JSON.stringify([request.niceness, tenantOf(request), names.sort()]),
      path: [...scopes, this.whole],
      gates: scopes.flatMap((scope) => scope.gatesOf(request)).sort(byWindow),
      joined: new Set<Gate>(),
    };
    this.#routes.set(request, route);
    return route;
  }

  /** @throws InvalidRequestError if the request can never be charged, or has an unknown zone. */
  admit(request: ParsedRequest, now: bigint): void {
    const { path } = this.routeOf(request);
    for (const [index, account] of path.entries()) {
      checkZones(account === this.whole ? "" : `scopes[${index}].`, account, request, now);
      checkEstimate(account, request);
      checkCost(account, request);
    }
    this.hasPlaces ||= allLimits(request).some(({ concurrency }) => concurrency !== undefined);
  }

  /** Gives the tenant of a request turns at its scopes and the connection. */
  arrive(request: ParsedRequest): void {
    for (const account of this.routeOf(request).path)
      account.turnsOf(request).add(request, account.stepOf(request));
  }

  /** Undoes `arrive`. It may be called again. */
  leave(request: ParsedRequest): void {
    const { path, joined } = this.routeOf(request);
    for (const account of path) account.turnsOf(request).remove(request);
    joined.clear();
  }

  /** Returns the first limit on concurrent calls that has no place for a request. */
  fullLimit(request: ParsedRequest): FullLimit | undefined {
    for (const account of this.routeOf(request).path) {
      const limit = fullLimitOf(account.demandOf(request), account.charges);
      if (limit === undefined) continue;
      const reserve = reserveFor(limit, request.niceness);
      return { scope: account.scope, maxConcurrent: limit.count, reserve };
    }
    return undefined;
  }
}

function checkZones(path: string, account: Account, request: ParsedRequest, now: bigint): void {
  for (const [index, { calendar }] of account.demandOf(request).limits.entries()) {
    if (calendar !== undefined)
      account.calendar.check(`${path}rateLimits[${index}]`, calendar, now);
  }
}

/** Refuses a request that a limit on tokens cannot count, as a node does. */
function checkEstimate(account: Account, request: ParsedRequest): void {
  const { tokens, inputTokens, outputTokens } = request.cost;
  // A total of 0 implies both parts, and either part implies a total.
  if (tokens === 0) return;
  const stated = {
    units: { field: "cost", count: request.cost.units },
    tokens: { field: "tokens", count: tokens ?? inputTokens ?? outputTokens },
    input_tokens: { field: "inputTokens", count: inputTokens },
    output_tokens: { field: "outputTokens", count: outputTokens },
  };
  const limit = account
    .demandOf(request)
    .limits.find((it) => stated[it.dimension].count === undefined);
  if (limit === undefined) return;
  const { field } = stated[limit.dimension];
  const rule =
    `${field} is not set, but the limit of ${limit.count} ${limit.dimension} applies: ` +
    "state an estimate, or 0 for a call that uses none";
  const { scope } = account;
  throw throttleError(rule, { code: "INVALID_ARGUMENT", reason: "BAD_INPUT", field, rule, scope });
}

function checkCost(account: Account, request: ParsedRequest): void {
  const { limits, niceness, cost } = account.demandOf(request);
  const amounts = amountsOf(cost);
  const limit = limits.find(
    (it) =>
      it.concurrency === undefined &&
      amounts[it.dimension] + reserveFor(it, niceness) > highestCount(it),
  );
  if (limit === undefined) return;
  const [{ dimension }, count] = [limit, highestCount(limit)];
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
