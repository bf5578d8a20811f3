/** The quantity that a limit counts. */
export type Dimension = "units" | "tokens" | "input_tokens" | "output_tokens";

/** The algorithm by which a limit counts. Turnstile's `docs/limits.md` compares them. */
export type Algorithm =
  "sliding_window" | "token_bucket" | "leaky_bucket" | "gcra_virtual" | "gcra_continuous";

/** A rate limit: at most `requestCount` in any rolling window of `windowSeconds`. */
export interface RateLimit {
  /** Units or tokens per window, 1 to 4,294,967,295. For a bucket, its capacity. */
  requestCount: number;
  /** Length of the window in seconds, 0.001 to 31,622,400 (366 days). */
  windowSeconds: number;
  /** Quantity that the limit counts. Default: `"units"`. */
  dimension?: Dimension | undefined;
  /** Algorithm by which the limit counts. Default: `"sliding_window"`. */
  algorithm?: Algorithm | undefined;
  /**
   * Maximum age of a grant when its call starts, in seconds, 0 to 60; 0 means no bound. Default:
   * 5 % of the window, at least 0.1 and at most 5.
   */
  deliveryBoundSeconds?: number | undefined;
  /**
   * Time reserved for the way from the start of a call to the platform, in seconds, 0 to 60.
   * The default adapts: a call counts until it has returned, usually for at most a sixth of the
   * window or 1 s. A first or a delayed call counts for up to half of the window, at most 30 s.
   *
   * A sliding window of units also ends a stated guard when the call returns.
   */
  guardSeconds?: number | undefined;
  /**
   * Room that is kept for urgent requests. `true` stands for a pace and a reserve of a tenth of the
   * count, at least 1; a count of 1 has no reserve. Default: none.
   */
  headroom?: Headroom | HeadroomSwitch | undefined;
  /**
   * Takes the count and the remainder from the platform's responses. `requestCount` applies until
   * the first reading. `{}` has all defaults. Default: the limit stays as it is stated.
   */
  follow?: Follow | undefined;
}

/** A limit on the calls in flight. Each call takes one place, whatever its cost. */
export interface ConcurrencyLimit {
  /** Number of places, 1 to 4,294,967,295. */
  maxConcurrent: number;
  /**
   * Time after which the place of a holder that no longer renews it is free, in seconds, 1 to
   * 3,600. A call may take longer, because the client renews its lease. Default: 30.
   */
  leaseSeconds?: number | undefined;
  /** Places that are kept for urgent requests. `true` keeps a tenth of them. Default: none. */
  headroom?: Omit<Headroom, "pace"> | HeadroomSwitch | undefined;
  /** Not allowed together with `maxConcurrent`. */
  requestCount?: undefined;
  /** Not allowed together with `maxConcurrent`. */
  windowSeconds?: undefined;
  /** Not allowed together with `maxConcurrent`. */
  follow?: undefined;
}

/** A period of the calendar. */
export type Period = "hour" | "day" | "month";

/** A quota: at most `requestCount` in each hour, day or month of the calendar. */
export interface CalendarQuota extends Pick<
  RateLimit,
  "dimension" | "deliveryBoundSeconds" | "guardSeconds" | "headroom" | "follow"
> {
  /** Units or tokens per period, 1 to 4,294,967,295. */
  requestCount: number;
  /** Period at whose end the count returns to zero. */
  per: Period;
  /** Name of the time zone, such as `"America/Los_Angeles"`. Default: `"UTC"`. */
  timeZone?: string | undefined;
  /** Not allowed together with `per`. */
  windowSeconds?: undefined;
  /** Not allowed together with `per`. */
  algorithm?: undefined;
}

/** A limit of any kind. */
export type AnyLimit = RateLimit | ConcurrencyLimit | CalendarQuota;

/** Room that a limit keeps for urgent requests: those with a niceness of at most `upToNiceness`. */
export interface Headroom {
  /**
   * Units, tokens or places that must stay free after any other request; less than the limit.
   * Default: 0.
   */
  reserve?: number | undefined;
  /** Highest niceness that counts as urgent. Default: 0. */
  upToNiceness?: number | undefined;
  /**
   * Whether other requests are spread evenly: no faster than `requestCount` per `windowSeconds`.
   * A calendar quota spreads what is left over the time that is left. Default: `false`.
   */
  pace?: boolean | undefined;
}

