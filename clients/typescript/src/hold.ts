/// <reference types="node" preserve="true" />
import { HoldLostError, NotOpenError } from "./errors.js";
import { show } from "./values.js";

/** A permit has at most 2 KB. */
const MAX_TEXT_CHARS = 4096;

/**
 * The places that one call takes in limits on concurrent calls. The client renews the lease of a
 * hold until the hold ends. The end of an `await using` block ends it.
 */
export interface Hold extends AsyncDisposable {
  /**
   * Aborted with a `HoldLostError` if the hold is lost: a node does not know it, or 90 % of its
   * lease has passed without a renewal. Stop the call then, because another one gets its places.
   */
  readonly signal: AbortSignal;
  /** Whether the hold is lost. Unlike `signal`, it is up to date in a blocked event loop. */
  readonly isLost: boolean;
  /**
   * Frees the places. Resolves when a node has confirmed that, or after about 2 s. The client then
   * keeps trying in the background until the lease is over. It never rejects, and it does nothing
   * after `handOn`.
   */
  end(): Promise<void>;
  /**
   * Stops renewing the hold without ending it, and returns its permit as text. Pass the text to
   * `takeOver` of any client soon: half of the lease or more is left while the nodes answer.
   *
   * @throws HoldLostError if the hold is lost.
   * @throws NotOpenError if it has ended.
   */
  handOn(): string;
}

/** The life of a hold as its holder sees it. A subclass renews it and frees its places. */
export abstract class OwnHold implements Hold {
  #state: "held" | "handed on" | "ended" = "held";
  #loss: HoldLostError | undefined;
  /** Created on first use, because a signal costs more than the rest of a hold. */
  #controller: AbortController | undefined;
  #ending: Promise<void> | undefined;

  constructor(readonly token: Uint8Array) {}

  /** Whether too much of the lease has passed, although `lose` has not been called yet. */
  protected abstract get isOverdue(): boolean;

  protected abstract stopRenewing(): void;

  /** Frees the places. It never rejects. */
  protected abstract free(): Promise<void>;

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#loss !== undefined) this.#controller.abort(this.#loss);
    return this.#controller.signal;
  }

  get isLost(): boolean {
    return this.#loss !== undefined || (this.#state === "held" && this.isOverdue);
  }

  get isHandedOn(): boolean {
    return this.#state === "handed on";
  }

  async end(): Promise<void> {
    if (this.#leave("ended")) this.#ending = this.free();
    await this.#ending;
  }

  /** Ends the hold by a request that frees its places anyway, or else as `end` does. */
  async endBy<T>(request: () => Promise<T>): Promise<T> {
    const wasHeld = this.#leave("ended");
    try {
      return await request();
    } catch (error) {
      if (wasHeld) this.#ending = this.free();
      throw error;
    }
  }

  handOn(): string {
    if (this.#state === "ended") throw notHeld("the hold has ended: it cannot be handed on");
    if (this.isLost) throw this.#loss ?? new HoldLostError("its lease was not renewed in time");
    this.#leave("handed on");
    return Buffer.from(this.token).toString("base64url");
  }

  /** Stops renewing, and informs the holder. The places stay taken until the holder ends it. */
  lose(why: string): void {
    if (this.#state !== "held" || this.#loss !== undefined) return;
    this.#loss = new HoldLostError(why);
    this.stopRenewing();
    this.#controller?.abort(this.#loss);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end();
  }

  #leave(state: "handed on" | "ended"): boolean {
    if (this.#state !== "held") return false;
    this.#state = state;
    this.stopRenewing();
    return true;
  }
}

/** Creates the error for a permit without a hold. */
export function notHeld(
  message = "the permit has no hold: it never had one, it has ended, or its lease has run out",
): NotOpenError {
  return new NotOpenError(message, { code: "NOT_FOUND", reason: "NOT_HELD" });
}

/** Parses the result of `handOn`. The errors do not repeat it, because it can end a hold. */
export function parsePermitText(text: unknown): Uint8Array {
  if (typeof text !== "string") throw new TypeError(`permit is ${show(text)}: it must be a string`);
  // The output of `turnstile acquire` ends with a line break.
  const bare = text.trim();
  if (bare.length > MAX_TEXT_CHARS || bare.length % 4 === 1 || !/^[\w-]+$/.test(bare)) {
    throw new RangeError(
      `permit is malformed, with ${text.length} characters: it must be the unchanged result of ` +
        "handOn, in URL-safe base64",
    );
  }
  return Buffer.from(bare, "base64url");
}
