/** The adaptor for `fetch`. */
import { Readable } from "node:stream";

import { parseFunction, parseOptions } from "../arguments/request.js";
import type { Throttler } from "../throttler.js";
import { fromNodeStream, fromWebStream, toNodeStream, toWebStream } from "./body.js";
import { attemptFor, withEarlySlot } from "./early_slot.js";
import { FetchRequest, type Signer } from "./fetch_request.js";
import { withGlobalFetch, type Fetch } from "./global_fetch.js";
import {
  Limit,
  OPTIONS,
  connectionFor,
  type AdaptorOptions,
  type Attempt,
  type ConnectionOf,
} from "./limit.js";
import { either, forwardAbort } from "./signal.js";
import { watchUpload } from "./upload.js";

const MAX_STATUS = 599;

type WebBody = ReadableStream<Uint8Array>;

/** The options of `throttledFetch`. */
export interface FetchOptions extends AdaptorOptions {
  /** Makes the requests. Default: the global `fetch` at the time of each request. */
  fetch?: Fetch | undefined;
  /**
   * Returns headers to add after the wait, such as a fresh access token or a signature. It is not
   * called for a redirect to another origin. A request that has one of these headers with another
   * value is refused, because the header may be the credential of another user.
   */
  sign?: Signer | undefined;
}

/** A request that an SDK is about to make. Its method and body matter only for tokens. */
export interface PlannedRequest {
  readonly url: string;
  readonly method?: string | undefined;
  readonly body?: RequestInit["body"];
  /** Cancels the wait. */
  readonly signal?: AbortSignal | undefined;
}

/** The result of `throttledFetch`. */
export type ThrottledFetch = Fetch & {
  /**
   * Waits for the slot of a request, and then calls `fn`, whose first request with this `fetch` has
   * that slot. Its further requests wait at the same position in the queue. In a hook of an SDK, it
   * lets the SDK authenticate after the wait.
   */
  withSlot<T>(request: PlannedRequest, fn: () => T): Promise<Awaited<T>>;
};

/**
 * Returns a `fetch` that sends each request and each of its redirects when the connection has room.
 * It fits clients that take a `fetch`, such as OpenAI's.
 *
 * `connection` may be a function of the URL, which returns `null` for a request without a limit. In
 * place of `options`, you can pass only the function that makes the requests.
 *
 * @throws TypeError or RangeError if an option is wrong.
 */
export function throttledFetch(
  throttler: Throttler,
  connection: ConnectionOf<string>,
  options: FetchOptions | Fetch = {},
): ThrottledFetch {
  const fields: FetchOptions = typeof options === "function" ? { fetch: options } : options;
  parseOptions(fields, [...OPTIONS, "fetch", "sign"]);
  // eslint-disable-next-line @typescript-eslint/no-unnecessary-condition -- JavaScript may pass null
  const send = fields.fetch ?? undefined;
  if (send !== undefined) parseFunction(send);
  if (fields.sign !== undefined && typeof fields.sign !== "function")
    throw new TypeError("sign must be a function, which gets each request after its wait");
  const limit = new Limit(throttler, fields);
  const adapt = (inner: Fetch) => throttling(limit, connection, inner, fields.sign);
  const withSlot = async <T>(request: PlannedRequest, fn: () => T): Promise<Awaited<T>> => {
    parseFunction(fn);
    const { url, method = "GET", body, signal } = request;
    if (typeof url !== "string") throw new TypeError("request.url must be a string");
    const outgoing = { method: method.toUpperCase(), url, body: () => body, signal };
    return await withEarlySlot(limit, connectionFor(connection, url), outgoing, fn);
  };
  return Object.assign(send === undefined ? withGlobalFetch(adapt) : adapt(send), { withSlot });
}

export function throttling(
  limit: Limit,
  connection: ConnectionOf<string>,
  send: Fetch,
  sign?: Signer,
): Fetch {
  return async (input, init) => {
    let request = new FetchRequest(input, init, limit.throttlesRedirects);
    const first = connectionFor(connection, request.url);
    const waits = new AbortController();
    const stopForwarding = forwardAbort(request.signal, waits);
    const stopWatching = watchUpload(init?.body, (cause) => {
      waits.abort(new TypeError("fetch failed", { cause }));
    });
    try {
      for (let one = first; ; one = connectionFor(connection, request.url, first)) {
        const attempt = attemptFor(limit, one, request);
        const { method, url } = request;
        const outgoing = { method, url, body: () => request.body(), signal: waits.signal };
        const response = await attempt.send(outgoing, sender(request, attempt, send, sign));
        // A redirect does not send the stream again.
        stopWatching();
        attempt.observe(response);
        try {
          if (!request.follows(response))
            return await read(response, attempt, request.redirects > 0);
        } catch (error) {
          attempt.end();
          await attempt.endSent();
          throw error;
        }
        attempt.redirected();
        await attempt.endSent();
        request = await request.redirected(response);
      }
    } finally {
      stopForwarding();
      stopWatching();
    }
  };
}

/** Returns the function that sends a request. The loss of its hold aborts it. */
function sender(request: FetchRequest, attempt: Attempt, send: Fetch, sign: Signer | undefined) {
  return async (lost?: AbortSignal) => {
    if (sign !== undefined) await request.sign(sign);
    if (lost === undefined) return await request.send(send);
    const [signal, stopForwarding] = either(request.signal, lost);
    attempt.afterHold(stopForwarding);
    return await request.send(send, signal);
  };
}

/** Shows the last response to its attempt, and returns it as `fetch` would. */
async function read(response: Response, attempt: Attempt, redirected: boolean): Promise<Response> {
  const { headers, url, type } = response;
  const body: unknown = response.body;
  let source;
  // The body of a substitute for `fetch` may be of another kind.
  const isOfNodeFetch = body instanceof Readable && response.constructor.name === "Response";
  if (body instanceof ReadableStream) {
    source = await attempt.readStream(headOf(response), () => fromWebStream(body as WebBody));
  } else if (isOfNodeFetch) {
    source = await attempt.readStream(headOf(response), () => fromNodeStream(body));
  } else {
    await attempt.read(headOf(response), () => new Uint8Array());
  }
  if (source === undefined) return redirected ? having(response, { redirected }) : response;
  // A clone would be simpler, but it keeps the network connection when the caller cancels the body.
  const { status, statusText } = response;
  // The constructor refuses a status such as 999, which some platforms send.
  const init = { status: Math.min(status, MAX_STATUS), statusText, headers };
  const copy = isOfNodeFetch
    ? new (response.constructor as typeof Response)(toNodeStream(source), init)
    : new Response(toWebStream(source), init);
  return having(copy, {
    ...(status > MAX_STATUS && { status }),
    url,
    type,
    redirected: redirected || response.redirected,
  });
}

/** The stub of a test may have no headers. */
function headOf({ status, headers }: { status: number; headers?: Partial<Headers> }) {
  return { status, header: (name: string) => headers?.get?.(name) ?? undefined };
}

/** Sets the properties that the constructor of a response cannot set, also for its clones. */
function having(response: Response, properties: Partial<Response>): Response {
  const clone = response.clone.bind(response);
  const all = { ...properties, clone: () => having(clone(), properties) };
  for (const [name, value] of Object.entries(all)) {
    Object.defineProperty(response, name, { value, configurable: true, writable: true });
  }
  return response;
}