/**
 * `true` or `false`. The absent fields let a program read `limit.headroom?.reserve` without a check
 * of the type.
 */
export type HeadroomSwitch = boolean & Partial<Record<keyof Headroom, undefined>>;

/** A family of headers in which platforms report a budget. `docs/budgets.md` lists them. */
export type Source =
  | "openai"
  | "anthropic"
  | "common"
  | "github-search"
  | "github-code-search"
  | "github-graphql"
  | "ietf"
  | "salesforce"
  | "hubspot"
  | "hubspot-daily"
  | "shopify";

/** How a limit follows the budget that its platform reports. */
export interface Follow {
  /**
   * Part of the budget that stays free for other programs, in percent, 0 to 99. Default: 10 of a
   * bucket, and otherwise 2.
   */
  leavePercent?: number | undefined;
  /** Highest count that a reading can set, at least `requestCount`. Default: none. */
  upTo?: number | undefined;
  /**
   * The headers to read. Required if limits with different windows follow in one dimension.
   * Default: the first that a response has.
   */
  source?: Source | undefined;
}

/** A part of a connection with limits of its own, such as a mailbox within an app. */
export interface Scope {
  /** Name within the connection, such as `"site/acme"`; 1 to 256 bytes of UTF-8 without NUL. */
  name: string;
  /** The limit of the scope. Not allowed together with `rateLimits`. */
  rateLimit?: AnyLimit | undefined;
  /**
   * The limits of the scope, at most 8. Without any, a call waits only for the pauses of the scope,
   * and for limits that an operator has set for it.
   */
  rateLimits?: readonly AnyLimit[] | undefined;
  /** Units that a call uses in this scope, at least 1. Default: the cost of the call. */
  cost?: number | undefined;
}

/** The tenant of a request. */
export interface Tenant {
  /**
   * Name of the tenant; 1 to 256 bytes of UTF-8 without NUL. Tenants of one niceness take turns.
   * Requests without a key are one tenant together. The key of a call replaces its connection's.
   */
  fairnessKey?: string | undefined;
  /** Size of the tenant's turns, 1 to 1,000,000. It needs a key. Default: 1. */
  fairnessWeight?: number | undefined;
}

/** The tenant and the scopes of a connection or a call. */
export interface Scoping extends Tenant {
  /**
   * Scopes that a call also counts against, in any order. It is charged to the connection and all
   * of them, or to none. Those of a call come before those of its connection, and there may be 4 in
   * all. A refusal of the platform pauses the first one.
   */
  scopes?: readonly Scope[] | undefined;
}

/** The tenant and the scopes of a job. The tenant applies to requests that have none. */
export interface JobScoping extends Tenant {
  /** By platform, the scopes that follow those of each request. */
  scopes?: Readonly<Record<string, readonly Scope[]>> | undefined;
}

/** What `penalize` pauses. Default: the connection's first scope, or else the connection. */
export interface PenalizeOptions {
  /** Name of the scope to pause. */
  scope?: string | undefined;
  /** Pauses the connection, and with it all of its scopes. */
  wholeConnection?: boolean | undefined;
}

interface ConnectionBase extends Tenant {
  /** Name of the platform, such as `"slack"`; 1 to 256 bytes of UTF-8 without NUL. */
  platform: string;
  /**
   * Name of the connection within its platform, such as a workspace; 1 to 256 bytes of UTF-8
   * without NUL.
   */
  connection: string;
  /**
   * Priority: requests with lower niceness are served first. An integer, 0 to 4,294,967,295.
   * Default: 0.
   */
  niceness?: number | undefined;
  /** The scopes of all calls on the connection, as `Scoping` describes them. */
  scopes?: Scoping["scopes"];
}

/** A connection with one limit. */
export interface ConnectionWithLimit<L extends AnyLimit = RateLimit> extends ConnectionBase {
  /** The limit of the connection. */
  rateLimit: L;
  /** Not allowed together with `rateLimit`. */
  rateLimits?: undefined;
}

