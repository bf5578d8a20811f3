/// <reference types="node" preserve="true" />
import type { Usage } from "./connection.js";
import type { Hold } from "./hold.js";

/**
 * The position of a permit in the order of its connection. The numbers share one counter, so they
 * compare with each other and between permits of the same `ownerGeneration`.
 */
export interface PermitOrder {
  /** Id of the owner generation that issued the numbers: 16 hexadecimal digits. */
  readonly ownerGeneration: string;
  /** Sequence number of the request's arrival at the owner of the connection. */
  readonly arrival: bigint;
  /**
   * Sequence number since which the request waited without interruption: its arrival, or a later
   * number if a grant expired on its way or the client was silent for a while.
   */
  readonly requeuedAt: bigint;
  /** Sequence number of the grant. */
  readonly grantNumber: bigint;
}

/** Numbers of tokens, by the dimension that counts them. */
export interface TokenCount {
  /** Tokens, input and output together. */
  readonly tokens: number;
  /** Input tokens. */
  readonly inputTokens: number;
  /** Output tokens. */
  readonly outputTokens: number;
}

/** The result of `reconcile`. */
export interface Reconciled {
  /** Tokens that were estimated and not used. They are free again. */
  readonly refunded: TokenCount;
  /** Tokens that were used beyond the estimate. They count from now on. */
  readonly overage: TokenCount;
}

/** The options of `reconcile`. */
export interface ReconcileOptions {
  /** Whether to reject if the estimate was not corrected. Default: `false`. */
  strict?: boolean | undefined;
}

/**
 * The right to make one call now. It ends by `done`, `giveBack` or `reconcile`, or at the end of
 * an `await using` block. A permit that is never ended costs its slot. If it has a hold, it also
 * keeps its places until it is garbage-collected.
 */
export interface Permit extends AsyncDisposable {
  /** Id of the request: the caller's own, or a random UUID. */
  readonly requestId: string;
  /** Time that the request waited, in seconds. */
  readonly waitedSeconds: number;
  /** Position of the permit in the order of its connection. */
  readonly order: PermitOrder;
  /** Time left to start the call, in seconds. `Infinity` if no limit has a delivery bound. */
  readonly startWithinSeconds: number;
  /**
   * The places of the call, if a limit on concurrent calls applies to it. An operator may have set
   * that limit. The hold ends with the permit.
   */
  readonly hold?: Hold | undefined;
  /**
   * Whether a limit of the call follows its platform, so that `observe` has an effect. An operator
   * may have set that limit.
   */
  readonly wantsReadings?: boolean | undefined;
  /**
   * Reports that the call starts now. Its guard then counts from this moment, and not from the
   * latest possible start. `throttle` does this by itself. A second call does nothing.
   */
  start(): void;
  /**
   * Reports that the call has returned, and ends the permit. The slot stays used, whether the call
   * succeeded or not. A second call does nothing.
   *
   * Every permit of this package has this method, as `() => void`. It is declared as an optional
   * `any` so that strict code can call it without a check, while implementations of this interface
   * that lack it still compile.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- see above
  done?: any;
  /**
   * Ends the permit but not its hold, for work that outlives the call. Returns the text for
   * `takeOver`, or `undefined` if the permit has no hold. It throws as `Hold.handOn` does.
   *
   * It is `() => string | undefined`, and is declared as `done` is, for the same reason.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- see above
  handOn?: any;
  /**
   * Reports the response to the call, for limits with `follow`: `observe(response)`,
   * `observe({ status, headers })`, `observe({ readings })` or `observe(response, { readings })`.
   * Call it as soon as the response arrives, also if that is a refusal. It returns immediately,
   * does nothing unless the permit `wantsReadings`, and also works after the permit has ended.
   *
   * It is `(observation?: Observation, options?: ObserveOptions) => void`, and is declared as
   * `done` is, for the same reason.
   *
   * @throws TypeError or RangeError if the form of an argument, a dimension or a source is wrong.
   * No status, header or figure throws.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- see above
  observe?: any;
  /**
   * Returns the slot of a call that was not made and will not be made. The next request can use it.
   * Does nothing if the slot's window has passed.
   *
   * @throws NotOpenError if `done`, `handOn` or `reconcile` has ended the permit.
   * @throws UnavailableError if no node answered in time. The slot then stays used, unless another
   * `giveBack` succeeds.
   */
  giveBack(): Promise<void>;
  /**
   * Ends the permit and replaces its estimated tokens by the tokens that the call used. Unused
   * tokens are free again, and excess tokens count from now on. Only the first call counts. It is
   * also allowed after `done`.
   *
   * It corrects nothing, and resolves with zeros, if the estimate's window has passed, if no limit
   * counts tokens, or if no node answers in time. With `strict`, it then rejects with
   * `NotOpenError` or `UnavailableError`.
   *
   * @throws NotOpenError if the permit was given back or handed on.
   */
  reconcile(usage: Usage, options?: ReconcileOptions): Promise<Reconciled>;
}
