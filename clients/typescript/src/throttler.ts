import { run } from "./calls/call.js";
import type {
  AcquireOptions,
  AnyConnection,
  OnUnreachable,
  PenalizeOptions,
  TryOptions,
} from "./connection.js";
import { bindToCaller, detached } from "./base/context.js";
import { holdForCaller, permitForCaller } from "./calls/dropped.js";
import { parsePermitText, type Hold } from "./hold.js";
import { currentJob } from "./jobs/job.js";
import type { Look } from "./jobs/turn.js";
import { outerCalls } from "./nesting/outer_call.js";
import type { Permit } from "./permit.js";
import {
  parseFunction,
  parsePenalty,
  parseRequest,
  parseTry,
  parseTryThrottle,
  type ConnectionKey,
  type ParsedRequest,
} from "./arguments/request.js";
import type {
  ArgumentOf,
  Both,
  ResultOf,
  ReturnOf,
  Slack,
  ThrottledFunction,
  TriedFunction,
} from "./calls/throttled_function.js";

/** The options of `tryThrottle`. */
export interface TryThrottleOptions extends TryOptions {
  /**
   * What happens if no node answers within a second: `"closed"` skips the call, `"open"` runs it
   * unthrottled. Default: `"closed"`.
   */
  onUnreachable?: OnUnreachable | undefined;
}

/** The reason why a try got no slot. */
export type NoSlot = "not-now" | "unreachable";

/** The methods of a client. `Turnstile` uses a cluster, `FakeTurnstile` simulates one for tests. */
export abstract class Throttler implements AsyncDisposable {
  /** A worker keeps this function, so it refers to nothing of a call. */
  readonly #look: Look = (request) => this.look(request);

  /** Asks for the turn of a job. Without a cluster, each job's turn is now. */
  // eslint-disable-next-line @typescript-eslint/no-unused-vars -- The real client sends it.
  protected look(_request: ParsedRequest): Promise<unknown> {
    return Promise.resolve();
  }

  /**
   * Waits for a slot, then calls `start` with its permit. Nothing runs between the check of the
   * grant's age and `start`. `start` restores the async context of its caller.
   */
  protected abstract enter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<Awaited<T>>;

  /** Calls `start` with a permit if a slot is free now. */
  protected abstract tryEnter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<{ started: Awaited<T> } | { noSlot: NoSlot }>;

  /**
   * Ends waiting calls with `ClosedError`. Permits stay valid, and their holds are renewed until
   * they end. Resolves when the nodes have received everything that was sent before, such as
   * returned slots, or after a second; for the ends of holds, after 2 s. The process can exit then.
   */
  abstract close(): Promise<void>;

  /** Pauses a connection, or the scope in `key`, for all processes. */
  protected abstract pause(key: ConnectionKey, seconds: number): Promise<void>;

  /** Renews the hold of a permit, and keeps renewing it. */
  protected abstract adoptHold(token: Uint8Array): Promise<Hold>;

  /**
   * Takes over a hold by the text that `handOn` has returned, in any process. The client renews it
   * immediately, and from then on until it ends.
   *
   * @throws TypeError or RangeError if the text is malformed.
   * @throws NotOpenError if the hold has ended, or its lease has run out. The reason is `NOT_HELD`.
   * @throws UnavailableError if no node answered in time.
   */
  async takeOver(permit: string): Promise<Hold> {
    const token = parsePermitText(permit);
    return holdForCaller(await detached(() => this.adoptHold(token)));
  }

  /**
   * Makes all processes wait with further calls, because the platform has refused one with 429 and
   * `Retry-After`. A longer pause stays. Waiting requests keep their order. If the connection has
   * scopes, only the first one is paused, unless `options` name something else.
   *
   * @throws TypeError or RangeError if `seconds` is not 0 to 604800 (7 days).
   * @throws UnavailableError if no node answers.
   */
  async penalize(
    connection: AnyConnection,
    seconds: number,
    options: PenalizeOptions = {},
  ): Promise<void> {
    const penalty = parsePenalty(connection, seconds, options, currentJob()?.scoping);
    await this.pause(penalty.key, penalty.seconds);
  }

  /**
   * Waits for a slot, runs `fn` once, and returns its result. An error of `fn` does not free the
   * slot, because the call may have reached the platform. `fn` gets the permit. It can `reconcile`
   * tokens, `observe` the response, or `giveBack` a slot that it does not use.
   *
   * Under a limit on concurrent calls, the call keeps its places until `fn` has returned or thrown.
   * `fn` then also gets the `signal` of the permit's hold, and must stop when that is aborted.
   *
   * `fn` runs in the async context of the caller. If it returns a generator, the call lasts until
   * the first item of that.
   *
   * `throttle<T>` returns a `T`. `throttle<T, U>` takes an `(arg: T) => Promise<U>`, and `arg` is
   * the permit there too. The other type parameters follow from these.
   *
   * @throws TypeError or RangeError if an argument is wrong. The message names it.
   * @throws ThrottleError if the request gets no slot. `fn` does not run then.
   * @throws HoldLostError as soon as the hold is lost, even if `fn` still runs.
   * @throws NestedCallError if it can never get a place, because calls around it have them all.
   */
  async throttle<
    T,
    U = ResultOf<T>,
    R = ReturnOf<T, U>,
    A = ArgumentOf<T, U>,
    B = AbortSignal,
    S extends Slack = Slack<never>,
    K extends true = Both,
  >(
    connection: AnyConnection,
    fn: ThrottledFunction<A, B, R, S, K>,
    options: AcquireOptions = {},
  ): Promise<Awaited<R>> {
    parseFunction(fn);
    return await this.enterInJob(connection, options, (permit) => run<R>(permit, fn));
  }

