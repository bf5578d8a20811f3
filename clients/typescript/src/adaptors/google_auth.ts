/** Lets an auth client of Google sign a call later, for the user that it had at the call. */
import type { Fetch } from "./global_fetch.js";

type Send = (options: GaxiosOptions) => Promise<unknown>;

/** The options of the SDK's HTTP library that the adaptor reads or sets. */
export interface GaxiosOptions {
  readonly url?: string | URL;
  readonly method?: string;
  readonly data?: object;
  readonly timeout?: number;
  readonly adapter?: ((options: GaxiosOptions, send: Send) => Promise<unknown>) | undefined;
  readonly fetchImplementation?: Fetch;
  headers?: RequestInit["headers"];
  signal?: AbortSignal | undefined;
}

interface Credentials {
  readonly access_token?: string | null;
  readonly refresh_token?: string | null;
}

export interface AuthClient {
  readonly credentials?: Credentials;
  readonly request: Send;
  readonly getUniverseDomain?: (() => Promise<string>) | undefined;
}

export class CallsAuth {
  #client: AuthClient;
  #credentials: Credentials;
  readonly #options: GaxiosOptions;

  constructor(client: AuthClient, options: GaxiosOptions) {
    this.#client = client;
    this.#credentials = { ...client.credentials };
    this.#options = options;
  }

  send(): Promise<unknown> {
    return this.#signer().request(this.#options);
  }

  /** Follows a refresh: the token with which the call was signed is that of its user. */
  onSigned({ headers }: GaxiosOptions): void {
    const { credentials } = this.#client;
    const token = credentials?.access_token;
    if (token && new Headers(headers).get("authorization")?.endsWith(` ${token}`))
      this.#credentials = { ...credentials };
  }

  /**
   * Gives a retry the headers of a new request. The SDK would repeat the first token, however long
   * the retry has waited.
   */
  async renew(retry: GaxiosOptions): Promise<void> {
    const { promise: prepared, resolve } = Promise.withResolvers<GaxiosOptions>();
    // The new request goes no further, so that no hook sees a response to it.
    const adapter = (options: GaxiosOptions) => {
      resolve(options);
      return new Promise<never>(() => undefined);
    };
    await Promise.race([prepared, this.#signer().request({ ...this.#options, adapter })]);
    retry.headers = (await prepared).headers;
    this.onSigned(retry);
  }

  /** A program may share one auth client, and call `setCredentials` for each user. */
  #signer(): AuthClient {
    if (!isSameUser(this.#credentials, this.#client.credentials ?? {})) {
      const view = Object.create(this.#client) as AuthClient;
      this.#client = Object.assign(view, { credentials: this.#credentials });
    }
    return this.#client;
  }
}

function isSameUser(before: Credentials, now: Credentials): boolean {
  if (before.refresh_token) return before.refresh_token === now.refresh_token;
  // A client without any token fetches its own.
  return !before.access_token || before.access_token === now.access_token;
}