/** A connection with several limits. Each slot needs room in all of them, and is charged to all. */
export interface ConnectionWithLimits<L extends AnyLimit = RateLimit> extends ConnectionBase {
  /** The limits of the connection, 1 to 8. */
  rateLimits: readonly L[];
  /** Not allowed together with `rateLimits`. */
  rateLimit?: undefined;
}

/** An account at a platform with its limits, and the priority of a request. */
export type AnyConnection = ConnectionWithLimit<AnyLimit> | ConnectionWithLimits<AnyLimit>;

/** A connection whose own limits all have `requestCount` and `windowSeconds`. */
export type Connection = ConnectionWithLimit | ConnectionWithLimits;

/** The options of a request that never waits. */
export interface TryOptions extends Scoping {
  /**
   * Cancels the request: the call rejects with the signal's reason, and a slot that was granted
   * meanwhile is free again.
   */
  signal?: AbortSignal | undefined;
  /** Overrides the connection's niceness. */
  niceness?: number | undefined;
  /**
   * Units that the request uses, 1 to the count of each limit on units, or to its `follow.upTo`.
   * Default: 1.
   */
  cost?: number | undefined;
  /**
   * Estimated tokens, input and output together, for limits on tokens; 0 to 4,294,967,295. Default:
   * the sum of `inputTokens` and `outputTokens`. A request fails with `InvalidRequestError` if a
   * limit counts tokens that it does not state. 0 stands for a call that uses no tokens.
   */
  tokens?: number | undefined;
  /** Estimated input tokens, which limits on input tokens require. */
  inputTokens?: number | undefined;
  /** Maximum output tokens, which limits on output tokens require. */
  outputTokens?: number | undefined;
  /**
   * Id of the request, such as the id of a workflow: 1 to 256 bytes of UTF-8. A retry with the same
   * id is not charged again: if the request already got its slot, the retry rejects with
   * `AlreadyGrantedError`. If the first call still waits, the retry takes its place, and the first
   * call rejects with `SupersededError`. Default: a new UUID for each call.
   */
  requestId?: string | undefined;
  /**
   * Whether the call takes the place of a waiting call of this client that has its `requestId`.
   * With `false`, that call goes on, and this one rejects with `RequestIdReusedError`. Default:
   * `true`.
   */
  supersede?: boolean | undefined;
  /**
   * Text that operators see beside the waiting request: at most 256 bytes of UTF-8. Default: the
   * label of the running job, which an empty text suppresses.
   */
  label?: string | undefined;
}

/** What happens to a call if no node answers: `"closed"` skips it, `"open"` runs it unthrottled. */
export type OnUnreachable = "closed" | "open";

/** The options of a request that waits in the queue. */
export interface AcquireOptions extends TryOptions {
  /**
   * Maximum wait in seconds, more than 0 and at most 2,592,000 (30 days). When it passes, the
   * request rejects with `DeadlineExceededError`. Default: no timeout.
   */
  timeoutSeconds?: number | undefined;
  /**
   * Longest acceptable wait in seconds, 0 to 2,592,000 (30 days). The request rejects with
   * `NotNowError` as soon as its wait is known to be longer. Default: any wait.
   */
  maxWaitSeconds?: number | undefined;
  /**
   * Longest time to wait in this process, in seconds, 0 to 2,592,000 (30 days). If the wait is
   * longer, the request rejects with `DeferredError`, whose `ticket` keeps its place. Not allowed
   * together with `maxWaitSeconds`. Default: the request is never deferred.
   */
  deferAfterSeconds?: number | undefined;
  /**
   * The `ticket` of a `DeferredError` for the same connection. The request takes the place of the
   * deferred one. A ticket that is damaged, is for another connection or is more than an hour
   * overdue rejects with `InvalidRequestError`, whose `field` is `"ticket"`.
   */
  ticket?: string | undefined;
}

/** The tokens that a call has used, each 0 to 4,294,967,295. At least one field must be set. */
export interface Usage {
  /**
   * Tokens, input and output together. Default: the sum of the other two fields if both are set,
   * else the estimate.
   */
  tokens?: number | undefined;
  /** Input tokens. Default: the estimate. */
  inputTokens?: number | undefined;
  /** Output tokens. Default: the estimate. */
  outputTokens?: number | undefined;
}