  /**
   * Runs `fn` if a slot is free now, and otherwise returns `null` at once. `fn` gets the permit, or
   * `null` if it runs unthrottled. If `fn` itself can return `null`, use `tryAcquire`.
   *
   * @throws TypeError, RangeError or ThrottleError as `throttle` does.
   */
  async tryThrottle<T, K extends true = Both>(
    connection: AnyConnection,
    fn: TriedFunction<T, K>,
    options: TryThrottleOptions = {},
  ): Promise<Awaited<T> | null> {
    parseFunction(fn);
    const { request, onUnreachable } = parseTryThrottle(connection, options, currentJob()?.scoping);
    const tried = await this.tryEnterInJob(request, connection, options, (permit) =>
      run<T>(permit, fn),
    );
    if (!("noSlot" in tried)) return tried.started;
    return tried.noSlot === "unreachable" && onUnreachable === "open" ? await fn(null) : null;
  }

  /**
   * Returns a throttled version of a function or method. `connection` may be a function of the
   * arguments.
   *
   * @throws TypeError if `fn` is not a function. Calls reject as `throttle` does.
   */
  wrap<This, A extends unknown[], T>(
    connection: AnyConnection | ((...args: A) => AnyConnection),
    fn: (this: This, ...args: A) => T,
    options: AcquireOptions = {},
  ): (this: This, ...args: A) => Promise<Awaited<T>> {
    parseFunction(fn);
    const throttle = async (one: AnyConnection, call: () => T) =>
      await this.throttle(one, call, options);
    return async function (this: This, ...args: A): Promise<Awaited<T>> {
      const one = typeof connection === "function" ? connection(...args) : connection;
      const call = () => fn.apply(this, args);
      return await throttle(one, Object.defineProperty(call, "name", { value: fn.name }));
    };
  }

  /**
   * Waits for a slot and returns its permit. Start the call within `startWithinSeconds`, and end
   * the permit after it. `await using permit = await turnstile.acquire(connection)` ends it
   * automatically.
   *
   * @throws TypeError, RangeError or ThrottleError as `throttle` does.
   */
  async acquire(connection: AnyConnection, options: AcquireOptions = {}): Promise<Permit> {
    return await this.enterInJob(connection, options, permitForCaller);
  }

  /**
   * Returns a permit if a slot is free now. Returns `null` if none is free, or if no node answers
   * within a second.
   *
   * @throws TypeError, RangeError or ThrottleError as `throttle` does.
   */
  async tryAcquire(connection: AnyConnection, options: TryOptions = {}): Promise<Permit | null> {
    const request = parseTry(connection, options, currentJob()?.scoping);
    const tried = await this.tryEnterInJob(request, connection, options, permitForCaller);
    return "noSlot" in tried ? null : tried.started;
  }

  /** Closes the client, as `close` does. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  private enterInJob<T>(
    connection: AnyConnection,
    options: AcquireOptions,
    start: (permit: Permit) => T,
  ): Promise<Awaited<T>> {
    const job = currentJob();
    if (job === undefined) {
      const request = parseRequest(connection, options);
      return this.enter(withOuterCalls(request, isBounded(options)), bindToCaller(start));
    }
    return job.wait(connection, options, this.#look, (request, onGrant) =>
      this.enter(withOuterCalls(request, isBounded(options)), afterGrant(onGrant, start)),
    );
  }

  private tryEnterInJob<T>(
    request: ParsedRequest,
    connection: AnyConnection,
    options: TryOptions,
    start: (permit: Permit) => T,
  ): Promise<{ started: Awaited<T> } | { noSlot: NoSlot }> {
    const job = currentJob();
    if (job === undefined) return this.tryEnter(request, bindToCaller(start));
    return job.try(request, connection, options, (filled, onGrant) =>
      this.tryEnter(filled, afterGrant(onGrant, start)),
    );
  }
}

/** A call that has bounded its own wait gets the error of that bound, also if it is nested. */
function withOuterCalls(request: ParsedRequest, hasOwnBound: boolean): ParsedRequest {
  const outers = outerCalls();
  return outers === undefined || hasOwnBound ? request : { ...request, outerCalls: outers };
}

function isBounded(options: AcquireOptions | null): boolean {
  return (options?.maxWaitSeconds ?? options?.deferAfterSeconds) !== undefined;
}

function afterGrant<T>(onGrant: () => void, start: (permit: Permit) => T): (permit: Permit) => T {
  return bindToCaller((permit: Permit) => {
    onGrant();
    return start(permit);
  });
}
