/**
 * What all adaptors do for a request: take its slot, report the head of its response, keep its hold
 * until its body has ended, count its tokens, and pause its scope or its connection after a
 * refusal.
 *
 * Must not: know a library.
 */
import { isDeepStrictEqual } from "node:util";

import type { AnyConnection, PenalizeOptions } from "../connection.js";
import { NotOpenError, ThrottleError } from "../errors.js";
import { OwnHold, type Hold } from "../hold.js";
import { currentJob } from "../jobs/job.js";
import type { Observation } from "../observation.js";
import { OwnPermit } from "../calls/own_permit.js";
import type { Permit, TokenCount } from "../permit.js";
import { warn } from "../base/process_warning.js";
import { RANK, type Rank } from "../arguments/rank.js";
import {
  MAX_PAUSE_SECONDS,
  MAX_WAIT_SECONDS,
  allLimits,
  parseLabel,
  parseRequest,
} from "../arguments/request.js";
import { snapshotConnection } from "../arguments/snapshot.js";
import { refusingLimits, tokenLimits, type TokenLimit } from "../arguments/token_limit.js";
import type { Throttler } from "../throttler.js";
import { boolean, duration, oneOf, optional } from "../arguments/values.js";
import { readAhead, watched, type Source } from "./body.js";
import { held } from "./held_body.js";
import { bytesAhead, mayRefuse, readRefusal, type Head, type Refusal } from "./refusal.js";
import {
  ACCOUNTINGS,
  Meter,
  NO_TOKENS,
  accountingOf,
  estimate,
  usesTokens,
  type Accounting,
} from "./tokens.js";

const DEFAULT_MAX_PAUSE_SECONDS = 3600;

/** The options of all adaptors. */
export interface AdaptorOptions {
  /**
   * Longest acceptable wait in seconds, 0 to 2,592,000 (30 days). A request rejects with
   * `NotNowError` as soon as its wait is known to be longer. Default: any wait.
   */
  maxWaitSeconds?: number | undefined;
  /**
   * Longest pause that a refusal or an empty budget can impose, in seconds, 0 to 604,800 (7 days).
   * Default: 3600.
   */
  maxPauseSeconds?: number | undefined;
  /**
   * How the platform counts tokens. Default: `"openai"` and `"azure"` at the hosts of these
   * platforms, and otherwise `"usage"`.
   */
  tokens?: Accounting | undefined;
  /** Text that operators see beside each waiting request. Default: that of the running job. */
  label?: string | undefined;
  /**
   * Whether each redirect has a slot and a connection of its own. With `false`, a request takes one
   * slot together with its redirects. Default: `true`.
   */
  throttleRedirects?: boolean | undefined;
}

/** The names of the options. */
export const OPTIONS: readonly (keyof AdaptorOptions)[] = [
  "maxWaitSeconds",
  "maxPauseSeconds",
  "tokens",
  "label",
  "throttleRedirects",
];

/**
 * The connection of all requests, or a function that returns that of a request. For `null`, the
 * request is sent immediately.
 */
export type ConnectionOf<R> = AnyConnection | ((request: R) => AnyConnection | null);

/** The connection of a request, or of a redirect of the request that has the connection `first`. */
export function connectionFor<R>(
  connectionOf: ConnectionOf<R>,
  request: R,
  first?: AnyConnection | null,
): AnyConnection | null {
  if (typeof connectionOf !== "function") return first ?? snapshotConnection(connectionOf);
  const connection = connectionOf(request) as AnyConnection | null | undefined;
  // A function that looks up its own hosts finds nothing for the target of a redirect.
  if (connection === undefined && first !== undefined) return first;
  if (connection === undefined) {
    throw new TypeError("connection is undefined: it must be an object, or null for no limit");
  }
  return snapshotConnection(connection);
}

/** What an adaptor knows about a request. */
export interface Outgoing {
  readonly method: string;
  readonly url: string;
  /** Returns the body in any form. It is called only if the tokens of the request count. */
  readonly body: () => unknown;
  readonly signal: AbortSignal | undefined;
}

/** The client and the valid options of an adaptor. */
export class Limit {
  readonly maxWaitSeconds: number | undefined;
  readonly maxPauseSeconds: number;
  readonly tokens: Accounting | undefined;
  readonly label: string | undefined;
  readonly throttlesRedirects: boolean;

