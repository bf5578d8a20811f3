/** A client for tests. It needs no nodes, and its clock stands still until a test advances it. */
import type { Rank } from "../arguments/rank.js";
import { isDate } from "node:util/types";

import { onAbort } from "../base/abort.js";
import { clock } from "../base/clock.js";
import { detached } from "../base/context.js";
import { nanosOf, secondsOf } from "../base/duration.js";
import { ClosedError, DeferredError, throttleError } from "../errors.js";
import type { Hold } from "../hold.js";
import type { NestedWait } from "../nesting/nested_wait.js";
import { NestedWaits } from "../nesting/nested_waits.js";
import type { Reading, Report } from "../observation.js";
import type { Permit } from "../permit.js";
import {
  allLimits,
  parseOptions,
  patienceOption,
  type ConnectionKey,
  type ParsedRequest,
} from "../arguments/request.js";
import { noNode } from "../session/node_calls.js";
import { alreadyGranted, checkRetry, superseded } from "../session/request_ids.js";
import { Throttler, type NoSlot } from "../throttler.js";
import { show } from "../arguments/values.js";
import { takeReadings } from "./budgets.js";
import { Calendar } from "./calendar.js";
import { estimateLifetime, giveBack, reconcile } from "./charges.js";
import { FakeConnection } from "./connection.js";
import { FakeHolds } from "./holds.js";
import { Line } from "./line.js";
import { FakePermit, type FakePermitEffects } from "./permit.js";
import { byPlace, FakeTickets, type Place } from "./tickets.js";

/** The time to retry of a request that has found no place. The end of a hold is not known. */
const PLACE_RETRY_NANOS = 1_000_000_000n;

/** The options of a fake client. */
export interface FakeOptions {
  /** Date at which the fake clock starts, for calendar quotas. Default: 1970-01-01T00:00:00Z. */
  startsAt?: Date | undefined;
}

/** A request that got its slot. */
export interface FakeGrant {
  readonly platform: string;
  readonly connection: string;
  readonly niceness: number;
  readonly requestId: string;
  /** The names of its scopes, if it has any. */
  readonly scopes?: readonly string[];
  readonly fairnessKey?: string;
  readonly label?: string;
  /** Time of the grant by the fake clock, in seconds. */
  readonly atSeconds: number;
}

/** A request that waits for a slot. */
export interface FakeWaiter {
  readonly platform: string;
  readonly connection: string;
  readonly niceness: number;
  readonly requestId: string;
  /** The names of its scopes, if it has any. */
  readonly scopes?: readonly string[];
  readonly fairnessKey?: string;
  readonly label?: string;
  /** Start of the wait by the fake clock, in seconds. */
  readonly sinceSeconds: number;
}

/** What `observe` has reported for a permit that wants readings. */
export interface FakeObservation extends FakeGrant {
  /** Time of the report by the fake clock, in seconds. */
  readonly atSeconds: number;
  /** 0 if the report has no status. */
  readonly status: number;
  /** The headers that a node would get, by their names in lower case. Commas join repeated ones. */
  readonly headers: Readonly<Record<string, string>>;
  readonly readings: readonly Reading[];
  readonly maxPauseSeconds?: number;
}

interface Waiter extends Place {
  readonly beganAt: bigint;
  grant(permit: Permit): void;
  fail(error: Error): void;
}

/**
 * A client that grants slots as a cluster does: lowest niceness first, then by the turns of the
 * tenants, then in order of arrival. A request that does not fit blocks the requests behind it only
 * at the limits that it has waited for. Limits have no margins, and only the limits of the request
 * itself apply to it. A ticket, or the text of a hold, is valid only for the fake that issued it.
 *
 * A limit with `follow` takes its count and its room from the `readings` of a report. Headers are
 * only recorded, and no call waits for the report of a probe.
 */
export class FakeTurnstile extends Throttler {
  #now = 0n;
  #sequence = 0n;
  #isClosed = false;
  #isReachable = true;
  readonly #connections = new Map<string, FakeConnection>();
  readonly #queues = new Map<string, Waiter[]>();
  readonly #tickets = new FakeTickets();
  /** The arrival of the first request with each rank. */
  readonly #ranks = new WeakMap<Rank, bigint>();
  /** The last grant of each chosen id of each connection. */
  readonly #granted = new Map<string, { request: ParsedRequest; at: bigint }>();
  readonly #grants: FakeGrant[] = [];
  readonly #observations: FakeObservation[] = [];
  readonly #holds = new FakeHolds(() => this.#now);
  readonly #nestedWaits = new NestedWaits(() => wholeMsOf(this.#now));
  readonly #calendar: Calendar;

