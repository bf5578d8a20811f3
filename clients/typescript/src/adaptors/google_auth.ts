/**
 * Keeps a call of Google's SDK with its user. The program's auth client signs it at once, as it
 * does without an adaptor, and never after it has changed.
 */
import { AuthState, type AuthClient, type GaxiosOptions, type Send } from "./google_state.js";
import { Token } from "./google_token.js";

/** After these statuses, an auth client may refresh its token and repeat the request. */
const REJECTIONS = [401, 403];

/** Waits for the slot of a signed request, calls `beforeSending`, and sends it. */
export type SendInTurn = (
  prepared: GaxiosOptions,
  send: Send,
  beforeSending?: () => Promise<void>,
) => Promise<unknown>;

/** Returns what the SDK calls in place of `auth`. */
export function standInFor(auth: AuthClient, sendInTurn: SendInTurn): AuthClient {
  const request = async (options: GaxiosOptions) => {
    const state = new AuthState(auth.getClient ? await auth.getClient() : auth);
    return await new SignedCall(state, options, sendInTurn).run(auth);
  };
  return { request, getUniverseDomain: auth.getUniverseDomain?.bind(auth) };
}

class SignedCall {
  readonly #state: AuthState;
  readonly #options: GaxiosOptions;
  readonly #sendInTurn: SendInTurn;
  /** The outcome, if a private client has taken the call over. */
  readonly #takenOver = Promise.withResolvers();
  #signer: AuthClient;
  #token: Token | undefined;
  /** The request that was signed last. A retry for another reason is the same object. */
  #signed: GaxiosOptions | undefined;
  /** A client repeats a rejected request only once. */
  #maySignAgain = true;

  constructor(state: AuthState, options: GaxiosOptions, sendInTurn: SendInTurn) {
    this.#state = state;
    this.#options = options;
    this.#sendInTurn = sendInTurn;
    this.#signer = state.client;
  }

  async run(auth: AuthClient): Promise<unknown> {
    try {
      const answered = auth.request({ ...this.#options, adapter: this.#adapter });
      return await Promise.race([answered, this.#takenOver.promise]);
    } finally {
      this.#token?.release();
    }
  }

  readonly #adapter = async (prepared: GaxiosOptions, send: Send): Promise<unknown> => {
    const token = (this.#token ??= Token.of(this.#state, prepared));
    if (prepared !== (this.#signed ?? prepared)) {
      token.replace(prepared, this.#signer);
      this.#maySignAgain = false;
    }
    this.#signed = prepared;
    const update = () => token.update(prepared, this.#options);
    const response = await this.#sendInTurn(prepared, send, update);
    const isRejected = REJECTIONS.includes((response as { status: number }).status);
    if (!isRejected || !this.#maySignAgain || this.#state.isCurrent) return response;
    // The program's client would repeat the request for its present user, so it gets no answer.
    this.#takenOver.resolve(this.#takeOver(token.signer(), prepared, response));
    return await new Promise<never>(() => undefined);
  };

  /** Lets `signer` treat the response as that of its own request, by the SDK's rules. */
  async #takeOver(signer: AuthClient, sent: GaxiosOptions, response: unknown): Promise<unknown> {
    this.#signer = signer;
    this.#maySignAgain = false;
    const adapter = async (prepared: GaxiosOptions, send: Send) => {
      if (this.#signed !== sent) return await this.#adapter(prepared, send);
      this.#signed = prepared;
      return response;
    };
    return await signer.request({ ...this.#options, adapter });
  }
}
