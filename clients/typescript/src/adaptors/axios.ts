/** The adaptor for axios. */
import { finished, Readable } from "node:stream";

import { onAbort } from "../base/abort.js";
import { clock } from "../base/clock.js";
import type { AnyConnection } from "../connection.js";
import { bindToCaller } from "../base/context.js";
import { DeadlineExceededError } from "../errors.js";
import { MAX_WAIT_SECONDS, parseFunction, parseOptions } from "../arguments/request.js";
import { snapshotOf } from "../arguments/snapshot.js";
import type { Throttler } from "../throttler.js";
import { boolean } from "../arguments/values.js";
import { holdRedirect, type RedirectOptions } from "./axios_redirects.js";
import { axiosError, readResponse, type AxiosAnswer } from "./axios_response.js";
import {
  Attempt,
  Limit,
  OPTIONS,
  connectionFor,
  type AdaptorOptions,
  type ConnectionOf,
} from "./limit.js";
import { either, forwardAbort } from "./signal.js";

/** Tells the client that a call has failed, so that its slot counts for longer. */
const UNANSWERED = new Error("the request got no response");

/** The options in which axios can pass on the program's own objects. It copies the headers. */
const SHARED_OPTIONS = ["url", "baseURL", "params", "data", "auth", "proxy"];

/** The options of `throttledAdapter`. */
export interface AxiosOptions<C = never> extends AdaptorOptions {
  /** Whether the `timeout` of a request includes its wait. Default: `true`. */
  timeoutEndsWait?: boolean | undefined;
  /**
   * A request interceptor that runs after the wait, to add a fresh access token or a signature.
   * axios has serialized `data` by then. It is not called for redirects.
   */
  sign?: ((config: C) => C | Promise<C>) | undefined;
}

/** The part of a request's configuration that the adaptor reads. */
interface Config {
  readonly method?: string;
  readonly baseURL?: string;
  readonly url?: string;
  readonly data?: unknown;
  readonly signal?: unknown;
  readonly cancelToken?: Record<"subscribe" | "unsubscribe", (on: (why: unknown) => void) => void>;
  readonly timeout?: number | string;
  readonly timeoutErrorMessage?: string;
  readonly transitional?: { readonly clarifyTimeoutError?: boolean };
  readonly beforeRedirect?: (options: RedirectOptions, ...details: unknown[]) => void;
}

interface Settings {
  readonly limit: Limit;
  readonly connectionOf: ConnectionOf<Config>;
  readonly adapter: (config: Config) => Promise<AxiosAnswer>;
  readonly sign: ((config: Config) => Config | Promise<Config>) | undefined;
  readonly timeoutEndsWait: boolean;
}

