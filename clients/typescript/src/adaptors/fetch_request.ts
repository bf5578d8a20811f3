/**
 * The arguments of a call of `fetch`, and its redirects by the rules of the Fetch standard
 * ("HTTP-redirect fetch"). `fetch` itself would follow them without waiting.
 */
import { Readable } from "node:stream";
import { isDeepStrictEqual } from "node:util";

import { snapshot, snapshotOf } from "../arguments/snapshot.js";

type Fetch = typeof globalThis.fetch;
type Input = Parameters<Fetch>[0];

const MAX_REDIRECTS = 20;
const REDIRECTS = [301, 302, 303, 307, 308];
const BODY_HEADERS = ["encoding", "language", "length", "location", "type"].map(
  (name) => `content-${name}`,
);
/** Headers that must not reach another origin. */
const ORIGIN_HEADERS = ["authorization", "cookie", "host", "proxy-authorization"];
/** The options that `fetch` reads as data when it is called. */
const DATA_OPTIONS = [
  "body",
  "cache",
  "credentials",
  "duplex",
  "headers",
  "integrity",
  "keepalive",
  "method",
  "mode",
  "priority",
  "redirect",
  "referrer",
  "referrerPolicy",
];

/** A request whose wait is over. */
export interface RequestToSign {
  readonly method: string;
  readonly url: string;
  readonly headers: Headers;
  /** As the caller has passed it. The body of a `Request` is given as bytes. */
  readonly body: RequestInit["body"];
}

/** Returns the headers to add to a request. */
export type Signer = (
  request: RequestToSign,
) => RequestInit["headers"] | Promise<RequestInit["headers"]>;

export class FetchRequest {
  readonly url: string;
  readonly method: string;
  readonly signal: unknown;
  readonly #input: Input;
  #init: RequestInit | undefined;
  readonly #request: Request | undefined;
  /** The headers that the `Request` had at the call. Its other properties cannot change. */
  readonly #requestHeaders: Headers | undefined;
  readonly #followsRedirects: boolean;
  /** Keeps the body of a `Request` for a redirect, because sending consumes it. */
  #spare: Request | undefined;
  /** Kept apart from the caller's headers, which a redirect inherits. */
  #signedHeaders: Headers | undefined;
  /** Whether a redirect has led to another origin, which must get no credentials. */
  #hasLeftOrigin = false;

  constructor(
    input: Input,
    init: RequestInit | undefined,
    /** With `false`, `fetch` follows the redirects. */
    throttlesRedirects: boolean,
    /** The number of redirects that led to this request. */
    readonly redirects = 0,
  ) {
    const request = typeof input === "object" && "url" in input ? input : undefined;
    this.url = request?.url ?? (input as string | URL).toString();
    this.method = (init?.method ?? request?.method ?? "GET").toUpperCase();
    this.signal = init?.signal === undefined ? request?.signal : init.signal;
    // The caller may change its objects while the request waits.
    this.#input = request ?? (input instanceof URL ? new URL(input) : this.url);
    this.#init = init instanceof Request ? init : init && copyInit(init);
    this.#request = request;
    // `fetch` would compare the hash with the body of the redirect.
    const hasHash = Boolean(init?.integrity ?? request?.integrity);
    const redirect = init?.redirect ?? request?.redirect ?? "follow";
    this.#followsRedirects = throttlesRedirects && redirect === "follow" && !hasHash;
    // Spreading a `Request` would lose all of its options.
    if (init instanceof Request) {
      this.#input = this.#request = new Request(this.#input, init);
      this.#init = undefined;
    } else if (init?.headers === undefined) {
      // A copy of the whole `Request` would lose its class, and follow its signal only weakly.
      this.#requestHeaders = snapshot(request?.headers);
    }
  }

