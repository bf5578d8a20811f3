/** The adapter for axios, which sends a request and its redirects in their slots. */
import { finished, Readable } from "node:stream";

import { onAbort } from "../base/abort.js";
import type { AnyConnection } from "../connection.js";
import { bindToCaller } from "../base/context.js";
import { saveInstances } from "../arguments/instances.js";
import { parseFunction, parseOptions } from "../arguments/request.js";
import { snapshotOf } from "../arguments/snapshot.js";
import type { Throttler } from "../throttler.js";
import { holdRedirect, type RedirectOptions } from "./axios_redirects.js";
import { readResponse, type AxiosAnswer } from "./axios_response.js";
import { attemptFor } from "./early_slot.js";
import {
  Attempt,
  Limit,
  OPTIONS,
  connectionFor,
  type AdaptorOptions,
  type ConnectionOf,
} from "./limit.js";
import { either, forwardAbort } from "./signal.js";
import { watchUpload } from "./upload.js";

/** Tells the client that a call has failed, so that its slot counts for longer. */
const UNANSWERED = new Error("the request got no response");

/** The options in which axios can pass on the program's own objects. It copies the headers. */
export const SHARED_OPTIONS = ["url", "baseURL", "params", "data", "auth", "proxy"];

/** The part of a request's configuration that the adaptor reads. */
export interface Config {
  readonly method?: string;
  readonly baseURL?: string;
  readonly url?: string;
  readonly data?: unknown;
  readonly signal?: unknown;
  readonly cancelToken?: Record<"subscribe" | "unsubscribe", (on: (why: unknown) => void) => void>;
  readonly timeout?: number | string;
  readonly beforeRedirect?: (options: RedirectOptions, ...details: unknown[]) => void;
}

export type Adapter = (config: Config) => Promise<AxiosAnswer>;

interface Settings {
  readonly limit: Limit;
  readonly connectionOf: ConnectionOf<Config>;
  readonly adapter: Adapter;
}

/**
 * Returns an adapter for axios that sends each request and each of its redirects when the
 * connection has room:
 * `axios.create({ adapter: throttledAdapter(turnstile, slack, axios.getAdapter("http")) })`.
 * It is for an instance that an SDK creates, whose interceptors run before the wait. For your own
 * instances, use `throttledAxios`.
 *
 * `connection` may be a function of the request's configuration, which returns `null` for a request
 * without a limit.
 *
 * @throws TypeError or RangeError if an option is wrong.
 */
export function throttledAdapter<C extends { signal?: unknown }, R extends AxiosAnswer>(
  throttler: Throttler,
  connection: ConnectionOf<C>,
  adapter: (config: C) => Promise<R>,
  options: AdaptorOptions = {},
): (config: C) => Promise<R> {
  parseFunction(adapter);
  parseOptions(options, OPTIONS);
  // The configuration passes through with all that it has.
  const [connectionOf, inner] = [connection, adapter] as unknown as [ConnectionOf<Config>, Adapter];
  const throttled = adapting(new Limit(throttler, options), connectionOf, inner);
  return throttled as unknown as (config: C) => Promise<R>;
}

export function adapting(
  limit: Limit,
  connectionOf: ConnectionOf<Config>,
  adapter: Adapter,
): Adapter {
  return async (config) => await new AxiosCall({ limit, connectionOf, adapter }, config).run();
}

/** The method and the URL of a request. Only the host and the end of the path are exact. */
export function targetOf({ method = "get", baseURL = "", url = "" }: Config) {
  if (url === "") return { method, url: baseURL };
  return { method, url: URL.canParse(url) ? url : `${baseURL}/${url}` };
}

/** Aborts `waits` when the request is cancelled. The returned function ends that. */
export function forwardCancellation({ signal, cancelToken }: Config, waits: AbortController) {
  const cancel = (reason: unknown) => {
    waits.abort(reason);
  };
  const stopForwarding = forwardAbort(signal, waits);
  cancelToken?.subscribe(cancel);
  return () => {
    stopForwarding();
    cancelToken?.unsubscribe(cancel);
  };
}

/** The error of axios for a stream that has failed. An adapter has no access to its class. */
export function uploadError(cause: Error & { code?: unknown }, config: Config): Error {
  const { name, message, code } = cause;
  return Object.assign(new Error(message, { cause }), { name, code, config, isAxiosError: true });
}

/** One request of the program, with its redirects. */
class AxiosCall {
  readonly #settings: Settings;
  readonly #config: Config;
  /** The shared options, as they were when the inner adapter would have read them. */
  readonly #copies: Config;
  readonly #restoreInstances: () => void;
  readonly #first: AnyConnection | null;
  readonly #waits = new AbortController();
  #attempt: Attempt;
  /** Reports that the request on the wire has ended, and whether it was answered. */
  #endAttempt: ((isAnswered: boolean) => void) | undefined;
  /** A redirect got no slot, or a hold was lost. axios reports other errors for these. */
  #failure: { readonly error: unknown } | undefined;
  /** Set if the inner adapter has a signal of ours. It detaches that from the caller's. */
  #detachSignal: (() => void) | undefined;

