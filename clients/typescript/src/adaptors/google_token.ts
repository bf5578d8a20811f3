/**
 * The token with which an auth client of Google has signed calls that wait.
 *
 * Promises: it is renewed only for the user of these calls, and once for all of them.
 * Must not: use the program's client, which may have another user by now.
 */
import type { AuthClient, AuthState, Credentials, GaxiosOptions } from "./google_state.js";

/** By default, the SDK signs only with a token that lasts for this long. */
const DEFAULT_MARGIN_MS = 300_000;

/** The tokens of each client's unfinished calls, by the header with which they were signed. */
const inUse = new WeakMap<AuthClient, Map<string, Token>>();

export class Token {
  readonly #state: AuthState;
  readonly #key: string;
  readonly #isForeign: boolean;
  #calls = 0;
  /** The value of the header `Authorization`. */
  #header = "";
  #credentials: Credentials = {};
  #renewAt = Infinity;
  #renewal: Promise<void> | undefined;

  private constructor(state: AuthState, signed: GaxiosOptions) {
    this.#state = state;
    this.replace(signed, state.client);
    this.#key = this.#header;
    this.#isForeign = state.hasForeignToken && isTokenOf(state.credentials, this.#header);
  }

  /** Returns the token of a request that the client has just signed. Call `release` after it. */
  static of(state: AuthState, signed: GaxiosOptions): Token {
    const tokens = inUse.getOrInsertComputed(state.client, () => new Map<string, Token>());
    const known = tokens.get(authorizationOf(signed));
    const token = known && known.#state.equals(state) ? known : new Token(state, signed);
    tokens.set(token.#key, token);
    token.#calls += 1;
    return token;
  }

  release(): void {
    const tokens = inUse.get(this.#state.client);
    this.#calls -= 1;
    if (this.#calls === 0 && tokens?.get(this.#key) === this) tokens.delete(this.#key);
  }

  /** Takes the token of a request that `signer` has just signed for the same user. */
  replace(signed: GaxiosOptions, signer: AuthClient): void {
    const [header, now] = [authorizationOf(signed), Date.now()];
    const margin = signer.eagerRefreshThresholdMillis ?? DEFAULT_MARGIN_MS;
    const known = [signer.credentials, this.#state.credentials].find((it) => isTokenOf(it, header));
    // A client does not keep a self-signed token in its credentials.
    const { access_token, expiry_date } = known ?? { expiry_date: now + margin };
    this.#header = header;
    this.#credentials = known ? { access_token, expiry_date } : {};
    // A token that lasts for less than the margin must not be renewed without a wait.
    const renewAt = expiry_date
      ? Math.max(expiry_date - margin, (now + expiry_date) / 2)
      : Infinity;
    this.#renewAt = header === "" ? Infinity : renewAt;
  }

  /** Gives a request that has waited a valid token. `options` are those of its call. */
  async update(prepared: GaxiosOptions, options: GaxiosOptions): Promise<void> {
    if (Date.now() > this.#renewAt) {
      this.#renewal ??= this.#renew(options).finally(() => (this.#renewal = undefined));
      await this.#renewal;
    }
    const { headers = {} } = prepared;
    if (this.#header === authorizationOf(prepared)) return;
    if (headers instanceof Headers) headers.set("authorization", this.#header);
    else headers["Authorization"] = this.#header;
  }

  /** Returns a private client that signs with this token until the platform rejects it. */
  signer(): AuthClient {
    const credentials = { ...this.#state.credentials, ...this.#credentials };
    return this.#state.copy({ credentials, eagerRefreshThresholdMillis: -Infinity });
  }

  async #renew(options: GaxiosOptions): Promise<void> {
    try {
      if (this.#isForeign) throw new Error("its JWT client did not fetch it");
      const signer = this.#state.copy();
      this.replace(await sign(signer, options), signer);
    } catch (cause) {
      // The old token may still be good.
      if (Date.now() < (this.#credentials.expiry_date ?? Infinity)) return;
      const reason = cause instanceof Error ? cause.message : String(cause);
      const message = `the token has expired during the wait, and cannot be renewed: ${reason}`;
      throw new Error(message, { cause });
    }
  }
}

/** Returns a request as the client would send it. It goes no further, and gets no response. */
async function sign(client: AuthClient, options: GaxiosOptions): Promise<GaxiosOptions> {
  const { promise: prepared, resolve } = Promise.withResolvers<GaxiosOptions>();
  const adapter = (signed: GaxiosOptions) => {
    resolve(signed);
    return new Promise<never>(() => undefined);
  };
  await Promise.race([prepared, client.request({ ...options, adapter })]);
  return await prepared;
}

function authorizationOf({ headers }: GaxiosOptions): string {
  return new Headers(headers).get("authorization") ?? "";
}

function isTokenOf(credentials: Credentials | undefined, header: string): boolean {
  const token = credentials?.access_token;
  return typeof token === "string" && header.endsWith(` ${token}`);
}