  constructor(
    readonly throttler: Throttler,
    options: AdaptorOptions,
  ) {
    const { maxWaitSeconds, maxPauseSeconds = DEFAULT_MAX_PAUSE_SECONDS, tokens, label } = options;
    if (maxWaitSeconds !== undefined)
      duration("maxWaitSeconds", maxWaitSeconds, 0, MAX_WAIT_SECONDS);
    duration("maxPauseSeconds", maxPauseSeconds, 0, MAX_PAUSE_SECONDS);
    this.maxWaitSeconds = maxWaitSeconds;
    this.maxPauseSeconds = maxPauseSeconds;
    this.tokens = tokens === undefined ? undefined : oneOf("tokens", tokens, ACCOUNTINGS);
    this.label = optional(label, parseLabel);
    this.throttlesRedirects = boolean("throttleRedirects", options.throttleRedirects ?? true);
  }
}

/** One request on the wire. Each redirect is an attempt of its own. */
export class Attempt {
  /** Whether its slot was charged for the tokens of its request. */
  protected countsTokens = false;
  readonly #limit: Limit;
  readonly #connection: AnyConnection | null;
  readonly #rank: Rank | undefined;
  #meter: Meter | undefined;
  #permit: Permit | undefined;
  /** Set until the response has ended. */
  #hold: Hold | undefined;
  #cleanUp: (() => void) | undefined;

  constructor(limit: Limit, connection: AnyConnection | null, rank?: Rank) {
    this.#limit = limit;
    this.#connection = connection;
    this.#rank = rank;
  }

