/**
 * The adaptor for the clients of `googleapis`.
 *
 * The SDK builds and signs a request when it is called, which fixes its user. The request then
 * waits in the SDK's option `adapter`, and gets a new timeout, and a new token if it needs one.
 */
import { parseFunction, parseOptions } from "../arguments/request.js";
import type { Throttler } from "../throttler.js";
import { withEarlySlot } from "./early_slot.js";
import { throttling } from "./fetch.js";
import type { Fetch } from "./global_fetch.js";
import { standInFor, type SendInTurn } from "./google_auth.js";
import type { AuthClient, GaxiosOptions, Send } from "./google_state.js";
import { Limit, OPTIONS, connectionFor, type AdaptorOptions, type ConnectionOf } from "./limit.js";
import { forwardAbort } from "./signal.js";
import { watchUpload } from "./upload.js";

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

interface Settings {
  readonly limit: Limit;
  readonly connectionOf: ConnectionOf<string>;
  readonly fetch: Fetch;
}

/**
 * Returns a client of Google that sends each request, redirect and retry when the connection has
 * room: `throttledGoogle(turnstile, connection, drive({ version: "v3", auth }), { fetch })`. A
 * call keeps its user, a token that expires is renewed, and a timeout begins after the wait.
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
  const sendInTurn = sender(settings, { adapter: setting((it) => it.adapter), signal });
  const fetch = setting((it) => it.fetchImplementation) ?? settings.fetch;
  const throttled = throttling(settings.limit, settings.connectionOf, fetch);
  // `fetch` does not send a cancelled request, and rejects with the error that the SDK expects.
  const fetchImplementation: Fetch = (url, init) =>
    (signal?.aborted ? fetch : throttled)(url, init);
  const own = {
    adapter: (prepared: GaxiosOptions, send: Send) => sendInTurn(prepared, send),
    fetchImplementation,
    // With HTTP/2, the SDK would send past the adapter.
    http2: false,
  };
  const standIn = typeof auth === "object" && { auth: standInFor(auth as AuthClient, sendInTurn) };
  return method.call(resource, { ...params, ...standIn }, { ...options, ...own }, callback);
}

/** Returns what sends the requests of one call. `own` has the options that the program has set. */
function sender(settings: Settings, own: Pick<GaxiosOptions, "adapter" | "signal">): SendInTurn {
  const { limit, connectionOf } = settings;
  const { adapter, signal } = own;
  return async (prepared, send, beforeSending) => {
    // The newer versions of the SDK have added a timeout that already runs.
    const timeout = prepared.signal === signal ? undefined : prepared.timeout;
    if (timeout) prepared.signal = signal;
    const sendNow = () => {
      if (timeout) {
        const signals = [AbortSignal.timeout(timeout), ...(signal ? [signal] : [])];
        prepared.signal = AbortSignal.any(signals);
      }
      return adapter ? adapter(prepared, send) : send(prepared);
    };
    // The SDK reports a cancellation in its own way, and treats other errors as those of a request.
    const fail = (error: unknown) => {
      if (signal?.aborted) return sendNow();
      throw error;
    };
    const { method = "GET", data } = prepared;
    const url = String(prepared.url);
    const body = () => (data?.constructor === Object ? JSON.stringify(data) : data);
    const waits = new AbortController();
    const start = async () => {
      await beforeSending?.();
      return await (waits.signal.aborted ? fail(waits.signal.reason) : sendNow());
    };
    const connection = connectionFor(connectionOf, url);
    const outgoing = { method, url, body, signal: waits.signal };
    const stopForwarding = forwardAbort(signal, waits);
    const stopWatching = watchUpload(data, waits.abort.bind(waits));
    try {
      return await withEarlySlot(limit, connection, outgoing, start, fail);
    } finally {
      stopForwarding();
      stopWatching();
    }
  };
}