  /** The body, in a form that leaves it to `send`. */
  async body(): Promise<RequestInit["body"]> {
    if (!this.#hasBodyOfRequest()) return this.#init?.body;
    return await (this.#spare ?? this.#request?.clone())?.arrayBuffer();
  }

  /** Adds the headers that `signer` returns. */
  async sign(signer: Signer): Promise<void> {
    if (this.#hasLeftOrigin) return;
    const { method, url } = this;
    const own = await signer({ method, url, headers: this.#headers(), body: await this.body() });
    const headers = this.#headers();
    for (const [name, value] of parseSigned(own)) {
      if (headers.get(name) !== value) refuseToReplace(name, headers);
      headers.set(name, value);
    }
    this.#signedHeaders = headers;
  }

  /** `signal` replaces that of the request. */
  async send(send: Fetch, signal?: AbortSignal): Promise<Response> {
    const headers = this.#requestHeaders;
    const hasChanged = headers !== undefined && !isSame(headers, this.#request?.headers);
    if (hasChanged) this.#init = { ...this.#init, headers };
    if (!this.#followsRedirects && signal === undefined && !hasChanged && !this.#signedHeaders)
      return await send(this.#input, this.#init);
    if (this.#followsRedirects && this.#hasBodyOfRequest()) this.#spare = this.#request?.clone();
    // Any option resets the referrer of a `Request`.
    const { referrer = "about:client", referrerPolicy = "" } = this.#request ?? {};
    const kept = referrer === "about:client" ? {} : { referrer, referrerPolicy };
    const own = {
      ...(this.#followsRedirects && { redirect: "manual" as const }),
      ...(signal && { signal }),
      ...(this.#signedHeaders && { headers: Object.fromEntries(this.#signedHeaders) }),
    };
    return await send(this.#input, { ...kept, ...this.#init, ...own });
  }

  /** Whether the response is a redirect that this request follows. */
  follows({ status, headers }: Response): boolean {
    return this.#followsRedirects && REDIRECTS.includes(status) && headers.has("location");
  }

  /** Returns the request that follows a redirect, or rejects as `fetch` does. */
  async redirected(response: Response): Promise<FetchRequest> {
    const { status } = response;
    const unread: unknown = response.body;
    if (unread instanceof Readable) unread.resume();
    if (unread instanceof ReadableStream) await unread.cancel().catch(() => undefined);
    const target = this.#target(response);
    if (this.redirects === MAX_REDIRECTS) throw failed("redirect count exceeded");
    if (status !== 303 && Symbol.asyncIterator in (Object(this.#init?.body) as object)) {
      throw failed("a redirect cannot repeat a streamed body");
    }
    const becomesGet =
      status === 303
        ? this.method !== "GET" && this.method !== "HEAD"
        : status < 303 && this.method === "POST";
    const headers = this.#headers();
    for (const name of becomesGet ? BODY_HEADERS : []) headers.delete(name);
    const isSameOrigin = target.origin === new URL(this.url).origin;
    for (const name of isSameOrigin ? [] : ORIGIN_HEADERS) headers.delete(name);
    const init = {
      ...this.#init,
      method: becomesGet ? "GET" : (this.#init?.method ?? this.method),
      headers,
      body: becomesGet ? null : ((await this.body()) ?? null),
      signal: (this.signal ?? null) as AbortSignal | null,
    };
    const next = new FetchRequest(target.href, init, true, this.redirects + 1);
    next.#hasLeftOrigin = this.#hasLeftOrigin || !isSameOrigin;
    return next;
  }

  /** A copy of the caller's headers. */
  #headers(): Headers {
    return new Headers(this.#init?.headers ?? this.#requestHeaders ?? this.#request?.headers);
  }

  #target({ headers }: Response): URL {
    // A header has one character for each byte.
    const location = Buffer.from(headers.get("location") ?? "", "latin1").toString();
    if (!URL.canParse(location, this.url)) throw failed("Invalid URL");
    const target = new URL(location, this.url);
    if (!/^https?:$/.test(target.protocol)) throw failed("URL scheme must be a HTTP(S) scheme");
    if (target.username !== "" || target.password !== "") {
      throw failed("a redirect must not contain credentials");
    }
    return target;
  }

  #hasBodyOfRequest(): boolean {
    return (this.#init?.body ?? null) === null && Boolean(this.#request?.body);
  }
}

/** The error of `Headers` would show the credential. */
function parseSigned(headers: RequestInit["headers"]): Headers {
  try {
    return new Headers(headers);
  } catch {
    throw new TypeError("sign has returned invalid headers: a value must be one line of Latin-1");
  }
}

/** A signer cannot tell an expired credential from that of another user. */
function refuseToReplace(name: string, headers: Headers): void {
  // A call of Google's SDK may also have its own API key, which is in the query.
  if (name === "authorization" && headers.has("x-goog-api-client")) {
    throw new TypeError(
      "sign would change the credential that Google's SDK has chosen for a call: remove sign, " +
        "and wrap the client with throttledGoogle",
    );
  }
  if (headers.has(name)) {
    throw new TypeError(
      `sign would replace the header ${name}, which may be the credential of another user: ` +
        "make the request without that header, or let the SDK authenticate inside withSlot",
    );
  }
}

/** Copies the options. Other ones than data, such as a dispatcher, keep their identity. */
function copyInit(init: RequestInit): RequestInit {
  const { signal, dispatcher, headers } = init;
  const copy = { ...init, ...snapshotOf(init, DATA_OPTIONS) };
  if (signal !== undefined) copy.signal = signal;
  if (dispatcher !== undefined) copy.dispatcher = dispatcher;
  // `fetch` takes any iterable as headers, and an object of any class.
  if (headers && copy.headers === headers) copy.headers = Object.fromEntries(new Headers(headers));
  return copy;
}

function isSame(one: Headers, other: Headers | undefined): boolean {
  return isDeepStrictEqual(Array.from(one), Array.from(other ?? []));
}

function failed(cause: string): TypeError {
  return new TypeError("fetch failed", { cause: new Error(cause) });
}