  constructor(settings: Settings, config: Config) {
    this.#settings = settings;
    this.#config = config;
    this.#first = connectionFor(settings.connectionOf, config);
    this.#copies = snapshotOf({ ...config }, SHARED_OPTIONS);
    this.#restoreInstances = saveInstances(this.#copies);
    this.#attempt = attemptFor(settings.limit, this.#first, targetOf(config));
  }

  async run(): Promise<AxiosAnswer> {
    const { method, url } = targetOf(this.#config);
    // axios turns any rejection of a cancelled request into its `CanceledError`.
    const stopForwarding = forwardCancellation(this.#config, this.#waits);
    const stopWatching = watchUpload(this.#config.data, (error) => {
      this.#waits.abort(uploadError(error, this.#config));
    });
    const beforeRedirect = bindToCaller(this.#beforeRedirect.bind(this));
    let response: AxiosAnswer | undefined;
    try {
      const { promise: answered, resolve: answer } = Promise.withResolvers<AxiosAnswer>();
      let isSent = false;
      const turn = this.#inTurn(method, url, (lost) => {
        stopWatching();
        this.#restoreInstances();
        answer(this.#settings.adapter(this.#configOfRest(beforeRedirect, lost)));
        isSent = true;
      }).catch((error: unknown) => {
        if (!isSent) throw error;
      });
      // The stack trace of the wait leads through the race, which shows that the call is awaited.
      response = await Promise.race([answered, turn.then(() => answered)]);
      return response;
    } catch (error) {
      // By default, axios throws an error for a refusal.
      response = (error as { response?: AxiosAnswer } | undefined)?.response;
      this.#restoreConfig(error);
      throw this.#failure === undefined ? error : this.#failure.error;
    } finally {
      stopForwarding();
      stopWatching();
      this.#waits.abort();
      if (response !== undefined) this.#attempt.observe(response);
      this.#endAttempt?.(response !== undefined);
      this.#restoreConfig(response);
      await this.#read(response);
    }
  }

  /** Shows the response to the last attempt, which keeps its hold until a stream has ended. */
  async #read(response: (AxiosAnswer & { data?: unknown }) | undefined): Promise<void> {
    const detach = this.#detachSignal;
    // The stream may be that of a redirect without a hold, and the caller can still abort it.
    if (detach && response?.data instanceof Readable) finished(response.data, detach);
    else if (detach) this.#attempt.afterHold(detach);
    try {
      if (response === undefined) this.#attempt.end();
      else await readResponse(response, this.#attempt);
    } catch (error) {
      this.#attempt.end();
      throw error;
    } finally {
      await this.#attempt.endSent();
    }
  }

  /** Calls `send` when the current attempt has its slot. Rejects only if nothing was sent. */
  async #inTurn(method: string, url: string, send: (lost?: AbortSignal) => void): Promise<void> {
    const { signal } = this.#waits;
    const outgoing = { method, url, body: () => this.#copies.data, signal };
    try {
      await this.#attempt.send(outgoing, async (lost) => {
        const ended = new Promise<boolean>((resolve) => (this.#endAttempt = resolve));
        if (lost) onAbort(lost, () => (this.#failure ??= { error: lost.reason }));
        send(lost);
        if (!(await ended)) throw UNANSWERED;
      });
    } catch (error) {
      if (error !== UNANSWERED) throw error;
    }
  }

  #beforeRedirect(options: RedirectOptions, ...details: unknown[]): void {
    const [response] = details;
    this.#attempt.observe(response);
    this.#endAttempt?.(true);
    this.#attempt.redirected();
    this.#config.beforeRedirect?.(options, ...details);
    const [method, url] = [options.method.toLowerCase(), options.href];
    const { connectionOf, limit } = this.#settings;
    const connection = connectionFor(
      connectionOf,
      { ...this.#config, ...this.#copies, method, url },
      this.#first,
    );
    this.#attempt = new Attempt(limit, connection);
    const wait = async (send: () => void) => {
      await this.#inTurn(method, url, send).catch((error: unknown) => {
        if (!this.#waits.signal.aborted) this.#failure = { error };
        throw error;
      });
    };
    holdRedirect(options, wait, Number(this.#config.timeout));
  }

  /** The configuration with which the inner adapter does the rest. */
  #configOfRest(
    beforeRedirect: NonNullable<Config["beforeRedirect"]>,
    lost: AbortSignal | undefined,
  ): Config {
    const copy = Object.create(Object.getPrototypeOf(this.#config) as object | null) as Config;
    const [signal, detach] = lost === undefined ? [] : either(this.#config.signal, lost);
    this.#detachSignal = detach;
    const hook = this.#settings.limit.throttlesRedirects && { beforeRedirect };
    const own = { ...this.#copies, ...hook, ...(signal && { signal }) };
    return Object.assign(copy, this.#config, own);
  }

  /** Interceptors repeat a request with the configuration in its response or error. */
  #restoreConfig(outcome: unknown): void {
    const hasConfig = typeof outcome === "object" && outcome !== null && "config" in outcome;
    if (hasConfig) Reflect.set(outcome, "config", this.#config);
  }
}
