/**
 * Takes the slot of a request before its library prepares it, so that the library's authentication,
 * hooks and timeout run after the wait. The adaptor that sends the request finds the slot in its
 * async context.
 *
 * Promises: a slot serves one request at most, and is given back if none uses it. A request that
 * finds no slot waits for its own, at the position of the call: it may be signed already, or be a
 * login that other calls await.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { isDeepStrictEqual } from "node:util";

import { Rank } from "../arguments/rank.js";
import { clock } from "../base/clock.js";
import { bindToCaller } from "../base/context.js";
import type { AnyConnection } from "../connection.js";
import { Attempt, type Limit, type Outgoing } from "./limit.js";

/**
 * The longest preparation, which is the longest delay that a guard allows for. It also frees the
 * places of hooks that await another request of their connection, such as a shared login.
 */
const MAX_PREPARATION_MS = 5000;

type Target = Pick<Outgoing, "method" | "url">;
type Send = (lost?: AbortSignal) => Promise<unknown>;

const current = new AsyncLocalStorage<EarlyAttempt>();

/**
 * Waits for the slot of `request`, and then calls `prepareAndSend`. If the wait fails, `onFailure`
 * can let the library report that in its own way.
 */
export async function withEarlySlot<T>(
  limit: Limit,
  connection: AnyConnection | null,
  request: Outgoing,
  prepareAndSend: () => T,
  onFailure?: (error: unknown) => T,
): Promise<Awaited<T>> {
  // A hook's own request, such as a login, uses the slot of the request that waits for it.
  if (connection === null || unusedFor(limit, connection, request)) return await prepareAndSend();
  const outerRank = currentRank();
  const attempt = new EarlyAttempt(limit, connection, request, outerRank ?? new Rank());
  try {
    await attempt.wait();
  } catch (error) {
    if (onFailure === undefined) throw error;
    return await onFailure(error);
  }
  const release = attempt.release.bind(attempt);
  const timer = clock.setTimeout(release, MAX_PREPARATION_MS).unref();
  try {
    return await current.run(attempt, prepareAndSend);
  } finally {
    clock.clearTimeout(timer);
    release();
    if (outerRank === undefined) attempt.rank.isOver = true;
  }
}

/** Returns the attempt that has a slot for this request, or else a new one. */
export function attemptFor(limit: Limit, connection: AnyConnection | null, to: Target): Attempt {
  return unusedFor(limit, connection, to)?.claim() ?? new Attempt(limit, connection, currentRank());
}

function currentRank(): Rank | undefined {
  const rank = current.getStore()?.rank;
  return rank?.isOver === false ? rank : undefined;
}

function unusedFor(
  limit: Limit,
  connection: AnyConnection | null,
  to: Target,
): EarlyAttempt | undefined {
  const early = current.getStore();
  if (early?.isUnused !== true || connection === null) return undefined;
  if (early.fits(limit, connection, to)) return early;
  // The request might otherwise wait for the very slot that is kept for its caller.
  if (early.competesWith(connection)) early.release();
  return undefined;
}

/** An attempt that has waited before `send` is called. */
class EarlyAttempt extends Attempt {
  isUnused = true;
  readonly #limit: Limit;
  readonly #connection: AnyConnection;
  readonly #request: Outgoing;
  readonly #sender = Promise.withResolvers<Send>();
  #outcome: Promise<unknown> | undefined;

  constructor(
    limit: Limit,
    connection: AnyConnection,
    request: Outgoing,
    readonly rank: Rank,
  ) {
    super(limit, connection, rank);
    this.#limit = limit;
    this.#connection = connection;
    this.#request = request;
  }

  async wait(): Promise<void> {
    const granted = Promise.withResolvers<undefined>();
    this.#outcome = super.send(this.#request, async (lost) => {
      granted.resolve(undefined);
      const send = await this.#sender.promise;
      return await send(lost);
    });
    await Promise.race([granted.promise, this.#outcome]);
  }

  fits(limit: Limit, connection: AnyConnection, { method, url }: Target): boolean {
    if (limit !== this.#limit || !isDeepStrictEqual(connection, this.#connection)) return false;
    // The estimate is that of one request.
    return !this.countsTokens || (method === this.#request.method && url === this.#request.url);
  }

  competesWith({ platform, connection }: AnyConnection): boolean {
    return platform === this.#connection.platform && connection === this.#connection.connection;
  }

  claim(): this {
    this.isUnused = false;
    return this;
  }

  override async send<T>(
    { signal }: Outgoing,
    send: (lost?: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (signal?.aborted === true) {
      this.#sender.resolve(() => this.giveBack());
      signal.throwIfAborted();
    }
    this.#sender.resolve(bindToCaller(send));
    return (await this.#outcome) as T;
  }

  /** Gives the slot back, unless a request has it. */
  release(): void {
    if (!this.isUnused) return;
    this.isUnused = false;
    this.#sender.resolve(() => this.giveBack());
  }
}