/**
 * Returns an adapter for axios that sends each request and each of its redirects when the
 * connection has room:
 * `axios.create({ adapter: throttledAdapter(turnstile, slack, axios.getAdapter("http")) })`.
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
  options: AxiosOptions<C> = {},
): (config: C) => Promise<R> {
  parseFunction(adapter);
  const { timeoutEndsWait = true } = parseOptions(options, [...OPTIONS, "timeoutEndsWait", "sign"]);
  const limit = new Limit(throttler, options);
  // The configuration passes through with all that it has.
  const settings = {
    limit,
    connectionOf: connection,
    adapter,
    sign: options.sign,
    timeoutEndsWait: boolean("timeoutEndsWait", timeoutEndsWait),
  } as unknown as Settings;
  return async (config) => (await new AxiosCall(settings, config).run()) as R;
}

/** One request of the program, with its redirects. */
class AxiosCall {
  readonly #settings: Settings;
  readonly #config: Config;
  /** The shared options, as they were when the inner adapter would have read them. */
  readonly #copies: Config;
  readonly #first: AnyConnection | null;
  readonly #beganAt = clock.now();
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
    this.#attempt = new Attempt(settings.limit, this.#first);
  }

  async run(): Promise<AxiosAnswer> {
    const { signal, cancelToken, method = "get", baseURL = "", url: path = "" } = this.#config;
    // Only the host and the end of the path matter.
    const url = path === "" ? baseURL : URL.canParse(path) ? path : `${baseURL}/${path}`;
    const cancel = (reason: unknown) => {
      this.#waits.abort(reason);
    };
    // axios turns any rejection of a cancelled request into its `CanceledError`.
    const stopForwarding = forwardAbort(signal, this.#waits);
    cancelToken?.subscribe(cancel);
    const beforeRedirect = bindToCaller(this.#beforeRedirect.bind(this));
    let response: AxiosAnswer | undefined;
    try {
      const { promise: answered, resolve: answer } = Promise.withResolvers<AxiosAnswer>();
      let isSent = false;
      const turn = this.#inTurn(method, url, (lost) => {
        answer(this.#send(this.#configOfRest(beforeRedirect, lost)));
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
      cancelToken?.unsubscribe(cancel);
      this.#waits.abort();
      if (response !== undefined) this.#attempt.observe(response);
      this.#endAttempt?.(response !== undefined);
      this.#restoreConfig(response);
      await this.#read(response);
    }
  }

  #send(config: Config): Promise<AxiosAnswer> {
    const { adapter, sign } = this.#settings;
    if (sign === undefined) return adapter(config);
    const signed = async () => await sign(config);
    return signed().then(adapter);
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
    const left = this.#millisecondsLeft();
    const timeoutSeconds = left === undefined ? undefined : Math.min(left / 1e3, MAX_WAIT_SECONDS);
    const { signal } = this.#waits;
    const outgoing = { method, url, body: () => this.#copies.data, signal, timeoutSeconds };
    try {
      await this.#attempt.send(outgoing, async (lost) => {
        const ended = new Promise<boolean>((resolve) => (this.#endAttempt = resolve));
        if (lost) onAbort(lost, () => (this.#failure ??= { error: lost.reason }));
        send(lost);
        if (!(await ended)) throw UNANSWERED;
      });
    } catch (error) {
      if (error === UNANSWERED) return;
      if (!(error instanceof DeadlineExceededError)) throw error;
      const code = this.#config.transitional?.clarifyTimeoutError ? "ETIMEDOUT" : "ECONNABORTED";
      throw await axiosError(this.#settings.adapter, this.#timeoutMessage(), code, this.#config);
    }
  }

  #beforeRedirect(options: RedirectOptions, ...details: unknown[]): void {
    const [response] = details;
    this.#attempt.observe(response);
    this.#endAttempt?.(true);
    this.#attempt.redirected();
    this.#config.beforeRedirect?.(options, ...details);
    const [method, url] = [options.method.toLowerCase(), options.href];
    const { connectionOf, limit, timeoutEndsWait } = this.#settings;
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
    holdRedirect(options, wait, timeoutEndsWait ? undefined : Number(this.#config.timeout));
  }

  /** The configuration with which the inner adapter does the rest. */
  #configOfRest(
    beforeRedirect: NonNullable<Config["beforeRedirect"]>,
    lost: AbortSignal | undefined,
  ): Config {
    const timeout = this.#millisecondsLeft();
    const copy = Object.create(Object.getPrototypeOf(this.#config) as object | null) as Config;
    const rest = timeout && { timeout, timeoutErrorMessage: this.#timeoutMessage() };
    const [signal, detach] = lost === undefined ? [] : either(this.#config.signal, lost);
    this.#detachSignal = detach;
    const hook = this.#settings.limit.throttlesRedirects && { beforeRedirect };
    const own = { ...this.#copies, ...hook, ...(signal && { signal }) };
    return Object.assign(copy, this.#config, own, rest);
  }

  /** Interceptors repeat a request with the configuration in its response or error. */
  #restoreConfig(outcome: unknown): void {
    const hasConfig = typeof outcome === "object" && outcome !== null && "config" in outcome;
    if (hasConfig) Reflect.set(outcome, "config", this.#config);
  }

  #millisecondsLeft(): number | undefined {
    const timeout = Number(this.#config.timeout);
    if (!(this.#settings.timeoutEndsWait && timeout > 0 && timeout < Infinity)) return undefined;
    // For axios, 0 means no timeout.
    return Math.max(Math.ceil(this.#beganAt + timeout - clock.now()), 1);
  }

  #timeoutMessage(): string {
    const { timeout = 0, timeoutErrorMessage = "" } = this.#config;
    return timeoutErrorMessage === "" ? `timeout of ${timeout}ms exceeded` : timeoutErrorMessage;
  }
}
