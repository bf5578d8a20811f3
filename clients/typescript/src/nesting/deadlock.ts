/**
 * Finds the nested calls that wait for places which only their own outer calls could free.
 *
 * An account is a connection or one of its scopes.
 * Must not: read a clock, or ask a node.
 */
import type { OuterCall, Places } from "./outer_call.js";

/** A limit on concurrent calls that has no place for a request. */
export interface FullLimit {
  /** Not set for a limit of the connection. */
  readonly scope: string | undefined;
  readonly maxConcurrent: number;
  /** Number of places that the request must leave free, because it is not urgent. */
  readonly reserve: number;
}

/** Waiting calls with the same outer calls, all on one connection. */
export interface Enclosed {
  readonly outers: readonly OuterCall[];
  readonly places: Places;
  /** What blocks them, if that is known and is a limit on concurrent calls. */
  readonly full: FullLimit | undefined;
}

/** An outer call that cannot end before calls inside it have got their places. */
export interface Cycle<E> {
  readonly outer: OuterCall;
  readonly inner: E;
}

export class Deadlocks<E extends Enclosed> {
  /** For each account, its holders that enclose waiting calls. */
  readonly #holders = new Map<string, Map<OuterCall, Set<E>>>();

  add(inner: E): void {
    for (const [account, outer] of holdsAround(inner)) {
      const holders = this.#holders.get(account) ?? new Map<OuterCall, Set<E>>();
      holders.set(outer, (holders.get(outer) ?? new Set<E>()).add(inner));
      this.#holders.set(account, holders);
    }
  }

  remove(inner: E): void {
    for (const [account, outer] of holdsAround(inner)) {
      const holders = this.#holders.get(account);
      holders?.get(outer)?.delete(inner);
      if (holders?.get(outer)?.size === 0) holders.delete(outer);
      if (holders?.size === 0) this.#holders.delete(account);
    }
  }

  /**
   * Returns the holders that keep `start` from ever getting a place, or none if it can get one.
   * `waitsFor` decides whether an outer call stays open until the inner ones have ended.
   */
  find(start: E, waitsFor: (outer: OuterCall, inner: E) => boolean): Cycle<E>[] {
    const stuck = new Set([start]);
    const cycles = new Map<string, Cycle<E>[]>();
    for (const account of accountsOf(stuck)) {
      if (cycles.has(account)) continue;
      const found = [...(this.#holders.get(account) ?? [])].flatMap(([outer, inners]) =>
        [...inners]
          .filter((inner) => outer.isOpen && inner.full !== undefined && waitsFor(outer, inner))
          .map((inner) => ({ outer, inner })),
      );
      cycles.set(account, found);
      for (const { inner } of found) stuck.add(inner);
    }
    const stuckIn = (account: string) =>
      (cycles.get(account) ?? []).filter(({ inner }) => stuck.has(inner));
    // A call that can get a place lets its outer call end, which may free a place for another one.
    for (let size = Infinity; stuck.size < size;) {
      size = stuck.size;
      const taken = new Map(
        [...cycles.keys()].map((it) => [it, new Set(stuckIn(it).map(({ outer }) => outer)).size]),
      );
      for (const inner of stuck) {
        const { maxConcurrent = Infinity, reserve = 0 } = inner.full ?? {};
        if ((taken.get(blockerOf(inner)) ?? 0) < maxConcurrent - reserve) stuck.delete(inner);
      }
    }
    return stuck.has(start) ? stuckIn(blockerOf(start)) : [];
  }
}

/** Also yields the accounts of calls that are added meanwhile. */
function* accountsOf(waiting: ReadonlySet<Enclosed>): Generator<string> {
  for (const inner of waiting) yield blockerOf(inner);
}

function blockerOf({ places, full }: Enclosed): string {
  return accountOf(places, full?.scope);
}

function holdsAround({ outers }: Enclosed): (readonly [string, OuterCall])[] {
  return outers.flatMap((outer) =>
    [undefined, ...outer.places.scopes].map((it) => [accountOf(outer.places, it), outer] as const),
  );
}

function accountOf({ platform, connection }: Places, scope: string | undefined): string {
  return JSON.stringify([platform, connection, scope]);
}
