/**
 * The adaptor for the clients of `googleapis`.
 *
 * The SDK builds a request when it is called, and passes it to an auth client, which signs it and
 * starts its timeout. A stand-in for that client waits for the slot in between.
 */
import { parseFunction, parseOptions } from "../arguments/request.js";
import type { Throttler } from "../throttler.js";
import { withEarlySlot } from "./early_slot.js";
import { throttling } from "./fetch.js";
import type { Fetch } from "./global_fetch.js";
import { CallsAuth, type AuthClient, type GaxiosOptions } from "./google_auth.js";
import { Limit, OPTIONS, connectionFor, type AdaptorOptions, type ConnectionOf } from "./limit.js";

/** The options of `throttledGoogle`. */
export interface GoogleOptions extends AdaptorOptions {
  /** The default export of `node-fetch`, with which the SDK sends unless it is given another. */
  fetch: (url: never, init: never) => Promise<unknown>;
}

interface Options extends GaxiosOptions {
  readonly auth?: unknown;
  readonly params?: { readonly auth?: unknown };
}

/** A client, or a part of it such as `files`. */
interface Resource {
  readonly context: {
    readonly _options?: Options;
    readonly google?: { readonly _options?: Options };
  };
}

type Method = (this: Resource, ...args: unknown[]) => unknown;

/** A wait that has ended with a slot or by cancellation, or else with an error. */
interface Wait {
  readonly failure?: { readonly error: unknown };
}

interface Settings {
  readonly limit: Limit;
  readonly connectionOf: ConnectionOf<string>;
  readonly fetch: Fetch;
}

/**
 * Returns a client of Google that sends each request, redirect and retry when the connection has
 * room: `throttledGoogle(turnstile, connection, drive({ version: "v3", auth }), { fetch })`. The
 * call's auth client signs after the wait, and its timeout begins then.
 *
 * `connection` may be a function of the URL, which returns `null` for a request without a limit.
 *
 * @throws TypeError or RangeError if an argument is wrong.
 */
export function throttledGoogle<G extends { readonly context: object }>(
  throttler: Throttler,
  connection: ConnectionOf<string>,
  client: G,
  options: GoogleOptions,
): G {
  if (!isResource(client))
    throw new TypeError('client has no context: pass a client such as drive({ version: "v3" })');
  const { fetch } = parseOptions(options, [...OPTIONS, "fetch"]);
  if (fetch === undefined)
    throw new TypeError("options.fetch is missing: pass the default export of node-fetch");
  parseFunction(fetch);
  const limit = new Limit(throttler, options);
  return wrap({ limit, connectionOf: connection, fetch: fetch as Fetch }, client) as G;
}

function isResource(value: unknown): value is Resource {
  return typeof value === "object" && value !== null && "context" in value;
}

function wrap(settings: Settings, resource: Resource): object {
  const prototype = Object.getPrototypeOf(resource) as object;
  const copy = Object.assign(Object.create(prototype) as Record<string, unknown>, resource);
  for (const [name, part] of Object.entries(resource)) {
    if (isResource(part)) copy[name] = wrap(settings, part);
  }
  for (const name of Object.getOwnPropertyNames(prototype)) {
    if (name === "constructor") continue;
    const method = Reflect.get(prototype, name) as Method;
    copy[name] = (...args: unknown[]) => call(settings, resource, method, args);
  }
  return copy;
}

/** A method takes parameters, options and a callback, each of which may be left out. */
function call(settings: Settings, resource: Resource, method: Method, args: unknown[]): unknown {
  const callback = args.find((it) => typeof it === "function");
  const [params, options] = args.filter((it) => typeof it !== "function") as [Options?, Options?];
  const layers = [params && { params }, options, resource.context._options];
  layers.push(resource.context.google?._options);
  const setting = <T>(read: (layer: Options) => T) =>
    layers.map((layer) => (layer ? read(layer) : undefined)).find((it) => it !== undefined);
  // The SDK's own order. An API key is a string.
  const auth = [setting((it) => it.params?.auth), setting((it) => it.auth)].find(Boolean);
  const signal = setting((it) => it.signal);
  const request = new GoogleRequest(settings, { adapter: setting((it) => it.adapter), signal });
  const fetch = setting((it) => it.fetchImplementation) ?? settings.fetch;
  const throttled = throttling(settings.limit, settings.connectionOf, fetch);
  // `fetch` does not send a cancelled request, and rejects with the error that the SDK expects.
  const fetchImplementation: Fetch = (url, init) =>
    (signal?.aborted ? fetch : throttled)(url, init);
  const own = {
    adapter: request.adapter,
    fetchImplementation,
    // With HTTP/2, the SDK would send past the adapter.
    http2: false,
  };
  const standIn = typeof auth === "object" && { auth: request.standInFor(auth as AuthClient) };
  return method.call(resource, { ...params, ...standIn }, { ...options, ...own }, callback);
}

/** One call of the program, with its retries. */
class GoogleRequest {
  readonly #settings: Settings;
  /** As the program has set them. */
  readonly #own: Pick<GaxiosOptions, "adapter" | "signal">;
  #auth: CallsAuth | undefined;
  /** Set if the next request was prepared after its wait. */
  #ended: Wait | undefined;

  constructor(settings: Settings, own: Pick<GaxiosOptions, "adapter" | "signal">) {
    this.#settings = settings;
    this.#own = own;
  }

  standInFor(client: AuthClient): AuthClient {
    const request = (options: GaxiosOptions) => {
      const auth = (this.#auth = new CallsAuth(client, options));
      return this.#inTurn(options, (wait) => {
        this.#ended = wait;
        return auth.send();
      });
    };
    return { request, getUniverseDomain: client.getUniverseDomain?.bind(client) };
  }

  /** Gets each prepared request. The SDK has no earlier point for a retry or an API key. */
  readonly adapter: NonNullable<GaxiosOptions["adapter"]> = async (prepared, send) => {
    const { adapter, signal } = this.#own;
    const sendAfter = ({ failure }: Wait) => {
      // The SDK treats it as any error of a request.
      if (failure) throw failure.error;
      return adapter ? adapter(prepared, send) : send(prepared);
    };
    this.#auth?.onSigned(prepared);
    const ended = this.#ended;
    this.#ended = undefined;
    if (ended) return await sendAfter(ended);
    // The newer versions of the SDK have added a timeout that already runs.
    const timeout = prepared.signal === signal ? undefined : prepared.timeout;
    if (timeout) prepared.signal = signal;
    return await this.#inTurn(prepared, async (wait) => {
      await this.#auth?.renew(prepared);
      if (timeout) {
        const signals = [AbortSignal.timeout(timeout), ...(signal ? [signal] : [])];
        prepared.signal = AbortSignal.any(signals);
      }
      return await sendAfter(wait);
    });
  };

  async #inTurn(options: GaxiosOptions, send: (wait: Wait) => Promise<unknown>) {
    const { limit, connectionOf } = this.#settings;
    const { method = "GET", data } = options;
    const url = String(options.url);
    const body = () => (data?.constructor === Object ? JSON.stringify(data) : data);
    const { signal } = this.#own;
    const outgoing = { method, url, body, signal };
    return await withEarlySlot(
      limit,
      connectionFor(connectionOf, url),
      outgoing,
      () => send({}),
      (error) => send(signal?.aborted ? {} : { failure: { error } }),
    );
  }
}