  /** @throws TypeError if an option is not valid. */
  constructor(options: FakeOptions = {}) {
    super();
    const { startsAt = new Date(0) } = parseOptions(options, ["startsAt"]);
    if (!isDate(startsAt) || Number.isNaN(startsAt.getTime()))
      throw new TypeError(`startsAt is ${show(startsAt)}: it must be a valid Date`);
    this.#calendar = new Calendar(startsAt);
  }

  /** Date of the fake clock, by which the periods of calendar quotas end. */
  get date(): Date {
    return this.#calendar.dateAt(this.#now);
  }

  /** Number of calls that have places in limits on concurrent calls. */
  get inFlight(): number {
    return this.#holds.size;
  }

  /** Time of the fake clock in seconds. It starts at 0. */
  get nowSeconds(): number {
    return secondsOf(this.#now);
  }

  /** The granted requests in order. */
  get grants(): readonly FakeGrant[] {
    return this.#grants;
  }

  /** The reports of `observe` and of adaptors in order, for permits that want readings. */
  get observations(): readonly FakeObservation[] {
    return this.#observations;
  }

  /** The waiting requests of each connection, in the order of service if no scope blocks them. */
  get waiting(): readonly FakeWaiter[] {
    return [...this.#queues]
      .flatMap(([key, queue]) => this.#connectionOf(key).whole.inOrder(queue))
      .map(({ request, beganAt }) => ({ ...summaryOf(request), sinceSeconds: secondsOf(beganAt) }));
  }

  /**
   * Advances the clock by `seconds`. It stops at each grant, timeout and lost hold on the way,
   * until the code that they resume waits again.
   */
  async advance(seconds: number): Promise<void> {
    if (!(seconds >= 0)) throw new RangeError(`seconds is ${seconds}: it must be at least 0`);
    const until = this.#now + nanosOf(seconds);
    await this.#settled();
    for (
      let next = this.#nextEventAt();
      next !== undefined && next <= until;
      next = this.#nextEventAt()
    ) {
      if (next > this.#now) this.#now = next;
      this.#holds.expire();
      this.#serveAll();
      await this.#settled();
    }
    this.#now = until;
  }

  /**
   * Sets whether the cluster answers. If it does not, requests wait, tries get no slot, and holds
   * are lost after 90 % of their lease.
   */
  setReachable(isReachable: boolean): void {
    this.#isReachable = isReachable;
    this.#holds.setReachable(isReachable);
    this.#serveAll();
  }

  override async close(): Promise<void> {
    this.#isClosed = true;
    const all = [...this.#queues.values()].flat();
    this.#queues.clear();
    for (const waiter of all) waiter.fail(new ClosedError());
    await Promise.resolve();
  }

  protected override async pause(key: ConnectionKey, seconds: number): Promise<void> {
    this.#connectionOf(keyOf(key))
      .accountOf(key.scope)
      .pause(this.#now + nanosOf(seconds));
    // The requests of a paused scope keep no room elsewhere.
    this.#serve(keyOf(key));
    await Promise.resolve();
  }

  protected override async adoptHold(token: Uint8Array): Promise<Hold> {
    if (this.#isClosed) throw new ClosedError();
    if (!this.#isReachable) throw noNode("no node answered");
    return await Promise.resolve(this.#holds.takeOver(token));
  }

  protected override async enter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<Awaited<T>> {
    const permit = await this.#wait(request);
    if (request.signal?.aborted === true) {
      await permit.giveBack();
      request.signal.throwIfAborted();
    }
    // As in a real client, a grant arrives outside the context of its caller.
    return await detached(() => start(permit));
  }

  protected override async tryEnter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<{ started: Awaited<T> } | { noSlot: NoSlot }> {
    this.#admit(request);
    if (!this.#isReachable) return { noSlot: "unreachable" };
    const key = keyOf(request);
    if (this.#supersede(request) !== undefined) this.#serve(key);
    const place = { request, arrival: this.#sequence + 1n };
    const connection = this.#connectionOf(key);
    connection.arrive(request);
    const line = this.#lineOf(key, [...(this.#queues.get(key) ?? []), place]);
    if (line.next === place) line.countTurns(place);
    connection.leave(request);
    if (line.next !== place) {
      if (line.next !== undefined) this.#serve(key);
      return { noSlot: "not-now" };
    }
    this.#sequence += 1n;
    const permit = this.#charge(key, request, this.#sequence, this.#now);
    this.#serve(key);
    return { started: await detached(() => start(permit)) };
  }

  /** Resolves when all code that can run now has run, and no nested call is left to fail. */
  async #settled(): Promise<void> {
    do await settled();
    while (await this.#nestedWaits.reviewAll());
  }

  #admit(request: ParsedRequest): void {
    request.signal?.throwIfAborted();
    if (this.#isClosed) throw new ClosedError();
    const past = this.#granted.get(idOf(request));
    if (
      past?.request.limits.some(({ windowNanos }) => this.#now < past.at + windowNanos) === true
    ) {
      checkRetry(request, past.request);
      throw alreadyGranted();
    }
    this.#connectionOf(keyOf(request)).admit(request, this.#now);
    this.#forgetOverdue();
  }

  #forgetOverdue(): void {
    for (const { key, request } of this.#tickets.takeOverdue(this.#now))
      this.#connectionOf(key).leave(request);
  }

  #connectionOf(key: string): FakeConnection {
    const connection = this.#connections.get(key) ?? new FakeConnection(this.#calendar);
    this.#connections.set(key, connection);
    return connection;
  }

  async #wait(request: ParsedRequest): Promise<Permit> {
    this.#admit(request);
    const key = keyOf(request);
    let removeCallback: (() => void) | undefined;
    let nested: NestedWait | undefined;
    try {
      const granted = new Promise<Permit>((resolve, reject) => {
        this.#sequence += 1n;
        const waiter: Waiter = {
          request,
          arrival: this.#arrive(key, request),
          beganAt: this.#now,
          grant: (permit) => {
            nested?.end();
            resolve(permit);
          },
          fail: (error) => {
            nested?.end();
            reject(error);
          },
        };
        nested = this.#nestedWaits.watch(request, {
          fullLimit: () =>
            Promise.resolve(
              this.#isReachable ? this.#connectionOf(key).fullLimit(request) : undefined,
            ),
          fail: (error) => {
            this.#fail(key, waiter, error);
          },
        });
        const queue = this.#queues.get(key) ?? [];
        const index = queue.findIndex((other) => byPlace(other, waiter) > 0);
        queue.splice(index < 0 ? queue.length : index, 0, waiter);
        this.#queues.set(key, queue);
        if (request.signal !== undefined) {
          const { signal } = request;
          removeCallback = onAbort(signal, () => {
            this.#fail(key, waiter, signal.reason as Error);
          });
        }
        this.#serve(key);
      });
      if (nested !== undefined) await nested.ended();
      return await granted;
    } finally {
      removeCallback?.();
    }
  }

  /** Returns the arrival of a request, which may take over that of a waiter, ticket or rank. */
  #arrive(key: string, request: ParsedRequest): bigint {
    const connection = this.#connectionOf(key);
    const { ticket, rank } = request;
    // The tenant keeps its turns if it has this request before it loses the earlier one.
    connection.arrive(request);
    try {
      const held = ticket === undefined ? undefined : this.#tickets.redeem(key, ticket, this.#now);
      for (const absent of held?.back ?? []) connection.leave(absent.request);
      const arrival = this.#supersede(request)?.arrival ?? held?.arrival ?? this.#sequence;
      return rank ? this.#ranks.getOrInsert(rank, arrival) : arrival;
    } catch (error) {
      connection.leave(request);
      throw error;
    }
  }

  /** Ends and returns the waiting request of which this one is a retry. */
  #supersede(request: ParsedRequest): Waiter | undefined {
    const queue = request.hasCallerId ? (this.#queues.get(keyOf(request)) ?? []) : [];
    const earlier = queue.find((waiter) => waiter.request.requestId === request.requestId);
    if (earlier === undefined) return undefined;
    checkRetry(request, earlier.request);
    queue.splice(queue.indexOf(earlier), 1);
    this.#connectionOf(keyOf(request)).leave(earlier.request);
    earlier.fail(superseded());
    return earlier;
  }

  /** Removes a request from its queue with an error. Does nothing if it has left the queue. */
  #fail(key: string, waiter: Waiter, error: Error): void {
    const queue = this.#queues.get(key) ?? [];
    const index = queue.indexOf(waiter);
    if (index < 0) return;
    queue.splice(index, 1);
    this.#connectionOf(key).leave(waiter.request);
    waiter.fail(error);
    this.#serve(key);
  }

  #lineOf<P extends Place>(key: string, waiting: readonly P[]): Line<P> {
    this.#forgetOverdue();
    const absent = this.#tickets.absent(key, this.#now);
    return new Line(this.#connectionOf(key), waiting, absent, this.#now);
  }

  #serveAll(): void {
    for (const key of [...this.#queues.keys()]) this.#serve(key);
  }

  /** Grants all slots that are free now, and ends requests that have timed out. */
  #serve(key: string): void {
    const queue = this.#queues.get(key) ?? [];
    while (this.#isReachable) {
      const line = this.#lineOf(key, queue);
      const waiter = line.next;
      if (waiter === undefined) break;
      line.countTurns(waiter);
      queue.splice(queue.indexOf(waiter), 1);
      this.#connectionOf(key).leave(waiter.request);
      waiter.grant(this.#charge(key, waiter.request, waiter.arrival, waiter.beganAt));
    }
    for (const waiter of [...queue]) {
      const latest = latestGrantOf(waiter);
      if (!this.#isReachable && latest !== undefined && latest <= this.#now) {
        const message = `no node answered within ${patienceOption(waiter.request)}`;
        const details = { code: "UNAVAILABLE", reason: "NO_NODE", retryAfterSeconds: 1 } as const;
        this.#fail(key, waiter, throttleError(message, details));
        continue;
      }
      const deadline = deadlineOf(waiter);
      if (deadline !== undefined && deadline <= this.#now) {
        const message = "no slot within timeoutSeconds";
        this.#fail(
          key,
          waiter,
          throttleError(message, { code: "DEADLINE_EXCEEDED", reason: "DEADLINE_EXCEEDED" }),
        );
      }
    }
    // A refused request may have blocked others that fit now.
    if (this.#isReachable && this.#endLongWait(key, queue)) this.#serve(key);
    if (queue.length === 0) this.#queues.delete(key);
  }

  /**
   * Ends the first request that would wait longer than its `maxWaitSeconds` or `deferAfterSeconds`.
   * Returns whether there was one.
   */
  #endLongWait(key: string, queue: Waiter[]): boolean {
    if (queue.every((waiter) => latestGrantOf(waiter) === undefined)) return false;
    const connection = this.#connectionOf(key);
    const absent = this.#tickets.absent(key, this.#now);
    const line = this.#lineOf(key, queue);
    const present = line.estimate(queue);
    const all = absent.length === 0 ? present : line.estimate([...queue, ...absent]);
    for (const [index, waiter] of queue.entries()) {
      const mayDefer = waiter.request.deferAfterNanos !== undefined;
      const { at = this.#now, scope } = (mayDefer ? all : present).get(waiter) ?? {};
      const latest = latestGrantOf(waiter);
      if (latest === undefined) continue;
      const foundNoPlace = connection.hasPlaces && at <= latest && latest <= this.#now;
      const ready = foundNoPlace ? this.#now + PLACE_RETRY_NANOS : at;
      if (ready <= latest) continue;
      queue.splice(index, 1);
      if (!mayDefer) connection.leave(waiter.request);
      const retryAfterSeconds = secondsOf(ready - this.#now);
      waiter.fail(
        mayDefer
          ? deferred(this.#tickets.issue(key, waiter, ready), retryAfterSeconds, scope)
          : notNow(retryAfterSeconds, scope),
      );
      return true;
    }
    return false;
  }

  #charge(key: string, request: ParsedRequest, arrival: bigint, beganAt: bigint): Permit {
    const at = this.#now;
    const parts = this.#connectionOf(key)
      .routeOf(request)
      .path.map((account) => account.charge(request, at));
    if (request.hasCallerId) this.#granted.set(idOf(request), { request, at: this.#now });
    this.#grants.push({ ...summaryOf(request), atSeconds: this.nowSeconds });
    this.#sequence += 1n;
    const order = {
      ownerGeneration: "0".repeat(16),
      arrival,
      requeuedAt: arrival,
      grantNumber: this.#sequence,
    };
    const lease = leaseOf(request);
    const free = () => {
      for (const { charge } of parts) charge.places = 0;
      this.#serve(key);
    };
    const hold = lease === undefined ? undefined : this.#holds.add(lease, free);
    const observe = (report: Report) => {
      this.#observations.push(observationOf(request, report, this.nowSeconds));
      if (this.#isReachable) takeReadings(parts, report, this.#now);
      this.#serve(key);
    };
    const effects: FakePermitEffects = {
      observe: allLimits(request).some(({ follow }) => follow) ? observe : undefined,
      giveBack: () => {
        for (const { charges, charge } of parts) giveBack(charges, charge, this.#now);
        this.#granted.delete(idOf(request));
        this.#serve(key);
      },
      isEstimateOpen: () => this.#now < at + estimateLifetime(allLimits(request)),
      reconcile: (usage) => {
        // All parts have the same tokens, and so the same result.
        const reconciled = parts
          .map(({ charges, charge }) => reconcile(charges, charge, usage, this.#now))
          .reduce((first) => first);
        this.#serve(key);
        return reconciled;
      },
    };
    const id = request.chosenId ?? request.requestId;
    const permit = new FakePermit(id, secondsOf(at - beganAt), order, effects, hold);
    if (lease !== undefined) permit.places = this.#nestedWaits.placesOf(request, wholeMsOf(lease));
    return permit;
  }

  /** Returns the time of the next grant, timeout or lost hold if no new request arrives. */
  #nextEventAt(): bigint | undefined {
    let next = this.#holds.nextEventAt();
    const consider = (time: bigint | undefined) => {
      if (time !== undefined && (next === undefined || time < next)) next = time;
    };
    const overdueAtMs = this.#nestedWaits.nextOverdueAtMs();
    if (overdueAtMs !== undefined) consider(BigInt(overdueAtMs) * 1_000_000n);
    for (const [key, queue] of this.#queues) {
      if (this.#isReachable) {
        const line = this.#lineOf(key, queue);
        consider(line.next === undefined ? line.changesAt : this.#now);
      }
      for (const waiter of queue) {
        consider(deadlineOf(waiter));
        if (!this.#isReachable || this.#connectionOf(key).hasPlaces)
          consider(latestGrantOf(waiter));
      }
    }
    return next;
  }
}

function summaryOf(request: ParsedRequest) {
  const { platform, connection, niceness, requestId, scoping, label } = request;
  const scopes = scoping?.scopes.map(({ name }) => name) ?? [];
  return {
    platform,
    connection,
    niceness,
    requestId,
    ...(scopes.length > 0 && { scopes }),
    ...(scoping?.tenant && { fairnessKey: scoping.tenant.key }),
    ...(label !== "" && { label }),
  };
}

function observationOf(request: ParsedRequest, report: Report, atSeconds: number): FakeObservation {
  const { status, readings, maxPauseSeconds } = report;
  const headers: Record<string, string> = {};
  for (const [name, value] of report.headers)
    headers[name] = headers[name] === undefined ? value : `${headers[name]}, ${value}`;
  const pause = maxPauseSeconds !== undefined && { maxPauseSeconds };
  return { ...summaryOf(request), atSeconds, status, headers, readings, ...pause };
}

/** Whole numbers, so that the clock stops exactly at a time that is computed from them. */
function wholeMsOf(nanos: bigint): number {
  return Number(nanos / 1_000_000n);
}

function keyOf({ platform, connection }: ConnectionKey): string {
  return JSON.stringify([platform, connection]);
}

function idOf(request: ParsedRequest): string {
  return keyOf(request) + request.requestId;
}

/** The shortest lease of a request's limits on concurrent calls, if it has any. */
function leaseOf(request: ParsedRequest): bigint | undefined {
  const leases = allLimits(request).flatMap((it) => (it.concurrency ? [it.windowNanos] : []));
  return leases.length === 0 ? undefined : leases.reduce((a, b) => (a < b ? a : b));
}

function deadlineOf({ request, beganAt }: Waiter): bigint | undefined {
  return request.timeoutNanos === undefined ? undefined : beganAt + request.timeoutNanos;
}

function latestGrantOf({ request, beganAt }: Waiter): bigint | undefined {
  const { maxWaitNanos, deferAfterNanos, timeoutNanos } = request;
  if (maxWaitNanos !== undefined) return beganAt + maxWaitNanos;
  if (deferAfterNanos === undefined) return undefined;
  const timesOutFirst = timeoutNanos !== undefined && timeoutNanos <= deferAfterNanos;
  return timesOutFirst ? undefined : beganAt + deferAfterNanos;
}

function blockedBy(scope: string | undefined): string {
  return scope === undefined ? "" : ` (the scope ${JSON.stringify(scope)} has no room)`;
}

function notNow(retryAfterSeconds: number, scope: string | undefined): Error {
  const message = `no slot within maxWaitSeconds: retry after ${retryAfterSeconds} s`;
  return throttleError(message + blockedBy(scope), {
    scope,
    code: "RESOURCE_EXHAUSTED",
    reason: "NOT_NOW",
    retryAfterSeconds,
  });
}

function deferred(ticket: string, retryAfterSeconds: number, scope: string | undefined): Error {
  const message = `no slot within deferAfterSeconds: retry with the ticket after ${retryAfterSeconds} s`;
  return new DeferredError(message + blockedBy(scope), { ticket, retryAfterSeconds, scope });
}

/** Resolves when all code that can run now has run. */
async function settled(): Promise<void> {
  await new Promise<void>((resolve) => {
    clock.setImmediate(() => {
      clock.setImmediate(resolve);
    });
  });
}