  /**
   * Waits for a slot and calls `send`, which resolves when the platform has answered. If the
   * request has a hold, `send` gets the signal of its loss, and the hold goes on until `end`.
   */
  async send<T>(request: Outgoing, send: (lost?: AbortSignal) => Promise<T>): Promise<T> {
    const { throttler, maxWaitSeconds, label } = this.#limit;
    const connection = this.#connection;
    if (connection === null) return await send();
    const limits = tokenLimits(allLimits(parseRequest(connection, {}, currentJob()?.scoping)));
    const sendRequest = async (permit: Permit) => {
      this.#permit = permit;
      this.#hold = permit.hold;
      if (permit instanceof OwnPermit) permit.keepsHold = true;
      try {
        return await send(permit.hold?.signal);
      } catch (error) {
        this.end();
        throw error;
      }
    };
    const { signal } = request;
    for (;;) {
      this.countsTokens = limits.length > 0;
      const counts = this.countsTokens ? await this.#estimate(request, limits) : undefined;
      const options = { ...counts, signal, maxWaitSeconds, label, [RANK]: this.#rank };
      try {
        return await throttler.throttle(connection, sendRequest, options);
      } catch (error) {
        // A refusal names a limit on tokens that the connection may not state, such as an
        // operator's. The next estimate fits that limit.
        const limit = this.#permit === undefined ? refusingLimits.get(error as object) : undefined;
        if (limit === undefined || limits.some((it) => isDeepStrictEqual(it, limit))) throw error;
        limits.push(limit);
      }
    }
  }

  /** Returns the tokens to charge, and prepares to read the usage. */
  async #estimate(request: Outgoing, limits: readonly TokenLimit[]): Promise<TokenCount> {
    const [path = ""] = request.url.split(/[?#]/);
    if (!usesTokens(request.method, path)) return NO_TOKENS;
    const accounting = this.#limit.tokens ?? accountingOf(request.url);
    const counts = estimate(path, await textOf(await request.body()), accounting, limits);
    this.#meter = new Meter(counts, accounting);
    return counts;
  }

  /** Reports the head of a response, in the form of any library, to limits that follow. */
  observe(response: unknown): void {
    const permit: Pick<Permit, "wantsReadings"> & Partial<Pick<OwnPermit, "observe">> =
      this.#permit ?? {};
    if (permit.wantsReadings !== true) return;
    const { status, statusCode, headers } = (response ?? {}) as Observation;
    permit.observe?.({ status, statusCode, headers, maxPauseSeconds: this.#limit.maxPauseSeconds });
  }

  /** Calls `cleanUp` when the hold ends, or immediately if there is none. */
  afterHold(cleanUp: () => void): void {
    if (this.#hold === undefined) cleanUp();
    else this.#cleanUp = cleanUp;
  }

  /** Ends the hold, because the request is no longer on the wire. A second call does nothing. */
  end(): void {
    void this.#hold?.end();
    this.#cleanUp?.();
    this.#hold = this.#cleanUp = undefined;
  }

  /** Returns the slot of a request that is not sent. If that fails, the slot stays used. */
  protected async giveBack(): Promise<void> {
    await this.#permit?.giveBack().catch(() => undefined);
    this.end();
  }

  /** Resolves when the end of the hold, if it has ended, needs this process no longer. */
  async endSent(): Promise<void> {
    const hold = this.#permit?.hold;
    if (hold instanceof OwnHold) await hold.endSent();
  }

  /** Reads a response whose body is in memory. `body` returns it decompressed. */
  async read(head: Head, body: () => Uint8Array | Promise<Uint8Array>): Promise<void> {
    const isMetered = this.#meter?.begin(head) === true;
    const isSuspect = this.#mayRefuse(head);
    const bytes = isMetered || isSuspect ? await body() : undefined;
    if (bytes !== undefined && isSuspect) await this.#pauseIfRefused(head, bytes);
    if (bytes !== undefined) this.#meter?.push(bytes);
    this.#finish();
    await this.endSent();
  }

  /**
   * Reads a response whose body is streamed. If it has to `open` the body, it returns the source
   * from which the caller must read instead.
   */
  async readStream(
    head: Head,
    open: () => Source,
    decompress = (bytes: Uint8Array) => bytes,
  ): Promise<Source | undefined> {
    let source: Source | undefined;
    if (this.#mayRefuse(head)) {
      const [beginning, whole] = await readAhead(open(), bytesAhead(head));
      source = whole;
      await this.#pauseIfRefused(head, decompress(beginning));
    }
    const meter = this.#meter;
    const isMetered = meter?.begin(head) === true;
    // After the pause, because places and tokens that come back let waiting requests start.
    if (this.#hold !== undefined) {
      // A reconcile would end the hold, so it waits for the end of the body, too.
      const onEnd = this.#onBodyEnd.bind(this, isMetered);
      source = await held(source ?? open(), this.#hold.signal, onEnd);
    } else if (!isMetered) {
      this.#settle();
    }
    if (!isMetered) return source;
    return watched(source ?? open(), meter.push.bind(meter), this.#finish.bind(this));
  }

  /** Ends an attempt that was redirected, which uses no tokens. */
  redirected(): void {
    this.#meter?.begin({ status: 302, header: () => undefined });
    this.#finish();
  }

  /** Not a closure, which would keep the source of a dropped response from being collected. */
  async #onBodyEnd(isMetered: boolean): Promise<void> {
    if (isMetered) this.end();
    else this.#finish();
    await this.endSent();
  }

  #finish(): void {
    this.#settle();
    this.end();
  }

  #mayRefuse(head: Head): boolean {
    return this.#connection !== null && mayRefuse(head);
  }

  async #pauseIfRefused(head: Head, body: Uint8Array): Promise<void> {
    const { seconds, callers } = readRefusal(head, body, Date.now() / 1000) ?? {};
    const connection = this.#connection;
    if (connection === null || seconds === undefined || callers === "request") return;
    const { throttler, maxPauseSeconds } = this.#limit;
    if (seconds > maxPauseSeconds) {
      const message =
        `the platform of ${connection.platform}/${connection.connection} asks for a pause of ` +
        `${Math.round(seconds)} s; maxPauseSeconds shortens it to ${maxPauseSeconds} s`;
      warn("TURNSTILE_MAX_PAUSE", message);
    }
    if (maxPauseSeconds === 0) return;
    try {
      await throttler.penalize(
        connection,
        Math.min(seconds, maxPauseSeconds),
        pausedFor(connection, callers),
      );
    } catch (error) {
      // The caller still gets its response.
      if (!(error instanceof ThrottleError)) throw error;
      warn("TURNSTILE_PENALIZE", `cannot pause a connection that was refused: ${error.message}`);
    }
  }

  /** Replaces the estimate by the usage that the meter has read, in the background. */
  #settle(): void {
    const usage = this.#meter?.usage();
    this.#meter = undefined;
    if (usage === undefined) return;
    this.#permit?.reconcile(usage, { strict: true }).catch((error: unknown) => {
      // The call took longer than the window in which its tokens counted.
      if (error instanceof NotOpenError) return;
      warn("TURNSTILE_RECONCILE", `cannot reconcile the tokens of a call: ${String(error)}`);
    });
  }
}

/** A refusal pauses the first scope, unless the platform states that it concerns more. */
function pausedFor(
  connection: AnyConnection,
  callers: Refusal["callers"] | undefined,
): PenalizeOptions {
  if (callers !== "account") return { wholeConnection: callers === "app" };
  return {
    scope: parseRequest(connection, {}, currentJob()?.scoping).scoping?.scopes.at(-1)?.name,
  };
}

/** The bytes of a body that is in memory, or `undefined` if reading it would consume it. */
export async function bytesOf(body: unknown): Promise<Uint8Array | undefined> {
  if (typeof body === "string") return Buffer.from(body);
  if (body instanceof Blob) return new Uint8Array(await body.arrayBuffer());
  if (body instanceof ArrayBuffer) return new Uint8Array(body);
  if (ArrayBuffer.isView(body))
    return new Uint8Array(body.buffer, body.byteOffset, body.byteLength);
  return undefined;
}

async function textOf(body: unknown): Promise<string | undefined> {
  const bytes = await bytesOf(body ?? "");
  return bytes && new TextDecoder().decode(bytes);
}
