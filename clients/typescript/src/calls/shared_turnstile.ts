/* eslint "@typescript-eslint/dot-notation": ["error", { allowProtectedClassPropertyAccess: true }]
   -- Only an index reaches the protected methods of another client. */
import { either } from "../adaptors/signal.js";
import { ClosedError } from "../errors.js";
import type { Hold } from "../hold.js";
import type { Permit } from "../permit.js";
import type { ConnectionKey, ParsedRequest } from "../arguments/request.js";
import { findBinary } from "../started/binary.js";
import { embeddedClient, followers } from "../started/embedded_nodes.js";
import { isStartedHere } from "../started/started_nodes.js";
import type { NoSlot, Throttler } from "../throttler.js";
import { Turnstile } from "../turnstile.js";

/** The options of a shared client. */
export interface SharedOptions {
  readonly nodes: readonly string[];
  /** Whether an embedded node of this process takes the place of `nodes`. */
  readonly prefersEmbedded: boolean;
  /** Returns the client that a test has installed, if there is one. */
  readonly installed: () => Throttler | undefined;
}

/**
 * The client of the plain functions. It chooses the target of each call when the call begins, so
 * programs may keep it before they start their embedded node or install a fake.
 */
export class SharedTurnstile extends Turnstile {
  readonly #options: SharedOptions;
  /** The client of `nodes`, created by the first call that has no other target. */
  #client: Turnstile | undefined;
  /** Clients that were closed so that their waiting calls move to the embedded node. */
  readonly #superseded = new WeakSet<Throttler>();
  #superseding: Promise<void> | undefined;
  /** Ends the waits of this client at the embedded node's client, which stays open. */
  readonly #closing = new AbortController();

  readonly #follow = () => {
    const former = this.#client;
    this.#client = undefined;
    if (former !== undefined) this.#superseded.add(former);
    this.#superseding = former?.close();
  };

  constructor(options: SharedOptions) {
    super({ nodes: options.nodes });
    this.#options = options;
    if (options.prefersEmbedded) followers.add(this.#follow);
  }

  /** Ends the waiting calls of this client. An embedded node goes on running. */
  override async close(): Promise<void> {
    this.#closing.abort(new ClosedError());
    followers.delete(this.#follow);
    await Promise.all([super.close(), this.#superseding, this.#client?.close()]);
  }

  protected override async pause(key: ConnectionKey, seconds: number): Promise<void> {
    await this.#target()["pause"](key, seconds);
  }

  protected override async adoptHold(token: Uint8Array): Promise<Hold> {
    return await this.#target()["adoptHold"](token);
  }

  protected override async enter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<Awaited<T>> {
    return await this.#call(start, async (target, once) => {
      if (target !== embeddedClient()) return await target["enter"](request, once);
      const closing = this.#closing.signal;
      const [signal, detach] = request.signal ? either(request.signal, closing) : [closing];
      try {
        return await target["enter"]({ ...request, signal }, once);
      } finally {
        detach?.();
      }
    });
  }

  protected override async look(request: ParsedRequest): Promise<void> {
    await this.#target()["look"](request);
  }

  protected override async tryEnter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<{ started: Awaited<T> } | { noSlot: NoSlot }> {
    return await this.#call(start, (target, once) => target["tryEnter"](request, once));
  }

  /** Makes a call, and repeats it at the embedded node if that starts while the call waits. */
  async #call<T, R>(
    start: (permit: Permit) => T,
    call: (target: Throttler, start: (permit: Permit) => T) => Promise<R>,
  ): Promise<R> {
    const target = this.#target();
    const progress = { hasStarted: false };
    try {
      return await call(target, (permit) => {
        progress.hasStarted = true;
        return start(permit);
      });
    } catch (error) {
      const hasMoved = error instanceof ClosedError && this.#superseded.has(target);
      if (progress.hasStarted || !hasMoved) throw error;
      return await this.#call(start, call);
    }
  }

  #target(): Throttler {
    if (this.#closing.signal.aborted) throw new ClosedError();
    const { nodes, prefersEmbedded, installed } = this.#options;
    const preferred = installed() ?? (prefersEmbedded ? embeddedClient() : undefined);
    const target = preferred ?? this.#client;
    if (target !== undefined) return target;
    // Without the program, calls would wait for a node that never starts.
    if (nodes.some(isStartedHere)) findBinary();
    return (this.#client = new Turnstile({ nodes }));
  }
}
