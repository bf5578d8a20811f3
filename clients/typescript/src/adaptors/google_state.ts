/**
 * The state of an auth client of Google at a call. A program may share one client among its users,
 * and any of its fields may decide who the user is.
 */
import { isDeepStrictEqual } from "node:util";

import { isPlainData } from "../arguments/snapshot.js";
import type { Fetch } from "./global_fetch.js";

export type Send = (options: GaxiosOptions) => Promise<unknown>;

/** The options of the SDK's HTTP library that the adaptor reads or sets. */
export interface GaxiosOptions {
  readonly url?: string | URL;
  readonly method?: string;
  readonly data?: object;
  readonly timeout?: number;
  readonly adapter?: ((options: GaxiosOptions, send: Send) => Promise<unknown>) | undefined;
  readonly fetchImplementation?: Fetch;
  /** A plain object in older versions. */
  readonly headers?: Headers | Record<string, string>;
  signal?: AbortSignal | undefined;
}

export interface Credentials {
  readonly access_token?: string | null | undefined;
  readonly expiry_date?: number | null | undefined;
  readonly token_type?: string | undefined;
}

export interface AuthClient {
  readonly credentials?: Credentials;
  readonly eagerRefreshThresholdMillis?: number;
  /** What fetches the tokens of a `JWT` client. */
  readonly gtoken?: { readonly accessToken?: string };
  readonly request: Send;
  /** Of `GoogleAuth`, which passes its requests to that client. */
  readonly getClient?: () => Promise<AuthClient>;
  readonly getUniverseDomain?: (() => Promise<string>) | undefined;
}

/** Where the clients for impersonation and for downscoping keep the client of their user. */
const SOURCES = ["sourceClient", "authClient"];

export class AuthState {
  readonly client: AuthClient;
  readonly credentials: Credentials;
  /** Whether a `JWT` client has a token that it did not fetch, whose user it cannot know. */
  readonly hasForeignToken: boolean;
  readonly #fields = new Map<string, unknown>();

  constructor(client: AuthClient) {
    this.client = client;
    // Signing fills in the type.
    this.credentials = { ...client.credentials, token_type: typeOf(client.credentials) };
    this.hasForeignToken =
      "createGToken" in client && this.credentials.access_token !== client.gtoken?.accessToken;
    for (const [name, value] of Object.entries<unknown>({ ...client })) {
      const isSource = SOURCES.includes(name) && value instanceof Object;
      this.#fields.set(name, isSource ? new AuthState(value as AuthClient) : shallowCopy(value));
    }
    this.#fields.set("credentials", this.credentials);
  }

  /** Whether the client would still sign, and refresh, as it would have at the call. */
  get isCurrent(): boolean {
    return hasFixedUser(this.client) || this.equals(new AuthState(this.client));
  }

  equals(other: AuthState): boolean {
    const isSame = ([name, value]: [string, unknown]) => {
      const others = other.#fields.get(name);
      if (value instanceof AuthState) return others instanceof AuthState && value.equals(others);
      return isPlainData(value) ? isDeepStrictEqual(value, others) : Object.is(value, others);
    };
    return this.#fields.size === other.#fields.size && this.#fields.entries().every(isSame);
  }

  /** Returns a client with this state, which tells no listener and changes no other client. */
  copy(changes: Partial<AuthClient> = {}): AuthClient {
    if (hasFixedUser(this.client)) return this.client;
    const copy = Object.create(Object.getPrototypeOf(this.client) as object) as AuthClient;
    for (const [name, value] of this.#fields)
      Reflect.set(copy, name, value instanceof AuthState ? value.copy() : shallowCopy(value));
    // The refreshes in progress are found by their refresh token, which all `JWT` clients share.
    return Object.assign(copy, { emit: () => false, refreshTokenPromises: new Map() }, changes);
  }
}

/** The client of an external account has private fields, and gets its user from its constructor. */
function hasFixedUser(client: AuthClient): boolean {
  return "retrieveSubjectToken" in client;
}

function typeOf(credentials: Credentials | undefined): string {
  return credentials?.token_type ?? "Bearer";
}

function shallowCopy(value: unknown): unknown {
  if (!isPlainData(value)) return value;
  return Array.isArray(value) ? value.slice() : { ...value };
}
